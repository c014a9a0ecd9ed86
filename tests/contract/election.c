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
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <muster/back_ends.h>
#include <muster/buf.h>
#include <muster/kind/election.h>

#include "base/alloc.h"
#include "contract/contract_kit.h"
#include "contract/report.h"
#include "contract/suites.h"

/* One candidate and the events that it has received. `heard` lists the events as text,
 * such as "elected,leader a,lost,". */
struct subject {
    const struct mu_election_ops *ops;
    const char *who; /* "A" or "B" */
    /* In a contest: the other candidate, and this one's instance. */
    struct subject *rival;
    void *instance;
    bool has_led_beside_rival;
    struct mu_buf heard;
    uint64_t epoch, epoch_before, elected_ms;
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

#define RULE_EPOCH                                                                       \
    "Each new leadership has a higher epoch than all earlier ones, on any master."
#define RULE_LOST "The plugin reports lost before another master can be elected."

static void heard_elected(void *arg, uint64_t epoch)
{
    struct subject *s = arg;
    mu_buf_puts(&s->heard, "elected,");
    trace("%s: event elected, epoch %" PRIu64, s->who, epoch);
    require_rule(!s->is_leading,
                 "The plugin never reports elected twice without lost in between.",
                 "%s leads already.", s->who);
    require_rule(epoch > s->epoch, RULE_EPOCH,
                 "The epoch %" PRIu64 " follows the epoch %" PRIu64 ".", epoch, s->epoch);
    s->has_led_beside_rival |= s->rival != NULL && s->rival->is_leading;
    s->epoch_before = s->epoch;
    s->epoch = epoch;
    s->elected_ms = kit.host->now_ms(kit.host);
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
    assert_non_null(why);
    trace("%s: event lost: %s", s->who, why);
    require_rule(s->is_leading, "Only a leader gets the event lost.", "%s does not lead.",
                 s->who);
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
    trace("%s: event leader: %s", s->who, leader != NULL ? id : "NULL");
    require_rule(s->leaders == 0 || strcmp(s->leader, id) != 0,
                 "The event leader reports only changes.",
                 "%s has got the same leader twice.", s->who);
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
    mu_auto_free char *ip = mu_xstrdup("127.1.2.3");
    mu_auto_free char *version = mu_xstrdup("0.1");
    const struct mu_member self = {
        .struct_size = sizeof(self),
        .id = text,
        .hostname = hostname,
        .ip = ip,
        .port = 5050,
        .app_port = 8080,
        .version = version,
    };
    size_t elected = s->elected;
    trace("%s: contend(id %s)", s->who, id);
    int rc = s->ops->contend(kit.instance, &self, err);
    require_later(s->elected != elected);
    memset(text, 'x', strlen(text));
    memset(hostname, 'x', strlen(hostname));
    memset(ip, 'x', strlen(ip));
    memset(version, 'x', strlen(version));
    return rc;
}

static void contend_ok(struct subject *s, const char *id)
{
    struct mu_error err;
    int rc = contend(s, id, &err);
    require(rc >= 0, "contend has returned %s.", status_text(rc, err.text));
}

static void detect(struct subject *s, void *instance)
{
    struct mu_error err;
    trace("%s: detect()", s->who);
    int rc = s->ops->detect(instance, &err);
    require(rc >= 0, "detect has returned %s.", status_text(rc, err.text));
}

static void ask_withdraw(struct subject *s, bool *done)
{
    trace("%s: withdraw()", s->who);
    s->ops->withdraw(kit.instance, kit_set_flag, done);
    require_later(*done);
}

static void wait_elected(struct subject *s)
{
    s->was_elected = false;
    kit_await(&kit, &s->was_elected, "the event elected");
}

static void withdraw(struct subject *s)
{
    bool done = false;
    ask_withdraw(s, &done);
    kit_await(&kit, &done, "the callback of withdraw");
    require_rule(!s->is_leading,
                 "A leader that withdraws gets the event lost before the callback.",
                 "%s still leads.", s->who);
}

static int setup(void **state)
{
    struct subject *s = MU_NEW(struct subject);
    s->ops = kit.plugin->ops;
    s->who = "A";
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
    require_rule(!s->is_leading, "stop gives up the leadership, and reports lost.",
                 "%s has got no such event.", s->who);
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
    detect(s, kit.instance);
    assert_int_equal(s->leaders, 0);
    kit_turn(&kit);
    contend_ok(s, "a");
    kit_await(&kit, &s->knows_leader, "the event leader");
    assert_string_equal(s->leader, "a");
    s->knows_none = false;
    withdraw(s);
    kit_await(&kit, &s->knows_none, "the event leader with NULL");
}

static void detect_after_the_election_reports_the_current_leader(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    wait_elected(s);
    detect(s, kit.instance);
    kit_await(&kit, &s->knows_leader, "the event leader");
    assert_string_equal(s->leader, "a");
}

static void second_detect_does_not_report_the_leader_again(void **state)
{
    struct subject *s = *state;
    contend_ok(s, "a");
    detect(s, kit.instance);
    kit_await(&kit, &s->knows_leader, "the event leader");
    size_t leaders = s->leaders;
    detect(s, kit.instance);
    kit_turn(&kit);
    assert_int_equal(s->leaders, leaders);
}

static void candidate_is_a_member_until_it_withdraws(void **state)
{
    struct subject *s = *state;
    if (s->ops->watch_members == NULL) {
        report_unclaimed("the list of masters (the plugin has no watch_members)");
    }
    assert_int_equal(s->ops->watch_members(kit.instance, heard_members, s, NULL), 0);
    require_later(s->has_member || s->has_no_member);
    contend_ok(s, "a");
    await(s->has_member);
    assert_string_equal(s->members, "a ");
    kit_await(&kit, &s->was_elected, "the event elected");
    s->has_no_member = false;
    withdraw(s);
    await(s->has_no_member);
    /* When the same process stands for election again, the list contains its new id. */
    s->has_member = false;
    contend_ok(s, "b");
    await(s->has_member);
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
    ask_withdraw(s, &first);
    ask_withdraw(s, &second);
    kit_await(&kit, &first, "the callback of withdraw");
    kit_await(&kit, &second, "the callback of withdraw");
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
    detect(s, kit.instance);
    kit_await(&kit, &s->knows_leader, "the event leader");
    s->on_lost = contend_again_inside_lost;
    bool done = false;
    ask_withdraw(s, &done);
    wait_elected(s);
    assert_true(done);
    kit_turn(&kit);
    assert_string_equal(s->leader, "b");
    assert_int_equal(s->elected, 2);
}

static void contend_directly_after_withdraw_is_refused_or_elected(void **state)
{
    struct subject *s = *state;
    struct mu_error err;
    bool done = false;
    contend_ok(s, "a");
    wait_elected(s);
    ask_withdraw(s, &done);
    if (contend(s, "b", &err) >= 0) {
        wait_elected(s);
    }
    kit_await(&kit, &done, "the callback of withdraw");
}

static void candidate_that_withdraws_early_is_not_elected_later(void **state)
{
    struct subject *s = *state;
    /* The delays meet the steps of a candidacy on a fast server and on a slow one. */
    for (uint64_t delay_ms = 0; delay_ms < 100; delay_ms += 1 + delay_ms / 6) {
        contend_ok(s, "a");
        kit_sleep(&kit, delay_ms);
        size_t elected = s->elected;
        withdraw(s);
        require(s->elected == elected, "A has got elected after its call of withdraw.");
    }
}

static bool withdrawn_inside;

static void withdraw_inside_elected(struct subject *s)
{
    s->on_elected = NULL;
    ask_withdraw(s, &withdrawn_inside);
}

static void leader_may_withdraw_inside_the_elected_callback(void **state)
{
    struct subject *s = *state;
    withdrawn_inside = false;
    s->on_elected = withdraw_inside_elected;
    contend_ok(s, "a");
    kit_await(&kit, &withdrawn_inside, "the callback of withdraw");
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
    await(is_later);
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
    if (s->ops->raise_epoch == NULL) {
        report_unclaimed("raised epochs (the plugin has no raise_epoch)");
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
    ask_withdraw(s, &withdrawn);
    kit_destroy(&kit, true);
    assert_true(withdrawn);
    assert_int_equal(s->lost, 1);
    kit_create(&kit); /* for teardown */
    s->ops->listen(kit.instance, &events, s);
    kit_start(&kit);
}

/* ---- a contest of two candidates ---- */

static void need_several_masters(void)
{
    if ((kit.plugin->traits & MU_TRAIT_ALONE) != 0) {
        report_unclaimed(GAP_RIVALS);
    }
}

/* Start a second instance with the same flags. Both instances report the leader. */
static struct subject *add_rival(struct subject *s)
{
    need_several_masters();
    trace("B is a second instance with the same flags, as on another master");
    s->instance = kit.instance;
    kit_create(&kit);
    s->rival = MU_NEW(struct subject);
    *s->rival =
        (struct subject){.ops = s->ops, .who = "B", .rival = s, .instance = kit.instance};
    mu_buf_init(&s->rival->heard, 4096);
    s->ops->listen(kit.instance, &events, s->rival);
    kit_start(&kit);
    detect(s, s->instance);
    detect(s->rival, s->rival->instance);
    return s->rival;
}

static void refuse_two_leaders(const struct subject *s)
{
    if (s->has_led_beside_rival || s->rival->has_led_beside_rival) {
        report_failure(RULE_LOST,
                       "Two candidates have led at once. An election for only one master "
                       "declares MU_TRAIT_ALONE.");
    }
}

static void wait_reported(struct subject *s, const char *id)
{
    while (strcmp(s->leader, id) != 0) {
        refuse_two_leaders(s);
        s->knows_leader = false;
        kit_await(&kit, &s->knows_leader, "the event leader");
    }
}

/* Wait until s leads, and each running candidate says so. */
static void wait_leading(struct subject *s, const char *id)
{
    kit_await(&kit, &s->is_leading, "the event elected");
    wait_reported(s, id);
    if (s->rival->instance != NULL) {
        wait_reported(s->rival, id);
    }
    kit_turn(&kit);
    refuse_two_leaders(s);
    require_rule(s->epoch > s->rival->epoch, RULE_EPOCH,
                 "%s leads with the epoch %" PRIu64 ", after %" PRIu64 ".", s->who,
                 s->epoch, s->rival->epoch);
}

static void contest_elects_one_of_two_and_the_other_after_its_withdrawal(void **state)
{
    static const char *const ids[] = {"a", "b"};
    struct subject *both[] = {*state, add_rival(*state)};
    contend_ok(as(both[0]), ids[0]);
    contend_ok(as(both[1]), ids[1]);
    kit_await(&kit, &both[0]->knows_leader, "the event leader");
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
    /* The standby may learn of the leader before its first attempt to lead. */
    enum { STANDING_MS = 3000 };
    bool has_won = kit_run_for(&kit, &standby->is_leading, STANDING_MS);
    refuse_two_leaders(leader);
    require_rule(!has_won, "A standby does not disturb a leader whose lease runs.",
                 "%s was elected although %s had not withdrawn.", standby->who,
                 leader->who);
    withdraw(as(standby));
    wait_leading(leader, "a");
    assert_int_equal(leader->lost, 0);
    /* Nothing of the standby may be left that could win. */
    standby->knows_none = false;
    withdraw(as(leader));
    kit_await(&kit, &standby->knows_none, "the event leader with NULL");
    assert_int_equal(standby->elected, 0);
}

/* ---- the end of a lease ---- */

static bool has_lease(const struct subject *s)
{
    return s->ops->lease_ms != NULL;
}

/* As the core sees it: without lease_ms, a leadership has no time limit. */
static uint64_t lease_end_ms(const struct subject *s, void *instance)
{
    return has_lease(s) ? s->ops->lease_ms(instance) : UINT64_MAX;
}

/* A stall of the machine may end a lease too. So the tests of leases try several times.
 */
enum { LEASE_TRIES = 3 };

static uint64_t lease_left_ms(const struct subject *s, void *instance)
{
    uint64_t now_ms = kit.host->now_ms(kit.host), end_ms = lease_end_ms(s, instance);
    uint64_t left_ms = end_ms > now_ms ? end_ms - now_ms : 0;
    return left_ms < kit.lease_ms ? left_ms : kit.lease_ms;
}

static void need_lease(const struct subject *s)
{
    if (!has_lease(s)) {
        report_unclaimed("leases (the plugin has no lease_ms)");
    }
}

static void leader_renews_its_lease(void **state)
{
    struct subject *s = *state;
    need_several_masters();
    need_lease(s);
    contend_ok(s, "a");
    for (int i = 0; i < LEASE_TRIES; i++) {
        (void)kit_run_for(&kit, &s->is_leading, kit.lease_ms);
        kit_await(&kit, &s->is_leading, "the event elected");
        s->was_lost = false;
        /* The server ends a lease somewhat later than the plugin does. */
        if (!kit_run_for(&kit, &s->was_lost, lease_left_ms(s, kit.instance) * 3 / 2) &&
            lease_left_ms(s, kit.instance) > 0) {
            return;
        }
    }
    fail_msg("The only candidate has lost its lease %d times.", LEASE_TRIES);
}

static void successor_of_a_leader_that_withdraws_does_not_wait_for_the_lease(void **state)
{
    struct subject *leader = *state, *standby = add_rival(leader);
    need_lease(leader);
    contend_ok(as(leader), "a");
    for (int i = 0; i < LEASE_TRIES; i++) {
        kit_await(&kit, &leader->is_leading, "the event elected");
        contend_ok(as(standby), i % 2 == 0 ? "b" : "a");
        uint64_t end_ms = lease_end_ms(leader, leader->instance);
        withdraw(as(leader));
        kit_await(&kit, &standby->is_leading, "the event elected");
        if (standby->elected_ms < end_ms) {
            return;
        }
        leader = standby;
        standby = leader->rival;
    }
    fail_msg("%d times, the standby was elected only after the lease.", LEASE_TRIES);
}

/* Lead, and freeze. Send the epoch, and the end of the lease before and after that. */
_Noreturn static void be_frozen_leader(int fd)
{
    void *state;
    (void)setup(&state);
    struct subject *s = state;
    s->who = "B";
    trace("B is a second process with the same flags");
    contend_ok(s, "b");
    wait_elected(s);
    uint64_t end_ms = lease_end_ms(s, kit.instance);
    require_rule(end_ms > kit.host->now_ms(kit.host),
                 "lease_ms returns the time at which the lease ends, on the clock of "
                 "host->now_ms.",
                 "The new leader's lease has ended already: lease_ms is %" PRIu64 ".",
                 end_ms);
    trace("B is frozen with SIGSTOP");
    helper_send(fd, s->epoch);
    helper_send(fd, end_ms);
    (void)alarm(0);
    (void)raise(SIGSTOP);
    helper_send(fd, lease_end_ms(s, kit.instance));
    _exit(0);
}

static void frozen_leader_has_no_lease_when_another_is_elected(void **state)
{
    int fd;
    need_several_masters();
    if (kit.is_virtual) {
        report_skip("a frozen leader (leave out 'virtual')");
    }
    pid_t pid = helper_start(&fd);
    if (pid == 0) {
        be_frozen_leader(fd);
    }
    uint64_t epoch = helper_receive(fd);
    uint64_t end_ms = helper_receive(fd);
    (void)setup(state);
    struct subject *s = *state;
    contend_ok(s, "a");
    if (!kit_run_for(&kit, &s->is_leading, kit.lease_ms)) {
        report_skip("a frozen leader (no other master was elected; if the lease is "
                    "longer than 30 s, set lease=)");
    }
    uint64_t elected_ms = kit.host->now_ms(kit.host);
    require(has_lease(s), "A was elected while B was frozen. The plugin has no lease_ms, "
                          "so B would act as the leader when it runs again.");
    /* The core asks for the lease first, before any timer of the plugin has run. */
    siginfo_t stopped;
    assert_int_equal(waitid(P_PID, (id_t)pid, &stopped, WSTOPPED | WEXITED | WNOWAIT), 0);
    (void)kill(pid, SIGCONT);
    uint64_t after_ms = helper_receive(fd);
    end_ms = after_ms > end_ms ? after_ms : end_ms;
    require(end_ms <= elected_ms,
            "A was elected %" PRIu64 " ms before the end of B's lease.",
            end_ms - elected_ms);
    require_rule(s->epoch > epoch, RULE_EPOCH,
                 "A leads with the epoch %" PRIu64 ", after %" PRIu64 ".", s->epoch,
                 epoch);
    (void)teardown(state);
    (void)helper_kill(pid, fd, 0);
}

/* If the plugin offers the interface, its explanation ends with the trouble. */
static void await_no_trouble(void)
{
    for (const struct mu_interface *i = kit.plugin->interfaces;
         i != NULL && i->name != NULL; i++) {
        const struct mu_election_trouble_calls *calls = i->table;
        uint64_t end_ms = kit.host->now_ms(kit.host) + kit.limit_ms;
        while (strcmp(i->name, MU_ELECTION_TROUBLE_INTERFACE) == 0) {
            MU_AUTO_BUF(text, 4096);
            calls->explain(kit.instance, &text);
            if (text.len == 0) {
                return;
            }
            require_rule(kit.host->now_ms(kit.host) < end_ms,
                         "explain appends nothing while a master can be elected.",
                         "A leads, but explain says: %s", mu_buf_str(&text));
            kit_sleep(&kit, 100);
        }
    }
}

static void leader_without_its_server_reports_lost_and_leads_again_later(void **state)
{
    enum { LATE_MS = 1000 }; /* the core waits so long for `lost` after the lease */
    struct subject *s = *state;
    need_several_masters();
    if (kit.pause == NULL) {
        report_skip("a leader that loses its server (add pause= and resume=)");
    }
    detect(s, kit.instance);
    contend_ok(s, "a");
    wait_elected(s);
    kit_await(&kit, &s->knows_leader, "the event leader");
    server_pause();
    uint64_t now_ms = kit.host->now_ms(kit.host);
    uint64_t end_ms = lease_end_ms(s, kit.instance);
    uint64_t wait_ms = end_ms > now_ms ? end_ms - now_ms : 0;
    wait_ms = (wait_ms < kit.lease_ms ? wait_ms : kit.lease_ms) + LATE_MS;
    if (!kit_run_for(&kit, &s->was_lost, wait_ms)) {
        kit_turn(&kit); /* on a busy host, the plugin's timer may be due by now */
        require(s->was_lost,
                "The server has been paused for %" PRIu64
                " ms, and %s, but A has not got the event lost.",
                wait_ms,
                end_ms < now_ms + wait_ms ? "the lease has ended"
                                          : "the test waits no longer (see lease=)");
    }
    require_rule(!has_lease(s) ||
                     lease_end_ms(s, kit.instance) <= kit.host->now_ms(kit.host),
                 "lease_ms returns 0 if this master does not lead.",
                 "It returns a time in the future.");
    report_rule(
        "After the event lost, the event leader does not go on naming this master.");
    kit_await(&kit, &s->knows_none, "the event leader with NULL");
    server_resume();
    report_rule("A master stays a candidate until it withdraws, so it is elected again "
                "when the server is back.");
    if (!kit_run_for(&kit, &s->is_leading, kit.lease_ms)) {
        kit_await(&kit, &s->is_leading, "the event elected");
    }
    await_no_trouble();
}

void election_suite(void)
{
#define TEST(name, rule) TEST_WITH(name, rule, setup, teardown)
    const struct contract_test tests[] = {
        TEST(contender_is_elected_with_a_positive_epoch_after_contend_returns,
             "The only candidate is elected once, with an epoch above 0. The event "
             "leader comes only after detect."),
        TEST(detect_reports_the_leader_and_reports_none_once_it_has_withdrawn,
             "After detect, the event leader names the leader, and has NULL when nobody "
             "leads. The plugin copies the strings that contend gets."),
        TEST(detect_after_the_election_reports_the_current_leader,
             "detect also reports a leader that was elected before the call."),
        TEST(second_detect_does_not_report_the_leader_again,
             "The event leader reports only changes."),
        TEST(candidate_is_a_member_until_it_withdraws,
             "watch_members reports a master from contend until its withdrawal."),
        TEST(leader_gets_the_lost_event_before_withdraw_is_answered,
             "A leader that withdraws gets the event lost once, before the callback. No "
             "event elected follows."),
        TEST(contender_that_withdraws_at_once_does_not_stay_leader,
             "No event elected follows the callback of withdraw."),
        TEST(withdraw_without_candidacy_is_answered,
             "withdraw calls its callback also if this master is no candidate."),
        TEST(each_of_two_withdrawals_is_answered,
             "Each call of withdraw gets its callback, also while another one is "
             "pending."),
        TEST(every_leadership_has_a_higher_epoch,
             "Each new leadership has a higher epoch than all earlier ones."),
        TEST(second_candidacy_of_a_candidate_is_refused,
             "contend returns an error while this master is a candidate already."),
        TEST(contend_inside_the_lost_callback_is_elected_with_the_new_id,
             "The core may call contend inside the event lost. The earlier withdrawal "
             "does not end the new candidacy."),
        TEST(contend_directly_after_withdraw_is_refused_or_elected,
             "A withdrawal does not end a candidacy that the plugin accepts after it."),
        TEST(candidate_that_withdraws_early_is_not_elected_later,
             "No event elected follows a call of withdraw."),
        TEST(leader_may_withdraw_inside_the_elected_callback,
             "The core may call withdraw inside the event elected."),
        TEST(later_instance_has_a_higher_epoch,
             "Epochs also grow over a restart. stop reports lost."),
        TEST(epoch_grows_even_when_the_wall_clock_is_set_back,
             "Epochs grow although the wall clock is set back."),
        TEST(the_next_epoch_is_above_a_raised_one,
             "After raise_epoch, all later epochs are above the highest one given. "
             "UINT64_MAX is refused."),
        TEST(stop_answers_a_withdrawal_under_way,
             "After stop, the plugin has no callback left, so it answers a pending "
             "withdraw first."),
        TEST(contest_elects_one_of_two_and_the_other_after_its_withdrawal,
             "One of two candidates leads, and both report it. When it withdraws, the "
             "other one is elected."),
        TEST(contest_goes_to_the_standby_when_the_leader_stops,
             "When the leader's plugin stops, the other candidate is elected."),
        TEST(contest_keeps_its_leader_when_the_standby_leaves,
             "A standby that withdraws does not disturb the leader, and is not elected "
             "later."),
        TEST(successor_of_a_leader_that_withdraws_does_not_wait_for_the_lease,
             "withdraw gives the leadership up on the server too, so that another master "
             "can lead at once."),
        TEST(leader_renews_its_lease,
             "A leader stays the leader as long as it reaches its server."),
        TEST_WITH(frozen_leader_has_no_lease_when_another_is_elected,
                  "Until the time that lease_ms returns, no other master is elected. A "
                  "frozen process cannot report lost, so it needs lease_ms.",
                  NULL, NULL),
        TEST(leader_without_its_server_reports_lost_and_leads_again_later,
             "A leader that cannot reach its server reports lost when its lease ends, "
             "because the server may elect another master."),
    };
    runner_run(tests, MU_COUNT_OF(tests));
}
