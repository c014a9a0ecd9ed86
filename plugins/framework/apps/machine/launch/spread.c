/* See spread.h. */
#include "machine/launch/spread.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/map.h"
#include "interfaces/host_memory.h"
#include "machine/apps/apps.h"
#include "machine/homes/homes.h"
#include "machine/launch/bad_host.h"
#include "machine/launch/launches.h"
#include "machine/launch/offers.h"
#include "machine/machine.h"
#include "machine/tasks/agents.h"

/* A waiting app asks for all offers again after this time, because the emptier host may
 * have lost its room, or the master may hold its offer back. */
#define ASK_AGAIN_MS 50u
/* After this many failed starts, the hosts where they have failed are not preferred. */
#define FAILED_STARTS_MAX 3u
#define LEVEL_PER_FULL_DISK ((uint32_t)PLUG_MEMORY_LEVELS)
#define LEVEL_PER_INSTANCE (2 * LEVEL_PER_FULL_DISK)
#define LARGE_LAUNCH 100u /* instances */
/* See sched_offers.work_left. */
#define WORK_PER_COUNT 8
#define WORK_PER_ESTIMATE 500

enum room_verdict { ROOM_UNTRIED, ROOM_REFUSED, ROOM_LIKELY, ROOM_NONE };

struct comparison {
    struct scheduler *s;
    struct spread_need *need;
    const struct sched_app *a;
    const struct match_request *in;
    uint32_t level; /* level_of() the host of the offer in question */
    bool may_wait;
};

/* ---- which instances count ---- */

/* A deployment replaces the outdated instances. But while a release holds the old
 * version, the new instances may not stay. */
static uint32_t
count_staying(const struct sched_app *a, uint32_t current, uint32_t outdated)
{
    if (a->deployment != NULL && a->launch.def == a->def) {
        return current;
    }
    return a->is_held_back ? outdated : current + outdated;
}

static uint32_t count_on_agent(struct scheduler *s,
                               const struct sched_app *a,
                               const struct mu_agent_id *id)
{
    s->offers.work_left -= WORK_PER_COUNT;
    if (a->launch.def->disk_count == 0) {
        const struct agent_share share = agents_share(s, id, a);
        return count_staying(a, share.n[0], share.n[1]);
    }
    uint32_t count = 0;
    for (const struct sched_home *h = homes_first(s, a->id); h != NULL;
         h = homes_next(s, h)) {
        count += h->is_wanted && strcmp(h->agent_id.s, id->s) == 0;
    }
    return count;
}

/* A nearly full disk and scarce memory add up to less than one instance, so they never
 * bring replicas together. The disk weighs more, because a volume stays on it. */
static uint32_t
level_of(struct scheduler *s, const struct sched_app *a, const struct mu_agent_id *id)
{
    uint32_t memory =
        s->cfg.memory_level != NULL ? s->cfg.memory_level(s->cfg.explain_arg, id->s) : 0;
    return LEVEL_PER_INSTANCE * count_on_agent(s, a, id) +
           LEVEL_PER_FULL_DISK * room_is_low_for_volumes(s, a->launch.def, id->s) +
           memory;
}

/* The instances that bring this host up to the level. */
static uint32_t gap_of_host(const struct comparison *c, const struct mu_agent_id *id)
{
    uint32_t level = level_of(c->s, c->a, id);
    return level < c->level ? (c->level - level - 1) / LEVEL_PER_INSTANCE + 1 : 0;
}

/* The instances that still need a host. There is at least one. */
static uint32_t count_unplaced(const struct scheduler *s, const struct sched_app *a)
{
    uint32_t count = a->launch.want;
    if (a->launch.def->disk_count == 0) {
        return count;
    }
    for (const struct sched_home *h = homes_first(s, a->id); h != NULL && count > 1;
         h = homes_next(s, h)) {
        count -= h->is_wanted && h->task == NULL;
    }
    return count;
}

/* ---- which hosts count ---- */

/* A host where the app cannot start always has the fewest instances. */
static bool is_failing_host(const struct scheduler *s,
                            const struct sched_app *a,
                            const struct mu_agent_id *id)
{
    const struct mu_strings *failed = &a->launch.failed_starts;
    bool is = bad_host_is_avoided(s, a, id);
    for (size_t i = 0; failed->count >= FAILED_STARTS_MAX && i < failed->count; i++) {
        is = is || strcmp(failed->v[i], id->s) == 0;
    }
    return is;
}

