/* Tests which rows, metrics and events of the core a user may see. The access rules are
 * in team_rules.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "apps/app_of_task.h"
#include "rights/viewer.h"
#include "unit/common/team_rules.h"

/* ---- deployments ---- */

static const char *const affected[] = {"/team-a/web", "/team-b/web", "/team-b/db"};
static const struct mu_deployment_action first[] = {{MU_ACTION_START, "/team-b/db"}};
static const struct mu_deployment_action second[] = {{MU_ACTION_START, "/team-a/web"},
                                                     {MU_ACTION_SCALE, "/team-b/web"}};
static const struct mu_deployment_step steps[] = {{first, 1}, {second, 2}};
static struct mu_deployment_row deployment = {.id = "d-1",
                                              .affected = affected,
                                              .affected_count = 3,
                                              .steps = steps,
                                              .step_count = 2,
                                              .current_step = 2};

static int core_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    (void)key;
    assert_int_equal(type, MU_Q_DEPLOYMENTS);
    cb(arg, &deployment);
    return 1;
}

static const struct mu_host host = {.struct_size = sizeof(host), .may = team_may};
static const struct mu_core core = {.struct_size = sizeof(core), .query = core_query};

static struct plug_viewer viewer_of(const char *principal)
{
    struct plug_viewer v;
    const struct mu_http_request req = {.principal = principal};
    plug_viewer_init(&v, &host, &core, &req);
    return v;
}

static void check_part(void *arg, const void *row)
{
    const struct mu_deployment_row *d = row;
    assert_int_equal(d->affected_count, 1);
    assert_string_equal(d->affected[0], "/team-a/web");
    /* The numbers of the steps must not change. */
    assert_int_equal(d->step_count, 2);
    assert_int_equal(d->steps[0].count, 0);
    assert_int_equal(d->steps[1].count, 1);
    assert_string_equal(d->steps[1].actions[0].app_id, "/team-a/web");
    assert_string_equal(d->waiting_for, arg);
    assert_true(d->awaited_app == NULL || strcmp(d->awaited_app, "/team-a/web") == 0);
}

static void a_deployment_is_shown_without_the_apps_of_other_teams(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"/team-b/web: 0 of 1 running", "other apps of this deployment"},
        {"/team-a/web: 0 of 1 running", "/team-a/web: 0 of 1 running"},
        {"the registry", "the registry"},
    };
    struct plug_viewer ann = viewer_of("ann");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        deployment.waiting_for = cases[i][0];
        /* The shorter text names the hidden app too. */
        static const struct mu_named quota = {.without = "/team-b/web: 0", .role = "b"};
        deployment.named = i == 0 ? &quota : NULL;
        deployment.awaited_app = i == 0 ? "/team-b/web" : i == 2 ? NULL : "/team-a/web";
        assert_int_equal(plug_view(&ann, MU_Q_DEPLOYMENTS, NULL, check_part,
                                   (void *)(uintptr_t)cases[i][1]),
                         1);
    }
}

static void a_text_names_only_what_the_person_may_see(void **state)
{
    (void)state;
    static const char whole[] = "/team-a/web: any words", without[] = "/team-a/web: few";
    static const struct {
        struct mu_named named;
        const char *shown;
    } cases[] = {
        {{.task_id = "team-a_db.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"}, whole},
        {{.task_id = "team-b_db.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"}, without},
        {{.task_id = "t1", .framework_id = "f"}, without},
        {{.app_id = "/team-a/db"}, whole},
        {{.app_id = "/team-b/db"}, without},
        {{.role = "team-b"}, without},
        {{0}, without},
    };
    const struct mu_deployment_row before = deployment;
    struct plug_viewer ann = viewer_of("ann");
    deployment.waiting_for = whole;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_named named = cases[i].named;
        named.without = without;
        deployment.named = &named;
        assert_int_equal(plug_view(&ann, MU_Q_DEPLOYMENTS, NULL, check_part,
                                   (void *)(uintptr_t)cases[i].shown),
                         1);
    }
    deployment = before;
}

static void never(void *arg, const void *row)
{
    (void)arg;
    (void)row;
    fail();
}

static void a_deployment_of_another_team_is_not_shown(void **state)
{
    (void)state;
    struct mu_deployment_row before = deployment;
    struct plug_viewer ann = viewer_of("ann");
    deployment.affected = affected + 1;
    deployment.affected_count = 2;
    deployment.step_count = 1;
    assert_int_equal(plug_view(&ann, MU_Q_DEPLOYMENTS, NULL, never, NULL), 0);
    deployment = before;
}

