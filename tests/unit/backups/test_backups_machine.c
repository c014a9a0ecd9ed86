/* A simulation of one operation on an instance that writes all the time. Each part dies
 * at each moment, alone and in random company. The world follows the contracts of the app
 * scheduler and of the agents' steps. A copy is the number of rows that it has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "lib/stride.h"
#include "machine/operation.h"

enum { TICK_MS = 1000, MOMENTS = 130, TICKS_MAX = 5000, MAX_PAUSE_MS = 90 * 1000 };
enum blow {
    NO_BLOW,
    LEADER_DIES,
    LEADER_DIES_AFTER_EFFECT, /* the action under way takes effect without an answer */
    ANSWER_IS_UNSURE,
    ANSWER_IS_UNSURE_AFTER_EFFECT,
    LEADER_STALLS, /* so long that its hold ends */
    SOURCE_RESTARTS,
    TARGET_RESTARTS,
    TARGET_DIES,
    LINK_BREAKS,
    STEP_IS_SLOW,
    JOB_NEVER_ENDS,
    USER_CANCELS,
    LAUNCHES_FAIL, /* on the target */
    FAILED_LAUNCH_WRITES,
    BLOW_COUNT
};

struct host {
    uint64_t rows, scratch;
    uint64_t away_until_ms;
};

struct world {
    struct bk_machine m;
    uint64_t now_ms, stalled_until_ms;
    struct host source, target;
    uint64_t acknowledged, kept, uploaded, rows_at_start;
    /* the app scheduler */
    bool is_switched, runs, has_started, has_job;
    bool cannot_launch, is_called_off;
    uint32_t failed_launches;
    uint64_t held_until_ms, quiet, last_quiet, down_ms;
    /* the operation's record, in memory and in the store */
    bool has_intent, is_intent_stored, is_cancelled, is_proven, is_over, was_pruned;
    bool is_partial; /* the backup lacks the volume with the rows */
    uint32_t stored_attempts;
    enum bk_action action;
    uint64_t due_ms, presented, rows_at_action;
};

static bool is_up(const struct world *w, const struct host *h)
{
    return w->now_ms >= h->away_until_ms;
}

static struct host *actor(struct world *w)
{
    return w->action >= BK_RECEIVE ? &w->target
           : w->action >= BK_COPY  ? &w->source
                                   : NULL;
}

static bool do_switch(struct world *w)
{
    assert_false(w->is_switched);
    /* Without `quiet`, the scheduler switches unconditionally. */
    if (w->presented != 0 && (w->presented != w->quiet || !is_up(w, &w->target))) {
        return false;
    }
    assert_false(w->runs);
    assert_int_equal(w->kept, w->m.plan == BK_MOVE || w->is_partial ? w->acknowledged
                                                                    : w->uploaded);
    w->is_switched = true;
    w->acknowledged = w->target.rows = w->kept;
    w->held_until_ms = 0;
    return true;
}

static bool do_return(struct world *w)
{
    if (w->presented != w->quiet || w->has_started || !is_up(w, &w->source)) {
        return false;
    }
    assert_true(w->is_switched && w->is_called_off && w->presented != 0);
    assert_int_equal(w->source.rows, w->target.rows);
    w->is_switched = false;
    w->held_until_ms = 0;
    return true;
}

static bool take_effect(struct world *w)
{
    enum bk_action a = w->action;
    struct host *to = w->m.plan >= BK_TRIAL ? &w->target : &w->source;
    if (actor(w) != NULL && !is_up(w, actor(w))) {
        return false;
    }
    if (a == BK_BEGIN) {
        w->has_intent = false;
        w->m.max_pause_ms = MAX_PAUSE_MS;
    } else if (a == BK_STORE) {
        w->is_intent_stored = w->has_intent;
        w->stored_attempts = w->m.attempts;
    } else if (a == BK_SWITCH) {
        return do_switch(w);
    } else if (a == BK_CALL_OFF) {
        w->is_called_off = w->is_cancelled = true;
    } else if (a == BK_COMPARE) {
        return w->target.rows == w->kept;
    } else if (a == BK_RETURN) {
        return do_return(w);
    } else if (a == BK_COPY || a == BK_RECEIVE) {
        to->scratch = 1; /* not consistent */
        return is_up(w, to);
    } else if (a == BK_COPY_STOPPED || a == BK_COPY_FROZEN || a == BK_COPY_DUMP) {
        to->scratch = w->rows_at_action;
        return is_up(w, to);
    } else if (a == BK_DOWNLOAD) {
        to->scratch = w->uploaded;
        w->m.carries = w->is_partial;
    } else if (a == BK_UPLOAD || a == BK_ADOPT) {
        if (to->scratch == 0) {
            return false;
        }
        *(a == BK_UPLOAD ? &w->uploaded : &w->kept) = to->scratch;
        w->has_intent = a == BK_ADOPT;
    } else if (a == BK_CLEAN_SOURCE || a == BK_CLEAN_TARGET) {
        actor(w)->scratch = 0;
    }
    w->was_pruned = w->was_pruned || a == BK_PRUNE;
    return true;
}

