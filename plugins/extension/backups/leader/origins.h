/* Restores that take the backup of another app, which is called their origin.
 *
 * The origin may be deleted, and the restored app needs no member `backup`. So the
 * operation's record names the origin's ledger. Loop thread. */
#ifndef BACKUPS_LEADER_ORIGINS_H
#define BACKUPS_LEADER_ORIGINS_H

#include "leader/records.h"

/* The `app` and `to` (INSTANCE_ROW) of a ledger. The
 * caller releases the object. */
json_t *bk_origin_of_ledger(const json_t *ledger);
/* Complete a new record that has OPERATION.of. */
int bk_origin_choose(struct bk_env *env, json_t *record, struct mu_error *err);
/* For such a record: a new policy, and the borrowed ledger or NULL. */
json_t *bk_origin_policy(const struct bk_env *env, const json_t *record);
json_t *bk_origin_ledger(const struct bk_env *env, const json_t *record);

#endif
