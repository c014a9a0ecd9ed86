/* Changing the number of masters of a log. --quorum states the size that the operator
 * wants. The list of members in the log decides which votes count. */
#include "kit.h"

#include <muster/error.h>

static void restart(struct kit *k, int i, uint32_t quorum)
{
    kit_crash(k, i);
    k->nodes[i].quorum = quorum;
    kit_start(k, i);
    kit_connect_all(k);
}

/* Start a new master. */
static void add(struct kit *k, int i, uint32_t quorum)
{
    k->nodes[i].quorum = quorum;
    kit_start(k, i);
    kit_connect_all(k);
}

/* Every member must know this number of members, and vote. */
static void assert_size(struct kit *k, uint32_t count)
{
    for (int i = 0; i < KIT_NODES; i++) {
        if (k->nodes[i].p != NULL && kit_is_member(k, i, i)) {
            assert_int_equal(kit_view(k, i).members->count, count);
            assert_int_equal(kit_view(k, i).members->quorum, count / 2 + 1);
            assert_true(kit_votes(k, i));
        }
    }
}

/* Three replicas have stored x. Replica 0 leads. */
static void three(struct kit *k)
{
    kit_init_voting(k, 3, 2);
    kit_must_lead(k, 0, 1);
    uint64_t x = kit_append(k, 0, "x", "1");
    kit_run(k);
    assert_int_equal(kit_answer(k, x), 0);
}

static void log_grows_from_three_members_to_five(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    /* The masters restart one after the other, so their flags differ for a while. */
    for (int i = 0; i < 3; i++) {
        restart(&k, i, 3);
        kit_must_lead(&k, (i + 1) % 3, 2 + (uint64_t)i);
        uint64_t y = kit_append(&k, (i + 1) % 3, "y", "1");
        kit_run(&k);
        assert_int_equal(kit_answer(&k, y), 0);
    }
    add(&k, 3, 3);
    kit_pass(&k, 20000);
    assert_size(&k, 3); /* four masters are not enough for five members */
    assert_int_equal(kit_status(&k, 3), PAXOS_RECOVERING);
    assert_string_equal(kit_get(&k, 3, "x"), "1");
    add(&k, 4, 3);
    kit_pass(&k, 5000);
    assert_size(&k, 5);
    assert_true(kit_votes(&k, 3) && kit_votes(&k, 4));
    assert_int_equal(k.nodes[0].fenced, 0);
    /* Two of the old members stop, so the votes of the new ones are needed. */
    kit_crash(&k, 1);
    kit_crash(&k, 2);
    uint64_t z = kit_append(&k, 0, "z", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, z), 0);
    kit_crash(&k, 4);
    z = kit_append(&k, 0, "z", "2");
    kit_pass(&k, 5000);
    assert_int_equal(kit_answer(&k, z), KIT_PENDING); /* two of five are no quorum */
    kit_release(&k);
}

static void log_grows_from_one_member_to_three(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 1, 1);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    restart(&k, 0, 2);
    add(&k, 1, 2);
    add(&k, 2, 2);
    /* A master with an empty disk is elected. It has to read the log of replica 0. */
    kit_must_lead(&k, 1, 2);
    assert_string_equal(kit_get(&k, 1, "x"), "1");
    kit_pass(&k, 5000);
    assert_size(&k, 3);
    kit_crash(&k, 0);
    uint64_t y = kit_append(&k, 1, "y", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, y), 0);
    kit_assert_same(&k, 1, 2);
    kit_release(&k);
}

/* The log grows in one step. Replicas 1 to 4 start while replica 0, the only member, is
 * down. Replica 4 is elected before the log has five members. */
static void log_grows_from_one_member_to_five(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 1, 1);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_crash(&k, 0);
    for (int i = 1; i < 5; i++) {
        add(&k, i, 3);
    }
    kit_lead(&k, 4, 2);
    kit_pass(&k, 20000);
    /* Four masters cannot begin a log of five. */
    assert_int_equal(k.nodes[4].led, KIT_PENDING);
    add(&k, 0, 3);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[4].led, 0);
    assert_size(&k, 5);
    kit_crash(&k, 0);
    kit_crash(&k, 1);
    uint64_t y = kit_append(&k, 4, "y", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, y), 0);
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    kit_release(&k);
}

/* Replica 1 leads a log whose only member is replica 0, which is away for a long time.
 * Replica 2 must not replace replica 0. No member would remain to vote for the
 * replacement, and afterwards the log would still have only one member. */
