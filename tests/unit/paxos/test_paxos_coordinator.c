/* The leader's part of the protocol: the leader asks for promises, completes the
 * unfinished values that it finds, writes new values, and stops leading. */
#include "kit.h"

#include <muster/error.h>

static void coordinator_is_elected_with_a_quorum(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_crash(&k, 2);
    kit_lead(&k, 0, 1);
    kit_run(&k);
    assert_int_equal(k.nodes[0].led, 0);
    assert_true(kit_view(&k, 0).leads);
    assert_int_equal(kit_view(&k, 1).promised.epoch, 1);
    kit_release(&k);
}

static void election_without_a_quorum_waits(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_isolate(&k, 0);
    kit_lead(&k, 0, 1);
    kit_pass(&k, 60000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    assert_string_equal(
        kit_explain(&k, 0),
        "nothing can be written: 1 of 3 replicas answer, 2 are needed "
        "(10.0.0.1:5050 has been away for 60 s, 10.0.0.2:5050 has been away for 60 s)");
    kit_connect(&k, 0, 2);
    kit_run(&k);
    assert_int_equal(k.nodes[0].led, 0);
    assert_string_equal(kit_explain(&k, 0), "");
    kit_release(&k);
}

static void lost_promises_are_asked_for_again(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_drop(&k, KIT_ANY, 0, PAXOS_MSG_PROMISED);
    kit_lead(&k, 0, 1);
    kit_pass(&k, 2000);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    assert_true(k.dropped >= 4);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

static void appended_values_reach_the_map_of_every_replica(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    uint64_t x = kit_append(&k, 0, "x", "1");
    uint64_t y = kit_append(&k, 0, "y", "2");
    assert_int_equal(kit_answer(&k, x), KIT_PENDING);
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    assert_int_equal(kit_answer(&k, y), 0);
    for (int i = 0; i < 3; i++) {
        assert_string_equal(kit_get(&k, i, "x"), "1");
        assert_string_equal(kit_get(&k, i, "y"), "2");
        kit_assert_same(&k, 0, i);
    }
    kit_release(&k);
}

static void append_before_leading_is_refused(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    uint64_t x = kit_append(&k, 0, "x", "1");
    assert_int_equal(kit_answer(&k, x), MU_E_FENCED);
    kit_release(&k);
}

static void
append_without_a_quorum_waits_and_explanation_names_missing_replicas(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 0);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_pass(&k, 60000);
    assert_int_equal(kit_answer(&k, x), KIT_PENDING);
    assert_string_equal(
        kit_explain(&k, 0),
        "nothing can be written: 1 of 3 replicas answer, 2 are needed "
        "(10.0.0.1:5050 has been away for 60 s, 10.0.0.2:5050 has been away for 60 s)");
    kit_connect(&k, 0, 1);
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_release(&k);
}

static void explanation_names_the_members_not_seen_since_the_start(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    for (int i = 0; i < 3; i++) {
        kit_crash(&k, i);
    }
    kit_start(&k, 0);
    kit_lead(&k, 0, 1);
    kit_pass(&k, 600000);
    assert_string_equal(
        kit_explain(&k, 0),
        "nothing can be written: 1 of 3 replicas answer, 2 are needed (10.0.0.1:5050 has "
        "not been seen since this master started, 10 min ago, 10.0.0.2:5050 has not been "
        "seen since this master started, 10 min ago)");
    kit_release(&k);
}

static void health_reports_the_role_the_peers_and_the_lag_of_a_replica(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_health h;
    kit_init_voting(&k, 3, 2);
    paxos_health(k.nodes[1].p, &h);
    assert_string_equal(h.role, "following");
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_cut(&k, 0, 1);
    kit_cut(&k, 2, 1);
    kit_append(&k, 0, "x", "2");
    kit_pass(&k, 3000);
    uint64_t committed = kit_view(&k, 0).committed;
    paxos_health(k.nodes[0].p, &h);
    assert_string_equal(h.role, "leading");
    assert_int_equal(h.last, committed);
    assert_int_equal(h.behind, 0);
    assert_int_equal(h.count, 3);
    for (size_t i = 0; i < h.count; i++) {
        bool is_away = h.v[i].id == k.nodes[1].id;
        assert_true(h.v[i].is_member && h.v[i].was_seen);
        assert_true(h.v[i].up == !is_away);
        assert_true(h.v[i].is_self == (h.v[i].id == k.nodes[0].id));
        assert_true(!is_away || k.now_ms - h.v[i].since_ms >= 3000);
    }
    kit_cut(&k, 0, 2);
    kit_append(&k, 0, "x", "3"); /* gets a position, but is not chosen */
    kit_run(&k);
    paxos_health(k.nodes[0].p, &h);
    assert_int_equal(h.last, committed + 1);
    kit_hold(&k, 1, KIT_ANY, PAXOS_MSG_FETCH);
    kit_connect(&k, 0, 1);
    kit_pass(&k, 2000);
    paxos_health(k.nodes[1].p, &h);
    assert_true(h.behind >= 1);
    assert_string_equal(h.role, "following");
    kit_release(&k);
}

/* The replicas are connected, but do not answer. */
static void explanation_says_that_votes_are_missing_if_replicas_are_silent(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    k.nodes[1].holds_disk = k.nodes[2].holds_disk = true;
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    assert_string_equal(kit_explain(&k, 0), ""); /* five seconds are not over yet */
    kit_pass(&k, 5000);
    assert_string_equal(kit_explain(&k, 0),
                        "this master needs the promises or votes of 2 of 3 replicas");
    kit_release(&k);
}

static void appends_are_answered_in_order(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_run(&k);
    struct paxos_message m;
    assert_true(kit_take(&k, 0, 1, PAXOS_MSG_WRITE, &m)); /* the write of x */
    assert_true(kit_deliver(&k, 0, 1, PAXOS_MSG_WRITE));  /* the write of y */
    kit_run(&k);
    assert_int_equal(kit_answer(&k, y), KIT_PENDING); /* y is chosen, but x is not */
    kit_say(&k, 0, 1, &m);
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    assert_int_equal(kit_answer(&k, y), 0);
    kit_release(&k);
}

static void lost_and_doubled_messages_change_nothing(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_hold(&k, 1, 0, PAXOS_MSG_WROTE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_drop(&k, 1, 0, PAXOS_MSG_WROTE); /* the answer gets lost, too */
    kit_no_rules(&k);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    kit_pass(&k, 3000);
    assert_true(kit_waiting(&k, 0, 1, PAXOS_MSG_WRITE) >= 2);
    kit_twice(&k, KIT_ANY, KIT_ANY, KIT_ANY);
    kit_no_rules(&k);
    kit_hold(&k, KIT_ANY, 0, PAXOS_MSG_WROTE);
    kit_run(&k);
    kit_twice(&k, KIT_ANY, KIT_ANY, KIT_ANY);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, x), 0);
    assert_int_equal(kit_view(&k, 0).committed, 2); /* the epoch entry and x */
    kit_assert_same(&k, 0, 1);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* An answer that belongs to an earlier round, or to a position that is settled, has no
 * effect. */
static void late_answers_of_an_earlier_round_are_ignored(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_hold(&k, 1, 0, PAXOS_MSG_PROMISED);
    kit_hold(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_lead(&k, 0, 1);
    kit_run(&k);
    assert_int_equal(k.nodes[0].led, 0); /* with the promise of replica 2 */
    kit_resign(&k, 0);
    kit_crash(&k, 2);
    kit_lead(&k, 0, 2);
    struct paxos_message m;
    assert_true(kit_take(&k, 1, 0, PAXOS_MSG_PROMISED, &m));
    kit_say(&k, 1, 0, &m);
    assert_true(kit_deliver(&k, 1, 0, PAXOS_MSG_WROTE));
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    kit_no_rules(&k);
    kit_pass(&k, 1000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

static void new_coordinator_has_the_values_that_the_old_one_acknowledged(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, 1, PAXOS_MSG_WRITE); /* replica 1 misses the value */
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    kit_must_lead(&k, 1, 2);
    assert_string_equal(kit_get(&k, 1, "x"), "1");
    kit_release(&k);
}

static void first_coordinator_is_fenced_by_its_next_write(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 0);
    uint64_t sent = kit_append(&k, 0, "x", "old");
    kit_must_lead(&k, 1, 2);
    kit_connect_all(&k);
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, sent), MU_E_UNKNOWN_OUTCOME);
    assert_int_equal(k.nodes[0].fenced, 1);
    assert_int_equal(kit_answer(&k, kit_append(&k, 0, "y", "1")), MU_E_FENCED);
    kit_pass(&k, 2000);
    for (int i = 0; i < 3; i++) {
        assert_string_equal(kit_get(&k, i, "x"), "-");
    }
    kit_release(&k);
}

