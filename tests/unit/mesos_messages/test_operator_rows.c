/* The messages with which the operator API shows agents, frameworks, tasks and settings.
 * A master of Mesos writes the same members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "mesos/fields.h"
#include "mesos/json_write.h"
#include "mesos/operator/operation_write.h"
#include "mesos/operator/rows_write.h"
#include "mesos/operator/settings_write.h"
#include "mesos/operator/task_encoder.h"
#include "mesos/wire.h"

/* Compare the message's JSON with `json`, and free the message. */
static void expect(void *message, const char *json)
{
    ProtobufCMessage *m = message;
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, 65536);
    mu_jw_init(&w, &out);
    mesos_json_write(&w, m);
    assert_string_equal(mu_buf_str(&out), json);
    /* All required fields are there. */
    mu_buf_clear(&out);
    ProtobufCMessage *again = NULL;
    assert_int_equal(mesos_wire_write(&out, m), 0);
    struct mu_error err;
    assert_int_equal(mesos_wire_read(out.data, out.len, m->descriptor, &again, &err), 0);
    mesos_message_destroy(again);
    mesos_message_destroy(m);
    mu_buf_release(&out);
}

static struct mu_resources resources(const char *text)
{
    struct mu_resources r = {0};
    struct mu_error err;
    assert_int_equal(mu_resources_parse(text, "*", &r, &err), 0);
    return r;
}

static void an_agent_shows_its_resources_and_its_drain(void **state)
{
    (void)state;
    struct mu_resources total = resources("cpus:4;mem(eng):64");
    struct mu_pairs attributes = {0};
    mu_pairs_add(&attributes, "rack", "r1");
    const struct mu_agent_row row = {
        .id = "a",
        .hostname = "h",
        .ip = "10.0.0.1",
        .version = "1",
        .port = 5051,
        .registered_ms = 1500,
        .total = &total,
        .total_detailed = &total,
        .configured = &total,
        .attributes = &attributes,
        .deactivated = true,
        .drain = MU_DRAINING,
        .drain_has_grace = true,
        .drain_grace_ms = 2000,
        .drain_began_ms = 3000,
    };
    expect(
        mesos_agent_row_create(&row),
        "{\"agent_info\":{\"hostname\":\"h\",\"resources\":["
        "{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":4.0}},"
        "{\"name\":\"mem\",\"type\":\"SCALAR\",\"scalar\":{\"value\":64.0},"
        "\"reservations\":[{\"role\":\"eng\",\"type\":\"STATIC\"}]}],"
        "\"attributes\":[{\"name\":\"rack\",\"type\":\"TEXT\",\"text\":{\"value\":"
        "\"r1\"}}],\"id\":{\"value\":\"a\"},\"checkpoint\":true,\"port\":5051},"
        "\"active\":false,"
        "\"version\":\"1.11.0\",\"pid\":\"slave(1)@10.0.0.1:5051\",\"registered_time\":{"
        "\"nanoseconds\":1500000000},\"total_resources\":["
        "{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":4.0},\"role\":"
        "\"*\"},{\"name\":\"mem\",\"type\":\"SCALAR\",\"scalar\":{\"value\":64.0},"
        "\"role\":\"eng\",\"reservations\":[{\"role\":\"eng\",\"type\":\"STATIC\"}]}],"
        "\"deactivated\":true,\"drain_info\":{\"state\":\"DRAINING\",\"config\":{"
        "\"max_grace_period\":{\"nanoseconds\":2000000000},\"mark_gone\":false}},"
        "\"estimated_drain_start_time\":{\"nanoseconds\":3000000000},\"muster_version\":"
        "\"1\"}");
    mu_resources_release(&total);
    mu_pairs_release(&attributes);
}

