/* The queue of operations: their turns, what their machines see, and their results. Loop
 * thread. */
#ifndef BACKUPS_LEADER_OPERATIONS_H
#define BACKUPS_LEADER_OPERATIONS_H

#include "leader/actions.h"

enum { BK_OPERATIONS_MAX = 256 };

/* A record for a new operation on a home of bk_homes(), which the caller owns. */
json_t *
bk_operation_record(const struct bk_env *env, const char *kind, const json_t *home);
/* Add a new or stored record. The queue takes a reference of its own. */
void bk_operations_add(struct bk_env *env, json_t *record, bool is_fresh);
/* The first operation of this instance, or NULL. With a kind, only those count. */
struct bk_operation *
bk_operation_of(const struct bk_env *env, const json_t *home, const char *kind);
/* The records of all operations, with the ended ones first. The caller owns the array. */
json_t *bk_operations_list(const struct bk_env *env);
void bk_operations_wake(struct bk_env *env);
/* Abandon all, and leave their records to the next leader. */
void bk_operations_drop(struct bk_env *env);
/* Turn a finished operation that is done into a failed one. `unready` is an app's id, or
 * NULL. The caller stores the record. */
void bk_operation_note_unready(struct bk_env *env, json_t *record, const char *unready);

#endif
