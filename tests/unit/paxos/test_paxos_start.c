/* How a new log begins, and how a replica gets its vote. */
#include "kit.h"

#include <muster/error.h>

/* Replicas 0, 1 and 2 have all reached STARTING with the same members. Replica 0 has
 * learned this of the others and has moved on to VOTING. Replicas 1 and 2 are still
 * STARTING, and do not know that replica 0 votes. */
static void first_one_votes(struct kit *k)
{
    kit_init(k, 3, 2);
    kit_connect_all(k);
    while (kit_status(k, 0) != PAXOS_STARTING || kit_status(k, 1) != PAXOS_STARTING ||
           kit_status(k, 2) != PAXOS_STARTING) {
        kit_pass(k, 50);
    }
    kit_drop(k, 0, KIT_ANY, PAXOS_MSG_STATUS);
    kit_pass(k, 1000);
    assert_int_equal(kit_status(k, 0), PAXOS_VOTING);
    assert_int_equal(kit_status(k, 1), PAXOS_STARTING);
    assert_int_equal(kit_status(k, 2), PAXOS_STARTING);
}

static void three_empty_replicas_begin_a_log(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(kit_view(&k, i).members->count, 3);
        assert_string_equal(kit_explain(&k, i), "");
    }
    kit_release(&k);
}

static void single_replica_leads_and_keeps_its_values_across_a_restart(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 1, 1);
    kit_must_lead(&k, 0, 1);
    uint64_t x = kit_append(&k, 0, "x", "1");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_crash(&k, 0);
    kit_start(&k, 0);
    kit_must_lead(&k, 0, 2);
    assert_string_equal(kit_get(&k, 0, "x"), "1");
    kit_release(&k);
}

static void log_begins_only_when_the_third_replica_connects(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 2, 2);
    kit_connect_all(&k);
    kit_lead(&k, 0, 1);
    kit_pass(&k, 60000);
    assert_int_equal(kit_status(&k, 0), PAXOS_EMPTY);
    assert_int_equal(k.nodes[0].led, KIT_PENDING);
    assert_string_equal(kit_explain(&k, 0),
                        "2 of 3 masters are connected: a new log begins when all 3 that "
                        "--quorum=2 expects have been connected at the same time");
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_pass(&k, 4000);
    for (int i = 0; i < 3; i++) {
        assert_true(kit_votes(&k, i));
    }
    assert_int_equal(k.nodes[0].led, 0);
    kit_release(&k);
}

/* Every answer of the recovery may get lost. The replica then asks again. */
static void lost_status_answers_are_asked_for_again(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 3, 2);
    kit_drop(&k, 1, KIT_ANY, PAXOS_MSG_STATUS);
    kit_drop(&k, 2, 0, PAXOS_MSG_STATUS_ASK);
    kit_connect_all(&k);
    kit_pass(&k, 30000);
    assert_int_equal(kit_status(&k, 0), PAXOS_EMPTY);
    assert_true(k.dropped > 20);
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    for (int i = 0; i < 3; i++) {
        assert_true(kit_votes(&k, i));
    }
    kit_release(&k);
}

static void no_log_begins_while_too_many_masters_are_connected(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 4, 2);
    kit_connect_all(&k);
    kit_pass(&k, 30000);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(kit_status(&k, i), PAXOS_EMPTY);
    }
    assert_string_equal(kit_explain(&k, 0),
                        "4 masters are connected, --quorum=2 is for 3: "
                        "stop one, or give all of them a larger "
                        "quorum");
    kit_crash(&k, 3);
    kit_pass(&k, 12000);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    kit_release(&k);
}

static void no_log_begins_if_one_master_has_a_different_quorum(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 2, 2);
    k.nodes[2].quorum = 3;
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_pass(&k, 30000);
    assert_int_equal(kit_status(&k, 0), PAXOS_EMPTY);
    assert_int_equal(kit_status(&k, 2), PAXOS_EMPTY);
    assert_string_equal(
        kit_explain(&k, 0),
        "10.0.0.2:5050 has --quorum=3, but this master has --quorum=2: give all masters "
        "the same value; 3 of 3 masters are connected: a new log begins "
        "when all 3 that --quorum=2 expects have been connected at the same time");
    assert_string_equal(
        kit_explain(&k, 2),
        "10.0.0.0:5050 has --quorum=2, but this master has --quorum=3: give all masters "
        "the same value; 10.0.0.1:5050 has --quorum=2, but this master has --quorum=3: "
        "give all masters the same value; 3 of 5 masters are connected: a new log begins "
        "when all 5 that --quorum=3 expects have been connected at the same time");
    kit_release(&k);
}

