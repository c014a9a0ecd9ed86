/* Executors of frameworks, and groups of tasks: their launch, their end, and what happens
 * to them when an agent or a master fails. */
#include "master_kit.h"

#define S0 MASTER_ID "-S0"
#define FW MASTER_ID "-0000"

/* A framework with an offer of agent S0, which can run executors. */
struct scenery {
    struct kit k;
    uint64_t agent, link;
    struct mu_offer offer;
};

static uint64_t register_able(struct kit *k, uint32_t abilities)
{
    struct mu_agent_info info;
    agent_info(&info, "", "host1"); /* cpus:4;mem:4096 */
    info.abilities = abilities;
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static void begin_with(struct scenery *s, uint32_t abilities)
{
    kit_create(&s->k, NULL);
    kit_lead(&s->k);
    s->agent = register_able(&s->k, abilities);
    s->link = kit_subscribe(&s->k, "fw");
    kit_take_offer(&s->k, s->link, &s->offer);
    kit_forget(&s->k);
}

static void begin(struct scenery *s)
{
    begin_with(s, MU_CAN_EXECUTE | MU_CAN_GROUP);
}

static void end(struct scenery *s)
{
    mu_offer_release(&s->offer);
    kit_destroy(&s->k);
}

static struct mu_executor_info *
executor_info(uint32_t type, const char *id, const char *resources)
{
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = type;
    (void)snprintf(e->id.s, sizeof(e->id.s), "%s", id);
    (void)snprintf(e->framework_id.s, sizeof(e->framework_id.s), "%s", FW);
    mu_text_set(&e->command.value, type == MU_EXECUTOR_CUSTOM ? "./run" : NULL);
    assert_int_equal(mu_resources_parse(resources, "*", &e->resources, NULL), 0);
    return e;
}

/* Takes over `executor`. */
static struct mu_task_info *task_of(struct mu_executor_info *executor, const char *id)
{
    struct mu_task_info *t = task_info(FW, S0, id, "cpus:1;mem:100");
    if (executor->type == MU_EXECUTOR_CUSTOM) {
        mu_text_set(&t->command.value, NULL);
    }
    t->executor = executor;
    return t;
}

static struct mu_task_info *custom_task(const char *id)
{
    return task_of(executor_info(MU_EXECUTOR_CUSTOM, "e1", "cpus:0.5;mem:50"), id);
}

/* Accept the newest offer with one operation. Takes over the tasks. */
static void
accept(struct scenery *s, uint32_t type, struct mu_task_info *const *tasks, size_t count)
{
    struct mu_operation op = {.type = type};
    for (size_t i = 0; i < count; i++) {
        mu_operation_add_task(&op, tasks[i]);
        mu_task_info_unref(tasks[i]);
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&msg, &s->offer.id);
    mu_msg_add_operation(&msg, &op);
    mu_operation_release(&op);
    mu_offer_release(&s->offer);
    kit_message(&s->k, s->link, &msg);
    if (kit_count(&s->k, s->link, MU_MSG_OFFERS) > 0) {
        kit_take_offer(&s->k, s->link, &s->offer);
    }
}

static void launch(struct scenery *s, struct mu_task_info *task)
{
    accept(s, MU_OPERATION_LAUNCH, &task, 1);
}

static void exits(struct scenery *s, int32_t status)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_EXECUTOR_EXITED);
    (void)snprintf(msg.framework_id.s, sizeof(msg.framework_id.s), "%s", FW);
    (void)snprintf(msg.executor_id.s, sizeof(msg.executor_id.s), "e1");
    msg.exit_status = status;
    kit_message(&s->k, s->agent, &msg);
}

static void expect_used(struct scenery *s, const char *resources)
{
    assert_string_equal(kit_agent(&s->k, S0).used, resources);
}

static void count_row(void *arg, const void *row)
{
    const struct mu_executor_row *r = row;
    assert_string_equal(r->info->id.s, "e1");
    assert_string_equal(r->agent_id, S0);
    assert_string_equal(r->role, "*");
    (*(size_t *)arg)++;
}

static void count_any(void *arg, const void *row)
{
    (void)row;
    (*(size_t *)arg)++;
}

