/* Decides which backups of one repository may be deleted without a person's order.
 *
 * The same rule holds after a backup, and when an upload has found the target full.
 * plugins/extension/backups/README.md has the reasons. The functions are pure. */
#ifndef BACKUPS_MACHINE_PRUNING_H
#define BACKUPS_MACHINE_PRUNING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Which backups may go if `keep` does not hold them. Orders carry these numbers. */
enum bk_scope {
    BK_PRUNE_NONE = 0,
    BK_PRUNE_BEFORE_PROVEN = 1,
    BK_PRUNE_ANY = 2,
};

/* The last test restore of the instance's present data. */
enum bk_proof { BK_UNTESTED, BK_TEST_PASSED, BK_TEST_FAILED };

struct bk_snapshot {
    int64_t time_ms;
    bool is_own;    /* this cluster has made it */
    bool is_kept;   /* by a rule of `keep` */
    bool is_proven; /* it is the last one that has passed a test restore */
    bool goes;      /* the result */
};

enum bk_scope bk_pruning_scope(enum bk_proof proof, bool has_shrunk);
/* Set `goes` of each snapshot. judged_ms: the time of the last backup whose size the
 * scope has taken into account. */
void bk_pruning_choose(struct bk_snapshot *all,
                       size_t count,
                       enum bk_scope scope,
                       int64_t judged_ms);

#endif
