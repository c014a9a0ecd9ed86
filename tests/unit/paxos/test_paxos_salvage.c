/* A new log from one survivor, as `muster log recover` makes it. */
#include "kit.h"

#include <muster/error.h>

#include "replicated_log/log_tool/survey.h"
#include "replicated_log/paxos/replica/salvage.h"

#define NEW_ID 0x7777u
#define EPOCH 5u
#define NEW_EPOCH (EPOCH + PAXOS_SALVAGE_EPOCHS)

static void put(struct kit *k, int leader, const char *key)
{
    uint64_t token = kit_append(k, leader, key, "1");
    kit_run(k);
    assert_int_equal(kit_answer(k, token), 0);
}

/* Three replicas know that x is committed. Replica 0 leads. */
static void three(struct kit *k)
{
    kit_init_voting(k, 3, 2);
    kit_must_lead(k, 0, EPOCH);
    put(k, 0, "x");
    kit_pass(k, 3000);
}

/* The kit compares all replicas as parts of one log. */
static void forget_chosen(struct kit *k)
{
    while (k->chosen.count > 0) {
        paxos_value_unref(k->chosen.v[--k->chosen.count]);
    }
}

/* Stop all replicas, and replace the journal of replica i. The new one must pass the
 * checks of `muster log verify`. */
static struct paxos_salvage salvage(struct kit *k, int i)
{
    struct mu_error err;
    struct paxos_salvage s;
    struct rlog_survey survey;
    for (int n = 0; n < KIT_NODES; n++) {
        if (k->nodes[n].p != NULL) {
            kit_crash(k, n);
        }
    }
    kit_no_rules(k);
    forget_chosen(k);
    assert_int_equal(kit_replay(k, i, &err), 0);
    assert_true(paxos_salvage(k->nodes[i].p, NEW_ID, &s));
    kit_crash(k, i);
    kit_wipe(k, i);
    rlog_survey_init(&survey);
    for (size_t at = 0; at < s.entries.count; at++) {
        rlog_survey_add(&survey, at, s.entries.v[at].data, s.entries.v[at].len);
        MU_VEC_PUSH(&k->nodes[i].journal, s.entries.v[at]);
    }
    assert_int_equal(survey.status, 0);
    rlog_survey_release(&survey);
    s.entries.count = 0;
    paxos_entries_release(&s.entries);
    k->nodes[i].quorum = 1;
    kit_start(k, i);
    return s;
}

static void
an_acknowledged_value_is_kept_that_the_survivor_has_only_accepted(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    kit_drop(&k, 0, 2, PAXOS_MSG_COMMITTED);
    put(&k, 0, "y");
    assert_string_equal(kit_get(&k, 2, "y"), "-");
    kit_isolate(&k, 2);
    put(&k, 0, "z");
    struct paxos_salvage s = salvage(&k, 2);
    assert_int_equal(s.taken, 1);
    assert_int_equal(s.left_out, 0);
    kit_must_lead(&k, 2, NEW_EPOCH);
    put(&k, 2, "new");
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    assert_string_equal(kit_get(&k, 2, "y"), "1");
    assert_string_equal(kit_get(&k, 2, "z"), "-"); /* only the lost pair had it */
    kit_release(&k);
}

static void values_after_a_gap_are_left_out_and_counted(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    kit_drop(&k, 2, KIT_ANY, PAXOS_MSG_FETCH);
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    put(&k, 0, "missed");
    kit_no_rules(&k);
    kit_drop(&k, 2, KIT_ANY, PAXOS_MSG_FETCH);
    put(&k, 0, "later");
    struct paxos_salvage s = salvage(&k, 2);
    assert_int_equal(s.left_out, 1);
    kit_must_lead(&k, 2, NEW_EPOCH);
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    assert_string_equal(kit_get(&k, 2, "later"), "-");
    kit_release(&k);
}

static void the_new_log_refuses_the_epochs_of_the_old_masters(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    (void)salvage(&k, 1);
    kit_lead(&k, 1, EPOCH + (UINT64_C(1000) << 32));
    kit_run(&k);
    assert_int_equal(k.nodes[1].led, MU_E_FENCED);
    /* The core raises the election's epochs with these two facts. */
    assert_int_equal(paxos_rival(k.nodes[1].p).epoch, NEW_EPOCH);
    assert_int_equal(paxos_rival(k.nodes[1].p).state, MU_REGISTRY_RIVAL_ENDED);
    kit_release(&k);
}

static void the_lost_pair_changes_nothing_when_it_comes_back(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    struct paxos_salvage s = salvage(&k, 2);
    kit_start(&k, 0);
    kit_start(&k, 1);
    kit_connect_all(&k);
    kit_must_lead(&k, 0, 2 * NEW_EPOCH);
    put(&k, 0, "old");
    kit_pass(&k, 20000);
    assert_int_equal(kit_view(&k, 2).committed, s.position);
    assert_int_equal(kit_view(&k, 2).promised.epoch, NEW_EPOCH);
    assert_string_equal(kit_get(&k, 2, "old"), "-");
    kit_release(&k);
}

static void the_new_log_grows_to_three_members(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    (void)salvage(&k, 2);
    kit_crash(&k, 2);
    k.nodes[2].quorum = 2;
    for (int i = 0; i < 3; i++) {
        if (i != 2) {
            kit_wipe(&k, i);
        }
        kit_start(&k, i);
    }
    kit_connect_all(&k);
    kit_must_lead(&k, 2, NEW_EPOCH);
    kit_pass(&k, 20000);
    kit_crash(&k, 2);
    kit_must_lead(&k, 0, NEW_EPOCH + 1);
    put(&k, 0, "y");
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    kit_release(&k);
}

static void a_second_call_changes_nothing(void **state)
{
    (void)state;
    struct kit k;
    struct mu_error err;
    three(&k);
    struct paxos_salvage s = salvage(&k, 0);
    kit_crash(&k, 0);
    assert_int_equal(kit_replay(&k, 0, &err), 0);
    assert_false(paxos_salvage(k.nodes[0].p, NEW_ID + 1, &s));
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            an_acknowledged_value_is_kept_that_the_survivor_has_only_accepted),
        cmocka_unit_test(values_after_a_gap_are_left_out_and_counted),
        cmocka_unit_test(the_new_log_refuses_the_epochs_of_the_old_masters),
        cmocka_unit_test(the_lost_pair_changes_nothing_when_it_comes_back),
        cmocka_unit_test(the_new_log_grows_to_three_members),
        cmocka_unit_test(a_second_call_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
