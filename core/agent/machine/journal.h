/* Writes the agent's journal, and remembers for each record what the agent must do once
 * the record is durable.
 *
 * If the journal cannot be written, because the disk is full or has errors, the agent
 * tries to write a snapshot of its whole state until a write succeeds. The snapshot also
 * contains the changes that could not be written, so nothing is missing in the new
 * journal. A snapshot also replaces a journal that has become long. */
#ifndef MU_AGENT_MACHINE_JOURNAL_H
#define MU_AGENT_MACHINE_JOURNAL_H

#include "agent/machine/structs.h"

/* Append a record to the journal. If t is not NULL, the record gets the ids of t. The
 * caller fills in the other members of the returned record. */
struct agent_record *
agent_journal_add(struct agent *a, enum agent_record_type type, const struct task *t);
/* Append the TASK record of t. When the record is durable, the container may be
 * prepared. */
void agent_journal_add_task(struct agent *a, const struct task *t);
/* Append an UPDATE record. When it is durable, the update may be sent. */
void agent_journal_add_update(struct agent *a,
                              const struct task *t,
                              const struct update *u);
/* Append an OPERATION record. reservations.c continues with this operation when the
 * record is durable. */
struct agent_record *agent_journal_add_operation(struct agent *a,
                                                 const struct mu_uuid *operation);

/* Append an ATTACHED record. attachments.c continues when the record is durable. */
struct agent_record *agent_journal_add_attached(struct agent *a);
/* Append an ADDRESSES record. `container` is the container of a custom executor. */
struct agent_record *agent_journal_add_addresses(struct agent *a,
                                                 const struct task *container,
                                                 enum when_durable next);

/* Take the oldest pending record, if the journal has handled it. `token` comes from
 * JOURNALLED. Returns false if there is no such record. The caller frees out->key. */
bool agent_journal_take(struct agent *a, uint64_t token, struct pending_record *out);
/* The records up to this token could not be written. Returns true if this is a new
 * failure of a journal that has worked so far. */
bool agent_journal_fail(struct agent *a, uint64_t token, int status);
void agent_journal_on_compacted(struct agent *a, const struct agent_event *ev);
/* The cause of the failure may be over, so try to repair the journal in this step. */
void agent_journal_heal_soon(struct agent *a);
/* Ask for a snapshot if the journal must be repaired or has become long. Call this after
 * each event. */
void agent_journal_settle(struct agent *a);
void agent_journal_release(struct agent *a);

#endif
