/* See machine.h. */
#include "program/machine.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/sm.h"

enum {
    /* TCP repeats a SYN after a second, and the successor must have the address by then.
     */
    PAUSE_MS = 500,
    GRACE_MS = 3000,
    STEADY_MS = 10000,
    LINGER_MS = 30000, /* the time that a provider gets to move the address */
    RIVAL_MS = 2000,
    LONGEST_RETRY_MS = 16000,
};

static const struct mu_sm_state phase_rows[FLO_PHASES] = {
    [FLO_OFF] = {"off", MU_SM_INITIAL, MU_SM_TO(FLO_ON)},
    [FLO_ON] = {"on", 0,
                MU_SM_TO(FLO_OFF) | MU_SM_TO(FLO_PAUSING) | MU_SM_TO(FLO_STOPPING)},
    [FLO_PAUSING] = {"pausing", 0, MU_SM_TO(FLO_OFF) | MU_SM_TO(FLO_STOPPING)},
    [FLO_STOPPING] = {"stopping", 0, MU_SM_TO(FLO_OFF)},
};
static const struct mu_sm phases = {"keeper", phase_rows, FLO_PHASES};

static void enter(struct flo_machine *m, enum flo_phase next, uint64_t now_ms)
{
    m->phase = mu_sm_move(&phases, m->phase, next);
    m->since_ms = now_ms;
}

static uint64_t retry_ms(uint32_t earlier_failures)
{
    return earlier_failures < 4 ? UINT64_C(1000) << earlier_failures : LONGEST_RETRY_MS;
}

static uint32_t settle_running(struct flo_machine *m, const struct flo_facts *f)
{
    if (f->now_ms - m->since_ms >= STEADY_MS) {
        m->crashes = 0;
    }
    if (f->is_fit && f->wish <= FLO_TAKE_PART) {
        return 0;
    }
    /* A connection cannot move to another host. So new clients wait for the successor,
     * while the open requests end. */
    bool pauses = f->is_fit && f->holds && !f->is_provided && f->wish != FLO_DROP;
    enter(m, pauses ? FLO_PAUSING : FLO_STOPPING, f->now_ms);
    return pauses ? FLO_FX_PAUSE_CLIENTS : FLO_FX_STOP;
}

static uint32_t settle_keepalived(struct flo_machine *m, const struct flo_facts *f)
{
    if (m->phase != FLO_OFF && !f->runs) {
        if (m->phase == FLO_ON) {
            m->start_at_ms = f->now_ms + retry_ms(m->crashes++);
        }
        enter(m, FLO_OFF, f->now_ms);
        return FLO_FX_CLEAN;
    }
    switch (m->phase) {
    case FLO_OFF:
        if (f->holds) { /* a killed keepalived has left the address behind */
            return FLO_FX_CLEAN;
        }
        if (f->wish == FLO_TAKE_PART && f->is_fit && f->can_start &&
            f->now_ms >= m->start_at_ms) {
            enter(m, FLO_ON, f->now_ms);
            return FLO_FX_START;
        }
        return 0;
    case FLO_ON:
        return settle_running(m, f);
    case FLO_PAUSING:
        if (f->now_ms - m->since_ms >= PAUSE_MS) {
            enter(m, FLO_STOPPING, f->now_ms);
            return FLO_FX_STOP;
        }
        return 0;
    case FLO_STOPPING:
        return f->now_ms - m->since_ms >= GRACE_MS ? FLO_FX_KILL : 0;
    case FLO_PHASES:
        break;
    }
    MU_NEVER("no such phase");
}

static void take_outcome(struct flo_machine *m, const struct flo_facts *f)
{
    /* A request of the previous holder may reach the provider after ours. */
    static const uint64_t confirmations_ms[] = {10000, 60000};
    MU_PRE(m->is_calling);
    m->is_calling = false;
    if (f->outcome == FLO_FAILED) {
        m->call_at_ms = f->now_ms + retry_ms(m->failures++);
        return;
    }
    m->call_at_ms = m->successes < MU_COUNT_OF(confirmations_ms)
                        ? f->now_ms + confirmations_ms[m->successes]
                        : UINT64_MAX;
    m->successes++;
    m->failures = 0;
}

static uint32_t settle_provider(struct flo_machine *m, const struct flo_facts *f)
{
    if (f->outcome != FLO_NO_NEWS) {
        take_outcome(m, f);
    }
    if (!f->is_provided || !f->holds || m->phase != FLO_ON) {
        /* A later run would take the address from its new holder. */
        bool was_calling = m->is_calling;
        m->is_calling = false;
        m->successes = m->failures = 0;
        m->call_at_ms = 0;
        return was_calling ? FLO_FX_CANCEL_CALL : 0;
    }
    m->linger_until_ms = f->now_ms + LINGER_MS;
    /* A gateway that is cut off from the others takes itself for the holder. */
    bool is_contested = f->had_rival || (f->may_have_rival && !m->may_have_rival);
    m->may_have_rival = f->may_have_rival;
    if (is_contested && m->successes > 0) {
        m->successes = 0;
        m->call_at_ms = f->now_ms + RIVAL_MS;
    }
    if (m->is_calling || f->now_ms < m->call_at_ms) {
        return 0;
    }
    m->is_calling = true;
    return FLO_FX_CALL;
}

uint32_t flo_machine_step(struct flo_machine *m, const struct flo_facts *f)
{
    uint32_t effects = settle_keepalived(m, f);
    effects |= settle_provider(m, f);
    bool lingers = f->now_ms < m->linger_until_ms && f->is_fit && f->wish != FLO_DROP;
    bool ends = f->wish >= FLO_END && m->phase == FLO_OFF && !lingers;
    /* A provider's packets are served wherever they arrive. But a host that accepts an
     * address also answers ARP for it, which must not last on the address's own link. */
    bool accepts = f->is_provided && f->is_fit && !ends && (lingers || !f->is_on_link);
    effects |= accepts != m->accepts ? FLO_FX_ACCEPT : 0;
    m->accepts = accepts;
    MU_POST(!m->is_calling || (m->phase == FLO_ON && f->holds));
    return effects | (ends ? FLO_FX_EXIT : 0);
}

/* No priority takes the address from a holder. It decides which standby is first, and
 * which of two holders stays when a partition heals. The gaps are wide, because the
 * standbys' delays differ by only 2 ms for each step (RFC 5798, section 6.1). */
uint32_t
flo_priority(const struct flo_ips *peers, const struct flo_ip *source, bool has_majority)
{
    enum { BAND = 125, SPREAD = 120 };
    size_t behind = flo_ips_find(peers, source) * SPREAD / (peers->count + 1);
    return (has_majority ? 2 * BAND : BAND) - (uint32_t)behind;
}