static void only_member_of_a_log_is_not_replaced(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 1, 1);
    kit_must_lead(&k, 0, 1);
    restart(&k, 0, 2);
    add(&k, 1, 2);
    add(&k, 2, 3); /* a different --quorum, so the log does not grow yet */
    kit_pass(&k, 11000);
    kit_must_lead(&k, 1, 2);
    kit_crash(&k, 0);
    kit_pass(&k, 20000);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 20000);
    assert_int_equal(k.nodes[1].fenced, 0);
    assert_true(kit_is_member(&k, 1, 0) && !kit_is_member(&k, 1, 2));
    uint64_t x = kit_append(&k, 1, "x", "1");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_release(&k);
}

static void log_shrinks_from_five_members_to_three(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    for (int i = 0; i < 5; i++) {
        restart(&k, i, 2);
    }
    kit_must_lead(&k, 0, 2);
    kit_pass(&k, 20000);
    assert_size(&k, 5); /* the log cannot know which masters will be removed */
    assert_true(kit_said(&k, 0, "to be removed have been stopped for ten seconds"));
    kit_crash(&k, 3);
    kit_crash(&k, 4);
    kit_pass(&k, 15000);
    assert_size(&k, 3);
    kit_crash(&k, 2);
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, y), 0);
    kit_start(&k, 3); /* replicas 3 and 4 return, but their votes do not count */
    kit_start(&k, 4);
    kit_connect_all(&k);
    kit_cut(&k, 0, 1);
    uint64_t z = kit_append(&k, 0, "z", "1");
    kit_pass(&k, 5000);
    assert_int_equal(kit_answer(&k, z), KIT_PENDING);
    kit_release(&k);
}

/* All masters have the new flag, and replicas 3 and 4 have read the log. Replica 0 writes
 * the *members* entry, which is on its way to replica 1. If is_2_unheard, replica 2 gets
 * neither PROMISE_ASK nor WRITE from replica 0. */
static void about_to_grow(struct kit *k, bool is_2_unheard)
{
    three(k);
    for (int i = 0; i < 3; i++) {
        restart(k, i, 3);
    }
    add(k, 3, 3);
    if (is_2_unheard) {
        kit_drop(k, 0, 2, PAXOS_MSG_PROMISE_ASK);
        kit_drop(k, 0, 2, PAXOS_MSG_WRITE);
    }
    kit_must_lead(k, 0, 3);
    kit_hold(k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    add(k, 4, 3);
    for (int i = 0; i < 100 && kit_waiting(k, 0, 1, PAXOS_MSG_WRITE) == 0; i++) {
        kit_pass(k, 100);
    }
    assert_true(kit_waiting(k, 0, 1, PAXOS_MSG_WRITE) > 0);
    assert_int_equal(kit_view(k, 0).members->count, 3);
}

/* Replica 2 was elected before replica 0, but is slow. It has learned that there are five
 * members. */
static void slow_one_of_before(struct kit *k)
{
    about_to_grow(k, true);
    kit_no_rules(k);
    kit_drop(k, 0, 2, PAXOS_MSG_PROMISE_ASK);
    kit_drop(k, 0, 2, PAXOS_MSG_WRITE);
    for (int i = 3; i < 5; i++) {
        kit_hold(k, 0, i, PAXOS_MSG_PROMISE_ASK);
        kit_hold(k, 0, i, PAXOS_MSG_WRITE);
    }
    kit_pass(k, 1000);
    assert_true(kit_votes(k, 3) && kit_votes(k, 4));
    assert_int_equal(kit_view(k, 2).members->count, 5);
    kit_cut(k, 2, 0);
    kit_cut(k, 2, 1);
}

/* Replicas 2, 3 and 4 have promised nothing to replica 0, so they would store what
 * replica 2 writes. But the epoch of replica 2 has ended in the log, so the values would
 * have no effect. */
static void earlier_epoch_cannot_lead_with_the_votes_of_new_members(void **state)
{
    (void)state;
    struct kit k;
    slow_one_of_before(&k);
    kit_lead(&k, 2, 2);
    kit_run(&k);
    assert_int_equal(k.nodes[2].led, MU_E_FENCED);
    kit_release(&k);
}

/* Older versions cannot add members to a log, and their masters may try to lead with an
 * epoch that has ended. So the new members must refuse such a leader. */
static void new_members_promise_nothing_to_an_earlier_epoch(void **state)
{
    (void)state;
    struct kit k;
    slow_one_of_before(&k);
    for (int i = 3; i < 5; i++) {
        struct paxos_message ask = {.type = PAXOS_MSG_PROMISE_ASK,
                                    .ballot = {.epoch = 2, .round = 9, .replica = 77},
                                    .position = 1};
        kit_hold(&k, i, 2, KIT_ANY);
        kit_say(&k, 2, i, &ask);
        kit_run(&k);
        assert_int_equal(kit_waiting(&k, i, 2, PAXOS_MSG_REJECTED), 1);
        assert_int_equal(kit_waiting(&k, i, 2, PAXOS_MSG_PROMISED), 0);
    }
    kit_release(&k);
}

/* A faulty election has given replicas 0 and 2 the same epoch. Replicas 2, 3 and 4 store
 * what replica 2 writes. Replica 0 must not write to the same position with the votes of
 * 0, 1 and 3. So replica 0 asks the new members for promises before it continues. */
static void leader_asks_the_new_members_for_promises_before_it_writes(void **state)
{
    (void)state;
    struct kit k;
    slow_one_of_before(&k);
    uint64_t of_0 = kit_append(&k, 0, "y", "of 0");
    const struct paxos_ballot ballot = k.nodes[0].p->co.ballot;
    struct paxos *slow = k.nodes[2].p;
    slow->last_ballot =
        (struct paxos_ballot){.epoch = 3, .round = 1, .replica = slow->id};
    kit_must_lead(&k, 2, 3);
    assert_true(paxos_ballot_cmp(&slow->co.ballot, &ballot) < 0);
    uint64_t of_2 = kit_append(&k, 2, "y", "of 2");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, of_2), 0);
    kit_no_rules(&k);
    kit_pass(&k, 3000); /* the kit fails the test if a position gets two values */
    assert_int_equal(kit_answer(&k, of_0), MU_E_FENCED);
    assert_int_equal(k.nodes[0].fenced, 1);
    kit_release(&k);
}

