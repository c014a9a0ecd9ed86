/* The places that backups go to, with their logins and passwords. Leader only. */
#ifndef BACKUPS_TARGETS_TARGETS_H
#define BACKUPS_TARGETS_TARGETS_H

#include "parts.h"

extern const struct bk_part bk_targets_part;

bool bk_target_exists(const struct bk_env *env, const char *target);
/* Lend the name of one target, or return NULL. */
const char *bk_target_first(const struct bk_env *env);
/* The member `repository` of a step, for a name such as "volumes/shop_db.0". It holds
 * the target's login and that repository's own password. The caller owns the result.
 * NULL: err says why, and what to do. */
json_t *bk_target_repository(struct bk_env *env,
                             const char *target,
                             const char *name,
                             struct mu_error *err);
/* Save the cluster's state there soon, because a volume's backup needs its app. */
void bk_target_save_soon(struct bk_env *env, const char *target, bool is_awaited);
/* Does the target have the cluster's state of that moment, or a later one? Returns
 * "saved", "saving" or "failed", or NULL if that is not known. */
const char *
bk_target_save_since(const struct bk_env *env, const char *target, int64_t wall_ms);

#endif
