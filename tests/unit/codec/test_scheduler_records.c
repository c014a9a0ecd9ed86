/* The records that the app scheduler keeps in the registry. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "records/app_json.h"
#include "records/scheduler_json.h"
#include "samples.h"

/* The parts of an app that its record stores in `extra`: checks of each purpose and form,
 * secrets and limits. */
static void add_parts(struct mu_app *a)
{
    struct mu_check *c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_HTTP,
                           .ignore_1xx = true,
                           .path = mu_xstrdup("/health"),
                           .port_index = 1,
                           .delay_ms = 15000,
                           .interval_ms = 60000,
                           .timeout_ms = 20000,
                           .grace_ms = 300000,
                           .max_failures = 3};
    c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_TCP,
                           .is_inside = true,
                           .is_ipv6 = true,
                           .has_port = true,
                           .port = 80};
    c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_COMMAND,
                           .command = mu_xstrdup("curl -f \"$HOST:$PORT0\"")};
    c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_READINESS,
                           .protocol = MU_CHECK_HTTPS,
                           .name = mu_xstrdup("ready"),
                           .port_name = mu_xstrdup("http"),
                           .path = mu_xstrdup("/"),
                           .interval_ms = 30000,
                           .timeout_ms = 10000,
                           .keep_response = true};
    mu_check_add_status(c, 200);
    c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_GENERAL,
                           .protocol = MU_CHECK_HTTPS,
                           .is_inside = true,
                           .path = mu_xstrdup("/"),
                           .interval_ms = 60000};
    mu_pairs_add(&a->secrets, "password", "db/password");
    mu_pairs_add(&a->secret_env, "PASSWORD", "password");
    a->limits = (struct mu_limits){1500, MU_UNLIMITED};
}

static struct mu_app *full_app(void)
{
    struct mu_app *a = mu_app_create();
    a->id = mu_xstrdup("/a/b");
    a->cmd = mu_xstrdup("sleep 100");
    a->user = mu_xstrdup("nobody");
    mu_pairs_add(&a->env, "K", "V");
    mu_pairs_add(&a->labels, "L", "");
    a->instances = 3;
    a->cpus_milli = 300;
    a->mem_milli = 200000;
    a->has_container = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->image = mu_xstrdup("libmesos/ubuntu");
    mu_pairs_add(&a->parameters, "net", "host");
    a->network_mode = MU_APP_NET_BRIDGE;
    struct mu_app_port_mapping *m = mu_app_add_mapping(a);
    m->container_port = 80;
    m->has_host_port = true;
    m->service_port = 10000;
    m->protocol = mu_xstrdup("tcp");
    m->name = mu_xstrdup("http");
    mu_pairs_add(&m->labels, "VIP_0", "1.2.3.4:80");
    struct mu_port_definition *p = mu_app_add_port(a);
    p->port = 10001;
    p->protocol = mu_xstrdup("udp,tcp");
    struct mu_constraint *c = mu_app_add_constraint(a);
    c->field = mu_xstrdup("hostname");
    c->op = MU_OP_UNIQUE;
    mu_uris_add(&a->fetch, "/x")->cache = true;
    mu_strings_add(&a->dependencies, "/db");
    a->upgrade = (struct mu_upgrade_strategy){500000, 0};
    a->has_kill_grace = true;
    a->kill_grace_ms = 9000;
    a->kill_oldest_first = true;
    a->extra_json = mu_xstrdup("{\"tty\":true}");
    add_parts(a);
    a->version_ms = a->last_scaling_ms = 1399360089010;
    a->last_config_ms = 1399360089009;
    return a;
}

static void expect_same(struct scheduler_record *rec, const char *want_key)
{
    struct mu_buf key, a, b;
    mu_buf_init(&key, 4096);
    mu_buf_init(&a, MU_REGISTRY_VALUE_MAX);
    mu_buf_init(&b, MU_REGISTRY_VALUE_MAX);
    scheduler_record_key(rec, &key);
    assert_string_equal(key.data, want_key);
    scheduler_record_encode(&a, rec);
    struct scheduler_record back;
    struct mu_error err = {0};
    if (scheduler_record_decode(key.data, a.data, a.len, &back, &err) < 0) {
        fail_msg("%s: %s", want_key, err.text);
    }
    assert_int_equal(back.kind, rec->kind);
    scheduler_record_encode(&b, &back);
    assert_string_equal(a.data, b.data);
    if (rec->task != NULL && rec->task->containers.count > 0) {
        assert_int_equal(back.task->containers.v[0].wait_status,
                         rec->task->containers.v[0].wait_status);
    }
    if (rec->app != NULL) {
        assert_true(mu_app_same_config(rec->app, back.app));
        assert_int_equal(back.app->instances, rec->app->instances);
        assert_int_equal(back.app->last_config_ms, rec->app->last_config_ms);
    }
    scheduler_record_release(&back);
    scheduler_record_release(rec);
    mu_buf_release(&key);
    mu_buf_release(&a);
    mu_buf_release(&b);
}

