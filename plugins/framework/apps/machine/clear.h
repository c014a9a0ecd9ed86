/* Drops all state that the scheduler has built since this process became the leader. */
#ifndef MU_APPS_MACHINE_CLEAR_H
#define MU_APPS_MACHINE_CLEAR_H

struct scheduler;

/* The caller must first answer all waiting commands, with commands_fail_all(). */
void scheduler_clear(struct scheduler *s);

#endif
