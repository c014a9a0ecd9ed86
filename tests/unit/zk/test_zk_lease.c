/* How the election's state machine leads and withdraws, and how it handles refusals and
 * bad data. */
#include <stdio.h>

#include "unit/zk/election_kit.h"

/* ---- the lease ---- */

static void
the_lease_is_renewed_often_and_counts_from_the_time_of_the_request(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    uint64_t start = k->now;
    for (int i = 1; i <= 40; i++) {
        tick_due(k);
        bool is_listing = strstr(k->did, "list") != NULL;
        if (strstr(k->did, "ask") != NULL) {
            uint64_t asked_ms = k->now;
            assert_true(asked_ms <= start + T / 8);
            start = asked_ms;
            k->now += 3; /* the time until the answer */
            assert_string_equal(asked(k, OWN, asked_ms), "");
            assert_true(zke_lease_ms(k->m) == asked_ms + LEASE);
            owner(k, OWN, SESSION, CZXID);
        }
        if (is_listing) {
            listed(k, OWN);
        }
    }
    uint64_t lease = zke_lease_ms(k->m);
    /* A late answer never shortens the lease. */
    assert_string_equal(asked(k, OWN, start - 1), "");
    assert_true(zke_lease_ms(k->m) == lease);
    kit_destroy(k);
}

static void a_disconnected_leader_leads_until_its_lease_is_over(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    uint64_t lease = zke_lease_ms(k->m);
    assert_string_equal(STEP(.type = ZKE_EV_SUSPENDED), "");
    assert_string_equal(tick_at(k, lease - 1), "");
    assert_true(k->elected);
    assert_string_equal(tick_at(k, lease), "lost;leader none;");
    assert_true(zke_lease_ms(k->m) == 0);
    /* The same session continues, so the old znode still exists. The machine deletes the
     * old znode before it creates a new znode. */
    assert_string_equal(ready(k, false, SESSION), "leave " OWN ";list;");
    listed(k, OWN);
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_OK), "create;list;");
    created(k, "json.info_0000000009");
    owner(k, "json.info_0000000009", SESSION, 0x99);
    listed(k, "json.info_0000000009");
    assert_string_equal(asked(k, "json.info_0000000009", k->now),
                        "elected 4000000000000099;leader me;");
    kit_destroy(k);
}

static void the_offset_that_was_read_before_the_lease_raises_the_epoch(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN);
    assert_string_equal(STEP(.type = ZKE_EV_ASKED, .name = OWN, .asked_ms = k->now,
                             .offset = 0x700000000),
                        "elected 4000000700000033;leader me;");
    asked(k, OWN, k->now); /* a leader does not read the offset again */
    uint64_t epoch = zke_epoch(CZXID, 0x700000000);
    assert_true(zke_epoch(CZXID, zke_raised_offset(k->m, epoch + 1)) > epoch + 1);
    /* The offset never shrinks, and no epoch is too high for JSON. */
    assert_true(zke_raised_offset(k->m, zke_epoch(CZXID, 1)) == 0);
    assert_true(zke_raised_offset(k->m, INT64_MAX) == 0);
    kit_destroy(k);
}

static void an_invalid_offset_counts_as_none(void **state)
{
    (void)state;
    static const char *const invalid[] = {
        "", "-1", "12 ", "x", "2305843009213693953", "18446744073709551617"};
    for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++) {
        assert_true(zke_offset_parse(invalid[i], strlen(invalid[i])) == 0);
    }
    assert_true(zke_offset_parse("2305843009213693952", 19) == UINT64_C(1) << 61);
}

/* The answer to a read may come from a ZooKeeper server that has lost the quorum. */
static void reads_alone_do_not_extend_the_lease(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    uint64_t lease = zke_lease_ms(k->m);
    while (k->elected) {
        tick_due(k);
        bool is_listing = strstr(k->did, "list") != NULL;
        if (strstr(k->did, "look") != NULL) {
            owner(k, OWN, SESSION, CZXID);
        }
        if (is_listing) {
            listed(k, OWN);
        }
        assert_true(k->now <= lease);
    }
    kit_destroy(k);
}

static void after_a_freeze_the_lost_leadership_is_reported_first(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    k->now += 10 * T;
    /* A caller may notice the end of the lease before the machine does. */
    assert_true(k->now >= zke_lease_ms(k->m));
    assert_string_equal(listed(k, OWN), "lost;leave " OWN ";list;leader none;");
    kit_destroy(k);
}