static void answer(struct world *w, enum bk_answer how)
{
    if (w->action != BK_NOTHING) {
        w->action = BK_NOTHING;
        bk_machine_answer(&w->m, how);
    }
}

static void strike(struct world *w, enum blow b)
{
    bool is_command = w->action >= BK_STORE && w->action <= BK_SWITCH;
    if (b == LEADER_DIES_AFTER_EFFECT ||
        (b == ANSWER_IS_UNSURE_AFTER_EFFECT && is_command)) {
        (void)take_effect(w);
    }
    if (b == LEADER_DIES || b == LEADER_DIES_AFTER_EFFECT) {
        bk_machine_init(&w->m, w->m.plan, w->stored_attempts);
        w->action = BK_NOTHING;
        w->held_until_ms = 0;
        w->has_intent = w->is_intent_stored;
        w->source.away_until_ms = w->now_ms + 10 * TICK_MS;
    } else if ((b == ANSWER_IS_UNSURE || b == ANSWER_IS_UNSURE_AFTER_EFFECT) &&
               is_command) {
        answer(w, BK_UNSURE);
    } else if (b == LEADER_STALLS) {
        w->stalled_until_ms = w->now_ms + 2 * BK_HOLD_MS;
    } else if (b == SOURCE_RESTARTS || b == TARGET_RESTARTS || b == TARGET_DIES) {
        struct host *h = b == SOURCE_RESTARTS ? &w->source : &w->target;
        h->away_until_ms = b == TARGET_DIES ? UINT64_MAX : w->now_ms + 5 * TICK_MS;
        h->scratch = 0;
        if (actor(w) == h) {
            answer(w, BK_FAILED);
        }
    } else if (b == LINK_BREAKS && actor(w) != NULL) {
        answer(w, BK_FAILED);
    } else if (b == STEP_IS_SLOW && actor(w) != NULL) {
        w->due_ms += 3 * MAX_PAUSE_MS;
    }
    w->cannot_launch = w->cannot_launch || b >= LAUNCHES_FAIL;
    if (b == FAILED_LAUNCH_WRITES && w->is_switched && w->quiet == 0) {
        w->acknowledged = ++w->target.rows;
    }
    w->has_job = w->has_job || (b == JOB_NEVER_ENDS && w->runs);
    w->is_cancelled = w->is_cancelled || b == USER_CANCELS;
}

static void run_app(struct world *w)
{
    struct host *home = w->is_switched ? &w->target : &w->source;
    bool is_held = w->now_ms < w->held_until_ms;
    if (w->runs) {
        assert_int_equal(home->rows, w->acknowledged);
        w->acknowledged = ++home->rows;
    }
    /* A task needs a moment to start and to end. */
    if (is_up(w, home) && w->now_ms % (4 * TICK_MS) == 0) {
        bool fails = w->is_switched && w->cannot_launch && !w->has_started;
        w->failed_launches += fails && !is_held;
        w->runs = !is_held && !fails;
    }
    w->has_started = w->has_started || (w->is_switched && w->runs);
    w->down_ms = is_held ? w->down_ms + TICK_MS : 0;
    bool is_quiet = is_held && !w->runs && !w->has_job;
    w->quiet = !is_quiet ? 0 : w->quiet != 0 ? w->quiet : ++w->last_quiet;
}

