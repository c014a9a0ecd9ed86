/* Which replicas vote: replicas that are replaced, return, or want to become members. */
#include "kit.h"

#include <muster/error.h>

#include "base/check.h"

/* Replica 0 leads three replicas. Replica 2 has been cut off for a long time. Replica 3
 * is new and asks replica 0 for membership. Its JOIN message has not been delivered
 * yet. */
static void about_to_join(struct kit *k)
{
    kit_init_voting(k, 3, 2);
    kit_must_lead(k, 0, 1);
    uint64_t before = kit_append(k, 0, "before", "1");
    kit_run(k);
    assert_int_equal(kit_answer(k, before), 0);
    kit_isolate(k, 2);
    kit_pass(k, 11000);
    kit_start(k, 3);
    kit_hold(k, 3, 0, PAXOS_MSG_JOIN);
    kit_connect(k, 3, 0);
    kit_connect(k, 3, 1);
    kit_pass(k, 3000);
    assert_true(kit_waiting(k, 3, 0, PAXOS_MSG_JOIN) > 0);
    kit_no_rules(k);
}

static void new_replica_replaces_an_unreachable_member(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 3));
    assert_true(kit_is_member(&k, 0, 3) && !kit_is_member(&k, 0, 2));
    kit_crash(&k, 1); /* the vote of the new member is needed */
    uint64_t after = kit_append(&k, 0, "after", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, after), 0);
    kit_assert_same(&k, 0, 3);
    kit_release(&k);
}

static void unreachable_member_is_replaced_only_after_ten_seconds(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_start(&k, 3);
    kit_connect(&k, 3, 0);
    kit_connect(&k, 3, 1);
    kit_isolate(&k, 2);
    kit_pass(&k, 9000);
    assert_true(kit_is_member(&k, 0, 2));
    assert_int_equal(kit_status(&k, 3), PAXOS_RECOVERING);
    assert_true(kit_said(&k, 0, "address=10.0.0.3:5050 members=3"));
    assert_string_equal(kit_explain(&k, 3), "this replica has read the log and waits for "
                                            "the leading master to make it a member");
    kit_pass(&k, 4000);
    assert_false(kit_is_member(&k, 0, 2));
    assert_true(kit_votes(&k, 3));
    kit_release(&k);
}

/* Replica 0 has sent two batches and wants to replace replica 2 by replica 3. Then
 * replica 0 crashes, and replica 1 leads with replica 2. The entry that replica 0 has
 * left must not make replica 3 a member later. Replica 3 may be gone for good, and then
 * the loss of one more master would stop the log. */
static void
member_replacement_begun_by_a_deposed_leader_is_not_applied_later(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "1");
    kit_append(&k, 0, "x", "2");
    kit_pass(&k, 500);
    kit_crash(&k, 0);
    kit_crash(&k, 3);
    kit_no_rules(&k);
    kit_connect(&k, 1, 2);
    kit_must_lead(&k, 1, 2);
    kit_crash(&k, 1);
    kit_start(&k, 0);
    kit_connect(&k, 0, 2);
    kit_must_lead(&k, 2, 3);
    assert_true(kit_is_member(&k, 2, 2) && !kit_is_member(&k, 2, 3));
    assert_string_equal(kit_get(&k, 2, "x"), "-");
    kit_release(&k);
}

/* Replica 0 wants to replace replica 2 by replica 3, but nothing can be chosen for a
 * while. When values can be chosen again, replica 2 is back and replica 3 is gone. */
static void delayed_replacement_is_dropped_if_the_old_member_is_back(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_hold(&k, 3, 0, PAXOS_MSG_JOIN);
    kit_hold(&k, 0, 1, PAXOS_MSG_WRITE);
    uint64_t x = kit_append(&k, 0, "x", "1");
    assert_true(kit_deliver(&k, 3, 0, PAXOS_MSG_JOIN));
    kit_pass(&k, 3000);
    kit_crash(&k, 3);
    kit_pass(&k, 3000);
    kit_no_rules(&k);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    assert_int_equal(kit_answer(&k, x), 0);
    assert_true(kit_is_member(&k, 0, 2) && !kit_is_member(&k, 0, 3));
    kit_release(&k);
}

/* The leader has just started. A replica that it has not met yet is not necessarily away:
 * that replica may connect a second later. */
