/* A version remembers the digests of its images. All apps name the tag "i:1", and
 * w.digest is what the registry has under it. */
#include "residents_kit.h"

#include "apps/applying/project_keys.h"
#include "apps/secret_names.h"
#include "containers/images/ids.h"

#define HEX(c) c c c c c c c c c c c c c c c c
#define A "sha256:" HEX("aaaa")
#define B "sha256:" HEX("bbbb")
#define C "sha256:" HEX("cccc")

enum kind { ROLLING, CANARY, STOPS_FIRST, RESIDENT, EVERY_HOST, POD, KINDS };

static void make_pod_of(struct mu_app *a)
{
    static const char *const names[] = {"web", "side"};
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        struct mu_pod_container *c = mu_app_add_container(a);
        c->name = mu_xstrdup(names[i]);
        c->image = mu_xstrdup("i:1");
        c->cpus_milli = 100;
        c->mem_milli = 32000;
    }
    mu_text_set(&a->cmd, NULL);
    a->cpus_milli = 300;
    a->mem_milli = 96000;
    a->pod->executor_cpus_milli = 100;
    a->pod->executor_mem_milli = 32000;
    a->disk_milli = a->pod->executor_disk_milli = 10000;
}

static struct mu_app *version(enum kind kind, const char *build)
{
    struct mu_app *a = kind == RESIDENT ? resident_app(2) : make_app("/a", 2);
    set_text(&a->id, "/a");
    mu_pairs_add(&a->env, "BUILD", build);
    a->release = (struct mu_release_policy){.is_set = true,
                                            .canaries = kind == CANARY,
                                            .watch_ms = 5000,
                                            .deadline_ms = 60000};
    a->every_host = kind == EVERY_HOST;
    if (kind == STOPS_FIRST) {
        a->upgrade = (struct mu_upgrade_strategy){0, 0};
    }
    if (kind == POD) {
        make_pod_of(a);
        return a;
    }
    a->has_container = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->image = mu_xstrdup("i:1");
    return a;
}

static void deploy(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put_forced(w, a);
    world_advance(w, 30000);
    assert_ok(w, c);
}

static void restart(struct world *w)
{
    (void)world_ids(w, MU_CMD_APP_RESTART, "/a", true, false);
    world_advance(w, 30000);
}

static void open_with(struct world *w, struct mu_app *a)
{
    world_open(w);
    w->digest = A;
    deploy(w, a);
    assert_false(view_deployment(w).found);
    w->digest = B;
    w->kills = w->launched = 0;
}

/* Return a running task with this image, or NULL, and count all such tasks. */
static const char *find_image(struct world *w, const char *image, size_t *out_count)
{
    const char *found = NULL;
    *out_count = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->state == MU_TASK_RUNNING && strcmp(t->info->container.image, image) == 0) {
            found = t->info->id.s;
            ++*out_count;
        }
    }
    return found;
}

static void assert_all_run(struct world *w, const char *image, size_t wanted)
{
    size_t count = 0, all = 0;
    (void)find_image(w, image, &count);
    mu_map_foreach (e, &w->tasks) {
        all += ((const struct fake_task *)e->value)->state == MU_TASK_RUNNING;
    }
    assert_int_equal(count, wanted);
    assert_int_equal(all, wanted);
}

static void fail_one(struct world *w, const char *image)
{
    size_t count = 0;
    mu_auto_free char *id = mu_xstrdup(find_image(w, image, &count));
    if (id != NULL) {
        fake_update(w, id, MU_TASK_FAILED);
    }
}

static void take_warning(void *arg, const void *data)
{
    const char *text =
        mu_pairs_get(&((const struct mu_app_row *)data)->app->image_warnings, "");
    (void)mu_buf_puts(arg, text != NULL ? text : "");
}

/* part NULL: there must be no warning. */
static void assert_warning(struct world *w, const char *part)
{
    MU_AUTO_BUF(text, 4096);
    (void)scheduler_query(w->s, &w->now, MU_Q_APPS, "/a", take_warning, &text);
    if (part != NULL ? strstr(mu_buf_str(&text), part) == NULL : text.len > 0) {
        fail_msg("the warning is '%s'", mu_buf_str(&text));
    }
}

