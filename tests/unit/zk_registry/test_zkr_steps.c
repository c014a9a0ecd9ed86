/* The registry `zk` with one fault. Each kind of fault happens once at each request of a
 * fixed sequence of recoveries and commits (see story()). After the fault, everything
 * that was acknowledged must be there, complete and in order, and nothing may hang. */
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/check.h"
#include "lib/stride.h"
#include "unit/zk_registry/zkr_kit.h"

#define BIG (540u * 1024) /* BIG needs two chunks, BIG / 4 one */
#define MANY 16u
#define ROUNDS_MAX 100000u
/* With sanitizers, the stories are many times slower. Those runs look for memory errors
 * and undefined behaviour, and a fault at every eighth request is enough to find
 * these. */
#if defined(ZKR_SANITIZING)
#define STEP (8u * test_stride())
#else
#define STEP 1u
#endif

struct fault {
    size_t at; /* the fault comes before this request */
    enum world_cut how;
    bool ends_session;
    bool is_behind; /* the next server has seen fewer changes */
    size_t late_by; /* a late request arrives after this many others */
    bool has_come;
};

static void strike(struct zkr_kit *k, struct zks *s, struct fault *f)
{
    (void)k;
    f->has_come = true;
    (void)world_cut(s, f->how);
    while (world_deliver(s)) {
    }
    if (f->ends_session) {
        (void)world_expire(s);
    }
    (void)world_connect(s, f->is_behind);
}

/* Run everything in its natural order, and cause the fault when it is due. */
static void run(struct zkr_kit *k, struct fault *f)
{
    struct zk_world *w = &k->world;
    uint64_t limit_ms = w->now_ms + 60000;
    for (size_t round = 0;; round++) {
        assert_true(round < ROUNDS_MAX); /* the run must end */
        bool moved = false;
        if (f->has_come && w->carried_out >= f->at + f->late_by) {
            moved |= world_ghost(w);
        }
        for (size_t i = 0; i < k->writer_count; i++) {
            struct zks *s = k->writers[i].session;
            if (!f->has_come && w->carried_out >= f->at && world_is_connected(s) &&
                world_has_work(s)) {
                strike(k, s, f);
            }
            moved |= world_connect(s, false) || world_deliver(s) || world_carry_out(s) ||
                     world_catch_up(s);
        }
        if (!moved && world_due_ms(w) <= limit_ms) {
            moved = world_timer(w);
        }
        if (!moved) {
            break;
        }
    }
}

static void commit_some(struct zkr_kit *k, size_t writer)
{
    struct mu_error err;
    (void)kit_put(k, writer, "small", 10);
    (void)kit_put(k, writer, "big", BIG);
    (void)kit_put(k, writer, "small", 11);
    (void)kit_put(k, writer, "big", BIG / 4);
    const struct mu_registry_op drop = {"small", NULL, 0};
    assert_non_null(kit_commit(k, writer, &drop, 1, &err));
    (void)kit_put(k, writer, "big", 10);
    /* With small requests, this batch needs a series of several requests. */
    struct mu_registry_op many[MANY];
    char keys[MANY][8];
    for (size_t i = 0; i < MANY; i++) {
        /* Some keys come twice. */
        snprintf(keys[i], sizeof(keys[i]), "m%zu", i % (MANY - 2));
        many[i] = (struct mu_registry_op){keys[i], i % 5 == 4 ? NULL : keys[i], 2};
    }
    assert_non_null(kit_commit(k, writer, many, MANY, &err));
}

