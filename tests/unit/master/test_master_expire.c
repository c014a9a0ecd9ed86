/* Offers that a framework keeps while other frameworks wait. */
#include "master_kit.h"

static void ten_seconds_if_others_wait(struct master_config *cfg)
{
    cfg->offer_share_ms = 10000;
}

static void unused_offer_is_rescinded_only_if_another_framework_waits(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, ten_seconds_if_others_wait);
    kit_lead(&k);
    kit_register(&k, "host1");
    uint64_t busy = kit_subscribe(&k, "busy");
    struct mu_offer o;
    kit_take_offer(&k, busy, &o);
    kit_accept(&k, busy, &o, (const char *[]){"t1", NULL}, 5000);
    mu_offer_release(&o);
    uint64_t keeper = kit_subscribe(&k, "keeper");
    assert_int_equal(kit_count(&k, keeper, MU_MSG_OFFERS), 1);
    /* The share of `keeper` is smaller, because it has no task. Still, `busy` gets the
     * next offer. */
    kit_forget(&k);
    kit_wait(&k, 11000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_RESCIND), 1);
    kit_take_offer(&k, busy, &o);
    kit_accept(&k, busy, &o, (const char *[]){"t2", NULL}, 3600000);
    mu_offer_release(&o);
    /* `busy` wants nothing more for an hour, so `keeper` may keep the next offer. */
    kit_wait(&k, 11000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_OFFERS), 1);
    kit_forget(&k);
    kit_wait(&k, 35000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_RESCIND), 0);
    kit_destroy(&k);
}

/* The agent has resources for one role only. */
static void offer_that_no_other_framework_can_use_is_not_rescinded(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, ten_seconds_if_others_wait);
    kit_lead(&k);
    (void)kit_register_with(&k, "host1", "cpus(prod):4;mem(prod):4096");
    (void)kit_subscribe(&k, "other");
    struct mu_framework_info info = framework_info("", "keeper");
    info.role = mu_xstrdup("prod");
    uint64_t keeper = kit_subscribe_info(&k, &info);
    mu_framework_info_release(&info);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_OFFERS), 1);
    kit_wait(&k, 35000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_RESCIND), 0);
    kit_destroy(&k);
}

/* The next framework gets one offer, although the first framework had two offers. */
static void unused_offers_of_an_agent_are_rescinded_together(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, ten_seconds_if_others_wait);
    kit_lead(&k);
    uint64_t agent = kit_register(&k, "host1");
    uint64_t keeper = kit_subscribe(&k, "keeper");
    struct mu_offer o;
    kit_take_offer(&k, keeper, &o);
    kit_accept(&k, keeper, &o, (const char *[]){"t1", NULL}, 0);
    mu_offer_release(&o);
    kit_wait(&k, 3000);
    kit_update(&k, agent, MASTER_ID "-0000", "t1", MU_TASK_FINISHED, "u1");
    kit_wait(&k, 3000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_OFFERS), 3);
    kit_forget(&k);
    uint64_t other = kit_subscribe(&k, "other");
    kit_wait(&k, 5000);
    assert_int_equal(kit_count(&k, keeper, MU_MSG_RESCIND), 2);
    assert_int_equal(kit_count(&k, other, MU_MSG_OFFERS), 1);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unused_offer_is_rescinded_only_if_another_framework_waits),
        cmocka_unit_test(offer_that_no_other_framework_can_use_is_not_rescinded),
        cmocka_unit_test(unused_offers_of_an_agent_are_rescinded_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