static bool is_worth_waiting_for(const struct comparison *c,
                                 const struct mu_agent_id *id,
                                 uint8_t *verdict)
{
    if (c->may_wait && (*verdict == ROOM_UNTRIED || *verdict == ROOM_REFUSED)) {
        /* The hosts set the private network up for its first app, at about the same time.
         */
        struct mu_app def = *c->in->app;
        def.is_private = false;
        const struct known_host *h = mu_omap_get(&c->s->hosts.all, id->s);
        c->s->offers.work_left -= WORK_PER_ESTIMATE + (int64_t)c->in->placed_count;
        *verdict = room_is_on(c->s, h, &def, c->in->placed, c->in->placed_count)
                       ? ROOM_LIKELY
                       : ROOM_NONE;
    }
    return c->may_wait && *verdict == ROOM_LIKELY;
}

static uint8_t *
verdict_of_offer(const struct scheduler *s, struct spread_need *need, size_t offer)
{
    if (need->of_offer == NULL) {
        need->of_offer = mu_xcalloc(s->offers.in_round, sizeof(*need->of_offer));
    }
    return &need->of_offer[offer];
}

static bool may_take_instance(const struct comparison *c, size_t offer)
{
    const struct sched_offer *o = &c->s->offers.v[offer];
    uint8_t *verdict = verdict_of_offer(c->s, c->need, offer);
    bool is_full =
        o->launch != NULL && o->launch->items.count >= c->s->cfg.max_tasks_per_offer;
    if (*verdict == ROOM_UNTRIED && !is_full && !o->is_void) {
        return true;
    }
    /* The master does not know yet what this round has taken. */
    if (o->launch != NULL && !is_full) {
        return false;
    }
    /* The offer may be for another role, or have only a part of the host's room. */
    return is_worth_waiting_for(c, &o->offer.agent_id, verdict);
}

static void take_sample(const struct scheduler *s, struct spread_round *round)
{
    struct mu_map offered = {0};
    for (size_t i = 0; i < s->offers.in_round; i++) {
        (void)mu_map_put(&offered, s->offers.v[i].offer.agent_id.s, round); /* a set */
    }
    round->sample = mu_xcalloc(ROOM_HOSTS_MAX, sizeof(*round->sample));
    const struct mu_omap_entry *e =
        mu_omap_upper_bound(&s->hosts.all, s->offers.v[0].offer.agent_id.s);
    for (size_t left = s->hosts.all.count;
         left > 0 && round->sample_count < ROOM_HOSTS_MAX; left--, e = e->next) {
        e = e != NULL ? e : s->hosts.all.first;
        const struct known_host *h = e->value;
        if (mu_map_get(&offered, e->key) == NULL) {
            round->sample[round->sample_count++] = h->all.agent_id;
        }
    }
    mu_map_release(&offered);
}

/* ---- the gap: how many instances bring the emptier hosts up to the level ---- */

/* This stops counting at `enough`. */
static uint64_t gap_of_offers(const struct comparison *c, uint32_t enough)
{
    uint64_t gap = 0;
    for (size_t i = 0; i < c->s->offers.in_round && gap < enough; i++) {
        const struct mu_agent_id *id = &c->s->offers.v[i].offer.agent_id;
        uint32_t own = gap_of_host(c, id);
        if (own > 0 && !is_failing_host(c->s, c->a, id) && may_take_instance(c, i)) {
            gap += own;
        }
    }
    return gap;
}

