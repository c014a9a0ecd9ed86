/* See disconnect.h. */
#include "master/machine/agents/disconnect.h"

#include <inttypes.h>

#include <muster/log.h>

#include "master/machine/agents/addresses.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/reports.h"
#include "master/machine/effects.h"
#include "master/machine/link_table.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/watchers.h"
#include "master/machine/timers.h"

/* If the link of a host without an answer breaks, its time does not begin again. */
static uint64_t time_to_return_ms(const struct master *m, const struct master_agent *a)
{
    uint32_t used = a->silence.kind == MU_SILENCE_NO_ANSWER ? a->missed_pongs : 0;
    return master_agent_timeout_ms(m) - used * m->cfg.agent_ping_timeout_ms;
}

void master_agent_disconnect(struct master *m, struct master_agent *a)
{
    master_link_forget(m, &a->peer);
    /* In the other states the agent has no offers, and the registry's answer or a timer
     * decides what happens to it. */
    if (a->state != AGENT_ACTIVE) {
        return;
    }
    master_agent_move(m, a, AGENT_DISCONNECTED);
    master_watch_row(m, true, a->info.id.s);
    /* The agent will probably come back soon. So its resources still count as part of the
     * cluster, and the shares of the frameworks stay the same. */
    allocator_activate_agent(&m->leadership->allocator, &a->alloc, false);
    master_agent_rescind_offers(m, a);
    master_report_host(m, a);
    uint64_t wait_ms = a->is_doubted ? MASTER_REPLACED_WAIT_MS : time_to_return_ms(m, a);
    master_timer_set(m, &a->timer, TIMER_AGENT_GRACE, wait_ms);
    master_log(m, MU_WARN,
               "agent disconnected, its tasks go on: agent=%s host=%s wait_ms=%" PRIu64,
               a->info.id.s, a->info.hostname, wait_ms);
}
