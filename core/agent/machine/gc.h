/* Removes the sandboxes of forgotten tasks, one at a time. The agent forgets a task when
 * its container is gone and its end is acknowledged. A sandbox stays for cfg.gc_delay_ms,
 * so that users can read the task's output. disk.h describes when a sandbox is removed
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

#endif
