/* See silence.h. */
#include "master/machine/agents/silence.h"

#include <inttypes.h>

#include <muster/log.h>

#include "base/check.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/reports.h"
#include "master/machine/effects.h"
#include "master/machine/tasks/watchers.h"
#include "master/machine/timers.h"

#define ROUND_MS 1000u
#define PINGS_PER_ROUND 250u   /* in a larger cluster, the agents take turns */
#define VERDICTS_PER_ROUND 10u /* so that a lost rack is replaced gradually */
#define SILENT_ROUNDS 5u
/* An agent must first learn who leads, perhaps from another server of ZooKeeper. */
#define AWAITED_ROUNDS 10u
#define PROBED_ROUNDS 3u /* if its host ignores probes; the election took 3 s more */
/* A host without power closes no link. So this agent probably restarts. */
#define DISCONNECTED_ROUNDS 30u
#define DOUBT_ROUNDS_MAX 30u

void master_silence_begin(struct master *m)
{
    if (m->cfg.notices_silence) {
        master_timer_set(m, &m->leadership->silence.timer, TIMER_SILENCE, ROUND_MS);
    }
}

void master_silence_reset(struct master *m, struct master_agent *a)
{
    if (a->silence.seems_dead || a->silence.kind == MU_SILENCE_NO_ANSWER) {
        master_log(m, MU_INFO, "a silent host answers again: agent=%s host=%s",
                   a->info.id.s, a->info.hostname);
    }
    /* The frameworks of this process have got no offers of a late agent. */
    if (master_agent_is_late(a) && a->in_allocator && a->alloc.is_active) {
        allocator_touch(&m->leadership->allocator, &a->alloc);
    }
    a->silence = (struct master_silence){.heard_ms = m->now.wall_ms};
}

static void announce_silence(struct master *m, const struct master_agent *a)
{
    master_report_host(m, a);
    master_watch_row(m, true, a->info.id.s);
}

void master_silence_end(struct master *m, struct master_agent *a)
{
    bool was_silent = a->silence.kind != MU_SILENCE_NONE;
    master_silence_reset(m, a);
    if (was_silent) {
        announce_silence(m, a);
    }
}

/* ---- the facts ---- */

struct census {
    uint32_t expected, late, silent;
    uint32_t begun;      /* agents whose count has begun in this round */
    uint32_t newly_late; /* those of the last round's `begun` that have not answered */
};

static bool is_expected(const struct master_agent *a)
{
    return master_agent_is_registered(a) || a->state == AGENT_RECOVERED;
}

static void fall_silent(struct master *m, struct master_agent *a)
{
    if (a->state == AGENT_RECOVERED) {
        a->silence.kind = MU_SILENCE_AWAITED;
        a->silence.heard_ms = m->elected_ms;
    } else if (a->state == AGENT_DISCONNECTED) {
        a->silence.kind = MU_SILENCE_DISCONNECTED;
    } else {
        a->silence.kind = MU_SILENCE_NO_ANSWER;
        master_log(m, MU_WARN, "a host does not answer: agent=%s host=%s", a->info.id.s,
                   a->info.hostname);
    }
    announce_silence(m, a);
}

static bool ignores_probes(const struct master *m, const struct master_agent *a)
{
    return a->state == AGENT_RECOVERED && a->silence.rounds >= PROBED_ROUNDS &&
           m->cfg.is_host_down != NULL &&
           m->cfg.is_host_down(m->cfg.masters_arg, a->info.hostname);
}

static void count_round(struct master *m, struct master_agent *a, bool is_its_turn)
{
    bool is_active = a->state == AGENT_ACTIVE;
    if (is_active && is_its_turn && a->silence.kind == MU_SILENCE_NONE) {
        struct mu_msg ping;
        mu_msg_init(&ping, MU_MSG_PING);
        master_send(m, a->peer.link, &ping);
    }
    /* A connected agent owes a message only after a ping, also one of timeouts.c. */
    if (!is_active || is_its_turn || a->pong_missing || a->silence.rounds > 0) {
        a->silence.rounds++;
    }
    if (a->silence.kind == MU_SILENCE_NONE &&
        (a->silence.rounds == SILENT_ROUNDS || ignores_probes(m, a))) {
        fall_silent(m, a);
    }
}

static struct census take_census(struct master *m)
{
    struct leadership *l = m->leadership;
    uint32_t turns = 1 + l->agents_in[AGENT_ACTIVE] / PINGS_PER_ROUND;
    uint32_t place = l->silence.round++;
    struct census c = {0};
    mu_map_foreach (e, &l->agents) {
        struct master_agent *a = e->value;
        if (!is_expected(a)) {
            continue;
        }
        bool was_late = master_agent_is_late(a);
        count_round(m, a, place++ % turns == 0);
        c.expected++;
        c.late += master_agent_is_late(a);
        c.silent += a->silence.kind != MU_SILENCE_NONE;
        c.begun += a->silence.rounds == 1;
        c.newly_late += !was_late && master_agent_is_late(a);
    }
    return c;
}

/* ---- the verdicts ---- */