static void a_view_that_cannot_be_filtered_by_rows_is_refused(void **state)
{
    (void)state;
    struct plug_viewer ann = viewer_of("ann");
    assert_int_equal(plug_view(&ann, MU_Q_FLAGS, NULL, never, NULL), MU_E_UNSUPPORTED);
    assert_int_equal(plug_view(&ann, MU_Q_CALLBACKS, NULL, never, NULL),
                     MU_E_UNSUPPORTED);
    assert_int_equal(plug_view(&ann, MU_Q_USAGE, NULL, never, NULL), MU_E_UNSUPPORTED);
}

/* ---- metrics ---- */

static void each_metric(const struct mu_host *h,
                        void (*cb)(void *arg, const char *name, double value),
                        void *arg)
{
    static const char *const names[] = {
        "allocator/mesos/quota/roles/team-b/db/resources/cpus/consumed",
        "allocator/mesos/roles/team-a/shares/dominant",
        "allocator/mesos/roles/team-b/shares/dominant",
        "frameworks/ben/messages_received",
        "master/frameworks/f/of-ann/calls",
        "master/frameworks/f/of-ann/new",
        "master/frameworks/f/of-ann/roles/team-a/suppressed",
        "master/frameworks/f/of-ann/roles/team-b/suppressed",
        "master/frameworks/f/of-team-b/calls",
        "master/frameworks/f/unknown/calls",
        "master/frameworks_active",
        "job/team-a.backup/active_runs",
        "job/team-b.backup/active_runs",
        "traffic/apps//team-a/web/errors_total",
        "traffic/apps//team-b/web/errors_total",
        "traffic/apps/vip:db/errors_total",
    };
    (void)h;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        cb(arg, names[i], 1);
    }
}

/* The frameworks "of-ann" and "of-team-b" belong to the users "ann" and "team-b". */
static int find_framework(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    assert_int_equal(type, MU_Q_FRAMEWORKS);
    const struct mu_framework_row row = {.id = key, .user = key + strlen("of-")};
    if (strncmp(key, "of-", 3) != 0) {
        return 0;
    }
    cb(arg, &row);
    return 1;
}

static void append_name(void *arg, const char *name, double value)
{
    (void)value;
    (void)mu_buf_printf(arg, "%s ", name);
}

static void metrics_do_not_name_hidden_frameworks_and_roles(void **state)
{
    (void)state;
    const struct mu_host all = {
        .struct_size = sizeof(all), .may = team_may, .metrics_each = each_metric};
    const struct mu_core frameworks = {.struct_size = sizeof(frameworks),
                                       .query = find_framework};
    struct plug_viewer v;
    struct mu_buf out;
    mu_buf_init(&out, 4096);
    plug_viewer_init_person(&v, &all, &frameworks, "ann");
    plug_view_metrics(&v, append_name, &out);
    assert_string_equal(mu_buf_str(&out),
                        "allocator/mesos/roles/team-a/shares/dominant "
                        "master/frameworks/f/of-ann/calls "
                        "master/frameworks/f/of-ann/roles/team-a/suppressed "
                        "master/frameworks_active "
                        "job/team-a.backup/active_runs "
                        "traffic/apps//team-a/web/errors_total ");
    mu_buf_clear(&out);
    plug_viewer_init_person(&v, &all, &frameworks, "ops");
    plug_view_metrics(&v, append_name, &out);
    assert_non_null(strstr(mu_buf_str(&out), "frameworks/ben/messages_received"));
    assert_non_null(strstr(mu_buf_str(&out), "of-team-b"));
    mu_buf_release(&out);
}

/* ---- events ---- */

static void count_event(void *arg, const struct mu_event *ev)
{
    (void)ev;
    (*(int *)arg)++;
}

static int sees(const char *principal, const struct mu_event *ev)
{
    int count = 0;
    struct plug_viewer v = viewer_of(principal);
    plug_view_event(&v, ev, count_event, &count);
    return count;
}

