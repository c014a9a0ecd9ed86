/* How the election's state machine joins, and how it handles sessions. There is one test
 * for each known fault of elections in Mesos. */
#include <stdio.h>

#include "unit/zk/election_kit.h"

/* ---- joining ---- */

static void no_request_is_sent_before_the_session_exists(void **state)
{
    (void)state;
    struct kit *k = kit_create();
    assert_string_equal(STEP(.type = ZKE_EV_DETECT), "");
    contend_as(k, "me");
    assert_string_equal(k->did, "");
    assert_true(zke_deadline_ms(k->m) == UINT64_MAX);
    kit_destroy(k);
}

static void the_lowest_znode_leads_once_a_quorum_confirms_that_it_exists(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    assert_string_equal(created(k, OWN), "look " OWN ";list;");
    assert_string_equal(owner(k, OWN, SESSION, CZXID), "");
    /* The list comes from a read, which does not prove a quorum. */
    assert_string_equal(listed(k, OWN " json.info_0000000006"),
                        "ask " OWN ";look " OWN ";");
    assert_string_equal(asked(k, OWN, START), "elected " EPOCH ";leader me;");
    assert_true(zke_lease_ms(k->m) == START + LEASE);
    kit_destroy(k);
}

static void a_standby_sends_no_quorum_request(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    for (int i = 0; i < 20; i++) {
        assert_null(strstr(tick_due(k), "ask"));
        if (strstr(k->did, "list;") != NULL) {
            listed(k, OWN " " OTHER);
        }
    }
    kit_destroy(k);
}

static void the_lowest_znode_number_wins_whatever_its_label_is(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    assert_string_equal(listed(k, OWN " info_0000000002 json.info_0000000004 0000000001"),
                        "data 0000000001;");
    assert_string_equal(data(k, "0000000001", "old", 7), "leader old;");
    kit_destroy(k);
}

static void znodes_without_a_valid_member_name_are_ignored(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    assert_string_equal(
        listed(k,
               "log_replicas registry json.info_-0000000003 json.info_ json.info "
               "other_0000000001 json.info_00000x0001 json.info_99999999999 "
               "json.info_2147483648 _0000000001 a_b_0000000001 "
               "json.info_0000000000000000000000000000000000000000000000000000000000001 "
               "- _ " OWN),
        "ask " OWN ";look " OWN ";");
    kit_destroy(k);
}

/* ---- a create without an answer ---- */

static void after_a_lost_create_the_znode_is_found_by_its_session_id(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    assert_string_equal(answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST), "");
    STEP(.type = ZKE_EV_SUSPENDED);
    assert_string_equal(ready(k, false, SESSION), "sync;list;");
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    listed(k, OTHER " " OWN " info_0000000004");
    assert_non_null(strstr(k->did, "look " OWN ";look " OTHER ";"));
    assert_null(strstr(k->did, "info_0000000004"));
    /* The machine does not create a second znode. */
    assert_string_equal(owner(k, OWN, SESSION, CZXID), "list;");
    owner(k, OTHER, SESSION + 1, 9);
    assert_string_equal(listed(k, OWN), "ask " OWN ";look " OWN ";");
    assert_string_equal(asked(k, OWN, k->now), "elected " EPOCH ";leader me;");
    kit_destroy(k);
}

static void a_lost_create_is_repeated_if_it_left_no_znode(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    assert_string_equal(tick_due(k), "sync;list;"); /* no event has come */
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    listed(k, OTHER " json.info_0000000004");
    answer(k, ZKE_EV_OWNER, "json.info_0000000004", ZKE_GONE);
    assert_null(strstr(k->did, "create"));
    assert_non_null(strstr(owner(k, OTHER, SESSION + 1, 9), "create;"));
    kit_destroy(k);
}

/* A ZooKeeper server that lags behind may return a list that is older than the create
 * request. */
static void a_lost_create_is_not_repeated_until_a_sync_has_succeeded(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    assert_string_equal(tick_due(k), "sync;list;");
    answer(k, ZKE_EV_SYNCED, "", ZKE_LOST);
    assert_string_equal(listed(k, ""), "");
    assert_string_equal(tick_due(k), "sync;list;");
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    assert_string_equal(listed(k, ""), "create;");
    kit_destroy(k);
}