static size_t executors(struct scenery *s)
{
    size_t count = 0;
    int rows = master_query(s->k.m, MU_Q_EXECUTORS, NULL, count_row, &count);
    assert_int_equal(rows, (int)count);
    return count;
}

/* The master ignores the role that a task names. Otherwise a framework could charge its
 * tasks to the role "prod", for which it has no offers. */
static void a_task_cannot_choose_the_role_that_it_is_charged_to(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    struct mu_task_info *t = task_info(FW, S0, "t1", "cpus:1;mem:100");
    mu_text_set(&t->role, "prod");
    launch(&s, t);
    assert_null(kit_expect(&s.k, s.agent, MU_MSG_RUN_TASK)->tasks[0]->role);
    size_t roles = 0;
    assert_int_equal(master_query(s.k.m, MU_Q_ROLES, "prod", count_any, &roles), 0);
    end(&s);
}

/* ---- custom executors ---- */

static void
the_resources_of_an_executor_are_charged_once_with_its_first_task(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    expect_used(&s, "cpus:1.5;mem:150");
    assert_int_equal(executors(&s), 1);
    assert_int_equal(s.offer.executors.count, 1);
    assert_string_equal(s.offer.executors.v[0], "e1");
    launch(&s, custom_task("t2"));
    expect_used(&s, "cpus:2.5;mem:250");
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK), 2);
    end(&s);
}

static void the_offer_must_have_room_for_the_executor_too(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, task_of(executor_info(MU_EXECUTOR_CUSTOM, "e1", "cpus:3.5;mem:50"), "t1"));
    const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
    assert_int_equal(u->state, MU_TASK_ERROR);
    assert_non_null(
        strstr(u->message, "required by task and its executor is more than available"));
    assert_int_equal(executors(&s), 0);
    end(&s);
}

static void an_executor_keeps_its_resources_until_it_ends(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_FINISHED, "u-end");
    expect_used(&s, "cpus:0.5;mem:50");
    exits(&s, 9);
    expect_used(&s, "");
    const struct mu_msg *failure = kit_expect(&s.k, s.link, MU_MSG_FAILURE);
    assert_string_equal(failure->agent_id.s, S0);
    assert_string_equal(failure->executor_id.s, "e1");
    assert_int_equal(failure->exit_status, 9);
    end(&s);
}

/* The master has sent a task just before the executor ended. The agent starts the
 * executor again for this task. */
static void an_exited_executor_keeps_its_resources_for_a_task_in_flight(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    exits(&s, 0);
    expect_used(&s, "cpus:1.5;mem:150");
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_RUNNING, "u-run");
    kit_ack(&s.k, s.link, S0, "t1", "u-run");
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_FINISHED, "u-end");
    expect_used(&s, "cpus:0.5;mem:50");
    exits(&s, 0);
    expect_used(&s, "");
    end(&s);
}

static void an_exited_executor_is_removed_when_its_last_task_ends(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    exits(&s, 0);
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_FAILED, "u-end");
    expect_used(&s, "");
    assert_int_equal(executors(&s), 0);
    end(&s);
}

