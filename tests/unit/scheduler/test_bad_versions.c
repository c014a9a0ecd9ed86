/* Updates of Compose services that crash, migrate data, or lack health. The command of an
 * app is also the name of its image. */
#include "releases_kit.h"

#include "lib/stride.h"

#define DIGEST "sha256:0000000000000000000000000000000000000000000000000000000000000000"

static struct world world, *const w = &world;

/* Each instance of `cmd` exits with `state` when it has run for `seconds`. */
static struct exit_rule {
    const char *cmd;
    int64_t seconds;
    uint32_t state;
} rules[4];
static struct mu_map started; /* task id -> its first second, as int64_t */
static int64_t second;

static int open_world(void **state)
{
    (void)state;
    world_open(w);
    w->has_wait_status = true;
    memset(rules, 0, sizeof(rules));
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    mu_map_foreach (e, &started) {
        free(e->value);
    }
    mu_map_release(&started);
    world_close(w);
    return 0;
}

static void start_over(void)
{
    (void)close_world(NULL);
    (void)open_world(NULL);
}

static void obey_rules(const struct fake_task *t)
{
    int64_t *since = mu_map_get(&started, t->info->id.s);
    if (since == NULL) {
        since = mu_xmemdup(&second, sizeof(second));
        mu_map_put(&started, t->info->id.s, since);
    }
    for (const struct exit_rule *r = rules; r->cmd != NULL; r++) {
        if (strcmp(r->cmd, t->info->command.value) == 0 &&
            second - *since >= r->seconds) {
            fake_update(w, t->info->id.s, r->state);
            return;
        }
    }
}

/* The steps are shorter than the second after which an instance is up. */
static void pass(int64_t seconds)
{
    for (int64_t i = 0; i < 2 * seconds; i++) {
        mu_map_foreach (e, &w->tasks) {
            const struct fake_task *t = e->value;
            if (t->state == MU_TASK_RUNNING) {
                obey_rules(t);
            }
        }
        world_run(w);
        world_advance(w, 500);
        second += i % 2;
    }
}

static void crashes(size_t rule, const char *cmd, int64_t seconds)
{
    rules[rule] = (struct exit_rule){cmd, seconds, MU_TASK_FAILED};
}

/* As with `restart: always`. */
static struct mu_app *service(const char *id, const char *cmd)
{
    struct mu_app *a = version(id, cmd, 0);
    a->instances = 1;
    a->release.watch_ms = 5000;
    a->release.deadline_ms = 600000;
    a->may_end_at_start = a->has_container = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->image = mu_xasprintf("%s@" DIGEST, cmd);
    make_service(a);
    return a;
}

static struct mu_app *without_restart(struct mu_app *a)
{
    a->may_end_at_start = false;
    a->may_finish = true;
    return a;
}

static struct mu_app *with_data(struct mu_app *a)
{
    mu_pairs_add(&a->parameters, "mount", "type=volume,source=data,target=/data");
    a->upgrade =
        (struct mu_upgrade_strategy){.min_health_ppm = a->instances > 1 ? 500000 : 0};
    return a;
}

static struct mu_app *with_check(struct mu_app *a)
{
    checked(a)->when_unhealthy = MU_UNHEALTHY_KEEP;
    return a;
}

static struct mu_app *published(struct mu_app *a)
{
    (void)mu_app_add_port(a);
    mu_app_add_exposed(a)->public_port = 8000;
    return a;
}

static struct mu_app *database(const char *cmd)
{
    return with_check(with_data(service("/a", cmd)));
}

static void up_both(struct mu_app *a, struct mu_app *b)
{
    const struct mu_app *apps[] = {a, b};
    const struct mu_command_request c = {
        .struct_size = sizeof(c), .type = MU_CMD_APPS_PUT, .apps = apps, .app_count = 2};
    uint64_t command = world_command(w, &c);
    world_run(w);
    assert_ok(w, command);
    mu_app_unref(a);
    mu_app_unref(b);
}

static void probe(const char *cmd, bool is_good, int times)
{
    pass(2);
    for (int i = 0; i < times; i++) {
        assert_non_null(task_with(w, cmd));
        fake_check(w, task_with(w, cmd), 0, is_good);
        world_run(w);
    }
}

static void copy_row(void *arg, const void *row)
{
    *(struct mu_app_row *)arg = *(const struct mu_app_row *)row;
}

