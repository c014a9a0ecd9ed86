/* The codecs. Data that is encoded, decoded and encoded again stays the same. Wrong data
 * is refused with the member's name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "agent/codec/agent_json.h"
#include "base/alloc.h"
#include "codec/message_json.h"
#include "codec/task_json.h"
#include "lib/json_readers.h"
#include "lib/stride.h"
#include "master/codec/master_json.h"
#include "samples.h"

/* Every member of a check and of a result is filled. */
static void fill_checks(struct mu_checks *checks)
{
    struct mu_check *c = mu_checks_add(checks);
    *c = (struct mu_check){.purpose = MU_CHECK_READINESS,
                           .protocol = MU_CHECK_HTTPS,
                           .is_inside = true,
                           .is_ipv6 = true,
                           .ignore_1xx = true,
                           .keep_response = true,
                           .has_port = true,
                           .port = 443,
                           .port_index = 1,
                           .port_name = mu_xstrdup("https"),
                           .name = mu_xstrdup("ready"),
                           .path = mu_xstrdup("/ready?deep=1"),
                           .command = mu_xstrdup("test -e /tmp/\"x\""),
                           .delay_ms = 1,
                           .interval_ms = 2,
                           .timeout_ms = 3,
                           .grace_ms = 4,
                           .max_failures = 5};
    mu_check_add_status(c, 200);
    mu_check_add_status(c, 503);
}

static struct mu_executor_info *full_executor(void)
{
    struct mu_executor_info *e = mu_executor_info_create();
    set(e->id.s, "runner 1");
    set(e->framework_id.s, "m-0000");
    e->type = MU_EXECUTOR_CUSTOM;
    e->name = mu_xstrdup("Runner");
    e->source = mu_xstrdup("test");
    struct mu_error err;
    assert_int_equal(mu_resources_parse("cpus:0.1;mem:32", "*", &e->resources, &err), 0);
    e->command.has_value = true;
    e->command.value = mu_xstrdup("./run");
    e->container.type = MU_CONTAINER_MESOS;
    mu_pairs_add(&e->labels, "k", "v");
    e->has_shutdown_grace = true;
    e->wire = mu_xmemdup("\0\377\n", 3);
    e->wire_len = 3;
    return e;
}

static struct mu_task_info *full_task(const char *id)
{
    struct mu_task_info *t = mu_task_info_create();
    set(t->id.s, id);
    set(t->framework_id.s, "m-0000");
    set(t->agent_id.s, "m-S0");
    t->name = mu_xstrdup("ubuntu \"quoted\" \xc3\xa9");
    struct mu_error err;
    assert_int_equal(
        mu_resources_parse(
            "cpus:0.3;mem:200;ports:[31000-31002,31005-31005];disk(role):7;set:{a,b}",
            "*", &t->resources, &err),
        0);
    t->command.has_value = true;
    t->command.value = mu_xstrdup("while sleep 10; do date -u +%T; done");
    t->command.shell = true;
    mu_strings_add(&t->command.args, "x y");
    mu_pairs_add(&t->command.env, "A", "1=2");
    mu_pairs_add(&t->command.env, "EMPTY", "");
    struct mu_uri *u = mu_uris_add(&t->command.uris, "http://localhost/x.tgz");
    u->output_file = mu_xstrdup("sub/x.tgz");
    u->extract = true;
    t->command.user = mu_xstrdup("nobody");
    t->container.type = MU_CONTAINER_DOCKER;
    t->container.image = mu_xstrdup("libmesos/ubuntu");
    t->container.network = MU_NETWORK_BRIDGE;
    t->container.privileged = true;
    t->container.ports.v = mu_xcalloc(1, sizeof(*t->container.ports.v));
    t->container.ports.count = t->container.ports.cap = 1;
    t->container.ports.v[0] = (struct mu_port_mapping){
        .host_port = 31000, .container_port = 80, .protocol = "udp"};
    mu_pairs_add(&t->container.parameters, "label", "a=b");
    mu_pairs_add(&t->container.parameters, "label", "c=d");
    t->container.volumes.v = mu_xcalloc(1, sizeof(*t->container.volumes.v));
    t->container.volumes.count = t->container.volumes.cap = 1;
    t->container.volumes.v[0] =
        (struct mu_volume){mu_xstrdup("/data"), mu_xstrdup("/srv"), true};
    mu_pairs_add(&t->labels, "k", "v");
    t->has_kill_grace = true;
    t->kill_grace_ms = 0;
    t->discovery_json = mu_xstrdup("{\"visibility\":\"FRAMEWORK\"}");
    fill_checks(&t->checks);
    mu_pairs_add(&t->secret_env, "PASSWORD", "db/password");
    t->limits = (struct mu_limits){MU_UNLIMITED, 512000};
    t->role = mu_xstrdup("team/web");
    t->executor = full_executor();
    set(t->group.s, "00000000-0000-4000-8000-000000000001");
    t->max_completion_ms = 60000;
    t->wire = mu_xmemdup("\1\0", 2);
    t->wire_len = 2;
    struct mu_external_volume *v = mu_external_volumes_add(&t->externals);
    v->container_path = mu_xstrdup("/data");
    v->name = mu_xstrdup("pg");
    return t;
}

