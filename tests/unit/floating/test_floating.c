/* The decisions of a keeper, an agent and the leader about a floating address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/stance.h"
#include "codec.h"
#include "kit/alloc.h"
#include "leader/rules.h"
#include "program/machine.h"

static const struct flo_ip site = {"192.0.2.10"};

/* ---- a keeper ---- */

struct keeper {
    struct flo_machine m;
    struct flo_facts f;
};

static uint32_t after(struct keeper *k, uint64_t ms)
{
    k->f.now_ms += ms;
    uint32_t effects = flo_machine_step(&k->m, &k->f);
    k->f.outcome = FLO_NO_NEWS;
    k->f.had_rival = false;
    return effects;
}

static struct keeper holder(bool is_provided)
{
    struct keeper k = {.f = {.wish = FLO_TAKE_PART,
                             .is_provided = is_provided,
                             .is_on_link = true,
                             .is_fit = true,
                             .can_start = true}};
    assert_int_equal(after(&k, 1), FLO_FX_START);
    k.f.runs = k.f.holds = true;
    assert_int_equal(after(&k, 1), is_provided ? FLO_FX_CALL | FLO_FX_ACCEPT : 0);
    return k;
}

static void expect_call(struct keeper *k, enum flo_outcome outcome, uint64_t pause_ms)
{
    k->f.outcome = outcome;
    assert_int_equal(after(k, 0), 0);
    assert_int_equal(after(k, pause_ms - 1), 0);
    assert_int_equal(after(k, 1), FLO_FX_CALL);
}

static void a_planned_move_pauses_new_clients_first(void **state)
{
    (void)state;
    struct keeper k = holder(false);
    k.f.wish = FLO_END;
    assert_int_equal(after(&k, 1), FLO_FX_PAUSE_CLIENTS);
    assert_int_equal(after(&k, 500), FLO_FX_STOP);
    assert_int_equal(after(&k, 3000), FLO_FX_KILL);
    k.f.runs = false;
    assert_int_equal(after(&k, 1), FLO_FX_CLEAN | FLO_FX_EXIT);
}

static void the_program_is_repeated_only_while_the_host_holds(void **state)
{
    (void)state;
    struct keeper k = holder(true);
    expect_call(&k, FLO_FAILED, 1000);
    expect_call(&k, FLO_FAILED, 2000);
    k.f.holds = false;
    assert_int_equal(after(&k, 1), FLO_FX_CANCEL_CALL);
    assert_int_equal(after(&k, 100000) & FLO_FX_CALL, 0);
}

static void the_holder_has_the_last_word_at_the_provider(void **state)
{
    (void)state;
    struct keeper k = holder(true);
    bool *causes[] = {&k.f.had_rival, &k.f.may_have_rival};
    for (size_t i = 0; i < PLUG_COUNT_OF(causes); i++) {
        expect_call(&k, FLO_SUCCEEDED, 10000);
        expect_call(&k, FLO_SUCCEEDED, 60000);
        k.f.outcome = FLO_SUCCEEDED;
        assert_int_equal(after(&k, 1), 0);
        assert_int_equal(after(&k, 1000000), 0);
        *causes[i] = true;
        expect_call(&k, FLO_NO_NEWS, 2000);
    }
}

static void a_stopping_holder_gives_the_provider_time(void **state)
{
    (void)state;
    struct keeper k = holder(true);
    k.f.wish = FLO_END;
    assert_int_equal(after(&k, 1), FLO_FX_STOP | FLO_FX_CANCEL_CALL);
    k.f.runs = k.f.holds = false;
    assert_int_equal(after(&k, 29000), FLO_FX_CLEAN);
    assert_true(k.m.accepts);
    assert_int_equal(after(&k, 1000), FLO_FX_ACCEPT | FLO_FX_EXIT);
}

/* ---- an agent ---- */

