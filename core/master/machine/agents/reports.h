/* Tells the app scheduler of this process what the agents hold, so that it finds the
 * tasks and volumes that its registry lacks (plugins/framework/apps/machine/orphans).
 *
 * AGENT_REPORT is small, and arrives before the first offer of its agent. The scheduler
 * sends DESCRIBE only for an agent with a task that it does not know. The members:
 *
 * - AGENT_REPORT: agent, is_unlisted, frameworks (the other frameworks that the labels of
 *   its reservations name), task_ids (the scheduler's live tasks, unless UPDATE has named
 *   them). Without an agent, is_unlisted says whether agents wait to be taken back.
 * - DESCRIBE: agent_id.
 * - DESCRIPTIONS, the answer: agent_id, agent (NULL if it is unknown), records (the
 *   scheduler's live tasks on the agent).
 * - HOST_STATE: offers[0] (the whole agent, without an offer's id), latest_state (enum
 *   mu_host_state). It follows each change of these, and FAILURE ends it. */
#ifndef MU_MASTER_MACHINE_AGENTS_REPORTS_H
#define MU_MASTER_MACHINE_AGENTS_REPORTS_H

#include "master/machine/structs.h"

/* Agent a has registered, or its resources have changed. is_unlisted: the agent has
 * brought an id that the registry did not list. */
void master_report_agent(struct master *m, struct master_agent *a, bool is_unlisted);
/* Send HOST_STATE, if a is registered, or is awaited and has a verdict (silence.h). */
void master_report_host(struct master *m, const struct master_agent *a);
/* Some of a's reservations have been released. */
void master_report_release(struct master *m, struct master_agent *a);
/* Part of each step: report that agents have begun or ceased to wait. */
void master_report_queue(struct master *m);
/* f has subscribed. */
void master_report_on_connect(struct master *m, const struct master_framework *f);
void master_on_describe(struct master *m,
                        const struct master_framework *f,
                        const struct mu_msg *msg);

#endif
