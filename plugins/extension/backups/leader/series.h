/* Apps with `backup.followsRole`. Their instances are copies of each other, so they share
 * one ledger and one repository, and only the holder of the role is saved. Loop thread.
 */
#ifndef BACKUPS_LEADER_SERIES_H
#define BACKUPS_LEADER_SERIES_H

#include "leader/cluster.h"

bool bk_series_is_shared(const struct bk_env *env, const char *app_id);
/* Lend the home whose task holds the role, or return NULL. */
json_t *bk_series_holder(const struct bk_env *env, const json_t *homes);
/* Lend the home that stands for all in schedules, lists and trials. That is the holder,
 * if there is one. NULL: there is no home. */
json_t *bk_series_speaker(const struct bk_env *env, const json_t *homes);
/* Remove the homes that a wish without an instance does not mean. A restore means the
 * lost ones, or else one that can restart without a failover. */
void bk_series_choose(const struct bk_env *env, const json_t *wish, json_t *homes);

#endif