static void
a_failed_release_goes_back_to_the_old_image_whenever_the_leader_dies(void **state)
{
    (void)state;
    for (enum kind kind = 0; kind < KINDS; kind++) {
        bool has_crashed = true;
        for (uint64_t n = 2; has_crashed && n < 14; n++) {
            struct world w;
            open_with(&w, version(kind, "1"));
            w.crash_at = w.durable + n / 2;
            w.crash_answered = n % 2 == 1;
            (void)world_put(&w, version(kind, "2"));
            for (int i = 0; i < 40; i++) {
                world_advance(&w, 1000);
                fail_one(&w, "i:1@" B);
            }
            has_crashed = w.crashes > 0;
            world_crash(&w);
            world_advance(&w, 1000);
            fail_one(&w, "i:1@" A);
            world_advance(&w, 30000);
            assert_false(view_deployment(&w).found);
            assert_all_run(&w, "i:1@" A, kind == POD ? 4 : 2);
            world_close(&w);
        }
    }
}

static void nothing_starts_or_stops_until_the_digest_is_stored(void **state)
{
    (void)state;
    for (enum kind kind = 0; kind < KINDS; kind++) {
        struct world w;
        open_with(&w, version(kind, "1"));
        w.resolved_state = MU_TASK_STAGING;
        w.resolved_text = "asking";
        deploy(&w, version(kind, "2"));
        assert_non_null(strstr(view_deployment(&w).waiting_for,
                               "the digest of i:1 is not known yet: the agent on h"));
        w.resolved_state = 0;
        w.resolved_text = NULL;
        w.fail_commits = 3;
        world_advance(&w, 2000);
        assert_int_equal(w.kills + w.launched, 0);
        w.digest = C; /* the tag moves in the middle of the release */
        world_advance(&w, 60000);
        assert_all_run(&w, "i:1@" B, kind == POD ? 4 : 2);
        world_close(&w);
    }
}

static void only_a_release_or_a_restart_resolves_the_tag_again(void **state)
{
    struct world w;
    (void)state;
    struct mu_app *a = version(ROLLING, "1");
    a->force_pull = true;
    open_with(&w, mu_app_clone(a));
    int64_t first_ms = view_app(&w, "/a").version_ms;
    deploy(&w, mu_app_clone(a));
    assert_int_equal(view_app(&w, "/a").version_ms, first_ms);
    a->instances = 3;
    deploy(&w, mu_app_clone(a));
    assert_all_run(&w, "i:1@" A, 3);
    assert_false(fake_task(&w, fake_nth(&w, "/a", 0))->info->container.force_pull);
    restart(&w);
    assert_all_run(&w, "i:1@" B, 3);
    a->restores_ms = first_ms;
    deploy(&w, a);
    assert_all_run(&w, "i:1@" A, 3);

    w.digest = C;
    (void)world_ids(&w, MU_CMD_APP_RESTART, "/a", false, false);
    world_advance(&w, 2000);
    fail_one(&w, "i:1@" C);
    world_advance(&w, 30000);
    assert_all_run(&w, "i:1@" A, 3);
    world_close(&w);
}

static void the_return_to_the_last_good_definition_keeps_its_instances(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, version(CANARY, "1"));
    struct mu_app *a = version(CANARY, "2");
    a->release.promotes_by_hand = true;
    deploy(&w, a);
    deploy(&w, version(CANARY, "1"));
    assert_all_run(&w, "i:1@" A, 2);
    assert_int_equal(w.kills, 1);
    world_close(&w);
}

