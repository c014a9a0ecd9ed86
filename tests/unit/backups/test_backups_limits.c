/* Single decisions of an operation on volumes, on both sides of each limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "machine/operation.h"

enum { START_MS = 1000000, PAUSE_MS = 2000, RENEW_MS = BK_HOLD_MS / 6, QUIET = 7 };

/* Let every step succeed at once, until `goal` is under way. A move goes back. */
static struct bk_machine reach(enum bk_plan plan, enum bk_action goal)
{
    struct bk_view v = {.now_ms = START_MS,
                        .has_turn = goal != BK_AWAIT_TURN,
                        .is_host_away = goal == BK_AWAIT_HOSTS,
                        .quiet = goal == BK_AWAIT_QUIET ? 0 : QUIET,
                        .is_proven = true,
                        .can_return = goal != BK_AWAIT_START,
                        .failed_launches = BK_LAUNCHES_MAX};
    struct bk_machine m;
    bk_machine_init(&m, plan, 0);
    m.max_pause_ms = PAUSE_MS;
    for (;;) {
        enum bk_action action = bk_machine_next(&m, &v);
        if (*m.at == goal) {
            return m;
        }
        assert_true(action > BK_AWAIT_START && action != BK_RENEW && action != BK_END);
        v.is_switched |= action == BK_SWITCH;
        bk_machine_answer(&m, BK_SUCCEEDED);
    }
}

struct row {
    enum bk_plan plan;
    enum bk_action at;
    struct bk_view view; /* its time counts from the start */
    enum bk_action next;
    enum bk_fault fault;
};

static void expect_rows(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct bk_machine m = reach(rows[i].plan, rows[i].at);
        struct bk_view v = rows[i].view;
        v.now_ms += START_MS;
        enum bk_action next = bk_machine_next(&m, &v);
        if (next != rows[i].next || m.fault != rows[i].fault) {
            fail_msg("row %zu: action %d, fault %d", i, (int)next, (int)m.fault);
        }
    }
}

static void each_wait_ends_on_time(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {BK_MOVE, BK_AWAIT_TURN, {0}, .next = BK_NOTHING},
        {BK_MOVE,
         BK_AWAIT_HOSTS,
         {BK_HOSTS_MS, .is_host_away = true},
         .next = BK_NOTHING},
        {BK_MOVE,
         BK_AWAIT_HOSTS,
         {BK_HOSTS_MS + 1, .is_host_away = true},
         .next = BK_CLEAN_SOURCE},
        {BK_MOVE, BK_AWAIT_QUIET, {.now_ms = RENEW_MS - 1}, .next = BK_NOTHING},
        {BK_MOVE, BK_AWAIT_QUIET, {.now_ms = RENEW_MS}, .next = BK_RENEW},
        {BK_MOVE, BK_AWAIT_QUIET, {.now_ms = BK_PATIENCE_MS}, .next = BK_RENEW},
        {BK_MOVE,
         BK_AWAIT_QUIET,
         {.now_ms = BK_PATIENCE_MS + 1},
         BK_RELEASE,
         BK_NEVER_QUIET},
        {BK_MOVE,
         BK_COPY_STOPPED,
         {BK_PATIENCE_MS + 1, .quiet = QUIET},
         .next = BK_RENEW},
        {BK_BY_STOP, BK_COPY_STOPPED, {PAUSE_MS, .quiet = QUIET}, .next = BK_NOTHING},
        {BK_BY_STOP,
         BK_COPY_STOPPED,
         {PAUSE_MS + 1, .quiet = QUIET},
         BK_RELEASE,
         BK_PAUSE_TOO_LONG},
        {BK_BY_STOP, BK_UPLOAD, {.now_ms = RENEW_MS}, .next = BK_NOTHING},
        {BK_RESTORE,
         BK_AWAIT_START,
         {BK_PATIENCE_MS, .is_switched = true},
         .next = BK_NOTHING},
        {BK_RESTORE,
         BK_AWAIT_START,
         {BK_PATIENCE_MS + 1, .is_switched = true},
         BK_RELEASE,
         BK_NOT_STARTED},
    };
    expect_rows(rows, MU_COUNT_OF(rows));
}

