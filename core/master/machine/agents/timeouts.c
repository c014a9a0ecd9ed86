/* See timeouts.h. */
#include "master/machine/agents/timeouts.h"

#include <inttypes.h>
#include <stdio.h>

#include "master/machine/agents/addresses.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/disconnect.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/updates.h"
#include "master/machine/timers.h"

void master_agent_start_pings(struct master *m, struct master_agent *a)
{
    a->missed_pongs = 0;
    a->pong_missing = false;
    master_timer_set(m, &a->timer, TIMER_PING, m->cfg.agent_ping_timeout_ms);
}

void master_agent_note_life(struct master *m, struct master_agent *a)
{
    /* Every message shows that the agent is alive, not only a PONG. */
    a->pong_missing = false;
    a->missed_pongs = 0;
    master_address_confirm(m, a);
}

void master_agent_on_ping_timer(struct master *m, struct master_agent *a, uint64_t due_ms)
{
    if (a->state != AGENT_ACTIVE) {
        return;
    }
    /* If the timer fires a whole interval late, this process was blocked. The pong may
     * have arrived without being read yet, so it does not count as missed. */
    bool we_stalled = m->now.mono_ms - due_ms >= m->cfg.agent_ping_timeout_ms;
    if (a->pong_missing && !we_stalled) {
        a->missed_pongs++;
    }
    if (a->missed_pongs >= m->cfg.max_agent_ping_timeouts) {
        uint64_t link = a->peer.link;
        master_agent_disconnect(m, a);
        /* The agent has already used up its timeout, so it gets no extra time to come
         * back. If it is alive, it notices that the link is closed and connects again. */
        master_timer_stop(m, &a->timer);
        master_close(m, link);
        (void)snprintf(a->cause, sizeof(a->cause), "health check timed out");
        a->is_silent = true;
        master_agent_give_up(m, a);
        return;
    }
    a->pong_missing = true;
    struct mu_msg ping;
    mu_msg_init(&ping, MU_MSG_PING);
    master_send(m, a->peer.link, &ping);
    master_timer_set(m, &a->timer, TIMER_PING, m->cfg.agent_ping_timeout_ms);
    master_repeat_unkept_updates(m, a);
    /* The registry may have failed to store that the agent is drained. Try again. */
    master_leaving_mark_if_affected(m, a);
}

void master_agent_expire(struct master *m, struct master_agent *a)
{
    bool held = a->state == AGENT_RECOVERED && m->leadership->failover.is_held;
    if (held || (a->state != AGENT_DISCONNECTED && a->state != AGENT_RECOVERED)) {
        return;
    }
    if (a->is_doubted && a->state == AGENT_DISCONNECTED) { /* see addresses.h */
        a->is_doubted = false;
        master_agent_remove_replaced(m, a);
        return;
    }
    bool is_failover = a->state == AGENT_RECOVERED;
    uint64_t waited_ms =
        is_failover ? m->cfg.agent_reregister_timeout_ms : master_agent_timeout_ms(m);
    a->is_silent = false;
    (void)snprintf(a->cause, sizeof(a->cause),
                   "agent did not reregister within %" PRIu64 "secs %s", waited_ms / 1000,
                   is_failover ? "after master failover" : "after disconnecting");
    master_agent_give_up(m, a);
}
