/* A home is the reservation and the persistent volumes that one instance has on one
 * agent. These tests cover where homes are created, and how they are given up while hosts
 * are away or the registry is slow. test_residents.c covers the life cycle of an
 * instance. */
#include "residents_kit.h"

#include <errno.h>

static void volumes_are_destroyed_when_their_host_returns_late(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    size_t host = fake_task(&w, fake_nth(&w, "/db", 0))->agent;
    w.agents[host].is_drained = true; /* the master stops offering this agent */
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 20 * MINUTE_MS);
    /* A host that never returns must cause only a few requests for offers. */
    size_t revives = w.revives;
    world_advance(&w, 62 * MINUTE_MS);
    assert_in_range(w.revives - revives, 0, 13);
    assert_true(w.suppressed);
    w.agents[host].is_drained = false;
    world_advance(&w, 5 * MINUTE_MS);
    assert_false(has_reservations(&w));
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 0);
    revives = w.revives;
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(w.revives, revives);
    world_close(&w);
}

/* Ask for a home that is never made, and delete the app. The agent then stops, and
 * another agent makes offers for the same host. Returns the number of home records that
 * are left an hour later. */
static size_t homes_left_after_a_change_of_agent(bool is_old_agent_unknown)
{
    struct world w;
    world_open(&w);
    w.agents[1].is_drained = true; /* no offers */
    w.ignore_accepts = true;
    put_ok(&w, resident_app(1));
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", true, false);
    world_run(&w);
    assert_ok(&w, c);
    assert_int_equal(world_records(&w, "homes/"), 1);
    w.ignore_accepts = w.agents[0].is_up = w.agents[0].is_known = false;
    w.agents[2].is_up = w.agents[2].is_known = true;
    memcpy(w.agents[2].host, w.agents[0].host, sizeof(w.agents[2].host));
    w.forgetful = is_old_agent_unknown;
    world_advance(&w, 60 * MINUTE_MS);
    size_t left = world_records(&w, "homes/");
    world_close(&w);
    return left;
}

static void an_unused_home_is_forgotten_when_its_agent_is_replaced(void **state)
{
    (void)state;
    assert_int_equal(homes_left_after_a_change_of_agent(true), 0);
}

/* Several agents can have the same host name. */
static void a_home_is_kept_while_its_agent_may_return(void **state)
{
    (void)state;
    assert_int_equal(homes_left_after_a_change_of_agent(false), 1);
}

/* The master removes a destroyed volume from its offers without waiting for the agent. If
 * the agent is cut off, the master needs up to 90 s to notice that. */
static void a_volume_is_destroyed_if_its_agent_missed_the_first_request(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.cfg.decline_ms = 5000;
    world_crash(&w);
    world_run(&w);
    put_ok(&w, resident_app(1));
    struct fake_agent *a = &w.agents[fake_task(&w, fake_nth(&w, "/db", 0))->agent];
    struct mu_resources on_agent = {0};
    mu_resources_copy(&on_agent, &a->total);
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    for (size_t second = 0; has_reservations(&w); second++) {
        assert_true(second < 60);
        world_advance(&w, 1000);
    }
    world_advance(&w, 90000);
    /* The agent is back, and reports the volume. */
    mu_resources_release(&a->total);
    a->total = on_agent;
    world_advance(&w, 10 * MINUTE_MS);
    assert_false(has_reservations(&w));
    world_close(&w);
}

static void take_home_id(void *arg, const void *row)
{
    snprintf(arg, MU_ID_MAX, "%s", ((const struct mu_home_row *)row)->id);
}

/* Start "/db" and let its task fail. The instance then waits for an offer, and the test
 * holds all commits. out_volume receives the id of the volume and must have space for 300
 * bytes. */
static void open_with_empty_home(struct world *w, char *out_volume)
{
    world_open(w);
    put_ok(w, resident_app(1));
    snprintf(out_volume, 300, "%s", volume_of(w, fake_nth(w, "/db", 0)));
    w->offer_nothing = true;
    fake_update(w, fake_nth(w, "/db", 0), MU_TASK_FAILED);
    world_run(w);
    world_advance(w, MINUTE_MS);
    w->hold_commits = true;
}