static void a_task_with_an_invalid_executor_is_refused(void **state)
{
    (void)state;
    static const struct {
        uint32_t type;
        const char *id, *framework, *command, *resources, *text;
    } cases[] = {
        {MU_EXECUTOR_CUSTOM, "a/b", FW, "x", "cpus:1", "invalid characters"},
        {MU_EXECUTOR_CUSTOM, "", FW, "x", "cpus:1", "must not be empty"},
        {MU_EXECUTOR_CUSTOM, "e", "nope", "x", "cpus:1", "invalid FrameworkID"},
        {MU_EXECUTOR_CUSTOM, "e", FW, NULL, "cpus:1", "must be set for 'CUSTOM'"},
        {MU_EXECUTOR_GROUP, "e", FW, "x", "cpus:1", "must not be set for 'DEFAULT'"},
        {MU_EXECUTOR_GROUP, "e", FW, NULL, "cpus:1", "runs only tasks of LAUNCH_GROUP"},
        {7, "e", FW, "x", "cpus:1", "Unknown executor type"},
        {MU_EXECUTOR_CUSTOM, "e", FW, "x", "gpus:0.5", "'gpus' resource must be"},
        /* "e1" is known with other resources. */
        {MU_EXECUTOR_CUSTOM, "e1", FW, "./run", "cpus:1", "not compatible"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct scenery s;
        begin(&s);
        launch(&s, custom_task("good"));
        struct mu_executor_info *e =
            executor_info(cases[i].type, cases[i].id, cases[i].resources);
        (void)snprintf(e->framework_id.s, sizeof(e->framework_id.s), "%s",
                       cases[i].framework);
        mu_text_set(&e->command.value, cases[i].command);
        struct mu_task_info *t = task_of(e, "t1");
        mu_text_set(&t->command.value, NULL);
        launch(&s, t);
        const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
        assert_non_null(u);
        assert_int_equal(u->state, MU_TASK_ERROR);
        if (strstr(u->message, cases[i].text) == NULL) {
            fail_msg("case %zu: '%s'", i, u->message);
        }
        expect_used(&s, "cpus:1.5;mem:150");
        end(&s);
    }
}

static void an_agent_without_a_plugin_for_executors_gets_no_custom_executor(void **state)
{
    (void)state;
    struct scenery s;
    begin_with(&s, MU_CAN_GROUP);
    launch(&s, custom_task("t1"));
    const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
    assert_int_equal(u->state, MU_TASK_ERROR);
    assert_non_null(strstr(u->message, "has no plugin for executors"));
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK), 0);
    end(&s);
}

static void limits_below_requests_are_refused(void **state)
{
    (void)state;
    static const struct {
        struct mu_limits limits;
        const char *text; /* NULL: the task starts */
    } cases[] = {
        {{0, 0}, NULL},
        {{2000, MU_UNLIMITED}, NULL},
        {{500, 0}, "limit for 'cpus' below its request"},
        {{0, 1000}, "limit for 'mem' below its request"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct scenery s;
        begin(&s);
        struct mu_task_info *t = task_info(FW, S0, "t1", "cpus:1;mem:100");
        t->limits = cases[i].limits;
        launch(&s, t);
        assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_TASK),
                         cases[i].text == NULL ? 1 : 0);
        if (cases[i].text != NULL) {
            const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
            assert_non_null(u);
            assert_non_null(strstr(u->message, cases[i].text));
        }
        end(&s);
    }
}

/* ---- messages ---- */

static void send_data(struct scenery *s, uint64_t link, uint32_t type, size_t len)
{
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    (void)snprintf(msg.agent_id.s, sizeof(msg.agent_id.s), "%s", S0);
    (void)snprintf(msg.executor_id.s, sizeof(msg.executor_id.s), "e1");
    if (link == s->agent) {
        (void)snprintf(msg.framework_id.s, sizeof(msg.framework_id.s), "%s", FW);
    }
    char *data = calloc(1, len + 1);
    assert_non_null(data);
    mu_msg_set_data(&msg, data, len);
    free(data);
    kit_message(&s->k, link, &msg);
}

static void
data_is_forwarded_between_framework_and_executor_in_both_directions(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    send_data(&s, s.link, MU_MSG_EXECUTOR_DATA, 5);
    const struct mu_msg *down = kit_expect(&s.k, s.agent, MU_MSG_EXECUTOR_DATA);
    assert_string_equal(down->framework_id.s, FW);
    assert_string_equal(down->executor_id.s, "e1");
    assert_int_equal(down->data_len, 5);
    send_data(&s, s.agent, MU_MSG_EXECUTOR_DATA, 7);
    const struct mu_msg *up = kit_expect(&s.k, s.link, MU_MSG_EXECUTOR_DATA);
    assert_string_equal(up->agent_id.s, S0);
    assert_int_equal(up->data_len, 7);
    end(&s);
}

