/* See framework_request.h. */
#include "frameworks/framework_request.h"

#include "mesos/fields.h"
#include "mesos/scheduler/call.h"

#define TYPE(name) MESOS__V1__SCHEDULER__CALL__TYPE__##name

static bool check_subscribe(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal)
{
    if (!mesos_http_accept_read(request, &out->wants_protobuf, out_refusal)) {
        return false;
    }
    if (out->stream != NULL) {
        return mesos_refuse(
            out_refusal, 400,
            "Subscribe calls should not include the 'Mesos-Stream-Id' header");
    }
    return true;
}

bool framework_request_read(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal)
{
    struct framework_request r = {.stream = mu_http_header_get(request->headers,
                                                               request->header_count,
                                                               "Mesos-Stream-Id")};
    ProtobufCMessage *call = NULL;
    bool is_good = mesos_http_call_read(request, &mesos__v1__scheduler__call__descriptor,
                                        &call, out_refusal);
    if (is_good) {
        r.call = (Mesos__V1__Scheduler__Call *)call;
        struct mu_error err;
        int status = scheduler_call_check(r.call, request->principal, &err);
        if (status < 0) {
            out_refusal->status = 400;
            out_refusal->text = err;
            (void)mu_wrap(&out_refusal->text, status,
                          "Failed to validate scheduler::Call");
            is_good = false;
        } else if (r.call->type == TYPE(SUBSCRIBE)) {
            is_good = check_subscribe(request, &r, out_refusal);
        }
    }
    if (!is_good) {
        framework_request_release(&r);
        return false;
    }
    *out = r;
    return true;
}

void framework_request_release(struct framework_request *r)
{
    mesos_message_destroy(r->call != NULL ? &r->call->base : NULL);
    *r = (struct framework_request){0};
}
