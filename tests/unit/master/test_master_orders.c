/* Orders, which are the changes that operators request: weights, quotas, and the
 * reservations and volumes of agents. */
#include "master_kit.h"

#include <errno.h>

#include <muster/access.h>

#include "base/alloc.h"

#define S0 MASTER_ID "-S0"
#define MINE "web dynamic=web,ops"

static void set_id(char *dst, size_t size, const char *text)
{
    (void)snprintf(dst, size, "%s", text);
}

static struct mu_order weight_order(const char *role, uint64_t milli)
{
    struct mu_order o = {.type = MU_ORDER_SET_WEIGHTS};
    role_weights_set(&o.weights, role, milli);
    return o;
}

static void add_quota(struct mu_order *o, const char *role, int64_t cpus, int64_t limit)
{
    struct quota_item *item = role_quota_item(role_quotas_add(&o->quotas, role), "cpus");
    item->guarantee_milli = cpus;
    item->limit_milli = limit;
}

static struct mu_order
quota_order(uint32_t type, const char *role, int64_t cpus, int64_t limit)
{
    struct mu_order o = {.type = type};
    add_quota(&o, role, cpus, limit);
    return o;
}

static const char *last_text(const struct kit *k)
{
    return k->answers.v[k->answers.count - 1].text;
}

struct role_view {
    uint64_t weight_milli;
    bool has_quota;
    int64_t guarantee, limit; /* of CPUs */
};

static void on_role(void *arg, const void *data)
{
    struct role_view *v = arg;
    const struct mu_role_row *row = data;
    v->weight_milli = row->weight_milli;
    v->has_quota = row->guarantee != NULL;
    v->guarantee = v->has_quota ? mu_resources_scalar(row->guarantee, "cpus") : 0;
    v->limit = v->has_quota ? mu_resources_scalar(row->limit, "cpus") : 0;
}

static struct role_view role(const struct kit *k, const char *name)
{
    struct role_view v = {0};
    (void)master_query(k->m, MU_Q_ROLES, name, on_role, &v);
    return v;
}

/* ---- weights ---- */

static void weigh_prod(struct master_config *cfg)
{
    cfg->weights = "prod=2,test=0.5";
}

static void begin(struct kit *k, void (*change)(struct master_config *cfg))
{
    kit_create(k, change);
    kit_lead(k);
}

static void weights_of_operators_replace_those_of_the_flag(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, weigh_prod);
    assert_int_equal(role(&k, "prod").weight_milli, 2000);
    struct mu_order o = weight_order("prod", 3000);
    assert_int_equal(kit_order(&k, &o), 0);
    assert_int_equal(role(&k, "prod").weight_milli, 3000);
    assert_int_equal(role(&k, "test").weight_milli, 500);
    /* The next leader reads the record, and ignores the weights of its configuration. */
    kit_lost(&k);
    kit_elect(&k, 2);
    struct master_record r = {.kind = MASTER_RECORD_WEIGHTS};
    role_weights_set(&r.settings.weights, "prod", 3000);
    kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    master_record_release(&r);
    kit_recovered(&k, 0);
    assert_int_equal(role(&k, "prod").weight_milli, 3000);
    assert_int_equal(master_get_settings(k.m)->weights.count, 1);
    kit_destroy(&k);
}

static void wrong_weights_change_nothing(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    struct mu_order o = weight_order("prod", 3000);
    role_weights_set(&o.weights, "a//b", 1000);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    o = weight_order("prod", 0);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_int_equal(master_get_settings(k.m)->weights.count, 0);
    assert_int_equal(k.commit_count, 0);
    kit_destroy(&k);
}

static void an_order_that_is_too_large_for_the_registry_is_invalid(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    k.hold_commits = true;
    struct mu_order o = weight_order("a", 2000);
    assert_int_equal(kit_order(&k, &o), KIT_NO_ANSWER);
    kit_commit(&k, -E2BIG);
    assert_int_equal(kit_answer_of(&k, 1), MU_E_INVALID);
    kit_destroy(&k);
}

