/* A step may change more records than the registry accepts in one commit. The scheduler
 * then stores the batch in parts, and keeps the order of its records. */
#include "residents_kit.h"

#include <errno.h>

#include "lib/stride.h"
#include "machine/store/commits.h"

#define MANY (2 * SCHED_STORE_PART_MAX + 100)
#define HOMES 30u
/* The homes of "/db" do not fit into one commit of this many records. */
#define FEW_RECORDS 10u

static void run_small_tasks(struct world *w, uint32_t instances)
{
    world_open(w);
    struct mu_app *a = make_app("/a", instances);
    a->cpus_milli = 1;
    a->mem_milli = 1000;
    put_ok(w, a);
    assert_int_equal(fake_count(w, "/a", true, NULL), instances);
}

static void delete_app(struct world *w, const char *id)
{
    uint64_t c = world_ids(w, MU_CMD_APP_DELETE, id, false, false);
    world_commit_one(w, 0);
    assert_ok(w, c);
}

static void an_app_with_more_tasks_than_fit_into_a_commit_is_deleted(void **state)
{
    (void)state;
    struct world w;
    run_small_tasks(&w, MANY);
    w.commit_records_max = SCHED_STORE_PART_MAX;
    size_t warnings = w.warnings;
    delete_app(&w, "/a");
    world_run(&w);
    assert_in_range(w.kills, 1, MANY / 4); /* one step kills only a part */
    world_advance(&w, 100);
    assert_int_equal(w.kills, MANY);
    assert_int_equal(w.warnings, warnings);
    world_settle(&w);
    assert_int_equal(world_records(&w, "tasks/"), 0);
    assert_int_equal(world_records(&w, "deployments/"), 0);
    world_close(&w);
}

static void commits_get_smaller_until_the_registry_accepts_them(void **state)
{
    (void)state;
    struct world w;
    run_small_tasks(&w, 200);
    w.commit_records_max = FEW_RECORDS;
    delete_app(&w, "/a");
    world_advance(&w, 10000);
    assert_int_equal(w.kills, 200);
    assert_int_equal(world_records(&w, "tasks/"), 0);
    world_close(&w);
}

static void a_kill_of_too_many_tasks_is_refused_and_kills_none(void **state)
{
    (void)state;
    struct world w;
    run_small_tasks(&w, FEW_RECORDS + 1);
    w.commit_records_max = FEW_RECORDS;
    const char *ids[FEW_RECORDS + 1];
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = fake_nth(&w, "/a", i);
    }
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = ids,
                                            .id_count = COUNT_OF(ids)};
    uint64_t c = world_command(&w, &kill);
    world_advance(&w, 10000);
    assert_int_equal(world_reply(&w, c)->status, MU_E_LIMIT);
    assert_non_null(strstr(world_reply(&w, c)->text, "kill fewer tasks"));
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

static void a_large_kill_is_answered_after_its_last_part(void **state)
{
    (void)state;
    enum { COUNT = SCHED_STORE_PART_MAX + 1 };
    const int second_commits[] = {0, -EIO};
    for (size_t k = 0; k < COUNT_OF(second_commits); k++) {
        struct world w;
        run_small_tasks(&w, COUNT);
        mu_auto_free const char **ids = mu_xcalloc(COUNT, sizeof(*ids));
        for (size_t i = 0; i < COUNT; i++) {
            ids[i] = fake_nth(&w, "/a", i);
        }
        const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                                .type = MU_CMD_TASKS_KILL,
                                                .ids = ids,
                                                .id_count = COUNT};
        uint64_t c = world_command(&w, &kill);
        world_commit_one(&w, 0);
        assert_false(world_reply(&w, c)->seen);
        assert_int_equal(w.kills, 0);
        world_commit_one(&w, second_commits[k]);
        world_advance(&w, second_commits[k] == 0 ? 100 : 1100);
        if (second_commits[k] == 0) {
            assert_ok(&w, c);
        } else {
            assert_non_null(strstr(world_reply(&w, c)->text, "after 2000 of 2001 tasks"));
        }
        assert_int_equal(w.kills, second_commits[k] == 0 ? COUNT : COUNT - 1);
        world_close(&w);
    }
}

/* Delete "/db". The commit with the number `failing` fails. The leader dies as soon as
 * the end of the deployment is durable. Returns the number of commits. */
