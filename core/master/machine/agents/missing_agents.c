/* See missing_agents.h. */
#include "master/machine/agents/missing_agents.h"

#include <inttypes.h>

#include <muster/log.h>

#include "master/machine/agents/timeouts.h"
#include "master/machine/effects.h"
#include "master/machine/structs.h"

#define PPM 1000000u

/* True if more agents are missing than --recovery_agent_removal_limit allows. */
static bool too_many(const struct master *m)
{
    const struct leadership *l = m->leadership;
    uint64_t missing = l->agents_in[AGENT_RECOVERED];
    return missing * PPM >
           (uint64_t)l->failover.known * (PPM - m->cfg.recovery_returns_needed_ppm);
}

static void remove_missing(struct master *m)
{
    mu_map_foreach (e, &m->leadership->agents) {
        struct master_agent *a = e->value;
        /* This only starts a write to the registry. So no agent leaves the map during the
         * loop. */
        if (a->state == AGENT_RECOVERED && !mu_list_linked(&a->queued)) {
            master_agent_expire(m, a);
        }
    }
}

void master_missing_agents_decide(struct master *m)
{
    struct leadership *l = m->leadership;
    uint32_t missing = l->agents_in[AGENT_RECOVERED];
    l->failover.is_over = true;
    if (missing == 0) {
        return;
    }
    if (!too_many(m)) {
        master_log(m, MU_WARN,
                   "agents did not come back after the failover, marking them "
                   "unreachable: missing=%" PRIu32 " known=%" PRIu32,
                   missing, l->failover.known);
        remove_missing(m);
        return;
    }
    /* This master has probably lost its network: see missing_agents.h. */
    l->failover.is_held = true;
    master_log(m, MU_ERROR,
               "too many agents did not come back after the failover, so none is marked "
               "unreachable. Check the network of this master and --master of the "
               "agents. If the agents are lost, restart the masters with a higher "
               "--recovery_agent_removal_limit: missing=%" PRIu32 " known=%" PRIu32
               " limit_percent=%" PRIu32,
               missing, l->failover.known,
               (PPM - m->cfg.recovery_returns_needed_ppm) / (PPM / 100));
}

void master_missing_agents_settle(struct master *m)
{
    struct leadership *l = m->leadership;
    bool has_changed = l->failover.has_changed;
    l->failover.has_changed = false;
    if (has_changed && l->failover.is_held && !too_many(m)) {
        l->failover.is_held = false;
        master_log(m, MU_WARN,
                   "enough agents are back, marking the missing ones unreachable: "
                   "missing=%" PRIu32,
                   l->agents_in[AGENT_RECOVERED]);
        remove_missing(m);
    }
}
