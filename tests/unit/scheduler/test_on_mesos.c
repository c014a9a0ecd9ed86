/* The app scheduler in a process of its own: the checks of tasks on agents of Mesos, and
 * masters of an older version. */
#include "world.h"

#include "apps/check_left_out.h"
#include "containers/linux_info.h"
#include "machine/health/on_mesos.h"

#define ATTEMPT "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED"

/* Make an app with one check for each letter. Health checks: C is COMMAND, M is
 * MESOS_HTTP and H is HTTP. r is a readiness check. General checks: e is exec, h is http,
 * s is https. */
static struct mu_app *app_with(const char *letters)
{
    struct mu_app *a = make_app("/a", 1);
    (void)mu_app_add_port(a);
    for (const char *l = letters; *l != '\0'; l++) {
        struct mu_check *c = mu_checks_add(&a->checks);
        c->purpose = *l == 'r'   ? MU_CHECK_READINESS
                     : *l >= 'a' ? MU_CHECK_GENERAL
                                 : MU_CHECK_HEALTH;
        c->protocol = *l == 'C' || *l == 'e' ? MU_CHECK_COMMAND
                      : *l == 's'            ? MU_CHECK_HTTPS
                                             : MU_CHECK_HTTP;
        c->is_inside = strchr("Mhs", *l) != NULL;
        c->max_failures = 3;
    }
    return a;
}

static void each_check_has_one_runner_or_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *checks;
        bool is_closed; /* a bridge network without published ports */
        /* For each check: nobody (-), the process, Mesos' health check, Mesos' general
         * one. */
        const char *runners;
        const char *refused;
    } rows[] = {
        {"HMr", false, "php", NULL},
        {"CM", false, "hp", NULL},
        {"MC", false, "h-", "/healthChecks"},
        {"CC", false, "h-", "/healthChecks"},
        {"e", false, "g", NULL},
        {"Ch", false, "hg", NULL},
        {"s", false, "p", NULL},
        {"Mh", true, "hg", NULL},
        {"s", true, "-", "/check"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_app *a = app_with(rows[i].checks);
        a->network_mode = rows[i].is_closed ? MU_APP_NET_BRIDGE : MU_APP_NET_HOST;
        char runners[8] = "";
        for (size_t k = 0; k < a->checks.count; k++) {
            runners[k] = "-phg"[on_mesos_runner(a, k)];
        }
        assert_string_equal(runners, rows[i].runners);
        const char *path = "";
        assert_int_equal(on_mesos_refuse(a, &path, NULL),
                         rows[i].refused != NULL ? MU_E_INVALID : 0);
        assert_string_equal(path, rows[i].refused != NULL ? rows[i].refused : "");
        mu_app_unref(a);
    }
}

static void a_check_inside_a_bridge_network_goes_to_the_published_port(void **state)
{
    (void)state;
    struct mu_app *a = app_with("CM");
    a->network_mode = MU_APP_NET_BRIDGE;
    mu_app_add_mapping(a)->container_port = 79;
    mu_app_add_mapping(a)->container_port = 80;
    a->checks.v[1].has_port = true;
    a->checks.v[1].port = 80;
    a->mappings[0].has_host_port = true;
    assert_int_equal(on_mesos_runner(a, 1), RUNNER_NOBODY);
    a->mappings[1].has_host_port = true;
    struct mu_msg m = {0};
    mu_checks_copy(&m.checks, &a->checks);
    on_mesos_keep_own(a, (const uint16_t[]){31000, 31001}, &m);
    assert_int_equal(m.checks.count, 1);
    assert_int_equal(m.checks.v[0].port, 31001);
    mu_msg_release(&m);
    mu_app_unref(a);
}

/* ---- the health that Mesos reports ---- */

/* Capital letters are healthy. a: an attempt, r: an answer to RECONCILE, g: an update
 * about the general check. */