/* Two of three replicas have accepted the *members* entry. Then the leader dies before it
 * has announced that the entry is chosen. */
static void next_leader_completes_the_members_entry_of_a_crashed_leader(void **state)
{
    (void)state;
    struct kit k;
    about_to_grow(&k, false);
    kit_no_rules(&k);
    kit_drop(&k, 0, 2, KIT_ANY);
    kit_drop(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_run(&k);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    assert_int_equal(kit_view(&k, 2).members->count, 3);
    kit_must_lead(&k, 2, 4);
    assert_size(&k, 5);
    assert_true(kit_votes(&k, 3) && kit_votes(&k, 4));
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    kit_release(&k);
}

/* Replica 5 is not a member. It leads, and has completed the change of members that
 * replica 0 had begun. Then replicas 5 and 2 are cut off from the others. Replica 5
 * proposes a value, which only replica 2 stores. The others choose another value for the
 * same position. When replica 5 receives the map from replica 3, replica 5 must not
 * report to replica 2 that the stored value was chosen. */
static void
leader_that_receives_a_map_does_not_report_its_own_value_as_chosen(void **state)
{
    (void)state;
    struct kit k;
    about_to_grow(&k, false);
    kit_no_rules(&k);
    kit_drop(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_drop(&k, 2, 0, PAXOS_MSG_WROTE);
    kit_run(&k);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    add(&k, 5, 3);
    kit_must_lead(&k, 5, 4);
    assert_int_equal(kit_status(&k, 5), PAXOS_RECOVERING);
    for (int i = 1; i < 5; i++) {
        if (i != 2) {
            kit_cut(&k, 5, i);
            kit_cut(&k, 2, i);
        }
    }
    kit_append(&k, 5, "y", "of 5");
    kit_run(&k);
    kit_must_lead(&k, 1, 5);
    for (int i = 0; i < 12; i++) { /* more than the others keep as single values */
        kit_append_bytes(&k, 1, "z", 1000000);
        kit_run(&k);
    }
    kit_drop(&k, 5, 3, PAXOS_MSG_WRITE);
    kit_connect(&k, 5, 3);
    kit_pass(&k, 3000); /* the kit fails the test if a position gets two values */
    assert_int_equal(k.nodes[5].fenced, 1);
    kit_release(&k);
}

/* While the leader asks the new members for promises, clients continue to send changes.
 * The leader writes the changes when it has the promises. */
static void appends_made_while_the_log_grows_wait_and_then_succeed(void **state)
{
    (void)state;
    struct kit k;
    about_to_grow(&k, false);
    kit_no_rules(&k);
    kit_hold(&k, KIT_ANY, 0, PAXOS_MSG_PROMISED);
    kit_pass(&k, 1000);
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_pass(&k, 1000);
    assert_int_equal(kit_answer(&k, y), KIT_PENDING);
    assert_true(kit_view(&k, 0).leads);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, y), 0);
    assert_int_equal(k.nodes[0].fenced, 0);
    assert_size(&k, 5);
    kit_release(&k);
}

static void master_with_quorum_1_does_not_lead_a_log_of_several_members(void **state)
{
    (void)state;
    struct kit k;
    three(&k);
    kit_crash(&k, 0);
    k.nodes[0].quorum = 1;
    kit_start(&k, 0);
    kit_lead(&k, 0, 2);
    kit_run(&k);
    assert_int_equal(k.nodes[0].led, MU_E_INVALID);
    assert_string_equal(k.nodes[0].led_text,
                        "the log is kept by 3 masters, and --quorum=1 is for one alone: "
                        "start this master with --quorum=2");
    kit_release(&k);
}

