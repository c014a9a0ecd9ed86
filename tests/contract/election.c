/* The contract of election plugins (core/include/muster/kind/election.h), for one
 * instance and for a contest of two. main.c explains how to run the suite. */
#include <errno.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/buf.h>
#include <muster/kind/election.h>

#include "base/alloc.h"
#include "contract/contract_kit.h"
#include "contract/suites.h"

/* One candidate and the events that it has received. `heard` lists the events as text,
 * such as "elected,leader a,lost,". */
struct subject {
    const struct mu_election_ops *ops;
    /* In a contest: the other candidate, and this one's instance. */
    struct subject *rival;
    void *instance;
    bool has_led_beside_rival;
    struct mu_buf heard;
    uint64_t epoch, epoch_before;
    size_t elected, lost, leaders;
    bool is_leading;
    char leader[64];
    char members[64]; /* the ids in the last list, such as "a " */
    /* Flags for kit_run_until(). */
    bool was_elected, was_lost, knows_leader, knows_none;
    bool has_member, has_no_member;
    /* Called inside the events, or NULL. */
    void (*on_elected)(struct subject *s);
    void (*on_lost)(struct subject *s);
};

static void heard_elected(void *arg, uint64_t epoch)
{
    struct subject *s = arg;
    mu_buf_puts(&s->heard, "elected,");
    assert_false(s->is_leading); /* `lost` must come before the next `elected` */
    assert_true(epoch > s->epoch);
    s->has_led_beside_rival |= s->rival != NULL && s->rival->is_leading;
    s->epoch_before = s->epoch;
    s->epoch = epoch;
    s->is_leading = true;
    s->elected++;
    s->was_elected = true;
    if (s->on_elected != NULL) {
        s->on_elected(s);
    }
}

static void heard_lost(void *arg, const char *why)
{
    struct subject *s = arg;
    mu_buf_puts(&s->heard, "lost,");
    assert_true(s->is_leading);
    assert_non_null(why);
    s->is_leading = false;
    s->lost++;
    s->was_lost = true;
    if (s->on_lost != NULL) {
        s->on_lost(s);
    }
}

static void check_member(const struct mu_member *m)
{
    assert_string_equal(m->hostname, "host.example");
    assert_string_equal(m->ip, "127.1.2.3");
    assert_int_equal(m->port, 5050);
    assert_int_equal(m->app_port, 8080);
    assert_string_equal(m->version, "0.1");
}

static void heard_leader(void *arg, const struct mu_member *leader)
{
    struct subject *s = arg;
    const char *id = leader != NULL ? leader->id : "";
    mu_buf_printf(&s->heard, "leader %s,", id);
    /* The plugin only reports changes. */
    assert_true(s->leaders == 0 || strcmp(s->leader, id) != 0);
    s->leaders++;
    snprintf(s->leader, sizeof(s->leader), "%s", id);
    s->knows_leader = leader != NULL;
    s->knows_none = leader == NULL;
    if (leader != NULL) {
        check_member(leader);
    }
}

static void heard_members(void *arg, const struct mu_member *const *members, size_t count)
{
    struct subject *s = arg;
    s->members[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        size_t len = strlen(s->members);
        check_member(members[i]);
        snprintf(s->members + len, sizeof(s->members) - len, "%s ", members[i]->id);
    }
    s->has_member = count > 0;
    s->has_no_member = count == 0;
}

static const struct mu_election_events events = {heard_elected, heard_lost, heard_leader};

/* Stand for election. The plugin must copy the strings, because this function overwrites
 * them after the call. */
static int contend(struct subject *s, const char *id, struct mu_error *err)
{
    mu_auto_free char *text = mu_xstrdup(id);
    mu_auto_free char *hostname = mu_xstrdup("host.example");
    const struct mu_member self = {
        .struct_size = sizeof(self),
        .id = text,
        .hostname = hostname,
        .ip = "127.1.2.3",
        .port = 5050,
        .app_port = 8080,
        .version = "0.1",
    };
    int rc = s->ops->contend(kit.instance, &self, err);
    memset(text, 'x', strlen(text));
    memset(hostname, 'x', strlen(hostname));
    return rc;
}