static struct mu_task_status status_of(char kind, int64_t wall_ms)
{
    struct mu_task_status st = {.state = MU_TASK_RUNNING,
                                .wall_ms = wall_ms,
                                .has_healthy = true,
                                .healthy = kind < 'a'};
    bool is_answer = kind == 'r' || kind == 'R';
    st.source = is_answer ? MU_SOURCE_MASTER : MU_SOURCE_EXECUTOR;
    (void)snprintf(st.reason, sizeof(st.reason), "%s",
                   is_answer                    ? "REASON_RECONCILIATION"
                   : kind == 'a' || kind == 'A' ? ATTEMPT
                                                : "REASON_TASK_CHECK_STATUS_UPDATED");
    return st;
}

static void only_new_attempts_count_as_failures(void **state)
{
    (void)state;
    static const struct {
        const char *statuses; /* each is a letter of status_of() and its time */
        bool is_good;
        uint32_t failures;
    } rows[] = {
        {"A1a2a3a4", false, 3}, {"A1a2r3r4r5", false, 1}, {"A1a2g3g4", false, 1},
        {"A1a2a2", false, 1},   {"A1a2r3a2", false, 1},   {"a1a2a1a2", false, 2},
        {"A1a2A1", false, 1},   {"a1A2a1", true, 0},      {"a1a2R3", true, 0},
        {"R1", true, 0},        {"r9", false, 0},         {"r9a1a2", false, 2},
        {"R9a1", false, 1},     {"a5A1R9", true, 0},
    };
    struct mu_app *a = app_with("M");
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_check_results all = {0};
        for (const char *s = rows[i].statuses; *s != '\0'; s += 2) {
            const struct mu_task_status st = status_of(s[0], s[1] - '0');
            on_mesos_take_status(a, &st, &all);
        }
        const struct mu_check_result *r = &all.v[0];
        if (!r->is_known || r->is_good != rows[i].is_good ||
            r->failures != rows[i].failures ||
            (r->is_good ? r->first_success_ms == 0 : r->cause == NULL)) {
            fail_msg("%s: good=%d failures=%u", rows[i].statuses, r->is_good,
                     r->failures);
        }
        mu_check_results_release(&all);
    }
    mu_app_unref(a);
}

static void results_that_an_older_version_has_copied_are_dropped(void **state)
{
    (void)state;
    struct mu_app *a = app_with("CMCe");
    struct mu_check_results all = {0};
    for (size_t i = 0; i < a->checks.count; i++) {
        *mu_check_results_add(&all) = (struct mu_check_result){
            .is_known = true, .is_good = true, .last_success_ms = 1};
    }
    const struct mu_task_status st = status_of('R', 2);
    on_mesos_take_status(a, &st, &all);
    assert_true(all.v[0].is_good);
    assert_true(plug_check_is_left_out(&all.v[1]) && plug_check_is_left_out(&all.v[2]));
    assert_false(all.v[3].is_known || all.v[3].is_good);
    mu_check_results_release(&all);
    mu_app_unref(a);
}

/* ---- the whole scheduler ---- */

static void open_remote(struct world *w, uint32_t master_abilities)
{
    world_create(w);
    scheduler_destroy(w->s);
    w->cfg.has_remote_master = true;
    w->master_abilities = master_abilities;
    w->s = scheduler_create(&w->cfg);
    w->agents[0].is_old = w->agents[1].is_old = master_abilities == 0; /* no results */
    world_start(w);
    world_connect(w);
    world_run(w);
}

static void expose_is_refused_beside_any_remote_master(void **state)
{
    (void)state;
    struct world w;
    open_remote(&w, 0);
    struct mu_app *a = make_app("/a", 0);
    mu_app_add_exposed(a)->as = 80;
    assert_refused_with(
        &w, world_put(&w, a), MU_E_INVALID,
        "'expose' has no effect here, because this app scheduler runs apart from the "
        "master. Leave it out, or send the app to the scheduler inside 'muster master'.");
    world_close(&w);
}

