/* The description of a task: environment, command and container. This file also tests the
 * delay between launches, and the index of tasks. */
#include "kit.h"

#include "base/alloc.h"
#include "domain/task_patch.h"
#include "launch/task_info.h"
#include "machine/launch/backoff.h"
#include "machine/tasks/index.h"
#include "machine/tasks/tasks.h"

static void assert_port_env(size_t count,
                            const uint16_t *requested,
                            const char *const *names,
                            const char *expected)
{
    const uint16_t effective[] = {1001, 1002};
    struct mu_pairs env = {0};
    struct mu_buf text;
    mu_buf_init(&text, 1024);
    env_add_ports(&env, requested, effective, names, count);
    static const char *const keys[] = {"PORT",      "PORT0",     "PORT1",     "PORTS",
                                       "PORT_0",    "PORT_1001", "PORT_1002", "PORT_80",
                                       "PORT_8080", "PORT_HTTP", "PORT_HTTPS"};
    size_t found = 0;
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        const char *v = mu_pairs_get(&env, keys[i]);
        if (v != NULL) {
            mu_buf_printf(&text, "%s%s=%s", found++ == 0 ? "" : " ", keys[i], v);
        }
    }
    assert_string_equal(mu_buf_str(&text), expected);
    assert_int_equal(env.count, found);
    mu_buf_release(&text);
    mu_pairs_release(&env);
}

static void port_variables_are_set_by_index_number_and_name(void **state)
{
    (void)state;
    const char *none[] = {NULL, NULL}, *named[] = {"http", "https"};
    assert_port_env(2, (uint16_t[]){0, 0}, none,
                    "PORT=1001 PORT0=1001 PORT1=1002 PORTS=1001,1002 PORT_1001=1001 "
                    "PORT_1002=1002");
    assert_port_env(2, (uint16_t[]){0, 0}, named,
                    "PORT=1001 PORT0=1001 PORT1=1002 PORTS=1001,1002 PORT_1001=1001 "
                    "PORT_1002=1002 PORT_HTTP=1001 PORT_HTTPS=1002");
    assert_port_env(2, (uint16_t[]){80, 8080}, none,
                    "PORT=1001 PORT0=1001 PORT1=1002 PORTS=1001,1002 PORT_80=1001 "
                    "PORT_8080=1002");
    assert_port_env(0, NULL, none, "");
}

struct built {
    struct mu_app *app;
    struct mu_task_info *info;
};

static struct built build(struct mu_app *a, const uint16_t *host_ports, size_t count)
{
    struct task_place place = {
        .app = a,
        .task_id = {"b_a.1"},
        .framework_id = {"f"},
        .agent_id = {"s1"},
        .host = "n1",
        .default_user = "nobody",
        .host_ports = host_ports,
        .port_count = count,
    };
    struct mu_resources r = {0};
    assert_int_equal(mu_resources_parse("cpus:0.1;mem:32", "*", &r, NULL), 0);
    struct mu_task_info *t = task_info_build(&place, &r);
    assert_true(mu_resources_empty(&r));
    return (struct built){a, t};
}

static void release(struct built *b)
{
    mu_task_info_unref(b->info);
    mu_app_unref(b->app);
}

static const char *env(const struct built *b, const char *key)
{
    return mu_pairs_get(&b->info->command.env, key);
}

static void environment_describes_the_task(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/b/a", 1);
    a->version_ms = 1451606400000;
    mu_pairs_add(&a->labels, "a.b-c", "x");
    mu_pairs_add(&a->labels, "tier", "web");
    mu_pairs_add(&a->env, "HOST", "mine");
    mu_pairs_add(&a->env, "LANG", "C");
    mu_app_add_port(a)->port = 10000;
    struct built b = build(a, (uint16_t[]){31005}, 1);
    assert_string_equal(env(&b, "MESOS_TASK_ID"), "b_a.1");
    assert_string_equal(env(&b, "MARATHON_APP_ID"), "/b/a");
    assert_string_equal(env(&b, "MARATHON_APP_VERSION"), "2016-01-01T00:00:00.000Z");
    assert_null(env(&b, "MARATHON_APP_DOCKER_IMAGE"));
    assert_string_equal(env(&b, "MARATHON_APP_RESOURCE_CPUS"), "0.1");
    assert_string_equal(env(&b, "MARATHON_APP_RESOURCE_MEM"), "32.0");
    assert_string_equal(env(&b, "MARATHON_APP_RESOURCE_DISK"), "0.0");
    assert_string_equal(env(&b, "MARATHON_APP_RESOURCE_GPUS"), "0");
    assert_string_equal(env(&b, "MARATHON_APP_LABELS"), "A_B_C TIER");
    assert_string_equal(env(&b, "MARATHON_APP_LABEL_A_B_C"), "x");
    assert_string_equal(env(&b, "PORT_10000"), "31005");
    /* The app's own variables have priority. */
    assert_string_equal(env(&b, "HOST"), "mine");
    assert_string_equal(env(&b, "LANG"), "C");
    release(&b);
}

