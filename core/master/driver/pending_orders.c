/* See pending_orders.h. */
#include "master/driver/pending_orders.h"

#include <muster/error.h>

#include "base/vec.h"

struct pending_order {
    uint64_t token;
    order_answer_cb cb;
    void *arg;
};

uint64_t pending_orders_add(struct pending_orders *p, order_answer_cb cb, void *arg)
{
    uint64_t token = ++p->last_token;
    MU_VEC_PUSH(p, ((struct pending_order){token, cb, arg}));
    return token;
}

void pending_orders_answer(struct pending_orders *p,
                           uint64_t token,
                           int status,
                           const char *text)
{
    for (size_t i = 0; i < p->count; i++) {
        if (p->v[i].token == token) {
            /* The callback may add another order. */
            struct pending_order answered = p->v[i];
            MU_VEC_REMOVE(p, i);
            answered.cb(answered.arg, status, text);
            return;
        }
    }
}

void pending_orders_fail(struct pending_orders *p, const char *text)
{
    while (p->count > 0) {
        pending_orders_answer(p, p->v[0].token, MU_E_UNKNOWN_OUTCOME, text);
    }
}

void pending_orders_release(struct pending_orders *p)
{
    MU_VEC_RELEASE(p);
}