static void racing_elections_end_with_the_later_epoch(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_hold(&k, KIT_ANY, KIT_ANY, KIT_ANY);
    kit_lead(&k, 0, 1);
    kit_lead(&k, 1, 2);
    kit_run(&k);
    kit_deliver(&k, 0, 2, PAXOS_MSG_PROMISE_ASK); /* replica 2 promises epoch 1 first */
    kit_run(&k);
    kit_deliver(&k, 2, 0, PAXOS_MSG_PROMISED); /* epoch 1 has its quorum, and writes */
    kit_run(&k);
    kit_deliver(&k, 1, 2, PAXOS_MSG_PROMISE_ASK);
    kit_run(&k);
    kit_deliver(&k, 0, 2, PAXOS_MSG_WRITE); /* too late: replica 2 rejects it */
    kit_run(&k);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(k.nodes[0].led, MU_E_FENCED);
    assert_int_equal(k.nodes[1].led, 0);
    assert_int_equal(kit_view(&k, 2).promised.epoch, 2);
    kit_release(&k);
}

/* Only a faulty election gives several leaders the same epoch. The log must stay correct
 * even then. */
static void racing_elections_of_one_epoch_end_with_one_leader(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_lead(&k, 0, 1);
    kit_lead(&k, 1, 1);
    kit_lead(&k, 2, 1);
    kit_pass(&k, 20000);
    int leaders = 0;
    for (int i = 0; i < 3; i++) {
        assert_int_not_equal(k.nodes[i].led, KIT_PENDING);
        leaders += kit_view(&k, i).leads;
    }
    assert_int_equal(leaders, 1);
    kit_release(&k);
}

