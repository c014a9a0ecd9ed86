/* See distant.h. */
#include "master/machine/agents/distant.h"

#include <stdio.h>
#include <string.h>

#include <muster/log.h>

#include "master/machine/effects.h"
#include "views/distant_view.h"

/* Peers choose the names, so the list has a limit. */
enum { DISTANT_AGENTS_MAX = 1000 };

const char *master_distant_judge(struct master *m, const struct mu_agent_info *info)
{
    struct leadership *l = m->leadership;
    struct master_distant_agent now = {.until_ms =
                                           m->now.mono_ms + MASTER_REFUSAL_MEMORY_MS};
    (void)snprintf(now.hostname, sizeof(now.hostname), "%s", info->hostname);
    /* The host's earlier entry goes in any case, because the host may be upgraded. */
    for (size_t i = l->distant.count; i-- > 0;) {
        const struct master_distant_agent *a = &l->distant.v[i];
        if (a->until_ms <= m->now.mono_ms || strcmp(a->hostname, now.hostname) == 0) {
            l->distant.v[i] = l->distant.v[--l->distant.count];
        }
    }
    if (!plug_versions_refuse("the agent", info->version, "the leading master",
                              m->cfg.version, now.reason)) {
        return NULL;
    }
    master_log(m, MU_WARN, "agent refused because of its version: host=%s version=%.64s",
               now.hostname, info->version);
    if (l->distant.count == DISTANT_AGENTS_MAX) {
        l->distant.count--;
    }
    MU_VEC_PUSH(&l->distant, now);
    return l->distant.v[l->distant.count - 1].reason;
}

int master_distant_query(const struct master *m, mu_row_cb cb, void *arg)
{
    if (m->mode != MASTER_LEADING) {
        return 0;
    }
    int rows = 0;
    for (size_t i = 0; i < m->leadership->distant.count; i++) {
        const struct master_distant_agent *a = &m->leadership->distant.v[i];
        if (m->now.mono_ms < a->until_ms) {
            cb(arg, &(struct plug_distant_row){a->hostname, a->reason});
            rows++;
        }
    }
    return rows;
}
