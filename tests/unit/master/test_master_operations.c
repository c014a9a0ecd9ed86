/* The operations of an ACCEPT: their order, and which resources each operation leaves for
 * the next. */
#include <muster/access.h>

#include "master_kit.h"

#define S0 MASTER_ID "-S0"
#define FW MASTER_ID "-0000"

/* A framework with an offer of agent S0, and the ACCEPT that the test fills. */
struct accepting {
    struct kit k;
    uint64_t agent, link;
    struct mu_msg msg;
};

static void begin_with(struct accepting *a, void (*change)(struct master_config *cfg))
{
    kit_create(&a->k, change);
    kit_lead(&a->k);
    a->agent = kit_register(&a->k, "host1"); /* cpus:4;mem:4096 */
    a->link = kit_subscribe(&a->k, "fw");
    struct mu_offer o;
    kit_take_offer(&a->k, a->link, &o);
    mu_msg_init(&a->msg, MU_MSG_ACCEPT);
    a->msg.refuse_ms = 3600000;
    mu_msg_add_offer_id(&a->msg, &o.id);
    mu_offer_release(&o);
    kit_forget(&a->k);
}

static void begin(struct accepting *a)
{
    begin_with(a, NULL);
}

static void add_operation(struct accepting *a, uint32_t type, const char *id)
{
    struct mu_operation op = {.type = type};
    mu_text_set(&op.id, id);
    mu_msg_add_operation(&a->msg, &op);
    mu_operation_release(&op);
}

/* Add a LAUNCH of one task. */
static void add_launch(struct accepting *a, const char *task, const char *resources)
{
    struct mu_operation op = {.type = MU_OPERATION_LAUNCH};
    struct mu_task_info *info = task_info(FW, S0, task, resources);
    mu_operation_add_task(&op, info);
    mu_task_info_unref(info);
    mu_msg_add_operation(&a->msg, &op);
    mu_operation_release(&op);
}

static void send(struct accepting *a)
{
    kit_message(&a->k, a->link, &a->msg);
}

static void expect_error(struct accepting *a, const char *task, const char *reason)
{
    const struct mu_task_status *s = kit_status(&a->k, a->link, task);
    assert_non_null(s);
    assert_int_equal(s->state, MU_TASK_ERROR);
    assert_string_equal(s->reason, reason);
}

static void each_launch_uses_what_the_earlier_ones_left(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    add_launch(&a, "t1", "cpus:3;mem:10");
    add_launch(&a, "t2", "cpus:2;mem:10");
    add_launch(&a, "t3", "cpus:1;mem:10");
    send(&a);
    assert_int_equal(kit_count(&a.k, a.agent, MU_MSG_RUN_TASK), 2);
    expect_error(&a, "t2", "REASON_TASK_INVALID");
    assert_string_equal(kit_agent(&a.k, S0).used, "cpus:4;mem:20");
    kit_destroy(&a.k);
}

static void refused_operation_with_an_id_is_reported(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    add_operation(&a, MU_OPERATION_UNRESERVE, "op1");
    add_launch(&a, "t1", "cpus:1;mem:10");
    send(&a);
    const struct mu_msg *msg = kit_expect(&a.k, a.link, MU_MSG_OPERATION_STATUS);
    assert_int_equal(msg->operation_status_count, 1);
    const struct mu_operation_status *s = &msg->operation_statuses[0];
    assert_string_equal(s->id, "op1");
    assert_int_equal(s->state, MU_OPERATION_ERROR);
    assert_non_null(s->message);
    assert_string_equal(s->uuid.s, "");
    /* The operations after the refused operation still run. */
    assert_int_equal(kit_count(&a.k, a.agent, MU_MSG_RUN_TASK), 1);
    kit_destroy(&a.k);
}

/* The framework must not wait for the end of an operation that never runs. */
static void operation_of_an_unsupported_type_is_refused(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    add_operation(&a, 13, "disk"); /* Mesos' CREATE_DISK */
    send(&a);
    const struct mu_msg *msg = kit_expect(&a.k, a.link, MU_MSG_OPERATION_STATUS);
    assert_int_equal(msg->operation_statuses[0].state, MU_OPERATION_ERROR);
    assert_string_equal(msg->operation_statuses[0].message,
                        "This master does not support the operation");
    kit_destroy(&a.k);
}

