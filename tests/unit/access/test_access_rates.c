/* The limits of --rate_limits. */
#include "unit/base/cm.h"

#include <string.h>

#include "access/rate_limits.h"

static struct rate_limits *parse(const char *text)
{
    struct rate_limits *r = NULL;
    struct mu_error err;
    if (rate_limits_parse(text, &r, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return r;
}

static uint64_t wait_of(struct rate_limits *r, const char *principal, uint64_t now_ms)
{
    return rate_limits_take(r, principal, now_ms).wait_ms;
}

static void after_a_burst_a_principal_is_limited_to_its_rate(void **state)
{
    (void)state;
    struct rate_limits *r =
        parse("{\"limits\": [{\"principal\": \"ci\", \"qps\": 2.5, \"capacity\": 3}]}");
    uint64_t now = 1000;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(wait_of(r, "ci", now), 0);
    }
    /* Refused requests do not make the wait longer. */
    for (int i = 0; i < 5; i++) {
        assert_int_equal(wait_of(r, "ci", now), 400);
    }
    now += 399;
    assert_int_equal(wait_of(r, "ci", now), 1);
    unsigned allowed = 0;
    for (uint64_t end = now + 100000; now < end; now += 50) {
        allowed += wait_of(r, "ci", now) == 0 ? 1 : 0;
    }
    assert_in_range(allowed, 249, 251);
    /* After a long pause, the principal may send as many requests at once as its capacity
     * allows, but no more. */
    now += 1000000;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(wait_of(r, "ci", now), 0);
    }
    assert_int_equal(wait_of(r, "ci", now), 400);
    rate_limits_destroy(r);
}

static void listed_principals_have_own_limits_and_unlisted_ones_share_one(void **state)
{
    (void)state;
    struct rate_limits *r =
        parse("{\"limits\": [{\"principal\": \"a\", \"qps\": 1, \"capacity\": 1},"
              "{\"principal\": \"b\", \"qps\": 1, \"capacity\": 1},"
              "{\"principal\": \"free\"}],"
              "\"aggregate_default_qps\": 1, \"aggregate_default_capacity\": 2}");
    assert_int_equal(wait_of(r, "a", 0), 0);
    assert_int_equal(wait_of(r, "a", 0), 1000);
    assert_int_equal(wait_of(r, "b", 0), 0);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(wait_of(r, "free", 0), 0);
    }
    /* All principals that are not listed share the default limit. */
    assert_int_equal(wait_of(r, "c", 0), 0);
    assert_int_equal(wait_of(r, NULL, 0), 0);
    struct rate_answer last = rate_limits_take(r, "d", 0);
    assert_int_equal(last.wait_ms, 1000);
    assert_true(last.is_shared);
    rate_limits_destroy(r);
}

static void without_a_default_only_listed_principals_have_a_limit(void **state)
{
    (void)state;
    struct rate_limits *r = parse("{\"limits\": [{\"principal\": \"a\", \"qps\": 0.5}]}");
    for (int i = 0; i < 5; i++) { /* the default capacity is 10 s times qps */
        assert_int_equal(wait_of(r, "a", 0), 0);
        assert_int_equal(wait_of(r, "b", 0), 0);
    }
    assert_int_equal(wait_of(r, "a", 0), 2000);
    assert_int_equal(wait_of(r, "b", 0), 0);
    assert_int_equal(wait_of(r, NULL, 0), 0);
    rate_limits_destroy(r);
}

static void a_refusal_is_marked_for_the_log_once_a_minute(void **state)
{
    (void)state;
    struct rate_limits *r =
        parse("{\"aggregate_default_qps\": 0.001, \"aggregate_default_capacity\": 1}");
    assert_false(rate_limits_take(r, NULL, 0).is_news);
    assert_true(rate_limits_take(r, NULL, 0).is_news);
    assert_false(rate_limits_take(r, NULL, 59999).is_news);
    assert_true(rate_limits_take(r, NULL, 60000).is_news);
    rate_limits_destroy(r);
}

static void invalid_rate_limits_are_refused_with_a_reason(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"[]", "not a JSON object"},
        {"{", "line 1"},
        {"{\"limit\": []}", "'limit' is not a known key"},
        {"{\"limits\": {}}", "must be a list"},
        {"{\"limits\": [7]}", "must hold objects"},
        {"{\"limits\": [{}]}", "'principal' is missing"},
        {"{\"limits\": [{\"principal\": 7}]}", "must be a name"},
        {"{\"limits\": [{\"principal\": \"\"}]}", "must be a name"},
        {"{\"limits\": [{\"principal\": \"a\", \"rate\": 1}]}",
         "'rate' is not a known key"},
        {"{\"limits\": [{\"principal\": \"a\", \"qps\": 0}]}", "from 0.001"},
        {"{\"limits\": [{\"principal\": \"a\", \"qps\": \"9\"}]}", "from 0.001"},
        {"{\"limits\": [{\"principal\": \"a\", \"capacity\": 0}]}", "from 1 to"},
        {"{\"limits\": [{\"principal\": \"a\"}, {\"principal\": \"a\"}]}", "'a' has two"},
        {"{\"aggregate_default_qps\": -1}", "from 0.001 to 1000000000"},
        {"{\"aggregate_default_qps\": 1e300}", "from 0.001"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct rate_limits *r = NULL;
        struct mu_error err;
        assert_int_equal(rate_limits_parse(cases[i][0], &r, &err), MU_E_INVALID);
        if (strstr(err.text, cases[i][1]) == NULL) {
            fail_msg("%s: %s", cases[i][0], err.text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(after_a_burst_a_principal_is_limited_to_its_rate),
        cmocka_unit_test(listed_principals_have_own_limits_and_unlisted_ones_share_one),
        cmocka_unit_test(without_a_default_only_listed_principals_have_a_limit),
        cmocka_unit_test(a_refusal_is_marked_for_the_log_once_a_minute),
        cmocka_unit_test(invalid_rate_limits_are_refused_with_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