static void data_without_a_receiver_or_too_long_is_dropped(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    send_data(&s, s.link, MU_MSG_EXECUTOR_DATA, 5); /* there is no executor yet */
    launch(&s, custom_task("t1"));
    send_data(&s, s.link, MU_MSG_EXECUTOR_DATA, 2 * 1024 * 1024);
    send_data(&s, s.agent, MU_MSG_EXECUTOR_DATA, 2 * 1024 * 1024);
    assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_EXECUTOR_DATA), 0);
    assert_int_equal(kit_count(&s.k, s.link, MU_MSG_EXECUTOR_DATA), 0);
    assert_int_equal(
        (int)kit_metric(&s.k, "master/invalid_framework_to_executor_messages"), 2);
    assert_int_equal(
        (int)kit_metric(&s.k, "master/invalid_executor_to_framework_messages"), 1);
    end(&s);
}

/* The framework gets what the executor has added to its status, also when the update is
 * repeated for a new scheduler process. */
static void an_update_has_the_data_of_the_executor(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    struct mu_task_status u = {.state = MU_TASK_RUNNING, .source = MU_SOURCE_EXECUTOR};
    (void)snprintf(u.task_id.s, sizeof(u.task_id.s), "t1");
    (void)snprintf(u.framework_id.s, sizeof(u.framework_id.s), "%s", FW);
    (void)snprintf(u.uuid.s, sizeof(u.uuid.s), "u1");
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&msg, &u);
    (void)snprintf(msg.executor_id.s, sizeof(msg.executor_id.s), "e1");
    mu_msg_set_data(&msg, "a\0b", 3);
    kit_message(&s.k, s.agent, &msg);
    struct mu_framework_info again = framework_info(FW, "fw");
    uint64_t links[] = {s.link, kit_subscribe_info(&s.k, &again)};
    mu_framework_info_release(&again);
    for (size_t i = 0; i < MU_COUNT_OF(links); i++) {
        const struct mu_msg *update = kit_expect(&s.k, links[i], MU_MSG_UPDATE);
        assert_string_equal(update->executor_id.s, "e1");
        assert_int_equal(update->data_len, 3);
        assert_memory_equal(update->data, "a\0b", 3);
    }
    end(&s);
}

/* ---- ends ---- */

static struct mu_msg returning_agent(void)
{
    struct mu_msg msg;
    reregister_msg(&msg, S0, "host1");
    msg.agent->abilities = MU_CAN_EXECUTE | MU_CAN_GROUP;
    return msg;
}

static void a_shutdown_is_repeated_when_the_agent_returns(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    struct mu_task_info *t = custom_task("t1");
    struct mu_msg back = returning_agent();
    mu_msg_add_executor(&back, t->executor);
    launch(&s, t);
    send_data(&s, s.link, MU_MSG_SHUTDOWN_EXECUTOR, 0);
    const struct mu_msg *msg = kit_expect(&s.k, s.agent, MU_MSG_SHUTDOWN_EXECUTOR);
    assert_string_equal(msg->framework_id.s, FW);
    assert_string_equal(msg->executor_id.s, "e1");
    kit_close(&s.k, s.agent);
    s.agent = kit_link(&s.k);
    kit_message(&s.k, s.agent, &back);
    kit_expect(&s.k, s.agent, MU_MSG_SHUTDOWN_EXECUTOR);
    end(&s);
}

static void a_removed_framework_waits_for_its_executors(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    kit_simple(&s.k, s.link, MU_MSG_TEARDOWN);
    kit_expect(&s.k, s.agent, MU_MSG_SHUTDOWN_EXECUTOR);
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_KILLED, "u-end");
    expect_used(&s, "cpus:0.5;mem:50");
    exits(&s, 0);
    expect_used(&s, "");
    end(&s);
}

static void an_executor_that_the_agent_does_not_report_is_gone(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    kit_update(&s.k, s.agent, FW, "t1", MU_TASK_FINISHED, "u-end");
    kit_close(&s.k, s.agent);
    struct mu_msg back = returning_agent();
    s.agent = kit_link(&s.k);
    kit_message(&s.k, s.agent, &back);
    expect_used(&s, "");
    end(&s);
}

