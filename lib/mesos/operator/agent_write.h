/* Creates the message for an agent in the answers and events of the operator API. Any
 * thread may call these functions. */
#ifndef MU_MESOS_OPERATOR_AGENT_WRITE_H
#define MU_MESOS_OPERATOR_AGENT_WRITE_H

#include <muster/kind/api.h>

#include "mesos/master.pb-c.h"

/* row is a result of the query MU_Q_AGENTS. */
Mesos__V1__Master__Response__GetAgents__Agent *
mesos_agent_row_create(const struct mu_agent_row *row);
/* Create only the AgentInfo. Answers use this form for an agent that has not registered
 * again after a failover of the master. */
Mesos__V1__AgentInfo *mesos_agent_info_row_create(const struct mu_agent_row *row);

#endif
