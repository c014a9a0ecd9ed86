/* See writes.h. */
#include "operator/master/writes.h"

#include <errno.h>

#include "base/alloc.h"
#include "master/driver/master_driver.h"
#include "mesos/operator/order_read.h"

#define TYPE(name) MESOS__V1__MASTER__CALL__TYPE__##name

static int http_status(int status)
{
    switch (status) {
    case MU_E_INVALID:
    case MU_E_LIMIT:
        return 400;
    case -EACCES:
        return 403;
    case MU_E_NOT_FOUND:
        return 404;
    case MU_E_CONFLICT:
        return 409;
    case MU_E_UNSUPPORTED:
        return 501;
    case MU_E_UNAVAILABLE:
        return 503;
    default: /* for example, the leadership has ended before the answer */
        return 500;
    }
}

static void on_answer(void *arg, int status, const char *text)
{
    struct operator_call *c = arg;
    if (status < 0) {
        operator_call_refuse(c, http_status(status), text);
        return;
    }
    /* As in Mesos, answer an operation with 202, because it is sent on to the agent and
     * may still fail there. */
    const Mesos__V1__Master__Call *call = (const Mesos__V1__Master__Call *)c->message;
    bool is_operation =
        call->type == TYPE(RESERVE_RESOURCES) ||
        call->type == TYPE(UNRESERVE_RESOURCES) || call->type == TYPE(CREATE_VOLUMES) ||
        call->type == TYPE(DESTROY_VOLUMES) || call->type == TYPE(GROW_VOLUME) ||
        call->type == TYPE(SHRINK_VOLUME);
    operator_call_done(c, is_operation ? 202 : 200);
}

void master_write(struct master_driver *driver, struct operator_call *c)
{
    struct mu_order order;
    struct mu_error err;
    int status =
        mesos_order_read((const Mesos__V1__Master__Call *)c->message, &order, &err);
    if (status < 0) {
        operator_call_refuse(c, http_status(status), err.text);
        return;
    }
    order.principal = c->principal != NULL ? mu_xstrdup(c->principal) : NULL;
    master_driver_order(driver, &order, on_answer, c);
    mu_order_release(&order);
}
