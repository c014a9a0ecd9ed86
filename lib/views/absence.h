/* Hosts from which the leader has no news. Muster's own views show their tasks as
 * unknown, while the APIs of Mesos and Marathon keep the last state. Loop thread. */
#ifndef PLUG_ABSENCE_H
#define PLUG_ABSENCE_H

#include <muster/kind/api.h>

static inline bool plug_is_away(const struct mu_agent_row *a)
{
    return (!a->connected && !a->active) || a->silence != MU_SILENCE_NONE;
}

/* How long an agent usually needs at most to find a new leader. */
#define PLUG_REJOIN_MS 10000

/* The agent has not registered with this new leader yet, and there is no reason to worry.
 * The time limit is needed because some dead hosts never get `seems_dead`. */
static inline bool plug_is_rejoining(const struct mu_agent_row *a, int64_t wall_ms)
{
    return a->registered_ms == 0 && a->unreachable_ms == 0 && !a->seems_dead &&
           (a->silence == MU_SILENCE_NONE ||
            wall_ms - a->silent_since_ms < PLUG_REJOIN_MS);
}

static inline void plug_note_absence(void *is_away, const void *row)
{
    *(bool *)is_away = plug_is_away(row);
}

/* An agent that is unreachable or removed is away too. */
static inline bool plug_agent_is_away(const struct mu_core *core, const char *agent_id)
{
    bool is_away = false;
    return core->query(core, MU_Q_AGENTS, agent_id, plug_note_absence, &is_away) == 0 ||
           is_away;
}

static inline void plug_stamp_absence(void *arg, const void *row)
{
    uint64_t *stamp = arg;
    const struct mu_agent_row *a = row;
    for (const char *c = a->id; plug_is_away(a) && *c != '\0'; c++) {
        *stamp = *stamp * 131 + (unsigned char)*c + a->silence;
    }
}

/* Return a number that changes when a host goes away or returns, which makes no event.
 * This walks over all agents. */
static inline uint64_t plug_absence_stamp(const struct mu_core *core)
{
    uint64_t stamp = 0;
    (void)core->query(core, MU_Q_AGENTS, NULL, plug_stamp_absence, &stamp);
    return stamp;
}

#endif
