/* Watchers of tasks (<muster/traffic.h>): what they hear, and the kills that they hold.
 */
#include "master_kit.h"

#include "domain/app/verdict.h"
#include "domain/task.h"

#define FW OLD_MASTER_ID "-0000"
#define S0 OLD_MASTER_ID "-S0"

struct listener {
    struct mu_task_watcher w;
    char heard[1024];
    bool holds;
};

/* A new leader, to which agent S0 has returned with the tasks of a connected framework.
 */
static struct world {
    struct kit k;
    struct listener a, b;
    struct watchers all;
    uint64_t agent, framework;
} x;

static void hear(struct listener *l, const char *what, const char *how, const char *ip)
{
    size_t len = strlen(l->heard);
    (void)snprintf(l->heard + len, sizeof(l->heard) - len, "%s%s%s;", what, how, ip);
}

static void on_leading(void *arg, bool is_leading)
{
    hear(arg, is_leading ? "leads" : "follows", "", "");
}

static void on_agent(void *arg, const char *id)
{
    assert_string_equal(id, S0);
    hear(arg, "agent", "", "");
}

static void on_framework(void *arg, const char *id)
{
    assert_string_equal(id, FW);
    hear(arg, "framework", "", "");
}

static bool on_task(void *arg, const struct mu_task_event *ev)
{
    static const char *const names[] = {" unknown", " fit", " unfit", " doomed",
                                        " ended"};
    struct listener *l = arg;
    hear(l, ev->info->id.s, names[ev->fitness], ev->ip);
    return l->holds;
}

#define HEARD(text) (assert_string_equal(x.a.heard, text), x.a.heard[0] = '\0')

static void configure(struct master_config *cfg)
{
    cfg->watchers = &x.all;
    cfg->max_agent_ping_timeouts = 100; /* the agent answers no pings */
}

enum shape { PLAIN, CHECKED, GROUP, CUSTOM };

/* The agent reports t1 and t2 in this state. */
static void agent_returns(enum shape shape, uint32_t state)
{
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    msg.agent->abilities = MU_CAN_CHECK | MU_CAN_GROUP | MU_CAN_EXECUTE;
    for (size_t i = 0; i < 2; i++) {
        add_record(&msg, FW, i == 0 ? "t1" : "t2", state);
        struct mu_task_info *t = (struct mu_task_info *)(uintptr_t)msg.records[i].info;
        if (shape == CHECKED) {
            mu_checks_add(&t->checks)->purpose = MU_CHECK_HEALTH;
        } else if (shape != PLAIN) {
            struct mu_executor_info *e = mu_executor_info_create();
            e->type = shape == GROUP ? MU_EXECUTOR_GROUP : MU_EXECUTOR_CUSTOM;
            e->framework_id = t->framework_id;
            (void)snprintf(e->id.s, sizeof(e->id.s), "e1");
            (void)snprintf(t->group.s, sizeof(t->group.s), "g1");
            t->executor = e;
            mu_msg_add_executor(&msg, e);
        }
    }
    x.agent = kit_link(&x.k);
    kit_message(&x.k, x.agent, &msg);
}

static void lead(uint64_t epoch)
{
    kit_elect(&x.k, epoch);
    kit_entry(&x.k, S0, MASTER_AGENT_ADMITTED);
    kit_recovered(&x.k, 0);
}

static void subscribe(bool is_own)
{
    struct mu_framework_info info = framework_info(FW, "fw");
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    (void)mu_msg_set_framework(&msg, &info);
    x.framework = kit_link(&x.k);
    kit_step(&x.k, &(struct master_event){.type = MASTER_EV_MESSAGE,
                                          .link = x.framework,
                                          .msg = &msg,
                                          .is_own = is_own});
    mu_msg_release(&msg);
    mu_framework_info_release(&info);
}