static void run_leader(struct world *w)
{
    if (w->action != BK_NOTHING && w->now_ms >= w->due_ms) {
        answer(w, take_effect(w) ? BK_SUCCEEDED : BK_FAILED);
    }
    const struct bk_view v = {.now_ms = w->now_ms,
                              .quiet = w->quiet,
                              .has_turn = true,
                              .is_cancelled = w->is_cancelled,
                              .is_host_away =
                                  !is_up(w, &w->source) ||
                                  (w->m.plan >= BK_TRIAL && !is_up(w, &w->target)),
                              .is_home_changed = w->is_switched,
                              .is_switched = w->is_switched && w->has_intent,
                              .is_started = w->has_started,
                              .failed_launches = w->failed_launches,
                              .can_return = w->is_switched && !w->has_started,
                              .is_proven = w->is_proven};
    enum bk_action a = bk_machine_next(&w->m, &v);
    if (a == BK_HOLD || a == BK_RENEW || a == BK_RELEASE) {
        w->held_until_ms = a == BK_RELEASE ? 0 : w->now_ms + BK_HOLD_MS;
    }
    if (a != BK_NOTHING && a != BK_RENEW) {
        assert_int_not_equal(w->action, BK_SWITCH);
        assert_false(a == BK_UPLOAD && w->held_until_ms > w->now_ms);
        w->is_over = a == BK_END;
        w->action = a;
        /* The last copy takes longer than one hold lasts. */
        w->due_ms = w->now_ms + (a == BK_COPY_STOPPED ? BK_HOLD_MS : 0) + 2 * TICK_MS;
        w->presented = w->m.quiet;
        w->rows_at_action = w->source.rows;
    }
}

/* A further plan of the simulation: a restore whose backup lacks a volume. */
#define PARTIAL_RESTORE (BK_MOVE + 1)

static struct world simulate(enum bk_plan plan, const enum blow *blows, bool is_proven)
{
    struct world w = {.source.rows = 100,
                      .acknowledged = 100,
                      .rows_at_start = 100,
                      .uploaded = 50,
                      .runs = true,
                      .is_partial = plan == PARTIAL_RESTORE,
                      .is_proven = is_proven};
    size_t count = 0, tick = 0;
    bk_machine_init(&w.m, w.is_partial ? BK_RESTORE : plan, 0);
    for (; !w.is_over; tick++) {
        assert_true(tick < TICKS_MAX);
        w.now_ms += TICK_MS;
        count += tick < MOMENTS && blows[tick] != NO_BLOW;
        strike(&w, tick < MOMENTS ? blows[tick] : NO_BLOW);
        run_app(&w);
        if (w.now_ms >= w.stalled_until_ms) {
            run_leader(&w);
        }
        assert_true(plan != BK_BY_STOP || count > 1 ||
                    w.down_ms <= MAX_PAUSE_MS + BK_HOLD_MS);
    }
    assert_true(count > 0 || tick < MOMENTS);
    /* The result tells the truth. */
    enum bk_fault fault = w.m.fault;
    assert_int_equal(w.is_switched, plan >= BK_RESTORE && (fault == BK_NO_FAULT ||
                                                           fault == BK_NOT_STARTED));
    assert_true(fault != BK_NO_FAULT || plan < BK_RESTORE || w.has_started);
    assert_true(fault != BK_NO_FAULT || plan >= BK_TRIAL ||
                w.uploaded >= w.rows_at_start);
    assert_true(is_proven || !w.was_pruned);
    /* Nothing is left stopped, and no living host keeps its scratch. */
    assert_true(count > 1 || w.is_switched || w.held_until_ms <= w.now_ms);
    assert_true(count > 0 || w.source.scratch + w.target.scratch == 0);
    return w;
}

static void each_part_dies_at_each_moment(void **state)
{
    (void)state;
    uint32_t faults = 0;
    for (enum bk_plan plan = BK_BY_FREEZE; plan <= PARTIAL_RESTORE; plan++) {
        for (size_t i = 0; i < MOMENTS * BLOW_COUNT; i++) {
            enum blow blows[MOMENTS] = {0}, b = (enum blow)(i % BLOW_COUNT);
            blows[i / BLOW_COUNT] = b;
            struct world w = simulate(plan, blows, true);
            faults |= 1u << w.m.fault;
            /* A change of the leader fails no operation. */
            assert_true(b > ANSWER_IS_UNSURE_AFTER_EFFECT || w.m.fault == BK_NO_FAULT);
            assert_true(b != NO_BLOW || w.was_pruned == (plan < BK_TRIAL));
        }
    }
    assert_int_equal(faults | 1u << BK_HOME_CHANGED | 1u << BK_TOO_OFTEN,
                     (2u << BK_NOT_STARTED) - 1);
}

static void several_parts_die(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < test_rounds(20000); seed++) {
        enum blow blows[MOMENTS] = {0};
        struct mu_prng p;
        mu_prng_seed(&p, seed);
        for (uint64_t n = mu_prng_range(&p, 2, 6); n > 0; n--) {
            size_t at = mu_prng_below(&p, MOMENTS);
            blows[at] = (enum blow)mu_prng_below(&p, BLOW_COUNT);
        }
        (void)simulate((enum bk_plan)(seed % (PARTIAL_RESTORE + 1)), blows,
                       seed % 5 != 0);
    }
}