static void a_framework_has_its_roles_and_capabilities(void **state)
{
    (void)state;
    struct mu_resources used = resources("cpus:1");
    struct mu_resources none = {0};
    static const char *const roles[] = {"eng"};
    static const char *const capabilities[] = {"MULTI_ROLE"};
    const struct mu_framework_row row = {
        .id = "f",
        .name = "n",
        .user = "u",
        .role = "eng",
        .active = true,
        .connected = true,
        .registered_ms = 1000,
        .used = &used,
        .offered = &none,
        .roles = roles,
        .role_count = 1,
        .has_many_roles = true,
        .capabilities = capabilities,
        .capability_count = 1,
        .labels = &(const struct mu_pairs){0},
    };
    expect(mesos_framework_row_create(&row),
           "{\"framework_info\":{\"user\":\"u\",\"name\":\"n\",\"id\":{\"value\":\"f\"},"
           "\"failover_timeout\":0.0,\"checkpoint\":false,\"capabilities\":[{\"type\":"
           "\"MULTI_ROLE\"}],\"roles\":[\"eng\"]},\"active\":true,\"connected\":true,"
           "\"registered_time\":{\"nanoseconds\":1000000000},\"reregistered_time\":{"
           "\"nanoseconds\":1000000000},\"unregistered_time\":{\"nanoseconds\":0},"
           "\"recovered\":false}");
    mu_resources_release(&used);
}

static void an_operation_shows_what_the_framework_has_asked_for(void **state)
{
    (void)state;
#define DISK "{\"name\":\"disk\",\"type\":\"SCALAR\",\"scalar\":{\"value\":"
#define OF_ENG "\"reservations\":[{\"role\":\"eng\",\"type\":\"STATIC\"}]}"
#define VOLUME                                                                           \
    DISK "8.0},\"disk\":{\"persistence\":{\"id\":\"v\",\"principal\":\"p\"},\"volume\":" \
         "{\"container_path\":\"d\",\"mode\":\"RW\"}}," OF_ENG
    static const struct {
        uint32_t type;
        const char *json;
    } cases[] = {
        {0, "{\"type\":\"UNKNOWN\"}"},
        {MU_OPERATION_UNRESERVE,
         "{\"type\":\"UNRESERVE\",\"unreserve\":{\"resources\":[" VOLUME "]}}"},
        {MU_OPERATION_CREATE,
         "{\"type\":\"CREATE\",\"create\":{\"volumes\":[" VOLUME "]}}"},
        {MU_OPERATION_DESTROY,
         "{\"type\":\"DESTROY\",\"destroy\":{\"volumes\":[" VOLUME "]}}"},
        {MU_OPERATION_GROW,
         "{\"type\":\"GROW_VOLUME\",\"grow_volume\":{\"volume\":" VOLUME
         ",\"addition\":" DISK "2.0}," OF_ENG "}}"},
        {MU_OPERATION_SHRINK,
         "{\"type\":\"SHRINK_VOLUME\",\"shrink_volume\":{\"volume\":" VOLUME
         ",\"subtract\":{\"value\":2.0}}}"},
    };
    struct mu_operation op = {.resize_milli = 2000};
    assert_int_equal(
        mu_resources_add_scalar(&op.resources, "disk", "eng volume=v,p,d,rw", 8000, NULL),
        0);
    const struct mu_operation_status s = {
        .state = MU_OPERATION_PENDING,
        .operation = {"00000000-0000-4000-8000-000000000000"}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        op.type = cases[i].type;
        Mesos__V1__Operation *m =
            mesos_operation_row_create(&(struct mu_framework_id){"f"}, &op, NULL, &s);
        assert_int_equal(m->n_statuses, 0);
        expect(mu_steal(&m->info), cases[i].json);
        mesos_message_destroy(&m->base);
    }
    mu_operation_release(&op);
}

