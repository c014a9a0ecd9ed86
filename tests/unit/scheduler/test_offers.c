/* Apps start at once if they fit on an agent. The scheduler does not ask the master for
 * offers that no app needs. */
#include "world.h"

#define ONE_AGENT(w)                                                                     \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w));                                                                    \
    (w).agents[1].is_known = false

static struct mu_app *make_big(const char *id, int64_t cpus)
{
    struct mu_app *a = make_app(id, 1);
    a->cpus_milli = cpus * 1000;
    return a;
}

static void step_offers(struct world *w, size_t count)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_OFFERS);
    for (size_t i = 0; i < count; i++) {
        struct mu_offer o = {.agent_id = {"far"}};
        snprintf(o.id.s, sizeof(o.id.s), "far%zu", i);
        assert_int_equal(mu_resources_parse("mem:1", "*", &o.resources, NULL), 0);
        mu_msg_add_offer(&m, &o);
        mu_offer_release(&o);
    }
    world_step(w, &(struct scheduler_event){.type = SCHED_EV_MESSAGE, .msg = &m});
    mu_msg_release(&m);
}

static void app_that_comes_while_a_launch_is_stored_starts_at_once(void **state)
{
    ONE_AGENT(w);
    w.hold_commits = true;
    world_put(&w, make_app("/a", 1));
    world_commit_one(&w, 0);
    world_run(&w);
    world_put(&w, make_app("/b", 1)); /* /a keeps the offer of the only agent */
    uint64_t before_ms = w.now.mono_ms;
    w.hold_commits = false;
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").running, 1);
    assert_int_equal(view_app(&w, "/b").running, 1);
    assert_int_equal(w.now.mono_ms, before_ms);
    world_settle(&w);
    assert_true(w.suppressed);
    world_close(&w);
}

static void rest_of_an_offer_is_refused_when_nothing_waits_for_it(void **state)
{
    ONE_AGENT(w);
    size_t offers = w.next_offer;
    world_put(&w, make_app("/a", 1));
    world_run(&w);
    assert_int_equal(w.last_refuse_ms, 120000);
    assert_int_equal(w.next_offer, offers + 1);
    world_close(&w);
}

static void resources_of_an_ended_task_are_used_at_once_by_a_waiting_app(void **state)
{
    ONE_AGENT(w);
    world_put(&w, make_big("/a", 5));
    world_run(&w);
    world_put(&w, make_big("/b", 5));
    world_run(&w);
    assert_int_equal(view_app(&w, "/b").running, 0);
    uint64_t before_ms = w.now.mono_ms;
    size_t revives = w.revives;
    world_ids(&w, MU_CMD_APP_DELETE, "/a", true, false);
    world_run(&w);
    assert_int_equal(view_app(&w, "/b").running, 1);
    assert_int_equal(w.now.mono_ms, before_ms);
    /* The master offers free resources without being asked. */
    assert_int_equal(w.revives, revives);
    world_close(&w);
}

static void instance_that_waits_for_its_delay_starts_when_it_is_over(void **state)
{
    ONE_AGENT(w);
    w.run_state = 'f';
    world_put(&w, make_app("/a", 1));
    world_run(&w);
    w.run_state = 0;
    assert_int_equal(view_queue(&w, "/a").delay_left_ms, 1000);
    world_advance(&w, 999);
    assert_int_equal(view_app(&w, "/a").running, 0);
    world_advance(&w, 1);
    assert_int_equal(view_app(&w, "/a").running, 1);
    world_close(&w);
}

static void put_grouped(struct world *w, uint32_t instances)
{
    struct mu_app *a = make_app("/a", instances);
    a->cpus_milli = 1000;
    add_constraint(a, "rack", MU_OP_GROUP_BY, NULL);
    world_put(w, a);
    world_settle(w);
}