/* Returns true if the sequence had enough requests to reach the fault. */
static bool story(struct fault *f)
{
    struct zkr_kit k;
    f->has_come = false;
    kit_open(&k, 7, 2);
    kit_recover(&k, 0, 0);
    run(&k, f);
    assert_int_equal(k.writers[0].recovered, 0);
    commit_some(&k, 0);
    run(&k, f);
    assert_int_equal(kit_unanswered(&k), 0);
    for (size_t i = 0; i < k.count; i++) {
        assert_int_equal(k.batches[i]->status, 0);
    }
    kit_recover(&k, 1, 0); /* the next writer takes the store during more commits */
    commit_some(&k, 0);
    run(&k, f);
    assert_int_equal(k.writers[1].recovered, 0);
    assert_int_equal(kit_unanswered(&k), 0);
    assert_int_equal(k.writers[0].fenced, 1);
    commit_some(&k, 1);
    run(&k, f);
    for (size_t i = k.count - 7; i < k.count; i++) {
        assert_int_equal(k.batches[i]->status, 0);
    }
    bool has_come = f->has_come;
    kit_finish(&k);
    assert_int_equal(k.series, ZKR_REQUEST_MAX < BIG ? 3 : 0);
    kit_close(&k);
    return has_come;
}

static void
at_each_request(enum world_cut how, bool ends_session, bool is_behind, size_t late)
{
    struct fault f = {.how = how,
                      .ends_session = ends_session,
                      .is_behind = is_behind,
                      .late_by = late};
    size_t at = 0;
    do {
        f.at = at;
        at += at < 70 ? 7 : STEP; /* the first requests create nodes and are all alike */
    } while (story(&f));
    assert_true(at > 150); /* the story has that many requests */
}

#define STEPS(name, how, ends_session, is_behind, late)                                  \
    static void name(void **state)                                                       \
    {                                                                                    \
        (void)state;                                                                     \
        at_each_request(how, ends_session, is_behind, late);                             \
    }
STEPS(the_store_survives_a_lost_request, WORLD_CUT_BEFORE, false, false, 0)
STEPS(the_store_survives_a_lost_request_and_an_expired_session,
      WORLD_CUT_BEFORE,
      true,
      true,
      0)
STEPS(the_store_survives_a_lost_answer, WORLD_CUT_AFTER, false, false, 0)
STEPS(the_store_survives_a_lost_answer_and_a_lagging_server,
      WORLD_CUT_AFTER,
      false,
      true,
      0)
STEPS(the_store_survives_a_lost_answer_and_an_expired_session,
      WORLD_CUT_AFTER,
      true,
      false,
      0)
STEPS(the_store_survives_a_lost_answer_an_expired_session_and_a_lagging_server,
      WORLD_CUT_AFTER,
      true,
      true,
      0)
STEPS(the_store_survives_a_late_write_that_arrives_before_its_retry,
      WORLD_CUT_LATE,
      false,
      false,
      0)
STEPS(
    the_store_survives_a_write_that_is_one_request_late, WORLD_CUT_LATE, false, false, 1)
STEPS(the_store_survives_a_write_that_is_four_requests_late,
      WORLD_CUT_LATE,
      false,
      false,
      4)
STEPS(the_store_survives_a_write_of_an_expired_session_one_request_late,
      WORLD_CUT_LATE,
      true,
      false,
      1)
STEPS(the_store_survives_a_write_of_an_expired_session_three_requests_late,
      WORLD_CUT_LATE,
      true,
      true,
      3)
STEPS(the_store_survives_a_write_of_an_expired_session_eight_requests_late,
      WORLD_CUT_LATE,
      true,
      false,
      8)

/* Somebody has deleted the node that describes the unfinished series. */
static void a_recovery_fails_as_corrupt_if_the_series_node_is_missing(void **state)
{
    (void)state;
    struct zkr_kit k;
    kit_open(&k, 7, 1);
    kit_recover(&k, 0, 0);
    kit_settle(&k);
    char path[] = KIT_ROOT "/fence", text[] = "18446744073709551615 5";
    const struct world_op op = {ZKS_OP_SET, path, text, strlen(text), -1};
    assert_int_equal(tree_write(&k.world.tree, &op, 1), ZOK);
    kit_recover(&k, 0, 0);
    kit_settle(&k);
    assert_int_equal(k.writers[0].recovered, MU_E_CORRUPT);
    assert_non_null(strstr(k.writers[0].text, "'series' is missing"));
    kit_close(&k);
}

