/* See answer.h. */
#include "master/machine/orders/answer.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include <muster/access.h>

#include "base/alloc.h"
#include "master/machine/effects.h"
#include "master/machine/permission.h"

#define TEXT_MAX 4096u

void master_order_answer(
    struct master *m, uint64_t token, int status, const char *fmt, ...)
{
    if (token == 0) {
        return;
    }
    va_list args;
    char text[TEXT_MAX];
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    struct master_effect *fx = master_effect(m, MASTER_FX_ANSWER);
    fx->token = token;
    fx->status = status;
    fx->text = mu_xstrdup(text);
}

bool master_order_may(struct master *m,
                      uint64_t token,
                      const struct mu_order *o,
                      uint32_t action,
                      const char *object)
{
    bool may = master_may_as(m, o->principal, (enum mu_action)action, object);
    if (!may) {
        master_order_answer(m, token, -EACCES, "Not authorized");
    }
    return may;
}