static void each_answer_of_the_agent_has_its_result(void **state)
{
    static const struct {
        uint32_t state;
        bool force_pull, had_digest;
        const char *digest, *text, *image, *warning, *build;
    } rows[] = {
        {MU_TASK_FINISHED, false, true, NULL, "it is local", "i:1", "it is local.", "2"},
        {MU_TASK_FINISHED, false, true, NULL, NULL, "i:1", "too old", "2"},
        {MU_TASK_FINISHED, false, true, "sha256:x y", NULL, "i:1", "No digest", "2"},
        {MU_TASK_DROPPED, false, true, NULL, "cannot", "i:1", "too old", "2"},
        {MU_TASK_FINISHED, false, true, C, "down", "i:1@" A, "last digest stays", "2"},
        {MU_TASK_FINISHED, false, false, C, "down", "i:1", "down.", "2"},
        {MU_TASK_FAILED, false, true, NULL, "down", "i:1@" A, "down.", "2"},
        {MU_TASK_FAILED, false, false, NULL, "down", "i:1", NULL, "1"},
        {MU_TASK_FAILED, true, true, NULL, "down", "i:1@" A, NULL, "1"},
        {MU_TASK_LOST, false, true, NULL, "no engine", "i:1@" A, NULL, "1"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        struct mu_app *a = version(STOPS_FIRST, "1");
        a->release.is_set = rows[i].had_digest;
        open_with(&w, a);
        w.resolved_state = rows[i].state;
        w.resolved_text = rows[i].text;
        w.digest = rows[i].digest;
        a = version(STOPS_FIRST, "2");
        a->force_pull = rows[i].force_pull;
        deploy(&w, a);
        world_advance(&w, 60000);
        assert_false(view_deployment(&w).found);
        assert_all_run(&w, rows[i].image, 2);
        assert_warning(&w, rows[i].warning);
        const struct mu_task_info *t = fake_task(&w, fake_nth(&w, "/a", 0))->info;
        assert_string_equal(mu_pairs_get(&t->command.env, "BUILD"), rows[i].build);
        assert_int_equal(w.kills, strcmp(rows[i].build, "2") == 0 ? 2 : 0);
        world_close(&w);
    }
}

static void an_agent_without_the_fetcher_is_asked_last(void **state)
{
    (void)state;
    /* Two agents are up. In the last round, neither has the fetcher. */
    for (size_t able = 0; able <= 2; able++) {
        struct world w;
        world_open(&w);
        for (size_t i = 0; i < WORLD_AGENTS; i++) {
            w.agents[i].lacks_fetcher = i != able;
            fake_host_state(&w, i);
        }
        world_advance(&w, 1000);
        w.digest = A;
        deploy(&w, version(ROLLING, "1"));
        assert_all_run(&w, able < 2 ? "i:1@" A : "i:1", 2);
        assert_warning(&w, able < 2 ? NULL : "the extension 'fetcher'");
        world_close(&w);
    }
}

static void a_silent_registry_does_not_hold_a_release_for_long(void **state)
{
    static const struct {
        bool had_digest, force_pull, advances;
        const char *image, *warning;
        size_t kills;
    } rows[] = {
        {true, false, false, "i:1@" A, "has not responded", 2},
        {false, false, false, "i:1", "has not responded", 2},
        {true, true, false, "i:1@" A, NULL, 0},
        {true, false, true, "i:1@" A, NULL, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        struct mu_app *a = version(STOPS_FIRST, "1");
        a->release.is_set = rows[i].had_digest;
        open_with(&w, a);
        w.resolved_state = MU_TASK_STAGING;
        w.awaits_registry = true;
        w.prepare_advances = rows[i].advances;
        a = version(STOPS_FIRST, "2");
        a->force_pull = rows[i].force_pull;
        deploy(&w, a);
        assert_int_equal(w.kills, rows[i].kills);
        assert_all_run(&w, rows[i].image, 2);
        assert_warning(&w, rows[i].warning);
        world_close(&w);
    }
}

static void only_releases_and_compose_get_digests(void **state)
{
    static const struct {
        bool has_release, is_compose, is_remote;
        const char *name, *image, *warning;
    } rows[] = {
        {.name = "i:1", .image = "i:1"},
        {.is_compose = true, .name = "r:5000/i", .image = "r:5000/i:latest@" A},
        {.has_release = true, .name = "i@" C, .image = "i@" C},
        {.has_release = true, .name = "i:1", .image = "i:1@" A},
        {.has_release = true,
         .is_remote = true,
         .name = "i:1",
         .image = "i:1",
         .warning = "apart from the master"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct world w;
        world_create(&w);
        w.cfg.has_remote_master = rows[i].is_remote;
        w.digest = A;
        world_crash(&w); /* starts a scheduler with these settings */
        struct mu_app *a = version(ROLLING, "1");
        set_text(&a->image, rows[i].name);
        a->release.is_set = rows[i].has_release;
        if (rows[i].is_compose) {
            mu_pairs_add(&a->labels, "MUSTER_PORT_VARIABLES", "false");
        }
        deploy(&w, a);
        assert_all_run(&w, rows[i].image, 2);
        assert_warning(&w, rows[i].warning);
        world_close(&w);
    }
}

static void a_version_without_instances_needs_no_digest(void **state)
{
    (void)state;
    for (int i = 0; i < 4 * KINDS; i++) {
        struct world w;
        enum kind kind = (enum kind)(i % KINDS);
        open_with(&w, version(kind, "1"));
        w.resolved_state = MU_TASK_STAGING;
        struct mu_app *a = version(kind, "2");
        if (i / KINDS % 2 == 1) {
            mu_strings_add(&a->jobs_before, "migrate");
        }
        if (i / KINDS >= 2) {
            deploy(&w, mu_app_clone(a));
        }
        a->instances = 0;
        deploy(&w, a);
        assert_false(view_deployment(&w).found);
        assert_all_run(&w, "", 0);
        restart(&w);
        assert_false(view_deployment(&w).found);
        w.resolved_state = 0;
        a = version(kind, "2");
        a->instances = kind == EVERY_HOST ? 1 : 2;
        deploy(&w, a);
        assert_all_run(&w, "i:1@" B, kind == POD ? 4 : 2);
        world_close(&w);
    }
}

static void adding_release_restarts_nothing_and_warns(void **state)
{
    struct world w;
    (void)state;
    struct mu_app *a = version(ROLLING, "1");
    a->release.is_set = false;
    open_with(&w, a);
    deploy(&w, version(ROLLING, "1"));
    assert_int_equal(w.kills, 0);
    assert_warning(&w, "A restart finds the digest.");
    restart(&w);
    assert_all_run(&w, "i:1@" B, 2);
    assert_warning(&w, NULL);
    world_close(&w);
}

static void a_job_before_the_release_gets_the_digest(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, version(ROLLING, "1"));
    struct mu_app *a = version(ROLLING, "2");
    mu_strings_add(&a->jobs_before, "migrate");
    deploy(&w, a);
    assert_int_equal(w.jobs.runs.count, 1);
    assert_string_equal(mu_pairs_get(&w.jobs.runs.v[0].release->image_digests, ""), B);
    world_close(&w);
}

static void an_app_that_is_defined_anew_takes_the_digest_of_its_orphans(void **state)
{
    (void)state;
    for (enum kind kind = 0; kind < KINDS; kind++) {
        struct world w;
        open_with(&w, version(kind, "1"));
        world_copy_records(&w.records, NULL);
        for (size_t i = 0; i < WORLD_AGENTS; i++) {
            w.agents[i].is_unlisted = true;
        }
        world_crash(&w);
        world_advance(&w, 20 * MINUTE_MS);
        deploy(&w, version(kind, "1"));
        assert_int_equal(w.kills + w.launched, 0);
        assert_int_equal(view_count(&w, MU_Q_ORPHANS, NULL), 0);
        fail_one(&w, "i:1@" A);
        world_advance(&w, 30000);
        assert_all_run(&w, "i:1@" A, kind == POD ? 4 : 2);
        world_close(&w);
    }
}

static void the_copy_of_a_forgotten_version_keeps_its_digest(void **state)
{
    (void)state;
    for (int is_wished = 0; is_wished <= 1; is_wished++) {
        struct world w;
        world_open(&w);
        w.digest = B;
        struct mu_app *copy = version(ROLLING, "1");
        mu_pairs_add(&copy->image_digests, "", A);
        if (is_wished) {
            copy->image_choice = MU_IMAGE_GIVEN;
        }
        deploy(&w, copy);
        assert_all_run(&w, is_wished ? "i:1@" A : "i:1@" B, 2);
        world_close(&w);
    }
}

static struct mu_app *compose_service(enum kind kind, const char *build)
{
    struct mu_app *a = version(kind, build);
    make_service(a);
    return a;
}

static void a_compose_service_changes_its_image_only_on_request(void **state)
{
    (void)state;
    static const struct {
        const char *build, *image;
        enum mu_image_choice choice;
        const char *runs;
    } rows[] = {
        {"2", "i:1", MU_IMAGE_KEEP, "i:1@" A},
        {"1", "i:2", MU_IMAGE_KEEP, "i:2@" B},
        {"1", "i:1", MU_IMAGE_GIVEN, "i:1@" C},
        {"2", "i:1", MU_IMAGE_GIVEN, "i:1@" C},
        {"1", "i:1", MU_IMAGE_FOLLOW_TAG, "i:1@" A},
        {"2", "i:1", MU_IMAGE_FOLLOW_TAG, "i:1@" B},
    };
    for (enum kind kind = 0; kind < POD; kind++) {
        for (size_t i = 0; i < COUNT_OF(rows); i++) {
            struct world w;
            open_with(&w, compose_service(kind, "1"));
            struct mu_app *next = compose_service(kind, rows[i].build);
            set_text(&next->image, rows[i].image);
            next->image_choice = rows[i].choice;
            if (rows[i].choice == MU_IMAGE_GIVEN) {
                mu_pairs_add(&next->image_digests, "", C);
            }
            deploy(&w, next);
            assert_all_run(&w, rows[i].runs, 2);
            world_close(&w);
        }
    }
}

static void a_restart_keeps_the_image_on_request(void **state)
{
    (void)state;
    struct world w;
    const char *id = "/a";
    struct mu_command_request c = {
        .struct_size = sizeof(c), .type = MU_CMD_APP_RESTART, .ids = &id, .id_count = 1};
    open_with(&w, compose_service(RESIDENT, "1"));
    c.keeps_images = true;
    (void)world_command(&w, &c);
    world_advance(&w, 30000);
    assert_int_equal(w.launched, 2);
    assert_all_run(&w, "i:1@" A, 2);
    restart(&w);
    assert_all_run(&w, "i:1@" B, 2);
    world_close(&w);
}

static struct mu_app *loaded_version(enum kind kind, const char *id)
{
    struct mu_app *a = version(kind, "1");
    a->release = (struct mu_release_policy){0};
    mu_pairs_add(&a->labels, PLUG_LABEL_IMAGE_ID, id);
    return a;
}

static void assert_earlier_image(struct world *w, const char *id)
{
    assert_all_run(w, "i:1", 2);
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        const char *label = mu_pairs_get(&t->info->labels, PLUG_LABEL_EARLIER_IMAGE);
        if (t->state == MU_TASK_RUNNING) {
            assert_string_equal(label != NULL ? label : "", id);
        }
    }
}

static void only_a_rollback_to_an_image_id_ignores_the_tag(void **state)
{
    static const struct {
        const char *id;
        bool is_rollback;
    } rows[] = {{B, false}, {A, false}, {B, false}, {A, true}, {B, false}};
    struct world w;
    (void)state;
    open_with(&w, loaded_version(STOPS_FIRST, A));
    int64_t first_ms = view_app(&w, "/a").version_ms;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *earlier = rows[i].is_rollback ? rows[i].id : "";
        size_t prepares = w.prepares;
        struct mu_app *a = loaded_version(STOPS_FIRST, rows[i].id);
        a->restores_ms = rows[i].is_rollback ? first_ms : 0;
        deploy(&w, a);
        assert_earlier_image(&w, earlier);
        /* The host looks for the image before an instance stops. */
        assert_int_equal(w.prepares > prepares, rows[i].is_rollback);
        /* These versions push out all others. */
        for (size_t k = 0; rows[i].is_rollback && k < 60; k++) {
            a = loaded_version(STOPS_FIRST, rows[i].id);
            a->instances = k % 2 == 0 ? 1 : 2;
            deploy(&w, a);
        }
        world_crash(&w);
        world_advance(&w, 30000);
        restart(&w);
        assert_earlier_image(&w, earlier);
    }
    world_close(&w);
}

