/* The operator API of one role (master or agent) of this process. The API has the route
 * /api/v1 on the role's listener, and a table of calls. Loop thread only.
 *
 * The API reads each call, checks that it is complete, and asks whether the caller has
 * the permission. Then it runs the function that the table names for the call. */
#ifndef MU_OPERATOR_OPERATOR_API_H
#define MU_OPERATOR_OPERATOR_API_H

#include "operator/operator_call.h"

struct operator_common;

struct operator_entry {
    const char *type; /* as in the enum Call.Type of the role: "TEARDOWN" */
    /* The caller must have the permission for this action on all objects. With
     * MU_ACTION_OPEN, the API checks nothing, and run() checks any permission that
     * depends on the object. */
    enum mu_action action;
    /* Handle the call. run() may answer at once or later: see operator_call.h. */
    void (*run)(void *arg, struct operator_call *c);
};

struct operator_api_config {
    const struct mu_host *host;
    uint32_t role;        /* MU_ROLE_MASTER or MU_ROLE_AGENT */
    const char *listener; /* "master" or "agent" */
    const char *prefix;   /* "/master" also serves /master/api/v1 */
    const char *name;     /* for error texts: "master::Call" */
    const ProtobufCMessageDescriptor *call, *response;
    const struct operator_entry *entries; /* borrowed */
    size_t entry_count;
    /* Returns true if this process may answer the HTTP request. Otherwise gate() has
     * already replied, for example with a redirect to the leader. If gate is NULL, the
     * process may always answer. */
    bool (*gate)(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
    /* Returns true if this process may answer a call from a plugin. It is used only for
     * the calls in `entries`, and not for the common calls. May be NULL. */
    bool (*may_answer)(void *arg);
    /* Answer a request whose body is a stream of records (application/recordio). NULL:
     * the role has no such calls. */
    mu_http_handler_cb records;
    /* The types of calls whose run() answers with a stream, and reads the header Accept
     * itself. The list ends with NULL. NULL: none. */
    const char *const *streams;
    /* The types of calls that may lack their parameters. The list ends with NULL. NULL:
     * none. */
    const char *const *with_defaults;
    void *arg;                      /* for the functions above and the entries */
    struct operator_common *common; /* for the calls of every role */
};

struct operator_api;
struct operator_api *operator_api_create(const struct operator_api_config *cfg);
/* Register the HTTP routes. */
int operator_api_start(struct operator_api *api, struct mu_error *err);
/* Run a call from a plugin, given in JSON. This implements operate() of struct
 * mu_core. */
void operator_api_call(struct operator_api *api,
                       const char *principal,
                       const char *json,
                       size_t len,
                       mu_operator_cb cb,
                       void *arg);
/* This process is stopping. Answer all calls for which plugins still wait. */
void operator_api_stop(struct operator_api *api);
/* Call this after all modules that work on calls have stopped. NULL is accepted. */
void operator_api_destroy(struct operator_api *api);

#endif
