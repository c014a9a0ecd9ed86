/* Pods: apps whose instances consist of several containers. */
#include "residents_kit.h"

#include "machine/commands/version_check.h"
#include "machine/tasks/containers.h"

static struct mu_pod_container *
add_container(struct mu_app *pod, const char *name, const char *command)
{
    struct mu_pod_container *c = mu_app_add_container(pod);
    c->name = mu_xstrdup(name);
    c->command.has_value = c->command.shell = true;
    c->command.value = mu_xstrdup(command);
    c->cpus_milli = 100;
    c->mem_milli = 32000;
    pod->cpus_milli += c->cpus_milli;
    pod->mem_milli += c->mem_milli;
    return c;
}

/* A pod with the containers "web" and "log". */
static struct mu_app *make_pod(const char *id, uint32_t instances)
{
    struct mu_app *a = mu_app_create();
    a->id = mu_xstrdup(id);
    a->instances = instances;
    a->cpus_milli = 100;
    a->mem_milli = 32000;
    a->disk_milli = 10000;
    (void)add_container(a, "web", "serve");
    (void)add_container(a, "log", "collect");
    a->pod->executor_cpus_milli = 100;
    a->pod->executor_mem_milli = 32000;
    a->pod->executor_disk_milli = 10000;
    return a;
}

static void put(struct world *w, struct mu_app *app)
{
    uint64_t command = world_put(w, app);
    world_run(w);
    assert_ok(w, command);
}

/* ---- definitions ---- */

static void a_new_feature_waits_until_all_masters_can_keep_it(void **state)
{
    static const struct {
        struct oldest_master oldest;
        int status;
    } rows[] = {{{"m2:5050", "1.8.3"}, MU_E_INVALID},
                {{"m2:5050", "1.9.0"}, 0},
                {{"m2:5050", "1.10.0"}, 0},
                {{"", ""}, 0}};
    (void)state;
    struct world w;
    world_open(&w);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct outcome o = {0};
        world_step(&w, &(struct scheduler_event){.type = SCHED_EV_TICK,
                                                 .oldest = &rows[i].oldest});
        assert_int_equal(version_check(w.s, "1.9.0", "colours", "/colour", &o),
                         rows[i].status);
        if (rows[i].status < 0) {
            assert_string_equal(o.path, "/colour");
            assert_non_null(strstr(o.err.text, "m2:5050 has version 1.8.3"));
        }
    }
    world_close(&w);
}

static void pods_and_apps_have_views_of_their_own(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/x/pod", 1));
    put(&w, make_app("/x/app", 1));
    world_settle(&w);
    assert_int_equal(view_count(&w, MU_Q_APPS, NULL), 1);
    assert_int_equal(view_count(&w, MU_Q_APPS, "/x/pod"), 0);
    assert_int_equal(view_count(&w, MU_Q_APPS_BELOW, "/x"), 1);
    assert_int_equal(view_count(&w, MU_Q_APP_VERSIONS, "/x/pod"), MU_E_NOT_FOUND);
    assert_int_equal(view_count(&w, MU_Q_PODS, NULL), 1);
    assert_int_equal(view_count(&w, MU_Q_PODS, "/x/pod"), 1);
    assert_int_equal(view_count(&w, MU_Q_PODS, "/x/app"), 0);
    assert_int_equal(view_count(&w, MU_Q_POD_VERSIONS, "/x/pod"), 1);
    assert_int_equal(view_count(&w, MU_Q_APP_TASKS, NULL), 1);
    world_close(&w);
}

static void an_app_does_not_become_a_pod(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_app("/a", 1));
    assert_refused_with(&w, world_put(&w, make_pod("/a", 1)), MU_E_EXISTS,
                        "An app with id [/a] already exists.");
    put(&w, make_pod("/p", 1));
    assert_refused_with(&w, world_put_forced(&w, make_app("/p", 1)), MU_E_EXISTS,
                        "A pod with id [/p] already exists.");
    world_close(&w);
}

static void an_app_version_cannot_be_added_to_a_pod(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    const char *id = "/p";
    struct mu_app *app = make_app("/p", 1);
    app->version_ms = 1;
    const struct mu_app *apps[] = {app};
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APP_VERSIONS_ADD,
                                         .apps = apps,
                                         .app_count = 1,
                                         .ids = &id,
                                         .id_count = 1};
    assert_refused_with(
        &w, world_command(&w, &c), MU_E_INVALID,
        "'/p' is a pod, but version 1970-01-01T00:00:00.001Z is not a pod");
    mu_app_unref(app);
    world_close(&w);
}