static void orders_are_committed_one_at_a_time(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    k.hold_commits = true;
    struct mu_order o = weight_order("a", 2000);
    assert_int_equal(kit_order(&k, &o), KIT_NO_ANSWER);
    o = weight_order("b", 3000);
    assert_int_equal(kit_order(&k, &o), KIT_NO_ANSWER);
    assert_int_equal(k.commits.count, 1);
    /* The disk is full. The second order does not contain the change of the first. */
    kit_commit(&k, -28);
    assert_int_equal(kit_answer_of(&k, 1), MU_E_UNAVAILABLE);
    assert_int_equal(kit_answer_of(&k, 2), KIT_NO_ANSWER);
    kit_commit(&k, 0);
    assert_int_equal(kit_answer_of(&k, 2), 0);
    assert_int_equal(master_get_settings(k.m)->weights.count, 1);
    assert_string_equal(master_get_settings(k.m)->weights.v[0].role, "b");
    /* Orders that still wait when the leadership ends are dropped. */
    o = weight_order("c", 3000);
    (void)kit_order(&k, &o);
    o = weight_order("d", 3000);
    assert_int_equal(kit_order(&k, &o), KIT_NO_ANSWER);
    kit_destroy(&k);
}

/* ---- quotas ---- */

static void quota_is_set_replaced_and_removed(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    (void)kit_register(&k, "host1"); /* 4 CPUs */
    struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "prod", 1000, 2000);
    assert_int_equal(kit_order(&k, &o), 0);
    struct role_view v = role(&k, "prod");
    assert_true(v.has_quota && v.guarantee == 1000 && v.limit == 2000);
#define METRIC "allocator/mesos/quota/roles/prod/resources/cpus/"
    assert_int_equal((int)kit_metric(&k, METRIC "guarantee"), 1);
    assert_int_equal((int)kit_metric(&k, METRIC "limit"), 2);
    assert_int_equal((int)kit_metric(&k, METRIC "offered_or_allocated"), 0);
    o = quota_order(MU_ORDER_ADD_QUOTA, "prod", 1000, INT64_MAX);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_string_equal(last_text(&k), "Failed to validate set quota request: Cannot set "
                                       "quota for role 'prod' which already has quota");
    o = (struct mu_order){.type = MU_ORDER_UPDATE_QUOTAS};
    (void)role_quotas_add(&o.quotas, "prod");
    assert_int_equal(kit_order(&k, &o), 0);
    assert_false(role(&k, "prod").has_quota);
    /* ADD_QUOTA (Mesos' older call SET_QUOTA) also sets the limit to the guarantee. */
    o = quota_order(MU_ORDER_ADD_QUOTA, "prod", 1000, INT64_MAX);
    assert_int_equal(kit_order(&k, &o), 0);
    assert_int_equal(role(&k, "prod").limit, 1000);
    o = quota_order(MU_ORDER_REMOVE_QUOTA, "prod", 0, 0);
    assert_int_equal(kit_order(&k, &o), 0);
    o = quota_order(MU_ORDER_REMOVE_QUOTA, "prod", 0, 0);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_int_equal(master_get_settings(k.m)->quotas.count, 0);
    kit_destroy(&k);
}

static void quota_is_accepted_when_agents_report_huge_resources(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    (void)kit_register_with(&k, "host1", "cpus:9000000000000000;mem:1000");
    (void)kit_register_with(&k, "host2", "cpus:9000000000000000;mem:1000");
    struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "a", 5000, INT64_MAX);
    assert_int_equal(kit_order(&k, &o), 0);
    kit_destroy(&k);
}

static void all_quotas_of_an_order_change_or_none(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    (void)kit_register(&k, "host1");
    static const struct {
        const char *role;
        int64_t guarantee, limit;
        const char *text;
    } wrong[] = {
        {"a/b", 0, 1000, "Only top-level roles"},
        {"a b", 0, 1000, "Invalid 'QuotaConfig.role'"},
        {"b", -1000, 1000,
         "Invalid guarantee configuration {'cpus': -1}: Negative values"},
        {"b", 0, -500, "Invalid limit configuration {'cpus': -0.5}: Negative values"},
        {"b", 3000, 2000,
         "{ cpus: 3 } is not contained within the 'QuotaConfig.limits' "
         "{ cpus: 2 }"},
        {"b", 3500, INT64_MAX, "guarantees 'cpus:4.5' exceed cluster capacity 'cpus:4'"},
        {"b", INT64_MAX, INT64_MAX, "exceed cluster capacity"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(wrong); i++) {
        struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "good", 1000, INT64_MAX);
        add_quota(&o, wrong[i].role, wrong[i].guarantee, wrong[i].limit);
        assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
        if (strstr(last_text(&k), wrong[i].text) == NULL) {
            fail_msg("%zu: %s", i, last_text(&k));
        }
        assert_int_equal(master_get_settings(k.m)->quotas.count, 0);
    }
    struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "b", 100000, INT64_MAX);
    o.force = true;
    assert_int_equal(kit_order(&k, &o), 0);
    kit_destroy(&k);
}

