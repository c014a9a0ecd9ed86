/* See loss.h. */
#include "private/loss.h"

enum {
    WINDOW_BEATS = 64,
    PENDING_BEATS = 2, /* their replies may still be on the way */
    LOSSY_GAPS = 5,
    CLEAN_GAPS = 1,
};

void prv_loss_sent(struct prv_loss *l)
{
    if (l->beats == 0) {
        return; /* the tunnel is still being set up */
    }
    l->unanswered = l->unanswered << 1 | 1;
    l->beats += l->beats < WINDOW_BEATS;
    /* Lost beats in a row count as one gap, so a reboot does not make a path lossy. */
    uint64_t lost = l->unanswered >> PENDING_BEATS;
    int gaps = __builtin_popcountll(lost & ~(lost << 1));
    l->is_lossy = l->is_lossy ? gaps > CLEAN_GAPS : gaps >= LOSSY_GAPS;
}

void prv_loss_answered(struct prv_loss *l, uint32_t age)
{
    if (age < WINDOW_BEATS) {
        l->unanswered &= ~(UINT64_C(1) << age);
        l->beats += l->beats == 0;
    }
}

uint32_t prv_loss_percent(const struct prv_loss *l)
{
    if (l->beats <= PENDING_BEATS) {
        return 0;
    }
    uint32_t lost = (uint32_t)__builtin_popcountll(l->unanswered >> PENDING_BEATS);
    return 100 * lost / (l->beats - PENDING_BEATS);
}