static void assert_invalid(struct world *w, struct mu_app *pod, const char *text)
{
    assert_refused_with(w, world_put(w, pod), MU_E_INVALID, text);
}

static void wrong_definitions_are_refused(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *a = make_pod("/p", 1);
    (void)add_container(a, "web", "again");
    assert_invalid(&w, a, "two containers have the name 'web'");
    a = make_pod("/p", 1);
    a->pod->containers[0].cpus_milli = a->pod->containers[0].mem_milli = 0;
    assert_invalid(&w, a,
                   "container 'web' needs resources, such as 0.1 cpus and 32 MB of "
                   "memory");
    a = make_pod("/p", 1);
    (void)add_container(a, "a.b", "x");
    assert_invalid(&w, a,
                   "'a.b' is not a valid name of a container: it must have 1 to 63 "
                   "letters, digits, '-' or '_'");
    a = make_pod("/p", 1);
    mu_pod_container_add_mount(&a->pod->containers[0])->volume = mu_xstrdup("data");
    assert_invalid(
        &w, a, "container 'web' mounts the volume 'data', which the pod does not have");
    a = make_pod("/p", 1);
    mu_app_add_pod_volume(a)->name = mu_xstrdup("../x");
    assert_invalid(&w, a,
                   "'../x' is not a valid name of a volume: it must not be empty, begin "
                   "with '.' or contain '/'");
    a = make_pod("/p", 1);
    a->pod->containers[0].endpoint_count = 1;
    assert_invalid(&w, a, "the containers have 1 endpoints, but the pod has 0");
    a = make_pod("/p", 1);
    a->pod->executor_mem_milli = 1000;
    assert_invalid(
        &w, a, "the executor needs at least 0.01 cpus, 32 MB of memory and some disk");
    a = make_app("/p", 1);
    (void)mu_app_add_pod_volume(a);
    a->pod->volumes[0].name = mu_xstrdup("data");
    assert_invalid(&w, a, "a pod needs at least one container");
    world_close(&w);
}

static void requests_about_pods_have_events_of_their_own(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    clear_log(&w);
    put(&w, make_pod("/p", 0));
    put(&w, make_pod("/p", 0));
    uint64_t command = world_ids(&w, MU_CMD_APP_DELETE, "/p", true, false);
    world_run(&w);
    assert_ok(&w, command);
    assert_non_null(strstr(mu_buf_str(&w.log), "pod_created"));
    assert_non_null(strstr(mu_buf_str(&w.log), "pod_updated"));
    assert_non_null(strstr(mu_buf_str(&w.log), "pod_deleted"));
    assert_null(strstr(mu_buf_str(&w.log), "api_post"));
    world_close(&w);
}

static void take_port(void *arg, const void *row)
{
    *(uint16_t *)arg = ((const struct mu_app_row *)row)->app->ports[0].port;
}

/* If the endpoint got a service port, the pod would wait for that port on a host. */
static void an_endpoint_without_a_port_gets_no_service_port(void **state)
{
    (void)state;
    struct world w;
    uint16_t port = 1;
    world_open(&w);
    struct mu_app *pod = make_pod("/p", 0);
    pod->pod->containers[1].endpoint_count = 1;
    (void)mu_app_add_port(pod);
    pod->require_ports = true;
    put(&w, pod);
    (void)scheduler_query(w.s, &w.now, MU_Q_PODS, "/p", take_port, &port);
    assert_int_equal(port, 0);
    world_close(&w);
}

/* ---- instances ---- */

struct instance {
    char id[80];
    uint32_t state;
    bool has_healthy, healthy;
    size_t count;
    struct {
        char task[80], name[16];
        uint32_t state;
        bool has_healthy, healthy;
    } containers[2];
};
struct instances {
    struct instance v[4];
    size_t count;
};