static void a_new_master_learns_of_executors_from_their_agents(void **state)
{
    (void)state;
    struct scenery s = {0};
    kit_create(&s.k, NULL);
    kit_lead(&s.k);
    struct mu_msg back = returning_agent();
    add_record(&back, FW, "t1", MU_TASK_RUNNING); /* cpus:1;mem:100 */
    struct mu_executor_info *e =
        executor_info(MU_EXECUTOR_CUSTOM, "e1", "cpus:0.5;mem:50");
    mu_msg_add_executor(&back, e);
    mu_executor_info_unref(e);
    s.agent = kit_link(&s.k);
    kit_message(&s.k, s.agent, &back);
    expect_used(&s, "cpus:1.5;mem:150");
    assert_int_equal(executors(&s), 1);
    end(&s);
}

static void an_unreachable_agent_has_no_executors(void **state)
{
    (void)state;
    struct scenery s;
    begin(&s);
    launch(&s, custom_task("t1"));
    kit_wait(&s.k, 100000); /* the agent answers no ping */
    assert_int_equal(kit_task_state(&s.k, "t1", NULL), MU_TASK_UNREACHABLE);
    assert_int_equal(executors(&s), 0);
    end(&s);
}

/* ---- groups ---- */

static struct mu_task_info *member(const char *id)
{
    return task_of(executor_info(MU_EXECUTOR_GROUP, "e1", "cpus:0.1;mem:32;disk:1"), id);
}

/* The agent of the other tests has no disk, which the executor of a group needs. */
static void begin_group(struct scenery *s)
{
    begin(s);
    struct mu_msg back = returning_agent();
    mu_resources_release(&back.agent->resources);
    assert_int_equal(
        mu_resources_parse("cpus:4;mem:4096;disk:100", "*", &back.agent->resources, NULL),
        0);
    s->agent = kit_link(&s->k);
    kit_message(&s->k, s->agent, &back);
    mu_offer_release(&s->offer);
    kit_take_offer(&s->k, s->link, &s->offer);
    kit_forget(&s->k);
}

static void a_group_is_sent_as_one_message(void **state)
{
    (void)state;
    struct scenery s;
    begin_group(&s);
    accept(&s, MU_OPERATION_LAUNCH_GROUP,
           (struct mu_task_info *[]){member("t1"), member("t2")}, 2);
    const struct mu_msg *run = kit_expect(&s.k, s.agent, MU_MSG_RUN_GROUP);
    assert_int_equal(run->framework_count, 1);
    assert_int_equal(run->task_count, 2);
    assert_int_not_equal(strlen(run->tasks[0]->group.s), 0);
    assert_string_equal(run->tasks[0]->group.s, run->tasks[1]->group.s);
    assert_int_equal(kit_task_state(&s.k, "t2", NULL), MU_TASK_STAGING);
    expect_used(&s, "cpus:2.1;disk:1;mem:232");
    end(&s);
}

static void a_group_for_a_custom_executor_needs_no_commands(void **state)
{
    (void)state;
    struct scenery s;
    begin_group(&s);
    struct mu_task_info *tasks[2];
    for (int i = 0; i < 2; i++) {
        tasks[i] =
            task_of(executor_info(MU_EXECUTOR_CUSTOM, "e1", "cpus:0.1;mem:32;disk:1"),
                    i == 0 ? "t1" : "t2");
        assert_null(tasks[i]->command.value);
    }
    accept(&s, MU_OPERATION_LAUNCH_GROUP, tasks, 2);
    assert_int_equal(kit_expect(&s.k, s.agent, MU_MSG_RUN_GROUP)->task_count, 2);
    end(&s);
}

