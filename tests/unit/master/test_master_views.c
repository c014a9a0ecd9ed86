/* The rows that the master shows of frameworks, offers and roles. */
#include "master_kit.h"

#include "base/check.h"

#define FW MASTER_ID "-0000"

static uint64_t subscribe(struct kit *k, const char *role)
{
    struct mu_framework_info info = framework_info("", "spark");
    info.capabilities = MU_CAP_MULTI_ROLE | MU_CAP_PARTITION_AWARE | MU_CAP_MESOS;
    info.checkpoint = true;
    mu_strings_add(&info.roles, role);
    mu_pairs_add(&info.labels, "team", "data");
    uint64_t link = kit_subscribe_info(k, &info);
    mu_framework_info_release(&info);
    return link;
}

static void expect_spark(void *arg, const void *row)
{
    const struct mu_framework_row *f = row;
    assert_int_equal(f->role_count, 1);
    assert_string_equal(f->roles[0], "eng/data");
    assert_true(f->has_many_roles && f->checkpoint);
    assert_int_equal(f->capability_count, 2);
    assert_string_equal(f->capabilities[0], "PARTITION_AWARE");
    assert_string_equal(f->capabilities[1], "MULTI_ROLE");
    assert_int_equal(f->labels->count, 1);
    assert_string_equal(f->labels->v[0].value, "data");
    (*(size_t *)arg)++;
}

static void expect_offer(void *arg, const void *row)
{
    const struct mu_offer_row *o = row;
    assert_string_equal(o->role, "eng/data");
    assert_string_equal(o->framework_id, FW);
    (*(size_t *)arg)++;
}

static void rows_of_frameworks_and_offers_contain_their_roles(void **state)
{
    (void)state;
    struct kit k;
    size_t count = 0;
    kit_create(&k, NULL);
    kit_lead(&k);
    kit_register(&k, "host1");
    (void)subscribe(&k, "eng/data");
    assert_int_equal(master_query(k.m, MU_Q_FRAMEWORKS, NULL, expect_spark, &count), 1);
    assert_int_equal(master_query(k.m, MU_Q_OFFERS, NULL, expect_offer, &count), 1);
    assert_int_equal(count, 2);
    kit_destroy(&k);
}

struct role_view {
    char name[64];
    size_t frameworks;
    int64_t allocated, offered;
    bool has_quota;
};

static void on_role(void *arg, const void *row)
{
    const struct mu_role_row *r = row;
    struct role_view *v = arg;
    (void)snprintf(v->name, sizeof(v->name), "%s", r->name);
    v->frameworks = r->framework_count;
    v->allocated = mu_resources_scalar(r->allocated, "cpus");
    v->offered = mu_resources_scalar(r->offered, "cpus");
    v->has_quota = r->guarantee != NULL || r->limit != NULL;
    assert_int_equal(r->weight_milli, 1000);
}

static void role_rows_show_allocated_and_offered_resources_separately(void **state)
{
    (void)state;
    struct kit k;
    struct role_view v;
    struct mu_offer offer;
    kit_create(&k, NULL);
    kit_lead(&k);
    assert_int_equal(master_query(k.m, MU_Q_ROLES, NULL, on_role, &v), 0);
    kit_register(&k, "host1"); /* cpus:4 */
    uint64_t link = subscribe(&k, "eng/data");
    assert_int_equal(master_query(k.m, MU_Q_ROLES, "eng/data", on_role, &v), 1);
    assert_int_equal(v.offered, 4000);
    assert_int_equal(v.allocated, 0);
    kit_take_offer(&k, link, &offer);
    kit_accept(&k, link, &offer, (const char *const[]){"t1", NULL}, 3600000);
    mu_offer_release(&offer);
    assert_int_equal(master_query(k.m, MU_Q_ROLES, "eng/data", on_role, &v), 1);
    assert_int_equal(v.offered, 0);
    assert_int_equal(v.allocated, 1000);
    assert_int_equal(v.frameworks, 1);
    assert_false(v.has_quota);
    assert_int_equal(master_query(k.m, MU_Q_ROLES, "eng", on_role, &v), 1);
    assert_string_equal(v.name, "eng");
    assert_int_equal(v.allocated, 1000);
    assert_int_equal(v.frameworks, 0);
    assert_int_equal(master_query(k.m, MU_Q_ROLES, NULL, on_role, &v), 2);
    kit_destroy(&k);
}

static void expect_address(void *arg, const void *row)
{
    const struct mu_task_row *t = row;
    assert_string_equal(t->statuses[t->status_count - 1].ip, "10.0.1.1");
    (*(size_t *)arg)++;
}

static void tasks_on_the_network_of_their_host_have_its_address(void **state)
{
    (void)state;
    struct kit k;
    size_t count = 0;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    struct mu_task_status end = {.state = MU_TASK_FINISHED};
    (void)snprintf(end.task_id.s, sizeof(end.task_id.s), "t1");
    (void)snprintf(end.framework_id.s, sizeof(end.framework_id.s), "%s", s.framework_id);
    (void)snprintf(end.uuid.s, sizeof(end.uuid.s), "u-end");
    (void)snprintf(end.container_id.s, sizeof(end.container_id.s), "c1");
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&msg, &end);
    msg.latest_state = MU_TASK_FINISHED;
    kit_message(&k, s.agent, &msg);
    assert_int_equal(master_query(k.m, MU_Q_TASKS, NULL, expect_address, &count), 1);
    /* The task has ended, so its history stays when its agent is removed. */
    kit_ack(&k, s.framework, MASTER_ID "-S0", "t1", "u-end");
    struct mu_order order = {.type = MU_ORDER_MARK_GONE};
    (void)snprintf(order.agent_id.s, sizeof(order.agent_id.s), "%s", MASTER_ID "-S0");
    assert_int_equal(kit_order(&k, &order), 0);
    assert_int_equal(master_query(k.m, MU_Q_TASKS, NULL, expect_address, &count), 1);
    assert_int_equal(count, 2);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_of_frameworks_and_offers_contain_their_roles),
        cmocka_unit_test(role_rows_show_allocated_and_offered_resources_separately),
        cmocka_unit_test(tasks_on_the_network_of_their_host_have_its_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
