/* See stall.h. */
#include "stall.h"

enum { DISTRUST_TIMEOUTS = 30 };

void sup_stall_begin_write(struct sup_stall *s, uint64_t now_ms)
{
    s->is_writing = true;
    s->began_ms = now_ms;
}

void sup_stall_end_write(struct sup_stall *s, uint64_t now_ms)
{
    if (sup_stall_hung_ms(s, now_ms) > 0) {
        s->distrusted_until_ms = now_ms + DISTRUST_TIMEOUTS * s->timeout_ms;
    }
    s->is_writing = false;
}

bool sup_stall_is_suspect(const struct sup_stall *s, uint64_t now_ms)
{
    return s->is_writing && now_ms - s->began_ms >= s->timeout_ms / 4;
}

uint64_t sup_stall_hung_ms(const struct sup_stall *s, uint64_t now_ms)
{
    uint64_t age_ms = now_ms - s->began_ms;
    return s->is_writing && age_ms >= s->timeout_ms ? age_ms : 0;
}

bool sup_stall_is_reliable(const struct sup_stall *s, uint64_t now_ms)
{
    return !sup_stall_is_suspect(s, now_ms) && now_ms >= s->distrusted_until_ms;
}

bool sup_stall_should_yield(const struct sup_stall *s,
                            const struct sup_successors *others,
                            uint64_t now_ms)
{
    /* Without a quorum, a successor could not even load the state and show the status. */
    bool has_quorum = !others->needs_quorum || 2 * others->writing > others->known + 1;
    return sup_stall_hung_ms(s, now_ms) > 0 && others->reliable > 0 && has_quorum;
}