static void contend_ok(struct subject *s, const char *id)
{
    struct mu_error err;
    if (contend(s, id, &err) < 0) {
        fail_msg("contend: %s", err.text);
    }
}

static void wait_elected(struct subject *s)
{
    s->was_elected = false;
    assert_true(kit_run_until(&kit, &s->was_elected));
}

static void withdraw(struct subject *s)
{
    bool done = false;
    s->ops->withdraw(kit.instance, kit_set_flag, &done);
    assert_false(done);
    assert_true(kit_run_until(&kit, &done));
    assert_false(s->is_leading);
}

static int setup(void **state)
{
    struct subject *s = MU_NEW(struct subject);
    s->ops = kit.plugin->ops;
    mu_buf_init(&s->heard, 4096);
    kit.wall_back_ms = 0;
    kit_host_open(&kit);
    kit_create(&kit);
    s->ops->listen(kit.instance, &events, s);
    kit_start(&kit);
    *state = s;
    return 0;
}

/* Direct the following calls to this candidate of a contest. */
static struct subject *as(struct subject *s)
{
    kit.instance = s->instance;
    return s;
}

static void stop_rival(struct subject *s)
{
    if (as(s->rival)->instance != NULL) {
        kit_destroy(&kit, true);
        s->rival->instance = NULL;
    }
    as(s);
}

static int teardown(void **state)
{
    struct subject *s = *state;
    if (s->rival != NULL) {
        stop_rival(s);
        mu_buf_release(&s->rival->heard);
        free(mu_steal(&s->rival));
    }
    kit_destroy(&kit, true);
    assert_false(s->is_leading); /* stop() gives up the leadership and reports `lost` */
    kit_host_close(&kit);
    mu_buf_release(&s->heard);
    free(s);
    return 0;
}

static void contender_is_elected_with_a_positive_epoch_after_contend_returns(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    assert_int_equal(s->elected, 0);
    wait_elected(s);
    assert_int_equal(s->elected, 1);
    assert_true(s->epoch > 0);
    kit_turn(&kit);
    assert_int_equal(s->elected, 1);
    assert_int_equal(s->leaders, 0); /* the test has not called detect() */
}

static void detect_reports_the_leader_and_reports_none_once_it_has_withdrawn(void **state)
{
    struct subject *s = *state;
    assert_int_equal(s->ops->detect(kit.instance, NULL), 0);
    assert_int_equal(s->leaders, 0);
    kit_turn(&kit);
    contend_ok(s, "a");
    assert_true(kit_run_until(&kit, &s->knows_leader));
    assert_string_equal(s->leader, "a");
    s->knows_none = false;
    withdraw(s);
    assert_true(kit_run_until(&kit, &s->knows_none));
}

static void detect_after_the_election_reports_the_current_leader(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    wait_elected(s);
    assert_int_equal(s->ops->detect(kit.instance, NULL), 0);
    assert_true(kit_run_until(&kit, &s->knows_leader));
    assert_string_equal(s->leader, "a");
}

static void second_detect_does_not_report_the_leader_again(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    assert_int_equal(s->ops->detect(kit.instance, NULL), 0);
    assert_true(kit_run_until(&kit, &s->knows_leader));
    size_t leaders = s->leaders;
    assert_int_equal(s->ops->detect(kit.instance, NULL), 0);
    kit_turn(&kit);
    assert_int_equal(s->leaders, leaders);
}