static void a_drain_outlasts_a_registration(void **state)
{
    (void)state;
    static const struct {
        uint64_t age_ms;
        bool is_registered, must_stay, is_healthy;
        enum flo_wish wish;
    } looks[] = {
        {1000, true, false, false, FLO_YIELD},
        {2000, true, true, false, FLO_TAKE_PART},
        {3000, false, false, false, FLO_TAKE_PART},
        {9000, true, false, false, FLO_YIELD},
        {60000, true, false, true, FLO_TAKE_PART},
    };
    struct flo_stance s = {0};
    struct flo_situation now = {.is_gateway = true, .is_ready = true};
    struct flo_address a = {0};
    flo_stance_look(&s, &now);
    assert_int_equal(flo_stance_wish(&s, &a), FLO_CARRY_ON);
    assert_false(flo_stance_knows_health(&s));
    flo_stance_note_question(&s, 0, true);
    for (size_t i = 0; i < PLUG_COUNT_OF(looks); i++) {
        now.is_registered = looks[i].is_registered;
        now.age_ms = looks[i].age_ms;
        a.must_stay = looks[i].must_stay;
        flo_stance_look(&s, &now);
        assert_int_equal(flo_stance_wish(&s, &a), looks[i].wish);
        assert_int_equal(flo_stance_is_healthy(&s), looks[i].is_healthy);
    }
}

/* ---- the leader ---- */

struct pair {
    struct flo_host hosts[2];
    struct flo_report reports[2];
    struct mu_map map;
    struct flo_plan plan;
};

static struct pair *pair_of(enum flo_state first, enum flo_state second)
{
    struct pair *p = PLUG_NEW(struct pair);
    for (size_t i = 0; i < 2; i++) {
        struct flo_status *s = &p->reports[i].v[p->reports[i].count++];
        *s = (struct flo_status){.ip = site, .state = i == 0 ? first : second};
        FLO_PRINT(s->source.s, "192.0.2.%zu", i + 1);
        p->reports[i].is_gateway = true;
        p->hosts[i] = (struct flo_host){.is_fresh = s->state != FLO_UNKNOWN,
                                        .report = &p->reports[i]};
        (void)mu_map_add(&p->map, s->source.s, &p->hosts[i]);
    }
    return p;
}

static void the_states_give_a_verdict_and_a_wait(void **state)
{
    (void)state;
    static const struct {
        enum flo_state first, second;
        enum flo_verdict verdict;
        bool must_first_wait;
    } rows[] = {
        {FLO_HOLDING, FLO_STANDBY, FLO_HELD, true},
        {FLO_HOLDING, FLO_STARTING, FLO_HELD, true},
        {FLO_HOLDING, FLO_UNFIT, FLO_HELD, false},
        {FLO_HOLDING, FLO_UNKNOWN, FLO_HELD, false},
        {FLO_HOLDING, FLO_HOLDING, FLO_SEVERAL, true},
        {FLO_STANDBY, FLO_HOLDING, FLO_HELD, true},
        {FLO_LEAVING, FLO_STANDBY, FLO_NOT_KNOWN, true},
        {FLO_LEAVING, FLO_HOLDING, FLO_HELD, false},
        {FLO_UNFIT, FLO_UNKNOWN, FLO_NOT_KNOWN, false},
        {FLO_UNFIT, FLO_ELSEWHERE, FLO_NONE, false},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        mu_auto_free struct pair *p = pair_of(rows[i].first, rows[i].second);
        assert_int_equal(flo_rules_verdict(&p->map, &site), rows[i].verdict);
        assert_int_equal(flo_rules_must_wait(&p->map, &p->hosts[0], &site),
                         rows[i].must_first_wait);
        mu_map_release(&p->map);
    }
}