static void a_group_with_one_invalid_task_is_refused_as_a_whole(void **state)
{
    (void)state;
    enum { NO_ROOM, SAME_ID, OTHER_EXECUTOR, NO_DISK, DOCKER, NO_COMMAND, CASES };
    static const char *const texts[CASES] = {
        "required by task group and its executor are more than available",
        "duplicate ID",
        "Task 't2' is invalid: its 'ExecutorInfo' is different",
        "uses less 'disk' than the minimum",
        "Docker ContainerInfo is not supported",
        "Task 't2' is invalid: Task needs a CommandInfo",
    };
    for (int c = 0; c < CASES; c++) {
        struct scenery s;
        begin_group(&s);
        struct mu_task_info *first = member("t1");
        struct mu_task_info *second = member(c == SAME_ID ? "t1" : "t2");
        if (c == NO_ROOM) {
            second->resources.v[0].scalar_milli = 100000;
        } else if (c == OTHER_EXECUTOR || c == NO_DISK) {
            mu_executor_info_unref(second->executor);
            second->executor = executor_info(MU_EXECUTOR_GROUP, "e1", "cpus:0.1;mem:32");
        }
        if (c == NO_DISK) {
            mu_executor_info_unref(first->executor);
            first->executor = mu_executor_info_ref(second->executor);
        }
        second->container.type = c == DOCKER ? MU_CONTAINER_DOCKER : MU_CONTAINER_NONE;
        if (c == NO_COMMAND) {
            mu_text_set(&second->command.value, NULL);
        }
        accept(&s, MU_OPERATION_LAUNCH_GROUP, (struct mu_task_info *[]){first, second},
               2);
        assert_int_equal(kit_count(&s.k, s.link, MU_MSG_UPDATE), 2);
        const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
        assert_int_equal(u->state, MU_TASK_ERROR);
        assert_string_equal(u->reason, "REASON_TASK_GROUP_INVALID");
        if (strstr(u->message, texts[c]) == NULL) {
            fail_msg("case %d: '%s'", c, u->message);
        }
        assert_int_equal(kit_count(&s.k, s.agent, MU_MSG_RUN_GROUP), 0);
        expect_used(&s, "");
        end(&s);
    }
}

static void a_fault_of_a_groups_executor_is_not_blamed_on_a_task(void **state)
{
    (void)state;
    struct scenery s;
    begin_group(&s);
    struct mu_task_info *t = member("t1");
    struct mu_executor_info *e =
        executor_info(MU_EXECUTOR_CUSTOM, "e1", "cpus:0.1;mem:32;disk:32");
    mu_text_set(&e->command.value, NULL);
    mu_executor_info_unref(t->executor);
    t->executor = e;
    accept(&s, MU_OPERATION_LAUNCH_GROUP, &t, 1);
    const struct mu_task_status *u = kit_status(&s.k, s.link, "t1");
    assert_string_equal(u->reason, "REASON_TASK_GROUP_INVALID");
    assert_string_equal(u->message,
                        "'ExecutorInfo.command' must be set for 'CUSTOM' executor");
    expect_used(&s, "");
    end(&s);
}

/* ---- the user root ---- */

static void no_root(struct master_config *cfg)
{
    cfg->refuses_root = true;
}

/* `user` is the task's user, and `owner` is the executor's user. If `owner` is "", the
 * task has no executor. */
static struct mu_task_info *task_as(const char *id, const char *user, const char *owner)
{
    struct mu_task_info *t = task_info(FW, S0, id, "cpus:0.1;mem:32");
    mu_text_set(&t->command.user, user);
    if (owner == NULL || owner[0] != '\0') {
        struct mu_executor_info *e =
            executor_info(MU_EXECUTOR_CUSTOM, id, "cpus:0.1;mem:32");
        mu_text_set(&e->command.user, owner);
        t->executor = e;
        mu_text_set(&t->command.value, NULL);
    }
    return t;
}

static bool may_be_web(void *arg, const char *who, uint32_t action, const char *object)
{
    (void)arg, (void)who;
    return action != MU_ACTION_RUN_TASKS || strncmp(object, "web", 3) == 0 ||
           strcmp(object, "1000") == 0;
}

static void only_web(struct master_config *cfg)
{
    cfg->may = may_be_web;
}

