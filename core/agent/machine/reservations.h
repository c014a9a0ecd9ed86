/* Reservations and persistent volumes of this host, and the operations that create and
 * remove them.
 *
 * The "totals" are all resources of the agent, with their reservations and volumes. The
 * master changes its copy of the totals before it sends an operation. The agent journals
 * the operation together with all reservations and volumes that exist after the
 * operation. Only then does the driver create or remove the directories of volumes. The
 * agent journals the end of an operation too. If the operation has an id, the agent
 * repeats the final status until the framework acknowledges it.
 *
 * An operation that fails changes nothing on the agent, so the master's totals are wrong.
 * The agent then registers again, because a registration corrects the master's totals. */
#ifndef MU_AGENT_MACHINE_RESERVATIONS_H
#define MU_AGENT_MACHINE_RESERVATIONS_H

#include "agent/machine/structs.h"

/* ---- the journal ---- */

/* Replay a record of the type OPERATION or OPERATION_ACK. */
void reservations_replay(struct agent *a, const struct agent_record *r);
void reservations_forget_all(struct agent *a);
/* All records are replayed. Add the reservations and volumes to the configured resources,
 * and resume the operations that have not ended. */
void reservations_recover(struct agent *a);
void reservations_snapshot(const struct agent *a,
                           void (*cb)(void *arg, const struct agent_record *r),
                           void *arg);
/* The latest record of this operation is durable, or the journal has failed. */
void reservations_on_journalled(struct agent *a, const struct mu_uuid *operation);
/* The journal has just failed. Undo all operations that it does not contain. */
void reservations_on_journal_failed(struct agent *a);

/* ---- the master ---- */

void reservations_on_apply(struct agent *a, const struct mu_msg *m);
void reservations_on_acknowledged(struct agent *a, const struct mu_msg *m);
/* Add the statuses of all open operations to a registration. */
void reservations_add_statuses(const struct agent *a, struct mu_msg *m);
/* The agent is registered on a new link, so send the status of each ended operation
 * again. */
void reservations_report_anew(struct agent *a);

/* ---- the driver ---- */

void reservations_on_volumes(struct agent *a, const struct agent_event *ev);

/* Repeat reports that are due. Returns true if the master must learn the totals from a
 * new registration. Call this after each event. */
bool reservations_settle(struct agent *a);
uint64_t reservations_deadline_ms(const struct agent *a);

#endif
