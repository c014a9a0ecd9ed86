/* A step may change more records than the registry accepts in one commit. The scheduler
 * then stores the batch in parts, and keeps the order of its records. */
#include "residents_kit.h"

#include <errno.h>

#include "scheduler/store/commits.h"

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
    assert_int_equal(w.kills, MANY);
    assert_int_equal(w.warnings, warnings);
    world_settle(&w);
    assert_int_equal(world_records(&w, "tasks/"), 0);
    assert_int_equal(world_records(&w, "deployments/"), 0);
    world_close(&w);
}

static void parts_get_smaller_until_the_registry_accepts_them(void **state)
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

static void homes_are_given_up_before_the_deployment_ends_if_any_part_fails(void **state)
{
    (void)state;
    size_t commits = delete_homes(SIZE_MAX);
    for (size_t failing = 0; failing < commits; failing++) {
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_app_with_more_tasks_than_fit_into_a_commit_is_deleted),
        cmocka_unit_test(parts_get_smaller_until_the_registry_accepts_them),
        cmocka_unit_test(a_kill_of_too_many_tasks_is_refused_and_kills_none),
        cmocka_unit_test(homes_are_given_up_before_the_deployment_ends_if_any_part_fails),
        cmocka_unit_test(a_repeated_end_of_a_task_is_stored_and_acknowledged_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
