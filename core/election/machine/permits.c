/* See permits.h. */
#include "election/machine/permits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"

/* The limits of the time for which a standby waits before it deposes a silent leader.
 * With a wait of 3 seconds, another master leads in less than 4 seconds. */
#define WAIT_MIN_MS 3000u
#define WAIT_MAX_MS 10000u
/* On a busy machine, the leader's timers and answers may be late. So the leader measures
 * the longest delay in the current and the previous period (PERIOD_MS). The wait is that
 * delay multiplied by this factor. */
#define WAIT_FOR_DELAYS 4u
#define PERIOD_MS (5u * 60 * 1000)
/* The leader stops leading when nine tenths of the wait have passed. The last tenth is a
 * safety margin, because the clocks of two hosts do not run equally fast. */
#define MARGIN 10u
/* If a standby has confirmed no answer for a quarter of WAIT_MIN_MS, it may be dead, or
 * it may receive the answers too late. The leader then changes the mark. The remaining
 * three quarters give the leader time to do that before it would have to stop leading. */
#define QUIET 4u
/* The maximum number of standbys that get a permit. Further standbys must wait until the
 * leader's ZooKeeper session expires. */
#define HOLDERS_MAX 16u

struct holder {
    char id[64];
    /* When the standby last confirmed an answer, or asked for the first time. */
    uint64_t sure_ms;
    uint64_t number; /* of the last answer */
    /* This standby does not depose the leader before safe_ms. If it has received the last
     * answer, it does not depose the leader before next_ms. */
    uint64_t safe_ms, next_ms;
};

struct permits {
    bool leads;
    bool is_asked;  /* a change of the mark is under way */
    bool is_unsure; /* the outcome of the last change is unknown */
    uint64_t mark, number;
    struct holder holders[HOLDERS_MAX];
    size_t count;
    uint64_t ticked_ms;
    /* The longest delay in this period and in the one before. */
    uint64_t period_ms, delay_ms, delay_before_ms;
};

struct permits *permits_create(void)
{
    return MU_NEW(struct permits);
}

void permits_destroy(struct permits *p)
{
    free(p);
}

void permits_reset(struct permits *p, bool leads, uint64_t now_ms)
{
    /* Keep counting the answers, so that a standby cannot confirm an answer of an earlier
     * leadership. Keep the measured delays too, because the host is as busy as before. */
    *p = (struct permits){.leads = leads,
                          .number = p->number,
                          .ticked_ms = now_ms,
                          .period_ms = p->period_ms,
                          .delay_ms = p->delay_ms,
                          .delay_before_ms = p->delay_before_ms};
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t wait_ms(const struct permits *p)
{
    uint64_t wait = larger(p->delay_ms, p->delay_before_ms) * WAIT_FOR_DELAYS;
    return wait < WAIT_MIN_MS ? WAIT_MIN_MS : wait > WAIT_MAX_MS ? WAIT_MAX_MS : wait;
}

static struct holder *holder_of(struct permits *p, const char *id)
{
    for (size_t i = 0; i < p->count; i++) {
        if (strcmp(p->holders[i].id, id) == 0) {
            return &p->holders[i];
        }
    }
    if (p->count == HOLDERS_MAX || strlen(id) >= sizeof(p->holders[0].id)) {
        return NULL;
    }
    struct holder *h = &p->holders[p->count++];
    *h = (struct holder){.safe_ms = MU_NEVER_MS};
    (void)snprintf(h->id, sizeof(h->id), "%s", id);
    return h;
}

struct permit
permits_ask(struct permits *p, const char *id, uint64_t heard, uint64_t now_ms)
{
    struct permit answer = {.number = ++p->number};
    struct holder *h = p->mark != 0 ? holder_of(p, id) : NULL;
    if (h == NULL) {
        return answer;
    }
    if (h->number != 0 && heard == h->number) {
        h->safe_ms = h->next_ms;
        h->sure_ms = now_ms;
    } else if (h->number == 0) {
        h->sure_ms = now_ms;
    }
    answer.mark = p->mark;
    answer.wait_ms = wait_ms(p);
    h->number = answer.number;
    /* The standby begins to wait only when it receives the answer. So it is safe to count
     * the wait from now. */
    h->next_ms = now_ms + answer.wait_ms - answer.wait_ms / MARGIN;
    h->safe_ms = h->safe_ms < h->next_ms ? h->safe_ms : h->next_ms;
    return answer;
}

static void note_delay(struct permits *p, uint64_t now_ms)
{
    uint64_t passed = now_ms - p->ticked_ms;
    p->ticked_ms = now_ms;
    if (passed > PERMIT_EVERY_MS) {
        p->delay_ms = larger(p->delay_ms, passed - PERMIT_EVERY_MS);
    }
    if (now_ms >= p->period_ms + PERIOD_MS) {
        p->period_ms = now_ms;
        p->delay_before_ms = p->delay_ms;
        p->delay_ms = 0;
    }
}

bool permits_tick(struct permits *p, uint64_t now_ms)
{
    note_delay(p, now_ms);
    bool is_needed = p->mark == 0 || p->is_unsure;
    for (size_t i = 0; i < p->count; i++) {
        is_needed = is_needed || now_ms >= p->holders[i].sure_ms + WAIT_MIN_MS / QUIET;
    }
    if (!is_needed || p->is_asked || !p->leads) {
        return false;
    }
    p->is_asked = true;
    return true;
}

void permits_marked(struct permits *p, uint64_t mark)
{
    p->is_asked = false;
    p->is_unsure = mark == 0;
    if (mark != 0 && p->leads) {
        p->mark = mark;
        p->count = 0;
    }
}

uint64_t permits_lease_ms(const struct permits *p)
{
    uint64_t end = MU_NEVER_MS;
    for (size_t i = 0; i < p->count; i++) {
        const struct holder *h = &p->holders[i];
        end = h->safe_ms < end ? h->safe_ms : end;
    }
    return end;
}

/* ---- the standby's side ---- */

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
