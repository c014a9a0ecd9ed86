/* See pruning.h. */
#include "pruning.h"

enum bk_scope bk_pruning_scope(enum bk_proof proof, bool has_shrunk)
{
    /* After a failed test, nobody knows which backup is the last good one. */
    if (has_shrunk || proof == BK_TEST_FAILED) {
        return BK_PRUNE_NONE;
    }
    /* A restored instance has no test until its first backup, which may need the space.
     */
    return proof == BK_TEST_PASSED ? BK_PRUNE_ANY : BK_PRUNE_BEFORE_PROVEN;
}

void bk_pruning_choose(struct bk_snapshot *all,
                       size_t count,
                       enum bk_scope scope,
                       int64_t judged_ms)
{
    int64_t newest_ms = INT64_MIN, proven_ms = INT64_MIN;
    for (size_t i = 0; i < count; i++) {
        if (all[i].is_own && all[i].time_ms > newest_ms) {
            newest_ms = all[i].time_ms;
        }
        if (all[i].is_own && all[i].is_proven) {
            proven_ms = all[i].time_ms;
        }
    }
    /* A snapshot that nobody has judged may be partial, shrunk or misdated. It would
     * still take the place of a good one in `keep`. */
    bool is_judged = newest_ms <= judged_ms;
    for (size_t i = 0; i < count; i++) {
        struct bk_snapshot *one = &all[i];
        bool is_in_scope = scope == BK_PRUNE_ANY ||
                           (scope == BK_PRUNE_BEFORE_PROVEN && one->time_ms < proven_ms);
        one->goes = is_judged && is_in_scope && one->is_own && !one->is_kept &&
                    !one->is_proven && one->time_ms < newest_ms;
    }
}