static void a_change_stops_only_the_steps_that_it_endangers(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {BK_BY_FREEZE,
         BK_COPY_FROZEN,
         {.is_home_changed = true},
         BK_CLEAN_SOURCE,
         BK_HOME_CHANGED},
        {BK_BY_FREEZE, BK_UPLOAD, {.is_home_changed = true}, .next = BK_NOTHING},
        {BK_BY_FREEZE, BK_PRUNE, {.is_home_changed = true}, .next = BK_NOTHING},
        {BK_TRIAL, BK_DOWNLOAD, {.is_home_changed = true}, .next = BK_NOTHING},
        {BK_BY_FREEZE, BK_UPLOAD, {.is_cancelled = true}, BK_CLEAN_SOURCE, BK_CANCELLED},
        {BK_BY_FREEZE, BK_PRUNE, {.is_cancelled = true}, .next = BK_CLEAN_SOURCE},
        {BK_MOVE, BK_ADOPT, {.quiet = QUIET + 1}, BK_RELEASE, BK_HOLD_BROKEN},
        {BK_MOVE, BK_AWAIT_QUIET, {.is_host_away = true}, BK_RELEASE, BK_HOST_AWAY},
        {BK_MOVE, BK_SWITCH, {.is_cancelled = true}, .next = BK_NOTHING},
        {BK_MOVE, BK_AWAIT_START, {.is_switched = false}, BK_RELEASE, BK_NOT_STARTED},
        {BK_MOVE, BK_RETURN, {.can_return = false}, .next = BK_NOTHING},
        {BK_MOVE, BK_COMPARE, {.quiet = QUIET}, BK_RELEASE, BK_NOT_STARTED},
        {BK_MOVE,
         BK_COMPARE,
         {.quiet = 0, .can_return = true},
         BK_RELEASE,
         BK_NOT_STARTED},
        {BK_MOVE, BK_CALL_OFF, {.is_started = true}, .next = BK_RELEASE},
    };
    expect_rows(rows, MU_COUNT_OF(rows));
}

static void a_move_goes_back_when_its_start_is_hopeless(void **state)
{
    (void)state;
    static const struct {
        struct bk_view view;
        enum bk_action next;
    } rows[] = {
        {{.now_ms = BK_PATIENCE_MS}, BK_NOTHING},
        {{.now_ms = BK_PATIENCE_MS + 1}, BK_CALL_OFF},
        {{.failed_launches = BK_LAUNCHES_MAX - 1}, BK_NOTHING},
        {{.failed_launches = BK_LAUNCHES_MAX}, BK_CALL_OFF},
        {{BK_RELAUNCH_MS, .failed_launches = 1}, BK_NOTHING},
        {{BK_RELAUNCH_MS + 1, .failed_launches = 1}, BK_CALL_OFF},
        {{BK_RELAUNCH_MS + 1, .failed_launches = 1, .is_launching = true}, BK_NOTHING},
        {{.is_cancelled = true}, BK_CALL_OFF},
        {{.is_cancelled = true, .is_started = true}, BK_RELEASE},
        {{BK_HOSTS_MS, .is_cancelled = true, .is_host_away = true}, BK_NOTHING},
        {{BK_HOSTS_MS + 1, .is_cancelled = true, .is_host_away = true}, BK_RELEASE},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct bk_machine move = reach(BK_MOVE, BK_AWAIT_START),
                          restore = reach(BK_RESTORE, BK_AWAIT_START);
        struct bk_view v = rows[i].view;
        v.now_ms += START_MS;
        v.is_switched = v.can_return = true;
        if (bk_machine_next(&move, &v) != rows[i].next ||
            bk_machine_next(&restore, &v) == BK_CALL_OFF) {
            fail_msg("row %zu", i);
        }
    }
}

static void the_last_attempt_runs_to_its_end(void **state)
{
    (void)state;
    const struct bk_view v = {.now_ms = START_MS};
    struct bk_machine m = reach(BK_MOVE, BK_BEGIN);
    assert_int_equal(m.attempts, 1);
    m.attempts = BK_ATTEMPTS_MAX;
    assert_int_equal(bk_machine_next(&m, &v), BK_NOTHING);
    bk_machine_answer(&m, BK_NOT_YET);
    assert_int_equal(bk_machine_next(&m, &v), BK_CLEAN_SOURCE);
    assert_int_equal(m.fault, BK_TOO_OFTEN);
}

static void the_pause_lasts_from_the_hold_to_its_release(void **state)
{
    (void)state;
    struct bk_machine m = reach(BK_BY_STOP, BK_COPY_STOPPED);
    bk_machine_answer(&m, BK_SUCCEEDED);
    assert_int_equal(
        bk_machine_next(&m, &(struct bk_view){START_MS + 70, .quiet = QUIET}),
        BK_RELEASE);
    assert_int_equal(m.pause_ms, 70);
}

static void a_backup_survives_only_the_failure_of_tidying_up(void **state)
{
    (void)state;
    static const enum bk_action steps[] = {BK_RELEASE, BK_CLEAN_SOURCE, BK_CLEAN_TARGET,
                                           BK_PRUNE, BK_UPLOAD};
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        struct bk_machine failed = reach(BK_BY_STOP, steps[i]), unsure = failed;
        bk_machine_answer(&failed, BK_FAILED);
        bk_machine_answer(&unsure, BK_UNSURE);
        assert_int_equal(failed.fault == BK_STEP_FAILED, steps[i] == BK_UPLOAD);
        assert_int_equal(*unsure.at == BK_AWAIT_TURN, steps[i] == BK_UPLOAD);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_wait_ends_on_time),
        cmocka_unit_test(a_change_stops_only_the_steps_that_it_endangers),
        cmocka_unit_test(a_move_goes_back_when_its_start_is_hopeless),
        cmocka_unit_test(the_last_attempt_runs_to_its_end),
        cmocka_unit_test(the_pause_lasts_from_the_hold_to_its_release),
        cmocka_unit_test(a_backup_survives_only_the_failure_of_tidying_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
