/* What the app scheduler adds to `muster status`: apps whose instances all share one host
 * (machine/moves/crowding.h), apps that a failed release has kept for their data
 * (machine/releases/migration.h), and hosts that fail launches
 * (machine/launch/bad_host.h). Loop thread. */
#ifndef MU_APPS_ADVICE_H
#define MU_APPS_ADVICE_H

#include <muster/host.h>
#include <muster/problems.h>

struct scheduler;

void apps_advice_tell(const struct scheduler *s,
                      const struct mu_host *host,
                      const struct mu_problem_reader *reader);

#endif
