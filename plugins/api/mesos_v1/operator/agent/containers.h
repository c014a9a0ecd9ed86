/* The calls that start, watch and end containers inside the container of a task or of an
 * executor. plugins/api/mesos_v1/operator/agent/nested.h describes their life cycle. */
#ifndef MU_OPERATOR_AGENT_CONTAINERS_H
#define MU_OPERATOR_AGENT_CONTAINERS_H

#include "operator/agent/agent_calls.h"

/* LAUNCH_CONTAINER, LAUNCH_NESTED_CONTAINER */
void containers_launch(void *arg, struct operator_call *c);
/* LAUNCH_NESTED_CONTAINER_SESSION. The answer is the output of the program. */
void containers_session(void *arg, struct operator_call *c);
/* WAIT_CONTAINER, WAIT_NESTED_CONTAINER */
void containers_wait(void *arg, struct operator_call *c);
/* KILL_CONTAINER, KILL_NESTED_CONTAINER */
void containers_kill(void *arg, struct operator_call *c);
/* REMOVE_CONTAINER, REMOVE_NESTED_CONTAINER */
void containers_remove(void *arg, struct operator_call *c);
/* ATTACH_CONTAINER_OUTPUT */
void containers_output(void *arg, struct operator_call *c);

#endif
