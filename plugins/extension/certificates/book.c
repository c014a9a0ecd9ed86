/* See book.h. Waits are multiples of retry_ms. The comments assume its default. */
#include "book.h"

#include "kit/codec_routes.h"
#include "kit/texts.h"

/* Let's Encrypt allows 5 failures of a name in an hour, 5 equal certificates in a week,
 * and 300 orders in 3 hours. It counts only the certificates that it has issued. Each
 * window here is 15 minutes longer, because the CA counts an order later than the leader,
 * and the masters' clocks differ. */
enum {
    HOUR = 4,
    WAIT_MAX = 6 * HOUR,
    FAILURES_MAX = 4,
    FAILURES_WINDOW = HOUR + 1,
    ORDERS_MAX = 250,
    ORDERS_OF_FAILING_MAX = 150,
    RENEWALS_RESERVE = 40,
    ORDERS_WINDOW = 3 * HOUR + 1,
    CLOCKS_MS = 15 * 60 * 1000,
    WEEK_MS = 7 * 24 * 3600 * 1000 + CLOCKS_MS,
    QUESTIONS_AT_ONCE = 4,
    CHECKS_AT_ONCE = 6,
    ORDERS_AT_ONCE = 4,
};

static int64_t later_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t earlier_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t doubled(int64_t times, int64_t most)
{
    return times < 8 && 1 << times < most ? 1 << times : most;
}

struct crt_name *crt_name_add(struct crt_book *b, const char *name)
{
    struct crt_name *n = mu_map_get(&b->names, name);
    if (n == NULL) {
        n = MU_NEW(struct crt_name);
        n->name = mu_map_add(&b->names, name, n);
    }
    return n;
}

static void free_name(struct crt_name *n)
{
    json_decref(n->certificate);
    free(n->attempts.v);
    free(n->reason);
    free(n->quote);
    free(n->zone);
    free(n);
}

void crt_book_release(struct crt_book *b)
{
    mu_map_foreach (e, &b->names) {
        free_name(e->value);
    }
    mu_map_release(&b->names);
    b->version = b->stored = 0;
}

/* ---- questions ---- */

bool crt_is_from(const json_t *certificate, const char *source)
{
    return strcmp(plug_get_text(certificate, CERTIFICATE.source), source) == 0;
}

bool crt_is_blank(const struct crt_name *n)
{
    return n->certificate == NULL && n->attempts.count == 0 && n->reason == NULL;
}

const struct crt_name *crt_wildcard_of(const struct crt_book *b, const struct crt_name *n)
{
    mu_auto_free char *wildcard = mu_xasprintf("*%s", strchrnul(n->name, '.'));
    return n->name[0] != '*' ? mu_map_get(&b->names, wildcard) : NULL;
}

static int64_t end_ms(const json_t *certificate)
{
    return plug_get_number(certificate, CERTIFICATE.until);
}

json_t *crt_served(const struct crt_book *b, const struct crt_name *n)
{
    const struct crt_name *w = crt_wildcard_of(b, n);
    if (w == NULL || w->certificate == NULL || crt_is_from(n->certificate, "own")) {
        return n->certificate;
    }
    /* A wildcard that covers the name no more still serves it until its own order ends.
     */
    bool is_lacking =
        end_ms(n->certificate) <= b->now_ms || (crt_is_from(n->certificate, "staging") &&
                                                crt_is_from(w->certificate, "ordered"));
    bool fills_gap = is_lacking && end_ms(w->certificate) > b->now_ms;
    return crt_is_from(w->certificate, "own") || n->is_covered || fills_gap
               ? w->certificate
               : n->certificate;
}

int64_t crt_left_ms(const json_t *certificate, int part)
{
    int64_t until_ms = plug_get_number(certificate, CERTIFICATE.until);
    return until_ms - (until_ms - plug_get_number(certificate, CERTIFICATE.from)) / part;
}

/* A leader whose clock was far ahead must not hold a name back until that day. */
static int64_t credible_ms(const struct crt_book *b, int64_t at_ms)
{
    return at_ms - b->now_ms > WEEK_MS ? 0 : at_ms;
}