static void events_of_other_teams_are_not_shown(void **state)
{
    (void)state;
    static const char uuid[] = ".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11";
    struct mu_app app = {.id = (char[]){"/team-b/web"}};
    struct mu_app own = {.id = (char[]){"/team-a/web"}};
    const struct mu_app_task_row task = {.app_id = "/team-b/web"};
    char own_task[64] = "team-a_web", other_task[64] = "team-b_web";
    strcat(own_task, uuid);
    strcat(other_task, uuid);
    const struct {
        struct mu_event ev;
        int ann;
    } cases[] = {
        {{.type = MU_EV_API_POST, .app = &app}, 0},
        {{.type = MU_EV_API_POST, .app = &own}, 1},
        {{.type = MU_EV_STATUS_UPDATE, .task = &task}, 0},
        {{.type = MU_EV_APP_TERMINATED, .app_id = "/team-b/web"}, 0},
        {{.type = MU_EV_APP_TERMINATED, .app_id = "/team-a/web"}, 1},
        {{.type = MU_EV_GROUP_CHANGE_FAILED, .text = "team-b"}, 0},
        {{.type = MU_EV_UNKNOWN_TERMINATED, .text = other_task}, 0},
        {{.type = MU_EV_UNKNOWN_TERMINATED, .text = own_task}, 1},
        {{.type = MU_EV_UNKNOWN_TERMINATED, .text = "team-b"}, 0},
        {{.type = MU_EV_DEPLOYMENT_INFO, .deployment = &deployment}, 1},
        {{.type = MU_EV_LEADERSHIP_LOST}, 1},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(sees("ann", &cases[i].ev), cases[i].ann);
        assert_int_equal(sees("ops", &cases[i].ev), 1);
        assert_int_equal(sees(NULL, &cases[i].ev), 1);
    }
}

/* ---- agents ---- */

#define OWNER(app) ",marathon_task_id=" app ".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"

static int agent_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    static char roles[][200] = {
        "*",
        "team-a dynamic=team-a,marathon" OWNER("team-a_db") " volume=1,marathon,data,rw",
        "team-a dynamic=team-a,marathon" OWNER("team-b_db") " volume=2,marathon,data,rw",
        "team-b dynamic=team-b,ops",
    };
    struct mu_resource v[4];
    (void)c;
    (void)key;
    assert_int_equal(type, MU_Q_AGENTS);
    for (size_t i = 0; i < 4; i++) {
        v[i] = (struct mu_resource){.name = roles[0], .role = roles[i]};
    }
    const struct mu_resources all = {.v = v, .count = 4};
    const struct mu_agent_row row = {
        .total = &all,
        .total_detailed = &all,
        .waiting_for = "executor team-b_pod.instance-1 of framework marathon to end",
        .named = &(struct mu_named){.without = "its tasks", .framework_id = "f"}};
    cb(arg, &row);
    return 1;
}

static void count_resources(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    size_t *counts = arg;
    counts[0] = a->total->count;
    counts[1] = a->total_detailed->count;
    assert_null(a->used_detailed);
    assert_int_equal(strstr(a->waiting_for, TEAM_SECRET) != NULL, counts[1] == 4);
}

static void reservations_of_other_teams_are_not_shown(void **state)
{
    (void)state;
    static const struct mu_core agents = {.struct_size = sizeof(agents),
                                          .query = agent_query};
    size_t counts[2];
    struct plug_viewer ann = viewer_of("ann"), ops = viewer_of("ops");
    ann.core = ops.core = &agents;
    assert_int_equal(plug_view(&ops, MU_Q_AGENTS, NULL, count_resources, counts), 1);
    assert_int_equal(counts[1], 4);
    assert_int_equal(plug_view(&ann, MU_Q_AGENTS, NULL, count_resources, counts), 1);
    assert_int_equal(counts[0], 4); /* the agent's totals are not filtered */
    assert_int_equal(counts[1], 2);
}

/* Offers and operations have such lists. */
static void filter_list(void *arg, const void *row)
{
    struct mu_resources visible;
    plug_view_resources(arg, ((const struct mu_agent_row *)row)->total, &visible);
    assert_int_equal(visible.count, 2);
    free(visible.v);
}

static void a_list_of_resources_loses_the_reservations_of_other_teams(void **state)
{
    (void)state;
    struct plug_viewer ann = viewer_of("ann");
    assert_int_equal(agent_query(NULL, MU_Q_AGENTS, NULL, filter_list, &ann), 1);
}

/* ---- tasks of this agent ---- */

static void the_sandbox_of_a_hidden_task_cannot_be_accessed(void **state)
{
    (void)state;
    static const struct {
        const char *task, *framework_user;
        bool may;
    } cases[] = {
        {"team-a_web.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11", "scheduler", true},
        /* This task runs as the user "ann", but its app belongs to the other team. */
        {"team-b_web.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11", "scheduler", false},
        {"driver", "ann", true},
        {"driver", "ben", false},
    };
    struct plug_viewer ann = viewer_of("ann");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_task_info info = {.command.user = (char[]){"ann"}};
        (void)snprintf(info.id.s, sizeof(info.id.s), "%s", cases[i].task);
        const struct mu_local_task_row row = {.info = &info,
                                              .framework_user = cases[i].framework_user};
        assert_int_equal(plug_may_with_local_task(&ann, MU_ACTION_ACCESS_SANDBOXES, &row),
                         cases[i].may);
    }
}