/* Replica 0 has written x only to itself, and the next value, y, only to itself and
 * replica 1. */
static void new_leader_fills_holes_with_no_op_values(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, KIT_ANY, 0, PAXOS_MSG_WROTE);
    kit_drop(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    k.rules.count = 1;
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_run(&k);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    kit_must_lead(&k, 2, 2);
    assert_string_equal(kit_get(&k, 2, "x"), "-");
    assert_string_equal(kit_get(&k, 2, "y"), "1");    /* the new leader found y */
    assert_int_equal(kit_view(&k, 2).committed, 4);   /* epoch, nothing, y, epoch */
    assert_int_equal(kit_answer(&k, x), KIT_PENDING); /* the client's leader is dead */
    assert_int_equal(kit_answer(&k, y), KIT_PENDING);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 2); /* replica 0 has dropped x */
    kit_release(&k);
}

static void filling_holes_without_a_quorum_waits(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    kit_drop(&k, 2, 1, PAXOS_MSG_WROTE); /* replica 2 promises, but its votes get lost */
    kit_lead(&k, 1, 2);
    kit_pass(&k, 30000);
    assert_int_equal(k.nodes[1].led, KIT_PENDING);
    assert_string_equal(kit_get(&k, 1, "x"), "-");
    assert_string_equal(kit_explain(&k, 1),
                        "this master needs the promises or votes of 2 of 3 replicas "
                        "(10.0.0.0:5050 has been away for 30 s)");
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(k.nodes[1].led, 0);
    assert_string_equal(kit_get(&k, 1, "x"), "1");
    kit_release(&k);
}

/* For one position, two replicas have accepted different values, in epochs 1 and 2. The
 * leader of epoch 3 writes the value with the highest ballot that it finds in the
 * answers. */