static void a_rollback_to_an_image_id_waits_until_all_agents_know_it(void **state)
{
    struct world w;
    (void)state;
    open_with(&w, loaded_version(ROLLING, A));
    int64_t first_ms = view_app(&w, "/a").version_ms;
    w.agents[0].is_old = true;
    w.cfg.query_master = fake_list_agents;
    w.cfg.explain_arg = &w;
    world_crash(&w);
    world_advance(&w, 30000);
    deploy(&w, loaded_version(ROLLING, B));
    struct mu_app *a = loaded_version(ROLLING, A);
    a->restores_ms = first_ms;
    uint64_t c = world_put_forced(&w, a);
    world_run(&w);
    assert_int_equal(world_reply(&w, c)->status, MU_E_INVALID);
    deploy(&w, loaded_version(ROLLING, A));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            a_failed_release_goes_back_to_the_old_image_whenever_the_leader_dies),
        cmocka_unit_test(nothing_starts_or_stops_until_the_digest_is_stored),
        cmocka_unit_test(only_a_release_or_a_restart_resolves_the_tag_again),
        cmocka_unit_test(the_return_to_the_last_good_definition_keeps_its_instances),
        cmocka_unit_test(each_answer_of_the_agent_has_its_result),
        cmocka_unit_test(an_agent_without_the_fetcher_is_asked_last),
        cmocka_unit_test(a_silent_registry_does_not_hold_a_release_for_long),
        cmocka_unit_test(the_copy_of_a_forgotten_version_keeps_its_digest),
        cmocka_unit_test(a_compose_service_changes_its_image_only_on_request),
        cmocka_unit_test(a_restart_keeps_the_image_on_request),
        cmocka_unit_test(only_a_rollback_to_an_image_id_ignores_the_tag),
        cmocka_unit_test(a_rollback_to_an_image_id_waits_until_all_agents_know_it),
        cmocka_unit_test(only_releases_and_compose_get_digests),
        cmocka_unit_test(a_version_without_instances_needs_no_digest),
        cmocka_unit_test(adding_release_restarts_nothing_and_warns),
        cmocka_unit_test(a_job_before_the_release_gets_the_digest),
        cmocka_unit_test(an_app_that_is_defined_anew_takes_the_digest_of_its_orphans),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
