/* The requests of the stores of one log. They are answered in the order in which they
 * arrived, so a request that has its result may wait for earlier ones. */
#ifndef RLOG_REQUESTS_H
#define RLOG_REQUESTS_H

#include <muster/kind/registry.h>

enum rlog_request_kind {
    RLOG_REQUEST_RECOVER,
    RLOG_REQUEST_COMMIT,
    RLOG_REQUEST_CLOSE,
};

struct rlog_request {
    struct rlog_request *next;
    enum rlog_request_kind kind;
    struct mu_registry_store *store;
    /* Identifies the request in the driver's answers. */
    uint64_t token;
    bool is_started, is_ready;
    int status;
    char *text; /* NULL: the text of status */
    mu_registry_entry_cb on_entry;
    mu_registry_done_cb done;
    mu_cb closed;
    void *arg;
};

struct rlog_requests {
    struct rlog_request *first, **end;
    uint64_t last_token;
};

void rlog_requests_init(struct rlog_requests *q);
struct rlog_request *rlog_requests_add(struct rlog_requests *q,
                                       enum rlog_request_kind kind,
                                       struct mu_registry_store *store,
                                       void *arg);
/* Record the result of the request with this token, if that request exists. text may be
 * NULL. */
void rlog_requests_finish(struct rlog_requests *q,
                          uint64_t token,
                          int status,
                          const char *text);
/* The log has failed. Fail all recoveries and commits that have no result yet. */
void rlog_requests_fail(struct rlog_requests *q, int status);
/* Remove the first request. The caller frees it with rlog_request_free(). */
struct rlog_request *rlog_requests_take(struct rlog_requests *q);
void rlog_request_free(struct rlog_request *r);

#endif
