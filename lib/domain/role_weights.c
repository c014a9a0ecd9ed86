/* See role_weights.h. */
#include "domain/role_weights.h"

#include <string.h>

#include <muster/resources.h>

#include "base/alloc.h"
#include "domain/role.h"

#define WEIGHT_MAX_MILLI 1000000000

static int parse_one(char *pair, uint64_t *out_milli, struct mu_error *err)
{
    char *equals = strchr(pair, '=');
    if (equals == NULL) {
        return mu_fail(err, MU_E_INVALID, "'%.200s' does not have the form ROLE=WEIGHT",
                       pair);
    }
    *equals = '\0';
    int status = mu_role_check(pair, err);
    if (status < 0) {
        return status;
    }
    int64_t milli = 0;
    status = mu_milli_parse(equals + 1, &milli, err);
    if (status < 0) {
        return mu_wrap(err, status, "the weight of role '%.200s'", pair);
    }
    if (milli <= 0 || milli > WEIGHT_MAX_MILLI) {
        return mu_fail(err, MU_E_INVALID,
                       "the weight '%.100s' of role '%.200s' is not between 0.001 and "
                       "1000000",
                       equals + 1, pair);
    }
    *out_milli = (uint64_t)milli;
    return 0;
}

int mu_role_weights_parse(const char *text,
                          void (*cb)(void *arg, const char *role, uint64_t weight_milli),
                          void *arg,
                          struct mu_error *err)
{
    mu_auto_free char *copy = mu_xstrdup(text);
    char *next = copy;
    while (next != NULL) {
        char *pair = next;
        next = strchr(pair, ',');
        if (next != NULL) {
            *next++ = '\0';
        }
        uint64_t milli = 0;
        int status = parse_one(pair, &milli, err);
        if (status < 0) {
            return status;
        }
        if (cb != NULL) {
            cb(arg, pair, milli);
        }
    }
    return 0;
}
