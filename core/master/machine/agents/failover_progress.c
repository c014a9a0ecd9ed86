/* See failover_progress.h. */
#include "master/machine/agents/failover_progress.h"

#include <inttypes.h>
#include <stdio.h>

#include <muster/log.h>

#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define ONE_BY_ONE 100u /* this many returning agents get a log line each */

void master_failover_begin(struct master *m)
{
    struct leadership *l = m->leadership;
    l->failover.known = l->agents_in[AGENT_RECOVERED];
    /* If the registry is complete and names no agent, there is none to wait for. */
    if (l->failover.known > 0 || l->may_lack_agents) {
        master_timer_set(m, &l->failover.timer, TIMER_MISSING_AGENTS,
                         m->cfg.agent_reregister_timeout_ms);
    } else {
        l->failover.is_over = true;
    }
}

int master_failover_log_level(const struct master *m)
{
    const struct leadership *l = m->leadership;
    bool crowd =
        !l->failover.is_over && l->failover.back + l->failover.unnamed > ONE_BY_ONE;
    return crowd ? MU_DEBUG : MU_INFO;
}

/* True for 1, 2, 5, 10, 20, 50, ... */
static bool is_round(uint32_t n)
{
    while (n >= 10 && n % 10 == 0) {
        n /= 10;
    }
    return n == 1 || n == 2 || n == 5;
}

/* Log only some of the returns, because thousands of agents may come back. */
static void log_progress(struct master *m, bool known)
{
    const struct leadership *l = m->leadership;
    uint64_t after_ms = m->now.mono_ms - l->began_mono_ms;
    uint32_t n = l->failover.back;
    uint32_t of = l->failover.known;
    if (!known) {
        /* The master cannot know how many agents the registry lacks. So it logs a line
         * when 1, 2, 5, 10, ... of these agents have returned. */
        if (is_round(l->failover.unnamed)) {
            master_log(m, MU_INFO,
                       "agents that the registry does not list are back: back=%" PRIu32
                       " after_ms=%" PRIu64,
                       l->failover.unnamed, after_ms);
        }
        return;
    }
    bool is_tenth = (uint64_t)n * 10 / of != ((uint64_t)n - 1) * 10 / of;
    if (n == 1 || is_tenth) {
        master_log(m, MU_INFO,
                   "agents are back after the failover: back=%" PRIu32 " known=%" PRIu32
                   " after_ms=%" PRIu64,
                   n, of, after_ms);
    }
}

void master_failover_count_return(struct master *m, uint32_t from)
{
    struct leadership *l = m->leadership;
    if (from == AGENT_RECOVERED) {
        l->failover.back++;
        log_progress(m, true);
    } else if (from == AGENT_READMITTING) {
        l->failover.unnamed++;
        log_progress(m, false);
    }
    l->failover.has_changed = true;
    /* This agent may be the one. If not, the framework asks again. */
    l->failover.has_withheld = false;
}

void master_failover_count_removal(struct master *m)
{
    m->leadership->failover.known--;
    m->leadership->failover.has_changed = true;
}

void master_failover_text(const struct master *m, char *out, size_t size)
{
    const struct leadership *l = m->leadership;
    /* An agent that waits for the registry is not back yet. */
    uint32_t missing = l->agents_in[AGENT_RECOVERED] + l->agents_in[AGENT_READMITTING];
    if (l->failover.is_held) {
        (void)snprintf(out, size,
                       "%" PRIu32 " of %" PRIu32
                       " agents to re-register, too many to mark as unreachable",
                       missing, l->failover.known);
    } else if (missing > 0) {
        (void)snprintf(out, size,
                       "%" PRIu32 " agents to re-register, %" PRIu32 " of %" PRIu32
                       " are back",
                       missing, l->failover.back, l->failover.known);
    } else if (l->failover.has_withheld && !l->failover.is_over) {
        (void)snprintf(out, size,
                       "the return of agents that the registry does not list, %" PRIu32
                       " are back",
                       l->failover.unnamed);
    } else {
        out[0] = '\0';
    }
}