/* The members that belong to executors and operations. */
static void fill_operations(struct mu_msg *m,
                            const struct mu_task_info *task,
                            const struct mu_resources *resources)
{
    mu_strings_add(&m->roles, "team/web");
    set(m->executor_id.s, "runner 1");
    m->exit_status = 9;
    mu_msg_set_data(m, "\0x\377", 3);
    m->operation_id = mu_xstrdup("reserve 1");
    struct mu_operation o = {.type = MU_OPERATION_RESERVE, .id = mu_xstrdup("reserve 1")};
    set(o.uuid.s, "00000000-0000-4000-8000-000000000002");
    mu_resources_copy(&o.resources, resources);
    mu_operation_add_task(&o, task);
    mu_msg_add_operation(m, &o);
    mu_operation_release(&o);
    struct mu_operation_status s = {.id = mu_xstrdup("reserve 1"),
                                    .state = MU_OPERATION_FAILED,
                                    .message = mu_xstrdup("no room")};
    set(s.operation.s, "00000000-0000-4000-8000-000000000002");
    set(s.uuid.s, "00000000-0000-4000-8000-000000000003");
    set(s.agent_id.s, "m-S0");
    mu_resources_copy(&s.converted, resources);
    mu_msg_add_operation_status(m, &s);
    mu_operation_status_release(&s);
    mu_msg_add_executor(m, task->executor);
}

static struct mu_task_status full_status(void)
{
    struct mu_task_status s = {.state = MU_TASK_FAILED,
                               .source = MU_SOURCE_AGENT,
                               .wall_ms = 1399360089010,
                               .has_healthy = true};
    set(s.task_id.s, "t.1");
    set(s.framework_id.s, "m-0000");
    set(s.agent_id.s, "m-S0");
    set(s.container_id.s, "c");
    set(s.uuid.s, "00000000-0000-4000-8000-000000000000");
    set(s.reason, "REASON_CONTAINER_LAUNCH_FAILED");
    set(s.message, "exec '/no/such':\nno such file");
    set(s.ip, "172.17.0.2");
    return s;
}

static struct mu_framework_info full_framework(void)
{
    struct mu_framework_info f = {.failover_timeout_ms = 604800000,
                                  .checkpoint = true,
                                  .capabilities = MU_CAP_PARTITION_AWARE};
    set(f.id.s, "m-0000");
    f.name = mu_xstrdup("marathon");
    f.user = mu_xstrdup("root");
    f.role = mu_xstrdup("*");
    f.hostname = mu_xstrdup("localhost");
    f.webui_url = mu_xstrdup("http://localhost:8080");
    mu_strings_add(&f.roles, "team/web");
    mu_pairs_add(&f.labels, "k", "v");
    return f;
}

static struct mu_agent_info full_agent(void)
{
    struct mu_agent_info a = {.port = 5051, .abilities = MU_ABILITIES};
    set(a.id.s, "m-S0");
    a.hostname = mu_xstrdup("node1");
    a.ip = mu_xstrdup("10.0.0.1");
    a.version = mu_xstrdup("0.1.0");
    struct mu_error err;
    assert_int_equal(mu_resources_parse("cpus:4;mem:4096;ports:[31000-32000]", "*",
                                        &a.resources, &err),
                     0);
    mu_pairs_add(&a.attributes, "rack", "r1");
    return a;
}

