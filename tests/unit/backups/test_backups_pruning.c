/* Which backups may go: the promises, over seeded repositories. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "machine/pruning.h"

enum { SEEDS = 20000, SNAPSHOTS_MAX = 8, TIME_MAX = 12 };

struct repository {
    struct bk_snapshot all[SNAPSHOTS_MAX];
    size_t count;
    enum bk_proof proof;
    bool has_shrunk;
    int64_t judged_ms;
};

static struct repository draw_repository(uint64_t seed)
{
    struct mu_prng p;
    mu_prng_seed(&p, seed);
    struct repository r = {0};
    r.count = mu_prng_below(&p, SNAPSHOTS_MAX + 1);
    r.proof = (enum bk_proof)mu_prng_below(&p, 3);
    r.has_shrunk = mu_prng_below(&p, 4) == 0;
    r.judged_ms = (int64_t)mu_prng_range(&p, TIME_MAX / 2, TIME_MAX + 4);
    size_t proven = mu_prng_below(&p, SNAPSHOTS_MAX);
    for (size_t i = 0; i < r.count; i++) {
        r.all[i].time_ms = (int64_t)mu_prng_range(&p, 1, TIME_MAX);
        r.all[i].is_own = mu_prng_below(&p, 4) != 0;
        r.all[i].is_kept = mu_prng_below(&p, 3) == 0;
        r.all[i].is_proven = i == proven;
        r.all[i].goes = mu_prng_below(&p, 2) == 0;
    }
    bk_pruning_choose(r.all, r.count, bk_pruning_scope(r.proof, r.has_shrunk),
                      r.judged_ms);
    return r;
}

/* Return the promise that holds the snapshot, or NULL. */
static const char *holder_of(const struct repository *r, const struct bk_snapshot *one)
{
    bool has_newer = false, has_newer_proven = false, has_unjudged = false;
    for (size_t i = 0; i < r->count; i++) {
        const struct bk_snapshot *other = &r->all[i];
        if (other->is_own) {
            has_newer |= other->time_ms > one->time_ms;
            has_newer_proven |= other->time_ms > one->time_ms && other->is_proven;
            has_unjudged |= other->time_ms > r->judged_ms;
        }
    }
    const struct {
        bool holds;
        const char *name;
    } promises[] = {
        {!one->is_own, "it is another cluster's"},
        {one->is_kept, "keep holds it"},
        {one->is_proven, "it has passed the last good test"},
        {!has_newer, "it is the newest"},
        {r->has_shrunk, "the data has shrunk"},
        {r->proof == BK_TEST_FAILED, "the last test has failed"},
        {r->proof == BK_UNTESTED && !has_newer_proven, "no later one is tested"},
        {has_unjudged, "a snapshot is not judged"},
    };
    for (size_t i = 0; i < sizeof(promises) / sizeof(promises[0]); i++) {
        if (promises[i].holds) {
            return promises[i].name;
        }
    }
    return NULL;
}

static void a_backup_goes_exactly_if_no_promise_holds_it(void **state)
{
    (void)state;
    size_t gone = 0;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        const struct repository r = draw_repository(seed);
        for (size_t i = 0; i < r.count; i++) {
            const char *holder = holder_of(&r, &r.all[i]);
            if (r.all[i].goes != (holder == NULL)) {
                fail_msg("seed %u, snapshot %zu: %s", seed, i,
                         holder != NULL ? holder : "it stays without a reason");
            }
            gone += r.all[i].goes;
        }
    }
    assert_true(gone > SEEDS / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_backup_goes_exactly_if_no_promise_holds_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
