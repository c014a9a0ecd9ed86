/* The subscription at the master, and the requests for offers.
 *
 * The machine subscribes once a job exists. After that it stays subscribed, also without
 * jobs, because the task of a deleted job may still come back from an unreachable host.
 */
#ifndef MU_JOBS_MACHINE_LINK_H
#define MU_JOBS_MACHINE_LINK_H

#include "machine/tables.h"

void jobs_link_set(struct jobs_machine *m, bool is_connected);
void jobs_link_receive(struct jobs_machine *m, const struct mu_msg *msg);
/* Send what the changes of this step call for. */
void jobs_link_settle(struct jobs_machine *m);
uint64_t jobs_link_deadline_ms(const struct jobs_machine *m);

#endif