/* A message of the given type. Every member is filled, even those that the type does not
 * use. */
static void fill_message(struct mu_msg *m, enum mu_msg_type type)
{
    mu_msg_init(m, type);
    set(m->framework_id.s, "m-0000");
    set(m->agent_id.s, "m-S0");
    set(m->task_id.s, "t.1");
    set(m->uuid.s, "00000000-0000-4000-8000-000000000000");
    m->refuse_ms = 5000;
    m->heartbeat_ms = 15000;
    m->has_grace = true;
    m->grace_ms = 3000;
    m->latest_state = MU_TASK_RUNNING;
    mu_msg_set_text(m, "why");
    struct mu_framework_info f = full_framework();
    struct mu_agent_info a = full_agent();
    mu_msg_set_framework(m, &f);
    mu_msg_add_framework(m, &f);
    mu_msg_set_agent(m, &a);
    m->epoch = 7;
    m->abilities = MU_CAN_CHECK;
    fill_checks(&m->checks);
    fill_results(&m->results);
    struct mu_offer o = {.hostname = mu_xstrdup("node1"),
                         .version = mu_xstrdup("0.1.0"),
                         .port = 5051,
                         .abilities = MU_CAN_SECRETS};
    set(o.id.s, "m-O7");
    set(o.agent_id.s, "m-S0");
    mu_resources_copy(&o.resources, &a.resources);
    mu_pairs_copy(&o.attributes, &a.attributes);
    o.role = mu_xstrdup("team/web");
    mu_strings_add(&o.executors, "runner 1");
    mu_msg_add_offer(m, &o);
    mu_msg_add_offer(m, &o);
    mu_msg_add_offer_id(m, &o.id);
    struct mu_task_info *t = full_task("t.1");
    mu_msg_add_task(m, t);
    fill_operations(m, t, &a.resources);
    struct mu_task_status s = full_status();
    mu_msg_add_status(m, &s);
    struct mu_task_record rec = {
        .info = t, .state = MU_TASK_FAILED, .status = s, .terminal_acknowledged = true};
    fill_results(&rec.results);
    mu_msg_add_record(m, &rec);
    mu_check_results_release(&rec.results);
    mu_task_info_unref(t);
    mu_offer_release(&o);
    mu_framework_info_release(&f);
    mu_agent_info_release(&a);
}

static void only_a_launch_carries_the_whole_text_of_a_file(void **state)
{
    (void)state;
    static char text[1000];
    memset(text, 'x', sizeof(text) - 1);
    struct mu_msg m, back;
    struct mu_task_info *t = full_task("t.2");
    mu_files_release(&t->files);
    (void)mu_files_add(&t->files, MU_FILE_TEXT, "conf", text);
    fill_message(&m, MU_MSG_RUN_TASK);
    mu_msg_add_task(&m, t);
    mu_msg_add_record(&m,
                      &(struct mu_task_record){.info = t, .status = m.records[0].status});
    MU_AUTO_BUF(json, MU_MESSAGE_MAX);
    message_encode(&json, &m);
    assert_int_equal(message_decode(json.data, json.len, &back, NULL), 0);
    assert_string_equal(back.tasks[back.task_count - 1]->files.v[0].source, text);
    const char *reported = back.records[back.record_count - 1].info->files.v[0].source;
    assert_memory_equal(reported, "(999 bytes, ", 12);
    mu_msg_release(&back);
    mu_msg_release(&m);
    mu_task_info_unref(t);
}