static void candidate_is_a_member_until_it_withdraws(void **state)
{
    struct subject *s = *state;
    if (!MU_HAS(struct mu_election_ops, s->ops, watch_members) ||
        s->ops->watch_members == NULL) {
        skip();
    }
    assert_int_equal(s->ops->watch_members(kit.instance, heard_members, s, NULL), 0);
    assert_false(s->has_member || s->has_no_member); /* never inline */
    contend_ok(s, "a");
    assert_true(kit_run_until(&kit, &s->has_member));
    assert_string_equal(s->members, "a ");
    assert_true(kit_run_until(&kit, &s->was_elected));
    s->has_no_member = false;
    withdraw(s);
    assert_true(kit_run_until(&kit, &s->has_no_member));
    /* When the same process stands for election again, the list contains its new id. */
    s->has_member = false;
    contend_ok(s, "b");
    assert_true(kit_run_until(&kit, &s->has_member));
    assert_string_equal(s->members, "b ");
}

static void leader_gets_the_lost_event_before_withdraw_is_answered(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    wait_elected(s);
    withdraw(s);
    assert_int_equal(s->lost, 1);
    kit_turn(&kit);
    assert_int_equal(s->elected, 1);
    assert_int_equal(s->lost, 1);
}

static void contender_that_withdraws_at_once_does_not_stay_leader(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    withdraw(s);
    kit_turn(&kit);
    /* The plugin may report `elected`, but then `lost` must follow. */
    assert_int_equal(s->elected, s->lost);
    assert_false(s->is_leading);
}

static void withdraw_without_candidacy_is_answered(void **state)
{
    struct subject *s = *state;
    withdraw(s);
    withdraw(s);
    assert_int_equal(s->lost, 0);
}

static void each_of_two_withdrawals_is_answered(void **state)
{
    struct subject *s = *state;
    bool first = false;
    bool second = false;
    contend_ok(s, "a");
    wait_elected(s);
    s->ops->withdraw(kit.instance, kit_set_flag, &first);
    s->ops->withdraw(kit.instance, kit_set_flag, &second);
    assert_true(kit_run_until(&kit, &first));
    assert_true(kit_run_until(&kit, &second));
    assert_int_equal(s->lost, 1);
}

static void every_leadership_has_a_higher_epoch(void **state)
{
    struct subject *s = *state;
    for (size_t i = 1; i <= 5; i++) {
        contend_ok(s, "a");
        wait_elected(s); /* heard_elected() compares the epochs */
        withdraw(s);
        assert_int_equal(s->elected, i);
        assert_int_equal(s->lost, i);
    }
}

static void second_candidacy_of_a_candidate_is_refused(void **state)
{
    struct subject *s = *state;
    struct mu_error err;
    contend_ok(s, "a");
    assert_true(contend(s, "b", &err) < 0);
    wait_elected(s);
    assert_true(contend(s, "b", &err) < 0);
    kit_turn(&kit);
    assert_int_equal(s->elected, 1);
}

static void contend_again_inside_lost(struct subject *s)
{
    s->on_lost = NULL;
    contend_ok(s, "b");
}

static void contend_inside_the_lost_callback_is_elected_with_the_new_id(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    assert_int_equal(s->ops->detect(kit.instance, NULL), 0);
    assert_true(kit_run_until(&kit, &s->knows_leader));
    s->on_lost = contend_again_inside_lost;
    bool done = false;
    s->ops->withdraw(kit.instance, kit_set_flag, &done);
    wait_elected(s);
    assert_true(done);
    kit_turn(&kit);
    assert_string_equal(s->leader, "b");
    assert_int_equal(s->elected, 2);
}

static bool withdrawn_inside;

static void withdraw_inside_elected(struct subject *s)
{
    s->on_elected = NULL;
    s->ops->withdraw(kit.instance, kit_set_flag, &withdrawn_inside);
    assert_false(withdrawn_inside);
}

static void leader_may_withdraw_inside_the_elected_callback(void **state)
{
    struct subject *s = *state;
    withdrawn_inside = false;
    s->on_elected = withdraw_inside_elected;
    contend_ok(s, "a");
    assert_true(kit_run_until(&kit, &withdrawn_inside));
    assert_int_equal(s->elected, 1);
    assert_int_equal(s->lost, 1);
}