static void scheduler_records_read_back_the_same(void **state)
{
    (void)state;
    struct scheduler_record app = {.kind = SCHED_REC_APP, .app = full_app()};
    expect_same(&app, "apps/a/b");
    struct scheduler_record version = {.kind = SCHED_REC_VERSION, .app = full_app()};
    expect_same(&version, "versions/a/b/00000001399360089010");

    struct scheduler_record framework = {.kind = SCHED_REC_FRAMEWORK};
    set(framework.framework_id.s, "m-0000");
    expect_same(&framework, "framework");

    struct scheduler_task_record *t = mu_xcalloc(1, sizeof(*t));
    set(t->id.s, "a_b.550e8400-e29b-11d4-a716-446655440000");
    t->app_id = mu_xstrdup("/a/b");
    t->host = mu_xstrdup("node1");
    t->state = MU_TASK_STAGING;
    t->killing = true;
    fill_results(&t->results);
    t->ports = mu_xcalloc(2, sizeof(*t->ports));
    t->port_count = 2;
    t->ports[0] = 31000;
    t->ports[1] = 65535;
    t->awaits_ports = true;
    mu_pairs_add(&t->attributes, "rack", "r1");
    (void)containers_add(&t->containers,
                         (struct scheduler_container){.name = mu_xstrdup("c"),
                                                      .has_wait_status = true,
                                                      .wait_status = 3 << 8});
    struct scheduler_record task = {.kind = SCHED_REC_TASK, .task = t};
    expect_same(&task, "tasks/a_b.550e8400-e29b-11d4-a716-446655440000");

    struct scheduler_deployment_record *d = mu_xcalloc(1, sizeof(*d));
    set(d->id.s, "5ed4c0c5-9ff8-4a6f-a0cd-f57f59a34b43");
    d->version_ms = 7;
    d->change_count = 4;
    d->changes = mu_xcalloc(4, sizeof(*d->changes));
    d->changes[2] = (struct scheduler_change){
        .from_ms = 1700000000000, .to_ms = 1700000000001, .app_id = mu_xstrdup("/d")};
    d->changes[3] =
        (struct scheduler_change){.to_ms = 1700000000002, .app_id = mu_xstrdup("/e")};
    d->changes[0] = (struct scheduler_change){.from = full_app(),
                                              .to = full_app(),
                                              .app_id = mu_xstrdup("/a/b"),
                                              .restart = true};
    d->changes[1] =
        (struct scheduler_change){.from = full_app(), .app_id = mu_xstrdup("/c")};
    mu_strings_add(&d->victims, "t.1");
    struct scheduler_record deployment = {.kind = SCHED_REC_DEPLOYMENT, .deployment = d};
    expect_same(&deployment, "deployments/5ed4c0c5-9ff8-4a6f-a0cd-f57f59a34b43");

    struct scheduler_failure_record *f = mu_xcalloc(1, sizeof(*f));
    f->app_id = mu_xstrdup("/a/b");
    f->message = mu_xstrdup("exited with status 1");
    f->state = MU_TASK_FAILED;
    struct scheduler_record failure = {.kind = SCHED_REC_FAILURE, .failure = f};
    expect_same(&failure, "failures/a/b");

    struct scheduler_delay_record *y = mu_xcalloc(1, sizeof(*y));
    y->app_id = mu_xstrdup("/a/b");
    y->config_ms = 1700000000000;
    y->failed_ms = 1700000000001;
    y->delay_ms = 1150;
    struct scheduler_record delay = {.kind = SCHED_REC_DELAY, .delay = y};
    expect_same(&delay, "delays/a/b");
}

static void the_record_of_an_app_keeps_its_volumes(void **state)
{
    (void)state;
    struct mu_app *a = full_app();
    struct mu_persistent_volume *disk = mu_app_add_disk(a);
    disk->container_path = mu_xstrdup("data");
    disk->disk = MU_DISK_MOUNT;
    disk->size_milli = 100000;
    disk->max_size_milli = 200000;
    struct mu_constraint *path = mu_persistent_volume_add_constraint(disk);
    path->field = mu_xstrdup("path");
    path->op = MU_OP_LIKE;
    path->value = mu_xstrdup("/mnt/.*");
    struct mu_external_volume *external = mu_external_volumes_add(&a->externals);
    external->container_path = mu_xstrdup("/data");
    external->read_only = external->is_shared = true;
    external->name = mu_xstrdup("pg");
    external->provider = mu_xstrdup("dvdi");
    external->size_milli = 1000;
    mu_pairs_add(&external->options, "dvdi/driver", "rexray");
    struct scheduler_record record = {.kind = SCHED_REC_APP, .app = a};
    expect_same(&record, "apps/a/b");
}

/* A master of commit 9420823 passes `extra` on to its clients unchanged. So `extra` has
 * the form of Marathon's API. Such a master may also replace a secret variable by a plain
 * value, and then the decoder uses the plain value. */
