/* A scheduler that uses Mesos' driver library names an address, and the master connects
 * to it. These tests check which addresses are allowed, and how often. Nothing here opens
 * a connection. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "scheduler/dial_rules.h"

static int
admit(struct v0_dial_rules *r, const char *ip, const char *source, uint64_t now_ms)
{
    struct v0_address to;
    assert_int_equal(v0_address_make("s", ip, 1000, &to, NULL), 0);
    return v0_dial_rules_admit(r, &to, source, now_ms, NULL);
}

static void the_master_may_connect_only_to_permitted_addresses_of_a_driver(void **state)
{
    (void)state;
    static const struct {
        const char *ip, *source;
        bool in_open, in_closed;
    } cases[] = {
        {"192.0.2.1", "192.0.2.1", true, true},
        {"2001:db8::1", "2001:db8::1", true, true},
        {"127.0.1.1", "127.0.0.1", true, true},
        {"192.0.2.2", "192.0.2.1", true, false},
        {"192.0.2.1", "127.0.0.1", true, false},
        {"127.0.0.1", "192.0.2.1", false, false},
        {"::ffff:127.0.0.1", "192.0.2.1", false, false},
        {"::1", "2001:db8::1", false, false},
        {"169.254.0.9", "192.0.2.1", false, false},
        {"fe80::1", "2001:db8::1", false, false},
        {"0.0.0.0", "127.0.0.1", false, false},
        {"::", "::1", false, false},
        {"224.0.0.1", "192.0.2.1", false, false},
        {"127.0.0.1", "", false, false},
    };
    for (size_t i = 0; i < 2 * MU_COUNT_OF(cases); i++) {
        struct v0_dial_rules r = {.wants_own_ip = i % 2 == 1};
        bool may = r.wants_own_ip ? cases[i / 2].in_closed : cases[i / 2].in_open;
        assert_int_equal(admit(&r, cases[i / 2].ip, cases[i / 2].source, 0),
                         may ? 0 : -EACCES);
        v0_dial_rules_release(&r);
    }
}

static void connection_attempts_are_limited_per_host(void **state)
{
    (void)state;
    struct v0_dial_rules r = {0};
    for (int i = 0; i < V0_ATTEMPTS_PER_SOURCE_MAX; i++) {
        assert_int_equal(admit(&r, "192.0.2.1", "2001:db8::1", 5), 0);
    }
    /* Other addresses in the same IPv6 network count as the same host. */
    assert_int_equal(admit(&r, "192.0.2.1", "2001:db8::2", 4 + V0_ATTEMPT_MS),
                     MU_E_LIMIT);
    assert_int_equal(admit(&r, "192.0.2.1", "192.0.2.1", 5), 0);
    assert_int_equal(admit(&r, "192.0.2.1", "2001:db8::1", 5 + V0_ATTEMPT_MS), 0);
    v0_dial_rules_release(&r);
}

static void connection_attempts_of_all_hosts_together_are_limited(void **state)
{
    (void)state;
    struct v0_dial_rules r = {0};
    for (int i = 0; i <= V0_ATTEMPTS_MAX; i++) {
        char source[V0_IP_MAX];
        (void)snprintf(source, sizeof(source), "192.0.2.%d", i % 200);
        assert_int_equal(admit(&r, source, source, 5),
                         i < V0_ATTEMPTS_MAX ? 0 : MU_E_LIMIT);
    }
    v0_dial_rules_release(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_master_may_connect_only_to_permitted_addresses_of_a_driver),
        cmocka_unit_test(connection_attempts_are_limited_per_host),
        cmocka_unit_test(connection_attempts_of_all_hosts_together_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
