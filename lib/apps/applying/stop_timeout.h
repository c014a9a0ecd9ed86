/* `stopTimeout` of a request: the grace period of the containers that the request stops,
 * instead of that in their definitions. It is Compose's option --timeout. Pure. */
#ifndef MU_APPS_APPLYING_STOP_TIMEOUT_H
#define MU_APPS_APPLYING_STOP_TIMEOUT_H

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/kind/api.h>

#include "base/parse.h"

#define PLUG_STOP_TIMEOUT_RULE "'stopTimeout' must be from 0 to 2147483647 seconds."

struct plug_stop_timeout {
    bool is_given;
    uint64_t ms;
};

/* Returns false for a value outside the range. */
static inline bool plug_stop_timeout_set(struct plug_stop_timeout *t, uint64_t seconds)
{
    if (seconds > INT32_MAX) {
        return false;
    }
    *t = (struct plug_stop_timeout){true, seconds * 1000};
    return true;
}

/* Returns false unless the query parameter is a valid "stopTimeout=SECONDS". */
static inline bool plug_stop_timeout_parse(const char *parameter,
                                           struct plug_stop_timeout *out)
{
    static const char name[] = "stopTimeout=";
    uint64_t seconds;
    return strncmp(parameter, name, strlen(name)) == 0 &&
           mu_parse_u64(parameter + strlen(name), &seconds, NULL) == 0 &&
           plug_stop_timeout_set(out, seconds);
}

/* Give the app this time in `kill_graces` of struct mu_command_request, if there is one.
 */
static inline void plug_stop_timeout_give(const struct plug_stop_timeout *t,
                                          const char *app_id,
                                          struct mu_pairs *graces)
{
    char text[24];
    if (t->is_given) {
        (void)snprintf(text, sizeof(text), "%" PRIu64, t->ms);
        mu_pairs_add(graces, app_id, text);
    }
}

#endif