static void take_instance(void *arg, const void *row)
{
    const struct mu_app_task_row *r = row;
    struct instances *all = arg;
    assert_true(all->count < COUNT_OF(all->v));
    struct instance *i = &all->v[all->count++];
    snprintf(i->id, sizeof(i->id), "%s", r->id);
    i->state = r->state;
    i->has_healthy = r->has_healthy;
    i->healthy = r->healthy;
    i->count = r->container_count;
    for (size_t k = 0; k < i->count; k++) {
        const struct mu_container_row *c = &r->containers[k];
        snprintf(i->containers[k].task, sizeof(i->containers[k].task), "%s", c->task_id);
        snprintf(i->containers[k].name, 16, "%s", c->definition->name);
        i->containers[k].state = c->state;
        i->containers[k].has_healthy = c->has_healthy;
        i->containers[k].healthy = c->healthy;
    }
}

static struct instances view(struct world *w, const char *pod)
{
    struct instances all = {0};
    (void)scheduler_query(w->s, &w->now, MU_Q_POD_INSTANCES, pod, take_instance, &all);
    return all;
}

/* The only instance of the pod. */
static struct instance only(struct world *w, const char *pod)
{
    struct instances all = view(w, pod);
    assert_int_equal(all.count, 1);
    return all.v[0];
}

static void update(struct world *w, const char *task_id, uint32_t state)
{
    fake_update(w, task_id, state);
    world_run(w);
}

static void an_instance_is_running_when_all_its_containers_run(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.auto_run = false;
    put(&w, make_pod("/p", 1));
    struct instance i = only(&w, "/p");
    assert_int_equal(i.state, MU_TASK_STAGING);
    assert_int_equal(i.count, 2);
    assert_string_equal(i.containers[0].name, "web");
    assert_string_equal(i.containers[1].name, "log");
    assert_non_null(strstr(i.id, "p.instance-"));
    assert_memory_equal(i.containers[0].task, i.id, strlen(i.id));
    assert_string_equal(i.containers[0].task + strlen(i.id), ".web");
    update(&w, i.containers[0].task, MU_TASK_RUNNING);
    i = only(&w, "/p");
    assert_int_equal(i.state, MU_TASK_STAGING);
    assert_int_equal(i.containers[0].state, MU_TASK_RUNNING);
    assert_true(view_deployment(&w).found);
    update(&w, i.containers[1].task, MU_TASK_RUNNING);
    assert_int_equal(only(&w, "/p").state, MU_TASK_RUNNING);
    world_settle(&w);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void a_failure_replaces_the_instance_and_counts_once(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    world_settle(&w);
    struct instance old = only(&w, "/p");
    size_t warnings = w.warnings;
    w.lacks_memory = true;
    update(&w, old.containers[1].task, MU_TASK_FAILED);
    assert_true(w.crashed == 1 && w.lacked_memory == 1);
    assert_int_equal(w.warnings, warnings + 1);
    assert_int_equal(view(&w, "/p").count, 0);
    /* After one failure the launch delay is one second. After two failures, the delay
     * would be longer. */
    struct queue_view q = view_queue(&w, "/p");
    assert_true(q.delay_left_ms > 0 && q.delay_left_ms <= 1000);
    world_advance(&w, 1000);
    struct instance new = only(&w, "/p");
    assert_string_not_equal(new.id, old.id);
    assert_int_equal(new.state, MU_TASK_RUNNING);
    assert_int_equal(fake_count(&w, "/p", true, NULL), 2);
    assert_int_equal(world_records(&w, "tasks/"), 1);
    world_close(&w);
}

/* The agent may not know that a container is lost, for example after a crash. So the
 * scheduler kills the other containers itself. */
static void
the_scheduler_kills_the_other_containers_when_a_container_is_gone(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    world_settle(&w);
    struct instance i = only(&w, "/p");
    w.kill_takes_ms = 3000;
    struct mu_task_status st = {.state = MU_TASK_GONE,
                                .agent_id =
                                    fake_task(&w, i.containers[0].task)->info->agent_id};
    snprintf(st.task_id.s, sizeof(st.task_id.s), "%s", i.containers[0].task);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_UPDATE);
    mu_msg_add_status(&m, &st);
    struct scheduler_event ev = {.type = SCHED_EV_MESSAGE, .msg = &m};
    world_step(&w, &ev);
    mu_msg_release(&m);
    world_run(&w);
    assert_int_equal(w.kills, 1); /* the KILL for the other container */
    assert_string_equal(only(&w, "/p").id, i.id);
    world_advance(&w, 10000);
    assert_string_not_equal(only(&w, "/p").id, i.id);
    world_close(&w);
}

