/* Registers the agent with the master, and registers it again on each new link. Failed
 * attempts are repeated after random, growing times.
 *
 * The master accepts a change of the agent's resources only on a new link. So code that
 * changes the resources must then call agent_reconnect(). */
#ifndef MU_AGENT_MACHINE_REGISTRATION_H
#define MU_AGENT_MACHINE_REGISTRATION_H

#include "agent/machine/structs.h"

/* The agent is connected to the master by this link. 0: it has no link. */
void agent_link_changed(struct agent *a, uint64_t link);
/* Close the link, if there is one, and ask for a new one. */
void agent_reconnect(struct agent *a);
/* Plan the first registration on the current link. */
void agent_want_registration(struct agent *a);
/* The master has sent something on the current link. */
void agent_master_heard(struct agent *a);
/* Return true if the agent may obey the sender of m, even before it is registered. If a
 * newer leader has replaced the sender, connect again to find that leader. Masters of
 * older versions do not send their epoch (the number of their term as leader), and are
 * trusted. */
bool agent_master_is_newest(struct agent *a, const struct mu_msg *m);
void agent_on_registered(struct agent *a, const struct mu_msg *m);
void agent_on_refused(struct agent *a, const struct mu_msg *m);
/* Register if it is time, and replace a link on which the master is silent. Call this
 * after each event. */
void agent_registration_settle(struct agent *a);

#endif
