/* What a test has done, and why it has failed. The runner (runner.h) prints this.
 *
 * The author of a plugin has no source of the tests. So this header replaces the checks
 * of cmocka by checks that describe what they have found. Include it after <cmocka.h>. In
 * a program without the runner, a failed check fails the test of cmocka as usual. */
#ifndef TESTS_CONTRACT_REPORT_H
#define TESTS_CONTRACT_REPORT_H

#include <muster/abi.h>

enum { REPORT_CALLS = 40, REPORT_TEXT = 600 };

enum outcome {
    OUTCOME_NONE,
    OUTCOME_FAILED,
    OUTCOME_SKIPPED,   /* the rule does not apply */
    OUTCOME_UNCLAIMED, /* the plugin does not claim the ability */
    OUTCOME_UNTESTED,  /* the rule applies, and the plugin may break it */
};

/* This is in shared memory, so it outlives a test that crashes. */
struct report {
    enum outcome outcome;
    bool is_timeout, is_server_paused;
    char rule[REPORT_TEXT];                    /* that the test is checking */
    char found[REPORT_TEXT];                   /* or the reason for a skip */
    char calls[REPORT_CALLS][REPORT_TEXT / 2]; /* a ring */
    size_t call_count;
    char seed[80];     /* of a test with random operations */
    void (*end)(void); /* ends the test, and does not return */
};

extern struct report *report; /* NULL: there is no runner */

/* Rules that hold in every test. */
#define RULE_LATER "A callback or an event never runs inside the call that has caused it."
#define RULE_ONCE "A callback runs exactly once."
#define RULE_STOP                                                                        \
    "stop ends all timers, requests, threads and file descriptors of the plugin, and "   \
    "then calls its callback."

/* Note a call of the plugin, or a callback. */
MU_PRINTF(1, 2) void trace(const char *fmt, ...);
/* Such as "MU_E_FENCED (a newer leader has taken over writing): TEXT". text may be NULL.
 * The result stays valid during the next three calls. */
const char *status_text(intmax_t status, const char *text);
void report_rule(const char *rule);

/* If rule is NULL, the rule of the test is violated. */
_Noreturn MU_PRINTF(2, 3) void report_failure(const char *rule, const char *fmt, ...);
/* The test does not apply. With a `gap`, the last line says that this was not tested, and
 * the run does not pass. */
_Noreturn void report_skip(const char *gap);
/* The last line names the ability, but the run can pass. */
_Noreturn void report_unclaimed(const char *ability);
#define GAP_RIVALS                                                                       \
    "rivals and leases (with MU_TRAIT_ALONE, the election is only for one master)"

void report_numbers(const char *what, intmax_t is, intmax_t wanted);
void report_bytes(const char *what, const void *is, const void *wanted, size_t len);
void report_texts(const char *what, const char *is, const char *wanted);

#define require_rule(condition, rule, ...)                                               \
    ((condition) ? (void)0 : report_failure(rule, __VA_ARGS__))
#define require(condition, ...) require_rule(condition, NULL, __VA_ARGS__)
#define require_later(has_run)                                                           \
    require_rule(!(has_run), RULE_LATER, "It has run before the call returned.")

#undef assert_true
#undef assert_false
#undef assert_null
#undef assert_non_null
#undef assert_int_equal
#undef assert_string_equal
#undef assert_memory_equal
#undef fail_msg
#undef skip
#define assert_true(c) require(c, "`%s` is false, but must be true.", #c)
#define assert_false(c) require(!(c), "`%s` is true, but must be false.", #c)
#define assert_null(p) require((p) == NULL, "`%s` must be NULL.", #p)
#define assert_non_null(p) require((p) != NULL, "`%s` is NULL.", #p)
#define assert_int_equal(a, b) report_numbers(#a, (intmax_t)(a), (intmax_t)(b))
#define assert_string_equal(a, b) report_texts(#a, a, b)
#define assert_memory_equal(a, b, len) report_bytes(#a, a, b, len)
#define fail_msg(...) report_failure(NULL, __VA_ARGS__)
#define skip() report_skip(NULL)

#endif
