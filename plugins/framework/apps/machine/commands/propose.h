/* Works out what a command changes. */
#ifndef MU_APPS_MACHINE_COMMANDS_PROPOSE_H
#define MU_APPS_MACHINE_COMMANDS_PROPOSE_H

struct outcome;
struct proposal;
struct scheduler;

/* Fill p with the changes that p->command asks for. If the command is refused, fill o
 * with the reason. */
void propose(struct scheduler *s, struct proposal *p, struct outcome *o);

#endif