static void a_task_shows_no_environment(void **state)
{
    (void)state;
    struct mu_task_info *t = mu_task_info_create();
    struct mu_error err;
    mu_text_set(&t->name, "web");
    assert_int_equal(MU_ID_SET(&t->id, "id", "t", &err), 0);
    assert_int_equal(MU_ID_SET(&t->framework_id, "id", "f", &err), 0);
    assert_int_equal(MU_ID_SET(&t->agent_id, "id", "a", &err), 0);
    mu_text_set(&t->role, "eng");
    t->resources = resources("cpus:0.1");
    t->command.has_value = true;
    mu_text_set(&t->command.value, "true");
    mu_pairs_add(&t->command.env, "PASSWORD", "hidden");
    t->limits.mem_milli = 64000;
    struct mu_task_status s = {.state = MU_TASK_RUNNING,
                               .source = MU_SOURCE_AGENT,
                               .wall_ms = 1500,
                               .task_id = t->id,
                               .container_id = {"c"},
                               .agent_id = t->agent_id};
    expect(mesos_task_row_create(t, t->role, MU_TASK_RUNNING, &s, 1,
                                 &(struct mu_container_context){.pid = 7}),
           "{\"name\":\"web\",\"task_id\":{\"value\":\"t\"},\"framework_id\":{\"value\":"
           "\"f\"},\"agent_id\":{\"value\":\"a\"},\"state\":\"TASK_RUNNING\","
           "\"resources\":[{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":"
           "0.1},\"allocation_info\":{\"role\":\"eng\"}}],\"statuses\":[{\"task_id\":{"
           "\"value\":\"t\"},\"state\":\"TASK_RUNNING\",\"agent_id\":{\"value\":\"a\"},"
           "\"timestamp\":1.5,\"executor_id\":{\"value\":\"t\"},\"source\":\"SOURCE_"
           "AGENT\",\"container_status\":{\"executor_pid\":7,\"container_id\":{\"value\":"
           "\"c\"}}}],\"status_update_state\":"
           "\"TASK_RUNNING\",\"limits\":{\"mem\":{\"value\":64.0}}}");
    mu_task_info_unref(t);
}

enum { DIFFERENCES = 24 };

/* A task with the n-th difference from the usual one. */
static struct mu_task_info *task_with(int n)
{
    struct mu_task_info *t = mu_task_info_create();
    t->id = (struct mu_task_id){"t"};
    memset(t->id.s, 't', n == 1 ? 200 : 1); /* a length of two bytes */
    t->framework_id = (struct mu_framework_id){"f"};
    t->agent_id = (struct mu_agent_id){"a"};
    mu_text_set(&t->name, n == 2 ? NULL : "w\"eb");
    mu_text_set(&t->command.user, n == 3 ? "ann" : NULL);
    mu_text_set(&t->discovery_json, n == 4 ? "{\"visibility\":\"FRAMEWORK\"}" : NULL);
    if (n == 5) {
        t->resources = resources("cpus:0.1;ports:[1-2]");
    } else if (n == 6) {
        mu_pairs_add(&t->labels, "team", "red");
    }
    t->limits.mem_milli = n == 7 ? 64000 : 0;
    t->has_kill_grace = n == 8;
    t->container.type = n == 9 ? MU_CONTAINER_DOCKER : MU_CONTAINER_NONE;
    mu_text_set(&t->container.image, n == 9 ? "nginx" : NULL);
    return t;
}

static struct mu_task_status status_with(int n, const struct mu_task_info *t)
{
    struct mu_task_status s = {.task_id = t->id,
                               .state = n == 10 ? MU_TASK_FAILED : MU_TASK_RUNNING,
                               .source = n == 11 ? MU_SOURCE_MASTER : MU_SOURCE_AGENT,
                               .wall_ms = n == 12 ? 0 : 1700000000120,
                               .has_healthy = n == 13 || n == 14,
                               .healthy = n == 14};
    strcpy(s.agent_id.s, n == 11 ? "" : "a");
    strcpy(s.container_id.s, n == 11 ? "" : "c");
    strcpy(s.uuid.s, n == 11   ? ""
                     : n == 15 ? "x"
                               : "0123abcd-ef45-6789-ABCD-EF0123456789");
    strcpy(s.message, n == 10 || n == 16 ? "exited with status 1" : "");
    strcpy(s.reason, n == 17 ? "REASON_SLAVE_REMOVED" : n == 18 ? "NEW" : "");
    strcpy(s.ip, n == 19 ? "10.0.0.1" : n == 20 ? "::1" : "");
    return s;
}