/* Replicas 0 and 1 ran with --quorum=1, each with its own log. Both are stopped and get
 * --quorum=2. */
static void two_alone(struct kit *k)
{
    kit_init(k, 2, 1);
    for (int i = 0; i < 2; i++) {
        kit_must_lead(k, i, 1);
        kit_append(k, i, "x", "1");
        kit_run(k);
        kit_crash(k, i);
        k->nodes[i].quorum = 2;
    }
}

static void masters_that_each_ran_alone_do_not_lead_with_different_logs(void **state)
{
    (void)state;
    struct kit k;
    two_alone(&k);
    kit_start(&k, 0);
    kit_start(&k, 1);
    kit_known(&k, 0, 2);
    kit_known(&k, 1, 2);
    kit_lead(&k, 0, 3);
    kit_connect_all(&k);
    kit_pass(&k, 20000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    assert_string_equal(kit_explain(&k, 0),
                        "10.0.0.1:5050 has a different log from this master: both were "
                        "alone, with --quorum=1. Stop the one whose log is not needed, "
                        "empty its directory replicated_log, and start it again");
    kit_crash(&k, 1);
    kit_wipe(&k, 1);
    kit_start(&k, 1);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

/* A replica remembers that a peer has a different log. It still remembers this after the
 * connection has ended, and when the peer sends a request. */
static void replica_remembers_that_a_peer_has_a_different_log(void **state)
{
    (void)state;
    struct kit k;
    two_alone(&k);
    kit_start(&k, 0);
    kit_start(&k, 1);
    kit_connect_all(&k);
    kit_lead(&k, 0, 3);
    kit_pass(&k, 20000);
    kit_cut(&k, 0, 1);
    kit_drop(&k, 1, 0, PAXOS_MSG_STATUS);
    kit_connect_all(&k);
    kit_pass(&k, 20000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    struct paxos_message ask = {.type = PAXOS_MSG_STATUS_ASK, .quorum = 2};
    kit_say(&k, 1, 0, &ask);
    kit_pass(&k, 20000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    kit_release(&k);
}

/* Replica 0 has run with the new flag for a long time, and its log is not needed. The log
 * with the apps belongs to replica 1, which led with --quorum=1. Replica 1 is stopped to
 * get the new flag, and meanwhile replica 0 is elected. Replica 2 is new. */
static void leader_waits_for_a_restarting_master_that_may_have_another_log(void **state)
{
    (void)state;
    struct kit k;
    two_alone(&k);
    kit_start(&k, 0);
    k.nodes[2].quorum = 2;
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_known(&k, 0, 2);
    kit_pass(&k, 60000);
    kit_lead(&k, 0, 3);
    kit_pass(&k, 9000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    kit_hold(&k, 1, 0, PAXOS_MSG_STATUS); /* the answer is slow */
    kit_start(&k, 1);
    kit_connect_all(&k);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    kit_no_rules(&k);
    kit_pass(&k, 20000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    kit_release(&k);
}

/* A master that has not answered for ten seconds counts as stopped. */
static void master_that_ran_alone_leads_if_no_peer_answers_for_ten_seconds(void **state)
{
    (void)state;
    struct kit k;
    two_alone(&k);
    kit_start(&k, 0);
    kit_lead(&k, 0, 3);
    kit_pass(&k, 11000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(log_grows_from_three_members_to_five),
        cmocka_unit_test(log_grows_from_one_member_to_three),
        cmocka_unit_test(log_grows_from_one_member_to_five),
        cmocka_unit_test(only_member_of_a_log_is_not_replaced),
        cmocka_unit_test(log_shrinks_from_five_members_to_three),
        cmocka_unit_test(earlier_epoch_cannot_lead_with_the_votes_of_new_members),
        cmocka_unit_test(new_members_promise_nothing_to_an_earlier_epoch),
        cmocka_unit_test(leader_asks_the_new_members_for_promises_before_it_writes),
        cmocka_unit_test(next_leader_completes_the_members_entry_of_a_crashed_leader),
        cmocka_unit_test(
            leader_that_receives_a_map_does_not_report_its_own_value_as_chosen),
        cmocka_unit_test(appends_made_while_the_log_grows_wait_and_then_succeed),
        cmocka_unit_test(master_with_quorum_1_does_not_lead_a_log_of_several_members),
        cmocka_unit_test(masters_that_each_ran_alone_do_not_lead_with_different_logs),
        cmocka_unit_test(replica_remembers_that_a_peer_has_a_different_log),
        cmocka_unit_test(leader_waits_for_a_restarting_master_that_may_have_another_log),
        cmocka_unit_test(master_that_ran_alone_leads_if_no_peer_answers_for_ten_seconds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