static void every_message_type_reads_back_the_same(void **state)
{
    (void)state;
    for (int type = MU_MSG_NONE + 1; type < MU_MSG_TYPE_COUNT; type++) {
        struct mu_msg m, back, copy;
        fill_message(&m, (enum mu_msg_type)type);
        struct mu_buf a, b, c;
        mu_buf_init(&a, MU_MESSAGE_MAX);
        mu_buf_init(&b, MU_MESSAGE_MAX);
        mu_buf_init(&c, MU_MESSAGE_MAX);
        message_encode(&a, &m);
        assert_true(json_readers_agree(a.data, a.len));
        struct mu_error err = {0};
        assert_int_equal(message_decode(a.data, a.len, &back, &err), 0);
        message_encode(&b, &back);
        assert_string_equal(a.data, b.data);
        mu_msg_copy(&copy, &back);
        mu_msg_release(&back);
        message_encode(&c, &copy);
        assert_string_equal(a.data, c.data);
        assert_int_equal(copy.type, type);
        assert_string_equal(copy.tasks[0]->command.value, m.tasks[0]->command.value);
        assert_true(mu_resources_equal(&copy.agent->resources, &m.agent->resources));
        assert_true(mu_checks_equal(&copy.tasks[0]->checks, &m.tasks[0]->checks));
        assert_true(mu_checks_equal(&copy.checks, &m.checks));
        assert_string_equal(copy.records[0].results.v[0].body, "not \"yet\"");
        assert_int_equal(copy.results.count, 2);
        mu_msg_release(&copy);
        mu_msg_release(&m);
        mu_buf_release(&a);
        mu_buf_release(&b);
        mu_buf_release(&c);
    }
}

static void a_cut_message_is_refused_at_every_byte(void **state)
{
    (void)state;
    struct mu_msg m, back;
    fill_message(&m, MU_MSG_REREGISTER);
    struct mu_buf a;
    mu_buf_init(&a, MU_MESSAGE_MAX);
    message_encode(&a, &m);
    for (size_t len = 0; len < a.len; len += test_stride()) {
        assert_true(message_decode(a.data, len, &back, NULL) < 0);
    }
    mu_buf_release(&a);
    mu_msg_release(&m);
}

