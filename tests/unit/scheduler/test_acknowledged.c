/* A command that the scheduler has acknowledged survives a failover, even if the same
 * records change for another reason while the registry stores the command. */
#include "residents_kit.h"

#include <errno.h>

/* The leader dies after 1, 2, ... MAX_COMMITS commits. */
#define MAX_COMMITS 4u

struct scene {
    struct world w;
    char task[MU_ID_MAX], volume[300];
};

/* Launch the first task of "/db". It is still starting, and the test holds all
 * commits. */
static void open_scene(struct scene *sc)
{
    struct world *w = &sc->w;
    world_open(w);
    w->auto_run = false;
    put_ok(w, resident_app(1));
    snprintf(sc->task, sizeof(sc->task), "%s", fake_nth(w, "/db", 0));
    snprintf(sc->volume, sizeof(sc->volume), "%s", volume_of(w, sc->task));
    w->auto_run = true;
    /* KILL gets lost, so the next leader must know of the kill. */
    w->hold_commits = w->ignore_kills = true;
}

static uint64_t begin_kill(struct world *w, const char *task, bool wipes)
{
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = &task,
                                            .id_count = 1,
                                            .wipe = wipes};
    return world_command(w, &kill);
}

static void report(struct scene *sc, uint32_t task_state)
{
    fake_update(&sc->w, sc->task, task_state);
    world_run(&sc->w);
}

static void commit_at_most(struct world *w, size_t count)
{
    for (size_t i = 0; i < count && w->commits.count > 0; i++) {
        world_commit_one(w, 0);
    }
}

static void fail_over(struct world *w)
{
    world_crash(w);
    w->hold_commits = w->ignore_kills = false;
    world_advance(w, 10 * MINUTE_MS);
}

static const char *present_volume(struct world *w)
{
    assert_int_equal(fake_count(w, "/db", true, NULL), 1);
    assert_int_equal(count_volumes(w), 1);
    return volume_of(w, fake_nth(w, "/db", 0));
}

/* The scheduler stores the home when its first task starts or ends, because the home may
 * have data from then on. */
static void a_wipe_survives_an_update_of_its_home(void **state)
{
    (void)state;
    static const uint32_t states[] = {MU_TASK_RUNNING, MU_TASK_FAILED};
    for (size_t i = 0; i < MU_COUNT_OF(states); i++) {
        for (size_t commits = 1; commits <= MAX_COMMITS; commits++) {
            struct scene sc;
            open_scene(&sc);
            uint64_t c = begin_kill(&sc.w, sc.task, true);
            report(&sc, states[i]);
            commit_at_most(&sc.w, commits);
            assert_ok(&sc.w, c);
            fail_over(&sc.w);
            assert_string_not_equal(present_volume(&sc.w), sc.volume);
            world_close(&sc.w);
        }
    }
}

static void a_kill_survives_an_update_of_its_task(void **state)
{
    (void)state;
    for (size_t commits = 1; commits <= MAX_COMMITS; commits++) {
        struct scene sc;
        open_scene(&sc);
        uint64_t c = begin_kill(&sc.w, sc.task, false);
        report(&sc, MU_TASK_RUNNING);
        commit_at_most(&sc.w, commits);
        assert_ok(&sc.w, c);
        fail_over(&sc.w);
        assert_null(fake_task(&sc.w, sc.task));
        assert_string_equal(present_volume(&sc.w), sc.volume);
        world_close(&sc.w);
    }
}

/* The scheduler kills a task that does not start in time. The next leader would not
 * repeat that decision, because the task has started meanwhile. */
static void
a_kill_command_is_stored_even_if_the_task_is_already_being_killed(void **state)
{
    (void)state;
    struct scene sc;
    open_scene(&sc);
    world_advance(&sc.w, sc.w.cfg.launch_timeout_ms);
    world_commit_one(&sc.w, -EIO);
    uint64_t c = begin_kill(&sc.w, sc.task, false);
    world_commit_one(&sc.w, 0);
    assert_ok(&sc.w, c);
    report(&sc, MU_TASK_RUNNING);
    fail_over(&sc.w);
    assert_null(fake_task(&sc.w, sc.task));
    world_close(&sc.w);
}