static void a_lost_request_for_the_owner_of_a_znode_is_repeated(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    tick_due(k);
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    listed(k, OWN " " OTHER);
    answer(k, ZKE_EV_OWNER, OWN, ZKE_LOST);
    assert_null(strstr(owner(k, OTHER, SESSION + 1, 9), "create"));
    assert_string_equal(tick_due(k), "sync;list;");
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    assert_non_null(strstr(listed(k, OWN " " OTHER), "look " OWN));
    owner(k, OWN, SESSION, CZXID);
    assert_null(strstr(k->did, "create"));
    kit_destroy(k);
}

static void after_a_lost_create_only_the_newest_of_many_znodes_are_checked(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    tick_due(k);
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    char names[4096] = "";
    for (int i = 0; i < 100; i++) { /* in mixed order: 0, 37, 74, 11, ... */
        size_t len = strlen(names);
        snprintf(names + len, sizeof(names) - len, "%sjson.info_%010d", i > 0 ? " " : "",
                 i * 37 % 100);
    }
    listed(k, names);
    assert_non_null(strstr(k->did, "look json.info_0000000099;"));
    assert_non_null(strstr(k->did, "look json.info_0000000068;"));
    assert_null(strstr(k->did, "look json.info_0000000067;"));
    kit_destroy(k);
}

/* This session has two znodes: the answer to the first create request was lost, and the
 * machine's search did not find that znode. */
static void a_second_znode_of_this_session_is_removed(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    assert_string_equal(listed(k, OTHER " " OWN), "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "me", SESSION), "remove " OTHER ";");
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    assert_string_equal(listed(k, OWN), "ask " OWN ";look " OWN ";");
    assert_string_equal(asked(k, OWN, k->now), "elected " EPOCH ";leader me;");
    kit_destroy(k);
}

static void a_removal_without_effect_is_repeated_with_the_next_list(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OTHER " " OWN);
    assert_string_equal(data(k, OTHER, "me", SESSION), "remove " OTHER ";");
    assert_string_equal(tick_due(k), "list;");
    assert_string_equal(listed(k, OTHER " " OWN), "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "me", SESSION), "remove " OTHER ";");
    kit_destroy(k);
}

/* After a lost answer, the machine does not know yet which znode is its own. */
static void
the_own_znode_is_not_removed_during_the_search_after_a_lost_create(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    tick_due(k);
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    assert_string_equal(listed(k, OWN), "look " OWN ";data " OWN ";");
    assert_null(strstr(data(k, OWN, "me", SESSION), "remove"));
    assert_string_equal(owner(k, OWN, SESSION, CZXID), "ask " OWN ";look " OWN ";list;");
    kit_destroy(k);
}

/* ---- sessions ---- */

static void answers_of_an_older_session_change_nothing(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    STEP(.type = ZKE_EV_EXPIRED, .text = "expired");
    assert_string_equal(created(k, OWN), "");
    assert_string_equal(answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST), "");
    assert_string_equal(ready(k, true, SESSION + 9), "create;list;");
    /* Late answers about the old session. */
    assert_string_equal(owner(k, OWN, SESSION, CZXID), "");
    assert_string_equal(asked(k, OWN, k->now), "");
    assert_string_equal(created(k, "json.info_0000000008"), "look json.info_0000000008;");
    assert_string_equal(owner(k, "json.info_0000000008", SESSION, 3), "create;");
    kit_destroy(k);
}

static void an_expired_session_ends_the_leadership_and_the_master_rejoins(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    assert_string_equal(STEP(.type = ZKE_EV_EXPIRED, .text = "expired"),
                        "lost;leader none;");
    assert_string_equal(ready(k, true, SESSION + 1), "create;list;");
    listed(k, "");
    created(k, "json.info_0000000007");
    owner(k, "json.info_0000000007", SESSION + 1, 0x44);
    listed(k, "json.info_0000000007");
    assert_string_equal(asked(k, "json.info_0000000007", k->now),
                        "elected 4000000000000044;leader me;");
    kit_destroy(k);
}