static void the_error_for_a_bad_message_names_the_wrong_member(void **state)
{
    (void)state;
    static const struct {
        const char *json, *text;
    } cases[] = {
        {"[]", "object"},
        {"{}", "type"},
        {"{\"type\":\"PING\",\"type\":\"PING\"}", "given twice"},
        {"{\"type\":\"RUN_TASK\"}", "tasks"},
        {"{\"type\":\"SUBSCRIBE\"}", "framework"},
        {"{\"type\":\"OPEN_CHANNEL\"}", "text"},
        {"{\"type\":\"USAGE\",\"usages\":[{\"task\":\"t\"}]}", "usages"},
        {"{\"type\":\"USAGE\",\"usages\":[{\"mem\":-1}]}", "mem"},
        {"{\"type\":\"UPDATE\",\"statuses\":[]}", "statuses"},
        {"{\"type\":\"REGISTER\",\"agent\":[]}", "agent"},
        {"{\"type\":\"PING\",\"refuse\":-1}", "refuse"},
        {"{\"type\":\"PING\",\"refuse\":\"5\"}", "refuse"},
        {"{\"type\":\"UPDATE\",\"statuses\":[{\"task\":\"t\",\"state\":99}]}", "state"},
        {"{\"type\":\"RUN_TASK\",\"frameworks\":[{}],\"tasks\":[{\"id\":\"\"}]}", "id"},
        {"{\"type\":\"RUN_TASK\",\"frameworks\":[{}],\"tasks\":[{\"id\":\"t\",\"res\":[["
         "\"ports\",\"*\",[[5]]]]}]}",
         "res"},
        {"{\"type\":\"PING\",\"agent_id\":"
         "\"0123456789012345678901234567890123456789012345678901234567890123456789\"}",
         "agent_id"},
        {"{\"type\":\"DECLINE\",\"offer_ids\":[7]}", "offer"},
        {"{\"type\":\"PING\",\"records\":[{\"info\":{\"id\":\"t\",\"cmd\":{\"env\":[["
         "\"A\",\"1\"],[\"B\"]]}}}]}",
         "env"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_msg m;
        struct mu_error err = {0};
        int rc = message_decode(cases[i].json, strlen(cases[i].json), &m, &err);
        if (rc >= 0 || strstr(err.text, cases[i].text) == NULL) {
            fail_msg("%s: %d '%s'", cases[i].json, rc, err.text);
        }
        assert_int_equal(rc, err.code);
    }
}

static void a_message_of_an_unknown_type_decodes_as_type_none(void **state)
{
    (void)state;
    static const char json[] = "{\"type\":\"FROM_THE_FUTURE\",\"task_id\":7}";
    struct mu_msg m;
    assert_int_equal(message_decode(json, sizeof(json) - 1, &m, NULL), 0);
    assert_int_equal(m.type, MU_MSG_NONE);
}

static void an_unknown_member_is_ignored(void **state)
{
    (void)state;
    static const char json[] = "{\"type\":\"PING\",\"from_the_future\":{\"x\":[1]}}";
    struct mu_msg m;
    assert_int_equal(message_decode(json, sizeof(json) - 1, &m, NULL), 0);
    assert_int_equal(m.type, MU_MSG_PING);
    mu_msg_release(&m);
}

static void agent_records_read_back_the_same(void **state)
{
    (void)state;
    for (uint32_t type = AGENT_REC_ID; type <= AGENT_REC_LAST; type++) {
        struct agent_record r = {.type = type,
                                 .wall_ms = 5,
                                 .has_grace = true,
                                 .grace_ms = 7,
                                 .epoch = (UINT64_C(1) << 62) + 5,
                                 .sandbox = mu_xstrdup("/x y")};
        set(r.agent_id.s, "m-S0");
        set(r.task_id.s, "t.1");
        set(r.container_id.s, "c");
        set(r.containerizer, "docker");
        r.task = full_task("t.1");
        r.framework = full_framework();
        r.status = full_status();
        if (type == AGENT_REC_CHECKS) {
            mu_checks_copy(&r.checks, &r.task->checks);
        } else if (type == AGENT_REC_UPDATE) {
            mu_check_results_add(&r.results)->cause = mu_xstrdup("connection refused");
            r.running_wall_ms = 6;
        } else if (type == AGENT_REC_OPERATION) {
            const struct mu_operation_status s = {.state = MU_OPERATION_FINISHED};
            assert_int_equal(
                mu_resources_add_scalar(&r.made, "disk", "web dynamic=web,ops", 5, NULL),
                0);
            r.operation.type = MU_OPERATION_RESERVE;
            set(r.operation.uuid.s, "00000000-0000-4000-8000-000000000002");
            mu_operation_status_copy(&r.operation_status, &s);
        } else if (type == AGENT_REC_ADDRESSES) {
            r.executor_address = mu_xstrdup("executor(1)@10.0.0.7:4711");
        } else if (type == AGENT_REC_OPERATION_ACK) {
            set(r.uuid.s, "00000000-0000-4000-8000-000000000002");
        }
        struct mu_buf a, b;
        mu_buf_init(&a, MU_JOURNAL_RECORD_MAX);
        mu_buf_init(&b, MU_JOURNAL_RECORD_MAX);
        agent_record_encode(&a, &r);
        struct agent_record back;
        assert_int_equal(agent_record_decode(a.data, a.len, &back, NULL), 0);
        agent_record_encode(&b, &back);
        assert_string_equal(a.data, b.data);
        assert_int_equal(back.type, type);
        assert_int_equal(back.epoch, type == AGENT_REC_EPOCH ? r.epoch : 0);
        agent_record_release(&back);
        agent_record_release(&r);
        mu_buf_release(&a);
        mu_buf_release(&b);
    }
}

/* The encoder replaces each byte that is not valid UTF-8 by U+FFFD, which has three
 * bytes. So the text grows, and the decoder must shorten it to fit into the array
 * `status.message`. */
static void a_message_that_was_cut_within_a_character_can_be_read(void **state)
{
    (void)state;
    struct agent_record r = {.type = AGENT_REC_UPDATE, .status = full_status()};
    memset(r.status.message, 'x', sizeof(r.status.message) - 1);
    r.status.message[sizeof(r.status.message) - 2] = '\xc3';
    struct mu_buf text;
    mu_buf_init(&text, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&text, &r);
    struct agent_record back;
    assert_int_equal(agent_record_decode(text.data, text.len, &back, NULL), 0);
    assert_non_null(strstr(back.status.message, "xx..."));
    agent_record_release(&back);
    mu_buf_release(&text);
}

/* Older versions know only the name, the role and the value of a resource. */
static void reservation_details_are_encoded_separately_from_the_role(void **state)
{
    (void)state;
    struct mu_resources in = {0}, out = {0};
    assert_int_equal(mu_resources_add_scalar(&in, "disk", "web dynamic=web,ops", 5, NULL),
                     0);
    struct mu_buf b;
    struct mu_jw w;
    mu_buf_init(&b, 1000);
    mu_jw_init(&w, &b);
    mu_jw_object_begin(&w);
    mu_jw_key(&w, "res");
    mu_resources_encode(&w, &in);
    mu_jw_object_end(&w);
    assert_string_equal(mu_buf_str(&b),
                        "{\"res\":[[\"disk\",\"web\",5,\"dynamic=web,ops\"]]}");
    struct mu_jr r = {0};
    mu_auto_jv struct mu_jv *o = mu_jr_load(&r, b.data, b.len, 1000);
    mu_resources_decode(&r, o, "res", &out);
    assert_int_equal(r.status, 0);
    assert_true(mu_resources_equal(&in, &out));
    mu_resources_release(&in);
    mu_resources_release(&out);
    mu_buf_release(&b);
}

/* Muster of commit 9420823 refuses a journal with record types that it does not know. So
 * a record of checks has the type of an older record. */
static void a_record_of_checks_has_a_type_that_older_versions_know(void **state)
{
    (void)state;
    struct agent_record r = {.type = AGENT_REC_CHECKS};
    struct mu_check *m = mu_checks_add(&r.checks);
    m->purpose = m->protocol = 1;
    struct mu_buf b;
    mu_buf_init(&b, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&b, &r);
    assert_non_null(strstr(mu_buf_str(&b), "{\"rec\":4,"));
    assert_null(strstr(mu_buf_str(&b), "uuid"));
    mu_buf_release(&b);
    agent_record_release(&r);
}

static void
a_journal_record_with_an_unknown_type_or_a_missing_task_is_refused(void **state)
{
    (void)state;
    struct agent_record r;
    assert_true(agent_record_decode("{\"rec\":0}", 9, &r, NULL) < 0);
    assert_true(agent_record_decode("{\"rec\":99}", 10, &r, NULL) < 0);
    /* A task record needs its task. */
    assert_true(agent_record_decode("{\"rec\":2}", 9, &r, NULL) < 0);
}

static void master_records_read_back_the_same(void **state)
{
    (void)state;
    struct master_record r = {
        .agent = full_agent(), .state = MASTER_AGENT_UNREACHABLE, .since_ms = 99};
    struct mu_buf a, b, key;
    mu_buf_init(&a, 65536);
    mu_buf_init(&b, 65536);
    mu_buf_init(&key, 256);
    master_record_encode(&a, &r);
    master_record_key(&r, &key);
    assert_string_equal(key.data, "agents/m-S0");
    struct master_record back;
    assert_int_equal(master_record_decode("agents/m-S0", a.data, a.len, &back, NULL), 0);
    master_record_encode(&b, &back);
    assert_string_equal(a.data, b.data);
    assert_true(master_record_decode("agents/x", "{\"state\":1,\"agent\":{}}", 22, &back,
                                     NULL) < 0);
    mu_agent_info_release(&r.agent);
    mu_agent_info_release(&back.agent);
    mu_buf_release(&a);
    mu_buf_release(&b);
    mu_buf_release(&key);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_launch_carries_the_whole_text_of_a_file),
        cmocka_unit_test(every_message_type_reads_back_the_same),
        cmocka_unit_test(a_cut_message_is_refused_at_every_byte),
        cmocka_unit_test(the_error_for_a_bad_message_names_the_wrong_member),
        cmocka_unit_test(a_message_of_an_unknown_type_decodes_as_type_none),
        cmocka_unit_test(an_unknown_member_is_ignored),
        cmocka_unit_test(agent_records_read_back_the_same),
        cmocka_unit_test(a_message_that_was_cut_within_a_character_can_be_read),
        cmocka_unit_test(reservation_details_are_encoded_separately_from_the_role),
        cmocka_unit_test(a_record_of_checks_has_a_type_that_older_versions_know),
        cmocka_unit_test(
            a_journal_record_with_an_unknown_type_or_a_missing_task_is_refused),
        cmocka_unit_test(master_records_read_back_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
