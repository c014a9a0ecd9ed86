/* What the backups of an app hold and lack, and what a restore must therefore take over
 * from the instance. The caller owns each JSON result. Loop thread. */
#ifndef BACKUPS_LEADER_COVERAGE_H
#define BACKUPS_LEADER_COVERAGE_H

#include "leader/cluster.h"

/* The mounts that no backup holds, each with its `path` and a `message`. */
json_t *bk_coverage_gaps(const struct bk_env *env, const char *app_id);
/* The apps with `backup` from which this app borrows, as keys. The value is true for an
 * app that runs no task of its own. */
json_t *bk_coverage_lenders(const struct bk_env *env, const char *app_id);
/* Is one of these volumes of a home more than a pin (apps/backups/pins.h)? */
bool bk_coverage_has_data(const json_t *volumes);
/* Append a sentence to the `remark` of an operation's record, unless it is there. */
void bk_remark(json_t *record, const char *fmt, ...) MU_PRINTF(2, 3);
/* Name the gaps of the record's app in its remark. */
void bk_coverage_remark_gaps(const struct bk_env *env, json_t *record);

/* Remark on the mounts that a move leaves behind. Without `force`, fail for a pin,
 * because its service would start without its data. */
int bk_coverage_check_move(const struct bk_env *env,
                           json_t *record,
                           const json_t *volumes,
                           struct mu_error *err);

struct bk_restore {
    json_t *record;
    const json_t *home;     /* as it is now. NULL: the app has never run */
    const json_t *volumes;  /* of the app */
    const json_t *download; /* the result of that step */
    const char *dump;       /* the only path that the backup has, or "" */
};
/* Return the volumes of the home that the backup lacks, wholly or in part, and say in the
 * remark what becomes of them. NULL: the restore would leave data behind. */
json_t *bk_coverage_plan_restore(const struct bk_env *env,
                                 const struct bk_restore *r,
                                 struct mu_error *err);
/* Lend the name of a volume that the switch to the `kept` ones would empty, or return
 * NULL. */
const char *bk_coverage_emptied(const json_t *home, const json_t *kept);

#endif
