/* The orders that the master's state machine has not answered yet. An order (struct
 * mu_order) is an operator's request for a change. Use this module only on the event
 * loop's thread. */
#ifndef MU_MASTER_DRIVER_PENDING_ORDERS_H
#define MU_MASTER_DRIVER_PENDING_ORDERS_H

#include <stddef.h>
#include <stdint.h>

/* status is 0 or a code of MASTER_FX_ANSWER. MU_E_UNKNOWN_OUTCOME means that the
 * leadership ended before the answer, so the change may or may not have been stored. text
 * is valid during the call. */
typedef void (*order_answer_cb)(void *arg, int status, const char *text);

struct pending_order;
struct pending_orders { /* zeroed: empty */
    struct pending_order *v;
    size_t count, cap;
    uint64_t last_token;
};

/* Return the token for a new order. */
uint64_t pending_orders_add(struct pending_orders *p, order_answer_cb cb, void *arg);
/* Pass the machine's answer to the callback of the order with this token. */
void pending_orders_answer(struct pending_orders *p,
                           uint64_t token,
                           int status,
                           const char *text);
/* Answer all orders with MU_E_UNKNOWN_OUTCOME. Call this when the leadership ends. */
void pending_orders_fail(struct pending_orders *p, const char *text);
/* Drop all orders. Their callbacks are not called. */
void pending_orders_release(struct pending_orders *p);

#endif
