/* The conversion of a task's status in both directions, and the calls and events of
 * executors. */
#include "kit.h"

#include "base/alloc.h"
#include "domain/task.h"
#include "mesos/executor/call.h"
#include "mesos/executor/event.h"
#include "mesos/status.h"

static void a_reason_is_parsed_with_slave_or_agent_in_its_name(void **state)
{
    (void)state;
    assert_int_equal(mesos_reason_parse("REASON_AGENT_REMOVED"), 11);
    assert_int_equal(mesos_reason_parse("REASON_SLAVE_REMOVED"), 11);
    assert_true(mesos_reason_parse("REASON_NONE") < 0);
    assert_string_equal(mesos_reason_name(9), "REASON_RECONCILIATION");
    assert_string_equal(mesos_reason_name(99), "");
}

static struct mu_task_status sample(void)
{
    return (struct mu_task_status){.task_id = {"t"},
                                   .agent_id = {"a-S0"},
                                   .container_id = {"c"},
                                   .uuid = {"00010203-0405-0607-0809-0a0b0c0d0e0f"},
                                   .state = MU_TASK_FAILED,
                                   .source = MU_SOURCE_AGENT,
                                   .reason = "REASON_EXECUTOR_TERMINATED",
                                   .message = "Executor terminated",
                                   .wall_ms = 1500,
                                   .ip = "10.0.0.1"};
}

static void a_status_is_written_as_mesos_does(void **state)
{
    (void)state;
    struct mu_task_status s = sample();
    const struct mu_executor_id executor = {"x"};
    Mesos__V1__TaskStatus *m =
        mesos_status_create(&s, &(struct mesos_status_more){.executor_id = &executor});
    assert_json(&m->base,
                "{\"task_id\":{\"value\":\"t\"},\"state\":\"TASK_FAILED\","
                "\"message\":\"Executor terminated\",\"agent_id\":{\"value\":\"a-S0\"},"
                "\"timestamp\":1.5,\"executor_id\":{\"value\":\"x\"},"
                "\"source\":\"SOURCE_AGENT\",\"reason\":\"REASON_EXECUTOR_TERMINATED\","
                "\"uuid\":\"AAECAwQFBgcICQoLDA0ODw==\",\"container_status\":{"
                "\"network_infos\":[{\"ip_addresses\":[{\"protocol\":\"IPv4\","
                "\"ip_address\":\"10.0.0.1\"}]}],\"container_id\":{\"value\":\"c\"}}}");
    struct mu_task_status back;
    struct mu_error err;
    assert_int_equal(mesos_status_read(m, &back, &err), 0);
    assert_memory_equal(&back, &s, sizeof(s));
    mesos_message_destroy(&m->base);
}