/* Only the numbers and flags of the result are valid. */
static struct mu_app_row row_of_a(void)
{
    struct mu_app_row row = {0};
    assert_int_equal(scheduler_query(w->s, &w->now, MU_Q_APPS, "/a", copy_row, &row), 1);
    return row;
}

/* ---- crashes ---- */

enum { TWO_REPLICAS = 1, DATA = 2, NO_RESTART = 4, EXITS_WITH_0 = 8, VARIANTS = 16 };

static struct mu_app *variant(const char *cmd, unsigned bits)
{
    struct mu_app *a = service("/a", cmd);
    a->instances = bits & TWO_REPLICAS ? 2 : 1;
    a = bits & DATA ? with_data(a) : a;
    a = bits & EXITS_WITH_0 ? published(a) : a;
    return bits & NO_RESTART ? without_restart(a) : a;
}

static void the_old_version_runs_again_within_a_minute(void **state)
{
    (void)state;
    static const int64_t lifetimes[] = {0, 3, 10, 20};
    for (unsigned n = 0; n < VARIANTS * MU_COUNT_OF(lifetimes); n++) {
        unsigned bits = n % VARIANTS;
        int64_t seconds = lifetimes[n / VARIANTS];
        deploy(w, variant("v1", bits));
        pass(3);
        rules[0] = (struct exit_rule){
            "v2", seconds, bits & EXITS_WITH_0 ? MU_TASK_FINISHED : MU_TASK_FAILED};
        deploy(w, variant("v2", bits));
        pass(60);
        struct story story = story_of(w, "/a");
        if (strcmp(story.results, "v1 succeeded, v2 failed, v1 succeeded") != 0 ||
            count(w, "v1") != view_app(w, "/a").instances) {
            fail_msg("variant %u, exit after %d s: %s. %s", bits, (int)seconds,
                     story.results, story.reason);
        }
        start_over();
    }
}

static void one_crash_is_no_loop_but_prolongs_the_watch(void **state)
{
    (void)state;
    deploy(w, service("/a", "v1"));
    pass(3);
    deploy(w, service("/a", "v2"));
    pass(4);
    end_one(w, "v2", MU_TASK_FAILED);
    pass(10);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    pass(10);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
}

static void a_first_start_may_crash_until_the_deadline(void **state)
{
    (void)state;
    crashes(0, "v1", 0);
    deploy(w, service("/a", "v1"));
    pass(10);
    crashes(0, "v1", 3);
    pass(500);
    assert_story(w, "/a", "v1 running");
    pass(130);
    assert_story(w, "/a", "v1 failed");
}

static void crashes_count_once_the_other_service_is_ready(void **state)
{
    (void)state;
    up_both(service("/a", "v1"), with_check(service("/b", "b1")));
    probe("b1", true, 1);
    crashes(0, "v2", 0);
    up_both(service("/a", "v2"), with_check(service("/b", "b2")));
    pass(90);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    probe("b2", true, 1);
    pass(58);
    probe("b1", true, 1);
    assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
}

static void a_dependency_without_a_check_gets_time_to_start(void **state)
{
    (void)state;
    up_both(service("/a", "v1"), service("/b", "b1"));
    pass(3);
    struct mu_app *a = without_restart(service("/a", "v2"));
    mu_strings_add(&a->dependencies, "/b");
    crashes(0, "v2", 0);
    up_both(a, service("/b", "b2"));
    pass(20);
    rules[0].cmd = NULL;
    pass(20);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
}

static void two_crashing_services_do_not_excuse_each_other(void **state)
{
    (void)state;
    up_both(with_data(service("/a", "v1")), service("/b", "b1"));
    pass(3);
    crashes(0, "v2", 4);
    crashes(1, "b2", 0);
    up_both(with_data(service("/a", "v2")), service("/b", "b2"));
    pass(30);
    assert_string_equal(view_app(w, "/a").cmd, "v1");
    assert_string_equal(view_app(w, "/b").cmd, "b1");
}

static void exit_code_0_without_ports_is_no_crash(void **state)
{
    (void)state;
    deploy(w, service("/a", "v1"));
    pass(3);
    rules[0] = (struct exit_rule){"v2", 0, MU_TASK_FINISHED};
    deploy(w, service("/a", "v2"));
    pass(30);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
    assert_int_equal(count(w, "v1"), 0);
}

/* ---- the mark ---- */

static void a_version_that_keeps_crashing_is_no_rollback_target(void **state)
{
    (void)state;
    crashes(0, "v1", 3);
    deploy(w, service("/a", "v1"));
    pass(15);
    world_crash(w);
    pass(1);
    assert_false(row_of_a().is_known_good);
    crashes(1, "v2", 0);
    deploy(w, without_restart(service("/a", "v2")));
    pass(30);
    assert_story(w, "/a", "v2 failed, v1 failed");
}