static void restarted_leader_waits_before_replacing_a_member_it_has_not_seen(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_start(&k, 3);
    kit_connect(&k, 3, 1);
    kit_connect(&k, 3, 2);
    kit_pass(&k, 2000);
    kit_crash(&k, 0);
    kit_start(&k, 0);
    kit_connect(&k, 0, 1);
    kit_connect(&k, 0, 3);
    kit_lead(&k, 0, 2);
    kit_pass(&k, 8000);
    assert_int_equal(k.nodes[0].led, 0);
    assert_true(kit_is_member(&k, 0, 2));
    kit_pass(&k, 5000);
    assert_false(kit_is_member(&k, 0, 2));
    assert_true(kit_is_member(&k, 0, 3));
    kit_release(&k);
}

static void no_member_is_replaced_while_two_are_away(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 3);
    kit_isolate(&k, 4);
    kit_start(&k, 5);
    for (int i = 0; i < 3; i++) {
        kit_connect(&k, 5, i);
    }
    kit_pass(&k, 20000);
    assert_int_equal(kit_status(&k, 5), PAXOS_RECOVERING);
    assert_true(kit_said(&k, 0, "has no place in the log"));
    kit_connect_all(&k);
    kit_cut(&k, 4, 0);
    kit_pass(&k, 12000);
    assert_true(kit_votes(&k, 5));
    assert_true(kit_is_member(&k, 0, 3) && !kit_is_member(&k, 0, 4));
    kit_release(&k);
}

static void wiped_disk_comes_back_as_another_replica_at_the_same_address(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    uint64_t old = k.nodes[2].id;
    kit_crash(&k, 2);
    kit_wipe(&k, 2);
    kit_start(&k, 2);
    assert_true(k.nodes[2].id != old);
    kit_connect_all(&k);
    /* The new replica has the old one's address, so the leader does not wait ten
     * seconds. */
    kit_pass(&k, 4000);
    assert_true(kit_votes(&k, 2));
    assert_int_equal(paxos_members_find(kit_view(&k, 0).members, old), -1);
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    kit_crash(&k, 2);
    kit_start(&k, 2);
    assert_true(kit_votes(&k, 2));
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    kit_release(&k);
}

static void wiped_replicas_do_not_join_if_two_of_three_disks_are_lost(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    for (int i = 1; i < 3; i++) {
        kit_crash(&k, i);
        kit_wipe(&k, i);
    }
    kit_start(&k, 1);
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_pass(&k, 60000);
    assert_int_equal(kit_status(&k, 1), PAXOS_EMPTY);
    assert_int_equal(kit_status(&k, 2), PAXOS_EMPTY);
    assert_string_equal(kit_explain(&k, 1),
                        "1 of 3 replicas have the log, and 2 are needed to continue: "
                        "start the others with "
                        "their own replicated_log directories (a copy of another "
                        "master's directory does not count)");
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    kit_release(&k);
}

/* A master with an empty disk is elected. */
static void leader_with_an_empty_disk_makes_itself_a_member(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 1, 1);
    kit_append(&k, 1, "x", "1");
    kit_run(&k);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_start(&k, 0);
    kit_resign(&k, 1);
    kit_connect_all(&k);
    kit_lead(&k, 0, 2);
    kit_pass(&k, 6000);
    assert_int_equal(k.nodes[0].led, 0);
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    assert_true(kit_votes(&k, 0));
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_crash(&k, 2);
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, y), 0); /* with the leader's own vote */
    kit_release(&k);
}

/* The leader's own replica gives no promise, so its journal does not record which ballots
 * the leader has used. */
static void leader_that_is_no_member_uses_no_ballot_twice(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_hold(&k, 0, KIT_ANY, PAXOS_MSG_JOIN);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 0), PAXOS_RECOVERING);
    struct paxos_ballot last = {0};
    for (int i = 0; i < 20; i++) {
        kit_lead(&k, 0, 5); /* as when the registry is recovered again */
        struct paxos_ballot ballot = k.nodes[0].p->co.ballot;
        assert_true(paxos_ballot_cmp(&ballot, &last) > 0);
        last = ballot;
        kit_resign(&k, 0);
    }
    kit_release(&k);
}

static void replaced_replica_that_comes_back_votes_no_more(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_pass(&k, 3000);
    assert_false(kit_is_member(&k, 0, 2));
    kit_append(&k, 0, "x", "1");
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    assert_int_equal(kit_status(&k, 2), PAXOS_RECOVERING);
    assert_true(kit_said(&k, 2, "this replica was replaced by another one"));
    kit_assert_same(&k, 0, 2); /* it still reads the log */
    kit_isolate(&k, 1);
    kit_pass(&k, 12000); /* it becomes a member again when a place is free */
    assert_true(kit_votes(&k, 2));
    assert_true(kit_is_member(&k, 0, 2) && !kit_is_member(&k, 0, 1));
    kit_release(&k);
}