static void offer_again(struct world *w)
{
    w->offer_nothing = false;
    fake_offers(w);
    world_run(w);
}

/* Wipe the only instance by the id of its home. Returns the number of the command. */
static uint64_t begin_wipe(struct world *w)
{
    char home[MU_ID_MAX] = "";
    assert_int_equal(
        scheduler_query(w->s, &w->now, MU_Q_HOMES, "/db", take_home_id, home), 1);
    const char *id = home;
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = &id,
                                            .id_count = 1,
                                            .wipe = true};
    return world_command(w, &kill);
}

static void assert_volume_is_replaced(struct world *w, const char *volume)
{
    w->hold_commits = false;
    world_run(w);
    world_advance(w, 10 * MINUTE_MS);
    assert_int_equal(fake_count(w, "/db", true, NULL), 1);
    assert_string_not_equal(volume_of(w, fake_nth(w, "/db", 0)), volume);
    assert_int_equal(count_volumes(w), 1);
}

static void a_wipe_stops_a_task_whose_launch_is_being_stored(void **state)
{
    (void)state;
    struct world w;
    char volume[300];
    open_with_empty_home(&w, volume);
    offer_again(&w);
    assert_int_equal(w.commits.count, 1);
    (void)begin_wipe(&w);
    assert_volume_is_replaced(&w, volume);
    world_close(&w);
}

static void a_new_leader_kills_the_task_in_a_wiped_home(void **state)
{
    (void)state;
    struct world w;
    char volume[300];
    open_with_empty_home(&w, volume);
    offer_again(&w);
    uint64_t c = begin_wipe(&w);
    world_commit_one(&w, 0); /* stores the launch */
    world_commit_one(&w, 0); /* stores the wipe */
    assert_ok(&w, c);
    world_crash(&w);
    assert_volume_is_replaced(&w, volume);
    world_close(&w);
}

/* A launch stores the record of its home, too. */
static void a_launch_does_not_undo_a_wipe(void **state)
{
    (void)state;
    struct world w;
    char volume[300];
    open_with_empty_home(&w, volume);
    uint64_t c = begin_wipe(&w);
    offer_again(&w);
    /* The leader dies before the registry stores any decision that follows the wipe. */
    for (size_t left = w.commits.count; left > 0; left--) {
        world_commit_one(&w, 0);
    }
    assert_ok(&w, c);
    world_crash(&w);
    assert_volume_is_replaced(&w, volume);
    world_close(&w);
}

static void an_instance_starts_after_a_wipe_has_failed(void **state)
{
    (void)state;
    struct world w;
    char volume[300];
    open_with_empty_home(&w, volume);
    (void)begin_wipe(&w);
    offer_again(&w);
    world_commit_one(&w, -EIO);
    w.hold_commits = false;
    world_run(&w);
    world_advance(&w, 2000);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    world_close(&w);
}

static void one_commit_stores_a_new_home_and_gives_up_the_old_one(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.ignore_accepts = true;
    uint64_t c = world_put(&w, resident_app(1));
    world_run(&w);
    assert_ok(&w, c);
    w.hold_commits = w.offer_nothing = true;
    world_advance(&w, 20000); /* the home is not created in time */
    world_commit_one(&w, -EIO);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w.agents[i].is_offered = false;
    }
    offer_again(&w);
    world_commit_one(&w, 0); /* stores the new home */
    assert_int_equal(world_records(&w, "homes/"), 2);
    size_t in_use = 0;
    mu_omap_foreach (e, &w.records) {
        const struct scheduler_record *r = e->value;
        in_use += r->kind == SCHED_REC_HOME && !r->home->is_given_up;
    }
    assert_int_equal(in_use, 1);
    world_close(&w);
}

/* The registry has two tasks for one home: one has ended, and one runs. If the new leader
 * gave the home to the ended task, a wipe of the running task would keep the data. */