static void a_version_that_recovers_is_good_even_in_a_later_outage(void **state)
{
    (void)state;
    crashes(0, "v1", 3);
    deploy(w, service("/a", "v1"));
    pass(15);
    rules[0].cmd = NULL;
    pass(10);
    w->fail_commits = 3;
    pass(40);
    world_crash(w);
    crashes(0, "v1", 0);
    pass(30);
    assert_true(row_of_a().is_known_good);
}

static void an_outage_after_the_probation_rolls_nothing_back(void **state)
{
    (void)state;
    deploy(w, service("/a", "v1"));
    pass(3);
    deploy(w, service("/a", "v2"));
    pass(40);
    crashes(0, "v2", 0);
    pass(60);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
}

static void a_late_final_exit_is_rolled_back_despite_failed_commits(void **state)
{
    (void)state;
    for (int lost = 0; lost < 5; lost++) {
        struct mu_app *v1 = without_restart(service("/a", "v1")),
                      *v2 = without_restart(service("/a", "v2"));
        v1->has_max_restarts = v2->has_max_restarts = true;
        deploy(w, v1);
        pass(3);
        deploy(w, v2);
        pass(10);
        w->hold_commits = true;
        end_one(w, "v2", MU_TASK_FAILED);
        for (int i = 0; i < 20; i++) {
            if (w->commits.count > 0) {
                world_commit_one(w, i == lost ? MU_E_UNAVAILABLE : 0);
            }
            pass(1);
        }
        assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
        start_over();
    }
}

static void a_version_without_a_mark_survives_an_outage_under_a_new_leader(void **state)
{
    (void)state;
    deploy(w, service("/a", "v1"));
    pass(3);
    world_crash(w);
    crashes(0, "v1", 0);
    pass(30);
    assert_true(row_of_a().is_known_good);
}

/* With `condition: service_healthy`. */
static struct mu_app *after_b(struct mu_app *a)
{
    mu_strings_add(&a->dependencies, "/b");
    mu_app_add_depends_on(
        a, &(struct mu_dependency){.app_id = a->dependencies.v[0], .needs_health = true});
    return a;
}

static void the_outage_of_a_dependency_fails_no_probation(void **state)
{
    (void)state;
    up_both(after_b(service("/a", "v1")), with_check(service("/b", "b1")));
    probe("b1", true, 1);
    pass(3);
    deploy(w, after_b(service("/a", "v2")));
    pass(10);
    probe("b1", false, 1);
    crashes(0, "v2", 0);
    pass(30);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
}

static void take_home(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    const char *ids[] = {row->app_id, row->agent_id, row->host, row->id, "data", "k", ""};
    for (size_t i = 0; i < MU_COUNT_OF(ids); i++) {
        mu_strings_add(arg, ids[i]);
    }
}

static void restore(const char *id)
{
    struct mu_strings ids = {0};
    assert_int_equal(scheduler_query(w->s, &w->now, MU_Q_HOMES, id, take_home, &ids), 1);
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_VOLUME_RESTORE,
                                         .ids = (const char *const *)ids.v,
                                         .id_count = ids.count};
    uint64_t command = world_command(w, &c);
    world_run(w);
    assert_ok(w, command);
    mu_strings_release(&ids);
}

static struct mu_app *with_disk(struct mu_app *a)
{
    *mu_app_add_disk(a) = (struct mu_persistent_volume){
        .container_path = mu_xstrdup("data"), .disk = MU_DISK_ROOT, .size_milli = 100000};
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->unreachable.disabled = a->rolls_back_over_data = true;
    return a;
}

enum relation { OWNER, BORROWER, CLIENT, STRANGER, RELATIONS };

static struct mu_app *related(enum relation relation, const char *cmd)
{
    struct mu_app *a = service("/a", cmd);
    if (relation == BORROWER) {
        mu_pairs_add(&a->borrows, "lent", "/b data");
    } else if (relation == CLIENT) {
        mu_strings_add(&a->dependencies, "/b");
    }
    return relation == OWNER ? with_disk(a) : a;
}