static void files_are_refused_where_a_remote_master_cannot_carry_them(void **state)
{
    (void)state;
    static char text[32 * 1024 + 2];
    memset(text, 'x', sizeof(text) - 1);
    for (int is_muster = 0; is_muster < 2; is_muster++) {
        struct world w;
        open_remote(&w, is_muster ? MU_ABILITIES : 0);
        struct mu_app *a = make_app("/a", 0);
        (void)mu_files_add(&a->files, MU_FILE_TEXT, "conf", is_muster ? text : "");
        assert_refused_with(
            &w, world_put(&w, a), MU_E_INVALID,
            is_muster
                ? "'files' may have only 32 KiB here, because this app scheduler runs "
                  "apart from the master. Download larger files with 'fetch'."
                : "Mesos' agents cannot provide 'files'. Download them with 'fetch', "
                  "or put them into the image.");
        world_close(&w);
    }
}

static struct mu_task_id run_app(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
    struct mu_task_id id;
    (void)snprintf(id.s, sizeof(id.s), "%s", fake_nth(w, "/a", 0));
    return id;
}

static struct mu_msg *post(struct world *w, uint32_t type)
{
    MU_VEC_PUSH_ZERO(&w->inbox);
    struct mu_msg *m = &w->inbox.v[w->inbox.count - 1];
    mu_msg_init(m, type);
    return m;
}

static void from_mesos(struct world *w, const struct mu_task_id *id, const char *kinds)
{
    for (; *kinds != '\0'; kinds++) {
        world_advance(w, 10);
        struct mu_task_status st = status_of(*kinds, w->now.wall_ms);
        st.task_id = *id;
        mu_msg_add_status(post(w, MU_MSG_UPDATE), &st);
        world_run(w);
    }
}

static void
from_process(struct world *w, const struct mu_task_id *id, struct mu_check_result r)
{
    struct mu_msg *m = post(w, MU_MSG_SET_CHECKS);
    m->task_id = *id;
    r.cause = r.is_good ? NULL : mu_xstrdup("connection refused");
    *mu_check_results_add(&m->results) = r;
    world_run(w);
}

static void a_new_leader_learns_the_health_and_replaces_a_task_that_fails(void **state)
{
    (void)state;
    struct world w;
    open_remote(&w, 0);
    const struct mu_task_id id = run_app(&w, app_with("M"));
    world_crash(&w);
    world_advance(&w, 20000);
    from_mesos(&w, &id, "R");
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    assert_int_equal(view_count(&w, MU_Q_DEPLOYMENTS, NULL), 0);
    from_mesos(&w, &id, "rrarrarrarr");
    assert_int_equal(view_app(&w, "/a").unhealthy, 1);
    assert_int_equal(w.kills, 0);
    from_mesos(&w, &id, "a");
    assert_int_equal(w.kills, 1);
    world_close(&w);
}

static void a_kill_by_the_health_check_of_mesos_is_the_last_failure(void **state)
{
    (void)state;
    static const struct {
        char kind; /* of status_of() */
        bool has_healthy, is_announced, is_failure;
    } rows[] = {{'a', true, false, true},
                {'a', true, true, true},
                {'a', false, false, false},
                {'A', true, false, false},
                {'r', true, false, false}};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w;
        open_remote(&w, 0);
        struct mu_task_status st = status_of(rows[i].kind, w.now.wall_ms);
        st.task_id = run_app(&w, app_with("M"));
        st.has_healthy = rows[i].has_healthy;
        if (rows[i].is_announced) {
            st.state = MU_TASK_KILLING;
            mu_msg_add_status(post(&w, MU_MSG_UPDATE), &st);
        }
        st.state = MU_TASK_KILLED;
        mu_msg_add_status(post(&w, MU_MSG_UPDATE), &st);
        world_run(&w);
        assert_string_equal(view_app(&w, "/a").failure,
                            rows[i].is_failure
                                ? "a health check failed (Mesos has killed the task)"
                                : "");
        world_close(&w);
    }
}