static void later_instance_has_a_higher_epoch(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    wait_elected(s);
    uint64_t first = s->epoch;
    kit_destroy(&kit, true);
    assert_int_equal(s->lost, 1);
    /* Some plugins derive the epoch from the clock, so let 2 ms pass. A real process
     * takes longer than that to restart. */
    bool is_later = false;
    (void)kit.host->timer_start(kit.host, 2, kit_set_flag, &is_later);
    assert_true(kit_run_until(&kit, &is_later));
    kit_create(&kit);
    s->ops->listen(kit.instance, &events, s);
    kit_start(&kit);
    contend_ok(s, "b");
    wait_elected(s);
    assert_true(s->epoch > first);
}

static void epoch_grows_even_when_the_wall_clock_is_set_back(void **state)
{
    struct subject *s = *state;
    if (!kit.is_virtual) {
        skip();
    }
    contend_ok(s, "a");
    wait_elected(s);
    withdraw(s);
    kit.wall_back_ms = 3600 * 1000;
    contend_ok(s, "a");
    wait_elected(s);
    assert_true(s->epoch > s->epoch_before);
}

static void the_next_epoch_is_above_a_raised_one(void **state)
{
    struct subject *s = *state;
    struct mu_error err;
    if (!MU_HAS(struct mu_election_ops, s->ops, raise_epoch) ||
        s->ops->raise_epoch == NULL) {
        skip();
    }
    contend_ok(s, "a");
    wait_elected(s);
    uint64_t rival = s->epoch + (UINT64_C(1) << 40);
    assert_true(s->ops->raise_epoch(kit.instance, UINT64_MAX, &err) < 0);
    assert_int_equal(s->ops->raise_epoch(kit.instance, rival, &err), 0);
    /* Each store asks for its own epoch. The highest one counts, in any order. */
    rival += UINT64_C(1) << 40;
    assert_int_equal(s->ops->raise_epoch(kit.instance, rival, &err), 0);
    assert_int_equal(s->ops->raise_epoch(kit.instance, s->epoch + 1, &err), 0);
    withdraw(s);
    contend_ok(s, "a");
    wait_elected(s);
    assert_true(s->epoch > rival);
}

static void stop_answers_a_withdrawal_under_way(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    wait_elected(s);
    bool withdrawn = false;
    s->ops->withdraw(kit.instance, kit_set_flag, &withdrawn);
    kit_destroy(&kit, true);
    assert_true(withdrawn);
    assert_int_equal(s->lost, 1);
    kit_create(&kit); /* for teardown */
    s->ops->listen(kit.instance, &events, s);
    kit_start(&kit);
}

/* ---- a contest of two candidates ---- */

/* Start a second instance with the same flags. Both instances report the leader. */
static struct subject *add_rival(struct subject *s)
{
    /* An older plugin cannot say whether it is for several masters. */
    if (!MU_HAS(struct mu_plugin, kit.plugin, traits) ||
        (kit.plugin->traits & MU_TRAIT_ALONE) != 0) {
        skip();
    }
    s->instance = kit.instance;
    kit_create(&kit);
    s->rival = MU_NEW(struct subject);
    *s->rival = (struct subject){.ops = s->ops, .rival = s, .instance = kit.instance};
    mu_buf_init(&s->rival->heard, 4096);
    s->ops->listen(kit.instance, &events, s->rival);
    kit_start(&kit);
    assert_int_equal(s->ops->detect(s->instance, NULL), 0);
    assert_int_equal(s->ops->detect(s->rival->instance, NULL), 0);
    return s->rival;
}

static void refuse_two_leaders(const struct subject *s)
{
    if (s->has_led_beside_rival || s->rival->has_led_beside_rival) {
        fail_msg("%s", "Two candidates have led at once. An election for only one master "
                       "declares MU_TRAIT_ALONE.");
    }
}

