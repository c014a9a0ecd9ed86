/* Frameworks with several roles: which offers they get, and how they change their roles.
 */
#include "master_kit.h"

#include "base/check.h"

static void lead(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
}

static void add_all(struct mu_strings *out, const char *const *texts)
{
    for (; *texts != NULL; texts++) {
        mu_strings_add(out, *texts);
    }
}

static const char *const none[] = {NULL};

/* Send SUBSCRIBE or UPDATE_FRAMEWORK with these roles. */
static void send_info(struct kit *k,
                      uint64_t link,
                      uint32_t type,
                      const char *id,
                      const char *const *roles,
                      const char *const *suppressed)
{
    struct mu_framework_info info = framework_info(id, "fw");
    info.capabilities |= MU_CAP_MULTI_ROLE;
    add_all(&info.roles, roles);
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    mu_msg_set_framework(&msg, &info);
    add_all(&msg.roles, suppressed);
    mu_framework_info_release(&info);
    kit_message(k, link, &msg);
}

static uint64_t
subscribe(struct kit *k, const char *const *roles, const char *const *suppressed)
{
    uint64_t link = kit_link(k);
    send_info(k, link, MU_MSG_SUBSCRIBE, "", roles, suppressed);
    return link;
}

static void send_roles(struct kit *k, uint64_t link, uint32_t type, const char *role)
{
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    mu_strings_add(&msg.roles, role);
    kit_message(k, link, &msg);
}

static void decline_all(struct kit *k, uint64_t link, uint64_t refuse_ms)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_DECLINE);
    msg.refuse_ms = refuse_ms;
    const struct mu_msg *offers = kit_expect(k, link, MU_MSG_OFFERS);
    for (size_t i = 0; i < offers->offer_count; i++) {
        mu_msg_add_offer_id(&msg, &offers->offers[i].id);
    }
    kit_forget(k);
    kit_message(k, link, &msg);
}

static const char *offered_role(const struct kit *k, uint64_t link)
{
    return kit_expect(k, link, MU_MSG_OFFERS)->offers[0].role;
}

static void each_offer_is_for_one_role(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t link = subscribe(&k, (const char *const[]){"a", "b/c", NULL}, none);
    kit_register(&k, "host1");
    assert_string_equal(offered_role(&k, link), "a");
    kit_forget(&k);
    kit_register(&k, "host2");
    assert_string_equal(offered_role(&k, link), "b/c");
    /* A refusal applies only for the role of the offer. */
    decline_all(&k, link, 3600000);
    assert_string_equal(offered_role(&k, link), "a");
    decline_all(&k, link, 3600000);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    kit_destroy(&k);
}

static void offer_to_a_framework_without_multi_role_contains_no_role(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t link = kit_subscribe(&k, "fw");
    kit_register(&k, "host1");
    assert_null(offered_role(&k, link));
    kit_destroy(&k);
}

static void no_roles_means_no_offers(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t link = subscribe(&k, none, none);
    kit_register(&k, "host1");
    assert_int_equal(kit_count(&k, link, MU_MSG_SUBSCRIBED), 1);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    kit_destroy(&k);
}

static void suppressed_roles_get_nothing_until_they_are_revived(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    static const char *const roles[] = {"a", "b", NULL};
    uint64_t link = subscribe(&k, roles, roles);
    kit_register(&k, "host1");
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    /* If the framework does not have the role, the call is dropped. */
    send_roles(&k, link, MU_MSG_REVIVE, "c");
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    send_roles(&k, link, MU_MSG_REVIVE, "b");
    assert_string_equal(offered_role(&k, link), "b");
    send_roles(&k, link, MU_MSG_SUPPRESS, "b");
    decline_all(&k, link, 0);
    kit_wait(&k, 5000);
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    kit_simple(&k, link, MU_MSG_REVIVE); /* all roles */
    assert_string_equal(offered_role(&k, link), "a");
    kit_destroy(&k);
}

/* The master drops a REVIVE that lists more than 1000 roles. Each entry costs the master
 * time, and no framework has more than 1000 roles. */
