/* GET_CONTAINERS: the containers that run on this agent, and their resource usage. */
#ifndef MU_OPERATOR_AGENT_CONTAINER_LIST_H
#define MU_OPERATOR_AGENT_CONTAINER_LIST_H

#include "operator/agent/agent_calls.h"

void containers_list(void *arg, struct operator_call *c);

#endif