static void create(void)
{
    x = (struct world){.all = {{&x.a.w, &x.b.w}, 2}};
    x.a.w = (struct mu_task_watcher){sizeof(x.a.w), &x.a,         on_leading,
                                     on_agent,      on_framework, on_task};
    x.b.w = (struct mu_task_watcher){
        .struct_size = sizeof(x.b.w), .arg = &x.b, .task = on_task};
    x.a.holds = true;
    kit_create(&x.k, configure);
    lead(1);
}

static void begin(enum shape shape)
{
    create();
    agent_returns(shape, MU_TASK_RUNNING);
    subscribe(false);
    kit_forget(&x.k);
    x.a.heard[0] = x.b.heard[0] = '\0';
}

static int end(void **state)
{
    (void)state;
    kit_destroy(&x.k);
    return 0;
}

static void ask_kill(const char *task)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_KILL);
    (void)snprintf(msg.task_id.s, sizeof(msg.task_id.s), "%s", task);
    kit_message(&x.k, x.framework, &msg);
}

static void hold(struct listener *l, const char *task, const char *phrase)
{
    master_hold_kill(x.k.m, &l->w, FW, task, phrase);
}

/* The kills that the agent has got after this time. */
static size_t kills_after(uint64_t ms)
{
    kit_wait(&x.k, ms);
    return kit_count(&x.k, x.agent, MU_MSG_KILL_TASK);
}

/* health: 0 none, 1 a good result, 2 a bad one, 3 `healthy`, 4 not `healthy`. */
static void report(const char *uuid, int health, const char *ip)
{
    struct mu_task_status s = {.task_id = {"t1"},
                               .framework_id = {FW},
                               .state = MU_TASK_RUNNING,
                               .has_healthy = health > 2,
                               .healthy = health == 3};
    (void)snprintf(s.uuid.s, sizeof(s.uuid.s), "%s", uuid);
    (void)snprintf(s.ip, sizeof(s.ip), "%s", ip);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&msg, &s);
    if (health == 1 || health == 2) {
        *mu_check_results_add(&msg.results) =
            (struct mu_check_result){.is_known = true, .is_good = health == 1};
    }
    kit_message(&x.k, x.agent, &msg);
}

static void drain(int64_t grace_ms)
{
    struct mu_order o = {.type = MU_ORDER_DRAIN,
                         .agent_id = {S0},
                         .has_grace = grace_ms >= 0,
                         .grace_ms = (uint64_t)grace_ms};
    assert_int_equal(kit_order(&x.k, &o), 0);
}

/* ---- fitness ---- */

static void checks_and_statuses_decide_the_fitness(void **state)
{
    (void)state;
    /* Checks: Health, Readiness, General. Results: + good, - bad, ? none yet. */
    static const bool yes = true, no = false;
    static const struct {
        const char *checks, *results;
        const bool *said;
        enum mu_fitness want;
    } rows[] = {
        {"", "", NULL, MU_FIT},
        {"G", "-", NULL, MU_FIT},
        {"G", "", NULL, MU_FIT},
        {"H", "+", NULL, MU_FIT},
        {"H", "-", NULL, MU_UNFIT},
        {"H", "?", NULL, MU_FITNESS_UNKNOWN},
        {"H", "", NULL, MU_FITNESS_UNKNOWN},
        {"HH", "+?", NULL, MU_FITNESS_UNKNOWN},
        {"HH", "?-", NULL, MU_UNFIT},
        {"R", "+", NULL, MU_FIT},
        {"R", "-", NULL, MU_UNFIT},
        {"R", "?", NULL, MU_FITNESS_UNKNOWN},
        {"R", "", NULL, MU_FITNESS_UNKNOWN},
        {"HR", "++", NULL, MU_FIT},
        {"HR", "+-", &yes, MU_UNFIT},
        {"HR", "-?", NULL, MU_UNFIT},
        {"HR", "+?", &yes, MU_FITNESS_UNKNOWN},
        {"H", "?", &yes, MU_FIT},
        {"H", "?", &no, MU_UNFIT},
        {"", "", &no, MU_UNFIT},
        {"H", "+", &no, MU_FIT},
        {"", "-", &no, MU_UNFIT},
        {"H", "--", &yes, MU_FIT},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_checks checks = {0};
        struct mu_check_results results = {0};
        for (const char *c = rows[i].checks; *c != '\0'; c++) {
            mu_checks_add(&checks)->purpose = *c == 'H'   ? MU_CHECK_HEALTH
                                              : *c == 'R' ? MU_CHECK_READINESS
                                                          : MU_CHECK_GENERAL;
        }
        for (const char *c = rows[i].results; *c != '\0'; c++) {
            *mu_check_results_add(&results) =
                (struct mu_check_result){.is_known = *c != '?', .is_good = *c == '+'};
        }
        if (verdict_fitness(&checks, &results, rows[i].said) != rows[i].want) {
            fail_msg("row %zu: %s %s", i, rows[i].checks, rows[i].results);
        }
        mu_checks_release(&checks);
        mu_check_results_release(&results);
    }
}