const char *crt_version_for_gateways(const struct crt_book *b, const json_t *certificate)
{
    return plug_get_number(certificate, CERTIFICATE.until) > b->now_ms
               ? plug_get_text(certificate, CERTIFICATE.version)
               : NULL;
}

/* When the window has room for another success, or for another failure. */
static int64_t room_ms(const struct crt_book *b,
                       const struct crt_name *n,
                       bool is_issued,
                       int64_t most,
                       int64_t window_ms)
{
    for (size_t i = n->attempts.count; i-- > 0;) {
        const struct crt_attempt *a = &n->attempts.v[i];
        if (a->authority == b->authority && (a->outcome == CRT_ISSUED) == is_issued &&
            --most == 0) {
            return credible_ms(b, a->at_ms) + window_ms;
        }
    }
    return 0;
}

/* A pause after an issue ends before half of the certificate's time is over. If it seems
 * expired from the start, a clock is wrong, and another order would not help. */
static int64_t pause_end_ms(const json_t *certificate, int64_t issued_ms, int64_t wish_ms)
{
    int64_t life_ms = end_ms(certificate) - issued_ms;
    return life_ms > 0 ? earlier_of(wish_ms, issued_ms + life_ms / 2) : wish_ms;
}

/* Only the CA knows its weekly limit. Our count just slows down a loop of renewals. */
static int64_t weekly_pause_ms(const struct crt_book *b, const struct crt_name *n)
{
    int64_t last_ms = room_ms(b, n, true, 1, 0);
    int64_t wish_ms = earlier_of(room_ms(b, n, true, b->per_week, WEEK_MS),
                                 last_ms + WAIT_MAX * b->retry_ms);
    return n->certificate != NULL ? pause_end_ms(n->certificate, last_ms, wish_ms) : 0;
}

/* The alert begins when a sixth of the lifetime is left, so no advice waits longer. */
static int64_t renewal_ms(const struct crt_book *b, const struct crt_name *n)
{
    if (n->is_asked || (!b->is_staging && crt_is_from(n->certificate, "staging"))) {
        return 0;
    }
    return n->renew_ms != 0 ? earlier_of(n->renew_ms, crt_left_ms(n->certificate, 6))
                            : crt_left_ms(n->certificate, 3);
}

int64_t
crt_next_ms(const struct crt_book *b, const struct crt_name *n, const char **out_limit)
{
    int64_t week_ms = weekly_pause_ms(b, n), held_ms = credible_ms(b, n->held_ms);
    int64_t hour_ms = room_ms(b, n, false, FAILURES_MAX, FAILURES_WINDOW * b->retry_ms);
    int64_t wish_ms = later_of(renewal_ms(b, n), later_of(credible_ms(b, n->due_ms),
                                                          credible_ms(b, n->check_ms)));
    int64_t limit_ms = later_of(held_ms, later_of(week_ms, hour_ms));
    *out_limit = n->phase > CRT_ASKING || limit_ms <= later_of(wish_ms, b->now_ms) ? NULL
                 : limit_ms == held_ms
                     ? "the CA has named a later time for the next order"
                 : limit_ms == week_ms ? "the name has had as many certificates as "
                                         "--certificates_per_week allows without a pause"
                                       : "four orders have failed within an hour";
    return later_of(wish_ms, limit_ms);
}

/* ---- events ---- */

static void
explain(struct crt_book *b, struct crt_name *n, const char *reason, const char *quote)
{
    if (!plug_same_text(n->reason, reason) || !plug_same_text(n->quote, quote)) {
        free(n->reason);
        free(n->quote);
        n->reason = mu_xstrdup(reason);
        n->quote = mu_xstrdup(quote);
        n->version = ++b->version;
    }
}

void crt_set(struct crt_book *b, struct crt_name *n, json_t *certificate)
{
    json_decref(n->certificate);
    n->certificate = certificate;
    n->failures = n->is_asked = 0;
    n->renew_ms = n->ask_ms = n->unsent_orders = 0;
    n->due_ms = pause_end_ms(certificate, b->now_ms, n->due_ms);
    n->version = ++b->version;
    explain(b, n, NULL, NULL);
}

