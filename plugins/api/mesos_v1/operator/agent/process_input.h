/* ATTACH_CONTAINER_INPUT: a client sends the input of a nested container as RecordIO
 * records, in one request of unlimited length. This module takes over the connection from
 * the HTTP server, so that the module can read the body while the body is still arriving.
 * Loop thread only. */
#ifndef MU_OPERATOR_AGENT_PROCESS_INPUT_H
#define MU_OPERATOR_AGENT_PROCESS_INPUT_H

#include "operator/agent/agent_calls.h"

/* For operator_api_config.records; arg is a struct agent_calls. */
void process_input_begin(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);

#endif