/* The replaced replica does not know that it was replaced, and is elected. Another
 * replica has the entry that replaces it. For the positions after that entry, the elected
 * replica must ask the new members. */
static void replaced_replica_that_is_elected_asks_the_new_members(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_drop(&k, 0, 1, PAXOS_MSG_COMMITTED);
    kit_run(&k);
    assert_true(kit_is_member(&k, 0, 3));
    assert_true(kit_votes(&k, 3));
    /* Replica 1 has accepted the *members* entry, but does not know that it was
     * chosen. */
    assert_false(kit_is_member(&k, 1, 3));
    kit_drop(&k, 0, 1, KIT_ANY);
    uint64_t y = kit_append(&k, 0, "y", "acknowledged");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, y), 0); /* with the votes of replicas 0 and 3 */
    kit_isolate(&k, 0);
    kit_no_rules(&k);
    kit_connect(&k, 2, 1);
    kit_connect(&k, 2, 3);
    kit_connect(&k, 1, 3);
    kit_lead(&k, 2, 2);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[2].led, 0);
    assert_string_equal(kit_get(&k, 2, "y"), "acknowledged");
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 2);
    kit_assert_same(&k, 1, 3);
    kit_release(&k);
}

/* The log has five members. Replica 5 replaces replica 4, but replica 3 does not receive
 * that *members* entry. Two values follow the entry, and replica 3 receives only the
 * second value. Then replica 4, the replaced one, is elected. It must not use the votes
 * of the old members to fill the position of the first value. */
static void old_members_settle_no_position_after_a_members_entry(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 4);
    kit_pass(&k, 11000);
    kit_start(&k, 5);
    for (int i = 0; i < 4; i++) {
        kit_connect(&k, 5, i);
    }
    kit_hold(&k, 5, 0, PAXOS_MSG_JOIN);
    kit_pass(&k, 3000);
    kit_no_rules(&k);
    kit_drop(&k, 0, 3, KIT_ANY);
    kit_drop(&k, 0, 1, PAXOS_MSG_COMMITTED);
    kit_run(&k);
    assert_true(kit_votes(&k, 5) && kit_is_member(&k, 0, 5));
    kit_drop(&k, 0, 1, KIT_ANY);
    kit_drop(&k, 0, 5, PAXOS_MSG_COMMITTED);
    uint64_t y = kit_append(&k, 0, "y", "acknowledged");
    kit_run(&k);
    /* Replicas 0, 2 and 5 have voted for y. Replica 5 does not know that y was chosen. */
    assert_int_equal(kit_answer(&k, y), 0);
    kit_no_rules(&k);
    kit_drop(&k, 3, KIT_ANY, PAXOS_MSG_FETCH);
    kit_drop(&k, 0, 1, KIT_ANY);
    kit_drop(&k, 0, 5, KIT_ANY);
    kit_append(&k, 0, "z", "1");
    kit_run(&k);
    kit_isolate(&k, 0);
    kit_isolate(&k, 2);
    kit_no_rules(&k);
    kit_connect(&k, 4, 1);
    kit_connect(&k, 4, 3);
    kit_hold(&k, 5, KIT_ANY, KIT_ANY);
    kit_lead(&k, 4, 2);
    kit_pass(&k, 1000);
    kit_no_rules(&k);
    kit_connect(&k, 4, 5);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[4].led, 0);
    assert_string_equal(kit_get(&k, 4, "y"), "acknowledged");
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 4);
    kit_release(&k);
}

/* The leader does not ask the new set of members for promises. Instead, a vote for the
 * *members* entry also counts as a promise of the leader's ballot. The leader needs these
 * promises from a quorum of the new members, so the vote of the replaced replica does not
 * count. */
static void vote_of_a_replica_for_its_own_replacement_does_not_count(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_drop(&k, 0, 1, PAXOS_MSG_WRITE);
    kit_run(&k);
    kit_connect(&k, 2, 0); /* just before the entry is chosen */
    kit_pass(&k, 3000);
    assert_false(kit_is_member(&k, 0, 3));
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    assert_true(kit_is_member(&k, 0, 3) && !kit_is_member(&k, 0, 2));
    kit_release(&k);
}