static void the_end_of_a_command_has_the_words_of_mesos_and_no_reason(void **state)
{
    (void)state;
    static const struct {
        const char *own, *mesos; /* NULL: the same */
    } rows[] = {
        {"exited with status 0", "Command exited with status 0"},
        {"exited with status 255", "Command exited with status 255"},
        {"terminated by SIGKILL (9)", "Command terminated with signal Killed"},
        {"terminated by SIGTERM (15)", "Command terminated with signal Terminated"},
        {"terminated by a signal (29)", "Command terminated with signal I/O possible"},
        {"ended by signal 11", "Command terminated with signal Segmentation fault"},
        {"Container exited with status 137 (signal 9)",
         "Container exited with status 137"},
        {"Container exited with status 3", NULL},
        {"Container exited with status 137 (signal 9): the engine's error", NULL},
        {"Memory limit exceeded: Container exited with status 137 (signal 9)", NULL},
        {"exited with status ", NULL},
        {"exited with status 99999999999", NULL},
        {"terminated by (", NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows) * 2; i++) {
        const char *own = rows[i / 2].own, *mesos = rows[i / 2].mesos;
        const struct mesos_status_more more = {.keeps_words = i % 2 == 1};
        struct mu_task_status s = {.state = MU_TASK_FAILED,
                                   .reason = "REASON_COMMAND_EXECUTOR_FAILED"};
        task_status_set_message(&s, own);
        Mesos__V1__TaskStatus *m = mesos_status_create(&s, &more);
        assert_string_equal(m->message, more.keeps_words || mesos == NULL ? own : mesos);
        assert_int_equal(m->has_reason, more.keeps_words);
        mesos_message_destroy(&m->base);
    }
    static const struct {
        uint8_t end;
        uint16_t wait_status;
        const char *mesos;
    } ends[] = {
        {MU_END_KNOWN, 3 << 8, "all over"},
        {MU_END_OF_COMMAND, 3 << 8, "Command exited with status 3"},
        {MU_END_OF_COMMAND, 9, "Command terminated with signal Killed"},
        {MU_END_OF_CONTAINER, 137 << 8, "Container exited with status 137"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(ends); i++) {
        const struct mu_task_status s = {.state = MU_TASK_FAILED,
                                         .end = ends[i].end,
                                         .wait_status = ends[i].wait_status,
                                         .message = "all over"};
        Mesos__V1__TaskStatus *m = mesos_status_create(&s, NULL);
        assert_string_equal(m->message, ends[i].mesos);
        mesos_message_destroy(&m->base);
    }
}

static void the_agent_completes_the_container_status_of_an_executor(void **state)
{
    (void)state;
    static const struct {
        const char *sent, *parent, *expected;
    } rows[] = {
        {"{}", "", "{\"executor_pid\":7,\"container_id\":{\"value\":\"c\"}}"},
        {"{}", "c", "{\"executor_pid\":7,\"container_id\":{\"value\":\"c\"}}"},
        {"{}", "p",
         "{\"executor_pid\":7,\"container_id\":{\"value\":\"c\",\"parent\":{\"value\":"
         "\"p\"}}}"},
        {"{\"executor_pid\":8,\"container_id\":{\"value\":\"d\"}}", "p",
         "{\"executor_pid\":8,\"container_id\":{\"value\":\"d\"}}"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        char json[256];
        (void)snprintf(json, sizeof(json),
                       "{\"task_id\":{\"value\":\"t\"},\"state\":\"TASK_RUNNING\","
                       "\"container_status\":%s}",
                       rows[i].sent);
        ProtobufCMessage *sent = read_json(&mesos__v1__task_status__descriptor, json);
        MU_AUTO_BUF(wire, 1000);
        assert_int_equal(mesos_wire_write(&wire, sent), 0);
        mesos_message_destroy(sent);
        struct mu_container_context context = {.pid = 7};
        memcpy(context.parent.s, rows[i].parent, strlen(rows[i].parent));
        const struct mu_task_status s = {.container_id = {"c"}};
        const struct mesos_status_more more = {
            .wire = wire.data, .wire_len = wire.len, .context = &context};
        Mesos__V1__TaskStatus *m = mesos_status_create(&s, &more);
        assert_json(&m->container_status->base, rows[i].expected);
        mesos_message_destroy(&m->base);
    }
}

static void check_status_is_present_before_the_first_result(void **state)
{
    (void)state;
    struct mu_check check = {.purpose = MU_CHECK_GENERAL, .protocol = MU_CHECK_COMMAND};
    const struct mu_checks checks = {.v = &check, .count = 1};
    struct mu_check_result result = {0};
    const struct mu_check_results results = {.v = &result, .count = 1};
    const struct mesos_status_more more = {.checks = &checks, .results = &results};
    const struct mu_task_status s = sample();
    Mesos__V1__TaskStatus *m = mesos_status_create(&s, &more);
    assert_json(&m->check_status->base, "{\"type\":\"COMMAND\",\"command\":{}}");
    mesos_message_destroy(&m->base);
    result = (struct mu_check_result){.is_known = true, .is_good = false, .status = 3};
    m = mesos_status_create(&s, &more);
    assert_json(&m->check_status->base,
                "{\"type\":\"COMMAND\",\"command\":{\"exit_code\":3}}");
    mesos_message_destroy(&m->base);
}

static const char update[] =
    "{\"type\":\"UPDATE\",\"framework_id\":{\"value\":\"f\"},\"executor_id\":{\"value\":"
    "\"x\"},\"update\":{\"status\":{\"task_id\":{\"value\":\"t\"},\"state\":"
    "\"TASK_RUNNING\",\"source\":\"SOURCE_EXECUTOR\",\"uuid\":"
    "\"AAECAwQFBgcICQoLDA0ODw==\",\"data\":\"aGk=\"}}}";

static void a_status_update_keeps_the_data_field_of_the_executor(void **state)
{
    (void)state;
    ProtobufCMessage *m = read_json(EXECUTOR_CALL, update);
    const Mesos__V1__Executor__Call *call = (const Mesos__V1__Executor__Call *)m;
    struct mu_msg msg;
    struct mu_error err;
    assert_int_equal(mesos_executor_call_check(call, &err), 0);
    assert_int_equal(mesos_executor_update_read(call, call->update->status, &msg, &err),
                     0);
    assert_int_equal(msg.statuses[0].state, MU_TASK_RUNNING);
    /* The agent adds what the executor has left out. */
    struct mu_task_status s = msg.statuses[0];
    memcpy(s.agent_id.s, "a", 2);
    s.wall_ms = 2000;
    Mesos__V1__TaskStatus *out = mesos_status_create(
        &s, &(struct mesos_status_more){.wire = msg.data, .wire_len = msg.data_len});
    assert_json(&out->base,
                "{\"task_id\":{\"value\":\"t\"},\"state\":\"TASK_RUNNING\",\"data\":"
                "\"aGk=\",\"agent_id\":{\"value\":\"a\"},\"timestamp\":2.0,\"source\":"
                "\"SOURCE_EXECUTOR\",\"uuid\":\"AAECAwQFBgcICQoLDA0ODw==\"}");
    mesos_message_destroy(&out->base);
    mu_msg_release(&msg);
    mesos_message_destroy(m);
}

static void an_executor_may_not_report_its_task_as_unreachable(void **state)
{
    (void)state;
    ProtobufCMessage *m = read_json(EXECUTOR_CALL, update);
    Mesos__V1__Executor__Call *call = (Mesos__V1__Executor__Call *)m;
    struct mu_error err;
    call->update->status->state = MESOS__V1__TASK_STATE__TASK_UNREACHABLE;
    assert_int_equal(mesos_executor_call_check(call, &err), MU_E_INVALID);
    mesos_message_destroy(m);
}

static void an_executor_gets_its_task_as_the_framework_sent_it(void **state)
{
    (void)state;
    ProtobufCMessage *task =
        read_json(&mesos__v1__task_info__descriptor,
                  "{\"name\":\"n\",\"task_id\":{\"value\":\"t\"},\"agent_id\":{"
                  "\"value\":\"a\"},\"data\":\"aGk=\"}");
    struct mu_buf wire;
    mu_buf_init(&wire, 1000);
    assert_int_equal(mesos_wire_write(&wire, task), 0);
    mesos_message_destroy(task);
    struct mu_task_info *info = mu_task_info_create();
    info->wire_len = wire.len;
    info->wire = mu_buf_take(&wire);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RUN_TASK);
    mu_msg_add_task(&msg, info);
    mu_task_info_unref(info);
    Mesos__V1__Executor__Event *e = mesos_executor_event_create(&msg, "*");
    assert_json(&e->base, "{\"type\":\"LAUNCH\",\"launch\":{\"task\":{\"name\":\"n\","
                          "\"task_id\":{\"value\":\"t\"},\"agent_id\":{\"value\":\"a\"},"
                          "\"data\":\"aGk=\"}}}");
    mesos_message_destroy(&e->base);
    mu_msg_release(&msg);
}

/* A bad message text must not block the update, because the update may report the task's
 * end. */
static void a_message_that_is_not_utf8_is_no_reason_to_refuse_an_update(void **state)
{
    (void)state;
    Mesos__V1__TaskStatus *m = mesos_status_create(
        &(struct mu_task_status){.task_id = {"t"}, .message = "\xfc"}, NULL);
    struct mu_buf wire;
    mu_buf_init(&wire, 1000);
    assert_int_equal(mesos_wire_write(&wire, &m->base), 0);
    mesos_message_destroy(&m->base);
    ProtobufCMessage *back = NULL;
    struct mu_task_status s;
    struct mu_error err;
    assert_int_equal(mesos_wire_read(wire.data, wire.len,
                                     &mesos__v1__task_status__descriptor, &back, &err),
                     0);
    assert_int_equal(mesos_status_read((Mesos__V1__TaskStatus *)back, &s, &err), 0);
    assert_string_equal(s.message, "?");
    mesos_message_destroy(back);
    mu_buf_release(&wire);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reason_is_parsed_with_slave_or_agent_in_its_name),
        cmocka_unit_test(a_status_is_written_as_mesos_does),
        cmocka_unit_test(the_end_of_a_command_has_the_words_of_mesos_and_no_reason),
        cmocka_unit_test(the_agent_completes_the_container_status_of_an_executor),
        cmocka_unit_test(check_status_is_present_before_the_first_result),
        cmocka_unit_test(a_status_update_keeps_the_data_field_of_the_executor),
        cmocka_unit_test(an_executor_may_not_report_its_task_as_unreachable),
        cmocka_unit_test(an_executor_gets_its_task_as_the_framework_sent_it),
        cmocka_unit_test(a_message_that_is_not_utf8_is_no_reason_to_refuse_an_update),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