static void a_label_leaves_out_the_host_and_the_ports(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    mu_pairs_add(&a->labels, "MUSTER_PORT_VARIABLES", "false");
    mu_app_add_port(a)->port = 10000;
    struct built b = build(a, (uint16_t[]){31005}, 1);
    assert_null(env(&b, "HOST"));
    assert_null(env(&b, "PORT"));
    assert_string_equal(env(&b, "MARATHON_APP_ID"), "/a");
    release(&b);
}

static void oversized_labels_do_not_become_environment_variables(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    char value[513], key[494];
    memset(value, 'v', 512);
    memset(key, 'k', 493);
    value[512] = key[493] = '\0';
    mu_pairs_add(&a->labels, "long", value);
    mu_pairs_add(&a->labels, key, "x");
    struct built b = build(a, NULL, 0);
    assert_string_equal(env(&b, "MARATHON_APP_LABELS"), "");
    assert_int_equal(b.info->labels.count, 2); /* the task still has the labels */
    assert_null(env(&b, "PORT"));
    release(&b);
}

static void safe_path_and_hostname_are_derived_from_the_app_id(void **state)
{
    (void)state;
    mu_auto_free char *safe = app_id_safe_path("/a/b.c/d-e");
    mu_auto_free char *host = app_id_hostname("/a/b.c/d-e");
    assert_string_equal(safe, "a_b.c_d-e");
    assert_string_equal(host, "d-e.b.c.a");
}

static void cmd_is_a_shell_command(void **state)
{
    (void)state;
    struct built b = build(make_app("/b/a", 1), NULL, 0);
    assert_true(b.info->command.shell);
    assert_string_equal(b.info->command.value, "sleep 1000");
    assert_string_equal(b.info->command.user, "nobody");
    assert_string_equal(b.info->name, "a.b");
    assert_int_equal(b.info->container.type, MU_CONTAINER_NONE);
    release(&b);
}

static struct mu_app *with_args(bool image)
{
    struct mu_app *a = make_app("/a", 1);
    set_text(&a->cmd, NULL);
    a->has_args = true;
    mu_strings_add(&a->args, "/bin/echo");
    mu_strings_add(&a->args, "hello");
    if (image) {
        a->has_container = true;
        a->container_type = MU_CONTAINER_DOCKER;
        a->image = mu_xstrdup("busybox");
    }
    return a;
}

static void first_arg_is_the_program_if_the_app_has_no_image(void **state)
{
    (void)state;
    struct built b = build(with_args(false), NULL, 0);
    assert_false(b.info->command.shell);
    assert_string_equal(b.info->command.value, "/bin/echo");
    assert_int_equal(b.info->command.args.count, 2);
    release(&b);
}

static void args_go_to_the_entrypoint_of_an_image(void **state)
{
    (void)state;
    struct built b = build(with_args(true), NULL, 0);
    assert_false(b.info->command.has_value);
    assert_int_equal(b.info->command.args.count, 2);
    assert_string_equal(b.info->container.image, "busybox");
    assert_string_equal(env(&b, "MARATHON_APP_DOCKER_IMAGE"), "busybox");
    release(&b);
}

static void bridge_ports_become_docker_mappings(void **state)
{
    (void)state;
    struct mu_app *a = with_args(true);
    a->network_mode = MU_APP_NET_BRIDGE;
    static const char *const protocols[] = {"tcp", "udp,tcp"};
    for (size_t i = 0; i < 2; i++) {
        struct mu_app_port_mapping *m = mu_app_add_mapping(a);
        m->container_port = i == 0 ? 80 : 0;
        m->has_host_port = true;
        m->protocol = mu_xstrdup(protocols[i]);
    }
    a->mappings[0].name = mu_xstrdup("http");
    struct built b = build(a, (uint16_t[]){31000, 31001}, 2);
    const struct mu_port_mappings *p = &b.info->container.ports;
    assert_int_equal(b.info->container.network, MU_NETWORK_BRIDGE);
    assert_int_equal(p->count, 3);
    assert_int_equal(p->v[0].container_port, 80);
    assert_int_equal(p->v[0].host_port, 31000);
    assert_string_equal(p->v[1].protocol, "udp");
    assert_string_equal(p->v[2].protocol, "tcp");
    /* The container port is the same as the host port. */
    assert_int_equal(p->v[2].container_port, 31001);
    assert_string_equal(env(&b, "PORT_80"), "31000");
    assert_string_equal(env(&b, "PORT_HTTP"), "31000");
    assert_non_null(strstr(b.info->discovery_json,
                           "{\"number\":31000,\"name\":\"http\",\"protocol\":\"tcp\""));
    release(&b);
}