static void a_gateway_joins_when_the_holder_knows_it(void **state)
{
    (void)state;
    mu_auto_free struct pair *p = pair_of(FLO_HOLDING, FLO_STARTING);
    struct flo_address *a = flo_plan_add(&p->plan, &site);
    assert_true(flo_rules_learn(&p->plan, &p->map, NULL, &p->reports[0]));
    while (a->peers.count < FLO_PEERS_MAX) {
        struct flo_ip dead;
        FLO_PRINT(dead.s, "198.51.100.%zu", a->peers.count);
        assert_true(flo_ips_add(&a->peers, &dead));
    }
    assert_true(flo_rules_learn(&p->plan, &p->map, NULL, &p->reports[1]));
    assert_true(flo_ips_has(&a->peers, &p->reports[0].v[0].source));
    flo_rules_address(&p->map, &p->hosts[1], a);
    assert_false(a->may_join);
    p->reports[0].v[0].peers_hash = flo_ips_hash(&a->peers);
    flo_rules_address(&p->map, &p->hosts[1], a);
    assert_true(a->may_join);
    mu_map_release(&p->map);
}

static void no_gateway_joins_while_the_holder_has_no_agent(void **state)
{
    (void)state;
    mu_auto_free struct pair *p = pair_of(FLO_STANDBY, FLO_STARTING);
    struct flo_address *a = flo_plan_add(&p->plan, &site);
    assert_true(flo_rules_learn(&p->plan, &p->map, NULL, &p->reports[1]));
    flo_rules_address(&p->map, &p->hosts[1], a);
    assert_false(a->may_join);
    p->hosts[0].is_fresh = false; /* all others may be dead */
    flo_rules_address(&p->map, &p->hosts[1], a);
    assert_true(a->may_join);
    mu_map_release(&p->map);
}

static void a_restored_address_waits_for_a_gateway_that_has_it(void **state)
{
    (void)state;
    mu_auto_free struct pair *p = pair_of(FLO_HOLDING, FLO_STARTING);
    flo_plan_add(&p->plan, &site)->is_suspended = true;
    json_auto_t *stored = flo_plan_encode(&p->plan);
    memset(&p->plan, 0, sizeof(p->plan));
    assert_true(flo_plan_decode(stored, &p->plan));
    p->reports[1].count = 0;
    assert_false(flo_rules_learn(&p->plan, &p->map, NULL, &p->reports[1]));
    assert_true(p->plan.v[0].is_suspended);
    assert_true(flo_rules_learn(&p->plan, &p->map, NULL, &p->reports[0]));
    assert_false(p->plan.v[0].is_suspended);
    mu_map_release(&p->map);
}

static void a_plan_has_only_plain_addresses(void **state)
{
    (void)state;
    static const char *const peers[] = {
        "192.0.2.1",  "192.0.2.1\n}",     "",     "::", "fe80::1",
        "224.0.0.18", "::ffff:192.0.2.1", "host1"};
    mu_auto_free struct flo_plan *plan = PLUG_NEW(struct flo_plan);
    for (size_t i = 0; i < PLUG_COUNT_OF(peers); i++) {
        json_auto_t *json = json_pack("{s:[{s:s, s:i, s:[s]}]}", "addresses", "address",
                                      site.s, "router_id", 7, "peers", peers[i]);
        assert_int_equal(flo_plan_decode(json, plan), i == 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_planned_move_pauses_new_clients_first),
        cmocka_unit_test(the_program_is_repeated_only_while_the_host_holds),
        cmocka_unit_test(the_holder_has_the_last_word_at_the_provider),
        cmocka_unit_test(a_stopping_holder_gives_the_provider_time),
        cmocka_unit_test(a_drain_outlasts_a_registration),
        cmocka_unit_test(the_states_give_a_verdict_and_a_wait),
        cmocka_unit_test(a_gateway_joins_when_the_holder_knows_it),
        cmocka_unit_test(no_gateway_joins_while_the_holder_has_no_agent),
        cmocka_unit_test(a_restored_address_waits_for_a_gateway_that_has_it),
        cmocka_unit_test(a_plan_has_only_plain_addresses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