static void a_new_leader_tells_the_tasks_before_their_agent(void **state)
{
    (void)state;
    create();
    agent_returns(CHECKED, MU_TASK_RUNNING);
    HEARD("leads;framework;t1 unknown;t2 unknown;agent;");
    kit_lost(&x.k);
    HEARD("follows;");
}

static void only_changes_of_fitness_and_address_are_told(void **state)
{
    (void)state;
    begin(CHECKED);
    report("", 1, "");
    report("u1", 1, "10.0.1.1"); /* that of the agent */
    report("u2", 1, "172.16.0.5");
    report("", 2, "");
    report("", 2, "");
    kit_update(&x.k, x.agent, FW, "t1", MU_TASK_FAILED, "u3");
    kit_ack(&x.k, x.framework, S0, "t1", "u3");
    HEARD("t1 fit;t1 fit172.16.0.5;t1 unfit172.16.0.5;t1 ended172.16.0.5;");
}

static void a_custom_executor_says_whether_its_task_is_fit(void **state)
{
    (void)state;
    begin(CUSTOM);
    report("u1", 4, "");
    report("u2", 3, "");
    HEARD("t1 unfit;t1 fit;");
}

static void tasks_are_unfit_only_while_their_agent_is_unreachable(void **state)
{
    (void)state;
    begin(PLAIN);
    kit_close(&x.k, x.agent);
    agent_returns(PLAIN, MU_TASK_RUNNING);
    HEARD("agent;agent;");
    kit_close(&x.k, x.agent);
    kit_wait(&x.k, 1500000);
    HEARD("agent;agent;t1 unfit;t2 unfit;");
    ask_kill("t2");
    hold(&x.a, "t2", NULL);
    kit_wait(&x.k, 0);
    agent_returns(PLAIN, MU_TASK_RUNNING);
    HEARD("t2 doomed;t1 fit;agent;");
    assert_int_equal(kills_after(0), 1);
}

static void a_watcher_without_interest_costs_nothing_until_its_replay(void **state)
{
    (void)state;
    begin(PLAIN);
    x.a.w.task = x.b.w.task = NULL;
    ask_kill("t1");
    assert_int_equal(kit_count(&x.k, x.agent, MU_MSG_KILL_TASK),
                     1); /* in the same step */
    x.a.w.task = on_task;
    struct mu_report_place place = {{"an agent that has gone"}, 99};
    assert_true(master_watch_replay(x.k.m, &x.a.w, 1, &place));
    assert_false(master_watch_replay(x.k.m, &x.a.w, 1, &place));
    ask_kill("t1");
    HEARD("t1 doomed;t2 fit;");
    assert_int_equal(kills_after(0), 2);
}

/* ---- holds ---- */

static void a_kill_that_nobody_holds_goes_at_once(void **state)
{
    (void)state;
    begin(PLAIN);
    x.a.holds = false;
    ask_kill("t1");
    assert_int_equal(kills_after(0), 1);
    assert_int_equal((int)kit_metric(&x.k, "master/kills_held"), 0);
}