static void expect_encoded(struct mesos_task_encoder *e, bool is_protobuf, int n)
{
    struct mu_task_info *t = task_with(n);
    const struct mu_task_status s[] = {status_with(0, t), status_with(n, t)};
    struct mu_task_row row = {.info = t,
                              .state = s[1].state,
                              .statuses = s,
                              .status_count = n == 21 ? 0 : 2,
                              .role = "eng"};
    if (n >= 22) {
        row.context = (struct mu_container_context){300, {{n == 22 ? 'c' : 'p'}}};
    }
    Mesos__V1__Task *m =
        mesos_task_row_create(t, row.role, row.state, s, row.status_count, &row.context);
    MU_AUTO_BUF(wanted, 65536);
    MU_AUTO_BUF(got, 65536);
    struct mu_jw w;
    mu_jw_init(&w, &wanted);
    mesos_task_encode(e, &row, &got);
    if (is_protobuf) {
        assert_int_equal(mesos_wire_write(&wanted, &m->base), 0);
        assert_int_equal(got.len, wanted.len);
        assert_memory_equal(got.data, wanted.data, got.len);
    } else {
        mesos_json_write(&w, &m->base);
        assert_string_equal(mu_buf_str(&got), mu_buf_str(&wanted));
    }
    mesos_message_destroy(&m->base);
    mu_task_info_unref(t);
}

static void the_encoder_of_tasks_writes_the_bytes_of_the_message(void **state)
{
    (void)state;
    for (int is_protobuf = 0; is_protobuf < 2; is_protobuf++) {
        struct mesos_task_encoder *e = mesos_task_encoder_create(is_protobuf);
        for (int n = 0; n < DIFFERENCES; n++) {
            expect_encoded(e, is_protobuf, 0); /* its fields must not be reused */
            expect_encoded(e, is_protobuf, n);
        }
        mesos_task_encoder_destroy(e);
    }
}

static void quotas_and_maintenance_schedules_are_shown_as_they_were_set(void **state)
{
    (void)state;
    struct role_quotas quotas = {0};
    struct role_quota *q = role_quotas_add(&quotas, "eng");
    role_quota_item(q, "cpus")->guarantee_milli = 1000;
    role_quota_item(q, "cpus")->limit_milli = 2000;
    role_quota_item(q, "mem")->limit_milli = 0;
    expect(mesos_quota_config_create(q),
           "{\"role\":\"eng\",\"guarantees\":{\"cpus\":{\"value\":1.0}},\"limits\":{"
           "\"cpus\":{\"value\":2.0},\"mem\":{\"value\":0.0}}}");
    expect(mesos_quota_info_create(q),
           "{\"role\":\"eng\",\"guarantee\":[{\"name\":\"cpus\",\"type\":\"SCALAR\","
           "\"scalar\":{\"value\":1.0}}]}");
    role_quotas_release(&quotas);

    struct maintenance m = {0};
    struct maintenance_window *w = maintenance_add_window(&m);
    w->start_ns = 7;
    w->duration_ns = 9;
    machines_add(&w->machines, "h1", "10.0.0.1");
    machines_add(&w->machines, "h2", NULL);
    machines_add(&m.down, "h2", NULL);
    expect(mesos_schedule_create(&m),
           "{\"windows\":[{\"machine_ids\":[{\"hostname\":\"h1\",\"ip\":\"10.0.0.1\"},{"
           "\"hostname\":\"h2\"}],\"unavailability\":{\"start\":{\"nanoseconds\":7},"
           "\"duration\":{\"nanoseconds\":9}}}]}");
    expect(mesos_cluster_status_create(&m),
           "{\"draining_machines\":[{\"id\":{\"hostname\":\"h1\",\"ip\":\"10.0.0.1\"}}],"
           "\"down_machines\":[{\"hostname\":\"h2\"}]}");
    maintenance_release(&m);
}

static void empty_lists_are_written_where_scripts_expect_them(void **state)
{
    (void)state;
    expect(mesos_message_create(&mesos__v1__master__response__get_tasks__descriptor),
           "{\"tasks\":[],\"completed_tasks\":[],\"unreachable_tasks\":[]}");
    expect(mesos_message_create(&mesos__v1__master__response__get_roles__descriptor),
           "{}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_agent_shows_its_resources_and_its_drain),
        cmocka_unit_test(a_framework_has_its_roles_and_capabilities),
        cmocka_unit_test(an_operation_shows_what_the_framework_has_asked_for),
        cmocka_unit_test(a_task_shows_no_environment),
        cmocka_unit_test(the_encoder_of_tasks_writes_the_bytes_of_the_message),
        cmocka_unit_test(quotas_and_maintenance_schedules_are_shown_as_they_were_set),
        cmocka_unit_test(empty_lists_are_written_where_scripts_expect_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
