/* Makes the change that a command asks for, after the registry has stored it. */
#ifndef MU_APPS_MACHINE_COMMANDS_APPLY_H
#define MU_APPS_MACHINE_COMMANDS_APPLY_H

struct proposal;
struct scheduler;

/* Apply p, send the events, and answer the command unless parts of it are left. */
void proposal_apply(struct scheduler *s, struct proposal *p);

#endif