static void fail_over_with_two_tasks_in_a_home(int64_t clock_step_ms)
{
    struct world w;
    char volume[300];
    world_open(&w);
    put_ok(&w, resident_app(1));
    snprintf(volume, sizeof(volume), "%s", volume_of(&w, fake_nth(&w, "/db", 0)));
    w.now.wall_ms += clock_step_ms;
    w.hold_commits = w.offer_nothing = true;
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_KILLED);
    world_run(&w);
    world_commit_one(&w, -EIO); /* the end of the task */
    offer_again(&w);
    world_commit_one(&w, 0); /* the launch */
    world_run(&w);
    world_crash(&w);
    w.hold_commits = false;
    world_advance(&w, MINUTE_MS);
    wipe(&w, fake_nth(&w, "/db", 0));
    assert_volume_is_replaced(&w, volume);
    world_close(&w);
}

static void a_new_leader_gives_a_home_to_the_later_of_two_tasks(void **state)
{
    (void)state;
    fail_over_with_two_tasks_in_a_home(0);
}

static void the_later_task_gets_the_home_even_if_the_clock_was_set_back(void **state)
{
    (void)state;
    fail_over_with_two_tasks_in_a_home(-60 * (int64_t)MINUTE_MS);
}

/* The task on the drained host must not report that it waits for the restart, because the
 * restart itself waits for the drained hosts. */
static void
a_drained_task_in_a_restart_reports_that_it_waits_for_minimum_health(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(2));
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        fake_drain(&w, i);
    }
    uint64_t c = world_ids(&w, MU_CMD_APP_RESTART, "/db", false, false);
    world_run(&w);
    assert_ok(&w, c);
    world_advance(&w, 5 * MINUTE_MS);
    assert_true(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_non_null(strstr(view_task(&w, fake_nth(&w, "/db", 0)).waiting_for,
                           "1 instance is up, and minimumHealthCapacity asks for 1"));
    world_close(&w);
}

static struct mu_app *
constrained_app(uint32_t instances, const char *field, uint32_t op, const char *value)
{
    struct mu_app *a = resident_app(instances);
    struct mu_constraint *c = mu_app_add_constraint(a);
    c->field = mu_xstrdup(field);
    c->op = op;
    c->value = mu_xstrdup(value);
    return a;
}

/* Each of the two agents has enough resources for all three instances. */
static void homes_that_are_created_together_obey_the_constraints(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, constrained_app(3, "hostname", MU_OP_UNIQUE, NULL));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(count_volumes(&w), 2);
    assert_int_not_equal(fake_task(&w, fake_nth(&w, "/db", 0))->agent,
                         fake_task(&w, fake_nth(&w, "/db", 1))->agent);
    w.agents[2].is_up = w.agents[2].is_known = true;
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 3);
    world_close(&w);
}

/* One offer starts a task in the existing home, and has enough resources for a second
 * home. */
static void a_task_in_a_home_counts_once_for_the_constraints(void **state)
{
    (void)state;
    static const char *const fields[] = {"rack", "hostname"};
    for (size_t i = 0; i < MU_COUNT_OF(fields); i++) {
        struct world w;
        world_open(&w);
        mu_pairs_add(&w.agents[0].attributes, "rack", "r0");
        w.agents[1].is_drained = true; /* the master stops offering this agent */
        put_ok(&w, constrained_app(1, fields[i], MU_OP_MAX_PER, "2"));
        put_ok(&w, constrained_app(0, fields[i], MU_OP_MAX_PER, "2"));
        w.offer_nothing = true;
        put_ok(&w, constrained_app(2, fields[i], MU_OP_MAX_PER, "2"));
        w.hold_commits = true;
        offer_again(&w);
        assert_int_equal(view_count(&w, MU_Q_HOMES, "/db"), 2);
        world_close(&w);
    }
}

/* The commit that says that the home has data fails. The commit that removes the task is
 * durable before the retry, and then the leader dies. */
