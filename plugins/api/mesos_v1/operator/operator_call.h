/* One call of Mesos' operator API, and its answer. Loop thread only.
 *
 * Each call must be ended with exactly one of operator_call_answer(),
 * operator_call_done(), operator_call_refuse() or operator_call_take(), at once or later.
 * Do not use the call afterwards. End the call as usual even if the client has
 * disconnected. */
#ifndef MU_OPERATOR_OPERATOR_CALL_H
#define MU_OPERATOR_OPERATOR_CALL_H

#include <protobuf-c/protobuf-c.h>

#include <muster/kind/api.h>

#include "base/list.h"

struct operator_call {
    struct mu_list node; /* in the receiving API's list of calls */
    const struct mu_host *host;
    char *principal;           /* the caller; NULL: not known */
    ProtobufCMessage *message; /* for example a Mesos__V1__Master__Call */
    const char *type;          /* "GET_HEALTH" */
    uint32_t role;             /* MU_ROLE_MASTER or MU_ROLE_AGENT */
    const ProtobufCMessageDescriptor *response;
    bool wants_protobuf;
    struct mu_http_exchange *exchange; /* NULL: the caller is a plugin */
    /* Stops the work on the call. This function is called if the process ends before the
     * call is answered. It may be NULL if the module that works on the call stops by
     * itself. */
    void (*cancel)(void *arg);
    void *cancel_arg;
    /* The remaining members are used only if the caller is a plugin. */
    mu_operator_cb cb; /* NULL: the plugin does not wait any more */
    void *arg;
    struct mu_timer *later; /* will deliver status and body to cb */
    int status;
    char *body;
    size_t len;
};

/* Answer with 200 and the member of the response that belongs to the call: GET_HEALTH is
 * answered with `get_health`. part is a message of this member's type, or NULL to leave
 * the member out. This function frees part. */
void operator_call_answer(struct operator_call *c, void *part);
/* Answer with an encoded response, or with 500 if body has overflowed. */
void operator_call_reply(struct operator_call *c, const struct mu_buf *body);
/* Answer without a body. status is 200 or 202. */
void operator_call_done(struct operator_call *c, int status);
void operator_call_refuse(struct operator_call *c, int status, const char *text);
/* Take over the exchange, to answer with a stream. This frees the call. Plugins cannot
 * receive streams, so a plugin's call is refused, and the result is NULL. */
struct mu_http_exchange *operator_call_take(struct operator_call *c);

/* Return true if the caller has the permission for this action on the object. Otherwise
 * refuse the call with 403. If object is NULL, the caller needs the permission for all
 * objects. */
bool operator_call_may(struct operator_call *c,
                       enum mu_action action,
                       const char *object);

/* Call the plugin's callback now, because the process is stopping. The plugin gets the
 * answer if it is ready, and 503 otherwise. */
void operator_call_give_up(struct operator_call *c);
/* Free the call without an answer. */
void operator_call_free(struct operator_call *c);

#endif
