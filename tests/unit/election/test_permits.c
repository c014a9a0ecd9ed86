/* Permits: how long the leader may lead, and when a standby may depose it. The simulator
 * (tests/sim/permits.c) tests the leader and the standbys together while messages are
 * lost. core/election/machine/permits.h explains the terms. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/time.h>

#include "election/machine/permits.h"

#define START 100000u
#define WAIT 3000u
#define LEASE 2700u

/* Return the permits of a new leader. The election has already stored the leader's first
 * mark, which is 1. */
static struct permits *leading(void)
{
    struct permits *p = permits_create();
    permits_reset(p, true, START);
    assert_int_equal(permits_ask(p, "a", 0, START).mark, 0);
    assert_true(permits_tick(p, START));
    assert_false(permits_tick(p, START)); /* the election has not answered yet */
    permits_marked(p, 1);
    return p;
}

static void a_leader_that_gave_no_permits_has_an_unlimited_lease(void **state)
{
    (void)state;
    struct permits *p = leading();
    assert_true(permits_lease_ms(p) == MU_NEVER_MS);
    permits_reset(p, false, START);
    assert_int_equal(permits_ask(p, "a", 0, START).mark, 0);
    assert_false(permits_tick(p, START));
    permits_destroy(p);
}

static void only_a_confirmed_answer_makes_the_lease_longer(void **state)
{
    (void)state;
    struct permits *p = leading();
    struct permit first = permits_ask(p, "a", 0, START);
    assert_int_equal(first.mark, 1);
    assert_int_equal(first.wait_ms, WAIT);
    assert_int_equal(permits_lease_ms(p), START + LEASE);
    struct permit second = permits_ask(p, "a", first.number, START + 200);
    assert_int_equal(permits_lease_ms(p), START + LEASE);
    /* The second answer was lost, so the standby still counts from the first one. */
    struct permit third = permits_ask(p, "a", first.number, START + 400);
    assert_int_equal(permits_lease_ms(p), START + LEASE);
    assert_true(second.number < third.number);
    (void)permits_ask(p, "a", third.number, START + 600);
    assert_int_equal(permits_lease_ms(p), START + 400 + LEASE);
    /* The lease is limited by the standby whose wait ends first. */
    (void)permits_ask(p, "b", 0, START + 700);
    assert_int_equal(permits_lease_ms(p), START + 400 + LEASE);
    permits_destroy(p);
}

static void a_silent_standby_loses_its_permit(void **state)
{
    (void)state;
    struct permits *p = leading();
    (void)permits_ask(p, "a", 0, START);
    assert_false(permits_tick(p, START + 250));
    assert_true(permits_tick(p, START + 750));
    permits_marked(p, 0); /* the answer of the election was lost */
    (void)permits_ask(p, "a", 0, START + 800);
    assert_int_equal(permits_lease_ms(p), START + LEASE);
    assert_true(permits_tick(p, START + 1000));
    permits_marked(p, 2);
    assert_true(permits_lease_ms(p) == MU_NEVER_MS);
    assert_int_equal(permits_ask(p, "a", 0, START + 1100).mark, 2);
    permits_destroy(p);
}

/* The standby keeps asking, but each request times out before its answer arrives. */
static void a_standby_that_gets_no_answer_in_time_loses_its_permit(void **state)
{
    (void)state;
    struct permits *p = leading();
    uint64_t heard = permits_ask(p, "a", 0, START).number;
    (void)permits_ask(p, "a", 0, START + 100);
    for (uint64_t ms = 250; ms < 750; ms += 250) {
        assert_false(permits_tick(p, START + ms));
        (void)permits_ask(p, "a", heard, START + ms);
        assert_int_equal(permits_lease_ms(p), START + LEASE);
    }
    assert_true(permits_tick(p, START + 750));
    permits_destroy(p);
}

/* An old request arrives after a newer one. The leader's last answer is thus for the old
 * request, and the standby ignores that answer. */