static void refused_operation_without_an_id_is_only_logged(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    add_operation(&a, MU_OPERATION_UNRESERVE, NULL);
    send(&a);
    assert_int_equal(kit_count(&a.k, a.link, MU_MSG_OPERATION_STATUS), 0);
    assert_true(kit_logged(&a.k, "operation dropped: type=UNRESERVE"));
    kit_destroy(&a.k);
}

static void accept_with_invalid_offers_fails_all_its_operations(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    const struct mu_offer_id unknown = {"bogus-O1"};
    mu_msg_add_offer_id(&a.msg, &unknown);
    add_operation(&a, MU_OPERATION_RESERVE, "op1");
    add_launch(&a, "t1", "cpus:1;mem:10");
    send(&a);
    assert_int_equal(kit_count(&a.k, a.link, MU_MSG_OPERATION_STATUS), 1);
    const struct mu_task_status *s = kit_status(&a.k, a.link, "t1");
    assert_non_null(s);
    assert_int_equal(s->state, MU_TASK_DROPPED);
    assert_string_equal(s->reason, "REASON_INVALID_OFFERS");
    assert_string_equal(
        s->message,
        "Task launched with invalid offers: Offer bogus-O1 is no longer valid");
    assert_string_equal(kit_agent(&a.k, S0).used, "");
    kit_destroy(&a.k);
}

static void a_launch_with_an_operation_id_is_refused(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    add_launch(&a, "t1", "cpus:1;mem:10");
    mu_text_set(&a.msg.operations[0].id, "op1");
    send(&a);
    expect_error(&a, "t1", "REASON_TASK_INVALID");
    assert_int_equal(kit_count(&a.k, a.agent, MU_MSG_RUN_TASK), 0);
    kit_destroy(&a.k);
}

static void errors_from_decoding_a_task_or_operation_reach_the_framework(void **state)
{
    (void)state;
    struct accepting a;
    begin(&a);
    struct mu_operation op = {.type = MU_OPERATION_LAUNCH};
    struct mu_task_info *bad = task_info(FW, S0, "bad", "cpus:1");
    struct mu_task_info *good = task_info(FW, S0, "good", "cpus:1");
    mu_operation_add_task(&op, good);
    mu_operation_add_bad_task(&op, bad, "Task's kill policy is wrong");
    mu_task_info_unref(good);
    mu_task_info_unref(bad);
    mu_msg_add_operation(&a.msg, &op);
    mu_operation_release(&op);
    add_operation(&a, MU_OPERATION_CREATE, "op1");
    mu_text_set(&a.msg.operations[1].fault, "the volume has no path");
    send(&a);
    expect_error(&a, "bad", "REASON_TASK_INVALID");
    assert_string_equal(kit_status(&a.k, a.link, "bad")->message,
                        "Task's kill policy is wrong");
    assert_int_equal(kit_task_state(&a.k, "good", NULL), MU_TASK_STAGING);
    assert_string_equal(
        kit_expect(&a.k, a.link, MU_MSG_OPERATION_STATUS)->operation_statuses[0].message,
        "the volume has no path");
    kit_destroy(&a.k);
}

static bool
may_be_web(void *arg, const char *principal, uint32_t action, const char *object)
{
    (void)arg;
    (void)principal;
    return action != MU_ACTION_RUN_TASKS || strcmp(object, "web") == 0;
}

/* The agent must know the role, because a new master learns it from the agent. */
static void a_task_gets_the_role_of_its_offer(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct mu_framework_info info = framework_info("", "fw");
    info.capabilities |= MU_CAP_MULTI_ROLE;
    mu_strings_add(&info.roles, "web");
    uint64_t link = kit_subscribe_info(&k, &info);
    mu_framework_info_release(&info);
    uint64_t agent = kit_register(&k, "host1");
    struct mu_offer o;
    kit_take_offer(&k, link, &o);
    assert_string_equal(o.role, "web");
    kit_accept(&k, link, &o, (const char *[]){"t1", NULL}, 0);
    const struct mu_msg *run = kit_expect(&k, agent, MU_MSG_RUN_TASK);
    assert_string_equal(run->tasks[0]->role, "web");
    mu_offer_release(&o);
    kit_destroy(&k);
}