/* Decode a record, encode the app, and decode it again. */
static struct mu_app *read_twice(const char *text)
{
    struct mu_app *a = NULL;
    struct mu_buf out;
    mu_buf_init(&out, MU_REGISTRY_VALUE_MAX);
    mu_buf_puts(&out, text);
    for (int i = 0; i < 2; i++) {
        struct mu_error err = {0};
        struct mu_jr reader = {.err = &err};
        struct mu_jw w;
        struct mu_jv *record = mu_jr_load(&reader, mu_buf_str(&out), out.len, 100000);
        mu_app_unref(a);
        a = app_decode(&reader, record);
        assert_non_null(a);
        mu_jv_free(record);
        mu_buf_release(&out);
        mu_buf_init(&out, MU_REGISTRY_VALUE_MAX);
        mu_jw_init(&w, &out);
        app_encode(&w, a);
    }
    mu_buf_release(&out);
    return a;
}

static void only_rights_from_an_older_version_may_go_unenforced(void **state)
{
    (void)state;
#define RIGHTS "[[\"bounding_capabilities\",\"\"]]"
    static const struct {
        const char *text;
        bool may_run_unconfined;
    } rows[] = {
        {"{\"id\":\"/a\",\"container\":{\"type\":2,\"params\":" RIGHTS "}}", true},
        {"{\"id\":\"/a\",\"container\":{\"type\":2,\"enforced\":true,\"params\":" RIGHTS
         "}}",
         false},
        {"{\"id\":\"/a\",\"container\":{\"type\":1,\"params\":" RIGHTS "}}", false},
        {"{\"id\":\"/pod\",\"linux\":" RIGHTS "}", false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_app *a = read_twice(rows[i].text);
        assert_string_equal(mu_pairs_get(&a->parameters, "bounding_capabilities"), "");
        assert_int_equal(a->may_run_unconfined, rows[i].may_run_unconfined);
        mu_app_unref(a);
    }
}

static void only_a_record_that_says_so_is_in_the_private_network(void **state)
{
    (void)state;
    struct mu_app *a = read_twice("{\"id\":\"/a\",\"nets\":[\"muster\"]}");
    assert_false(a->is_private || a->has_reachable_from);
    mu_app_unref(a);
    a = read_twice("{\"id\":\"/a\",\"nets\":[\"muster\"],\"private\":true,"
                   "\"segments\":[[\"b\",\"internal\"]],\"reachable_from\":[],"
                   "\"aliases\":[\"x.y\"]}");
    assert_true(a->is_private && a->has_reachable_from);
    assert_string_equal(mu_pairs_get(&a->segments, "b"), "internal");
    assert_string_equal(a->aliases.v[0], "x.y");
    mu_app_unref(a);
}

static void the_extra_member_has_the_form_of_marathons_api(void **state)
{
    (void)state;
    struct mu_app *a = full_app();
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, MU_REGISTRY_VALUE_MAX);
    mu_jw_init(&w, &out);
    app_encode(&w, a);
    json_t *record = json_loads(mu_buf_str(&out), 0, NULL);
    json_t *extra =
        json_loads(json_string_value(json_object_get(record, "extra")), 0, NULL);
    json_t *first = json_array_get(json_object_get(extra, "healthChecks"), 0);
    assert_string_equal(json_string_value(json_object_get(first, "protocol")), "HTTP");
    assert_int_equal(json_integer_value(json_object_get(first, "gracePeriodSeconds")),
                     300);
    assert_true(json_is_true(json_object_get(extra, "tty")));
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(extra, "env"), "K")), "V");

    json_array_append_new(json_object_get(record, "env"),
                          json_pack("[ss]", "PASSWORD", "plain"));
    struct mu_error err = {0};
    struct mu_jr reader = {.err = &err};
    char *text = json_dumps(record, 0);
    struct mu_jv *changed = mu_jr_load(&reader, text, strlen(text), 100000);
    struct mu_app *back = app_decode(&reader, changed);
    mu_jv_free(changed);
    free(text);
    assert_non_null(back);
    assert_int_equal(back->secret_env.count, 0);
    assert_string_equal(mu_pairs_get(&back->env, "PASSWORD"), "plain");
    assert_string_equal(back->extra_json, "{\"tty\":true}");
    mu_app_unref(back);
    mu_app_unref(a);
    json_decref(extra);
    json_decref(record);
    mu_buf_release(&out);
}

static void an_unknown_registry_key_or_an_empty_app_record_is_refused(void **state)
{
    (void)state;
    struct scheduler_record r;
    struct mu_error err;
    assert_int_equal(scheduler_record_decode("other/x", "{}", 2, &r, &err), MU_E_INVALID);
    assert_non_null(strstr(err.text, "other/x"));
    assert_int_equal(scheduler_record_decode("apps/x", "{}", 2, &r, &err), MU_E_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_rights_from_an_older_version_may_go_unenforced),
        cmocka_unit_test(only_a_record_that_says_so_is_in_the_private_network),
        cmocka_unit_test(scheduler_records_read_back_the_same),
        cmocka_unit_test(the_record_of_an_app_keeps_its_volumes),
        cmocka_unit_test(the_extra_member_has_the_form_of_marathons_api),
        cmocka_unit_test(an_unknown_registry_key_or_an_empty_app_record_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
