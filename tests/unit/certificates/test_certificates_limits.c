/* Single decisions of the book of certificates, on both sides of each limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "book.h"

enum {
    RETRY_MS = 15 * 60 * 1000,
    HOUR_MS = 4 * RETRY_MS,
    ORDERS_MS = 3 * HOUR_MS + RETRY_MS,
    WEEK_MS = 7 * 24 * HOUR_MS + RETRY_MS
};

static struct crt_book b;
static const char *lack; /* what the gateways say */

static int reset(void **state)
{
    (void)state;
    crt_book_release(&b);
    b = (struct crt_book){
        .retry_ms = RETRY_MS, .per_week = 2, .now_ms = (int64_t)100 * WEEK_MS};
    lack = NULL;
    return 0;
}

static char *ask_gateways(void *arg, const struct crt_name *n, bool is_late)
{
    (void)arg;
    (void)n;
    (void)is_late;
    return mu_xstrdup(lack);
}

static void begin(void *arg, struct crt_name *n)
{
    (void)arg;
    assert_true(n->phase == CRT_CHECKING || n->phase == CRT_ORDERING);
}

static void step(int64_t passed_ms)
{
    b.now_ms += passed_ms;
    crt_step(&b, &(struct crt_effects){ask_gateways, begin, NULL});
}

static struct crt_name *want(enum crt_phase phase)
{
    mu_auto_free char *name = mu_xasprintf("n%03zu.test", b.names.count);
    struct crt_name *n = crt_name_add(&b, name);
    n->is_wanted = n->may_order = true;
    n->phase = phase;
    return n;
}

/* The certificate is due for renewal, and ends in an hour. */
static struct crt_name *certify(struct crt_name *n, const char *source)
{
    crt_set(&b, n,
            json_pack("{ss ss sI sI}", "source", source, "version", "v", "from",
                      (json_int_t)b.now_ms - WEEK_MS, "until",
                      (json_int_t)b.now_ms + HOUR_MS));
    return n;
}

static void
add_attempts(struct crt_name *n, int count, int64_t age_ms, enum crt_outcome outcome)
{
    for (int i = 0; i < count; i++) {
        MU_VEC_PUSH(&n->attempts,
                    ((struct crt_attempt){b.now_ms - age_ms, b.authority, (int)outcome}));
    }
}

static int count_in(enum crt_phase phase)
{
    int count = 0;
    mu_map_foreach (e, &b.names) {
        count += ((struct crt_name *)e->value)->phase == phase;
    }
    return count;
}

static void an_own_wildcard_serves_names_without_an_own_certificate(void **state)
{
    reset(state);
    struct crt_name *n = certify(want(CRT_IDLE), "ordered");
    assert_ptr_equal(crt_served(&b, n), n->certificate);
    struct crt_name *wildcard = certify(crt_name_add(&b, "*.test"), "ordered");
    assert_ptr_equal(crt_served(&b, n), n->certificate);
    certify(wildcard, "own");
    assert_ptr_equal(crt_served(&b, n), wildcard->certificate);
    certify(n, "own");
    assert_ptr_equal(crt_served(&b, n), n->certificate);
}

static void an_unused_certificate_ends_on_time_unless_it_is_own(void **state)
{
    reset(state);
    struct crt_name *n = certify(crt_name_add(&b, "a.test"), "ordered");
    struct crt_name *own = certify(crt_name_add(&b, "b.test"), "own");
    step(HOUR_MS - 1);
    assert_non_null(crt_version_for_gateways(&b, n->certificate));
    step(1);
    assert_null(n->certificate);
    assert_non_null(own->certificate);
    assert_null(crt_version_for_gateways(&b, own->certificate));
    step(0);
    assert_int_equal(b.names.count, 2);
    b.stored = b.version;
    step(0);
    assert_int_equal(b.names.count, 1);
}

static void only_an_overfull_book_drops_a_valid_certificate(void **state)
{
    reset(state);
    struct crt_name *n = certify(crt_name_add(&b, "a.test"), "ordered");
    while (b.names.count < CRT_NAMES_MAX) {
        want(CRT_IDLE);
    }
    step(0);
    assert_non_null(n->certificate);
    want(CRT_IDLE);
    step(0);
    assert_null(n->certificate);
}