static void a_container_may_finish_before_the_others(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    world_settle(&w);
    struct instance i = only(&w, "/p");
    update(&w, i.containers[0].task, MU_TASK_FINISHED);
    struct instance now = only(&w, "/p");
    assert_int_equal(now.state, MU_TASK_RUNNING);
    assert_int_equal(now.containers[0].state, MU_TASK_FINISHED);
    /* The next leader also knows that the container has finished. */
    world_crash(&w);
    world_advance(&w, 100000);
    now = only(&w, "/p");
    assert_string_equal(now.id, i.id);
    assert_int_equal(now.state, MU_TASK_RUNNING);
    assert_int_equal(now.containers[0].state, MU_TASK_FINISHED);
    update(&w, i.containers[1].task, MU_TASK_FINISHED);
    world_advance(&w, 2000);
    assert_string_not_equal(only(&w, "/p").id, i.id);
    world_close(&w);
}

/* The container "log" gets this much memory in addition. */
static struct mu_app *resident_pod(int64_t more_milli)
{
    struct mu_app *a = make_pod("/p", 1);
    *mu_app_add_disk(a) = (struct mu_persistent_volume){
        .container_path = mu_xstrdup("data"), .disk = MU_DISK_ROOT, .size_milli = 100000};
    mu_app_add_pod_volume(a)->name = mu_xstrdup("data");
    a->upgrade = (struct mu_upgrade_strategy){0};
    a->unreachable.disabled = true;
    a->pod->containers[1].mem_milli += more_milli;
    a->mem_milli += more_milli;
    return a;
}

static int64_t reserved_mem(const struct world *w)
{
    int64_t sum = 0;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        for (size_t k = 0; k < w->agents[i].total.count; k++) {
            const struct mu_resource *r = &w->agents[i].total.v[k];
            sum += reservation_is_dynamic(r->role) && strcmp(r->name, "mem") == 0
                       ? r->scalar_milli
                       : 0;
        }
    }
    return sum;
}

static void a_home_keeps_the_resources_of_a_finished_container(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_pod(0));
    struct instance i = only(&w, "/p");
    update(&w, i.containers[1].task, MU_TASK_FINISHED);
    /* After a change that does not fit is taken back, the home gives back what is spare.
     */
    for (int k = 0; k < 2; k++) {
        uint64_t command = world_put_forced(&w, resident_pod(k == 0 ? INT32_MAX : 0));
        world_advance(&w, 10000);
        assert_ok(&w, command);
    }
    assert_string_equal(only(&w, "/p").id, i.id);
    assert_int_equal(reserved_mem(&w), 96000);
    world_close(&w);
}

static void a_home_that_is_offered_in_parts_is_cleared_at_once(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_ok(&w, resident_pod(0));
    struct instance i = only(&w, "/p");
    const struct fake_task *t = fake_task(&w, i.containers[0].task);
    struct fake_agent *agent = &w.agents[t->agent];
    agent->lingering = mu_executor_info_ref(t->info->executor);
    wipe(&w, i.id);
    world_advance(&w, 2000);
    assert_int_equal(count_volumes(&w), 2);
    mu_executor_info_unref(agent->lingering);
    agent->lingering = NULL;
    world_advance(&w, 2000);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(reserved_mem(&w), 96000);
    world_close(&w);
}

static void pods_are_scaled_upgraded_and_deleted(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    world_settle(&w);
    struct instance first = only(&w, "/p");
    put(&w, make_pod("/p", 3));
    world_settle(&w);
    assert_int_equal(view(&w, "/p").count, 3);
    struct mu_app *next = make_pod("/p", 3);
    set_text(&next->pod->containers[1].command.value, "collect more");
    put(&w, next);
    world_advance(&w, 5000);
    assert_int_equal(view(&w, "/p").count, 3);
    assert_int_equal(fake_count(&w, "/p", true, "collect more"), 3);
    assert_int_equal(fake_count(&w, "/p", true, NULL), 6);
    assert_false(view_deployment(&w).found);
    assert_null(fake_task(&w, first.containers[0].task));
    uint64_t c = world_ids(&w, MU_CMD_APP_DELETE, "/p", false, false);
    world_advance(&w, 5000);
    assert_ok(&w, c);
    assert_int_equal(fake_count(&w, "/p", false, NULL), 0);
    assert_int_equal(view_count(&w, MU_Q_PODS, NULL), 0);
    assert_int_equal(world_records(&w, "tasks/"), 0);
    assert_int_equal(world_records(&w, "versions/"), 0);
    world_close(&w);
}

