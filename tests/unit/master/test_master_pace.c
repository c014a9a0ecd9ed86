/* The app scheduler of this process gets the offers of a large cluster one message after
 * another. */
#include "master_kit.h"

#include "master/machine/structs.h"

#define AGENTS 200
#define MESSAGE 64 /* offers */
#define STALL_MS 1000

static uint64_t subscribe_own(struct kit *k)
{
    struct mu_framework_info info = framework_info("", "own");
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&msg, &info);
    const struct master_event ev = {
        .type = MASTER_EV_MESSAGE, .link = kit_link(k), .msg = &msg, .is_own = true};
    kit_step(k, &ev);
    mu_msg_release(&msg);
    mu_framework_info_release(&info);
    return ev.link;
}

/* Returns the link of the app scheduler. */
static uint64_t open_cluster(struct kit *k)
{
    kit_create(k, NULL);
    kit_lead(k);
    for (int i = 0; i < AGENTS; i++) {
        char host[16];
        (void)snprintf(host, sizeof(host), "host%d", i);
        kit_register(k, host);
    }
    return subscribe_own(k);
}

static size_t offers_to(const struct kit *k, uint64_t link)
{
    size_t count = 0;
    for (size_t n = 0; n < kit_count(k, link, MU_MSG_OFFERS); n++) {
        count += kit_find(k, link, MU_MSG_OFFERS, n)->offer_count;
    }
    return count;
}

/* Decline all offers of the n-th message. */
static void decline(struct kit *k, uint64_t link, size_t n)
{
    const struct mu_msg *offers = kit_find(k, link, MU_MSG_OFFERS, n);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_DECLINE);
    msg.refuse_ms = 3600000;
    for (size_t i = 0; i < offers->offer_count; i++) {
        mu_msg_add_offer_id(&msg, &offers->offers[i].id);
    }
    kit_message(k, link, &msg);
}

static void next_offers_come_when_the_scheduler_has_answered(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    for (size_t n = 0; n < AGENTS / MESSAGE; n++) {
        assert_int_equal(offers_to(&k, own), (n + 1) * MESSAGE);
        decline(&k, own, n);
    }
    assert_int_equal(offers_to(&k, own), AGENTS);
    kit_destroy(&k);
}

static void
other_framework_gets_only_an_equal_share_while_the_scheduler_is_busy(void **state)
{
    (void)state;
    struct kit k;
    (void)open_cluster(&k);
    uint64_t other = kit_subscribe(&k, "other");
    /* The other framework gets offers only until both have the same share. */
    assert_int_equal(offers_to(&k, other), MESSAGE);
    kit_destroy(&k);
}

static void other_framework_gets_the_free_agents_if_the_scheduler_suppresses(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    uint64_t other = kit_subscribe(&k, "other");
    kit_simple(&k, own, MU_MSG_SUPPRESS);
    assert_int_equal(offers_to(&k, other), AGENTS - MESSAGE);
    kit_destroy(&k);
}

static void other_framework_gets_all_agents_if_the_scheduler_disconnects(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    uint64_t other = kit_subscribe(&k, "other");
    kit_close(&k, own);
    assert_int_equal(offers_to(&k, other), AGENTS);
    kit_destroy(&k);
}

/* The scheduler cannot answer while the registry does not store its launches. */
static void
other_framework_gets_the_free_agents_if_the_scheduler_does_not_answer(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    uint64_t other = kit_subscribe(&k, "other");
    kit_wait(&k, STALL_MS - 1);
    assert_int_equal(offers_to(&k, other), MESSAGE);
    kit_wait(&k, 1);
    assert_int_equal(offers_to(&k, other), AGENTS - MESSAGE);
    assert_int_equal(offers_to(&k, own), MESSAGE);
    assert_true(kit_logged(&k, "other frameworks no longer wait"));
    assert_false(kit_logged(&k, "debug: other frameworks no longer wait"));
    kit_destroy(&k);
}

static void silent_scheduler_gets_the_other_agents_when_it_answers(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    for (size_t n = 0; n < AGENTS / MESSAGE; n++) {
        kit_wait(&k, STALL_MS);
        assert_int_equal(offers_to(&k, own), (n + 1) * MESSAGE);
        decline(&k, own, n);
    }
    assert_int_equal(offers_to(&k, own), AGENTS);
    /* No other framework exists. */
    assert_true(kit_logged(&k, "debug: other frameworks no longer wait"));
    kit_destroy(&k);
}