/* Add the hosts that have no offer to `gap`. */
static uint64_t
gap_of_cluster(const struct comparison *c, struct spread_round *round, uint64_t gap)
{
    if (round->sample == NULL) {
        take_sample(c->s, round);
    }
    uint64_t suitable = 0;
    for (size_t i = 0; i < round->sample_count; i++) {
        const struct mu_agent_id *id = &round->sample[i];
        if (!is_failing_host(c->s, c->a, id) &&
            is_worth_waiting_for(c, id, &c->need->of_sample[i])) {
            gap += gap_of_host(c, id);
            suitable++;
        }
    }
    if (round->sample_count < ROOM_HOSTS_MAX) {
        return gap;
    }
    /* Assume that the same part of all hosts is suitable, and has all instances. */
    const struct tally *t = &c->a->tally;
    uint64_t places = c->level / LEVEL_PER_INSTANCE *
                      (c->s->hosts.all.count * suitable / ROOM_HOSTS_MAX);
    uint64_t taken = count_staying(c->a, tally_present(t, 0), tally_present(t, 1));
    taken += c->a->launch.want - count_unplaced(c->s, c->a);
    return places > taken + gap ? places - taken : gap;
}

/* ---- the decision ---- */

static bool may_wait(const struct sched_app *a, uint64_t now_ms)
{
    return a->launch.spread.wait_ends_ms == 0 || spread_is_waiting(a, now_ms);
}

bool spread_passes_over(struct scheduler *s,
                        struct spread_round *round,
                        struct spread_need *need,
                        struct sched_app *a,
                        size_t offer,
                        const struct match_request *in)
{
    struct launch_spread *known = &a->launch.spread;
    const struct mu_agent_id *id = &s->offers.v[offer].offer.agent_id;
    const struct comparison c = {
        .s = s,
        .need = need,
        .a = a,
        .in = in,
        .level = is_failing_host(s, a, id) ? UINT32_MAX : level_of(s, a, id),
        .may_wait = may_wait(a, s->now.mono_ms),
    };
    if (c.level == 0) {
        return false;
    }
    if (known->passed_in == s->offers.passes && c.level >= known->passed_level) {
        return true;
    }
    if (known->allowed_in == s->offers.passes && c.level <= known->allowed_level &&
        known->allowed > 0) {
        known->allowed--;
        return false;
    }
    uint32_t unplaced = count_unplaced(s, a);
    uint64_t gap = gap_of_offers(&c, unplaced);
    if (gap < unplaced && c.may_wait) {
        gap = gap_of_cluster(&c, round, gap);
    }
    if (gap < unplaced) {
        known->allowed_in = s->offers.passes;
        known->allowed_level = c.level;
        known->allowed = unplaced - (uint32_t)gap - 1;
        return false;
    }
    known->passed_in = s->offers.passes;
    known->passed_level = c.level;
    need->has_passed = true;
    return true;
}

void spread_on_placed(struct scheduler *s,
                      struct spread_need *need,
                      struct sched_app *a,
                      size_t offer)
{
    /* A large launch takes longer than one wait, so its progress renews the wait. */
    if (a->launch.want >= LARGE_LAUNCH && may_wait(a, s->now.mono_ms)) {
        a->launch.spread.wait_ends_ms = 0;
    }
    if (need->of_offer != NULL) {
        need->of_offer[offer] = ROOM_UNTRIED;
    }
}

bool spread_on_refused(struct scheduler *s, struct spread_need *need, size_t offer)
{
    uint8_t *verdict = verdict_of_offer(s, need, offer);
    if (*verdict != ROOM_UNTRIED) {
        return false;
    }
    *verdict = ROOM_REFUSED;
    return need->has_passed;
}

void spread_end_need(struct scheduler *s, struct spread_need *need, const struct need *n)
{
    free(need->of_offer);
    if (!need->has_passed) {
        return;
    }
    mu_list_each (struct launch_entry, e, &n->apps, in_need) {
        if (e->spread.passed_in != s->offers.passes) {
            continue;
        }
        spread_begin_wait(s, e);
        if (!mu_heap_has(&s->demand.spread_timer.node)) {
            timer_set(s, &s->demand.spread_timer, later_ms(s->now.mono_ms, ASK_AGAIN_MS));
        }
    }
}

void spread_end_round(struct spread_round *round)
{
    free(round->sample);
}

void spread_begin_wait(const struct scheduler *s, struct launch_entry *e)
{
    if (e->spread.wait_ends_ms == 0) {
        e->spread.wait_ends_ms = later_ms(s->now.mono_ms, SPREAD_WAIT_MS);
    }
}

bool spread_is_waiting(const struct sched_app *a, uint64_t now_ms)
{
    return now_ms < a->launch.spread.wait_ends_ms;
}
