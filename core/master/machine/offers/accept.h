/* ACCEPT: a framework launches tasks on an agent, using one or more offers of that agent.
 *
 * The offers end even if the message is invalid. The master checks each task by itself
 * against the resources that the earlier tasks have left. Resources that no task uses are
 * free again. As after a DECLINE, they are not offered to this framework for a while. The
 * exception is a framework that launches a task and sends refuse_seconds=0: the unused
 * resources can be offered to it again at once. */
#ifndef MU_MASTER_MACHINE_OFFERS_ACCEPT_H
#define MU_MASTER_MACHINE_OFFERS_ACCEPT_H

#include "master/machine/structs.h"

void master_on_accept(struct master *m,
                      struct master_framework *f,
                      const struct mu_msg *msg);

#endif
