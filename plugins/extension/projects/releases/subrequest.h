/* Sends a request to a route of this process, with the permissions of a user. The route
 * checks, audits and responds as for any client. Loop thread. */
#ifndef REL_SUBREQUEST_H
#define REL_SUBREQUEST_H

#include "project.h"

struct rel_subrequest {
    const char *method, *target;
    const char *principal, *peer; /* principal is NULL in a cluster without sign-in */
    struct mu_slice body;
};

struct rel_response { /* zeroed: none */
    int status;
    char *body;                 /* usually JSON */
    struct mu_strings warnings; /* the values of its Warning headers */
};
void rel_response_release(struct rel_response *r);

/* The callee may take the response by zeroing it. */
typedef void (*rel_response_cb)(void *arg, struct rel_response *response);

/* cb runs once, later. A request that ends without a response gets the status 503. */
void rel_subrequest_send(struct prj *p,
                         const struct rel_subrequest *request,
                         rel_response_cb cb,
                         void *arg);

#endif