/* The core may have seen the end of the lease and stopped leading. */
static void a_late_answer_does_not_renew_an_expired_lease(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    uint64_t lease = zke_lease_ms(k->m);
    tick_due(k);
    uint64_t asked_ms = k->now;
    k->now = lease + 1;
    assert_true(asked_ms + LEASE > k->now);
    assert_non_null(strstr(asked(k, OWN, asked_ms), "lost;leave " OWN ";"));
    kit_destroy(k);
}

static void a_znode_that_somebody_deleted_ends_the_leadership(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    assert_string_equal(listed(k, "json.info_0000000006"),
                        "lost;create;data json.info_0000000006;");
    kit_destroy(k);
    k = kit_leading();
    tick_due(k);
    assert_string_equal(answer(k, ZKE_EV_ASKED, OWN, ZKE_GONE),
                        "lost;create;list;leader none;");
    kit_destroy(k);
    /* The path was deleted, and another session has a znode with the same number. */
    k = kit_leading();
    tick_due(k);
    assert_string_equal(owner(k, OWN, SESSION + 1, 0x77),
                        "lost;create;list;leader none;");
    kit_destroy(k);
}

static void a_standby_whose_znode_was_deleted_creates_a_new_znode(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    assert_string_equal(listed(k, OTHER), "create;"); /* the leader stays the same */
    assert_string_equal(created(k, "json.info_0000000006"),
                        "look json.info_0000000006;list;");
    kit_destroy(k);
}

static void a_new_znode_with_a_lower_number_ends_the_leadership(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, "json.info_0000000000 " OWN),
                        "lost;leave " OWN ";data json.info_0000000000;");
    kit_destroy(k);
}

static void the_lost_leadership_is_reported_before_the_znode_is_deleted(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    assert_string_equal(STEP(.type = ZKE_EV_WITHDRAW), "lost;leave " OWN ";leader none;");
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_OK), "withdrawn;list;");
    kit_destroy(k);
}

/* ---- the watchdog ---- */

static void the_znodes_are_listed_again_even_if_no_watch_fires(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    uint64_t start = k->now;
    bool has_listed = false;
    while (!has_listed) {
        has_listed = strstr(tick_due(k), "list") != NULL;
        assert_in_range(k->now, start, start + T / 2);
    }
    assert_string_equal(listed(k, OWN), "ask " OWN ";look " OWN ";leader none;");
    kit_destroy(k);
}

static void an_unanswered_list_request_restarts_the_session(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    uint64_t start = k->now;
    while (strstr(k->did, "restart") == NULL) {
        tick_due(k);
        assert_true(k->now <= start + T);
    }
    assert_true(k->now == start + T);
    assert_string_equal(STEP(.type = ZKE_EV_EXPIRED, .text = "x"), "leader none;");
    kit_destroy(k);
}

/* After a freeze, the end of the lease and the restart of the session are due at the same
 * time. The restart must be the last action, so that no event gets lost. */
static void the_session_restarts_only_after_all_events_are_reported(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(tick_at(k, k->now + 2 * T),
                        "lost;leave " OWN ";leader none;restart;");
    kit_destroy(k);
}

static void a_change_during_a_list_leads_to_another_list(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "");
    assert_string_equal(listed(k, OWN " " OTHER), "list;");
    kit_destroy(k);
}

/* ---- withdrawing ---- */

static void a_withdrawal_during_the_create_deletes_the_znode_afterwards(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    assert_string_equal(STEP(.type = ZKE_EV_WITHDRAW), "");
    assert_string_equal(created(k, OWN), "leave " OWN ";list;");
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_GONE), "withdrawn;");
    kit_destroy(k);
}

static void a_znode_created_with_an_earlier_member_id_is_replaced(void **state)
{
    (void)state;
    struct kit *k = kit_creating(); /* its znode contains the id "me" */
    STEP(.type = ZKE_EV_WITHDRAW);
    contend_as(k, "myself");
    assert_string_equal(created(k, OWN), "leave " OWN ";list;");
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_OK), "withdrawn;create;");
    created(k, "json.info_0000000006");
    owner(k, "json.info_0000000006", SESSION, 0x66);
    listed(k, "json.info_0000000006");
    assert_string_equal(asked(k, "json.info_0000000006", k->now),
                        "elected 4000000000000066;leader myself;");
    kit_destroy(k);
}

static void a_withdrawal_while_disconnected_completes_at_once(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_SUSPENDED);
    assert_string_equal(STEP(.type = ZKE_EV_WITHDRAW), "lost;withdrawn;leader none;");
    assert_string_equal(ready(k, false, SESSION), "leave " OWN ";list;");
    kit_destroy(k);
}