static void port_variable_has_the_container_port_if_there_is_no_host_port(void **state)
{
    (void)state;
    struct mu_app *a = with_args(true);
    a->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&a->network_names, "net1");
    mu_app_add_mapping(a)->container_port = 80;
    (void)mu_app_add_mapping(a);
    struct built b = build(a, (uint16_t[]){0, 0}, 2);
    assert_int_equal(b.info->container.network, MU_NETWORK_USER);
    assert_string_equal(b.info->container.network_name, "net1");
    assert_int_equal(b.info->container.ports.count, 0);
    assert_string_equal(env(&b, "PORT0"), "80");
    /* The second mapping has neither a container port nor a host port. So the scheduler
     * chooses a number above the privileged ports. */
    assert_string_equal(env(&b, "PORT1"), "1026");
    release(&b);
}

/* ---- checks ---- */

static struct mu_check *add_check(struct mu_app *a, uint32_t protocol, bool is_inside)
{
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = protocol;
    c->is_inside = is_inside;
    return c;
}

/* An app with two ports. The first is port 80 in the container. The second has the same
 * number in the container as on the host. */
static struct mu_app *with_two_ports(uint32_t network_mode)
{
    struct mu_app *a = with_args(true);
    a->network_mode = network_mode;
    for (size_t i = 0; i < 2; i++) {
        if (network_mode == MU_APP_NET_HOST) {
            mu_app_add_port(a)->name = mu_xstrdup(i == 0 ? "web" : "admin");
            continue;
        }
        struct mu_app_port_mapping *m = mu_app_add_mapping(a);
        m->container_port = i == 0 ? 80 : 0;
        m->name = mu_xstrdup(i == 0 ? "web" : "admin");
    }
    return a;
}

static void checks_use_the_host_or_container_port_that_fits_the_network_mode(void **state)
{
    (void)state;
    static const struct {
        uint32_t network_mode;
        uint16_t host_ports[2];
        uint16_t outside[2], inside[2];
    } t[] = {
        {MU_APP_NET_HOST, {31000, 31001}, {31000, 31001}, {31000, 31001}},
        {MU_APP_NET_BRIDGE, {31000, 31001}, {31000, 31001}, {80, 31001}},
        {MU_APP_NET_CONTAINER, {31000, 31001}, {80, 31001}, {80, 31001}},
        {MU_APP_NET_CONTAINER, {0, 0}, {80, 1026}, {80, 1026}},
    };
    for (size_t i = 0; i < COUNT_OF(t); i++) {
        struct mu_app *a = with_two_ports(t[i].network_mode);
        for (uint32_t k = 0; k < 4; k++) {
            add_check(a, MU_CHECK_TCP, k >= 2)->port_index = k % 2;
        }
        struct built b = build(a, t[i].host_ports, 2);
        const struct mu_check *c = b.info->checks.v;
        assert_int_equal(b.info->checks.count, 4);
        for (size_t k = 0; k < 2; k++) {
            assert_true(c[k].has_port && c[k + 2].has_port);
            assert_int_equal(c[k].port, t[i].outside[k]);
            assert_int_equal(c[k + 2].port, t[i].inside[k]);
        }
        release(&b);
    }
}

static void check_may_have_a_port_number_a_port_name_or_no_port(void **state)
{
    (void)state;
    struct mu_app *a = with_two_ports(MU_APP_NET_BRIDGE);
    struct mu_check *number = add_check(a, MU_CHECK_HTTP, false);
    number->has_port = true;
    number->port = 8080;
    number->path = mu_xstrdup("/health");
    struct mu_check *named = add_check(a, MU_CHECK_HTTP, false);
    named->purpose = MU_CHECK_READINESS;
    named->port_name = mu_xstrdup("admin");
    add_check(a, MU_CHECK_COMMAND, false)->command = mu_xstrdup("true");
    struct built b = build(a, (uint16_t[]){31000, 31001}, 2);
    const struct mu_check *c = b.info->checks.v;
    assert_int_equal(c[0].port, 8080);
    assert_string_equal(c[0].path, "/health");
    assert_int_equal(c[1].port, 31001);
    assert_false(c[2].has_port);
    assert_string_equal(c[2].command, "true");
    release(&b);
}

