/* Executors and schedulers of the v0 protocol: what the agent does with their addresses.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "agent/codec/agent_json.h"
#include "world.h"

#define EXECUTOR "executor(1)@10.0.0.7:4711"
#define FIRST "scheduler-1@10.0.0.1:1000"
#define SECOND "scheduler-2@10.0.0.2:2000"

static struct world w;
static char text[1024];

static int setup(void **state)
{
    (void)state;
    world_init(&w);
    w.more_abilities = MU_CAN_V0;
    world_boot(&w);
    world_settle(&w);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

static struct mu_framework_info framework_at(const char *scheduler)
{
    struct mu_framework_info f = {.id = {"m-0000"},
                                  .capabilities = MU_CAP_PARTITION_AWARE};
    mu_text_set(&f.driver, scheduler);
    return f;
}

/* The scheduler at this address launches a task in the executor "x". */
static void run(const char *task, const char *scheduler, const char *group)
{
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_CUSTOM;
    memcpy(e->id.s, "x", 2);
    e->command.has_value = e->command.shell = true;
    e->command.value = mu_xstrdup("exec ./executor");
    struct mu_task_info *t = world_task(task, "cpus:0.5;mem:64");
    t->executor = e;
    (void)snprintf(t->group.s, sizeof(t->group.s), "%s", group);
    struct mu_framework_info f = framework_at(scheduler);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RUN_TASK);
    mu_msg_add_framework(&m, &f);
    mu_msg_add_task(&m, t);
    world_message(&w, &m);
    mu_framework_info_release(&f);
    mu_task_info_unref(t);
    world_settle(&w);
}

static void move_scheduler(const char *scheduler)
{
    struct mu_framework_info f = framework_at(scheduler);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_UPDATE_FRAMEWORK);
    (void)mu_msg_set_framework(&m, &f);
    world_message(&w, &m);
    mu_framework_info_release(&f);
    world_settle(&w);
}

/* Give the agent a call of the executor. The journal answers only when the test calls
 * world_settle(). */
static void call(enum agent_event_type type, struct mu_msg *m, const char *address)
{
    struct mu_container_id id = w.containers.v[0].id;
    struct agent_event ev = {
        .type = type, .container_id = &id, .msg = m, .text = address};
    world_event(&w, &ev);
    mu_msg_release(m);
}

static void subscribe(const char *address)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SUBSCRIBE);
    call(AGENT_EV_SUBSCRIBED, &m, address);
}

static void report(const char *task, enum mu_task_state state, const char *uuid)
{
    struct mu_msg m;
    struct mu_task_status s = {.state = state, .source = MU_SOURCE_EXECUTOR};
    memcpy(s.task_id.s, task, strlen(task) + 1);
    memcpy(s.uuid.s, uuid, strlen(uuid) + 1);
    mu_msg_init(&m, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&m, &s);
    call(AGENT_EV_CALLED, &m, NULL);
    world_settle(&w);
}

/* The executor sends a message to its framework. Returns where the agent sends it. */
static const char *way_of_a_message(void)
{
    size_t before = world_count_sent(&w, MU_MSG_EXECUTOR_DATA);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_EXECUTOR_DATA);
    w.forwarded[0] = '\0';
    call(AGENT_EV_CALLED, &m, NULL);
    if (world_count_sent(&w, MU_MSG_EXECUTOR_DATA) == before) {
        return w.forwarded;
    }
    assert_string_equal(w.forwarded, "");
    return "master";
}

static void restart(void)
{
    world_crash(&w);
    w.recalled[0] = '\0';
    world_boot(&w);
    world_settle(&w);
}

static void append_record(void *arg, const struct agent_record *r)
{
    (void)arg;
    MU_VEC_PUSH_ZERO(&w.journal);
    mu_buf_init(&w.journal.v[w.journal.count - 1], MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&w.journal.v[w.journal.count - 1], r);
}

static const char *told(void)
{
    return world_told(&w, text, sizeof(text));
}

static void start_with_a_task(void)
{
    run("a", FIRST, "");
    subscribe(EXECUTOR);
    world_settle(&w);
    assert_string_equal(told(), "RUN_TASK:a");
}

static void tasks_wait_until_the_journal_has_the_executors_address(void **state)
{
    (void)state;
    run("a", NULL, "");
    subscribe(EXECUTOR);
    assert_string_equal(told(), "");
    world_settle(&w);
    assert_string_equal(told(), "RUN_TASK:a");
}