/* Replica 1, which is to stay a member, is dead. Replica 2, which is being replaced, is
 * back. The vote of replica 2 for the *members* entry does not count for this leader, but
 * it does count for the next leader. So this leader must give up, and not wait for
 * ever. */
static void leader_gives_up_if_a_remaining_member_dies_during_a_replacement(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_drop(&k, 0, 1, PAXOS_MSG_WRITE);
    kit_run(&k);
    kit_no_rules(&k);
    kit_crash(&k, 1);
    uint64_t behind = kit_append(&k, 0, "behind", "1");
    kit_connect(&k, 2, 0);
    kit_pass(&k, 4000);
    assert_int_equal(kit_answer(&k, behind), KIT_PENDING);
    kit_pass(&k, 3000);
    assert_int_equal(kit_answer(&k, behind), MU_E_FENCED); /* it was never sent */
    assert_int_equal(k.nodes[0].fenced, 1);
    kit_must_lead(&k, 0, 2);
    assert_true(kit_is_member(&k, 0, 3));
    uint64_t after = kit_append(&k, 0, "after", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, after), 0);
    assert_string_equal(kit_get(&k, 0, "behind"), "-");
    kit_release(&k);
}

/* Replica 1 knows that replica 3 is a member. Replica 3 does not know it yet, and replica
 * 0, which wrote the entry, is gone for good. */
static void new_member_learns_of_its_membership_from_any_replica(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_drop(&k, 0, 3, KIT_ANY);
    kit_run(&k);
    assert_true(kit_is_member(&k, 1, 3));
    assert_int_equal(kit_status(&k, 3), PAXOS_RECOVERING);
    kit_crash(&k, 0);
    kit_no_rules(&k);
    kit_lead(&k, 1, 2);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[1].led, 0);
    assert_true(kit_votes(&k, 3));
    kit_assert_same(&k, 1, 3);
    kit_release(&k);
}

/* Replica 2 was replaced, and has itself completed the *members* entry that replaces it.
 * Replica 1 still regards replica 2 as a member. Replica 3 is a member, but does not know
 * it. */
static void other_replicas_learn_the_new_members_from_a_replaced_replica(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_drop(&k, 0, 3, KIT_ANY);
    kit_drop(&k, 0, 1, PAXOS_MSG_COMMITTED);
    kit_run(&k);
    kit_crash(&k, 0);
    kit_cut(&k, 1, 3);
    kit_connect(&k, 1, 2);
    kit_no_rules(&k);
    kit_drop(&k, 2, 1, PAXOS_MSG_COMMITTED);
    kit_lead(&k, 2, 2);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 2), PAXOS_RECOVERING);
    assert_true(kit_is_member(&k, 2, 3) && !kit_is_member(&k, 1, 3));
    kit_resign(&k, 2);
    kit_no_rules(&k);
    kit_connect(&k, 1, 3);
    kit_lead(&k, 1, 3);
    kit_pass(&k, 5000);
    assert_int_equal(k.nodes[1].led, 0);
    assert_true(kit_votes(&k, 3));
    kit_release(&k);
}

