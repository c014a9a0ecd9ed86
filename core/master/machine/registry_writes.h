/* Sends writes to the registry, and tracks them until the registry answers.
 *
 * When an agent is admitted, removed, or marked unreachable or gone, the master first
 * writes this to the registry. Each write has a token. The master acts on the change only
 * when COMMITTED has come back with this token (registry_answers.c). So the next leader
 * knows the change too.
 *
 * Agents wait for the registry without a time limit, because acting without the record
 * would be worse. If the registry does not answer, the master logs a warning with the
 * registry's own reason. plugins/framework/apps/machine/store/commits.c handles the app
 * scheduler's writes in the same way. */
#ifndef MU_MASTER_MACHINE_REGISTRY_WRITES_H
#define MU_MASTER_MACHINE_REGISTRY_WRITES_H

#include "master/machine/structs.h"

/* Write a record for agent a with this info to the registry. The kind says which state
 * the record gets, and what the master does when the registry has answered. */
void master_commit(struct master *m,
                   const struct master_agent *a,
                   enum master_commit_kind kind,
                   const struct mu_agent_info *info);
/* Write that agent a is gone. `order` is the token of the operator's request that waits
 * for this write, or 0. */
void master_commit_gone(struct master *m, const struct master_agent *a, uint64_t order);
/* Write the record of agent a with the drain settings in a->drain_written. The record
 * keeps its state (admitted or unreachable). `order` is the token of the operator's
 * request that waits for this write, or 0. */
void master_commit_drain(struct master *m, const struct master_agent *a, uint64_t order);
/* Return the drain settings in the newest pending write for agent a. NULL: no write is
 * pending. */
const struct master_drain *master_commit_last_drain(const struct master *m,
                                                    const struct master_agent *a);
/* Write one member of `settings`, which `record` selects. `order` is the token of the
 * operator's request that waits for this write, or 0. */
void master_commit_settings(struct master *m,
                            uint64_t order,
                            enum master_record_kind record,
                            const struct master_settings *settings);
/* The info in the newest pending COMMIT_INFO of agent a. NULL: none is pending. */
const struct mu_agent_info *master_commit_info(const struct master *m,
                                               const struct master_agent *a);
/* The registry has answered the write with this token. Remove the write from the pending
 * writes and return it. The caller owns the result. NULL: no write has this token. */
struct master_commit *master_commit_take(struct master *m, uint64_t token);
void master_commit_destroy(struct master_commit *c);
/* TIMER_REGISTRY_SLOW: warn if the oldest write has waited too long. */
void master_registry_warn(struct master *m);
/* True if the master has warned about a slow write, and the registry has not answered
 * since. Call this only while leading. */
bool master_registry_is_slow(const struct master *m);
/* Append ": " and the registry's reason to out, or nothing if it gives none. */
void master_registry_explain(const struct master *m, struct mu_buf *out);

#endif