static void revive_with_more_than_1000_roles_is_dropped(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    static const char *const roles[] = {"a", NULL};
    uint64_t link = subscribe(&k, roles, roles);
    kit_register(&k, "host1");
    for (int count = 1001; count >= 1000; count--) {
        struct mu_msg msg;
        mu_msg_init(&msg, MU_MSG_REVIVE);
        for (int i = 0; i < count; i++) {
            mu_strings_add(&msg.roles, "a");
        }
        kit_message(&k, link, &msg);
        assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), count == 1000);
    }
    kit_destroy(&k);
}

static void offers_are_rescinded_when_the_framework_leaves_their_role(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t link = subscribe(&k, (const char *const[]){"a", "b", NULL}, none);
    kit_register(&k, "host1");
    kit_register(&k, "host2");
    struct mu_offer o;
    kit_take_offer(&k, link, &o);
    assert_string_equal(o.role, "b");
    kit_forget(&k);
    send_info(&k, link, MU_MSG_UPDATE_FRAMEWORK, o.framework_id.s,
              (const char *const[]){"a", "c", NULL}, none);
    const struct mu_msg *rescind = kit_expect(&k, link, MU_MSG_RESCIND);
    assert_int_equal(rescind->offer_id_count, 1);
    assert_string_equal(rescind->offer_ids[0].s, o.id.s);
    assert_string_equal(offered_role(&k, link), "c");
    kit_forget(&k);
    /* The new list of suppressed roles replaces the old list. */
    send_info(&k, link, MU_MSG_UPDATE_FRAMEWORK, o.framework_id.s,
              (const char *const[]){"a", "c", NULL}, (const char *const[]){"c", NULL});
    assert_int_equal(kit_count(&k, link, MU_MSG_RESCIND), 0);
    assert_int_equal((int)kit_metric(&k, "master/outstanding_offers"), 2);
    mu_offer_release(&o);
    kit_destroy(&k);
}

static void invalid_roles_are_refused_and_change_nothing(void **state)
{
    (void)state;
    static const struct {
        const char *roles[4], *suppressed[2], *text;
    } cases[] = {
        {{"a", "b", "a"}, {NULL}, "contains the role 'a' twice"},
        {{"a", "b//c"}, {NULL}, "has an empty component"},
        {{"a", "-b"}, {NULL}, "starts with '-'"},
        {{"a"}, {"b"}, "The suppressed role 'b' is not a role of the framework"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct kit k;
        lead(&k);
        uint64_t link = subscribe(&k, cases[i].roles, cases[i].suppressed);
        assert_non_null(strstr(kit_expect(&k, link, MU_MSG_ERROR)->text, cases[i].text));
        assert_true(kit_closed(&k, link));
        /* An update with the same mistake leaves the framework as it was. */
        link = subscribe(&k, (const char *const[]){"x", NULL}, none);
        char id[MU_ID_MAX];
        (void)snprintf(id, sizeof(id), "%s",
                       kit_expect(&k, link, MU_MSG_SUBSCRIBED)->framework_id.s);
        send_info(&k, link, MU_MSG_UPDATE_FRAMEWORK, id, cases[i].roles,
                  cases[i].suppressed);
        assert_false(kit_closed(&k, link));
        kit_register(&k, "host1");
        assert_string_equal(offered_role(&k, link), "x");
        kit_destroy(&k);
    }
}

static void role_or_roles_field_must_match_the_multi_role_capability(void **state)
{
    (void)state;
    for (int has_capability = 0; has_capability < 2; has_capability++) {
        struct kit k;
        lead(&k);
        struct mu_framework_info info = framework_info("", "fw");
        if (has_capability == 1) {
            info.capabilities |= MU_CAP_MULTI_ROLE;
            info.role = mu_xstrdup("a");
        } else {
            mu_strings_add(&info.roles, "a");
        }
        uint64_t link = kit_subscribe_info(&k, &info);
        mu_framework_info_release(&info);
        assert_non_null(
            strstr(kit_expect(&k, link, MU_MSG_ERROR)->text, "MULTI_ROLE capable"));
        kit_destroy(&k);
    }
}

/* ---- which agents a framework wants ---- */

static void register_in(struct kit *k, const char *host, const char *rack)
{
    struct mu_agent_info info;
    agent_info(&info, "", host);
    mu_pairs_add(&info.attributes, "rack", rack);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REGISTER);
    mu_msg_set_agent(&msg, &info);
    mu_agent_info_release(&info);
    kit_message(k, kit_link(k), &msg);
}

