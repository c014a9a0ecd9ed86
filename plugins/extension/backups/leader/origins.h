/* Restores that take the backup of another app, which is called their origin.
 *
 * The origin may be deleted, and the restored app needs no member `backup`. So the
 * operation's record names the origin's ledger. The deletion of a backup finds its ledger
 * in the same way. Loop thread. */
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
/* The number of the instance that has made the ledger's backups. A shared series has 0.
 */
uint32_t bk_origin_number(const json_t *record);
/* Lend the agent that opens the app's repository, or return NULL. A host that has the
 * app's data learns no new password. Otherwise the largest disk serves. */
const json_t *
bk_origin_agent(const struct bk_env *env, const char *app, const json_t *agents);

#endif
