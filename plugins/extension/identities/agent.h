/* The agent's end of a handout (handout.h): it writes the new credential into the folder
 * that `muster init` or a join has made. The core then reads the changed file by itself.
 * Files in other places are the administrator's, and stay as they are. Loop thread. */
#ifndef IDENTITIES_AGENT_H
#define IDENTITIES_AGENT_H

#include "identities.h"

int idn_agent_serve(struct identities *s, struct mu_error *err);

#endif
