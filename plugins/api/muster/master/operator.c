/* See operator.h. The core checks the call and the user's permissions. */
#include "master/operator.h"

#include <stdlib.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/answers.h"

struct operation {
    struct mst *m;
    struct mu_http_exchange *x;
};

static void on_answer(void *arg, const struct mu_operator_answer *a)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    struct operation *o = arg;
    struct mst *m = o->m;
    if (a->status == 403) {
        /* Mesos says only "Not authorized". */
        mst_refuse(m, o->x, 403,
                   "You may not do this: your role or --acls does not allow it.");
    } else if (a->status < 200 || a->status > 299) {
        mst_refuse(m, o->x, a->status, "%.*s", (int)(a->len < 2000 ? a->len : 2000),
                   a->body);
    } else if (a->len == 0) {
        /* In Mesos, the answer to a change has no body. But every endpoint below /muster/
         * answers with JSON. */
        m->host->http_reply(o->x, 200, headers, PLUG_COUNT_OF(headers), "{}", 2);
    } else {
        m->host->http_reply(o->x, a->status, headers, PLUG_COUNT_OF(headers), a->body,
                            a->len);
    }
    free(o);
    plug_jobs_end(&m->jobs);
}

void mst_on_operator(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    struct mst *m = arg;
    if (mst_lead(m, x, mst_on_operator)) {
        mst_operate(m, x, req->principal, req->body, req->body_len);
    }
}

void mst_on_vacate(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    if (!mst_lead(arg, x, mst_on_vacate)) {
        return;
    }
    struct mst_object call;
    mst_object_begin(&call);
    mu_jw_kv_string(&call.w, "type", "DRAIN_AGENT");
    plug_kv_object(&call.w, "drain_agent");
    plug_kv_object(&call.w, "agent_id");
    mu_jw_kv_string(&call.w, "value", req->params[0]);
    mu_jw_object_end(&call.w);
    plug_kv_object(&call.w, "lease");
    mu_jw_kv_int(&call.w, "seconds", 15);
    for (int depth = 3; depth > 0; depth--) {
        mu_jw_object_end(&call.w);
    }
    mst_operate(arg, x, req->principal, call.body.data, call.body.len);
    mst_object_drop(&call);
}

void mst_operate(struct mst *m,
                 struct mu_http_exchange *x,
                 const char *principal,
                 const char *json,
                 size_t len)
{
    struct operation *o = PLUG_NEW(struct operation);
    *o = (struct operation){m, x};
    plug_jobs_begin(&m->jobs);
    struct mu_error err = {0};
    int rc = m->core->operate(m->core, MU_ROLE_MASTER, principal, json, len, on_answer, o,
                              &err);
    if (rc < 0) {
        free(o);
        mst_refuse(m, x, rc == MU_E_UNSUPPORTED ? 501 : 503, "%s", err.text);
        plug_jobs_end(&m->jobs);
    }
}
