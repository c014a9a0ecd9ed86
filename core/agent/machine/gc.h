/* Removes the sandboxes of forgotten tasks, one at a time. The agent forgets a task when
 * its container is gone and its end is acknowledged. A sandbox stays for cfg.gc_delay_ms,
 * so that users can read the task's output. gc.h describes when a sandbox is removed
 * sooner. */
#ifndef MU_AGENT_MACHINE_GC_H
#define MU_AGENT_MACHINE_GC_H

#include "agent/machine/structs.h"

void agent_garbage_add(struct agent *a, const char *sandbox, int64_t forgotten_wall_ms);
void agent_garbage_on_removed(struct agent *a, const struct agent_event *ev);
/* Remove the next sandbox if it is due. Call this after each event. */
void agent_garbage_collect(struct agent *a);
uint64_t agent_garbage_deadline_ms(const struct agent *a);
void agent_garbage_clear(struct agent *a);

/* ---- free space ---- */

/* Watches the free space on the disk of the work_dir, which all tasks share.
 *
 * The fuller the disk, the sooner the agent removes the sandboxes of ended tasks. As in
 * Mesos, the greatest age of a sandbox is gc_delay * (1 - gc_disk_headroom - used), where
 * `used` is the used share of the disk. The agent measures the space after each removal,
 * so it removes no more sandboxes than necessary. If there is no space for a task and no
 * sandbox can be removed, the agent is "unwell" and accepts no tasks (offers.h). */

/* Measure the free space at the end of this step. */
void agent_disk_look(struct agent *a);
/* An operation has failed with this status. If the status indicates a full disk, measure
 * the free space. */
void agent_disk_blame(struct agent *a, int status);
void agent_disk_measured(struct agent *a, const struct agent_room *room);
/* Call this after each event. may_get_room is true while a sandbox is being removed. */
void agent_disk_settle(struct agent *a, bool may_get_room);

#endif