static void an_attempt_is_kept_while_a_limit_counts_it(void **state)
{
    reset(state);
    struct crt_name *n = crt_name_add(&b, "a.test");
    add_attempts(n, 1, WEEK_MS, CRT_ISSUED);
    add_attempts(n, 1, ORDERS_MS, CRT_REFUSED);
    step(0);
    assert_int_equal(n->attempts.count, 2);
    assert_false(crt_is_blank(n));
    step(1);
    assert_true(crt_is_blank(n));
}

static void a_limit_is_named_until_it_ends(void **state)
{
    static const struct {
        enum crt_outcome outcome;
        int count, wait_ms;
        const char *word;
    } rows[] = {{CRT_ISSUED, 2, HOUR_MS / 2, "per_week"},
                {CRT_REFUSED, 4, HOUR_MS + RETRY_MS, "failed"}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        reset(state);
        const char *limit;
        struct crt_name *n = certify(want(CRT_IDLE), "ordered");
        add_attempts(n, rows[i].count, 0, rows[i].outcome);
        assert_int_equal(crt_next_ms(&b, n, &limit), b.now_ms + rows[i].wait_ms);
        assert_non_null(strstr(limit, rows[i].word));
        step(rows[i].wait_ms - 1);
        assert_int_equal(n->phase, CRT_IDLE);
        b.now_ms++;
        (void)crt_next_ms(&b, n, &limit);
        assert_null(limit);
        step(0);
        assert_int_equal(n->phase, CRT_CHECKING);
    }
}

static void a_wait_of_more_than_a_week_is_not_believed(void **state)
{
    reset(state);
    const char *limit;
    struct crt_name *n = want(CRT_IDLE);
    n->due_ms = b.now_ms + WEEK_MS;
    assert_int_equal(crt_next_ms(&b, n, &limit), n->due_ms);
    n->due_ms++;
    assert_int_equal(crt_next_ms(&b, n, &limit), 0);
}

static void each_kind_of_name_has_its_share_of_the_orders(void **state)
{
    static const struct {
        int most, failures;
        bool is_renewal, is_unsure;
    } rows[] = {{250, .failures = 0},
                {150, .failures = 1},
                {150, .is_unsure = true},
                {290, 3, .is_renewal = true},
                {150, 4, .is_renewal = true}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        for (int room = 0; room < 2; room++) {
            reset(state);
            struct crt_name *n = want(CRT_CHECKED), *other = crt_name_add(&b, "a.test");
            add_attempts(other, 1, ORDERS_MS + 1, CRT_ISSUED);
            add_attempts(other, rows[i].most - room, ORDERS_MS, CRT_ISSUED);
            if (rows[i].is_renewal) {
                certify(n, "ordered");
            }
            n->failures = rows[i].failures;
            n->is_unsure = rows[i].is_unsure;
            step(0);
            assert_int_equal(n->phase, room > 0 ? CRT_STORING : CRT_IDLE);
        }
    }
}

static void few_checks_and_orders_run_at_once(void **state)
{
    static const struct {
        enum crt_phase from, to;
        int count, doubtful;
        bool has_account;
        const char *zone;
    } rows[] = {{CRT_IDLE, CRT_CHECKING, 6, 0, false, NULL},
                {CRT_IDLE, CRT_CHECKING, 3, 10, false, NULL},
                {CRT_CHECKED, CRT_STORING, 1, 0, false, NULL},
                {CRT_CHECKED, CRT_STORING, 4, 0, true, NULL},
                {CRT_CHECKED, CRT_STORING, 8, 5, true, NULL},
                {CRT_CHECKED, CRT_STORING, 1, 5, true, "test"},
                {CRT_IDLE, CRT_STORING, 1, 0, true, "test"}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        reset(state);
        certify(crt_name_add(&b, "a.test"), rows[i].has_account ? "ordered" : "own");
        for (int k = 0; k < 10; k++) {
            struct crt_name *n = want(rows[i].from);
            n->zone = mu_xstrdup(rows[i].zone);
            n->reason = mu_xstrdup(k < rows[i].doubtful ? "refused" : NULL);
        }
        step(0);
        step(0);
        assert_int_equal(count_in(rows[i].to), rows[i].count);
    }
}

