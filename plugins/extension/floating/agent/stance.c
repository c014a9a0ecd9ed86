/* See stance.h. */
#include "agent/stance.h"

enum {
    /* A new agent waits this long for a leader. Its host may be drained, and its
     * addresses may have been removed. */
    LEADER_WAIT_MS = 5000,
    QUESTION_GAP_MS = 3000,
    /* The leader's word of a drain outlasts a failover. An older leader never takes it
       back. */
    DRAIN_MS = 60000,
};

void flo_stance_look(struct flo_stance *s, const struct flo_situation *now)
{
    s->now = *now;
    if (now->is_draining && s->drained_until_ms < now->age_ms + QUESTION_GAP_MS) {
        s->drained_until_ms = now->age_ms + QUESTION_GAP_MS;
    }
}

static bool counts_as_drained(const struct flo_stance *s)
{
    return s->now.age_ms < s->drained_until_ms;
}

void flo_stance_note_question(struct flo_stance *s, uint64_t age_ms, bool is_drained)
{
    s->drained_until_ms = is_drained ? age_ms + DRAIN_MS : 0;
    s->was_asked = true;
}

enum flo_wish flo_stance_wish(const struct flo_stance *s, const struct flo_address *a)
{
    if (s->now.is_ending || !s->now.is_gateway) {
        return FLO_END;
    }
    /* Without a leader, nobody could call a drained host back when the others die. */
    bool leaves =
        s->now.is_shutting_down || (counts_as_drained(s) && s->now.is_registered);
    if (leaves && !a->must_stay) {
        return FLO_YIELD;
    }
    bool is_informed = s->was_asked || s->now.age_ms >= LEADER_WAIT_MS;
    return is_informed && s->now.is_ready ? FLO_TAKE_PART : FLO_CARRY_ON;
}

static bool is_leaving(const struct flo_stance *s)
{
    return counts_as_drained(s) || s->now.is_shutting_down || s->now.is_ending;
}

bool flo_stance_knows_health(const struct flo_stance *s)
{
    return is_leaving(s) || s->was_asked || s->now.age_ms >= LEADER_WAIT_MS;
}

bool flo_stance_is_healthy(const struct flo_stance *s)
{
    return s->now.is_ready && !is_leaving(s);
}