static void a_docker_container_is_judged_by_the_user_that_it_gets(void **state)
{
    (void)state;
    static const struct {
        const char *user, *owner, *key, *value;
        bool passes_rule;
    } cases[] = {
        {NULL, "", NULL, NULL, false},         {"web", "", NULL, NULL, false},
        {"web:", "", NULL, NULL, true},        {"web:", "", "--u", "00:5", false},
        {"web:", "", "user", "web", false},    {"web:", "", "user", "", true},
        {"web", "", "user", "1000", true},     {"web", "", "user", "1001", false},
        {"web:", "", "group-add", "0", false}, {"web:", "web", NULL, NULL, false},
        {"web:", NULL, NULL, NULL, false},     {"web", "web:", NULL, NULL, true},
    };
    for (size_t n = 0; n < 2 * MU_COUNT_OF(cases); n++) {
        size_t i = n / 2;
        bool has_flag = n % 2 == 0;
        struct scenery s;
        kit_create(&s.k, has_flag ? no_root : only_web);
        kit_lead(&s.k);
        s.agent = register_able(&s.k, MU_CAN_EXECUTE | MU_CAN_GROUP);
        struct mu_framework_info info = framework_info("", "fw");
        mu_text_set(&info.user, "web");
        s.link = kit_subscribe_info(&s.k, &info);
        mu_framework_info_release(&info);
        kit_take_offer(&s.k, s.link, &s.offer);
        struct mu_task_info *t = task_as("t", cases[i].user, cases[i].owner);
        struct mu_executor_info *e =
            t->executor != NULL ? mu_executor_info_ref(t->executor) : NULL;
        struct mu_container_info *c = e != NULL ? &e->container : &t->container;
        c->type = MU_CONTAINER_DOCKER;
        mu_text_set(&c->image, "busybox");
        if (cases[i].key != NULL) {
            mu_pairs_add(&c->parameters, cases[i].key, cases[i].value);
        }
        mu_executor_info_unref(e);
        accept(&s, MU_OPERATION_LAUNCH, &t, 1);
        const struct mu_task_status *status = kit_status(&s.k, s.link, "t");
        /* --no-root_submissions judges only the user that the task names. */
        if ((status == NULL) != (has_flag || cases[i].passes_rule)) {
            fail_msg("case %zu, %s", i, has_flag ? "flag" : "rule");
        }
        if (status != NULL) {
            assert_string_equal(status->reason, "REASON_TASK_UNAUTHORIZED");
        }
        end(&s);
    }
}