static void declined_rack_is_used_after_a_start_in_another_rack(void **state)
{
    ONE_AGENT(w);
    struct fake_agent *small = &w.agents[2];
    mu_pairs_add(&w.agents[0].attributes, "rack", "r0");
    mu_pairs_add(&small->attributes, "rack", "r1");
    mu_resources_release(&small->total);
    assert_int_equal(
        mu_resources_parse("cpus:2;mem:999;ports:[1-9]", "*", &small->total, NULL), 0);
    small->is_up = small->is_known = true;
    w.agents[0].is_known = false;
    put_grouped(&w, 1);
    w.agents[0].is_known = true;
    put_grouped(&w, 3);
    small->is_known = false;
    /* Two instances are in r0 and one is in r1, so GROUP_BY declines r0. */
    put_grouped(&w, 5);
    assert_int_equal(view_app(&w, "/a").running, 3);
    small->is_known = true;
    /* One more instance fits into r1. After that, the last instance may start in r0. */
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").running, 5);
    world_close(&w);
}

static void instance_keeps_the_attributes_that_its_agent_had(void **state)
{
    ONE_AGENT(w);
    const char *const racks[] = {"r0", "r1", "r1", "r0"};
    const uint32_t running[] = {1, 2, 2, 2};
    for (uint32_t i = 0; i < 4; i++) {
        mu_pairs_set(&w.agents[0].attributes, "rack", racks[i]);
        struct mu_app *a = make_app("/a", i + 1);
        add_constraint(a, "rack", MU_OP_UNIQUE, NULL);
        world_put_forced(&w, a);
        world_settle(&w);
        assert_int_equal(view_app(&w, "/a").running, running[i]);
    }
    world_close(&w);
}

static void next_revive_is_delayed_after_many_declined_offers(void **state)
{
    ONE_AGENT(w);
    world_put(&w, make_big("/big", 64));
    world_run(&w);
    step_offers(&w, 2000);
    size_t revives = w.revives;
    world_put(&w, make_app("/a", 1));
    world_run(&w);
    assert_int_equal(w.revives, revives);
    world_advance(&w, 199);
    assert_int_equal(w.revives, revives);
    world_advance(&w, 2);
    assert_int_equal(w.revives, revives + 1);
    assert_int_equal(view_app(&w, "/a").running, 1);
    step_offers(&w, 40000);
    world_put(&w, make_app("/b", 1));
    world_advance(&w, 500); /* the longest pause between two REVIVEs */
    assert_int_equal(view_app(&w, "/b").running, 1);
    world_close(&w);
}

static void offers_stop_during_a_deployment_when_many_are_declined(void **state)
{
    ONE_AGENT(w);
    w.auto_run = false;
    world_put(&w, make_app("/a", 1));
    world_run(&w);
    step_offers(&w, 8);
    assert_false(w.suppressed); /* the deployment waits until the task runs */
    step_offers(&w, 64);
    assert_true(w.suppressed);
    w.auto_run = true;
    world_put(&w, make_app("/b", 1));
    world_advance(&w, 10);
    assert_int_equal(view_app(&w, "/b").running, 1);
    world_close(&w);
}

static void app_that_fits_nowhere_causes_no_repeated_revives(void **state)
{
    ONE_AGENT(w);
    world_put(&w, make_big("/big", 64));
    world_run(&w);
    size_t revives = w.revives, declines = w.declines;
    world_advance(&w, 110000);
    assert_int_equal(w.revives, revives);
    assert_int_equal(w.declines, declines);
    world_close(&w);
}

/* Stop in a round of offers, when the first of three instances is placed. */
static void open_round(struct world *w)
{
    world_create(w);
    w->cfg.has_small_steps = true;
    world_crash(w);
    world_run(w);
    w->offer_nothing = true;
    world_put(w, make_app("/a", 3));
    world_run(w);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_OFFERS);
    struct mu_offer o = {.id = {"far0"}, .agent_id = {"far"}};
    assert_int_equal(mu_resources_parse("cpus:8;mem:8000;ports:[31000-32000]", "*",
                                        &o.resources, NULL),
                     0);
    mu_msg_add_offer(&m, &o);
    mu_offer_release(&o);
    world_step(w, &(struct scheduler_event){.type = SCHED_EV_MESSAGE, .msg = &m});
    mu_msg_release(&m);
    assert_int_equal(view_queue(w, "/a").count, 2);
    assert_int_equal(scheduler_deadline_ms(w->s), w->now.mono_ms);
}