static void writes_after_a_members_entry_wait_until_the_entry_is_chosen(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_hold(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_run(&k);
    uint64_t y = kit_append(&k, 0, "y", "1");
    kit_run(&k);
    assert_int_equal(kit_view(&k, 0).in_flight, 1);
    assert_int_equal(kit_view(&k, 0).waiting, 1);
    kit_no_rules(&k);
    kit_run(&k);
    assert_int_equal(kit_answer(&k, y), 0);
    assert_true(kit_is_member(&k, 0, 3));
    kit_release(&k);
}

/* Restart replica i, with its journal cut off after the record in which it accepted the
 * *members* entry that adds replica 3. So replica i does not know that the entry was
 * chosen. */
static void forget_committed(struct kit *k, int i)
{
    struct kit_node *n = &k->nodes[i];
    kit_crash(k, i);
    struct paxos_entry e = {0};
    struct mu_error err;
    do { /* the accepted entry is the last one that stays */
        assert_true(n->journal.count > 1);
        struct mu_buf *last = &n->journal.v[n->journal.count - 1];
        assert_int_equal(paxos_entry_decode(mu_buf_str(last), last->len, &e, &err), 0);
        bool is_it = e.kind == PAXOS_ENTRY_ACCEPT && e.value->kind == PAXOS_MEMBERS;
        paxos_value_unref(e.value);
        if (is_it) {
            break;
        }
        mu_buf_release(last);
        n->journal.count--;
    } while (true);
    kit_start(k, i);
}

/* Another replica reports that it has the leader's address. The leader must not give its
 * own place to that replica. */
static void leader_does_not_replace_itself(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    memcpy(k.nodes[3].address, k.nodes[0].address, sizeof(k.nodes[3].address));
    kit_start(&k, 3);
    for (int i = 0; i < 3; i++) {
        kit_connect(&k, 3, i);
    }
    kit_pass(&k, 15000);
    assert_true(kit_is_member(&k, 0, 0));
    assert_true(kit_votes(&k, 0));
    assert_int_equal(kit_status(&k, 3), PAXOS_RECOVERING);
    kit_release(&k);
}

static void live_member_is_not_replaced_by_a_replica_with_the_same_address(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    memcpy(k.nodes[3].address, k.nodes[2].address, sizeof(k.nodes[3].address));
    kit_start(&k, 3);
    kit_connect(&k, 3, 0);
    kit_connect(&k, 3, 1);
    kit_pass(&k, 15000);
    assert_true(kit_is_member(&k, 0, 2) && !kit_is_member(&k, 0, 3));
    assert_true(kit_said(&k, 0, "two replicas have the same address"));
    kit_crash(&k, 2);
    kit_pass(&k, 3000);
    assert_true(kit_is_member(&k, 0, 3) && !kit_is_member(&k, 0, 2));
    assert_true(kit_votes(&k, 3));
    kit_release(&k);
}

/* Replica 1 has moved to another address, and a new replica has the old address. The new
 * replica takes the place of replica 2, which is away. */
static void new_replica_may_use_the_former_address_of_a_member(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_crash(&k, 1);
    memcpy(k.nodes[3].address, k.nodes[1].address, sizeof(k.nodes[3].address));
    (void)snprintf(k.nodes[1].address, sizeof(k.nodes[1].address), "10.0.0.9:5050");
    kit_start(&k, 1);
    kit_connect_all(&k);
    struct paxos_health h;
    paxos_health(k.nodes[0].p, &h);
    assert_string_equal(h.v[1].address, "10.0.0.9:5050");
    kit_isolate(&k, 2);
    kit_start(&k, 3);
    kit_connect(&k, 3, 0);
    kit_connect(&k, 3, 1);
    kit_pass(&k, 15000);
    assert_false(kit_said(&k, 0, "two replicas have the same address"));
    assert_true(kit_is_member(&k, 0, 1) && kit_is_member(&k, 0, 3));
    assert_false(kit_is_member(&k, 0, 2));
    assert_true(kit_votes(&k, 3));
    kit_release(&k);
}

/* Replica 0 has lost its disk and leads with the votes of others. Only replica 1 has
 * accepted the first value of replica 0. Then replica 4 writes the same position with the
 * votes of replicas 2 and 3. Replica 0 receives a map that ends at that position. Replica
 * 0 must not conclude that its own value was chosen. */
static void received_map_does_not_prove_that_the_leaders_value_was_chosen(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_start(&k, 0);
    for (int i = 1; i < 4; i++) {
        kit_connect(&k, 0, i);
    }
    kit_cut(&k, 1, 4);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 0), PAXOS_RECOVERING);
    kit_hold(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_hold(&k, 0, 3, PAXOS_MSG_WRITE);
    kit_lead(&k, 0, 1);
    kit_run(&k);
    assert_int_equal(k.nodes[0].p->co.state, PAXOS_SETTLING);
    kit_must_lead(&k, 4, 2);
    kit_pass(&k, 2000);
    /* Replica 0 has the map of replica 2 or 3. */
    assert_int_equal(kit_view(&k, 0).committed, 1);
    kit_isolate(&k, 0);
    kit_no_rules(&k);
    kit_connect_all(&k);
    kit_pass(&k, 5000);
    kit_assert_same(&k, 1, 4); /* kit.c also checks that no position has two values */
    assert_int_equal(kit_view(&k, 1).state->epoch, 2);
    kit_release(&k);
}

/* Replica 1 does not answer. Without replica 1 no other leader could continue either. So
 * replica 0 keeps leading, and waits until its *members* entry is chosen. */
