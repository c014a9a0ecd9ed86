/* See timeouts.h. */
#include "master/machine/agents/timeouts.h"

#include <inttypes.h>
#include <stdio.h>

#include <muster/log.h>

#include "master/machine/agents/addresses.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/disconnect.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/silence.h"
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
    if (a->state == AGENT_ACTIVE) {
        master_silence_end(m, a);
    }
}

void master_agent_on_ping_timer(struct master *m,
                                struct master_agent *a,
                                uint64_t late_ms)
{
    if (a->state != AGENT_ACTIVE) {
        return;
    }
    /* If the timer fires a whole interval late, this process was blocked or overloaded.
     * The pong may have arrived without being read yet, so it does not count as missed.
     */
    bool we_stalled = late_ms >= m->cfg.agent_ping_timeout_ms;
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

/* ---- after a failover ---- */

#define PPM 1000000u
#define KNOCK_AGAIN_MS 5000u /* the longest pause between two knocks of an agent */
/* A queue counts only so much longer, because an agent can knock in vain for ever. */
#define QUEUE_MAX_MS 600000u

void master_note_queue(struct master *m, bool has_queue)
{
    struct leadership *l = m->leadership;
    l->queue.exists = has_queue && m->now.mono_ms - l->began_mono_ms <
                                       m->cfg.agent_reregister_timeout_ms + QUEUE_MAX_MS;
    if (l->queue.exists) {
        l->queue.patient_until_ms = m->now.mono_ms + KNOCK_AGAIN_MS;
    }
}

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
    if (m->now.mono_ms < l->queue.patient_until_ms) {
        master_log(m, MU_INFO,
                   "agents wait to report, so none is marked unreachable yet");
        master_timer_set(m, &l->failover.timer, TIMER_MISSING_AGENTS, KNOCK_AGAIN_MS);
        return;
    }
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
    /* This master has probably lost its network: see timeouts.h. */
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