/* The views of roles show quotas as resources. So a quota must use valid resource names,
 * even with `force`. */
static void quota_with_an_invalid_resource_name_is_refused(void **state)
{
    (void)state;
    static const char *const names[] = {"", "two words", "cpus;mem"};
    struct kit k;
    begin(&k, NULL);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        struct mu_order o = {.type = MU_ORDER_UPDATE_QUOTAS, .force = true};
        role_quota_item(role_quotas_add(&o.quotas, "prod"), names[i])->guarantee_milli =
            1000;
        assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
        assert_non_null(strstr(last_text(&k), "Invalid QuotaConfig: resource name"));
        assert_false(role(&k, "prod").has_quota);
    }
    kit_destroy(&k);
}

static void quota_limit_below_the_current_usage_needs_force(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    (void)kit_running_task(&k); /* 1 CPU in the role "*" */
    struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "*", 0, 500);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_non_null(strstr(last_text(&k), "already consumes 'cpus:1'"));
    o = quota_order(MU_ORDER_ADD_QUOTA, "*", 500, 0);
    assert_int_equal(kit_order(&k, &o), MU_E_CONFLICT);
    o = quota_order(MU_ORDER_UPDATE_QUOTAS, "*", 0, 500);
    o.force = true;
    assert_int_equal(kit_order(&k, &o), 0);
    assert_int_equal(kit_task_state(&k, "t1", NULL), MU_TASK_RUNNING);
    kit_destroy(&k);
}

static void new_quota_rescinds_offers(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    (void)kit_register(&k, "host1");
    uint64_t link = kit_subscribe(&k, "fw");
    struct mu_offer before, after;
    kit_take_offer(&k, link, &before);
    assert_int_equal(mu_resources_scalar(&before.resources, "cpus"), 4000);
    struct mu_order o = quota_order(MU_ORDER_UPDATE_QUOTAS, "prod", 3000, INT64_MAX);
    assert_int_equal(kit_order(&k, &o), 0);
    assert_int_equal(kit_count(&k, link, MU_MSG_RESCIND), 1);
    kit_wait(&k, 2000);
    kit_take_offer(&k, link, &after);
    assert_int_equal(mu_resources_scalar(&after.resources, "cpus"), 1000);
    mu_offer_release(&before);
    mu_offer_release(&after);
    kit_destroy(&k);
}

static void with_quotas_a_new_leader_makes_no_offers_until_agents_are_back(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_elect(&k, 1);
    kit_entry(&k, S0, MASTER_AGENT_ADMITTED);
    kit_entry(&k, MASTER_ID "-S1", MASTER_AGENT_ADMITTED);
    struct master_record r = {.kind = MASTER_RECORD_QUOTAS};
    role_quota_item(role_quotas_add(&r.settings.quotas, "prod"), "cpus")->limit_milli =
        1000;
    kit_step(&k, &(struct master_event){.type = MASTER_EV_ENTRY, .record = &r});
    master_record_release(&r);
    kit_recovered(&k, 0);
    uint64_t link = kit_subscribe(&k, "fw");
    (void)kit_reregister(&k, S0, "host1");
    kit_wait(&k, 5000);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    (void)kit_reregister(&k, MASTER_ID "-S1", "host2");
    kit_wait(&k, 5000);
    assert_true(kit_count(&k, link, MU_MSG_OFFERS) > 0);
    kit_destroy(&k);
}

/* ---- reservations ---- */