/* The machine waits until the server has removed the old znode, however long that
 * takes. */
static void
the_own_znode_of_an_old_session_is_not_deleted_or_reported_as_leader(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_EXPIRED, .text = "expired");
    ready(k, true, SESSION + 1);
    assert_string_equal(listed(k, OWN), "data " OWN ";");
    /* The machine has already reported that there is no leader. */
    assert_string_equal(data(k, OWN, "me", SESSION), "");
    created(k, "json.info_0000000007");
    owner(k, "json.info_0000000007", SESSION + 1, 0x44);
    assert_string_equal(listed(k, OWN " json.info_0000000007"), "");
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, "json.info_0000000007"),
                        "ask json.info_0000000007;look json.info_0000000007;");
    kit_destroy(k);
}

/* MESOS-422: a master that is restarted quickly finds its old znode, with another id. */
static void
an_earlier_process_at_the_same_address_leads_until_its_session_ends(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN " " OTHER);
    assert_string_equal(data(k, OTHER, "my-old-id", SESSION - 1), "leader my-old-id;");
    assert_null(zke_znode_of(k->m, &(struct mu_member){.id = "me"}));
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, OWN), "ask " OWN ";look " OWN ";leader none;");
    kit_destroy(k);
}

static void detectors_keep_the_leader_until_the_session_is_over(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    assert_string_equal(STEP(.type = ZKE_EV_SUSPENDED), "");
    assert_string_equal(tick_at(k, k->now + T - 1), "");
    assert_string_equal(ready(k, false, SESSION), "list;");
    assert_string_equal(listed(k, OWN " " OTHER), "");
    STEP(.type = ZKE_EV_SUSPENDED);
    assert_string_equal(STEP(.type = ZKE_EV_EXPIRED, .text = "x"), "leader none;");
    assert_string_equal(ready(k, true, SESSION + 1), "create;list;");
    assert_string_equal(listed(k, OTHER), "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "other", 7), "leader other;");
    kit_destroy(k);
}

static void a_change_that_was_missed_is_found_after_a_reconnect(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    STEP(.type = ZKE_EV_SUSPENDED);
    assert_string_equal(ready(k, false, SESSION), "list;");
    assert_string_equal(listed(k, "json.info_0000000004 " OWN),
                        "data json.info_0000000004;");
    assert_string_equal(data(k, "json.info_0000000004", "third", 7), "leader third;");
    kit_destroy(k);
}

static void a_deleted_election_path_restarts_the_session(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    assert_string_equal(answer(k, ZKE_EV_LISTED, "", ZKE_GONE), "restart;");
    assert_string_equal(STEP(.type = ZKE_EV_EXPIRED, .text = "restart"),
                        "lost;leader none;");
    assert_string_equal(ready(k, true, SESSION + 1), "create;list;");
    assert_string_equal(answer(k, ZKE_EV_CREATED, NULL, ZKE_GONE), "");
    assert_string_equal(answer(k, ZKE_EV_LISTED, "", ZKE_GONE), "restart;");
    kit_destroy(k);
}

/* The znode has no session. It is left over from a former master, in a tree that was
 * copied or restored. */
static void a_znode_without_a_session_is_ignored_and_removed(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    assert_string_equal(listed(k, OWN " " OTHER), "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "gone", 0), "remove " OTHER ";list;");
    /* The server has refused to remove the znode. It is still in the list, but does not
     * block the election. */
    assert_string_equal(listed(k, OWN " " OTHER), "ask " OWN ";look " OWN ";");
    assert_string_equal(asked(k, OWN, k->now), "elected " EPOCH ";leader me;");
    kit_destroy(k);
}

static void an_unreadable_znode_is_removed_only_if_it_has_no_session(void **state)
{
    (void)state;
    for (int64_t session = 0; session <= 8; session += 8) {
        struct kit *k = kit_creating();
        created(k, OWN);
        owner(k, OWN, SESSION, CZXID);
        listed(k, OWN " " OTHER);
        assert_string_equal(answer(k, ZKE_EV_DATA, OTHER, ZKE_REFUSED),
                            "error;whose " OTHER ";");
        assert_string_equal(STEP(.type = ZKE_EV_WHOSE, .name = OTHER, .owner = session),
                            session == 0 ? "remove " OTHER ";list;" : "");
        kit_destroy(k);
    }
}

static void
a_detector_ignores_a_znode_without_a_session_but_does_not_remove_it(void **state)
{
    (void)state;
    struct kit *k = kit_create();
    STEP(.type = ZKE_EV_DETECT);
    assert_string_equal(ready(k, true, SESSION), "list;");
    assert_string_equal(listed(k, OWN " " OTHER " json.info_0000000004"),
                        "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "gone", 0), "list;");
    assert_string_equal(listed(k, OWN " " OTHER " json.info_0000000004"),
                        "data json.info_0000000004;");
    assert_string_equal(data(k, "json.info_0000000004", NULL, 0), "list;");
    assert_string_equal(listed(k, OWN " " OTHER " json.info_0000000004"),
                        "data " OWN ";");
    assert_string_equal(data(k, OWN, "next", 9), "leader next;");
    kit_destroy(k);
}

/* If somebody deletes the path, sequence numbers start from 0 again. Then a living master
 * may get the name of the znode that the machine has been ignoring. */
static void an_ignored_znode_name_counts_again_after_our_candidacy_ends(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN " " OTHER);
    data(k, OTHER, "gone", 0);
    listed(k, OWN " " OTHER);
    asked(k, OWN, k->now);
    STEP(.type = ZKE_EV_CHANGED);
    assert_non_null(strstr(listed(k, OTHER), "lost;"));
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, OTHER), "data " OTHER ";");
    assert_string_equal(data(k, OTHER, "other", 9), "leader other;");
    kit_destroy(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_request_is_sent_before_the_session_exists),
        cmocka_unit_test(the_lowest_znode_leads_once_a_quorum_confirms_that_it_exists),
        cmocka_unit_test(a_standby_sends_no_quorum_request),
        cmocka_unit_test(the_lowest_znode_number_wins_whatever_its_label_is),
        cmocka_unit_test(znodes_without_a_valid_member_name_are_ignored),
        cmocka_unit_test(after_a_lost_create_the_znode_is_found_by_its_session_id),
        cmocka_unit_test(a_lost_create_is_repeated_if_it_left_no_znode),
        cmocka_unit_test(a_lost_create_is_not_repeated_until_a_sync_has_succeeded),
        cmocka_unit_test(a_lost_request_for_the_owner_of_a_znode_is_repeated),
        cmocka_unit_test(after_a_lost_create_only_the_newest_of_many_znodes_are_checked),
        cmocka_unit_test(a_second_znode_of_this_session_is_removed),
        cmocka_unit_test(a_removal_without_effect_is_repeated_with_the_next_list),
        cmocka_unit_test(
            the_own_znode_is_not_removed_during_the_search_after_a_lost_create),
        cmocka_unit_test(answers_of_an_older_session_change_nothing),
        cmocka_unit_test(an_expired_session_ends_the_leadership_and_the_master_rejoins),
        cmocka_unit_test(
            the_own_znode_of_an_old_session_is_not_deleted_or_reported_as_leader),
        cmocka_unit_test(
            an_earlier_process_at_the_same_address_leads_until_its_session_ends),
        cmocka_unit_test(detectors_keep_the_leader_until_the_session_is_over),
        cmocka_unit_test(a_change_that_was_missed_is_found_after_a_reconnect),
        cmocka_unit_test(a_deleted_election_path_restarts_the_session),
        cmocka_unit_test(a_znode_without_a_session_is_ignored_and_removed),
        cmocka_unit_test(an_unreadable_znode_is_removed_only_if_it_has_no_session),
        cmocka_unit_test(
            a_detector_ignores_a_znode_without_a_session_but_does_not_remove_it),
        cmocka_unit_test(an_ignored_znode_name_counts_again_after_our_candidacy_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