/* A new log begins in two steps: STARTING, then VOTING. In both steps, a replica reports
 * its status only when that status is durable. */
static void replica_reports_its_status_only_when_the_status_is_durable(void **state)
{
    (void)state;
    struct kit k;
    struct paxos_message m;
    kit_init(&k, 3, 2);
    kit_run(&k); /* the replica's id is durable */
    k.nodes[0].holds_disk = true;
    kit_connect_all(&k);
    kit_pass(&k, 2000);
    /* The status is not durable yet. */
    assert_int_equal(kit_status(&k, 0), PAXOS_STARTING);
    assert_int_equal(kit_status(&k, 1), PAXOS_STARTING);
    struct paxos_message ask = {.type = PAXOS_MSG_STATUS_ASK, .quorum = 2};
    kit_hold(&k, 0, 1, PAXOS_MSG_STATUS);
    kit_say(&k, 1, 0, &ask);
    assert_true(kit_take(&k, 0, 1, PAXOS_MSG_STATUS, &m));
    assert_int_equal(m.status, PAXOS_EMPTY);
    paxos_message_release(&m);
    kit_no_rules(&k);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 1), PAXOS_STARTING);
    k.nodes[0].holds_disk = false;
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    kit_release(&k);
}

static void log_begins_after_a_replica_crashes_while_its_peers_are_starting(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_crash(&k, 0);
    kit_pass(&k, 30000);
    assert_int_equal(kit_status(&k, 1), PAXOS_STARTING);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 4000);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    kit_release(&k);
}

/* Replica 0 may have voted, and others may have counted its vote. So no log may begin
 * with other members. */
static void disk_loss_while_a_log_begins_is_explained_to_the_operator(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 30000);
    for (int i = 0; i < 3; i++) {
        assert_true(kit_status(&k, i) != PAXOS_VOTING);
    }
    assert_string_equal(
        kit_explain(&k, 1),
        "this master has begun a new log with 10.0.0.0:5050, which has since lost its "
        "directory: empty the directory replicated_log of all "
        "masters");
    assert_string_equal(
        kit_explain(&k, 0),
        "10.0.0.1:5050 has begun a new log with a different set of masters: "
        "empty the directory replicated_log of all masters, and start 3 "
        "of them");
    kit_release(&k);
}

/* Other replicas may have stored this replica's id. So the replica announces its id only
 * when the id is durable, and keeps the id after a restart. */
static void replica_announces_its_id_only_when_the_id_is_durable(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 3, 2);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    k.nodes[0].holds_disk = true;
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(kit_status(&k, i), PAXOS_EMPTY);
    }
    kit_durable(&k, 0, 1);
    uint64_t id = k.nodes[0].id;
    kit_pass(&k, 1000);
    assert_int_equal(kit_status(&k, 1), PAXOS_STARTING);
    kit_crash(&k, 0);
    k.nodes[0].holds_disk = false;
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    assert_true(k.nodes[0].id == id);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    kit_release(&k);
}

/* A fourth master is listed, but cannot be reached. That master could begin a log with
 * other masters. */
static void no_log_begins_while_an_unreachable_fourth_master_is_listed(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 3, 2);
    kit_known(&k, 0, 4);
    kit_connect_all(&k);
    kit_pass(&k, 10000);
    for (int i = 0; i < 3; i++) {
        assert_true(kit_status(&k, i) != PAXOS_VOTING);
    }
    assert_string_equal(kit_explain(&k, 0), "4 masters are listed (--log_peers, --zk), "
                                            "--quorum=2 is for 3: stop one, or give all "
                                            "of them a larger quorum");
    kit_known(&k, 0, 3);
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    kit_release(&k);
}

/* Two groups of three masters did not see each other. Each group has begun a log. */
static void two_logs(struct kit *k)
{
    kit_init(k, 6, 2);
    for (int first = 0; first < 6; first += 3) {
        kit_connect(k, first, first + 1);
        kit_connect(k, first, first + 2);
        kit_connect(k, first + 1, first + 2);
    }
    kit_pass(k, 3000);
    for (int i = 0; i < 6; i++) {
        assert_true(kit_votes(k, i));
    }
}

