/* How a replica catches up: value by value, or with the whole map in parts. */
#include "kit.h"

#include <muster/error.h>

#define BIG (600u * 1024)

/* Replica 0 leads three replicas. Its map is so large that it is sent in several parts.
 * Replica 2 has missed more values than the others keep. */
static void far_behind(struct kit *k)
{
    kit_init_voting(k, 3, 2);
    kit_must_lead(k, 0, 1);
    kit_isolate(k, 2);
    for (int i = 0; i < 20; i++) {
        char key[8];
        (void)snprintf(key, sizeof(key), "k%d", i % 8);
        kit_append_bytes(k, 0, key, BIG);
        kit_run(k);
    }
    assert_true(k->nodes[0].p->kept.first > 3);
}

static void reconnected_replica_fetches_the_values_that_it_missed(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 2);
    for (int i = 0; i < 1000; i++) {
        kit_append(&k, 0, "x", i % 2 == 0 ? "even" : "odd");
    }
    kit_run(&k);
    kit_drop(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT); /* the values are enough */
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 2);
    kit_crash(&k, 2); /* the values are durable */
    kit_start(&k, 2);
    assert_string_equal(kit_get(&k, 2, "x"), "odd");
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* Only the message for one position in the middle got lost. */
static void replica_fetches_the_value_of_a_lost_write(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message m;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    /* With this value, replica 2 is past position 1. A replica that is not past that
     * position would get a snapshot and not single values. */
    kit_append(&k, 0, "first", "1");
    kit_pass(&k, 2000);
    kit_hold(&k, 2, 0, PAXOS_MSG_FETCH);
    kit_hold(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    assert_true(kit_take(&k, 0, 2, PAXOS_MSG_WRITE, &m));
    paxos_message_release(&m);
    k.rules.count--;
    kit_append(&k, 0, "y", "1");
    kit_run(&k);
    assert_true(kit_take(&k, 2, 0, PAXOS_MSG_FETCH, &m));
    assert_int_equal(m.position, 3);
    paxos_message_release(&m);
    kit_no_rules(&k);
    kit_pass(&k, 3000); /* the request got lost, too */
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

static void replica_that_is_far_behind_gets_a_snapshot(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    kit_connect_all(&k);
    kit_pass(&k, 4000);
    assert_true(kit_said(&k, 2, "the map was taken over from another replica"));
    kit_assert_same(&k, 0, 2);
    assert_true(kit_votes(&k, 2));
    uint64_t id = k.nodes[2].id;
    kit_crash(&k, 2);
    kit_start(&k, 2);
    assert_true(k.nodes[2].id == id && kit_votes(&k, 2));
    kit_assert_same(&k, 0, 2);
    kit_crash(&k, 1);
    kit_connect_all(&k);
    uint64_t x = kit_append(&k, 0, "x", "1"); /* needs the vote of replica 2 */
    kit_pass(&k, 2000);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_release(&k);
}

static void snapshot_transfer_survives_duplicated_and_lost_parts(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    kit_hold(&k, 0, 2, PAXOS_MSG_SNAPSHOT);
    kit_hold(&k, 1, 2, PAXOS_MSG_SNAPSHOT);
    kit_connect_all(&k);
    size_t parts = 0;
    for (int turn = 0; kit_view(&k, 2).committed < 21; turn++) {
        assert_true(turn < 40);
        kit_run(&k);
        /* This part gets lost. Replica 2 repeats its request, perhaps to another
         * replica. */
        if (turn == 2) {
            kit_drop(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT);
            k.rules.count--;
            kit_pass(&k, 6000);
        }
        kit_twice(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT);
        while (kit_deliver(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT)) {
            parts++;
        }
    }
    assert_true(parts > 8);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* The replica waits for slow parts. If it asked another replica, the transfer would have
 * to start again, because that replica has a different map. */
static void replica_waits_for_slow_snapshot_parts_from_the_same_sender(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    kit_hold(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT);
    kit_connect_all(&k);
    kit_run(&k);
    assert_true(kit_deliver(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT));
    kit_run(&k);
    int sender = kit_waiting(&k, 0, 2, PAXOS_MSG_SNAPSHOT) > 0 ? 0 : 1;
    for (int part = 0; part < 2; part++) {
        kit_pass(&k, 4000);
        assert_int_equal(kit_waiting(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT), 1);
        assert_true(kit_deliver(&k, sender, 2, PAXOS_MSG_SNAPSHOT));
        kit_run(&k);
    }
    assert_int_equal(kit_waiting(&k, sender, 2, PAXOS_MSG_SNAPSHOT), 1);
    kit_isolate(&k, sender); /* the next part never comes */
    kit_pass(&k, 1500);
    assert_int_equal(kit_waiting(&k, 1 - sender, 2, PAXOS_MSG_SNAPSHOT), 1);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    kit_assert_same(&k, 1 - sender, 2);
    kit_release(&k);
}

/* If the first part arrives twice, the second copy must not start the transfer again. */
static void duplicated_first_part_does_not_restart_a_snapshot_transfer(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message first;
    far_behind(&k);
    kit_hold(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT);
    kit_connect_all(&k);
    kit_run(&k);
    assert_true(kit_waiting(&k, KIT_ANY, 2, PAXOS_MSG_SNAPSHOT) > 0);
    int from = TAILQ_FIRST(&k.messages)->from;
    kit_twice(&k, from, 2, PAXOS_MSG_SNAPSHOT);
    assert_true(kit_deliver(&k, from, 2, PAXOS_MSG_SNAPSHOT));
    assert_true(kit_take(&k, from, 2, PAXOS_MSG_SNAPSHOT, &first));
    assert_int_equal(first.part, 0);
    kit_run(&k);
    assert_true(kit_deliver(&k, from, 2, PAXOS_MSG_SNAPSHOT));
    assert_int_equal(k.nodes[2].p->in.next, 2);
    kit_say(&k, from, 2, &first);
    assert_int_equal(k.nodes[2].p->in.next, 2);
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* Two of five replicas ask the leader in turn while it writes. If the leader took a new
 * snapshot of the map for each request, neither replica would get a complete map. */
static void
two_replicas_can_fetch_snapshots_from_the_leader_at_the_same_time(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 3);
    kit_isolate(&k, 4);
    for (int i = 0; i < 20; i++) {
        char key[8];
        (void)snprintf(key, sizeof(key), "k%d", i % 8);
        kit_append_bytes(&k, 0, key, BIG);
        kit_run(&k);
    }
    kit_connect(&k, 3, 0); /* replicas 3 and 4 can ask only the leader */
    kit_connect(&k, 4, 0);
    kit_hold(&k, 3, 0, PAXOS_MSG_FETCH);
    kit_hold(&k, 4, 0, PAXOS_MSG_FETCH);
    kit_run(&k);
    kit_pass(&k, 1000);
    for (int turn = 0; kit_view(&k, 3).committed < 20 || kit_view(&k, 4).committed < 20;
         turn++) {
        assert_true(turn < 40);
        for (int i = 3; i < 5; i++) {
            (void)kit_deliver(&k, i, 0, PAXOS_MSG_FETCH);
            kit_append(&k, 0, "x", "1");
            kit_run(&k);
        }
    }
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    kit_assert_same(&k, 0, 3);
    kit_assert_same(&k, 0, 4);
    kit_release(&k);
}

/* Each request arrives twice. The answers must not cause more and more requests. */
static void duplicated_fetch_requests_do_not_cause_more_requests(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_isolate(&k, 2);
    for (int i = 0; i < 13; i++) {
        kit_append_bytes(&k, 0, "x", BIG);
        kit_run(&k);
    }
    assert_true(k.nodes[0].p->kept.first <= 2);
    kit_hold(&k, 2, KIT_ANY, PAXOS_MSG_FETCH);
    kit_connect_all(&k);
    kit_pass(&k, 1000);
    size_t asked = 0;
    while (kit_view(&k, 2).committed < 14) {
        kit_twice(&k, 2, KIT_ANY, PAXOS_MSG_FETCH);
        while (kit_deliver(&k, 2, KIT_ANY, PAXOS_MSG_FETCH)) {
            asked++;
        }
        assert_true(asked < 100);
        kit_run(&k);
    }
    assert_true(asked <= 20); /* two values for each request */
    kit_release(&k);
}

static void replica_catches_up_from_another_peer_if_a_snapshot_never_arrives(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    kit_drop(&k, 0, 2, PAXOS_MSG_SNAPSHOT);
    kit_connect_all(&k);
    kit_pass(&k, 10000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* Replica 2 has received the whole map, but its disk cannot store the map. */
static void replica_stops_if_its_disk_cannot_store_a_received_map(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    k.nodes[2].holds_disk = true;
    kit_connect_all(&k);
    kit_run(&k);
    assert_true(k.nodes[2].rewrites > 0);
    k.nodes[2].disk_status = -ENOSPC;
    kit_durable(&k, 2, SIZE_MAX);
    assert_int_equal(kit_view(&k, 2).failed, -ENOSPC);
    kit_run(&k);
    kit_hold(&k, 2, KIT_ANY, KIT_ANY);
    kit_lead(&k, 2, 2);
    assert_int_equal(k.nodes[2].led, -ENOSPC);
    /* A working replica would reject this old ballot at once. */
    struct paxos_message ask = {
        .type = PAXOS_MSG_PROMISE_ASK, .ballot = {0, 1, 1}, .position = 1};
    kit_say(&k, 1, 2, &ask);
    kit_pass(&k, 5000); /* replica 2 sends nothing more */
    assert_int_equal(kit_waiting(&k, 2, KIT_ANY, KIT_ANY), 0);
    kit_no_rules(&k);
    kit_crash(&k, 2); /* its old journal is complete */
    k.nodes[2].holds_disk = false;
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_pass(&k, 4000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* A replica that is still catching up is elected. */
static void leader_that_is_far_behind_gets_the_map_first(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    kit_crash(&k, 0);
    kit_connect_all(&k);
    kit_lead(&k, 2, 2);
    kit_pass(&k, 6000);
    assert_int_equal(k.nodes[2].led, 0);
    kit_assert_same(&k, 1, 2);
    kit_release(&k);
}

/* The sender makes its snapshot in steps, and commits values between them. */
static void snapshot_contains_the_changes_between_its_steps(void **state)
{
    (void)state;
    struct kit k;
    far_behind(&k);
    k.nodes[0].holds_work = true;
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_drop(&k, 0, 2, PAXOS_MSG_VALUES);
    kit_connect(&k, 0, 2);
    kit_pass(&k, 2500);
    assert_true(paxos_has_work(k.nodes[0].p));
    kit_append(&k, 0, "k0", "passed");
    kit_append(&k, 0, "k7", "ahead");
    kit_run(&k);
    assert_false(kit_said(&k, 2, "the map was taken over"));
    k.nodes[0].holds_work = false;
    kit_run(&k); /* no time passes, so replica 2 does not ask again */
    kit_assert_same(&k, 0, 2);
    assert_string_equal(kit_get(&k, 2, "k0"), "passed");
    kit_release(&k);
}

/* Replica 2 has two parts of a snapshot, and asks for the third. A value was chosen while
 * the snapshot was made, so a second snapshot of that position has other parts. */
static void begin_a_transfer(struct kit *k, struct paxos_message *out_next)
{
    far_behind(k);
    kit_append_bytes(k, 0, "k8", BIG);
    k->nodes[0].holds_work = true;
    kit_drop(k, 0, 2, PAXOS_MSG_WRITE);
    kit_hold(k, 0, 2, PAXOS_MSG_SNAPSHOT);
    kit_connect(k, 0, 2);
    kit_pass(k, 2500);
    kit_append_bytes(k, 0, "k0", BIG);
    kit_run(k);
    k->nodes[0].holds_work = false;
    for (int part = 0; part < 2; part++) {
        kit_run(k);
        assert_true(kit_deliver(k, 0, 2, PAXOS_MSG_SNAPSHOT));
    }
    assert_true(kit_take(k, 2, 0, PAXOS_MSG_FETCH, out_next));
}

/* Replica 2 acts as version 0.1.0 does: it neither asks for ids nor sees them. */
static void fetch_without_id(struct kit *k, uint32_t part, struct paxos_message *out)
{
    kit_say(k, 2, 0,
            &(struct paxos_message){.type = PAXOS_MSG_FETCH,
                                    .position = 2,
                                    .committed = part > 0 ? kit_view(k, 0).committed : 0,
                                    .part = part});
    kit_run(k);
    assert_true(kit_take(k, 0, 2, PAXOS_MSG_SNAPSHOT, out));
}

static void parts_for_a_receiver_without_ids_fit_across_a_restart(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message m;
    struct rlog_state got = {0};
    begin_a_transfer(&k, &m);
    paxos_message_release(&m);
    kit_drop(&k, 2, KIT_ANY, PAXOS_MSG_FETCH);
    kit_pass(&k, 2000); /* the sender stores its position */
    for (uint32_t part = 0, parts = 1; part < parts; part++) {
        if (part == 2) {
            kit_crash(&k, 0);
            kit_start(&k, 0);
            kit_connect_all(&k);
            fetch_without_id(&k, part, &m); /* the receiver ignores a second part 0 */
            paxos_message_release(&m);
        }
        fetch_without_id(&k, part, &m);
        parts = part == 0 ? m.parts : parts;
        assert_int_equal(m.part, part);
        const struct paxos_value *v = m.records[0].value;
        assert_int_equal(rlog_state_replay(&got, v->bytes, v->len, NULL), 0);
        paxos_message_release(&m);
    }
    assert_int_equal(got.map.count, k.nodes[0].p->state.map.count);
    rlog_state_release(&got);
    kit_release(&k);
}

/* Otherwise the parts stay in memory, and the next fetch asks for the rest of them. */
static void parts_are_dropped_if_values_overtake_them(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message m;
    begin_a_transfer(&k, &m);
    paxos_message_release(&m);
    m = (struct paxos_message){.type = PAXOS_MSG_VALUES};
    for (size_t i = 0; i < k.chosen.count; i++) {
        paxos_message_add(&m, i + 1, &m.ballot, k.chosen.v[i]);
    }
    kit_say(&k, 0, 2, &m);
    kit_pass(&k, 7000);
    kit_assert_same(&k, 0, 2);
    assert_int_equal(k.nodes[2].p->in.state.map.count, 0);
    kit_release(&k);
}

/* Here the mixed parts would lack the key k1. */
static void parts_of_two_snapshots_of_one_position_are_not_mixed(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message next;
    begin_a_transfer(&k, &next);
    /* Replica 2 is suspended until the sender has freed the snapshot and made another. */
    uint64_t tick_ms = k.nodes[2].p->tick_ms;
    k.nodes[2].p->tick_ms = UINT64_MAX;
    kit_pass(&k, 32000);
    kit_say(&k, 1, 0, &(struct paxos_message){.type = PAXOS_MSG_FETCH, .position = 1});
    kit_run(&k);
    assert_int_equal(k.nodes[0].p->out.position, next.committed);
    /* The sender begins again, so that the receiver need not wait for a time-out. */
    struct paxos_message first;
    kit_say(&k, 2, 0,
            &(struct paxos_message){.type = PAXOS_MSG_FETCH,
                                    .position = next.position,
                                    .committed = next.committed,
                                    .part = next.part});
    assert_true(kit_take(&k, 0, 2, PAXOS_MSG_SNAPSHOT, &first));
    assert_int_equal(first.part, 0);
    paxos_message_release(&first); /* it gets lost, and the request arrives twice */
    kit_say(&k, 2, 0, &next);
    kit_no_rules(&k);
    kit_run(&k);
    k.nodes[2].p->tick_ms = tick_ms;
    kit_pass(&k, 7000);
    kit_assert_same(&k, 0, 2);
    kit_release(&k);
}

/* The keys that the copy has passed may differ in the new map. */
static void snapshot_for_another_replica_ends_when_the_map_is_replaced(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_append_bytes(&k, 0, "a", BIG);
    kit_append(&k, 0, "b", "1");
    kit_pass(&k, 2000);
    k.nodes[2].holds_work = true;
    kit_say(&k, 1, 2,
            &(struct paxos_message){
                .type = PAXOS_MSG_FETCH, .ballot.replica = 1, .position = 1});
    assert_non_null(k.nodes[2].p->out.snapshot.copy);
    kit_isolate(&k, 2);
    for (int i = 0; i < 15; i++) {
        kit_append_bytes(&k, 0, "a", BIG);
        kit_run(&k);
    }
    kit_connect_all(&k);
    kit_pass(&k, 4000);
    assert_true(kit_said(&k, 2, "the map was taken over"));
    assert_null(k.nodes[2].p->out.snapshot.copy);
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reconnected_replica_fetches_the_values_that_it_missed),
        cmocka_unit_test(replica_fetches_the_value_of_a_lost_write),
        cmocka_unit_test(replica_that_is_far_behind_gets_a_snapshot),
        cmocka_unit_test(snapshot_transfer_survives_duplicated_and_lost_parts),
        cmocka_unit_test(replica_waits_for_slow_snapshot_parts_from_the_same_sender),
        cmocka_unit_test(duplicated_first_part_does_not_restart_a_snapshot_transfer),
        cmocka_unit_test(
            two_replicas_can_fetch_snapshots_from_the_leader_at_the_same_time),
        cmocka_unit_test(duplicated_fetch_requests_do_not_cause_more_requests),
        cmocka_unit_test(
            replica_catches_up_from_another_peer_if_a_snapshot_never_arrives),
        cmocka_unit_test(replica_stops_if_its_disk_cannot_store_a_received_map),
        cmocka_unit_test(snapshot_contains_the_changes_between_its_steps),
        cmocka_unit_test(parts_of_two_snapshots_of_one_position_are_not_mixed),
        cmocka_unit_test(parts_for_a_receiver_without_ids_fit_across_a_restart),
        cmocka_unit_test(parts_are_dropped_if_values_overtake_them),
        cmocka_unit_test(snapshot_for_another_replica_ends_when_the_map_is_replaced),
        cmocka_unit_test(leader_that_is_far_behind_gets_the_map_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
