/* Hands each message to the file that handles it.
 *
 * The master accepts messages only while it is LEADING. Otherwise it closes the link, so
 * that the peer looks for the leader again.
 */
#ifndef MU_MASTER_MACHINE_MESSAGES_H
#define MU_MASTER_MACHINE_MESSAGES_H

#include "master/machine/structs.h"

void master_on_message(struct master *m, uint64_t link, const struct mu_msg *msg);

#endif
