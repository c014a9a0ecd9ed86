/* Several leaders, one after the other: what a later epoch takes from an earlier one. */
#include "kit.h"

/* A leader was fenced and left a batch on a minority. A later leader finds the batch at a
 * position after the entry that begins a newer epoch, so the batch has no effect. */
static void batch_of_a_fenced_epoch_changes_nothing(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "at 0 alone");
    kit_append(&k, 0, "y", "at 0 alone, behind it");
    kit_run(&k);
    kit_isolate(&k, 0);
    kit_no_rules(&k);
    kit_must_lead(&k, 1, 2); /* epoch 2 begins at the position of x */
    kit_crash(&k, 2);
    kit_connect(&k, 0, 1);
    kit_resign(&k, 1);
    kit_must_lead(&k, 1, 3); /* y is found and chosen */
    kit_assert_same(&k, 0, 1);
    assert_string_equal(kit_get(&k, 1, "x"), "-");
    assert_string_equal(kit_get(&k, 1, "y"), "-");
    kit_release(&k);
}

/* The leader's own replica is not a member, so its journal contains no promise. If this
 * master leads with the same epoch again, it must still use new ballots. */
static void no_ballot_is_used_twice(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 5, 3);
    kit_must_lead(&k, 1, 1);
    kit_crash(&k, 0);
    kit_wipe(&k, 0);
    kit_start(&k, 0);
    kit_resign(&k, 1);
    kit_connect_all(&k);
    kit_pass(&k, 3000);
    kit_lead(&k, 0, 2);
    while (k.nodes[0].led == KIT_PENDING) {
        kit_pass(&k, 50);
    }
    assert_int_equal(k.nodes[0].led, 0);
    assert_false(kit_is_member(&k, 0, 0));
    const struct paxos_ballot first = k.nodes[0].p->co.ballot;
    kit_drop(&k, 0, 2, PAXOS_MSG_WRITE);
    kit_drop(&k, 0, 3, PAXOS_MSG_WRITE);
    kit_drop(&k, 0, 4, PAXOS_MSG_WRITE);
    kit_append(&k, 0, "x", "at 1 alone");
    kit_run(&k);
    kit_resign(&k, 0);
    kit_no_rules(&k);
    kit_drop(&k, 1, 0, PAXOS_MSG_PROMISED);
    kit_lead(&k, 0, 2);
    /* Compare the first attempt, before a rejection can raise the round. */
    assert_true(paxos_ballot_cmp(&k.nodes[0].p->co.ballot, &first) > 0);
    kit_pass(&k, 3000);
    assert_int_equal(k.nodes[0].led, 0);
    kit_no_rules(&k);
    kit_pass(&k, 3000);
    for (int i = 1; i < 5; i++) {
        kit_assert_same(&k, 0, i);
    }
    kit_release(&k);
}

/* Replica 0 leads twice with epoch 1. The first leadership leaves five batches that are
 * only on the leader's own disk. The second leadership reads a map without these batches
 * and writes a new value of y. A later leader finds the batches of the first leadership.
 * They must not replace the new value. */
static void stale_batch_does_not_overwrite_a_newer_value_of_the_same_epoch(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 1);
    kit_drop(&k, 0, KIT_ANY, PAXOS_MSG_WRITE);
    for (int i = 0; i < 5; i++) {
        kit_append(&k, 0, "y", "old");
    }
    kit_run(&k);
    kit_resign(&k, 0);
    kit_no_rules(&k);
    /* With its disk blocked, replica 0 gets only the promises of the other replicas. */
    k.nodes[0].holds_disk = true;
    kit_must_lead(&k, 0, 1);
    assert_string_equal(kit_get(&k, 0, "y"), "-");
    uint64_t y = kit_append(&k, 0, "y", "new");
    kit_run(&k);
    assert_int_equal(kit_answer(&k, y), 0);
    k.nodes[0].holds_disk = false;
    kit_isolate(&k, 2);
    kit_must_lead(&k, 1, 2);
    assert_string_equal(kit_get(&k, 1, "y"), "new");
    kit_release(&k);
}

static void earlier_epoch_does_not_lead(void **state)
{
    (void)state;
    struct kit k;
    kit_init_voting(&k, 3, 2);
    kit_must_lead(&k, 0, 5);
    kit_lead(&k, 1, 4);
    kit_run(&k);
    assert_int_equal(k.nodes[1].led, MU_E_FENCED);
    assert_string_equal(k.nodes[1].led_text, "a later epoch writes the log");
    uint64_t x = kit_append(&k, 0, "x", "1"); /* the leader was not disturbed */
    kit_run(&k);
    assert_int_equal(kit_answer(&k, x), 0);
    kit_release(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batch_of_a_fenced_epoch_changes_nothing),
        cmocka_unit_test(no_ballot_is_used_twice),
        cmocka_unit_test(stale_batch_does_not_overwrite_a_newer_value_of_the_same_epoch),
        cmocka_unit_test(earlier_epoch_does_not_lead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
