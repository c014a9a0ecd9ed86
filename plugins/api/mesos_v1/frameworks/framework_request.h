/* Reads requests to POST /api/v1/scheduler: their headers, and the call in their body.
 * The refusals have the statuses and texts of Mesos. No I/O; any thread may call these
 * functions. */
#ifndef MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_REQUEST_H
#define MU_MESOS_V1_FRAMEWORKS_FRAMEWORK_REQUEST_H

#include "mesos/http/request.h"
#include "mesos/scheduler.pb-c.h"

struct framework_request {
    Mesos__V1__Scheduler__Call *call;
    bool wants_protobuf; /* for SUBSCRIBE: send events as protobuf, not JSON */
    const char *stream;  /* the header Mesos-Stream-Id, or NULL; borrowed */
};

/* Returns false and fills *out_refusal if the request is malformed. */
bool framework_request_read(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal);
void framework_request_release(struct framework_request *r);

#endif
