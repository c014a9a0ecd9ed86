/* Sends the answers to orders. An order is an operator's request for a change:
 * domain/operator/order.h. */
#ifndef MU_MASTER_MACHINE_ORDERS_ANSWER_H
#define MU_MASTER_MACHINE_ORDERS_ANSWER_H

#include "master/machine/structs.h"

/* Answer the order with this token. Each order gets one answer. status is 0, or a code of
 * MASTER_FX_ANSWER with a text. With token 0 no operator waits, so this function does
 * nothing. */
void master_order_answer(
    struct master *m, uint64_t token, int status, const char *fmt, ...) MU_PRINTF(4, 5);
/* Return true if the operator may perform the action on the object. If not, answer the
 * order with -EACCES. <muster/access.h> lists the actions and the object of each
 * action. */
bool master_order_may(struct master *m,
                      uint64_t token,
                      const struct mu_order *o,
                      uint32_t action,
                      const char *object);

#endif