static void a_request_that_arrives_late_does_not_extend_the_lease(void **state)
{
    (void)state;
    struct permits *p = leading();
    uint64_t heard = permits_ask(p, "a", 0, START).number;
    (void)permits_ask(p, "a", 0, START);
    for (uint64_t ms = 250; ms < 1000; ms += 250) {
        uint64_t next = permits_ask(p, "a", heard, START + ms).number;
        (void)permits_ask(p, "a", 0, START + ms);
        heard = next;
    }
    assert_int_equal(permits_lease_ms(p), START + LEASE);
    permits_destroy(p);
}

static void standbys_wait_longer_for_a_leader_that_runs_late(void **state)
{
    (void)state;
    struct permits *p = leading();
    assert_int_equal(permits_ask(p, "a", 0, START).wait_ms, WAIT);
    (void)permits_tick(p, START + 250 + 1200);
    assert_int_equal(permits_ask(p, "a", 0, START + 1500).wait_ms, 4800);
    (void)permits_tick(p, START + 30000);
    assert_int_equal(permits_ask(p, "a", 0, START + 30000).wait_ms, 10000);
    permits_reset(p, false, START + 30000);
    permits_reset(p, true, START + 30000);
    permits_marked(p, 2);
    assert_int_equal(permits_ask(p, "a", 0, START + 30000).wait_ms, 10000);
    uint64_t now = START + 30000;
    for (int i = 0; i < 4 * 60 * 11; i++) { /* 11 minutes without delays */
        now += PERMIT_EVERY_MS;
        (void)permits_tick(p, now);
    }
    assert_int_equal(permits_ask(p, "a", 0, now).wait_ms, WAIT);
    permits_destroy(p);
}

static void more_standbys_than_expected_get_no_permit(void **state)
{
    (void)state;
    struct permits *p = leading();
    char id[] = "a";
    for (; id[0] < 'a' + 16; id[0]++) {
        assert_int_equal(permits_ask(p, id, 0, START).mark, 1);
    }
    assert_int_equal(permits_ask(p, id, 0, START).mark, 0);
    static const char longest[] =
        "0123456789012345678901234567890123456789012345678901234567890123";
    permits_marked(p, 2);
    assert_int_equal(permits_ask(p, longest, 0, START).mark, 0);
    assert_int_equal(permits_ask(p, longest + 1, 0, START).mark, 2);
    permits_destroy(p);
}

static void
a_standby_waits_for_a_silent_leader_as_long_as_its_permit_requires(void **state)
{
    (void)state;
    struct silence s = {0};
    assert_false(silence_is_over(&s, START));
    silence_heard(&s, &(struct permit){.number = 1, .mark = 1, .wait_ms = WAIT}, START);
    assert_false(silence_is_over(&s, START + WAIT - 1));
    assert_true(silence_is_over(&s, START + WAIT));
    assert_true(silence_is_over(&s, START + 10 * WAIT));
    silence_heard(&s, &(struct permit){.number = 2}, START);
    assert_false(silence_is_over(&s, START + 10 * WAIT));
}

/* The standby was frozen, so it does not know whether the leader was silent. */
static void a_standby_that_was_frozen_checks_the_silence_again(void **state)
{
    (void)state;
    struct silence s = {0};
    silence_heard(&s, &(struct permit){.number = 1, .mark = 1, .wait_ms = WAIT}, START);
    uint64_t awake = START + 20000;
    assert_false(silence_is_over(&s, awake));
    assert_false(silence_is_over(&s, awake + 250));
    assert_true(silence_is_over(&s, awake + 500));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_that_gave_no_permits_has_an_unlimited_lease),
        cmocka_unit_test(only_a_confirmed_answer_makes_the_lease_longer),
        cmocka_unit_test(a_silent_standby_loses_its_permit),
        cmocka_unit_test(a_standby_that_gets_no_answer_in_time_loses_its_permit),
        cmocka_unit_test(a_request_that_arrives_late_does_not_extend_the_lease),
        cmocka_unit_test(standbys_wait_longer_for_a_leader_that_runs_late),
        cmocka_unit_test(more_standbys_than_expected_get_no_permit),
        cmocka_unit_test(
            a_standby_waits_for_a_silent_leader_as_long_as_its_permit_requires),
        cmocka_unit_test(a_standby_that_was_frozen_checks_the_silence_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