static void kill_and_scale_removes_all_containers_of_a_pod_instance(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 2));
    world_settle(&w);
    struct instance i = view(&w, "/p").v[0];
    uint64_t c = world_ids(&w, MU_CMD_TASKS_KILL, i.id, false, true);
    world_settle(&w);
    assert_ok(&w, c);
    assert_string_not_equal(only(&w, "/p").id, i.id);
    assert_int_equal(fake_count(&w, "/p", false, NULL), 2);
    world_close(&w);
}

static void an_unreachable_instance_runs_again_when_its_agent_returns(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put(&w, make_pod("/p", 1));
    world_settle(&w);
    struct instance i = only(&w, "/p");
    size_t agent = fake_task(&w, i.containers[0].task)->agent;
    struct mu_app *patient = make_pod("/p", 1);
    patient->unreachable.inactive_after_ms = 60000;
    patient->unreachable.expunge_after_ms = 120000;
    put(&w, patient);
    fake_unreachable(&w, agent);
    world_advance(&w, 30000);
    assert_int_equal(only(&w, "/p").state, MU_TASK_UNREACHABLE);
    fake_reachable(&w, agent);
    world_run(&w);
    assert_int_equal(only(&w, "/p").state, MU_TASK_RUNNING);
    assert_string_equal(only(&w, "/p").id, i.id);
    world_close(&w);
}

static void add_check(struct mu_pod_container *c)
{
    struct mu_check *check = mu_checks_add(&c->checks);
    check->purpose = MU_CHECK_HEALTH;
    check->protocol = MU_CHECK_COMMAND;
    check->command = mu_xstrdup("true");
    check->interval_ms = check->timeout_ms = 10000;
    check->max_failures = 1;
}

static void an_instance_is_healthy_if_all_containers_are(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.auto_run = false;
    struct mu_app *pod = make_pod("/p", 1);
    add_check(&pod->pod->containers[0]);
    add_check(&pod->pod->containers[1]);
    put(&w, pod);
    struct instance i = only(&w, "/p");
    update(&w, i.containers[0].task, MU_TASK_RUNNING);
    /* The agent reports this success only once, before the other container runs. */
    fake_check(&w, i.containers[0].task, 0, true);
    world_run(&w);
    update(&w, i.containers[1].task, MU_TASK_RUNNING);
    world_settle(&w);
    i = only(&w, "/p");
    assert_true(i.containers[0].has_healthy && i.containers[0].healthy);
    assert_false(i.has_healthy);
    assert_true(view_deployment(&w).found);
    fake_check(&w, i.containers[1].task, 0, true);
    world_run(&w);
    i = only(&w, "/p");
    assert_true(i.has_healthy && i.healthy);
    assert_false(view_deployment(&w).found);
    /* The second failure in a row replaces the whole instance. */
    w.auto_run = true;
    fake_check(&w, i.containers[1].task, 0, false);
    world_run(&w);
    assert_true(only(&w, "/p").has_healthy && !only(&w, "/p").healthy);
    fake_check(&w, i.containers[1].task, 0, false);
    world_advance(&w, 5000);
    assert_string_not_equal(only(&w, "/p").id, i.id);
    assert_int_equal(w.set_checks, 0);
    world_close(&w);
}

static void the_exit_status_is_parsed_from_the_message_of_a_container(void **state)
{
    (void)state;
    int32_t status = -1;
    struct scheduler_container c = {.state = MU_TASK_FAILED};
    assert_false(container_exit_status(&c, &status));
    c.message = (char[]){"Container exited with status 137 (killed)"};
    assert_true(container_exit_status(&c, &status));
    assert_int_equal(status, 137 << 8);
    c.message = (char[]){"exited with status 12345"};
    assert_false(container_exit_status(&c, &status));
    c.message = (char[]){"exited with status "};
    assert_false(container_exit_status(&c, &status));
    c.has_wait_status = true;
    c.wait_status = 3 << 8;
    assert_true(container_exit_status(&c, &status));
    assert_int_equal(status, 3 << 8);
}