static void send_constraint(
    struct kit *k, uint64_t link, uint32_t type, const char *id, const char *rack)
{
    struct mu_framework_info info = framework_info(id, "fw");
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    mu_msg_set_framework(&msg, &info);
    mu_framework_info_release(&info);
    msg.constraints = offer_constraints_create();
    offer_constraints_add_group(msg.constraints, "*");
    const struct offer_condition c = {.subject = OFFER_ATTRIBUTE,
                                      .test = OFFER_EQUALS,
                                      .attribute = "rack",
                                      .value = rack};
    assert_int_equal(offer_constraints_add(msg.constraints, &c, NULL), 0);
    kit_message(k, link, &msg);
}

static void only_agents_that_fulfil_the_constraints_are_offered(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t link = kit_link(&k);
    send_constraint(&k, link, MU_MSG_SUBSCRIBE, "", "r2");
    register_in(&k, "host1", "r1");
    assert_int_equal(kit_count(&k, link, MU_MSG_OFFERS), 0);
    register_in(&k, "host2", "r2");
    struct mu_offer o;
    kit_take_offer(&k, link, &o);
    assert_string_equal(o.hostname, "host2");
    /* New constraints apply at once, also to agents that were already free. */
    kit_forget(&k);
    send_constraint(&k, link, MU_MSG_UPDATE_FRAMEWORK, o.framework_id.s, "r1");
    mu_offer_release(&o);
    kit_take_offer(&k, link, &o);
    assert_string_equal(o.hostname, "host1");
    mu_offer_release(&o);
    kit_destroy(&k);
}

static void agents_with_gpus_are_offered_only_to_gpu_capable_frameworks(void **state)
{
    (void)state;
    struct kit k;
    lead(&k);
    uint64_t plain = kit_subscribe(&k, "plain");
    kit_register_with(&k, "host1", "cpus:4;mem:4096;gpus:2");
    assert_int_equal(kit_count(&k, plain, MU_MSG_OFFERS), 0);
    struct mu_framework_info info = framework_info("", "ml");
    info.capabilities |= MU_CAP_GPU_RESOURCES;
    uint64_t ml = kit_subscribe_info(&k, &info);
    mu_framework_info_release(&info);
    assert_int_equal(kit_count(&k, ml, MU_MSG_OFFERS), 1);
    kit_destroy(&k);
}

/* ---- weights ---- */

static void give_weight(struct master_config *cfg)
{
    cfg->weights = "a=3";
}

static void role_with_more_weight_gets_more(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, give_weight);
    kit_lead(&k);
    uint64_t a = subscribe(&k, (const char *const[]){"a", NULL}, none);
    uint64_t b = subscribe(&k, (const char *const[]){"b", NULL}, none);
    for (int i = 0; i < 8; i++) {
        char host[16];
        (void)snprintf(host, sizeof(host), "host%d", i);
        kit_register(&k, host);
    }
    assert_int_equal(kit_count(&k, a, MU_MSG_OFFERS), 6);
    assert_int_equal(kit_count(&k, b, MU_MSG_OFFERS), 2);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_offer_is_for_one_role),
        cmocka_unit_test(offer_to_a_framework_without_multi_role_contains_no_role),
        cmocka_unit_test(no_roles_means_no_offers),
        cmocka_unit_test(suppressed_roles_get_nothing_until_they_are_revived),
        cmocka_unit_test(revive_with_more_than_1000_roles_is_dropped),
        cmocka_unit_test(offers_are_rescinded_when_the_framework_leaves_their_role),
        cmocka_unit_test(invalid_roles_are_refused_and_change_nothing),
        cmocka_unit_test(only_agents_that_fulfil_the_constraints_are_offered),
        cmocka_unit_test(agents_with_gpus_are_offered_only_to_gpu_capable_frameworks),
        cmocka_unit_test(role_with_more_weight_gets_more),
        cmocka_unit_test(role_or_roles_field_must_match_the_multi_role_capability),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
