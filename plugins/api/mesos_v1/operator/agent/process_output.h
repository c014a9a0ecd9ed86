/* Sends the output of a nested container to a client, as a stream of ProcessIO records.
 * If the client reads slowly, the container's program has to wait. Loop thread only. */
#ifndef MU_OPERATOR_AGENT_PROCESS_OUTPUT_H
#define MU_OPERATOR_AGENT_PROCESS_OUTPUT_H

#include "operator/agent/agent_calls.h"
#include "operator/agent/nested.h"

struct mesos_refusal;

/* The form of the stream, from the headers Accept and Message-Accept. */
struct process_form {
    bool is_protobuf;
    /* The header Accept is application/recordio. */
    bool is_recordio;
};
/* Returns false and fills *out_refusal if the client accepts no stream. */
bool process_form_read(const struct mu_http_request *request,
                       struct process_form *out,
                       struct mesos_refusal *out_refusal);

/* Answer the call with a stream of the container's output. This frees the call. If
 * is_session is true, the container is ended when the client disconnects. If the
 * container cannot be read, the call is refused. */
void process_output_begin(struct nested *n,
                          const char *id,
                          bool is_session,
                          const struct process_form *form,
                          struct operator_call *c);

#endif