static void secrets_and_limits_reach_the_task(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    mu_pairs_add(&a->secrets, "password", "/db/password");
    mu_pairs_add(&a->secret_volumes, "key.pem", "password");
    mu_pairs_add(&a->pull_secrets, "", "password");
    mu_pairs_add(&a->secret_env, "DB_PASSWORD", "password");
    a->limits = (struct mu_limits){.cpus_milli = MU_UNLIMITED, .mem_milli = 64000};
    struct built b = build(a, NULL, 0);
    assert_int_equal(b.info->secret_env.count, 1);
    assert_string_equal(mu_pairs_get(&b.info->secret_env, "DB_PASSWORD"), "db/password");
    const struct mu_task_file *f = b.info->files.v;
    assert_int_equal(b.info->files.count, 2);
    assert_int_equal(f[0].kind, MU_FILE_SECRET);
    assert_string_equal(f[0].path, "key.pem");
    assert_string_equal(f[0].source, "db/password");
    assert_int_equal(f[1].kind, MU_FILE_PULL_CONFIG);
    assert_string_equal(f[1].source, "db/password");
    assert_int_equal(b.info->limits.cpus_milli, MU_UNLIMITED);
    assert_int_equal(b.info->limits.mem_milli, 64000);
    release(&b);
}

static void a_task_shares_its_texts_and_gets_only_its_own_secrets(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    (void)mu_files_add(&a->files, MU_FILE_TEXT, "conf", "text");
    mu_files_add(&a->files, MU_FILE_SECRET, "key", "/db/key")->mode = 0400;
    mu_pairs_add(&a->secrets, "unused", "db/other");
    mu_pairs_add(&a->secret_versions, "db/other", "1");
    mu_pairs_add(&a->secret_versions, "db/key", "2");
    const char *text = a->files.v[0].source;
    struct built b = build(a, NULL, 0);
    assert_int_equal(b.info->files.count, 2);
    assert_ptr_equal(b.info->files.v[0].source, text);
    assert_string_equal(b.info->files.v[1].source, "db/key");
    assert_int_equal(b.info->files.v[1].mode, 0400);
    assert_int_equal(b.info->secret_versions.count, 1);
    assert_string_equal(mu_pairs_get(&b.info->secret_versions, "db/key"), "2");
    release(&b);
}

static void delay_grows_and_is_forgotten(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    struct backoff b = {0};
    a->backoff_ms = 10000;
    a->backoff_factor_milli = 2000;
    a->max_launch_delay_ms = 60000;
    assert_int_equal(backoff_left(&b, 0), 0);
    backoff_fail(&b, a, 1000);
    assert_int_equal(b.deadline_ms, 11000);
    backoff_fail(&b, a, 1000);
    assert_int_equal(b.deadline_ms, 21000);
    assert_int_equal(backoff_left(&b, 20000), 1000);
    /* The backoff is forgotten when more than max_launch_delay_ms has passed since the
     * deadline. At exactly that time, it is still active. */
    backoff_expire(&b, a, 81000);
    assert_true(b.active);
    backoff_expire(&b, a, 81001);
    assert_false(b.active);
    mu_app_unref(a);
}

static void delay_has_a_limit(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    struct backoff b = {0};
    for (int i = 0; i < 200; i++) {
        backoff_fail(&b, a, 1000);
    }
    assert_int_equal(backoff_left(&b, 1000), 300000);
    backoff_reset(&b);
    assert_int_equal(backoff_left(&b, 1000), 0);
    backoff_fail(&b, a, 1000);
    backoff_fail(&b, a, 1000);
    assert_int_equal(backoff_left(&b, 1000), 1150);
    mu_app_unref(a);
}

static void backoff_advance_postpones_the_expiry_of_the_launch_delay(void **state)
{
    (void)state;
    struct mu_app *a = make_app("/a", 1);
    struct backoff b = {0};
    backoff_fail(&b, a, 0);
    backoff_advance(&b, 200000);
    /* Less than max_launch_delay_ms has passed since backoff_advance(), so the delay
     * grows. */
    backoff_fail(&b, a, 400000);
    assert_int_equal(backoff_left(&b, 400000), 1150);
    mu_app_unref(a);
}