static void offer_that_is_rescinded_during_its_round_launches_nothing(void **state)
{
    (void)state;
    struct world w;
    open_round(&w);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RESCIND);
    mu_msg_add_offer_id(&m, &(struct mu_offer_id){"far0"});
    world_step(&w, &(struct scheduler_event){.type = SCHED_EV_MESSAGE, .msg = &m});
    mu_msg_release(&m);
    world_run(&w);
    assert_int_equal(w.accepts, 0);
    assert_int_equal(view_queue(&w, "/a").count, 3);
    world_close(&w);
}

static void suppress_comes_before_the_answers_to_many_offers(void **state)
{
    ONE_AGENT(w);
    w.offer_nothing = true;
    world_put(&w, make_app("/a", 1));
    world_run(&w);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_OFFERS);
    struct mu_offer o = {.id = {"far0"}, .agent_id = {"far"}};
    assert_int_equal(mu_resources_parse("cpus:8;mem:8000;ports:[31000-32000]", "*",
                                        &o.resources, NULL),
                     0);
    for (size_t i = 0; i < 64; i++) {
        mu_msg_add_offer(&m, &o);
    }
    mu_offer_release(&o);
    struct scheduler_effects fx = {0};
    const struct scheduler_event ev = {.type = SCHED_EV_MESSAGE, .now = w.now, .msg = &m};
    scheduler_step(w.s, &ev, &fx);
    assert_int_equal(fx.v[0].msg.type, MU_MSG_SUPPRESS);
    scheduler_effects_release(&fx);
    mu_msg_release(&m);
    world_close(&w);
}

static void several_instances_do_not_crowd_on_the_few_offers_for_one(void **state)
{
    ONE_AGENT(w);
    w.offer_nothing = true;
    world_put(&w, make_app("/a", 2));
    world_run(&w);
    size_t revives = w.revives;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_OFFERS);
    m.latest_state = 1;
    struct mu_offer o = {.id = {"far0"}, .agent_id = {"far"}};
    assert_int_equal(mu_resources_parse("cpus:8;mem:8000;ports:[31000-32000]", "*",
                                        &o.resources, NULL),
                     0);
    mu_msg_add_offer(&m, &o);
    mu_offer_release(&o);
    world_step(&w, &(struct scheduler_event){.type = SCHED_EV_MESSAGE, .msg = &m});
    mu_msg_release(&m);
    assert_int_equal(view_queue(&w, "/a").count, 2);
    assert_int_equal(w.revives, revives + 1);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(app_that_comes_while_a_launch_is_stored_starts_at_once),
        cmocka_unit_test(rest_of_an_offer_is_refused_when_nothing_waits_for_it),
        cmocka_unit_test(resources_of_an_ended_task_are_used_at_once_by_a_waiting_app),
        cmocka_unit_test(instance_that_waits_for_its_delay_starts_when_it_is_over),
        cmocka_unit_test(declined_rack_is_used_after_a_start_in_another_rack),
        cmocka_unit_test(instance_keeps_the_attributes_that_its_agent_had),
        cmocka_unit_test(next_revive_is_delayed_after_many_declined_offers),
        cmocka_unit_test(offers_stop_during_a_deployment_when_many_are_declined),
        cmocka_unit_test(app_that_fits_nowhere_causes_no_repeated_revives),
        cmocka_unit_test(offer_that_is_rescinded_during_its_round_launches_nothing),
        cmocka_unit_test(suppress_comes_before_the_answers_to_many_offers),
        cmocka_unit_test(several_instances_do_not_crowd_on_the_few_offers_for_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