static void a_check_from_outside_counts_once_it_has_reached_the_task(void **state)
{
    (void)state;
    struct world w;
    open_remote(&w, 0);
    const struct mu_task_id id = run_app(&w, app_with("CM"));
    from_mesos(&w, &id, "A");
    from_process(&w, &id, (struct mu_check_result){0}); /* in the grace period */
    assert_int_equal(view_app(&w, "/a").healthy, 0);
    struct mu_check_result r = {.is_known = true, .failures = 9, .last_failure_ms = 1};
    from_process(&w, &id, r);
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    assert_int_equal(w.kills, 0);
    from_process(
        &w, &id,
        (struct mu_check_result){.is_known = true, .failures = 1, .status = 500});
    assert_int_equal(view_app(&w, "/a").unhealthy, 1);
    from_process(&w, &id, r);
    assert_int_equal(w.kills, 1);
    world_close(&w);
}

static void the_process_checks_only_a_task_that_runs(void **state)
{
    (void)state;
    struct world w;
    open_remote(&w, 0);
    struct mu_app *a = app_with("CH");
    a->unreachable.disabled = true;
    const struct mu_task_id id = run_app(&w, a);
    const struct fake_task *t = fake_task(&w, id.s);
    assert_int_equal(t->checks.count, 1);
    fake_unreachable(&w, t->agent);
    from_process(&w, &id, (struct mu_check_result){.is_known = true, .failures = 9});
    assert_int_equal(t->checks.count, 0);
    assert_int_equal(view_task(&w, id.s).state, MU_TASK_UNREACHABLE);
    assert_int_equal(w.kills, 0);
    fake_reachable(&w, t->agent);
    world_run(&w);
    assert_int_equal(t->checks.count, 1);
    size_t before = w.set_checks;
    fake_update(&w, id.s, MU_TASK_FAILED);
    world_run(&w);
    assert_int_equal(w.set_checks, before + 1);
    world_close(&w);
}

static void only_a_stored_app_may_have_a_check_that_nobody_runs(void **state)
{
    (void)state;
    struct world w;
    open_remote(&w, 0);
    uint64_t c = world_put(&w, app_with("MC"));
    world_run(&w);
    assert_refused_with(&w, c, MU_E_INVALID,
                        "Mesos runs only the first COMMAND or MESOS_* health check of a "
                        "task. Keep one COMMAND check, and put it first. The scheduler "
                        "then makes the other checks over the network.");
    world_disconnect(&w);
    w.master_abilities = MU_ABILITIES; /* such a master accepts it */
    world_connect(&w);
    world_run(&w);
    const struct mu_task_id id = run_app(&w, app_with("MC"));
    w.master_abilities = 0;
    world_crash(&w);
    world_advance(&w, 20000);
    from_mesos(&w, &id, "A");
    assert_int_equal(view_app(&w, "/a").healthy, 1);
    struct mu_app *more = app_with("MC");
    more->instances = 2;
    (void)run_app(&w, more);
    assert_int_equal(fake_count(&w, "/a", true, NULL), 2);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(expose_is_refused_beside_any_remote_master),
        cmocka_unit_test(files_are_refused_where_a_remote_master_cannot_carry_them),
        cmocka_unit_test(each_check_has_one_runner_or_is_refused),
        cmocka_unit_test(a_check_inside_a_bridge_network_goes_to_the_published_port),
        cmocka_unit_test(only_new_attempts_count_as_failures),
        cmocka_unit_test(results_that_an_older_version_has_copied_are_dropped),
        cmocka_unit_test(a_new_leader_learns_the_health_and_replaces_a_task_that_fails),
        cmocka_unit_test(a_kill_by_the_health_check_of_mesos_is_the_last_failure),
        cmocka_unit_test(a_check_from_outside_counts_once_it_has_reached_the_task),
        cmocka_unit_test(the_process_checks_only_a_task_that_runs),
        cmocka_unit_test(only_a_stored_app_may_have_a_check_that_nobody_runs),
    };
    return cmocka_run_group_tests_name("on_mesos", tests, NULL, NULL);
}
