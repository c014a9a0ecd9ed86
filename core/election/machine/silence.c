/* See silence.h. */
#include "election/machine/silence.h"

/* If silence_is_over() is called this long after the end of the wait, this standby itself
 * was probably frozen. An answer of the leader may still be unread. So the standby waits
 * another SECOND_LOOK_MS before it deposes the leader. */
#define SECOND_LOOK_MS (2u * PERMIT_EVERY_MS)

void silence_heard(struct silence *s, const struct permit *answer, uint64_t now_ms)
{
    *s = (struct silence){.permit = *answer, .end_ms = now_ms + answer->wait_ms};
}

bool silence_is_over(struct silence *s, uint64_t now_ms)
{
    if (s->permit.mark == 0 || now_ms < s->end_ms) {
        return false;
    }
    if (!s->is_over && now_ms >= s->end_ms + SECOND_LOOK_MS) {
        s->end_ms = now_ms + SECOND_LOOK_MS;
        return false;
    }
    s->is_over = true;
    return true;
}