static size_t delete_homes(size_t failing)
{
    struct world w;
    world_open(&w);
    struct mu_app *a = resident_app(HOMES);
    a->disks[0].size_milli = 1000;
    put_ok(&w, a);
    assert_int_equal(count_volumes(&w), HOMES);
    w.commit_records_max = FEW_RECORDS;
    w.hold_commits = w.offer_nothing = true;
    delete_app(&w, "/db");
    size_t commits = 0;
    for (size_t turn = 0; world_records(&w, "deployments/") > 0; turn++) {
        assert_true(turn < 1000);
        if (w.commits.count > 0) {
            world_commit_one(&w, commits++ == failing ? -EIO : 0);
        } else {
            world_advance(&w, 500);
        }
    }
    size_t given_up = 0;
    mu_omap_foreach (e, &w.records) {
        const struct scheduler_record *r = e->value;
        given_up += r->kind == SCHED_REC_HOME && r->home->is_given_up;
    }
    assert_int_equal(given_up, HOMES);
    world_crash(&w);
    w.hold_commits = w.offer_nothing = false;
    world_advance(&w, MINUTE_MS);
    assert_int_equal(count_volumes(&w), 0);
    world_close(&w);
    return commits;
}

static void
homes_are_given_up_before_the_deployment_ends_even_if_a_commit_fails(void **state)
{
    (void)state;
    size_t commits = delete_homes(SIZE_MAX);
    for (size_t failing = 0; failing < commits; failing += test_stride()) {
        (void)delete_homes(failing);
    }
}

static void a_repeated_end_of_a_task_is_stored_and_acknowledged_once(void **state)
{
    (void)state;
    struct world w;
    run_small_tasks(&w, 1);
    w.hold_commits = w.offer_nothing = true;
    size_t acks = w.acks;
    fake_update(&w, fake_nth(&w, "/a", 0), MU_TASK_KILLED);
    world_advance(&w, 5 * MINUTE_MS); /* the agent repeats the update */
    assert_int_equal(w.commits.count, 1);
    assert_int_equal(w.acks, acks);
    world_commit_one(&w, 0);
    assert_int_equal(w.acks, acks + 1);
    world_close(&w);
}

/* Begin one deployment that deletes "/db" and starts "/web". Returns when the deployment
 * only waits for the task of "/web" to run. */
static void begin_to_replace_db(struct world *w)
{
    world_open(w);
    struct mu_app *db = resident_app(HOMES);
    db->disks[0].size_milli = 1000;
    put_ok(w, db);
    const struct mu_app *web = make_app("/web", 1);
    const char *gone = "/db";
    const struct mu_command_request put = {.struct_size = sizeof(put),
                                           .type = MU_CMD_APPS_PUT,
                                           .apps = &web,
                                           .app_count = 1,
                                           .ids = &gone,
                                           .id_count = 1};
    w->auto_run = false;
    uint64_t c = world_command(w, &put);
    mu_app_unref(web);
    world_advance(w, 5000);
    assert_ok(w, c);
    assert_int_equal(fake_count(w, "/db", false, NULL), 0);
    assert_true(view_deployment(w).found);
    w->auto_run = true;
}

/* Let the deployment end. The registry answers `answers` commits, and the commit with the
 * number `failing` fails. Then a user tries to undo the deployment, before or after a
 * failover. Returns true if the registry had stored the end of the deployment by then. */
static bool undo_near_the_end(size_t answers, size_t failing, bool is_after_failover)
{
    struct world w;
    begin_to_replace_db(&w);
    struct deployment_view d = view_deployment(&w);
    w.commit_records_max = FEW_RECORDS;
    w.hold_commits = true;
    fake_update(&w, fake_nth(&w, "/web", 0), MU_TASK_RUNNING);
    world_run(&w);
    for (size_t i = 0; i < answers; i++) {
        if (w.commits.count == 0) {
            world_advance(&w, SCHED_STORE_RETRY_MS);
        }
        if (w.commits.count > 0) {
            world_commit_one(&w, i == failing ? -EIO : 0);
        }
    }
    bool has_ended = world_records(&w, "deployments/") == 0;
    w.commit_records_max = 0;
    if (is_after_failover) {
        world_crash(&w);
    }
    uint64_t undo = world_ids(&w, MU_CMD_DEPLOYMENT_STOP, d.id, false, false);
    world_advance(&w, SCHED_STORE_RETRY_MS); /* a failed commit is due again */
    w.hold_commits = false;
    world_advance(&w, MINUTE_MS);
    assert_int_equal(world_records(&w, "deployments/"), 0);
    bool is_undone = world_reply(&w, undo)->status == 0;
    mu_omap_foreach (e, &w.records) {
        const struct scheduler_record *r = e->value;
        if (r->kind == SCHED_REC_HOME) {
            assert_int_equal(r->home->is_given_up, !is_undone);
        }
    }
    assert_int_equal(count_volumes(&w), is_undone ? HOMES : 0);
    assert_int_equal(fake_count(&w, "/web", true, NULL), is_undone ? 0 : 1);
    world_close(&w);
    return has_ended;
}