static void each_part_dies_on_the_way_back(void **state)
{
    (void)state;
    for (size_t i = BLOW_COUNT; i < MOMENTS * BLOW_COUNT; i++) {
        enum blow blows[MOMENTS] = {LAUNCHES_FAIL}, b = (enum blow)(i % BLOW_COUNT);
        blows[i / BLOW_COUNT] = b;
        struct world w = simulate(BK_MOVE, blows, true);
        assert_true(b != NO_BLOW || w.m.fault == BK_WENT_BACK);
        assert_false(w.is_switched &&
                     (b <= ANSWER_IS_UNSURE_AFTER_EFFECT || b == USER_CANCELS));
    }
}

static void a_move_waits_for_its_borrowers(void **state)
{
    (void)state;
    static const struct {
        enum bk_borrowers borrowers;
        enum bk_fault fault;
        uint64_t wait_ms;
    } rows[] = {{BK_BORROWER_WAITS, BK_NO_FAULT, BK_RELAUNCH_MS},
                {BK_BORROWER_LAUNCHES, BK_BORROWER_DOWN, BK_PATIENCE_MS},
                {BK_BORROWER_FAILS, BK_BORROWER_DOWN, BK_RELAUNCH_MS}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct bk_machine m;
        struct bk_view v = {.now_ms = 1,
                            .is_switched = true,
                            .is_started = true,
                            .borrowers = rows[i].borrowers};
        bk_machine_init(&m, BK_MOVE, 1);
        assert_int_equal(bk_machine_next(&m, &v), BK_NOTHING);
        v.now_ms += rows[i].wait_ms;
        assert_int_equal(bk_machine_next(&m, &v), BK_NOTHING);
        v.now_ms++;
        assert_int_equal(bk_machine_next(&m, &v), BK_CLEAN_SOURCE);
        assert_int_equal(m.fault, rows[i].fault);
    }
}

static void an_operation_that_ends_each_leader_is_given_up(void **state)
{
    (void)state;
    const enum blow blows[MOMENTS] = {
        [25] = LEADER_DIES, [50] = LEADER_DIES, [75] = LEADER_DIES, [100] = LEADER_DIES};
    assert_int_equal(simulate(BK_MOVE, blows, true).m.fault, BK_TOO_OFTEN);
}

static void a_finished_operation_fails_only_if_its_app_is_down(void **state)
{
    enum { S = BK_SETTLE_MS };
    static const struct {
        struct bk_app_facts facts;
        enum bk_readiness result;
    } rows[] = {
        /* wanted, running, healthy, unhealthy, has_check, has_failed, waited_ms,
         * has_closed_port */
        {{0, 0, 0, 0, true, true, S, false}, BK_READY},
        {{2, 1, 1, 0, true, true, 0, false}, BK_READY},
        {{1, 1, 0, 0, true, false, 10 * S, false}, BK_GETS_READY},
        {{1, 1, 0, 0, true, false, BK_PATIENCE_MS + 1, false}, BK_UNREADY},
        {{1, 1, 0, 1, true, false, S - 1, false}, BK_GETS_READY},
        {{1, 1, 0, 1, true, false, S, false}, BK_UNREADY},
        {{1, 1, 0, 0, false, false, 0, false}, BK_GETS_READY},
        {{1, 1, 0, 0, false, false, S, false}, BK_READY},
        {{1, 1, 0, 0, false, true, S, false}, BK_GETS_READY},
        {{1, 1, 0, 0, false, true, 4 * S, false}, BK_READY},
        {{1, 0, 0, 0, false, true, S, false}, BK_UNREADY},
        {{1, 0, 0, 0, false, false, S, false}, BK_GETS_READY},
        {{1, 1, 0, 0, false, false, 4 * S, true}, BK_GETS_READY},
        {{1, 1, 1, 0, true, false, 4 * S, true}, BK_GETS_READY},
        {{1, 1, 0, 0, false, false, BK_PORT_MS, true}, BK_UNREADY},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(bk_judge_readiness(&rows[i].facts), rows[i].result);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_part_dies_at_each_moment),
        cmocka_unit_test(several_parts_die),
        cmocka_unit_test(each_part_dies_on_the_way_back),
        cmocka_unit_test(a_move_waits_for_its_borrowers),
        cmocka_unit_test(a_finished_operation_fails_only_if_its_app_is_down),
        cmocka_unit_test(an_operation_that_ends_each_leader_is_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