static void a_wipe_survives_the_retry_of_an_earlier_commit(void **state)
{
    (void)state;
    for (size_t commits = 1; commits <= MAX_COMMITS; commits++) {
        struct scene sc;
        open_scene(&sc);
        report(&sc, MU_TASK_RUNNING);
        world_commit_one(&sc.w, -EIO);
        uint64_t c = begin_kill(&sc.w, sc.task, true);
        world_advance(&sc.w, 1000);
        commit_at_most(&sc.w, commits);
        assert_ok(&sc.w, c);
        fail_over(&sc.w);
        assert_string_not_equal(present_volume(&sc.w), sc.volume);
        world_close(&sc.w);
    }
}

/* A wipe sets is_given_up in the home's record. It does not set is_kept, which means that
 * no instance is wanted there. The new leader must still start no task in that home. */
static void a_new_leader_starts_no_task_in_a_wiped_home(void **state)
{
    (void)state;
    struct scene sc;
    struct world *w = &sc.w;
    open_scene(&sc);
    uint64_t c = begin_kill(w, sc.task, true);
    world_commit_one(w, 0);
    assert_ok(w, c);
    world_crash(w);
    w->hold_commits = w->ignore_kills = false;
    /* DESTROY gets lost, so the master offers the volume again and again. */
    w->ignore_accepts = true;
    for (size_t second = 0; second < 60; second++) {
        world_advance(w, 1000);
        for (size_t i = 0; i < WORLD_AGENTS; i++) {
            w->agents[i].is_offered = false;
        }
    }
    w->ignore_accepts = false;
    world_advance(w, 10 * MINUTE_MS);
    assert_string_not_equal(present_volume(w), sc.volume);
    world_close(w);
}

static void a_wipe_that_failed_is_not_stored_with_an_update(void **state)
{
    (void)state;
    struct scene sc;
    open_scene(&sc);
    size_t acks = sc.w.acks;
    uint64_t c = begin_kill(&sc.w, sc.task, true);
    report(&sc, MU_TASK_RUNNING);
    world_commit_one(&sc.w, -EIO);
    assert_int_equal(world_reply(&sc.w, c)->status, MU_E_UNAVAILABLE);
    world_commit_one(&sc.w, 0);
    assert_int_equal(sc.w.acks, acks + 1);
    fail_over(&sc.w);
    assert_string_equal(fake_nth(&sc.w, "/db", 0), sc.task);
    assert_string_equal(present_volume(&sc.w), sc.volume);
    world_close(&sc.w);
}

static void a_queue_of_kills_does_not_hold_back_an_update(void **state)
{
    (void)state;
    struct scene sc;
    open_scene(&sc);
    size_t acks = sc.w.acks;
    (void)begin_kill(&sc.w, sc.task, false);
    uint64_t second = begin_kill(&sc.w, sc.task, true);
    report(&sc, MU_TASK_RUNNING);
    commit_at_most(&sc.w, 2);
    assert_int_equal(sc.w.acks, acks + 1);
    assert_false(world_reply(&sc.w, second)->seen);
    world_close(&sc.w);
}

static void a_reset_of_the_delay_survives_the_retry_of_an_earlier_commit(void **state)
{
    (void)state;
    for (size_t commits = 1; commits <= MAX_COMMITS; commits++) {
        struct world w;
        world_open(&w);
        struct mu_app *app = make_app("/a", 1);
        app->backoff_ms = MINUTE_MS;
        put_ok(&w, app);
        w.hold_commits = w.offer_nothing = true;
        fake_update(&w, fake_nth(&w, "/a", 0), MU_TASK_FAILED);
        world_run(&w);
        world_commit_one(&w, -EIO);
        uint64_t c = world_ids(&w, MU_CMD_QUEUE_RESET, "/a", false, false);
        world_advance(&w, 1000);
        commit_at_most(&w, commits);
        assert_ok(&w, c);
        assert_int_equal(world_records(&w, "delays/"), 0);
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wipe_survives_an_update_of_its_home),
        cmocka_unit_test(a_kill_survives_an_update_of_its_task),
        cmocka_unit_test(
            a_kill_command_is_stored_even_if_the_task_is_already_being_killed),
        cmocka_unit_test(a_wipe_survives_the_retry_of_an_earlier_commit),
        cmocka_unit_test(a_new_leader_starts_no_task_in_a_wiped_home),
        cmocka_unit_test(a_wipe_that_failed_is_not_stored_with_an_update),
        cmocka_unit_test(a_queue_of_kills_does_not_hold_back_an_update),
        cmocka_unit_test(a_reset_of_the_delay_survives_the_retry_of_an_earlier_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