/* ---- the description for the agent ---- */

static void
containers_get_the_command_env_volumes_and_ports_of_the_definition(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *pod = make_pod("/x/p", 1);
    struct mu_pod_container *web = &pod->pod->containers[0];
    struct mu_port_definition *port = mu_app_add_port(pod);
    port->name = mu_xstrdup("http");
    web->endpoint_count = 1;
    mu_app_add_pod_volume(pod)->name = mu_xstrdup("data");
    struct mu_pod_mount *mount = mu_pod_container_add_mount(web);
    mount->volume = mu_xstrdup("data");
    mount->path = mu_xstrdup("here");
    mu_pairs_add(&pod->env, "A", "pod");
    mu_pairs_add(&pod->env, "B", "pod");
    mu_pairs_add(&web->command.env, "B", "web");
    put(&w, pod);
    struct instance i = only(&w, "/x/p");
    const struct mu_task_info *a = fake_task(&w, i.containers[0].task)->info;
    const struct mu_task_info *b = fake_task(&w, i.containers[1].task)->info;
    assert_ptr_equal(a->executor, b->executor);
    assert_string_equal(a->executor->id.s, i.id);
    assert_int_equal(mu_resources_scalar(&a->executor->resources, "mem"), 32000);
    assert_int_equal(mu_resources_scalar(&a->resources, "cpus"), 100);
    assert_string_equal(a->name, "web");
    assert_string_equal(a->command.value, "serve");
    assert_string_equal(a->container.volumes.v[0].host_path, "../../volumes/data");
    assert_string_equal(a->container.volumes.v[0].container_path, "here");
    assert_int_equal(b->container.volumes.count, 0);
    assert_string_equal(mu_pairs_get(&a->command.env, "A"), "pod");
    assert_string_equal(mu_pairs_get(&a->command.env, "B"), "web");
    assert_string_equal(mu_pairs_get(&b->command.env, "B"), "pod");
    assert_string_equal(mu_pairs_get(&b->command.env, "MARATHON_CONTAINER_ID"), "log");
    assert_string_equal(mu_pairs_get(&b->command.env, "MARATHON_APP_ID"), "/x/p");
    const char *number = mu_pairs_get(&b->command.env, "ENDPOINT_HTTP");
    assert_non_null(number);
    assert_true(mu_resources_has_port(&a->resources, strtoul(number, NULL, 10)));
    assert_null(mu_resources_find(&b->resources, "ports", NULL));
    world_close(&w);
}

static void the_executor_has_the_network_of_a_pod(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *pod = make_pod("/x/p", 1);
    pod->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&pod->network_names, "net");
    for (uint16_t i = 0; i < 2; i++) {
        struct mu_app_port_mapping *m = mu_app_add_mapping(pod);
        m->name = mu_xstrdup(i == 0 ? "inner" : "outer");
        m->container_port = (uint16_t)(80 + i);
        m->has_host_port = i == 1;
        pod->pod->containers[i].endpoint_count = 1;
    }
    put(&w, pod);
    struct instance i = only(&w, "/x/p");
    const struct mu_task_info *a = fake_task(&w, i.containers[0].task)->info;
    const struct mu_task_info *b = fake_task(&w, i.containers[1].task)->info;
    const struct mu_container_info *c = &a->executor->container;
    assert_int_equal(c->network, MU_NETWORK_USER);
    assert_string_equal(c->network_name, "net");
    assert_int_equal(c->ports.count, 1);
    assert_int_equal(c->ports.v[0].container_port, 81);
    assert_true(mu_resources_has_port(&b->resources, c->ports.v[0].host_port));
    assert_int_equal(a->container.network, MU_NETWORK_HOST);
    assert_int_equal(b->container.ports.count, 0);
    assert_string_equal(mu_pairs_get(&b->command.env, "ENDPOINT_INNER"), "80");
    assert_null(mu_pairs_get(&b->command.env, "EP_HOST_INNER"));
    assert_string_equal(mu_pairs_get(&a->command.env, "ENDPOINT_OUTER"), "81");
    assert_non_null(mu_pairs_get(&a->command.env, "EP_HOST_OUTER"));
    world_close(&w);
}