static void a_kill_waits_for_every_watcher_however_often_it_is_asked(void **state)
{
    (void)state;
    begin(PLAIN);
    x.b.holds = true;
    ask_kill("t1");
    assert_int_equal(kills_after(1000), 0);
    ask_kill("t1");
    hold(&x.a, "t1", NULL);
    hold(&x.a, "t1", "a hold that has ended");
    hold(&x.a, "t2", "a task without a kill");
    kit_close(&x.k, x.agent);
    agent_returns(PLAIN, MU_TASK_RUNNING);
    assert_int_equal(kills_after(1000), 0);
    assert_int_equal((int)kit_metric(&x.k, "master/kills_waiting"), 1);
    hold(&x.b, "t1", NULL);
    assert_int_equal(kills_after(0), 1);
    ask_kill("t1");
    assert_int_equal(kills_after(0), 2);
    HEARD("t1 doomed;agent;agent;");
    assert_int_equal((int)kit_metric(&x.k, "master/kills_waiting"), 0);
    assert_int_equal((int)kit_metric(&x.k, "master/kills_held"), 1);
    assert_null(
        kit_status(&x.k, x.framework, "t1")); /* other frameworks are told nothing */
}

static void a_kill_that_is_let_go_waits_for_its_agent(void **state)
{
    (void)state;
    begin(PLAIN);
    ask_kill("t1");
    kit_close(&x.k, x.agent);
    hold(&x.a, "t1", NULL);
    assert_int_equal(kills_after(10), 0);
    agent_returns(PLAIN, MU_TASK_RUNNING);
    assert_int_equal(kills_after(0), 1);
}

static void the_master_limits_a_hold(void **state)
{
    (void)state;
    begin(PLAIN);
    ask_kill("t1");
    assert_int_equal(kills_after(MU_KILL_HOLD_MAX_MS - 1), 0);
    hold(&x.a, "t1", "more");
    assert_int_equal(kills_after(1), 1);
}

static void a_drain_names_the_hold_and_its_grace_period_limits_it(void **state)
{
    (void)state;
    begin(PLAIN);
    drain(5000);
    hold(&x.a, "t2", "3 connections on host2 to end");
    hold(&x.a, "t1", NULL);
    assert_int_equal(kills_after(4999), 1);
    assert_string_equal(
        kit_agent(&x.k, S0).waiting_for,
        "3 connections on host2 to end, and then for 2 tasks of framework fw to end");
    assert_int_equal(kills_after(1), 2);
    assert_int_equal(kit_find(&x.k, x.agent, MU_MSG_KILL_TASK, 1)->grace_ms, 5000);
}

static void a_teardown_is_not_held(void **state)
{
    (void)state;
    begin(PLAIN);
    ask_kill("t1");
    kit_simple(&x.k, x.framework, MU_MSG_TEARDOWN);
    assert_int_equal(kit_count(&x.k, x.agent, MU_MSG_KILL_TASK), 2);
    HEARD("t1 doomed;t2 doomed;framework;");
    assert_int_equal(kills_after(MU_KILL_HOLD_MAX_MS), 2);
}

static void the_shutdown_of_an_executor_dooms_its_tasks(void **state)
{
    (void)state;
    begin(CUSTOM);
    struct mu_msg msg = {
        .type = MU_MSG_SHUTDOWN_EXECUTOR, .agent_id = {S0}, .executor_id = {"e1"}};
    kit_message(&x.k, x.framework, &msg);
    HEARD("t1 doomed;t2 doomed;");
    kit_expect(&x.k, x.agent, MU_MSG_SHUTDOWN_EXECUTOR);
}

static void a_task_that_ends_meanwhile_gets_no_kill(void **state)
{
    (void)state;
    begin(PLAIN);
    ask_kill("t1");
    kit_update(&x.k, x.agent, FW, "t1", MU_TASK_FINISHED, "u1");
    HEARD("t1 doomed;t1 ended;");
    hold(&x.a, "t1", NULL);
    assert_int_equal(kills_after(MU_KILL_HOLD_MAX_MS), 0);
}