void crt_hurry(struct crt_book *b, struct crt_name *n)
{
    n->failures = n->check_ms = n->checks = n->unsent_orders = 0;
    n->due_ms = n->held_ms;
    n->version = ++b->version;
}

void crt_checked(struct crt_book *b,
                 struct crt_name *n,
                 enum crt_verdict verdict,
                 const char *reason)
{
    /* The network may only lack a way back in, so silence allows one order an hour. */
    bool may_guess =
        n->failures == 0 || room_ms(b, n, false, 1, HOUR * b->retry_ms) <= b->now_ms;
    n->is_unsure = verdict == CRT_UNSURE;
    n->waits_since_ms = 0;
    if (verdict == CRT_REACHED || (n->is_unsure && may_guess)) {
        n->phase = CRT_CHECKED;
        n->checks = 0;
    } else {
        n->phase = CRT_IDLE; /* for 15 seconds to 5 minutes */
        n->check_ms = b->now_ms + b->retry_ms / 60 * doubled(n->checks++, 20);
    }
    /* The CA's last refusal stays until the next outcome, so that its alert lasts. */
    if (verdict != CRT_REACHED || n->failures == 0) {
        explain(b, n, reason, NULL);
    }
}

void crt_ordered(struct crt_book *b,
                 struct crt_name *n,
                 enum crt_outcome outcome,
                 const char *reason,
                 const char *quote)
{
    mu_auto_free char *both = n->is_unsure && n->reason != NULL && reason != NULL
                                  ? mu_xasprintf("%s, and %s", n->reason, reason)
                                  : NULL;
    n->attempts.v[n->attempts.count - 1].outcome = (int)outcome;
    n->phase = CRT_IDLE;
    n->version = ++b->version;
    explain(b, n, both != NULL ? both : reason, quote);
}

void crt_defer(struct crt_book *b, struct crt_name *n, int64_t until_ms)
{
    if (n->attempts.v[n->attempts.count - 1].authority != b->authority) {
        return;
    }
    /* Short waits must not spend the hour's four orders within seconds of an outage. */
    int64_t least_ms = n->failures <= 1   ? 0
                       : n->failures == 2 ? b->retry_ms / 15
                                          : b->retry_ms;
    /* A leader with a slower clock must still find the time credible. */
    n->held_ms = earlier_of(until_ms, b->now_ms + WEEK_MS - CLOCKS_MS);
    n->due_ms = later_of(n->held_ms, b->now_ms + least_ms);
    n->version = ++b->version;
}

void crt_unsent(struct crt_book *b, struct crt_name *n)
{
    n->attempts.count--;
    /* One failure stays, so that the reason and its alert outlast the next check. */
    n->failures -= n->failures > 1;
    /* From 15 seconds to 15 minutes, unless somebody has asked for it sooner. */
    n->due_ms = earlier_of(n->due_ms, b->now_ms + b->retry_ms / 60 *
                                                      doubled(n->unsent_orders++, 60));
    n->version = ++b->version;
}

void crt_advised(struct crt_book *b,
                 struct crt_name *n,
                 int64_t renew_ms,
                 int64_t wait_ms)
{
    /* RFC 9773, section 4.3: ask again after Retry-After, but not within a minute and at
     * least daily, or else after 6 hours. Without an answer, the last one holds. */
    wait_ms = wait_ms > 0 ? wait_ms : WAIT_MAX * b->retry_ms;
    n->ask_ms = b->now_ms +
                later_of(b->retry_ms / 15, earlier_of(wait_ms, b->retry_ms * 24 * HOUR));
    n->renew_ms = renew_ms != 0 ? renew_ms : n->renew_ms;
    n->phase = CRT_IDLE;
}

/* ---- the step ---- */

struct crt_load {
    int questions, checks, orders;
    bool has_account; /* the first order makes it, and so runs alone */
    MU_VEC(const struct crt_name *) busy;
};

static bool is_doubtful(const struct crt_name *n)
{
    return n->reason != NULL;
}