static void a_new_leader_accepts_an_undo_only_while_all_volumes_exist(void **state)
{
    (void)state;
    for (size_t answers = 0; !undo_near_the_end(answers, SIZE_MAX, true); answers++) {
        assert_true(answers < 100);
    }
}

static void an_undo_keeps_the_volumes_if_a_commit_near_the_end_fails(void **state)
{
    (void)state;
    for (size_t failing = 0; failing < 3; failing++) {
        for (size_t answers = failing; answers < failing + 4; answers++) {
            (void)undo_near_the_end(answers, failing, false);
            (void)undo_near_the_end(answers, failing, true);
        }
    }
}

static void a_deployment_that_trims_its_record_waits_for_the_registry(void **state)
{
    (void)state;
    struct world w;
    begin_to_replace_db(&w);
    w.hold_commits = true;
    fake_update(&w, fake_nth(&w, "/web", 0), MU_TASK_RUNNING);
    world_settle(&w);
    assert_string_equal(view_deployment(&w).waiting_for, "the registry");
    world_close(&w);
}

static void a_kill_with_scale_kills_each_of_many_tasks_once(void **state)
{
    (void)state;
    enum { INSTANCES = 3000, VICTIMS = 500 };
    struct world w;
    run_small_tasks(&w, INSTANCES);
    mu_auto_free const char **ids = mu_xcalloc(VICTIMS, sizeof(*ids));
    for (size_t i = 0; i < VICTIMS; i++) {
        ids[i] = fake_nth(&w, "/a", i);
    }
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = ids,
                                            .id_count = VICTIMS,
                                            .scale = true};
    uint64_t c = world_command(&w, &kill);
    world_settle(&w);
    assert_ok(&w, c);
    assert_int_equal(w.kills, VICTIMS);
    assert_int_equal(view_app(&w, "/a").running, INSTANCES - VICTIMS);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void a_kill_with_scale_of_too_many_tasks_says_what_to_do(void **state)
{
    (void)state;
    struct world w;
    run_small_tasks(&w, 3);
    const char *ids[] = {fake_nth(&w, "/a", 0), fake_nth(&w, "/a", 1)};
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = ids,
                                            .id_count = COUNT_OF(ids),
                                            .scale = true};
    uint64_t c = world_command(&w, &kill);
    world_commit_one(&w, -E2BIG);
    world_advance(&w, 10000);
    assert_int_equal(world_reply(&w, c)->status, MU_E_LIMIT);
    assert_non_null(strstr(world_reply(&w, c)->text, "kill fewer tasks"));
    assert_int_equal(w.kills, 0);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_app_with_more_tasks_than_fit_into_a_commit_is_deleted),
        cmocka_unit_test(commits_get_smaller_until_the_registry_accepts_them),
        cmocka_unit_test(a_kill_of_too_many_tasks_is_refused_and_kills_none),
        cmocka_unit_test(a_large_kill_is_answered_after_its_last_part),
        cmocka_unit_test(
            homes_are_given_up_before_the_deployment_ends_even_if_a_commit_fails),
        cmocka_unit_test(a_repeated_end_of_a_task_is_stored_and_acknowledged_once),
        cmocka_unit_test(a_new_leader_accepts_an_undo_only_while_all_volumes_exist),
        cmocka_unit_test(an_undo_keeps_the_volumes_if_a_commit_near_the_end_fails),
        cmocka_unit_test(a_deployment_that_trims_its_record_waits_for_the_registry),
        cmocka_unit_test(a_kill_with_scale_kills_each_of_many_tasks_once),
        cmocka_unit_test(a_kill_with_scale_of_too_many_tasks_says_what_to_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