static void nothing_runs_as_root_if_the_master_forbids_it(void **state)
{
    (void)state;
    struct scenery s;
    kit_create(&s.k, no_root);
    kit_lead(&s.k);
    s.agent = register_able(&s.k, MU_CAN_EXECUTE | MU_CAN_GROUP);
    struct mu_framework_info info = framework_info("", "fw");
    uint64_t refused = kit_subscribe_info(&s.k, &info);
    assert_non_null(strstr(kit_expect(&s.k, refused, MU_MSG_ERROR)->text, "'root'"));
    free(info.user);
    info.user = mu_xstrdup("web");
    s.link = kit_subscribe_info(&s.k, &info);
    mu_framework_info_release(&info);
    kit_take_offer(&s.k, s.link, &s.offer);

    static const struct {
        uint32_t type;
        const char *user, *owner, *reason; /* no reason: the task starts */
    } cases[] = {
        {MU_OPERATION_LAUNCH, "root", "", "REASON_TASK_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, "", "", "REASON_TASK_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, "00", "", "REASON_TASK_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, "0:5", "", "REASON_TASK_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, "root:staff", "", "REASON_TASK_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, NULL, "", NULL}, /* as the framework's user */
        {MU_OPERATION_LAUNCH_GROUP, "web", "root", "REASON_TASK_GROUP_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH_GROUP, "root", "web", "REASON_TASK_GROUP_UNAUTHORIZED"},
        {MU_OPERATION_LAUNCH, "web", NULL, NULL},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        char id[8];
        (void)snprintf(id, sizeof(id), "t%zu", i);
        struct mu_task_info *t = task_as(id, cases[i].user, cases[i].owner);
        kit_forget(&s.k);
        accept(&s, cases[i].type, &t, 1);
        const struct mu_task_status *status = kit_status(&s.k, s.link, id);
        if (cases[i].reason == NULL) {
            assert_null(status);
            assert_int_equal(kit_task_state(&s.k, id, NULL), MU_TASK_STAGING);
        } else {
            assert_int_equal(status->state, MU_TASK_ERROR);
            assert_string_equal(status->reason, cases[i].reason);
            kit_wait(&s.k, 2000);
            kit_take_offer(&s.k, s.link, &s.offer);
        }
    }
    end(&s);
}

/* The master keeps only a part of the unacknowledged updates. Nothing is lost, because
 * the agents repeat the other updates. The part must be well below the 64 MiB at which a
 * stream ends, or the scheduler could never subscribe again. */
static void the_master_keeps_a_limited_amount_of_unacknowledged_updates(void **state)
{
    (void)state;
    enum { TASKS = 70, KEPT = 32 };
    struct scenery s;
    struct mu_task_info *tasks[TASKS];
    char ids[TASKS][8];
    char *data = calloc(1, 1024 * 1024);
    assert_non_null(data);
    begin(&s);
    for (int i = 0; i < TASKS; i++) {
        (void)snprintf(ids[i], sizeof(ids[i]), "t%d", i);
        tasks[i] = task_info(FW, S0, ids[i], "cpus:0.01;mem:1");
    }
    accept(&s, MU_OPERATION_LAUNCH, tasks, TASKS);
    for (int i = 0; i < TASKS; i++) {
        struct mu_msg msg;
        struct mu_task_status status = {.state = MU_TASK_RUNNING, .uuid = {"u"}};
        memcpy(status.task_id.s, ids[i], sizeof(ids[i]));
        (void)snprintf(status.framework_id.s, sizeof(status.framework_id.s), FW);
        mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
        mu_msg_add_status(&msg, &status);
        mu_msg_set_data(&msg, data, 1024 * 1024);
        kit_message(&s.k, s.agent, &msg);
    }
    assert_int_equal(kit_count(&s.k, s.link, MU_MSG_UPDATE), TASKS);
    struct mu_framework_info info = framework_info(FW, "fw");
    uint64_t link = kit_subscribe_info(&s.k, &info);
    assert_int_equal(kit_count(&s.k, link, MU_MSG_UPDATE), KEPT);
    kit_ack(&s.k, link, S0, "t0", "u");
    kit_ack(&s.k, link, S0, "t69", "u");
    link = kit_subscribe_info(&s.k, &info);
    assert_int_equal(kit_count(&s.k, link, MU_MSG_UPDATE), KEPT - 1);
    mu_framework_info_release(&info);
    free(data);
    end(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_cannot_choose_the_role_that_it_is_charged_to),
        cmocka_unit_test(
            the_resources_of_an_executor_are_charged_once_with_its_first_task),
        cmocka_unit_test(the_offer_must_have_room_for_the_executor_too),
        cmocka_unit_test(an_executor_keeps_its_resources_until_it_ends),
        cmocka_unit_test(an_exited_executor_keeps_its_resources_for_a_task_in_flight),
        cmocka_unit_test(an_exited_executor_is_removed_when_its_last_task_ends),
        cmocka_unit_test(a_task_with_an_invalid_executor_is_refused),
        cmocka_unit_test(an_agent_without_a_plugin_for_executors_gets_no_custom_executor),
        cmocka_unit_test(limits_below_requests_are_refused),
        cmocka_unit_test(
            data_is_forwarded_between_framework_and_executor_in_both_directions),
        cmocka_unit_test(data_without_a_receiver_or_too_long_is_dropped),
        cmocka_unit_test(an_update_has_the_data_of_the_executor),
        cmocka_unit_test(a_shutdown_is_repeated_when_the_agent_returns),
        cmocka_unit_test(a_removed_framework_waits_for_its_executors),
        cmocka_unit_test(an_executor_that_the_agent_does_not_report_is_gone),
        cmocka_unit_test(a_new_master_learns_of_executors_from_their_agents),
        cmocka_unit_test(an_unreachable_agent_has_no_executors),
        cmocka_unit_test(a_group_is_sent_as_one_message),
        cmocka_unit_test(a_group_for_a_custom_executor_needs_no_commands),
        cmocka_unit_test(a_group_with_one_invalid_task_is_refused_as_a_whole),
        cmocka_unit_test(a_fault_of_a_groups_executor_is_not_blamed_on_a_task),
        cmocka_unit_test(a_docker_container_is_judged_by_the_user_that_it_gets),
        cmocka_unit_test(nothing_runs_as_root_if_the_master_forbids_it),
        cmocka_unit_test(the_master_keeps_a_limited_amount_of_unacknowledged_updates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
