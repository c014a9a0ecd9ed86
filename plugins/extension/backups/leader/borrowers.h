/* The apps that a move stops because they borrow its volumes.
 *
 * The record's `borrowers` has the ids of those that have yet to run on the new host.
 * machine/operation.c decides how long the move waits for them. Loop thread. */
#ifndef BACKUPS_LEADER_BORROWERS_H
#define BACKUPS_LEADER_BORROWERS_H

#include "leader/cluster.h"
#include "machine/operation.h"

/* Fill `borrowers`, before anything stops. */
void bk_borrowers_note(const struct bk_env *env, json_t *record);
/* Remove those that run, and return the state of the others. Unless all run, replace
 * *text with a sentence about one of them. The caller frees it. */
enum bk_borrowers
bk_borrowers_look(const struct bk_env *env, json_t *record, char **text);
/* Judge the app of a finished operation, and all that borrow its volumes. With
 * BK_UNREADY, *out_id is one of them. The caller frees it. */
enum bk_readiness bk_users_look(const struct bk_env *env,
                                const json_t *record,
                                uint64_t waited_ms,
                                char **out_id);

#endif
