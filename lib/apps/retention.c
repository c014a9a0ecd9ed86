/* See retention.h. */
#include "apps/retention.h"

#include <stdio.h>

static void take(void *arg, const void *row)
{
    *(struct mu_retention_row *)arg = *(const struct mu_retention_row *)row;
}

void plug_retention_of(const struct mu_core *core,
                       const char *agent_id,
                       const char *host,
                       struct plug_retention *out)
{
    struct mu_retention_row row = {0};
    int rc = core->query(core, MU_Q_RETENTION, agent_id, take, &row);
    /* Only a process without a master lacks this view. */
    *out = (struct plug_retention){.is_known = rc > 0 || rc == MU_E_UNSUPPORTED,
                                   .ms = row.retention_ms};
    if (rc == MU_E_UNSUPPORTED) {
        (void)snprintf(out->why_not, sizeof(out->why_not),
                       "Nothing is kept on %.255s, because 'muster scheduler' cannot ask "
                       "agents to keep data.",
                       host);
    } else if (rc > 0 && row.retention_ms == 0) {
        (void)snprintf(
            out->why_not, sizeof(out->why_not),
            "Nothing is kept on %.255s, because its agent has --volume_retention=0secs.",
            host);
    }
}