/* The first recovery creates the nodes of the store. All of these nodes must exist in the
 * end. */
static void a_throttled_request_only_delays_the_first_recovery(void **state)
{
    (void)state;
    bool has_come = true;
    for (size_t at = 1; has_come; at += STEP) {
        struct zkr_kit k;
        kit_open(&k, 7, 1);
        k.world.throttled_at = at;
        kit_recover(&k, 0, 0);
        kit_settle(&k);
        assert_int_equal(k.writers[0].recovered, 0);
        has_come = k.world.carried_out >= at;
        k.world.throttled_at = 0;
        commit_some(&k, 0);
        kit_settle(&k);
        assert_int_equal(k.batches[k.count - 1]->status, 0);
        kit_finish(&k);
        kit_close(&k);
    }
}

/* When a commit fails with MU_E_UNKNOWN_OUTCOME, the core starts a new election and a
 * recovery. The kit checks that no batch overtakes the throttled batch. */
static void after_a_throttled_write_a_recovery_makes_the_store_work(void **state)
{
    (void)state;
    size_t broken = 0;
    bool has_come = true;
    for (size_t at = 1; has_come; at++) {
        struct zkr_kit k;
        kit_open(&k, 7, 1);
        kit_recover(&k, 0, 0);
        kit_settle(&k);
        k.world.throttled_at = k.world.carried_out + at;
        commit_some(&k, 0);
        kit_settle(&k);
        has_come = k.world.carried_out >= k.world.throttled_at;
        k.world.throttled_at = 0;
        assert_int_equal(kit_unanswered(&k), 0);
        for (size_t i = 0; i < k.count; i++) {
            const struct kit_batch *b = k.batches[i];
            assert_int_equal(b->status, b->is_done ? 0 : MU_E_UNKNOWN_OUTCOME);
        }
        broken += k.writers[0].store->phase == ZKR_BROKEN;
        kit_recover(&k, 0, 0);
        kit_settle(&k);
        commit_some(&k, 0);
        kit_settle(&k);
        assert_int_equal(k.batches[k.count - 1]->status, 0);
        kit_finish(&k);
        kit_close(&k);
    }
    assert_true(broken >= 7); /* at least once for each batch of commit_some() */
}

/* ---- the summary of the buckets ---- */

/* The requests of a recovery beside those for buckets and entries. */
#define FIXED_REQUESTS 8u

static size_t requests_of_recovery(struct zkr_kit *k)
{
    size_t before = k->world.carried_out;
    kit_recover(k, 0, 0);
    kit_settle(k);
    assert_int_equal(k->writers[0].recovered, 0); /* the kit compares the entries */
    return k->world.carried_out - before;
}

static void a_recovery_lists_only_the_buckets_that_have_entries(void **state)
{
    (void)state;
    struct zkr_kit k;
    kit_open(&k, 7, 1);
    (void)requests_of_recovery(&k);
    assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS);
    (void)kit_put(&k, 0, "a", 1);
    kit_settle(&k);
    /* The entries "a" and "n/0" each need a list and a read. */
    assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS + 4);
    assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS + 4);
    const struct mu_registry_op drops[] = {{"a", NULL, 0}, {"n/0", NULL, 0}};
    assert_non_null(kit_commit(&k, 0, drops, 2, NULL));
    kit_settle(&k);
    assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS + 2);
    kit_close(&k);
}

static void a_summary_counts_only_if_the_last_batch_has_written_it(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_with_last;
    } cases[] = {
        {"", false},    /* only an older version has written the store */
        {"1 0", false}, /* an older version has written the last batch */
        {"2 0", false}, /* somebody has replaced nodes */
        {"", true},     /* somebody has copied the store with one request */
        {"1 0", true},  {"2 x", true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct zkr_kit k;
        kit_open(&k, 7, 1);
        (void)requests_of_recovery(&k);
        (void)kit_put(&k, 0, "a", 1);
        (void)kit_put(&k, 0, "b", 1);
        kit_settle(&k);
        char root[] = KIT_ROOT, last[] = KIT_ROOT "/last", number[] = "2", text[8];
        snprintf(text, sizeof(text), "%s", cases[i].text);
        const struct world_op ops[] = {{ZKS_OP_SET, root, text, strlen(text), -1},
                                       {ZKS_OP_SET, last, number, 1, -1}};
        assert_int_equal(tree_write(&k.world.tree, ops, 1 + cases[i].is_with_last), ZOK);
        assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS + ZKR_BUCKETS + 4);
        kit_close(&k);
    }
}