/* ---- crashes ---- */

/* Repeat the command if the scheduler has crashed before it answered. */
static void put_until_answered(struct world *w, const char *command)
{
    bool is_answered = false;
    for (int tries = 0; tries < 3 && !is_answered; tries++) {
        struct mu_app *pod = make_pod("/p", 2);
        set_text(&pod->pod->containers[0].command.value, command);
        uint64_t token = world_put_forced(w, pod);
        world_run(w);
        is_answered = world_reply(w, token)->seen;
    }
    assert_true(is_answered);
    world_advance(w, 30000);
    assert_int_equal(fake_count(w, "/p", true, command), 2);
    assert_int_equal(fake_count(w, "/p", false, NULL), 4);
    assert_int_equal(view_count(w, MU_Q_DEPLOYMENTS, NULL), 0);
}

static void live(struct world *w)
{
    put_until_answered(w, "first");
    fake_update(w, fake_nth(w, "/p", 1), MU_TASK_FAILED);
    world_advance(w, 30000);
    assert_int_equal(fake_count(w, "/p", false, NULL), 4);
    assert_int_equal(view(w, "/p").count, 2);
    put_until_answered(w, "second");
    (void)world_ids(w, MU_CMD_APP_DELETE, "/p", true, false);
    world_run(w);
    if (view_count(w, MU_Q_PODS, NULL) > 0) {
        (void)world_ids(w, MU_CMD_APP_DELETE, "/p", true, false);
    }
    world_advance(w, 30000);
    assert_int_equal(fake_count(w, "/p", false, NULL), 0);
    assert_int_equal(world_records(w, "tasks/"), 0);
    assert_int_equal(world_records(w, "deployments/"), 0);
}

/* Returns the number of commits. */
static uint64_t live_and_crash(uint64_t crash_at, bool answered, uint64_t kill_takes_ms)
{
    struct world w;
    world_create(&w);
    w.crash_at = crash_at;
    w.crash_answered = answered;
    w.kill_takes_ms = kill_takes_ms;
    w.agents_away_ms = 2000;
    world_start(&w);
    world_connect(&w);
    world_run(&w);
    live(&w);
    uint64_t n = w.durable;
    world_close(&w);
    return n;
}

static void a_crash_at_any_commit_loses_no_container(void **state)
{
    (void)state;
    uint64_t n = live_and_crash(0, false, 0);
    assert_true(n > 10);
    for (uint64_t at = 1; at <= n; at++) {
        (void)live_and_crash(at, false, 0);
        (void)live_and_crash(at, true, 3000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_feature_waits_until_all_masters_can_keep_it),
        cmocka_unit_test(pods_and_apps_have_views_of_their_own),
        cmocka_unit_test(an_app_does_not_become_a_pod),
        cmocka_unit_test(an_app_version_cannot_be_added_to_a_pod),
        cmocka_unit_test(wrong_definitions_are_refused),
        cmocka_unit_test(requests_about_pods_have_events_of_their_own),
        cmocka_unit_test(an_endpoint_without_a_port_gets_no_service_port),
        cmocka_unit_test(an_instance_is_running_when_all_its_containers_run),
        cmocka_unit_test(a_failure_replaces_the_instance_and_counts_once),
        cmocka_unit_test(
            the_scheduler_kills_the_other_containers_when_a_container_is_gone),
        cmocka_unit_test(a_container_may_finish_before_the_others),
        cmocka_unit_test(a_home_keeps_the_resources_of_a_finished_container),
        cmocka_unit_test(a_home_that_is_offered_in_parts_is_cleared_at_once),
        cmocka_unit_test(pods_are_scaled_upgraded_and_deleted),
        cmocka_unit_test(kill_and_scale_removes_all_containers_of_a_pod_instance),
        cmocka_unit_test(an_unreachable_instance_runs_again_when_its_agent_returns),
        cmocka_unit_test(an_instance_is_healthy_if_all_containers_are),
        cmocka_unit_test(the_exit_status_is_parsed_from_the_message_of_a_container),
        cmocka_unit_test(
            containers_get_the_command_env_volumes_and_ports_of_the_definition),
        cmocka_unit_test(the_executor_has_the_network_of_a_pod),
        cmocka_unit_test(a_crash_at_any_commit_loses_no_container),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
