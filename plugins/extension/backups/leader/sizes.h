/* Notices a backup that has shrunk to nearly nothing. plugins/extension/backups/README.md
 * has the rule.
 *
 * The ledger's `shrunk` lists the parts that are too small, each with its `volume` (""
 * for the whole backup), its `bytes`, and the `earlierBytes` that it had in the `backup`.
 * Backups before the ledger's time `accepted` do not count. `judged` is the time of the
 * last backup that was compared. The functions are pure. */
#ifndef BACKUPS_LEADER_SIZES_H
#define BACKUPS_LEADER_SIZES_H

#include "leader/cluster.h"
#include "machine/pruning.h"

/* Update the ledger with the result of the step `upload`. is_accepted: a person has said
 * that this backup's size is right. */
void bk_sizes_judge(json_t *ledger, const json_t *upload, bool is_accepted);
bool bk_sizes_have_shrunk(const json_t *ledger);
/* Which backups the sizes and the last test restore let go. */
enum bk_scope bk_sizes_scope(const json_t *ledger);
/* The problem with its remedies, or NULL. The
 * caller frees the result. */
char *bk_sizes_problem(const json_t *ledger, const char *app);

#endif