static void filling_with_inconsistent_values_takes_the_highest_ballot(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "of 1"); /* only on replica 0 */
    kit_run(&k);
    kit_isolate(&k, 0);
    kit_no_rules(&k);
    kit_drop(&k, 1, 2, PAXOS_MSG_WRITE);
    kit_lead(&k, 1, 2); /* the entry of epoch 2 is only on replica 1 */
    kit_pass(&k, 500);
    kit_isolate(&k, 1);
    assert_int_equal(k.nodes[1].led, KIT_PENDING);
    kit_no_rules(&k);
    kit_connect(&k, 0, 1);
    kit_must_lead(&k, 0, 3); /* finds both values, and takes the value of epoch 2 */
    assert_string_equal(kit_get(&k, 0, "x"), "-");
    assert_string_equal(kit_get(&k, 1, "x"), "-");
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 1);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

static void value_is_kept_if_the_only_replica_that_learned_it_crashes(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, 2, KIT_ANY);
    kit_drop(&k, 0, 1, PAXOS_MSG_COMMITTED);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    assert_string_equal(kit_get(&k, 1, "x"), "-"); /* accepted, but not known as chosen */
    kit_crash(&k, 0);
    kit_no_rules(&k);
    kit_must_lead(&k, 2, 2);
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    uint64_t y = kit_append(&k, 2, "y", "1");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, y), 0);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

static void
pending_appends_and_lead_requests_are_answered_when_a_leader_resigns(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 0);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_resign(&k, 0);
    assert_int_equal(kit_answer(&k, x), MU_E_UNKNOWN_OUTCOME);
    kit_lead(&k, 0, 2);
    kit_resign(&k, 0);
    assert_int_equal(k.nodes[0].led, -ECANCELED);
    kit_release(&k);
}

/* The next election decides about values whose outcome is unknown, before the leader
 * writes anything new. */
