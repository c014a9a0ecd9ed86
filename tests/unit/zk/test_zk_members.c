/* The list of all masters that the election's state machine gives to the core. */
#include <stdio.h>

#include "unit/zk/election_kit.h"

#define THIRD "json.info_0000000007"

/* OTHER leads, OWN and THIRD stand by, and the core knows all three. */
static struct kit *kit_of_three(void)
{
    struct kit *k = kit_create();
    STEP(.type = ZKE_EV_DETECT);
    contend_as(k, "me");
    STEP(.type = ZKE_EV_WATCH);
    ready(k, true, SESSION);
    assert_string_equal(listed(k, OTHER), "data " OTHER ";");
    assert_string_equal(created(k, OWN), "look " OWN ";list;");
    owner(k, OWN, SESSION, CZXID);
    /* The request for the leader's data has no answer yet, and the machine does not send
     * it again. */
    assert_string_equal(listed(k, THIRD " " OWN " " OTHER), "data " THIRD ";");
    assert_string_equal(data(k, OTHER, "other", SESSION + 1), "leader other;");
    assert_string_equal(data(k, THIRD, "third", SESSION + 2), "members;other;me;third;");
    return k;
}

static void members_are_reported_in_znode_order_and_read_only_once(void **state)
{
    (void)state;
    struct kit *k = kit_of_three();
    for (int i = 0; i < 20; i++) {
        if (strstr(tick_due(k), "list;") != NULL) {
            assert_string_equal(listed(k, OWN " " OTHER " " THIRD), "");
        }
    }
    kit_destroy(k);
}

static void only_the_leader_is_read_unless_the_core_watches_the_members(void **state)
{
    (void)state;
    struct kit *k = kit_following();
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, OWN " " OTHER " " THIRD), "");
    kit_destroy(k);
}

static void the_members_are_reported_again_when_a_master_leaves_or_joins(void **state)
{
    (void)state;
    struct kit *k = kit_of_three();
    assert_string_equal(STEP(.type = ZKE_EV_CHANGED), "list;");
    assert_string_equal(listed(k, OWN " " OTHER), "members;other;me;");
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, OWN " " OTHER " json.info_0000000009"),
                        "data json.info_0000000009;");
    assert_string_equal(data(k, "json.info_0000000009", "fourth", SESSION + 3),
                        "members;other;me;fourth;");
    kit_destroy(k);
}

static void a_lost_read_of_a_member_is_repeated_after_the_next_list(void **state)
{
    (void)state;
    struct kit *k = kit_of_three();
    STEP(.type = ZKE_EV_CHANGED);
    listed(k, OWN " " OTHER " json.info_0000000009");
    /* The machine reports at once that a master has left, although the data of the new
     * master is still missing. */
    assert_string_equal(answer(k, ZKE_EV_DATA, "json.info_0000000009", ZKE_LOST),
                        "members;other;me;");
    STEP(.type = ZKE_EV_CHANGED);
    assert_string_equal(listed(k, OWN " " OTHER " json.info_0000000009"),
                        "data json.info_0000000009;");
    data(k, "json.info_0000000009", "fourth", SESSION + 3);
    assert_string_equal(k->did, "members;other;me;fourth;");
    kit_destroy(k);
}

static void stale_and_unreadable_znodes_are_not_reported_as_members(void **state)
{
    (void)state;
    struct kit *k = kit_of_three();
    STEP(.type = ZKE_EV_CHANGED);
    listed(k, OWN " " OTHER " json.info_0000000009 json.info_0000000010 "
                  "json.info_0000000011 json.info_0000000012");
    /* The four znodes are: one of an earlier session of this master, one without a
     * session, one that cannot be decoded, and one that ZooKeeper refuses to read. */
    assert_string_equal(data(k, "json.info_0000000009", "me", SESSION - 1), "");
    assert_string_equal(data(k, "json.info_0000000010", "copy", 0), "");
    assert_string_equal(data(k, "json.info_0000000011", NULL, SESSION + 3), "");
    assert_string_equal(answer(k, ZKE_EV_DATA, "json.info_0000000012", ZKE_REFUSED),
                        "members;other;me;");
    kit_destroy(k);
}

static void other_masters_stay_members_when_the_own_session_expires(void **state)
{
    (void)state;
    struct kit *k = kit_of_three();
    assert_string_equal(STEP(.type = ZKE_EV_EXPIRED, .text = "gone"), "leader none;");
    assert_string_equal(ready(k, true, SESSION + 9), "create;list;");
    assert_string_equal(listed(k, OTHER " " THIRD),
                        "data " OTHER ";members;other;third;");
    created(k, "json.info_0000000013");
    assert_string_equal(listed(k, OTHER " " THIRD " json.info_0000000013"),
                        "members;other;third;me;");
    kit_destroy(k);
}

static void only_the_first_64_members_are_read_and_only_a_few_at_a_time(void **state)
{
    (void)state;
    struct kit *k = kit_create();
    char names[100 * 24] = "";
    for (int i = 99; i >= 0; i--) {
        size_t len = strlen(names);
        snprintf(names + len, sizeof(names) - len, "json.info_%010d ", i);
    }
    STEP(.type = ZKE_EV_WATCH);
    ready(k, true, SESSION);
    listed(k, names);
    size_t reads = 0;
    char told[4096] = "";
    for (int i = 0; i < 100 && told[0] == '\0'; i++) {
        char name[ZKE_NAME_MAX], id[16];
        snprintf(name, sizeof(name), "json.info_%010d", i);
        snprintf(id, sizeof(id), "m%d", i);
        for (const char *at = k->did; (at = strstr(at, "data ")) != NULL; at++) {
            reads++;
        }
        /* The machine has at most eight open reads for members, plus one read for the
         * leader. */
        assert_true(reads <= (size_t)i + 9);
        if (strstr(data(k, name, id, SESSION + 1), "members;") != NULL) {
            snprintf(told, sizeof(told), "%s", k->did);
        }
    }
    assert_int_equal(reads, ZKE_MEMBERS_MAX);
    assert_non_null(strstr(told, "members;m0;m1;m2;"));
    assert_non_null(strstr(told, ";m63;"));
    assert_null(strstr(told, ";m64;"));
    kit_destroy(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_reported_in_znode_order_and_read_only_once),
        cmocka_unit_test(only_the_leader_is_read_unless_the_core_watches_the_members),
        cmocka_unit_test(the_members_are_reported_again_when_a_master_leaves_or_joins),
        cmocka_unit_test(a_lost_read_of_a_member_is_repeated_after_the_next_list),
        cmocka_unit_test(stale_and_unreadable_znodes_are_not_reported_as_members),
        cmocka_unit_test(other_masters_stay_members_when_the_own_session_expires),
        cmocka_unit_test(only_the_first_64_members_are_read_and_only_a_few_at_a_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