/* The lanes are each DNS zone, the names that will probably fail, and the rest. A zone
 * has one order at a time, because a wildcard and its parent use the same TXT record. */
static bool is_lane_free(const struct crt_load *load, const struct crt_name *n)
{
    int room = n->zone == NULL && load->has_account ? ORDERS_AT_ONCE : 1;
    for (size_t i = 0; i < load->busy.count; i++) {
        const struct crt_name *o = load->busy.v[i];
        if (plug_same_text(o->zone, n->zone) &&
            (n->zone != NULL || is_doubtful(o) == is_doubtful(n)) && --room == 0) {
            return false;
        }
    }
    return true;
}

static void forget_old(struct crt_book *b, struct crt_name *n)
{
    for (size_t i = n->attempts.count; i-- > 0;) {
        int64_t age_ms = b->now_ms - n->attempts.v[i].at_ms;
        if (age_ms > ORDERS_WINDOW * b->retry_ms &&
            (n->attempts.v[i].outcome != CRT_ISSUED || age_ms > WEEK_MS)) {
            MU_VEC_REMOVE(&n->attempts, i);
            n->version = ++b->version;
        }
    }
    if (n->is_covered && n->attempts.count == 0 && !crt_is_blank(n) &&
        end_ms(n->certificate) <= b->now_ms) {
        crt_set(b, n, NULL);
    }
    if (n->is_wanted || n->attempts.count > 0 || crt_is_from(n->certificate, "own")) {
        return;
    }
    if (crt_is_blank(n)) {
        if (n->version <= b->stored) {
            free_name(mu_map_remove(&b->names, n->name));
        }
    } else if (plug_get_number(n->certificate, CERTIFICATE.until) <= b->now_ms ||
               b->names.count > CRT_NAMES_MAX) {
        crt_set(b, n, NULL);
    }
}

static void begin_check(struct crt_book *b,
                        struct crt_name *n,
                        struct crt_load *load,
                        const struct crt_effects *fx)
{
    if (n->zone != NULL || n->skips_check) {
        crt_checked(b, n, CRT_REACHED, NULL);
        return;
    }
    if (load->checks >= CHECKS_AT_ONCE / (is_doubtful(n) ? 2 : 1)) {
        return;
    }
    n->waits_since_ms = n->waits_since_ms != 0 ? n->waits_since_ms : b->now_ms;
    bool is_late = b->now_ms - n->waits_since_ms >= CRT_GATEWAYS_PATIENCE_MS;
    mu_auto_free char *lack = fx->ask_gateways(fx->arg, n, is_late);
    if (lack == NULL) {
        load->checks++;
        n->phase = CRT_CHECKING;
        fx->begin(fx->arg, n);
    } else if (is_late) {
        explain(b, n, lack, NULL);
    }
}

/* Names that fail leave orders for the others, and new names leave some for renewals. */
static int orders_max(const struct crt_name *n)
{
    if (n->certificate != NULL && n->failures < FAILURES_MAX) {
        return ORDERS_MAX + RENEWALS_RESERVE;
    }
    return n->failures > 0 || n->is_unsure ? ORDERS_OF_FAILING_MAX : ORDERS_MAX;
}

/* A short lifetime gets as many tries in its last third as one of three days. */
static int64_t back_off_ms(const struct crt_book *b, const struct crt_name *n)
{
    int64_t wait_ms = b->retry_ms * doubled(n->failures, WAIT_MAX);
    int64_t twelfth_ms = end_ms(n->certificate) - crt_left_ms(n->certificate, 12);
    return n->certificate != NULL ? earlier_of(wait_ms, later_of(twelfth_ms, b->retry_ms))
                                  : wait_ms;
}

/* The question comes before a renewal, unless that renewal cannot wait. */
static bool must_ask(const struct crt_book *b, const struct crt_name *n, bool is_due)
{
    bool is_urgent = n->is_asked || crt_left_ms(n->certificate, 6) <= b->now_ms;
    return n->may_order && !is_urgent && credible_ms(b, n->ask_ms) <= b->now_ms &&
           !(is_due && n->ask_ms != 0);
}