static void the_name_that_has_waited_longest_is_ordered_first(void **state)
{
    for (int gap_ms = -1; gap_ms <= 1; gap_ms++) {
        reset(state);
        struct crt_name *first = want(CRT_CHECKED), *second = want(CRT_CHECKED);
        first->due_ms = 100;
        second->check_ms = 100 + gap_ms;
        step(0);
        assert_int_equal((gap_ms < 0 ? second : first)->phase, CRT_STORING);
    }
}

static void an_order_starts_only_if_its_stored_attempt_describes_it(void **state)
{
    enum { NOTHING, TIME, OTHER_CA, PERMISSION, CHANGES };
    for (int change = NOTHING; change < CHANGES; change++) {
        reset(state);
        struct crt_name *n = want(CRT_CHECKED);
        step(0);
        b.stored = b.version;
        b.authority += change == OTHER_CA;
        n->may_order = change != PERMISSION;
        step(change == TIME ? 60000 : 59999);
        assert_int_equal(n->phase, change == NOTHING ? CRT_ORDERING : CRT_IDLE);
        assert_int_equal(n->attempts.count, change == NOTHING);
    }
}

static void the_wait_after_a_failed_check_doubles_up_to_five_minutes(void **state)
{
    reset(state);
    struct crt_name *n = want(CRT_CHECKING);
    for (int i = 0; i < 70; i++) {
        crt_checked(&b, n, CRT_WRONG, "elsewhere");
        assert_int_equal(n->check_ms - b.now_ms, i < 5 ? 15000 << i : 300000);
    }
}

static void gateways_are_blamed_only_after_some_patience(void **state)
{
    reset(state);
    struct crt_name *n = want(CRT_IDLE);
    lack = "no gateway";
    step(0);
    step(CRT_GATEWAYS_PATIENCE_MS - 1);
    assert_true(crt_is_blank(n));
    step(1);
    assert_string_equal(n->reason, lack);
    assert_false(crt_is_blank(n));
    crt_checked(&b, n, CRT_REACHED, NULL);
    assert_null(n->reason);
}

static void a_refusal_stays_the_reason_until_another_fault(void **state)
{
    reset(state);
    struct crt_name *n = want(CRT_CHECKING);
    crt_checked(&b, n, CRT_UNSURE, "silent");
    step(0);
    crt_ordered(&b, n, CRT_REFUSED, "refused", "quote");
    crt_checked(&b, n, CRT_REACHED, NULL);
    assert_string_equal(n->reason, "silent, and refused");
    crt_ordered(&b, n, CRT_REFUSED, "again", NULL);
    assert_string_equal(n->reason, "again");
    b.now_ms += HOUR_MS - 1;
    crt_checked(&b, n, CRT_UNSURE, "silent");
    assert_string_equal(n->reason, "silent");
    assert_int_equal(n->check_ms, b.now_ms + 15000);
    b.now_ms++;
    crt_checked(&b, n, CRT_UNSURE, "silent");
    assert_int_equal(n->phase, CRT_CHECKED);
    crt_ordered(&b, n, CRT_ISSUED, NULL, NULL);
    assert_null(n->reason);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_own_wildcard_serves_names_without_an_own_certificate),
        cmocka_unit_test(an_unused_certificate_ends_on_time_unless_it_is_own),
        cmocka_unit_test(only_an_overfull_book_drops_a_valid_certificate),
        cmocka_unit_test(an_attempt_is_kept_while_a_limit_counts_it),
        cmocka_unit_test(a_limit_is_named_until_it_ends),
        cmocka_unit_test(a_wait_of_more_than_a_week_is_not_believed),
        cmocka_unit_test(each_kind_of_name_has_its_share_of_the_orders),
        cmocka_unit_test(few_checks_and_orders_run_at_once),
        cmocka_unit_test(the_name_that_has_waited_longest_is_ordered_first),
        cmocka_unit_test(an_order_starts_only_if_its_stored_attempt_describes_it),
        cmocka_unit_test(the_wait_after_a_failed_check_doubles_up_to_five_minutes),
        cmocka_unit_test(gateways_are_blamed_only_after_some_patience),
        cmocka_unit_test(a_refusal_stays_the_reason_until_another_fault),
    };
    return cmocka_run_group_tests(tests, NULL, reset);
}