static void crashes_after_a_restore_say_nothing_about_the_release(void **state)
{
    (void)state;
    for (unsigned n = 0; n < 2 * RELATIONS; n++) {
        enum relation relation = n / 2;
        bool is_first = n % 2 == 1;
        deploy(w, with_check(with_disk(service("/b", "b1"))));
        probe("b1", true, 1);
        pass(10);
        if (!is_first) {
            deploy(w, related(relation, "v1"));
            pass(10);
        }
        deploy(w, related(relation, "v2"));
        pass(10);
        /* The scheduler refuses this restore while a borrower has a task. */
        w->offer_nothing = true;
        end_one(w, "v2", MU_TASK_FAILED);
        restore(relation == OWNER ? "/a" : "/b");
        w->offer_nothing = false;
        crashes(0, "v2", 0);
        pass(10);
        probe("b1", true, 1);
        pass(60);
        bool is_kept = strcmp(view_app(w, "/a").cmd, "v2") == 0;
        assert_int_equal(is_kept && row_of_a().is_known_good, relation != STRANGER);
        start_over();
    }
}

/* ---- migrations ---- */

static void begin_migration(struct mu_app *next)
{
    deploy(w, database("v1"));
    probe("v1", true, 1);
    deploy(w, next);
    pass(2);
}

static void a_migration_outlasts_its_check_and_the_deadline(void **state)
{
    (void)state;
    begin_migration(database("v2"));
    probe("v2", false, 5);
    pass(500);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    pass(110);
    assert_story(w, "/a", "v2 failed, v1 succeeded");
    assert_has(story_of(w, "/a").reason, "'muster app rollback a'");
    assert_true(row_of_a().is_kept_for_data);
    /* The same file waits again, without force. */
    deploy(w, database("v2"));
    pass(60);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    probe("v2", true, 1);
    pass(10);
    assert_story(w, "/a", "v2 succeeded, v1 succeeded");
    assert_int_equal(w->launched, 2);
}

static void a_check_that_replaces_instances_spares_a_migration(void **state)
{
    (void)state;
    begin_migration(checked(with_data(service("/a", "v2"))));
    probe("v2", false, 9);
    pass(700);
    assert_int_equal(w->launched, 2);
    probe("v2", true, 1);
    pass(35);
    assert_true(row_of_a().is_known_good);
    assert_false(row_of_a().is_kept_for_data);
}

static void one_long_or_interrupted_attempt_rules_out_the_rollback(void **state)
{
    (void)state;
    static const struct {
        int64_t seconds;
        uint32_t state;
        bool lacks_memory;
    } attempts[] = {{35, MU_TASK_FAILED, false},
                    {5, MU_TASK_KILLED, false},
                    {5, MU_TASK_GONE, false},
                    {5, MU_TASK_FAILED, true}};
    /* The leader dies at each of the following commits in turn. */
    for (size_t n = 0; n < 12 * MU_COUNT_OF(attempts); n++) {
        size_t i = n % MU_COUNT_OF(attempts);
        begin_migration(database("v2"));
        w->crash_at = w->durable + 1 + n / MU_COUNT_OF(attempts);
        pass(attempts[i].seconds);
        w->lacks_memory = attempts[i].lacks_memory;
        end_one(w, "v2", attempts[i].state);
        w->lacks_memory = false;
        crashes(0, "v2", 0);
        pass(60);
        assert_story(w, "/a", "v2 failed, v1 succeeded");
        /* A failed fix must not bring the first image back either. */
        crashes(1, "v3", 0);
        deploy(w, database("v3"));
        pass(60);
        assert_story(w, "/a", "v3 failed, v2 failed, v1 succeeded");
        assert_int_equal(count(w, "v1"), 0);
        start_over();
    }
}

static void the_old_image_does_not_start_while_a_fix_waits(void **state)
{
    (void)state;
    begin_migration(database("v2"));
    pass(610);
    struct mu_app *fix = database("v3");
    mu_strings_add(&fix->dependencies, "/b");
    up_both(fix, with_check(service("/b", "b1")));
    end_one(w, "v2", MU_TASK_FAILED);
    pass(10);
    assert_int_equal(count(w, "v1"), 0);
    assert_int_equal(count(w, "v2"), 1);
}

static void a_failed_wait_for_a_dependency_starts_no_old_image(void **state)
{
    (void)state;
    up_both(after_b(database("v1")), with_check(service("/b", "b1")));
    probe("b1", true, 1);
    probe("v1", true, 1);
    crashes(0, "v2", 35);
    deploy(w, after_b(database("v2")));
    pass(80);
    assert_true(row_of_a().is_kept_for_data);
    probe("b1", false, 4);
    end_one(w, "v2", MU_TASK_FAILED);
    deploy(w, after_b(database("v2")));
    pass(20);
    assert_has(story_of(w, "/a").reason, "It depends on /b");
    assert_int_equal(count(w, "v1"), 0);
}

