/* The master's table of channels. A channel is a connection that an agent opens so that
 * the master can send requests to the agent (core/master/driver/channels.h). The tests
 * check the limits, how a secret finds its channel, and when the master stops waiting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "master/driver/channels.h"

static const uint64_t numbers[2] = {0x1234, UINT64_MAX};

static void add(struct channel_table *t, struct channel *c, uint64_t link, uint64_t now)
{
    struct mu_error err;
    if (channel_table_add(t, c, "m-S0", link, numbers, now, &err) < 0) {
        fail_msg("%s", err.text);
    }
}

static void a_secret_opens_its_channel_once(void **state)
{
    (void)state;
    struct channel_table t;
    struct channel c;
    channel_table_init(&t, SIZE_MAX);
    add(&t, &c, 7, 100);
    assert_string_equal(c.secret, "0000000000001234ffffffffffffffff");
    assert_null(channel_table_claim(&t, ""));
    assert_null(channel_table_claim(&t, "0000000000001234fffffffffffffff"));
    assert_ptr_equal(channel_table_claim(&t, c.secret), &c);
    assert_int_equal(c.state, CHANNEL_OPEN);
    assert_null(channel_table_claim(&t, c.secret));
}

static void a_channel_that_has_ended_cannot_be_opened(void **state)
{
    (void)state;
    struct channel_table t;
    struct channel c;
    channel_table_init(&t, SIZE_MAX);
    add(&t, &c, 7, 100);
    channel_end(&c);
    channel_end(&c); /* a second end is allowed */
    assert_null(channel_table_claim(&t, c.secret));
    assert_null(channel_table_of_link(&t, 7));
    assert_int_equal(t.count, 1);
    channel_table_remove(&t, &c);
    assert_int_equal(t.count, 0);
}

static void only_awaited_channels_can_be_overdue(void **state)
{
    (void)state;
    struct channel_table t;
    struct channel c[2];
    channel_table_init(&t, SIZE_MAX);
    assert_true(channel_table_deadline_ms(&t) == MU_NEVER_MS);
    add(&t, &c[0], 7, 100);
    add(&t, &c[1], 7, 200);
    assert_int_equal(channel_table_deadline_ms(&t), 100 + CHANNEL_WAIT_MS);
    assert_null(channel_table_overdue(&t, 99 + CHANNEL_WAIT_MS));
    assert_ptr_equal(channel_table_overdue(&t, 100 + CHANNEL_WAIT_MS), &c[0]);
    assert_ptr_equal(channel_table_claim(&t, c[0].secret), &c[0]);
    assert_null(channel_table_overdue(&t, 100 + CHANNEL_WAIT_MS));
    assert_int_equal(channel_table_deadline_ms(&t), 200 + CHANNEL_WAIT_MS);
    channel_end(&c[1]);
    assert_true(channel_table_deadline_ms(&t) == MU_NEVER_MS);
}

static void channels_are_found_by_their_link(void **state)
{
    (void)state;
    struct channel_table t;
    struct channel c[2];
    channel_table_init(&t, SIZE_MAX);
    add(&t, &c[0], 7, 100);
    add(&t, &c[1], 8, 100);
    assert_ptr_equal(channel_table_of_link(&t, 8), &c[1]);
    assert_null(channel_table_of_link(&t, 9));
    assert_ptr_equal(channel_table_of_link(&t, 0), &c[0]);
    channel_end(&c[0]);
    assert_ptr_equal(channel_table_of_link(&t, 0), &c[1]);
}

static int add_many(struct channel_table *t, struct channel *c, size_t count, size_t each)
{
    struct mu_error err;
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        char id[32];
        (void)snprintf(id, sizeof(id), "m-S%zu", i / each);
        rc = channel_table_add(t, &c[i], id, 1, numbers, 0, &err);
        assert_true(rc == 0 || rc == err.code);
    }
    return rc;
}

static void channels_are_limited_per_agent_and_in_total(void **state)
{
    (void)state;
    static struct channel c[CHANNELS_MAX + 1];
    struct channel_table t;
    channel_table_init(&t, SIZE_MAX);
    assert_int_equal(add_many(&t, c, CHANNELS_PER_AGENT + 1, CHANNELS_MAX), MU_E_LIMIT);
    assert_int_equal(t.count, CHANNELS_PER_AGENT);
    /* A channel that has ended counts against the limit until it is removed. */
    channel_end(&c[0]);
    struct channel one;
    assert_int_equal(channel_table_add(&t, &one, "m-S0", 1, numbers, 0, NULL),
                     MU_E_LIMIT);
    channel_table_remove(&t, &c[0]);
    add(&t, &one, 1, 0);

    channel_table_init(&t, SIZE_MAX);
    assert_int_equal(add_many(&t, c, CHANNELS_MAX + 1, CHANNELS_PER_AGENT), MU_E_LIMIT);
    assert_int_equal(t.count, CHANNELS_MAX);

    channel_table_init(&t, 5);
    assert_int_equal(add_many(&t, c, 6, 1), MU_E_LIMIT);
    assert_int_equal(t.count, 5);
}

static void an_invalid_agent_id_is_refused(void **state)
{
    (void)state;
    struct channel_table t;
    struct channel c;
    channel_table_init(&t, SIZE_MAX);
    assert_int_equal(channel_table_add(&t, &c, "a/b", 1, numbers, 0, NULL), MU_E_INVALID);
    assert_int_equal(t.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_secret_opens_its_channel_once),
        cmocka_unit_test(a_channel_that_has_ended_cannot_be_opened),
        cmocka_unit_test(only_awaited_channels_can_be_overdue),
        cmocka_unit_test(channels_are_found_by_their_link),
        cmocka_unit_test(channels_are_limited_per_agent_and_in_total),
        cmocka_unit_test(an_invalid_agent_id_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