static void two_logs_do_not_mix(void **state)
{
    (void)state;
    struct kit k;
    two_logs(&k);
    kit_connect_all(&k);
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_pass(&k, 5000);
    for (int i = 0; i < 6; i++) {
        assert_int_equal(kit_view(&k, i).committed, i < 3 ? 2 : 0);
    }
    assert_true(kit_said(&k, 3, "ignoring a master that has another log"));
    kit_crash(&k, 5);
    kit_wipe(&k, 5);
    kit_start(&k, 5);
    kit_connect_all(&k);
    kit_pass(&k, 5000); /* replica 5 must not choose between the logs */
    assert_int_equal(kit_status(&k, 5), PAXOS_EMPTY);
    assert_int_equal(kit_view(&k, 5).committed, 0);
    assert_string_equal(kit_explain(&k, 5),
                        "10.0.0.0:5050 and 10.0.0.3:5050 have different logs: remove the "
                        "master whose log is not needed from the list of masters, or "
                        "empty its directory replicated_log");
    for (int i = 0; i < 3; i++) {
        kit_cut(&k, 5, i);
    }
    /* Replica 5 reaches only the members of its old log, which know its address. */
    kit_pass(&k, 3000);
    assert_int_equal(kit_status(&k, 5), PAXOS_RECOVERING);
    /* The position that replica 0 has reported belongs to a different log. So replica 5
     * must not try to catch up to that position. */
    kit_connect_all(&k);
    kit_pass(&k, 20000);
    assert_int_equal(kit_status(&k, 5), PAXOS_RECOVERING);
    assert_string_equal(kit_explain(&k, 5), "this replica has read the log and waits for "
                                            "the leading master to make it a member");
    kit_release(&k);
}

/* Replicas 1 and 2 know that replica 0 has begun the log. They have read nothing of the
 * log when replica 0 loses its disk. */
static void loss_of_a_log_that_has_just_begun_is_explained_to_the_operator(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_drop(&k, KIT_ANY, 0, PAXOS_MSG_FETCH);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 1), PAXOS_RECOVERING);
    assert_int_equal(kit_status(&k, 2), PAXOS_RECOVERING);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_no_rules(&k);
    kit_start(&k, 0);
    kit_connect_all(&k);
    kit_pass(&k, 20000);
    for (int i = 0; i < 3; i++) {
        assert_true(kit_status(&k, i) != PAXOS_VOTING);
    }
    assert_string_equal(
        kit_explain(&k, 1),
        "this master knows that a log has begun, but no connected replica votes in it: "
        "start the master that votes, or, if its directory "
        "was lost, empty the directory replicated_log of all masters");
    assert_string_equal(kit_explain(&k, 0),
                        "10.0.0.1:5050 knows that a log has begun, but no connected "
                        "replica votes in it: start the master that votes, or, if its "
                        "directory was lost, empty the directory replicated_log of all "
                        "masters");
    kit_release(&k);
}

/* Replica 0 votes and counts on replicas 1 and 2. While replica 0 is away, a fourth
 * master must not begin another log with replicas 1 and 2. Otherwise both logs would have
 * a quorum. */
static void fourth_master_does_not_take_a_place_in_a_log_that_begins(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_isolate(&k, 0);
    kit_start(&k, 3);
    kit_connect(&k, 3, 1);
    kit_connect(&k, 3, 2);
    kit_pass(&k, 30000);
    assert_int_equal(kit_status(&k, 1), PAXOS_STARTING);
    assert_int_equal(kit_status(&k, 2), PAXOS_STARTING);
    assert_true(kit_status(&k, 3) != PAXOS_VOTING);
    assert_string_equal(
        kit_explain(&k, 1),
        "this master has begun a new log with 10.0.0.0:5050, which is away: "
        "start it, or empty the directory replicated_log of all masters");
    kit_connect_all(&k);
    kit_pass(&k, 15000);
    assert_true(kit_votes(&k, 0) && kit_votes(&k, 1) && kit_votes(&k, 2));
    assert_int_equal(kit_status(&k, 3), PAXOS_RECOVERING);
    kit_release(&k);
}

/* Replica 1 learns that it is a member of a log that has begun. Its disk is slow. */
static void member_with_a_slow_disk_votes_once_its_status_is_durable(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_isolate(&k, 2);
    k.nodes[1].holds_disk = true;
    kit_pass(&k, 1000);
    assert_int_equal(kit_status(&k, 1), PAXOS_RECOVERING);
    kit_pass(&k, 2000);
    /* The status is not durable yet. */
    assert_int_equal(kit_status(&k, 1), PAXOS_RECOVERING);
    k.nodes[1].holds_disk = false;
    kit_pass(&k, 2000);
    assert_true(kit_votes(&k, 1));
    kit_must_lead(&k, 0, 1); /* only replica 1 can vote for it */
    kit_release(&k);
}

