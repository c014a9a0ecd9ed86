/* Turns a request to an older endpoint into a call of Mesos' v1 operator API, passes the
 * call to operate() of the core, and answers with the result. A standby master redirects
 * the client to the leader. Call these functions only on the loop thread. */
#ifndef MSO_OPERATOR_CALLS_H
#define MSO_OPERATOR_CALLS_H

#include <muster/json_writer.h>

#include "instance.h"

/* A call of Mesos' v1 operator API that is being written. */
struct mso_call {
    struct mu_buf text;
    struct mu_jw w; /* writes the parameters of the call */
};

/* Begin a call that changes something. The caller writes the parameters to w. */
void mso_call_begin(struct mso_call *c, const char *type);
/* Send the call, and answer the HTTP request with the status of the call. */
void mso_call_send(struct mso_call *c,
                   const struct mso_route *r,
                   struct mu_http_exchange *x);
/* Send the call `type`, and answer with one member of its result, as JSON. If the member
 * is absent, the answer is the string `otherwise`. The strings must be constants. */
void mso_call_read(const struct mso_route *r,
                   struct mu_http_exchange *x,
                   const char *type,
                   const char *member,
                   const char *otherwise);

#endif
