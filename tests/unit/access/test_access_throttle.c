/* The throttle slows down clients that guess passwords. It does not slow down other
 * clients. */
#include "unit/base/cm.h"

#include <stdio.h>

#include "access/throttle.h"
#include "credentials/digest.h"

#define MINUTE 60000

/* Try a new wrong secret. */
static void guess(struct throttle *t, const char *address, const char *name, uint64_t now)
{
    static unsigned number;
    struct digest d;
    number++;
    digest_of(&number, sizeof(number), &d);
    throttle_failed(t, address, name, &d, now);
}

static void the_wait_doubles_until_it_reaches_a_minute(void **state)
{
    (void)state;
    struct throttle *t = throttle_create(1);
    uint64_t now = 1000;
    for (int i = 0; i < 5; i++) {
        assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), 0);
        guess(t, "1.2.3.4", "ann", now);
    }
    for (uint64_t wait = 1000; wait <= 32000; wait *= 2) {
        assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), wait);
        assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now + wait - 1), 1);
        now += wait;
        assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), 0);
        guess(t, "1.2.3.4", "ann", now);
    }
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), MINUTE);
    now += MINUTE;
    guess(t, "1.2.3.4", "ann", now);
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), MINUTE);
    /* Other users at this address do not have to wait. Neither does ann at another
     * address. */
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "bob", now), 0);
    assert_int_equal(throttle_wait_ms(t, "1.2.3.5", "ann", now), 0);
    throttle_passed(t, "1.2.3.4", "ann");
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), 0);
    throttle_destroy(t);
}

static void a_repeated_secret_counts_once(void **state)
{
    (void)state;
    struct throttle *t = throttle_create(1);
    struct digest d;
    digest_of("old", 3, &d);
    for (int i = 0; i < 1000; i++) {
        throttle_failed(t, "1.2.3.4", "agent", &d, 1000);
    }
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "agent", 1000), 0);
    throttle_destroy(t);
}

static void one_address_cannot_try_all_names(void **state)
{
    (void)state;
    struct throttle *t = throttle_create(1);
    char name[16];
    for (int i = 0; i < 50; i++) {
        (void)snprintf(name, sizeof(name), "user%d", i);
        assert_int_equal(throttle_wait_ms(t, "1.2.3.4", name, 1000), 0);
        guess(t, "1.2.3.4", name, 1000);
    }
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", 1000), 1000);
    /* One good password does not give the address new attempts for other names. */
    throttle_passed(t, "1.2.3.4", "eve");
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", 1000), 1000);
    throttle_destroy(t);
}

static void many_addresses_cannot_lock_a_person_out(void **state)
{
    (void)state;
    struct throttle *t = throttle_create(1);
    char address[16];
    for (int i = 0; i < 100; i++) {
        (void)snprintf(address, sizeof(address), "10.0.0.%d", i);
        guess(t, address, "ann", 1000);
    }
    /* Now each of these addresses has to wait after its first failure. */
    assert_int_equal(throttle_wait_ms(t, "10.0.0.7", "ann", 1000), 1000);
    assert_int_equal(throttle_wait_ms(t, "192.168.0.1", "ann", 1000), 0);
    throttle_destroy(t);
}

static void a_flood_of_new_names_does_not_evict_a_throttled_address(void **state)
{
    (void)state;
    struct throttle *t = throttle_create(1);
    char name[16];
    uint64_t now = 1000;
    for (int i = 0; i < 60; i++) {
        guess(t, "1.2.3.4", "ann", now);
    }
    for (int i = 0; i < 100000; i++) {
        (void)snprintf(name, sizeof(name), "%d", i);
        guess(t, name, name, now);
    }
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now), MINUTE);
    /* After some time, the throttle forgets the failures. */
    assert_int_equal(throttle_wait_ms(t, "1.2.3.4", "ann", now + 10 * MINUTE), 0);
    throttle_destroy(t);
}

static int start(void **state)
{
    (void)state;
    struct mu_error err;
    return digest_start(&err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_wait_doubles_until_it_reaches_a_minute),
        cmocka_unit_test(a_repeated_secret_counts_once),
        cmocka_unit_test(one_address_cannot_try_all_names),
        cmocka_unit_test(many_addresses_cannot_lock_a_person_out),
        cmocka_unit_test(a_flood_of_new_names_does_not_evict_a_throttled_address),
    };
    return cmocka_run_group_tests(tests, start, NULL);
}
