/* Gives the programs of a task the same settings of their process, however the agent was
 * started. Resource limits and the CPU affinity stay, because operators set them for
 * their tasks in the agent's unit file.
 *
 * Without root's rights, a process cannot undo some settings, such as a higher niceness.
 * The task then runs with them, so the functions report no errors. */
#ifndef NAT_HELPER_INHERITED_H
#define NAT_HELPER_INHERITED_H

/* Reset the umask and the actions of signals. Every mode of muster-container does this.
 */
void nat_inherited_reset_basics(void);
/* Reset the priorities and the personality. A nursery does this once for all of its
 * supervisors. */
void nat_inherited_reset_shared(void);
/* Reset the settings that a program must not share with its supervisor or with other
 * tasks. Call this function in the program's process, before it switches the user.
 * oom_score may be NULL. */
void nat_inherited_reset_own(const char *oom_score);

#endif
