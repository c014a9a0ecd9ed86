/* The calls that masters and agents answer in the same way: health, flags, version,
 * metrics, the logging level and files. These calls are about the process, so its master
 * and agent share one struct operator_common. Loop thread only. */
#ifndef MU_OPERATOR_COMMON_CALLS_H
#define MU_OPERATOR_COMMON_CALLS_H

#include <muster/locked/api.h>

#include "operator/operator_api.h"

struct operator_common {
    const struct mu_host *host;
    const struct mu_locked_core *core;
    /* The state of SET_LOGGING_LEVEL, which raises the log level for a limited time. */
    uint32_t verbosity;      /* 0: use normal_level */
    int normal_level;        /* enum mu_log_level, as at the start */
    struct mu_timer *normal; /* will set the verbosity to 0 */
};

enum { OPERATOR_COMMON_COUNT = 8 };
/* The functions of these entries get the struct operator_common as their first
 * argument. */
extern const struct operator_entry operator_common_entries[OPERATOR_COMMON_COUNT];

void operator_common_init(struct operator_common *c, const struct mu_locked_core *core);
void operator_common_release(struct operator_common *c);

#endif