static void a_home_keeps_its_data_if_the_end_of_its_task_is_stored_first(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.auto_run = false;
    put_ok(&w, resident_app(1));
    mu_auto_free char *task = mu_xstrdup(fake_nth(&w, "/db", 0));
    mu_auto_free char *volume = mu_xstrdup(volume_of(&w, task));
    w.hold_commits = w.offer_nothing = w.auto_run = true;
    fake_update(&w, task, MU_TASK_RUNNING);
    world_run(&w);
    while (w.commits.count > 0) {
        world_commit_one(&w, -EIO);
    }
    /* The agent waits for an acknowledgement, so only the master can report the end. */
    struct mu_task_status st = {.task_id = fake_task(&w, task)->info->id,
                                .agent_id = w.agents[fake_task(&w, task)->agent].id,
                                .source = MU_SOURCE_MASTER,
                                .state = MU_TASK_GONE};
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_UPDATE);
    mu_msg_add_status(&m, &st);
    MU_VEC_PUSH(&w.inbox, m);
    w.hold_commits = false;
    world_run(&w);
    assert_int_equal(world_records(&w, "tasks/"), 0);
    world_crash(&w);
    world_advance(&w, MINUTE_MS);
    offer_again(&w);
    world_advance(&w, 10 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    world_close(&w);
}

/* Put homes of "/a" into the registry, each on an agent of its own. The homes have data
 * and no task, as after scaling down. */
static void add_kept_homes(struct world *w, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct scheduler_home_record *h = MU_NEW(struct scheduler_home_record);
        snprintf(h->id.s, sizeof(h->id.s), "kept-%u", (unsigned)i);
        snprintf(h->agent_id.s, sizeof(h->agent_id.s), "other-%zu", i);
        h->app_id = mu_xstrdup("/a");
        h->has_data = h->is_kept = true;
        struct scheduler_record *r = MU_NEW(struct scheduler_record);
        *r = (struct scheduler_record){.kind = SCHED_REC_HOME, .home = h};
        mu_auto_free char *key = mu_xasprintf("homes/%s", h->id.s);
        mu_omap_put(&w->records, key, r);
    }
}

static void a_gone_agent_is_noticed_among_thousands_of_homes_without_tasks(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_app(1));
    add_kept_homes(&w, 2500);
    world_crash(&w);
    world_advance(&w, MINUTE_MS);
    size_t agent = fake_task(&w, fake_nth(&w, "/db", 0))->agent;
    w.agents[agent].is_drained = true; /* the master stops offering this agent */
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
    world_run(&w);
    w.agents[agent].is_gone = true;
    world_advance(&w, 20 * MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, NULL), 1);
    assert_int_not_equal(fake_task(&w, fake_nth(&w, "/db", 0))->agent, agent);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(volumes_are_destroyed_when_their_host_returns_late),
        cmocka_unit_test(an_unused_home_is_forgotten_when_its_agent_is_replaced),
        cmocka_unit_test(a_home_is_kept_while_its_agent_may_return),
        cmocka_unit_test(a_volume_is_destroyed_if_its_agent_missed_the_first_request),
        cmocka_unit_test(a_wipe_stops_a_task_whose_launch_is_being_stored),
        cmocka_unit_test(a_new_leader_kills_the_task_in_a_wiped_home),
        cmocka_unit_test(a_launch_does_not_undo_a_wipe),
        cmocka_unit_test(an_instance_starts_after_a_wipe_has_failed),
        cmocka_unit_test(one_commit_stores_a_new_home_and_gives_up_the_old_one),
        cmocka_unit_test(a_new_leader_gives_a_home_to_the_later_of_two_tasks),
        cmocka_unit_test(the_later_task_gets_the_home_even_if_the_clock_was_set_back),
        cmocka_unit_test(
            a_drained_task_in_a_restart_reports_that_it_waits_for_minimum_health),
        cmocka_unit_test(homes_that_are_created_together_obey_the_constraints),
        cmocka_unit_test(a_task_in_a_home_counts_once_for_the_constraints),
        cmocka_unit_test(a_home_keeps_its_data_if_the_end_of_its_task_is_stored_first),
        cmocka_unit_test(a_gone_agent_is_noticed_among_thousands_of_homes_without_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