static void a_group_is_doomed_and_held_as_a_whole(void **state)
{
    (void)state;
    begin(GROUP);
    ask_kill("t1");
    HEARD("t1 doomed;t2 doomed;");
    hold(&x.a, "t1", NULL);
    assert_int_equal(kills_after(1000), 0);
    hold(&x.a, "t2", NULL);
    assert_int_equal(kills_after(0), 1); /* the agent ends the other */
    assert_string_equal(kit_expect(&x.k, x.agent, MU_MSG_KILL_TASK)->task_id.s, "t1");
}

static void a_doomed_group_ends_although_the_killed_task_finishes(void **state)
{
    (void)state;
    begin(GROUP);
    ask_kill("t1");
    kit_update(&x.k, x.agent, FW, "t1", MU_TASK_FINISHED, "u1");
    assert_int_equal(kills_after(1000), 0);
    hold(&x.a, "t2", NULL);
    assert_int_equal(kills_after(0), 1);
    assert_string_equal(kit_expect(&x.k, x.agent, MU_MSG_KILL_TASK)->task_id.s, "t2");
}

static void a_new_leader_holds_a_kill_again_unless_it_was_sent(void **state)
{
    (void)state;
    begin(PLAIN);
    ask_kill("t1");
    for (uint64_t is_sent = 0; is_sent < 2; is_sent++) {
        kit_lost(&x.k);
        hold(&x.a, "t1", NULL);
        lead(2 + is_sent);
        x.b.heard[0] = '\0';
        agent_returns(PLAIN, is_sent ? MU_TASK_KILLING : MU_TASK_RUNNING);
        subscribe(false);
        ask_kill("t1");
        assert_string_equal(x.b.heard, is_sent ? "t1 doomed;t2 doomed;"
                                               : "t1 fit;t2 fit;t1 doomed;");
        assert_int_equal(kills_after(1000), is_sent);
    }
}

static void the_app_scheduler_hears_what_a_kill_waits_for(void **state)
{
    (void)state;
    create();
    agent_returns(PLAIN, MU_TASK_RUNNING);
    subscribe(true);
    ask_kill("t1");
    const char *const phrases[] = {"its traffic to end", "1 connection on host2 to end",
                                   ""};
    for (size_t i = 0; i < 3; i++) {
        kit_forget(&x.k);
        if (i > 0) {
            hold(&x.a, "t1", i == 1 ? phrases[i] : NULL);
        }
        kit_wait(&x.k, 0);
        const struct mu_msg *update = kit_expect(&x.k, x.framework, MU_MSG_UPDATE);
        assert_string_equal(update->statuses[0].reason, MU_REASON_KILL_HELD);
        assert_string_equal(update->statuses[0].message, phrases[i]);
        assert_int_equal(update->heartbeat_ms, i < 2 ? MU_KILL_HOLD_MAX_MS : 1);
    }
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(checks_and_statuses_decide_the_fitness),
        TEST(a_new_leader_tells_the_tasks_before_their_agent),
        TEST(only_changes_of_fitness_and_address_are_told),
        TEST(a_custom_executor_says_whether_its_task_is_fit),
        TEST(tasks_are_unfit_only_while_their_agent_is_unreachable),
        TEST(a_watcher_without_interest_costs_nothing_until_its_replay),
        TEST(a_kill_that_nobody_holds_goes_at_once),
        TEST(a_kill_waits_for_every_watcher_however_often_it_is_asked),
        TEST(a_kill_that_is_let_go_waits_for_its_agent),
        TEST(the_master_limits_a_hold),
        TEST(a_drain_names_the_hold_and_its_grace_period_limits_it),
        TEST(a_teardown_is_not_held),
        TEST(the_shutdown_of_an_executor_dooms_its_tasks),
        TEST(a_task_that_ends_meanwhile_gets_no_kill),
        TEST(a_group_is_doomed_and_held_as_a_whole),
        TEST(a_doomed_group_ends_although_the_killed_task_finishes),
        TEST(a_new_leader_holds_a_kill_again_unless_it_was_sent),
        TEST(the_app_scheduler_hears_what_a_kill_waits_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
