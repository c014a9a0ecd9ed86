/* The advice of `muster status` about apps whose instances all share one host.
 * machine/moves/crowding.h finds them. Loop thread. */
#ifndef MU_APPS_ADVICE_H
#define MU_APPS_ADVICE_H

#include <muster/host.h>
#include <muster/problems.h>

struct scheduler;

void apps_advice_tell(const struct scheduler *s,
                      const struct mu_host *host,
                      const struct mu_problem_reader *reader);

#endif
