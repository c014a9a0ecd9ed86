/* Gives offers to waiting runs. The machine keeps an offer only while the attempts for it
 * are being stored. */
#ifndef MU_JOBS_MACHINE_OFFERS_H
#define MU_JOBS_MACHINE_OFFERS_H

#include "machine/tables.h"

void jobs_offers_take(struct jobs_machine *m, const struct mu_msg *msg);
void jobs_offers_rescind(struct jobs_machine *m, const struct mu_msg *msg);
/* The link is lost, and all offers with it. */
void jobs_offers_void(struct jobs_machine *m);
/* Give all offers back while the store does not work, because the apps may need them. */
void jobs_offers_settle(struct jobs_machine *m);
/* Launch the tasks of these struct jobs_accept, which are stored now, and free them. */
void jobs_offers_accept(struct jobs_machine *m, struct mu_list *accepts);
void jobs_offers_clear(struct jobs_machine *m);

#endif
