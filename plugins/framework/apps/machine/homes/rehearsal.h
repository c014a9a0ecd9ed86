/* Asks the new host of a move whether it can launch the users of a home.
 *
 * The question is a PREPARE whose tasks have PLUG_LABEL_REHEARSAL. They lack what only a
 * real launch gets: volumes with data, host ports and stored secrets. The caller's
 * repeated asking drives everything, so there is no timer and no record. */
#ifndef MU_APPS_MACHINE_HOMES_REHEARSAL_H
#define MU_APPS_MACHINE_HOMES_REHEARSAL_H

#include <muster/buf.h>

#include "machine/homes/homes.h"

struct known_host;

bool rehearsal_is_open(const struct scheduler *s,
                       const struct sched_home *h,
                       const struct known_host *host);
/* Returns 0 if the host has found no obstacle, or is too old to look. Otherwise `why`
 * explains the error: MU_E_CONFLICT, or -EINPROGRESS, and then the caller asks again. */
MU_NODISCARD int rehearsal_ask(struct scheduler *s,
                               struct sched_home *h,
                               const struct known_host *host,
                               struct mu_buf *why);
/* m is PREPARED, and may belong to somebody else. */
void rehearsal_on_message(struct scheduler *s, const struct mu_msg *m);

#endif