static void advance(struct crt_book *b,
                    struct crt_name *n,
                    struct crt_load *load,
                    const struct crt_effects *fx)
{
    const char *limit;
    bool is_due = n->may_order && crt_next_ms(b, n, &limit) <= b->now_ms;
    if (n->phase == CRT_IDLE && must_ask(b, n, is_due)) {
        if (load->questions < QUESTIONS_AT_ONCE) {
            load->questions++;
            n->phase = CRT_ASKING;
            fx->begin(fx->arg, n);
        }
    } else if (n->phase == CRT_IDLE && is_due) {
        begin_check(b, n, load, fx);
    }
    if (n->phase == CRT_CHECKED && !is_due) {
        n->phase = CRT_IDLE;
    } else if (n->phase == CRT_CHECKED && load->orders >= orders_max(n)) {
        crt_checked(b, n, CRT_WRONG, "the cluster has made too many orders in 3 hours");
    } else if (n->phase == CRT_CHECKED && is_lane_free(load, n)) {
        MU_VEC_PUSH(&n->attempts,
                    ((struct crt_attempt){b->now_ms, b->authority, CRT_UNKNOWN}));
        MU_VEC_PUSH(&load->busy, n);
        load->orders++;
        n->due_ms = b->now_ms + back_off_ms(b, n);
        n->failures++;
        n->version = ++b->version;
        n->phase = CRT_STORING;
        n->skips_check = false;
    } else if (n->phase == CRT_STORING && n->version <= b->stored) {
        const struct crt_attempt *a = &n->attempts.v[n->attempts.count - 1];
        /* After a slow commit, the stored attempt would not describe this order. */
        if (n->may_order && a->authority == b->authority &&
            b->now_ms - a->at_ms < 60000) {
            n->phase = CRT_ORDERING;
            fx->begin(fx->arg, n);
        } else {
            n->attempts.count--;
            n->phase = CRT_IDLE;
            crt_hurry(b, n);
        }
    }
}

/* One order of a wildcard may spare the orders of all names below it. But if it keeps
 * failing, those names need its lane for their own orders. */
static bool goes_first(const struct crt_name *n)
{
    return n->name[0] == '*' && n->failures <= 1;
}

/* The name that has waited longest comes first, so that failing names starve no other. */
static int by_wait(const void *left, const void *right)
{
    const struct crt_name *l = *(struct crt_name *const *)left;
    const struct crt_name *r = *(struct crt_name *const *)right;
    if (goes_first(l) != goes_first(r)) {
        return goes_first(l) ? -1 : 1;
    }
    int64_t gap_ms = later_of(l->due_ms, l->check_ms) - later_of(r->due_ms, r->check_ms);
    return gap_ms == 0 ? strcmp(l->name, r->name) : gap_ms < 0 ? -1 : 1;
}

void crt_step(struct crt_book *b, const struct crt_effects *effects)
{
    struct crt_load load = {0};
    mu_map_foreach_safe (e, &b->names) {
        struct crt_name *n = e->value;
        load.questions += n->phase == CRT_ASKING;
        load.checks += n->phase == CRT_CHECKING;
        load.has_account |=
            crt_is_from(n->certificate, b->is_staging ? "staging" : "ordered");
        for (size_t i = 0; i < n->attempts.count; i++) {
            load.orders += n->attempts.v[i].authority == b->authority &&
                           b->now_ms - credible_ms(b, n->attempts.v[i].at_ms) <=
                               ORDERS_WINDOW * b->retry_ms;
        }
        if (n->phase >= CRT_STORING) {
            MU_VEC_PUSH(&load.busy, n);
        } else if (n->phase == CRT_IDLE) {
            forget_old(b, n);
        }
    }
    MU_VEC(struct crt_name *) queue = {0};
    mu_map_foreach (e, &b->names) {
        MU_VEC_PUSH(&queue, e->value);
    }
    if (queue.count > 1) {
        qsort(queue.v, queue.count, sizeof(void *), by_wait);
    }
    for (size_t i = 0; i < queue.count; i++) {
        advance(b, queue.v[i], &load, effects);
    }
    free(queue.v);
    free(load.busy.v);
}