static uint64_t join(struct kit *k)
{
    struct mu_agent_info info;
    struct mu_msg msg;
    agent_info(&info, "", "host1");
    info.abilities = MU_CAN_RESERVE;
    mu_msg_init(&msg, MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    uint64_t link = kit_link(k);
    kit_message(k, link, &msg);
    return link;
}

static struct mu_order reserve(uint32_t type, const char *principal, int64_t cpus)
{
    struct mu_order o = {.type = MU_ORDER_OPERATION, .principal = mu_xstrdup(principal)};
    set_id(o.agent_id.s, sizeof(o.agent_id.s), S0);
    o.operation.type = type;
    assert_int_equal(
        mu_resources_add_scalar(&o.operation.resources, "cpus", MINE, cpus, NULL), 0);
    return o;
}

static void operators_reserve_free_resources(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    uint64_t agent = join(&k);
    uint64_t link = kit_subscribe(&k, "fw"); /* gets the whole agent as an offer */
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 1);
    struct mu_order o = reserve(MU_OPERATION_RESERVE, "ops", 3000);
    assert_int_equal(kit_order(&k, &o), 0);
    assert_int_equal(kit_count(&k, link, MU_MSG_RESCIND), 1);
    const struct mu_msg *apply = kit_expect(&k, agent, MU_MSG_APPLY);
    assert_int_equal(apply->operations[0].type, MU_OPERATION_RESERVE);
    assert_string_equal(apply->framework_id.s, "");
    /* Only 1 CPU is left without a reservation. */
    o = reserve(MU_OPERATION_RESERVE, "ops", 3000);
    assert_int_equal(kit_order(&k, &o), MU_E_CONFLICT);
    assert_non_null(strstr(last_text(&k), " does not contain cpus:3"));
    o = reserve(MU_OPERATION_UNRESERVE, "ops", 3000);
    assert_int_equal(kit_order(&k, &o), 0);
    o = reserve(MU_OPERATION_UNRESERVE, "ops", 3000);
    assert_int_equal(kit_order(&k, &o), MU_E_CONFLICT);
    kit_destroy(&k);
}

static bool
only_ops(void *arg, const char *principal, uint32_t action, const char *object)
{
    (void)arg;
    (void)action;
    (void)object;
    return principal != NULL && strcmp(principal, "ops") == 0;
}

static void ask_for_permission(struct master_config *cfg)
{
    cfg->may = only_ops;
}

static void orders_need_permission(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, ask_for_permission);
    (void)join(&k);
    struct mu_order o = reserve(MU_OPERATION_RESERVE, "guest", 1000);
    assert_int_equal(kit_order(&k, &o), -EACCES);
    o = reserve(MU_OPERATION_RESERVE, "ops", 1000);
    assert_int_equal(kit_order(&k, &o), 0);
    o = weight_order("prod", 2000);
    assert_int_equal(kit_order(&k, &o), -EACCES);
    o = quota_order(MU_ORDER_UPDATE_QUOTAS, "prod", 0, 1000);
    assert_int_equal(kit_order(&k, &o), -EACCES);
    o = (struct mu_order){.type = MU_ORDER_MARK_GONE};
    set_id(o.agent_id.s, sizeof(o.agent_id.s), S0);
    assert_int_equal(kit_order(&k, &o), -EACCES);
    kit_destroy(&k);
}

static void reservation_needs_a_leader_and_a_known_agent(void **state)
{
    (void)state;
    struct kit k;
    begin(&k, NULL);
    struct mu_order o = reserve(MU_OPERATION_RESERVE, "ops", 1000);
    assert_int_equal(kit_order(&k, &o), MU_E_INVALID);
    assert_string_equal(last_text(&k), "No agent found with specified ID");
    kit_lost(&k);
    o = reserve(MU_OPERATION_RESERVE, "ops", 1000);
    assert_int_equal(kit_order(&k, &o), MU_E_UNAVAILABLE);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(weights_of_operators_replace_those_of_the_flag),
        cmocka_unit_test(wrong_weights_change_nothing),
        cmocka_unit_test(an_order_that_is_too_large_for_the_registry_is_invalid),
        cmocka_unit_test(orders_are_committed_one_at_a_time),
        cmocka_unit_test(quota_is_set_replaced_and_removed),
        cmocka_unit_test(all_quotas_of_an_order_change_or_none),
        cmocka_unit_test(quota_is_accepted_when_agents_report_huge_resources),
        cmocka_unit_test(quota_with_an_invalid_resource_name_is_refused),
        cmocka_unit_test(quota_limit_below_the_current_usage_needs_force),
        cmocka_unit_test(new_quota_rescinds_offers),
        cmocka_unit_test(with_quotas_a_new_leader_makes_no_offers_until_agents_are_back),
        cmocka_unit_test(operators_reserve_free_resources),
        cmocka_unit_test(orders_need_permission),
        cmocka_unit_test(reservation_needs_a_leader_and_a_known_agent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