static void leader_without_a_quorum_keeps_waiting_for_its_members_entry(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_hold(&k, 0, 1, PAXOS_MSG_WRITE);
    kit_pass(&k, 15000);
    assert_true(k.nodes[0].p->co.writes_members);
    assert_int_equal(k.nodes[0].fenced, 0);
    assert_true(kit_view(&k, 0).leads);
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    assert_true(kit_is_member(&k, 0, 3) && kit_votes(&k, 3));
    kit_release(&k);
}

/* Replica 3 has replaced replica 2 and knows it. Replica 0 has only accepted that entry,
 * and the disk of replica 1 is lost. Replica 0 is elected, and reaches no replica that it
 * knows as a member. */
static void
leader_is_elected_with_a_new_member_when_the_old_members_are_gone(void **state)
{
    (void)state;
    struct kit k;
    about_to_join(&k);
    kit_run(&k);
    assert_true(kit_is_member(&k, 0, 3) && kit_is_member(&k, 3, 3));
    kit_append(&k, 0, "x", "1");
    kit_pass(&k, 2000);
    forget_committed(&k, 0);
    kit_crash(&k, 1);
    kit_wipe(&k, 1);
    kit_connect(&k, 0, 3);
    assert_false(kit_is_member(&k, 0, 3));
    kit_must_lead(&k, 0, 2);
    assert_true(kit_is_member(&k, 0, 3));
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    uint64_t after = kit_append(&k, 0, "after", "1");
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, after), 0);
    kit_release(&k);
}

/* WRITE goes only to members. A new replica learns who leads from COMMITTED. */
static void a_replica_joins_while_a_write_is_always_under_way(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_crash(&k, 2);
    kit_wipe(&k, 2);
    kit_start(&k, 2);
    kit_hold(&k, 1, 0, PAXOS_MSG_WROTE);
    kit_drop(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT);
    kit_append(&k, 0, "x", "1");
    kit_connect_all(&k);
    for (int turn = 0; !kit_votes(&k, 2); turn++) {
        assert_true(turn < 200);
        k.rules.count -= turn == 60; /* the copy of the map has taken 12 s */
        kit_append(&k, 0, "x", "1");
        kit_pass(&k, 200);
        (void)kit_deliver(&k, 1, 0, PAXOS_MSG_WROTE);
    }
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_replica_joins_while_a_write_is_always_under_way),
        cmocka_unit_test(new_replica_replaces_an_unreachable_member),
        cmocka_unit_test(unreachable_member_is_replaced_only_after_ten_seconds),
        cmocka_unit_test(
            member_replacement_begun_by_a_deposed_leader_is_not_applied_later),
        cmocka_unit_test(delayed_replacement_is_dropped_if_the_old_member_is_back),
        cmocka_unit_test(
            restarted_leader_waits_before_replacing_a_member_it_has_not_seen),
        cmocka_unit_test(no_member_is_replaced_while_two_are_away),
        cmocka_unit_test(wiped_disk_comes_back_as_another_replica_at_the_same_address),
        cmocka_unit_test(wiped_replicas_do_not_join_if_two_of_three_disks_are_lost),
        cmocka_unit_test(leader_with_an_empty_disk_makes_itself_a_member),
        cmocka_unit_test(leader_that_is_no_member_uses_no_ballot_twice),
        cmocka_unit_test(replaced_replica_that_comes_back_votes_no_more),
        cmocka_unit_test(replaced_replica_that_is_elected_asks_the_new_members),
        cmocka_unit_test(old_members_settle_no_position_after_a_members_entry),
        cmocka_unit_test(vote_of_a_replica_for_its_own_replacement_does_not_count),
        cmocka_unit_test(leader_gives_up_if_a_remaining_member_dies_during_a_replacement),
        cmocka_unit_test(new_member_learns_of_its_membership_from_any_replica),
        cmocka_unit_test(other_replicas_learn_the_new_members_from_a_replaced_replica),
        cmocka_unit_test(writes_after_a_members_entry_wait_until_the_entry_is_chosen),
        cmocka_unit_test(leader_does_not_replace_itself),
        cmocka_unit_test(live_member_is_not_replaced_by_a_replica_with_the_same_address),
        cmocka_unit_test(new_replica_may_use_the_former_address_of_a_member),
        cmocka_unit_test(
            leader_is_elected_with_a_new_member_when_the_old_members_are_gone),
        cmocka_unit_test(received_map_does_not_prove_that_the_leaders_value_was_chosen),
        cmocka_unit_test(leader_without_a_quorum_keeps_waiting_for_its_members_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