static void at_most_two(struct master_config *cfg)
{
    cfg->max_unacknowledged_tasks = 2;
}

static void framework_with_too_many_unacknowledged_tasks_cannot_launch(void **state)
{
    (void)state;
    struct accepting a;
    begin_with(&a, at_most_two);
    add_launch(&a, "t1", "cpus:1;mem:100");
    add_launch(&a, "t2", "cpus:1;mem:100");
    a.msg.refuse_ms = 0;
    send(&a);
    for (int i = 0; i < 2; i++) {
        struct mu_offer o;
        kit_update(&a.k, a.agent, FW, i == 0 ? "t1" : "t2", MU_TASK_FINISHED, "u1");
        kit_take_offer(&a.k, a.link, &o);
        kit_accept(&a.k, a.link, &o, (const char *[]){i == 0 ? "t3" : "t4", NULL}, 0);
        mu_offer_release(&o);
    }
    assert_int_equal(kit_task_state(&a.k, "t3", NULL), MU_TASK_STAGING);
    const struct mu_task_status *s = kit_status(&a.k, a.link, "t4");
    assert_non_null(s);
    assert_int_equal(s->state, MU_TASK_DROPPED);
    assert_non_null(strstr(s->message, "2 tasks of the framework have ended"));
    kit_ack(&a.k, a.link, S0, "t1", "u1");
    struct mu_offer o;
    kit_wait(&a.k, 2000);
    kit_take_offer(&a.k, a.link, &o);
    kit_accept(&a.k, a.link, &o, (const char *[]){"t5", NULL}, 0);
    assert_int_equal(kit_task_state(&a.k, "t5", NULL), MU_TASK_STAGING);
    mu_offer_release(&o);
    kit_destroy(&a.k);
}

static void only_web(struct master_config *cfg)
{
    cfg->may = may_be_web;
}

/* A task runs as the user that it names. If it names none, it runs as the framework's
 * user, which is root here. */
static void a_task_needs_permission_for_its_user(void **state)
{
    (void)state;
    struct accepting a;
    begin_with(&a, only_web);
    add_launch(&a, "t1", "cpus:1");
    add_launch(&a, "t2", "cpus:1");
    struct mu_task_info *t =
        (struct mu_task_info *)(uintptr_t)a.msg.operations[1].tasks[0];
    mu_text_set(&t->command.user, "web");
    add_launch(&a, "t3", "cpus:1");
    a.msg.operations[2].type = MU_OPERATION_LAUNCH_GROUP;
    send(&a);
    expect_error(&a, "t1", "REASON_TASK_UNAUTHORIZED");
    assert_non_null(strstr(kit_status(&a.k, a.link, "t1")->message, "'root'"));
    expect_error(&a, "t3", "REASON_TASK_GROUP_UNAUTHORIZED");
    assert_int_equal(kit_count(&a.k, a.agent, MU_MSG_RUN_TASK), 1);
    kit_destroy(&a.k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_launch_uses_what_the_earlier_ones_left),
        cmocka_unit_test(refused_operation_with_an_id_is_reported),
        cmocka_unit_test(operation_of_an_unsupported_type_is_refused),
        cmocka_unit_test(refused_operation_without_an_id_is_only_logged),
        cmocka_unit_test(accept_with_invalid_offers_fails_all_its_operations),
        cmocka_unit_test(a_launch_with_an_operation_id_is_refused),
        cmocka_unit_test(errors_from_decoding_a_task_or_operation_reach_the_framework),
        cmocka_unit_test(a_task_gets_the_role_of_its_offer),
        cmocka_unit_test(framework_with_too_many_unacknowledged_tasks_cannot_launch),
        cmocka_unit_test(a_task_needs_permission_for_its_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