static void next_election_decides_an_append_with_an_unknown_outcome(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_hold(&k, KIT_ANY, 0, PAXOS_MSG_WROTE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_resign(&k, 0);
    assert_int_equal(kit_answer(&k, x), MU_E_UNKNOWN_OUTCOME);
    kit_no_rules(&k);
    kit_must_lead(&k, 0, 1); /* the same epoch again */
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    kit_release(&k);
}

/* Only one replica knows that a position is chosen. While the leader waits for the value
 * from that replica, the replica crashes. */
static void election_completes_if_the_replica_being_fetched_from_crashes(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_drop(&k, 1, 0, KIT_ANY);
    kit_drop(&k, 1, 2, PAXOS_MSG_COMMITTED);
    kit_lead(&k, 1, 1);
    kit_run(&k);
    assert_int_equal(k.nodes[1].led, 0);
    kit_no_rules(&k);
    kit_drop(&k, 2, 0, PAXOS_MSG_PROMISED);
    kit_drop(&k, 1, 0, PAXOS_MSG_SNAPSHOT);
    kit_drop(&k, 1, 0, PAXOS_MSG_COMMITTED);
    kit_lead(&k, 0, 2);
    kit_run(&k);
    assert_int_equal(k.nodes[0].p->co.state, PAXOS_FETCHING);
    kit_crash(&k, 1);
    kit_no_rules(&k);
    kit_pass(&k, 6000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* The map arrives while the leader settles the same positions. */
static void leader_finishes_settling_even_if_a_map_arrives(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_drop(&k, 1, 0, PAXOS_MSG_WRITE);
    kit_drop(&k, 1, 2, PAXOS_MSG_COMMITTED);
    kit_hold(&k, 1, 0, PAXOS_MSG_SNAPSHOT);
    kit_lead(&k, 1, 1);
    kit_run(&k);
    assert_true(kit_waiting(&k, 1, 0, PAXOS_MSG_SNAPSHOT) > 0);
    kit_drop(&k, 1, 0, PAXOS_MSG_PROMISED);
    kit_drop(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_hold(&k, 2, 0, PAXOS_MSG_WROTE);
    kit_lead(&k, 0, 2);
    kit_run(&k);
    assert_int_equal(k.nodes[0].p->co.state, PAXOS_SETTLING);
    assert_true(kit_deliver(&k, 1, 0, PAXOS_MSG_SNAPSHOT));
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

/* ---- limits, and disks ---- */

static void appends_over_the_in_flight_limit_wait_and_then_succeed(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    for (size_t i = 0; i < PAXOS_IN_FLIGHT + 10; i++) {
        kit_append(&k, 0, "x", "1");
    }
    assert_int_equal(kit_view(&k, 0).in_flight, PAXOS_IN_FLIGHT);
    assert_int_equal(kit_view(&k, 0).waiting, 10);
    uint64_t last = kit_append(&k, 0, "y", "1");
    kit_no_rules(&k);
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE); /* replicas 0 and 1 are a quorum */
    for (int turns = 0; kit_answer(&k, last) != 0; turns++) {
        assert_true(turns < 100000);
        while (kit_deliver(&k, 0, 1, PAXOS_MSG_WRITE)) {
        }
        kit_durable(&k, 1, SIZE_MAX);
        kit_durable(&k, 0, SIZE_MAX);
        while (kit_deliver(&k, 1, 0, PAXOS_MSG_WROTE)) {
        }
    }
    assert_int_equal(kit_view(&k, 0).in_flight, 0);
    kit_release(&k);
}

static void append_is_refused_when_too_many_bytes_are_waiting(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 1, 1);
    kit_must_lead(&k, 0, 1);
    k.nodes[0].holds_disk = true;
    size_t bytes = 0;
    uint64_t first = kit_append_bytes(&k, 0, "x", 1024 * 1024), last = first;
    while (kit_answer(&k, last) == KIT_PENDING) {
        bytes += 1024 * 1024;
        assert_true(bytes < 2 * (PAXOS_IN_FLIGHT_BYTES + PAXOS_WAITING_BYTES));
        last = kit_append_bytes(&k, 0, "x", 1024 * 1024);
    }
    assert_int_equal(kit_answer(&k, last), -ENOBUFS);
    assert_true(bytes >= PAXOS_IN_FLIGHT_BYTES + PAXOS_WAITING_BYTES);
    k.nodes[0].holds_disk = false;
    kit_run(&k);
    for (uint64_t token = first; token < last; token++) {
        assert_int_equal(kit_answer(&k, token), 0);
    }
    kit_release(&k);
}

static void leader_stops_if_its_disk_fails(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    k.nodes[0].holds_disk = true;
    kit_hold(&k, KIT_ANY, 0, PAXOS_MSG_WROTE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    k.nodes[0].disk_status = -EIO;
    kit_durable(&k, 0, 1);
    /* The two other replicas have stored x. */
    assert_int_equal(kit_answer(&k, x), MU_E_UNKNOWN_OUTCOME);
    assert_int_equal(kit_answer(&k, kit_append(&k, 0, "y", "1")), -EIO);
    kit_lead(&k, 0, 2);
    assert_int_equal(k.nodes[0].led, -EIO);
    assert_int_equal(kit_view(&k, 0).failed, -EIO);
    assert_true(strncmp(kit_explain(&k, 0), "the log cannot be written: ", 27) == 0);
    assert_true(kit_said(&k, 0, "this replica stops"));
    assert_true(paxos_deadline_ms(k.nodes[0].p) == UINT64_MAX);
    kit_no_rules(&k);
    kit_must_lead(&k, 1, 3); /* the others continue */
    assert_string_equal(kit_get(&k, 1, "x"), "1");
    kit_release(&k);
}

static void
attempt_to_lead_fails_if_the_disk_fails_while_asking_for_promises(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    k.nodes[0].disk_status = -ENOSPC;
    kit_hold(&k, KIT_ANY, 0, PAXOS_MSG_PROMISED);
    kit_lead(&k, 0, 1);
    kit_run(&k);
    assert_int_equal(k.nodes[0].led, -ENOSPC);
    kit_release(&k);
}

/* Replica 0 learns many positions between its request for promises and the last promise.
 * That promise reports values at positions far higher than the position in the
 * request. */
static void
late_promise_counts_after_the_coordinator_has_learned_many_positions(void **state)
{
    (void)state;
    static const uint64_t far = 5 * PAXOS_WINDOW;
    static const struct paxos_ballot none, old = {1, 1, 1};
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_drop(&k, 0, KIT_ANY, PAXOS_MSG_PROMISE_ASK);
    kit_lead(&k, 0, 2);
    kit_run(&k);
    struct paxos_value *nothing = paxos_value_create(PAXOS_NOTHING, NULL, 0);
    struct paxos_message values = {
        .type = PAXOS_MSG_VALUES, .position = 1, .committed = far};
    for (uint64_t at = 1; at <= far; at++) {
        paxos_message_add(&values, at, &none, nothing);
    }
    kit_say(&k, 1, 0, &values);
    kit_run(&k);
    assert_int_equal(kit_view(&k, 0).committed, far);

    struct paxos_message promised = {.type = PAXOS_MSG_PROMISED,
                                     .ballot = k.nodes[0].p->co.ballot,
                                     .position = 1,
                                     .committed = far};
    paxos_message_add(&promised, far + 2, &old, nothing);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    kit_say(&k, 1, 0, &promised);
    assert_int_equal(kit_waiting(&k, 0, 1, PAXOS_MSG_WRITE), 2);
    struct paxos_message m;
    for (uint64_t at = far + 1; at <= far + 2; at++) {
        assert_true(kit_take(&k, 0, 1, PAXOS_MSG_WRITE, &m));
        assert_int_equal(m.records[0].position, at);
        assert_int_equal(m.records[0].value->kind, PAXOS_NOTHING);
        paxos_message_release(&m);
    }
    paxos_value_unref(nothing);
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(coordinator_is_elected_with_a_quorum),
        cmocka_unit_test(election_without_a_quorum_waits),
        cmocka_unit_test(lost_promises_are_asked_for_again),
        cmocka_unit_test(appended_values_reach_the_map_of_every_replica),
        cmocka_unit_test(append_before_leading_is_refused),
        cmocka_unit_test(
            append_without_a_quorum_waits_and_explanation_names_missing_replicas),
        cmocka_unit_test(explanation_names_the_members_not_seen_since_the_start),
        cmocka_unit_test(health_reports_the_role_the_peers_and_the_lag_of_a_replica),
        cmocka_unit_test(explanation_says_that_votes_are_missing_if_replicas_are_silent),
        cmocka_unit_test(appends_are_answered_in_order),
        cmocka_unit_test(lost_and_doubled_messages_change_nothing),
        cmocka_unit_test(late_answers_of_an_earlier_round_are_ignored),
        cmocka_unit_test(
            late_promise_counts_after_the_coordinator_has_learned_many_positions),
        cmocka_unit_test(new_coordinator_has_the_values_that_the_old_one_acknowledged),
        cmocka_unit_test(first_coordinator_is_fenced_by_its_next_write),
        cmocka_unit_test(racing_elections_end_with_the_later_epoch),
        cmocka_unit_test(racing_elections_of_one_epoch_end_with_one_leader),
        cmocka_unit_test(new_leader_fills_holes_with_no_op_values),
        cmocka_unit_test(filling_holes_without_a_quorum_waits),
        cmocka_unit_test(filling_with_inconsistent_values_takes_the_highest_ballot),
        cmocka_unit_test(value_is_kept_if_the_only_replica_that_learned_it_crashes),
        cmocka_unit_test(
            pending_appends_and_lead_requests_are_answered_when_a_leader_resigns),
        cmocka_unit_test(next_election_decides_an_append_with_an_unknown_outcome),
        cmocka_unit_test(election_completes_if_the_replica_being_fetched_from_crashes),
        cmocka_unit_test(leader_finishes_settling_even_if_a_map_arrives),
        cmocka_unit_test(appends_over_the_in_flight_limit_wait_and_then_succeed),
        cmocka_unit_test(append_is_refused_when_too_many_bytes_are_waiting),
        cmocka_unit_test(leader_stops_if_its_disk_fails),
        cmocka_unit_test(
            attempt_to_lead_fails_if_the_disk_fails_while_asking_for_promises),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