static void a_withdrawal_that_is_not_answered_waits_a_second_only(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_WITHDRAW);
    uint64_t start = k->now;
    while (strstr(k->did, "withdrawn") == NULL) {
        tick_due(k);
        assert_true(k->now <= start + 1000);
    }
    kit_destroy(k);
}

static void a_deletion_whose_answer_is_lost_is_repeated(void **state)
{
    (void)state;
    struct kit *k = kit_leading();
    STEP(.type = ZKE_EV_WITHDRAW);
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_LOST), "");
    assert_string_equal(tick_due(k), "leave " OWN ";");
    assert_string_equal(answer(k, ZKE_EV_LEFT, OWN, ZKE_GONE), "withdrawn;list;");
    kit_destroy(k);
}

/* The process has withdrawn, but its znode would mislead the other masters. */
static void the_znode_of_a_lost_create_is_deleted_after_a_withdrawal(void **state)
{
    (void)state;
    struct kit *k = kit_create();
    contend_as(k, "me");
    ready(k, true, SESSION);
    listed(k, "");
    answer(k, ZKE_EV_CREATED, NULL, ZKE_LOST);
    STEP(.type = ZKE_EV_SUSPENDED);
    assert_string_equal(STEP(.type = ZKE_EV_WITHDRAW), "withdrawn;");
    assert_string_equal(ready(k, false, SESSION), "sync;list;");
    answer(k, ZKE_EV_SYNCED, "", ZKE_OK);
    listed(k, OWN);
    assert_non_null(strstr(owner(k, OWN, SESSION, CZXID), "leave " OWN ";"));
    kit_destroy(k);
}

/* ---- the leader's data ---- */

static void
a_znode_that_is_gone_before_it_is_read_causes_another_list_request(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN " " OTHER);
    assert_string_equal(answer(k, ZKE_EV_DATA, OTHER, ZKE_GONE), "list;");
    assert_string_equal(listed(k, OWN), "ask " OWN ";look " OWN ";");
    kit_destroy(k);
}

static void data_is_ignored_if_its_znode_is_no_longer_the_smallest(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN " " OTHER);
    STEP(.type = ZKE_EV_CHANGED);
    listed(k, OWN " json.info_0000000004");
    assert_string_equal(data(k, OTHER, "other", 7), "");
    assert_string_equal(data(k, "json.info_0000000004", "fourth", 8), "leader fourth;");
    kit_destroy(k);
}

static void
unreadable_data_means_no_leader_and_is_read_again_with_growing_pauses(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    STEP(.type = ZKE_EV_CHANGED);
    listed(k, OWN " json.info_0000000004");
    assert_string_equal(data(k, "json.info_0000000004", NULL, 8), "leader none;");
    uint64_t asked_at = k->now, gap = 0;
    size_t count = 0;
    while (count < 10) {
        tick_due(k);
        bool is_listing = strstr(k->did, "list") != NULL;
        if (strstr(k->did, "data") != NULL) {
            assert_true(k->now - asked_at >= gap && k->now - asked_at <= 60000);
            gap = k->now - asked_at;
            asked_at = k->now;
            count++;
            if (count % 2 == 0) {
                data(k, "json.info_0000000004", NULL, 8);
            } else { /* or ZooKeeper refuses the read */
                assert_string_equal(
                    answer(k, ZKE_EV_DATA, "json.info_0000000004", ZKE_REFUSED),
                    "error;whose json.info_0000000004;");
            }
        }
        if (is_listing) {
            listed(k, OWN " json.info_0000000004");
        }
    }
    assert_true(gap == 60000);
    kit_destroy(k);
}

/* ---- refusals ---- */

static void a_refused_candidacy_is_logged_and_retried_with_growing_pauses(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    uint64_t gap = 0, before = k->now;
    assert_string_equal(answer(k, ZKE_EV_CREATED, NULL, ZKE_REFUSED), "error;");
    for (size_t tries = 0; tries < 10;) {
        tick_due(k);
        bool is_listing = strstr(k->did, "list") != NULL;
        if (strstr(k->did, "create") != NULL) {
            assert_true(k->now - before >= gap);
            assert_true(k->now - before >= 2000 && k->now - before <= 60000);
            gap = k->now - before;
            before = k->now;
            tries++;
            assert_string_equal(answer(k, ZKE_EV_CREATED, NULL, ZKE_REFUSED), "error;");
        }
        if (is_listing) {
            listed(k, "");
        }
    }
    assert_true(gap == 60000);
    kit_destroy(k);
}