static void a_renamed_service_keeps_migrating(void **state)
{
    (void)state;
    struct mu_app *old = resident_app(1), *retired = resident_app(0),
                  *renamed = database("v2");
    mu_pairs_add(&renamed->borrows, "data", "/db data");
    put_ok(w, old);
    up_both(renamed, retired);
    pass(620);
    assert_has(view_deployment(w).waiting_for, "is paused");
    assert_int_equal(count(w, "v2"), 1);
    assert_int_equal(w->launched, 2);
}

static void a_migration_stays_when_another_service_fails(void **state)
{
    (void)state;
    up_both(with_data(service("/a", "v1")), service("/b", "b1"));
    pass(3);
    crashes(0, "b2", 3);
    up_both(with_data(service("/a", "v2")), service("/b", "b2"));
    pass(2);
    mu_auto_free char *task = mu_xstrdup(task_with(w, "v2"));
    pass(13);
    assert_non_null(task_with(w, "b1")); /* before the rollback is decided */
    assert_has(view_deployment(w).waiting_for, "/a: the release has failed");
    pass(45);
    assert_story(w, "/b", "b1 succeeded, b2 failed, b1 succeeded");
    assert_has(story_of(w, "/b").reason, "/a keeps its new image");
    assert_string_equal(task_with(w, "v2"), task);
}

static void a_running_one_off_stays_when_another_service_fails(void **state)
{
    (void)state;
    rules[0] = (struct exit_rule){"v1", 0, MU_TASK_FINISHED};
    up_both(without_restart(service("/a", "v1")), service("/b", "b1"));
    pass(3);
    crashes(1, "b2", 0);
    up_both(without_restart(service("/a", "v2")), service("/b", "b2"));
    pass(30);
    assert_story(w, "/b", "b1 succeeded, b2 failed, b1 succeeded");
    assert_int_equal(count(w, "v2"), 1);
}

static void a_written_policy_or_the_same_image_is_rolled_back(void **state)
{
    (void)state;
    struct mu_app *next[] = {database("v2"), database("v2")};
    next[0]->rolls_back_over_data = true;
    set_text(&next[1]->image, "v1@" DIGEST);
    for (size_t i = 0; i < MU_COUNT_OF(next); i++) {
        begin_migration(next[i]);
        pass(40);
        probe("v2", false, 4);
        probe("v1", true, 1);
        assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
        start_over();
    }
}

/* ---- random days ---- */

/* What the agents see of /a. Its commands are "a1", "a2" and so on. */
struct day {
    uint64_t seed;
    struct mu_prng prng;
    long newest;     /* the last version that the user has deployed */
    long data;       /* the newest version that may have changed the data */
    size_t refusals; /* seconds in which the data has ruled out a rollback */
    char names[2][16];
};

static void watch_data(struct day *d)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        const char *cmd = t->info->command.value;
        const int64_t *since = mu_map_get(&started, t->info->id.s);
        if (cmd[0] != 'a' || t->state != MU_TASK_RUNNING) {
            continue;
        }
        long number = strtol(cmd + 1, NULL, 10);
        if (number < d->data) {
            fail_msg("seed %d: %s runs on the data of a%ld. %s", (int)d->seed, cmd,
                     d->data, story_of(w, "/a").results);
        }
        if (since != NULL && second - *since > 30) {
            d->data = number;
        }
    }
    d->refusals += row_of_a().is_kept_for_data;
}

static void deploy_at_random(struct day *d)
{
    static const int64_t lifetimes[] = {0, 3, 12, 40, INT32_MAX, INT32_MAX};
    d->newest++;
    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(d->names[i], sizeof(d->names[i]), "%c%d", "ab"[i],
                       (int)d -> newest);
        crashes(i, d->names[i],
                lifetimes[mu_prng_below(&d->prng, MU_COUNT_OF(lifetimes))]);
    }
    struct mu_app *a = with_data(service("/a", d->names[0]));
    a = mu_prng_chance(&d->prng, 300000) ? after_b(a) : a;
    a = mu_prng_chance(&d->prng, 300000) ? with_check(a) : a;
    a = mu_prng_chance(&d->prng, 300000) ? without_restart(a) : a;
    a->release.pauses_on_failure = mu_prng_chance(&d->prng, 200000);
    a->release.deadline_ms = 60000;
    const struct mu_app *apps[] = {a, service("/b", d->names[1])};
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = apps,
                                         .app_count = 2,
                                         .force = true};
    (void)world_command(w, &c); /* the leader may die before it responds */
    world_run(w);
    mu_app_unref(apps[0]);
    mu_app_unref(apps[1]);
}