static void a_restarted_agent_contacts_the_executor_at_its_address(void **state)
{
    (void)state;
    start_with_a_task();
    restart();
    assert_string_equal(w.recalled, EXECUTOR);
    agent_snapshot(w.a, append_record, NULL);
    restart();
    assert_string_equal(w.recalled, EXECUTOR);
}

static void a_restarted_agent_does_not_contact_an_executor_that_has_ended(void **state)
{
    (void)state;
    start_with_a_task();
    world_exit(&w, &w.containers.v[0], 0, false);
    world_settle(&w);
    assert_int_equal(w.dismissed, 1);
    restart();
    assert_string_equal(w.recalled, "");
}

static void an_executor_can_change_over_to_the_v1_api(void **state)
{
    (void)state;
    start_with_a_task();
    subscribe(NULL);
    world_settle(&w);
    assert_int_equal(w.dismissed, 1);
    restart();
    assert_string_equal(w.recalled, "");
}

/* Older versions refuse unknown types of records, and ignore unknown members. */
static void
the_address_is_stored_in_an_ack_record_that_older_versions_ignore(void **state)
{
    (void)state;
    start_with_a_task();
    const char *record = mu_buf_str(&w.journal.v[w.journal.count - 1]);
    assert_non_null(strstr(record, EXECUTOR));
    assert_non_null(strstr(record, "{\"rec\":4,"));
    assert_null(strstr(record, "uuid"));
}

static void a_dropped_task_is_killed_if_its_executor_reports_it_as_running(void **state)
{
    (void)state;
    start_with_a_task();
    w.acknowledges = false;
    restart();
    subscribe(EXECUTOR);
    world_settle(&w);
    report("a", MU_TASK_RUNNING, "u1");
    assert_string_equal(told(), "KILL_TASK:a ACK_UPDATE:a");
    /* The agent also sends KILL_TASK after it has forgotten the task. */
    world_ack(&w, world_last_status(&w, "a"));
    world_settle(&w);
    assert_int_equal(world_live_tasks(&w), 0);
    report("a", MU_TASK_RUNNING, "u2");
    assert_string_equal(told(), "KILL_TASK:a ACK_UPDATE:a");
    report("a", MU_TASK_KILLING, "u3");
    assert_string_equal(told(), "ACK_UPDATE:a");
    assert_string_equal(world_states(&w, "a", text, sizeof(text)), "TASK_DROPPED");
}

static void a_task_group_fails_with_a_reason(void **state)
{
    (void)state;
    start_with_a_task();
    run("b", FIRST, "group");
    assert_string_equal(told(), "");
    assert_string_equal(world_last_status(&w, "b")->reason, "REASON_TASK_GROUP_INVALID");
}

static void executor_messages_go_to_the_schedulers_current_address(void **state)
{
    (void)state;
    start_with_a_task();
    assert_string_equal(way_of_a_message(), FIRST);
    move_scheduler(SECOND);
    assert_string_equal(way_of_a_message(), SECOND);
    restart();
    assert_string_equal(way_of_a_message(), SECOND);
    move_scheduler(NULL);
    assert_string_equal(way_of_a_message(), "master");
    agent_snapshot(w.a, append_record, NULL);
    restart();
    assert_string_equal(way_of_a_message(), "master");
    run("b", FIRST, "");
    assert_string_equal(way_of_a_message(), FIRST);
}

static void a_reregistration_contains_the_schedulers_address(void **state)
{
    (void)state;
    start_with_a_task();
    move_scheduler(SECOND);
    for (int has_task = 1; has_task >= 0; has_task--) {
        restart();
        const struct mu_msg *m = world_last_sent(&w, MU_MSG_REREGISTER);
        assert_int_equal(m->record_count, has_task);
        assert_int_equal(m->framework_count, 1);
        assert_string_equal(m->frameworks[0].driver, SECOND);
        report("a", MU_TASK_FINISHED, "u1");
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tasks_wait_until_the_journal_has_the_executors_address),
        TEST(a_restarted_agent_contacts_the_executor_at_its_address),
        TEST(a_restarted_agent_does_not_contact_an_executor_that_has_ended),
        TEST(an_executor_can_change_over_to_the_v1_api),
        TEST(the_address_is_stored_in_an_ack_record_that_older_versions_ignore),
        TEST(a_dropped_task_is_killed_if_its_executor_reports_it_as_running),
        TEST(a_task_group_fails_with_a_reason),
        TEST(executor_messages_go_to_the_schedulers_current_address),
        TEST(a_reregistration_contains_the_schedulers_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
