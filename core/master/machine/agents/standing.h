/* What the check of a host's credential needs to know about agents. Unlike the views,
 * these functions also see agents that are gone. They change nothing, and a master that
 * does not lead knows no agent. */
#ifndef MU_MASTER_AGENTS_STANDING_H
#define MU_MASTER_AGENTS_STANDING_H

#include "domain/message.h"
#include "interfaces/identities.h"

/* `master` is the struct master. */
struct plug_standing master_agent_standing(const void *master, const char *agent_id);
/* msg is a REGISTER or a REREGISTER. The result points into it, and into the master. */
struct plug_agent_claim master_agent_claim(const void *master, const struct mu_msg *msg);

#endif