static void a_derived_description_equals_one_that_is_built_anew(void **state)
{
    (void)state;
    static const struct {
        const char *variable; /* of the app */
        bool is_bridge, is_derived;
    } rows[] = {{"OWN", false, true},
                {"OWN", true, true},
                {"HOST", false, false},
                {"PORT", false, false},
                {"MESOS_TASK_ID", false, false},
                {"PORT_31000", false, false},
                {"PORT_31777", false, false}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct mu_app *a = make_app("/b/a", 1);
        mu_pairs_add(&a->env, rows[i].variable, "x");
        if (rows[i].is_bridge) {
            a->has_container = true;
            a->network_mode = MU_APP_NET_BRIDGE;
            a->mappings = mu_xcalloc(1, sizeof(*a->mappings));
            a->mapping_count = 1;
        } else if (a->port_count == 0) {
            a->ports = mu_xcalloc(1, sizeof(*a->ports));
            a->port_count = 1;
        }
        struct built model = build(a, (uint16_t[]){31000}, 1);
        const struct task_place place = {.app = a,
                                         .task_id = {"b_a.22"},
                                         .framework_id = {"f"},
                                         .agent_id = {"s22"},
                                         .host = "n22",
                                         .default_user = "nobody",
                                         .host_ports = (uint16_t[]){31777},
                                         .port_count = 1};
        struct mu_resources r = {0};
        mu_resources_copy(&r, &model.info->resources);
        const struct mu_task_info *like = task_info_build_like(model.info, &place, &r);
        struct mu_task_info *anew = task_info_build(&place, &r);
        assert_int_equal(like != NULL, rows[i].is_derived);
        if (like != NULL) {
            MU_AUTO_BUF(patch, TASK_PATCH_MAX);
            assert_string_equal(like->id.s, anew->id.s);
            assert_true(task_patch_make(anew, like, &patch));
            assert_int_equal(patch.len, 1); /* only its end */
        }
        mu_task_info_unref(like);
        mu_task_info_unref(anew);
        release(&model);
    }
}

static void the_index_finds_each_task_after_others_have_left(void **state)
{
    (void)state;
    enum { COUNT = 5000 };
    static char ids[COUNT][16];
    struct sched_task *tasks = mu_xcalloc(COUNT, sizeof(*tasks));
    struct task_index x = {.seed = 7};
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "a.%zu", i);
        tasks[i].id = ids[i];
        task_index_add(&x, &tasks[i]);
    }
    for (size_t round = 0; round < 3; round++) {
        for (size_t i = round; i < COUNT; i += 3) {
            task_index_remove(&x, &tasks[i]);
        }
        for (size_t i = 0; i < COUNT; i++) {
            assert_ptr_equal(task_index_get(&x, ids[i]),
                             i % 3 > round ? &tasks[i] : NULL);
        }
    }
    assert_int_equal(x.count, 0);
    task_index_release(&x);
    free(tasks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(port_variables_are_set_by_index_number_and_name),
        cmocka_unit_test(environment_describes_the_task),
        cmocka_unit_test(a_derived_description_equals_one_that_is_built_anew),
        cmocka_unit_test(a_label_leaves_out_the_host_and_the_ports),
        cmocka_unit_test(oversized_labels_do_not_become_environment_variables),
        cmocka_unit_test(safe_path_and_hostname_are_derived_from_the_app_id),
        cmocka_unit_test(cmd_is_a_shell_command),
        cmocka_unit_test(first_arg_is_the_program_if_the_app_has_no_image),
        cmocka_unit_test(args_go_to_the_entrypoint_of_an_image),
        cmocka_unit_test(bridge_ports_become_docker_mappings),
        cmocka_unit_test(port_variable_has_the_container_port_if_there_is_no_host_port),
        cmocka_unit_test(
            checks_use_the_host_or_container_port_that_fits_the_network_mode),
        cmocka_unit_test(check_may_have_a_port_number_a_port_name_or_no_port),
        cmocka_unit_test(secrets_and_limits_reach_the_task),
        cmocka_unit_test(a_task_shares_its_texts_and_gets_only_its_own_secrets),
        cmocka_unit_test(delay_grows_and_is_forgotten),
        cmocka_unit_test(the_index_finds_each_task_after_others_have_left),
        cmocka_unit_test(delay_has_a_limit),
        cmocka_unit_test(backoff_advance_postpones_the_expiry_of_the_launch_delay),
    };
    return cmocka_run_group_tests_name("task_info", tests, NULL, NULL);
}