static void replica_that_was_cut_off_while_the_log_began_recovers(void **state)
{
    (void)state;
    struct kit k;
    first_one_votes(&k);
    kit_no_rules(&k);
    kit_isolate(&k, 2);
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 1)); /* replica 0 has reported that all members agreed */
    kit_must_lead(&k, 0, 1);
    kit_append(&k, 0, "x", "1");
    kit_run(&k);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 2));
    assert_string_equal(kit_get(&k, 2, "x"), "1");
    kit_release(&k);
}

/* A status that is older than ten seconds does not count. */
static void status_answers_older_than_ten_seconds_do_not_count(void **state)
{
    (void)state;
    struct kit k;
    kit_init(&k, 2, 2);
    kit_connect_all(&k);
    kit_pass(&k, 1000);
    kit_drop(&k, 1, 0, PAXOS_MSG_STATUS);
    kit_pass(&k, 11000);
    kit_start(&k, 2);
    kit_connect_all(&k);
    kit_pass(&k, 5000);
    assert_int_equal(kit_status(&k, 0), PAXOS_EMPTY);
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    assert_true(kit_votes(&k, 0));
    kit_release(&k);
}

/* Replica 5 has lost its disk. It begins to read the log of replicas 3 and 4. Then
 * replicas 0, 1 and 2 appear with another log. Replica 5 must stop, although it has
 * already asked for the first log. */
static void recovering_replica_detects_a_second_log_before_it_has_a_snapshot(void **state)
{
    (void)state;
    struct kit k;
    two_logs(&k);
    kit_crash(&k, 5);
    kit_wipe(&k, 5);
    kit_start(&k, 5);
    kit_drop(&k, 5, KIT_ANY, PAXOS_MSG_FETCH);
    kit_connect(&k, 5, 3);
    kit_connect(&k, 5, 4);
    kit_pass(&k, 2000);
    assert_int_equal(kit_status(&k, 5), PAXOS_RECOVERING);
    kit_connect_all(&k);
    kit_pass(&k, 2000);
    kit_no_rules(&k);
    kit_pass(&k, 20000);
    /* Replica 5 must not choose between the logs. */
    assert_int_equal(kit_view(&k, 5).members->count, 0);
    assert_non_null(strstr(kit_explain(&k, 5), "have different logs"));
    for (int i = 0; i < 3; i++) {
        kit_cut(&k, 5, i);
    }
    kit_pass(&k, 3000);
    assert_true(kit_view(&k, 5).members->log == kit_view(&k, 3).members->log);
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_empty_replicas_begin_a_log),
        cmocka_unit_test(single_replica_leads_and_keeps_its_values_across_a_restart),
        cmocka_unit_test(log_begins_only_when_the_third_replica_connects),
        cmocka_unit_test(lost_status_answers_are_asked_for_again),
        cmocka_unit_test(no_log_begins_while_too_many_masters_are_connected),
        cmocka_unit_test(no_log_begins_if_one_master_has_a_different_quorum),
        cmocka_unit_test(replica_reports_its_status_only_when_the_status_is_durable),
        cmocka_unit_test(log_begins_after_a_replica_crashes_while_its_peers_are_starting),
        cmocka_unit_test(disk_loss_while_a_log_begins_is_explained_to_the_operator),
        cmocka_unit_test(replica_announces_its_id_only_when_the_id_is_durable),
        cmocka_unit_test(no_log_begins_while_an_unreachable_fourth_master_is_listed),
        cmocka_unit_test(two_logs_do_not_mix),
        cmocka_unit_test(loss_of_a_log_that_has_just_begun_is_explained_to_the_operator),
        cmocka_unit_test(fourth_master_does_not_take_a_place_in_a_log_that_begins),
        cmocka_unit_test(member_with_a_slow_disk_votes_once_its_status_is_durable),
        cmocka_unit_test(replica_that_was_cut_off_while_the_log_began_recovers),
        cmocka_unit_test(status_answers_older_than_ten_seconds_do_not_count),
        cmocka_unit_test(
            recovering_replica_detects_a_second_log_before_it_has_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