static void agents_that_were_not_offered_come_first_the_next_time(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    decline(&k, own, 0);
    kit_simple(&k, own, MU_MSG_SUPPRESS);
    decline(&k, own, 1);
    kit_forget(&k);
    kit_simple(&k, own, MU_MSG_REVIVE);
    assert_string_equal(kit_expect(&k, own, MU_MSG_OFFERS)->offers[0].hostname,
                        "host128");
    kit_destroy(&k);
}

static size_t count_unchecked(const struct kit *k)
{
    size_t count = 0;
    mu_list_foreach (node, &k->m->leadership->allocator.touched) {
        count++;
    }
    return count;
}

static void agents_are_not_checked_while_no_framework_can_take_them(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    /* One more agent was checked, and waits for the scheduler. */
    assert_int_equal(count_unchecked(&k), AGENTS - MESSAGE - 1);
    kit_simple(&k, own, MU_MSG_SUPPRESS);
    assert_int_equal(count_unchecked(&k), AGENTS - MESSAGE - 1);
    kit_destroy(&k);
}

static void many_agents_are_offered_in_several_steps(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    kit_close(&k, own);
    k.m->cfg.own_offers_at_once = AGENTS / 4;
    uint64_t other = kit_subscribe(&k, "other");
    assert_true(offers_to(&k, other) < AGENTS);
    kit_wait(&k, 1);
    assert_int_equal(offers_to(&k, other), AGENTS);
    kit_destroy(&k);
}

static void one_instance_gets_few_offers_at_first(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    kit_simple(&k, own, MU_MSG_SUPPRESS);
    decline(&k, own, 0);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REVIVE);
    msg.latest_state = 1;
    kit_message(&k, own, &msg);
    assert_int_equal(offers_to(&k, own), MESSAGE + 8);
    decline(&k, own, 1);
    assert_int_equal(offers_to(&k, own), MESSAGE + 8 + MESSAGE);
    kit_destroy(&k);
}

static void reconciliation_slows_down_while_the_scheduler_has_offers(void **state)
{
    (void)state;
    struct kit k;
    uint64_t own = open_cluster(&k);
    const struct mu_offer *o = &kit_find(&k, own, MU_MSG_OFFERS, 0)->offers[0];
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_ACCEPT);
    mu_msg_add_offer_id(&msg, &o->id);
    for (int i = 0; i < 50; i++) {
        struct mu_task_info *t = mu_task_info_create();
        (void)snprintf(t->id.s, sizeof(t->id.s), "t%d", i);
        t->framework_id = o->framework_id;
        t->agent_id = o->agent_id;
        t->command = (struct mu_command){.has_value = true, .shell = true};
        mu_text_set(&t->command.value, "true");
        assert_int_equal(mu_resources_parse("cpus:0.01;mem:1", "*", &t->resources, NULL),
                         0);
        mu_msg_add_task(&msg, t);
        mu_task_info_unref(t);
    }
    kit_message(&k, own, &msg);
    kit_simple(&k, own, MU_MSG_RECONCILE);
    /* The answers of one step share a message. */
    assert_int_equal(kit_count(&k, own, MU_MSG_UPDATE), 1);
    assert_int_equal(1 + kit_find(&k, own, MU_MSG_UPDATE, 0)->record_count, 32);
    kit_wait(&k, 10);
    assert_int_equal(kit_count(&k, own, MU_MSG_UPDATE), 2);
    const struct mu_msg *rest = kit_find(&k, own, MU_MSG_UPDATE, 1);
    assert_int_equal(1 + rest->record_count, 50 - 32);
    assert_string_equal(rest->statuses[0].task_id.s, "t32");
    assert_string_equal(rest->records[16].status.task_id.s, "t49");
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(next_offers_come_when_the_scheduler_has_answered),
        cmocka_unit_test(
            other_framework_gets_only_an_equal_share_while_the_scheduler_is_busy),
        cmocka_unit_test(
            other_framework_gets_the_free_agents_if_the_scheduler_suppresses),
        cmocka_unit_test(other_framework_gets_all_agents_if_the_scheduler_disconnects),
        cmocka_unit_test(
            other_framework_gets_the_free_agents_if_the_scheduler_does_not_answer),
        cmocka_unit_test(reconciliation_slows_down_while_the_scheduler_has_offers),
        cmocka_unit_test(silent_scheduler_gets_the_other_agents_when_it_answers),
        cmocka_unit_test(agents_that_were_not_offered_come_first_the_next_time),
        cmocka_unit_test(agents_are_not_checked_while_no_framework_can_take_them),
        cmocka_unit_test(many_agents_are_offered_in_several_steps),
        cmocka_unit_test(one_instance_gets_few_offers_at_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