static void wait_reported(struct subject *s, const char *id)
{
    while (strcmp(s->leader, id) != 0) {
        refuse_two_leaders(s);
        s->knows_leader = false;
        assert_true(kit_run_until(&kit, &s->knows_leader));
    }
}

/* Wait until s leads, and each running candidate says so. */
static void wait_leading(struct subject *s, const char *id)
{
    assert_true(kit_run_until(&kit, &s->is_leading));
    wait_reported(s, id);
    if (s->rival->instance != NULL) {
        wait_reported(s->rival, id);
    }
    kit_turn(&kit);
    refuse_two_leaders(s);
    assert_true(s->epoch > s->rival->epoch);
}

static void contest_elects_one_of_two_and_the_other_after_its_withdrawal(void **state)
{
    static const char *const ids[] = {"a", "b"};
    struct subject *both[] = {*state, add_rival(*state)};
    contend_ok(as(both[0]), ids[0]);
    contend_ok(as(both[1]), ids[1]);
    assert_true(kit_run_until(&kit, &both[0]->knows_leader));
    size_t winner = strcmp(both[0]->leader, ids[0]) == 0 ? 0 : 1;
    wait_leading(both[winner], ids[winner]);
    for (int i = 0; i < 3; i++) {
        size_t other = 1 - winner;
        withdraw(as(both[winner]));
        wait_leading(both[other], ids[other]);
        contend_ok(as(both[winner]), ids[winner]);
        winner = other;
    }
    assert_int_equal(both[0]->elected + both[1]->elected, 4);
}

static void contest_goes_to_the_standby_when_the_leader_stops(void **state)
{
    struct subject *standby = *state, *leader = add_rival(standby);
    contend_ok(as(leader), "a");
    wait_elected(leader);
    contend_ok(as(standby), "b");
    wait_leading(leader, "a");
    stop_rival(standby);
    wait_leading(standby, "b");
}

static void contest_keeps_its_leader_when_the_standby_leaves(void **state)
{
    struct subject *leader = *state, *standby = add_rival(leader);
    contend_ok(as(leader), "a");
    wait_elected(leader);
    contend_ok(as(standby), "b");
    wait_leading(leader, "a");
    withdraw(as(standby));
    wait_leading(leader, "a");
    assert_int_equal(leader->lost, 0);
    /* Nothing of the standby may be left that could win. */
    standby->knows_none = false;
    withdraw(as(leader));
    assert_true(kit_run_until(&kit, &standby->knows_none));
    assert_int_equal(standby->elected, 0);
}

int election_suite(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(contender_is_elected_with_a_positive_epoch_after_contend_returns),
        TEST(detect_reports_the_leader_and_reports_none_once_it_has_withdrawn),
        TEST(detect_after_the_election_reports_the_current_leader),
        TEST(second_detect_does_not_report_the_leader_again),
        TEST(candidate_is_a_member_until_it_withdraws),
        TEST(leader_gets_the_lost_event_before_withdraw_is_answered),
        TEST(contender_that_withdraws_at_once_does_not_stay_leader),
        TEST(withdraw_without_candidacy_is_answered),
        TEST(each_of_two_withdrawals_is_answered),
        TEST(every_leadership_has_a_higher_epoch),
        TEST(second_candidacy_of_a_candidate_is_refused),
        TEST(contend_inside_the_lost_callback_is_elected_with_the_new_id),
        TEST(leader_may_withdraw_inside_the_elected_callback),
        TEST(later_instance_has_a_higher_epoch),
        TEST(epoch_grows_even_when_the_wall_clock_is_set_back),
        TEST(the_next_epoch_is_above_a_raised_one),
        TEST(stop_answers_a_withdrawal_under_way),
        TEST(contest_elects_one_of_two_and_the_other_after_its_withdrawal),
        TEST(contest_goes_to_the_standby_when_the_leader_stops),
        TEST(contest_keeps_its_leader_when_the_standby_leaves),
    };
    return kit_run(&kit, tests, MU_COUNT_OF(tests));
}