static void a_refused_list_is_logged_and_retried_with_growing_pauses(void **state)
{
    (void)state;
    struct kit *k = kit_create();
    STEP(.type = ZKE_EV_DETECT);
    assert_string_equal(ready(k, true, SESSION), "list;");
    uint64_t gap = 0, before = k->now;
    for (size_t tries = 0; tries < 10; tries++) {
        assert_string_equal(answer(k, ZKE_EV_LISTED, "", ZKE_REFUSED), "error;");
        assert_string_equal(tick_due(k), "list;");
        assert_true(k->now - before >= gap && k->now - before <= 60000);
        gap = k->now - before;
        before = k->now;
    }
    assert_true(gap == 60000);
    assert_string_equal(listed(k, OTHER), "data " OTHER ";");
    kit_destroy(k);
}

static void a_refused_quorum_request_is_logged_and_gives_no_lease(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    created(k, OWN);
    owner(k, OWN, SESSION, CZXID);
    listed(k, OWN);
    assert_string_equal(answer(k, ZKE_EV_ASKED, OWN, ZKE_REFUSED), "error;");
    assert_false(k->elected);
    kit_destroy(k);
}

static void
a_znode_whose_sequence_number_overflowed_is_removed_with_an_error(void **state)
{
    (void)state;
    struct kit *k = kit_creating();
    assert_string_equal(created(k, "json.info_-2147483647"),
                        "remove json.info_-2147483647;error;");
    kit_destroy(k);
}

/* ---- deposing ---- */

static void only_the_last_reported_leader_can_be_deposed(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    struct mu_member who = {.id = "other"};
    assert_string_equal(zke_znode_of(k->m, &who), OTHER);
    who.znode = OTHER;
    assert_string_equal(zke_znode_of(k->m, &who), OTHER);
    who.znode = "json.info_0000000002";
    /* That znode belongs to an earlier candidacy. */
    assert_null(zke_znode_of(k->m, &who));
    who = (struct mu_member){.id = "somebody"};
    assert_null(zke_znode_of(k->m, &who));
    kit_destroy(k);
    k = kit_leading();
    who = (struct mu_member){.id = "me"};
    assert_null(zke_znode_of(k->m, &who));
    kit_destroy(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            the_lease_is_renewed_often_and_counts_from_the_time_of_the_request),
        cmocka_unit_test(a_disconnected_leader_leads_until_its_lease_is_over),
        cmocka_unit_test(reads_alone_do_not_extend_the_lease),
        cmocka_unit_test(after_a_freeze_the_lost_leadership_is_reported_first),
        cmocka_unit_test(a_late_answer_does_not_renew_an_expired_lease),
        cmocka_unit_test(a_znode_that_somebody_deleted_ends_the_leadership),
        cmocka_unit_test(a_standby_whose_znode_was_deleted_creates_a_new_znode),
        cmocka_unit_test(a_new_znode_with_a_lower_number_ends_the_leadership),
        cmocka_unit_test(the_lost_leadership_is_reported_before_the_znode_is_deleted),
        cmocka_unit_test(the_znodes_are_listed_again_even_if_no_watch_fires),
        cmocka_unit_test(an_unanswered_list_request_restarts_the_session),
        cmocka_unit_test(the_session_restarts_only_after_all_events_are_reported),
        cmocka_unit_test(a_change_during_a_list_leads_to_another_list),
        cmocka_unit_test(a_withdrawal_during_the_create_deletes_the_znode_afterwards),
        cmocka_unit_test(a_znode_created_with_an_earlier_member_id_is_replaced),
        cmocka_unit_test(a_withdrawal_while_disconnected_completes_at_once),
        cmocka_unit_test(a_withdrawal_that_is_not_answered_waits_a_second_only),
        cmocka_unit_test(a_deletion_whose_answer_is_lost_is_repeated),
        cmocka_unit_test(the_znode_of_a_lost_create_is_deleted_after_a_withdrawal),
        cmocka_unit_test(
            a_znode_that_is_gone_before_it_is_read_causes_another_list_request),
        cmocka_unit_test(data_is_ignored_if_its_znode_is_no_longer_the_smallest),
        cmocka_unit_test(
            unreadable_data_means_no_leader_and_is_read_again_with_growing_pauses),
        cmocka_unit_test(a_refused_candidacy_is_logged_and_retried_with_growing_pauses),
        cmocka_unit_test(a_refused_list_is_logged_and_retried_with_growing_pauses),
        cmocka_unit_test(a_refused_quorum_request_is_logged_and_gives_no_lease),
        cmocka_unit_test(
            a_znode_whose_sequence_number_overflowed_is_removed_with_an_error),
        cmocka_unit_test(the_offset_that_was_read_before_the_lease_raises_the_epoch),
        cmocka_unit_test(an_invalid_offset_counts_as_none),
        cmocka_unit_test(only_the_last_reported_leader_can_be_deposed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