static void a_run_has_the_rules_of_its_path_and_of_the_app_that_it_is_like(void **state)
{
    (void)state;
    static const struct {
        const char *task, *like, *job;
        bool may;
    } cases[] = {
        {"team-a_dump.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11", "/team-a/db", "team-a.dump",
         true},
        {"team-a_dump.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11", "/team-b/db", "team-a.dump",
         false},
        {"team-b_dump.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11", "/team-a/db", "team-b.dump",
         false},
        /* The label of an app means nothing. */
        {"team-a_web.2c4b4a5e-6f1d-1b0c-9d3c-0d6f5a3b7e11", "/team-b/db", "", true},
    };
    struct plug_viewer ann = viewer_of("ann");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_task_info info = {.command.user = (char[]){"ann"}};
        struct plug_app_id job;
        (void)snprintf(info.id.s, sizeof(info.id.s), "%s", cases[i].task);
        mu_pairs_add(&info.labels, PLUG_LABEL_LIKE, cases[i].like);
        const struct mu_local_task_row row = {.info = &info,
                                              .framework_user = "scheduler"};
        assert_int_equal(plug_may_with_local_task(&ann, MU_ACTION_ACCESS_SANDBOXES, &row),
                         cases[i].may);
        assert_string_equal(plug_job_of_task(cases[i].task, &job) ? job.s : "",
                            cases[i].job);
        mu_pairs_release(&info.labels);
    }
}

/* ---- task ids ---- */

static void the_id_of_a_task_names_its_app(void **state)
{
    (void)state;
    static const struct {
        const char *task, *app;
    } cases[] = {
        {"a_b.c.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11", "/a/b.c"},
        {"a_b.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e1", NULL},
        {"a_b.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e111", NULL},
        {".2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11", NULL},
        /* Only the variant 'c' of the version 8 has the id of a run. */
        {"a_b.20260105030000sched.2c4b4a5e-6f1d-8b0c-cd3c-0d6f5a3b7e11", "/a/b"},
        {"a.20260105030000sched.2c4b4a5e-6f1d-1b0c-cd3c-0d6f5a3b7e11",
         "/a.20260105030000sched"},
        {"a_20260105030000sched.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11",
         "/a/20260105030000sched"},
        {"a.2c4b4a5e-6f1d-8b0c-cd3c-0d6f5a3b7e11", "/a"},
        {"driver.3", NULL},
        {"driver", NULL},
        {"", NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct plug_app_id app;
        assert_int_equal(plug_app_of_task(cases[i].task, &app), cases[i].app != NULL);
        if (cases[i].app != NULL) {
            assert_string_equal(app.s, cases[i].app);
        }
    }
}

/* The master sees each container of a pod as a task. The viewer must find the pod from
 * the id of such a task, or the containers of hidden pods would be visible. */
static void the_id_of_a_container_names_its_pod(void **state)
{
    (void)state;
    static const char uuid[] = "2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11";
    struct plug_app_id app;
    struct mu_buf id;
    mu_buf_init(&id, 256);
    mu_buf_printf(&id, "team-a_v1.2.instance-%s.web", uuid);
    assert_true(plug_app_of_task(mu_buf_str(&id), &app));
    assert_string_equal(app.s, "/team-a/v1.2");
    assert_string_equal(plug_container_of_task(mu_buf_str(&id)), "web");
    mu_buf_clear(&id);
    mu_buf_printf(&id, "team-a_web.%s", uuid);
    assert_null(plug_container_of_task(mu_buf_str(&id)));
    mu_buf_puts(&id, ".");
    assert_null(plug_container_of_task(mu_buf_str(&id)));
    assert_false(plug_app_of_task(mu_buf_str(&id), &app));
    assert_null(plug_container_of_task("web"));
    mu_buf_release(&id);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deployment_is_shown_without_the_apps_of_other_teams),
        cmocka_unit_test(a_text_names_only_what_the_person_may_see),
        cmocka_unit_test(a_deployment_of_another_team_is_not_shown),
        cmocka_unit_test(a_view_that_cannot_be_filtered_by_rows_is_refused),
        cmocka_unit_test(metrics_do_not_name_hidden_frameworks_and_roles),
        cmocka_unit_test(events_of_other_teams_are_not_shown),
        cmocka_unit_test(reservations_of_other_teams_are_not_shown),
        cmocka_unit_test(a_list_of_resources_loses_the_reservations_of_other_teams),
        cmocka_unit_test(the_sandbox_of_a_hidden_task_cannot_be_accessed),
        cmocka_unit_test(a_run_has_the_rules_of_its_path_and_of_the_app_that_it_is_like),
        cmocka_unit_test(the_id_of_a_task_names_its_app),
        cmocka_unit_test(the_id_of_a_container_names_its_pod),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