/* If most hosts are late, the fault is probably with this master or the network. */
static void update_doubt(struct master *m, const struct census *c)
{
    struct leadership *l = m->leadership;
    /* Where agents take turns, those of the last round are a sample of all. */
    bool are_most_late =
        c->late * 2 > c->expected || c->newly_late * 2 > l->silence.begun;
    l->silence.begun = c->begun;
    /* The pauses of TCP and of the agents grow with the length of an outage. So the
     * agents get about that time again to return. */
    if (are_most_late && l->silence.doubt_rounds < DOUBT_ROUNDS_MAX) {
        l->silence.doubt_rounds++;
        if (l->silence.doubt_rounds == AWAITED_ROUNDS) {
            master_log(m, MU_WARN,
                       "most hosts are silent, so no instance gets a stand-in: "
                       "silent=%" PRIu32 " known=%" PRIu32,
                       c->late, c->expected);
        }
    } else if (!are_most_late && l->silence.doubt_rounds > 0) {
        l->silence.doubt_rounds--;
    }
}

/* An operator who has chosen a time-out or a limit wants no quicker reaction. */
static bool may_judge(const struct master *m, uint32_t state)
{
    const struct master_config *cfg = &m->cfg;
    bool keeps_recovery =
        cfg->has_reregister_flag || cfg->recovery_returns_needed_ppm > 0;
    bool may_be_queued =
        state != AGENT_ACTIVE && m->now.mono_ms < m->leadership->queue.patient_until_ms;
    return cfg->agent_removal_permits == 0 && !may_be_queued &&
           !(state == AGENT_RECOVERED && keeps_recovery);
}

bool master_silence_are_unlisted_overdue(const struct master *m)
{
    const struct leadership *l = m->leadership;
    /* Without any agent, this master may be the one that is cut off. */
    return m->cfg.registry_is_private && l->silence.round >= AWAITED_ROUNDS &&
           (uint64_t)l->silence.round * ROUND_MS >= master_agent_timeout_ms(m) &&
           l->agents_in[AGENT_ACTIVE] > 0 && l->silence.doubt_rounds == 0 &&
           may_judge(m, AGENT_RECOVERED);
}

/* An upgrade restarts the leader together with the agent beside it, so the next leader
 * sees no link close. But a master that stands for election shows that its host has
 * power. */
static bool may_restart(const struct master *m, const struct master_agent *a)
{
    return a->state == AGENT_RECOVERED && a->silence.rounds < DISCONNECTED_ROUNDS &&
           m->cfg.has_master_on != NULL &&
           m->cfg.has_master_on(m->cfg.masters_arg, a->info.hostname);
}

/* Returns true if there is a new verdict. */
static bool judge_silence(struct master *m, struct master_agent *a)
{
    static const uint32_t patience[] = {[MU_SILENCE_NO_ANSWER] = SILENT_ROUNDS,
                                        [MU_SILENCE_DISCONNECTED] = DISCONNECTED_ROUNDS,
                                        [MU_SILENCE_AWAITED] = AWAITED_ROUNDS};
    struct master_silence *s = &a->silence;
    MU_PRE(s->kind != MU_SILENCE_NONE);
    if ((s->rounds < patience[s->kind] && !ignores_probes(m, a)) ||
        !may_judge(m, a->state)) {
        return false;
    }
    if (!s->seems_dead && !m->cfg.has_ping_flags && !may_restart(m, a)) {
        s->seems_dead = true;
        master_log(m, MU_WARN, "a host seems dead: agent=%s host=%s silent_s=%" PRIu32,
                   a->info.id.s, a->info.hostname, s->rounds);
    } else if (!s->is_overdue && a->state == AGENT_RECOVERED &&
               s->rounds >= AWAITED_ROUNDS &&
               (uint64_t)s->rounds * ROUND_MS >= master_agent_timeout_ms(m)) {
        s->is_overdue = true;
        master_log(m, MU_WARN,
                   "an agent is not back after the failover, so apps and jobs take it "
                   "for unreachable: agent=%s host=%s",
                   a->info.id.s, a->info.hostname);
    } else {
        return false;
    }
    m->leadership->failover.has_verdict |= a->state == AGENT_RECOVERED;
    announce_silence(m, a);
    return true;
}

void master_silence_on_round(struct master *m, uint64_t late_ms)
{
    struct leadership *l = m->leadership;
    master_timer_set(m, &l->silence.timer, TIMER_SILENCE, ROUND_MS);
    if (late_ms >= ROUND_MS) {
        return; /* answers may have arrived that this master has not read yet */
    }
    const struct census c = take_census(m);
    l->silence.has_late = c.late > 0;
    update_doubt(m, &c);
    if (c.silent == 0 || l->silence.doubt_rounds > 0) {
        return;
    }
    uint32_t verdicts = 0;
    mu_map_foreach (e, &l->agents) {
        struct master_agent *a = e->value;
        if (verdicts < VERDICTS_PER_ROUND && is_expected(a) &&
            a->silence.kind != MU_SILENCE_NONE) {
            verdicts += judge_silence(m, a);
        }
    }
}