static void a_store_that_outgrows_its_summary_is_read_whole(void **state)
{
    (void)state;
    struct zkr_kit k;
    kit_open(&k, 7, 1);
    (void)requests_of_recovery(&k);
    while (zkr_entries_buckets(&k.writers[0].store->entries) != ZKR_ALL_BUCKETS) {
        (void)kit_put(&k, 0, "a", 1);
        kit_settle(&k);
    }
    assert_int_equal(requests_of_recovery(&k),
                     FIXED_REQUESTS + ZKR_BUCKETS + k.count + 1);
    kit_close(&k);
}

/* Without that, each leader would overlook the entry, and fail to create it. */
static void after_a_clash_with_a_foreign_entry_all_buckets_are_listed(void **state)
{
    (void)state;
    struct zkr_kit k;
    char name[ZKR_NAME_MAX], path[ZKR_PATH_MAX];
    kit_open(&k, 7, 1);
    (void)requests_of_recovery(&k);
    zkr_entry_name("a", name);
    zkr_store_path(k.writers[0].store, name, path);
    tree_put(&k.world.tree, path, "Vx");
    const struct kit_batch *b = kit_put(&k, 0, "a", 1);
    kit_settle(&k);
    assert_int_equal(b->status, MU_E_UNKNOWN_OUTCOME);
    tree_put(&k.world.tree, path, NULL); /* the kit's model lacks the entry */
    assert_int_equal(requests_of_recovery(&k), FIXED_REQUESTS + ZKR_BUCKETS);
    kit_close(&k);
}

int main(void)
{
    /* Large values are allocated and freed often. */
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 28);
    (void)mallopt(M_TRIM_THRESHOLD, 1 << 28);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recovery_lists_only_the_buckets_that_have_entries),
        cmocka_unit_test(a_summary_counts_only_if_the_last_batch_has_written_it),
        cmocka_unit_test(a_store_that_outgrows_its_summary_is_read_whole),
        cmocka_unit_test(after_a_clash_with_a_foreign_entry_all_buckets_are_listed),
        cmocka_unit_test(the_store_survives_a_lost_request),
        cmocka_unit_test(the_store_survives_a_lost_request_and_an_expired_session),
        cmocka_unit_test(the_store_survives_a_lost_answer),
        cmocka_unit_test(the_store_survives_a_lost_answer_and_a_lagging_server),
        cmocka_unit_test(the_store_survives_a_lost_answer_and_an_expired_session),
        cmocka_unit_test(
            the_store_survives_a_lost_answer_an_expired_session_and_a_lagging_server),
        cmocka_unit_test(the_store_survives_a_late_write_that_arrives_before_its_retry),
        cmocka_unit_test(the_store_survives_a_write_that_is_one_request_late),
        cmocka_unit_test(the_store_survives_a_write_that_is_four_requests_late),
        cmocka_unit_test(
            the_store_survives_a_write_of_an_expired_session_one_request_late),
        cmocka_unit_test(
            the_store_survives_a_write_of_an_expired_session_three_requests_late),
        cmocka_unit_test(
            the_store_survives_a_write_of_an_expired_session_eight_requests_late),
        cmocka_unit_test(a_recovery_fails_as_corrupt_if_the_series_node_is_missing),
        cmocka_unit_test(a_throttled_request_only_delays_the_first_recovery),
        cmocka_unit_test(after_a_throttled_write_a_recovery_makes_the_store_work),
    };
    return cmocka_run_group_tests_name("zkr_steps", tests, NULL, NULL);
}