static void no_older_image_ever_runs_on_newer_data(void **state)
{
    (void)state;
    size_t refusals = 0, rollbacks = 0;
    for (uint64_t seed = 1; seed <= test_rounds(200); seed++) {
        struct day d = {.seed = seed};
        mu_prng_seed(&d.prng, seed);
        up_both(with_data(service("/a", "a0")), service("/b", "b0"));
        for (int i = 0; i < 400; i++) {
            uint64_t event = mu_prng_below(&d.prng, 60);
            if (event == 0) {
                deploy_at_random(&d);
            } else if (event == 1) {
                w->crash_at = w->durable + mu_prng_range(&d.prng, 1, 4);
            } else if (event == 2 && fake_count(w, "/a", true, NULL) > 0) {
                const char *id = fake_nth(w, "/a", 0);
                d.data = strtol(fake_task(w, id)->info->command.value + 1, NULL, 10);
                fake_update(w, id, MU_TASK_KILLED);
            }
            pass(1);
            watch_data(&d);
        }
        refusals += d.refusals;
        rollbacks += story_of(w, "/a").rollbacks;
        start_over();
    }
    assert_true(refusals > 0 && rollbacks > 0);
}

/* ---- health ---- */

static void health_has_dockers_three_states(void **state)
{
    (void)state;
    static const struct {
        bool is_good;
        int times;
        uint32_t healthy, unhealthy;
    } steps[] = {{false, 3, 0, 0},
                 {false, 1, 0, 1},
                 {true, 1, 1, 0},
                 {false, 3, 1, 0},
                 {false, 1, 0, 1}};
    deploy(w, with_check(service("/a", "v1")));
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        probe("v1", steps[i].is_good, steps[i].times);
        assert_int_equal(view_app(w, "/a").healthy, steps[i].healthy);
        assert_int_equal(view_app(w, "/a").unhealthy, steps[i].unhealthy);
    }
}

static void a_long_start_period_extends_the_deadline(void **state)
{
    (void)state;
    deploy(w, service("/a", "v1"));
    pass(3);
    struct mu_app *a = with_check(service("/a", "v2"));
    a->checks.v[0].grace_ms = 900000;
    deploy(w, a);
    pass(850);
    assert_story(w, "/a", "v2 running, v1 succeeded");
    probe("v2", false, 4);
    pass(3);
    assert_story(w, "/a", "v1 succeeded, v2 failed, v1 succeeded");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_old_version_runs_again_within_a_minute),
        TEST(one_crash_is_no_loop_but_prolongs_the_watch),
        TEST(a_first_start_may_crash_until_the_deadline),
        TEST(crashes_count_once_the_other_service_is_ready),
        TEST(a_dependency_without_a_check_gets_time_to_start),
        TEST(two_crashing_services_do_not_excuse_each_other),
        TEST(exit_code_0_without_ports_is_no_crash),
        TEST(a_version_that_keeps_crashing_is_no_rollback_target),
        TEST(a_version_that_recovers_is_good_even_in_a_later_outage),
        TEST(an_outage_after_the_probation_rolls_nothing_back),
        TEST(a_late_final_exit_is_rolled_back_despite_failed_commits),
        TEST(a_version_without_a_mark_survives_an_outage_under_a_new_leader),
        TEST(the_outage_of_a_dependency_fails_no_probation),
        TEST(crashes_after_a_restore_say_nothing_about_the_release),
        TEST(a_migration_outlasts_its_check_and_the_deadline),
        TEST(a_check_that_replaces_instances_spares_a_migration),
        TEST(one_long_or_interrupted_attempt_rules_out_the_rollback),
        TEST(the_old_image_does_not_start_while_a_fix_waits),
        TEST(a_failed_wait_for_a_dependency_starts_no_old_image),
        TEST(a_renamed_service_keeps_migrating),
        TEST(a_migration_stays_when_another_service_fails),
        TEST(a_running_one_off_stays_when_another_service_fails),
        TEST(a_written_policy_or_the_same_image_is_rolled_back),
        TEST(no_older_image_ever_runs_on_newer_data),
        TEST(health_has_dockers_three_states),
        TEST(a_long_start_period_extends_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
