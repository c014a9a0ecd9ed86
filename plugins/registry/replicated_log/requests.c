/* See requests.h. */
#include "requests.h"

#include <stdlib.h>

#include "common/alloc.h"

void rlog_requests_init(struct rlog_requests *q)
{
    *q = (struct rlog_requests){0};
    q->end = &q->first;
}

struct rlog_request *rlog_requests_add(struct rlog_requests *q,
                                       enum rlog_request_kind kind,
                                       struct mu_registry_store *store,
                                       void *arg)
{
    struct rlog_request *r = plug_alloc(sizeof(*r));
    *r = (struct rlog_request){
        .kind = kind, .store = store, .arg = arg, .token = ++q->last_token};
    *q->end = r;
    q->end = &r->next;
    return r;
}

void rlog_requests_finish(struct rlog_requests *q,
                          uint64_t token,
                          int status,
                          const char *text)
{
    struct rlog_request *r = q->first;
    while (r != NULL && r->token != token) {
        r = r->next;
    }
    if (r != NULL) {
        r->is_ready = true;
        r->status = status;
        r->text = plug_strdup(text);
    }
}

void rlog_requests_fail(struct rlog_requests *q, int status)
{
    for (struct rlog_request *r = q->first; r != NULL; r = r->next) {
        /* Skip close requests, because a store can be closed although its log has failed.
         * Also skip requests that have their result already. */
        if (r->kind != RLOG_REQUEST_CLOSE && !r->is_ready) {
            r->is_ready = true;
            r->status = status;
        }
    }
}

struct rlog_request *rlog_requests_take(struct rlog_requests *q)
{
    struct rlog_request *r = q->first;
    q->first = r->next;
    if (q->first == NULL) {
        q->end = &q->first;
    }
    return r;
}

void rlog_request_free(struct rlog_request *r)
{
    free(r->text);
    free(r);
}
