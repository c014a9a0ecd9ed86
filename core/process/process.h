/* Runs the process after the command line was checked: it creates the loop, the host, the
 * plugins, the listeners and the roles, and ends them in the reverse order. */
#ifndef MU_PROCESS_PROCESS_H
#define MU_PROCESS_PROCESS_H

struct startup;

/* Returns the exit status: 0 if the stop was asked for and everything has ended properly,
 * 1 after an error. The caller keeps s and frees it. */
int process_run(const struct startup *s);

#endif
