/* See settings.h. */
#include "operator/settings.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "answers.h"
#include "instance.h"
#include "kit/alloc.h"
#include "operator/calls.h"
#include "operator/codec_body.h"
#include "query.h"

/* The body of the request becomes one parameter of the call. */
static void pass_on(const struct mso_route *r,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req,
                    const char *type,
                    const char *parameter)
{
    struct mu_error err;
    if (mso_body_check(req->body, req->body_len, &err) < 0) {
        mso_reply_text(r->mso, x, 400, err.text);
        return;
    }
    struct mso_call c;
    mso_call_begin(&c, type);
    mu_jw_key(&c.w, parameter);
    mu_jw_raw(&c.w, req->body, req->body_len);
    mso_call_send(&c, r, x);
}

void mso_on_get_quota(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    (void)req;
    mso_call_read(arg, x, "GET_QUOTA", "status", "{}");
}

void mso_on_set_quota(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    pass_on(arg, x, req, "SET_QUOTA", "quota_request");
}

void mso_on_remove_quota(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    if (req->param_count == 0) {
        mso_reply_text(r->mso, x, 400, "Name the role in the path: /quota/ROLE.\n");
        return;
    }
    struct mso_call c;
    mso_call_begin(&c, "REMOVE_QUOTA");
    mu_jw_kv_string(&c.w, "role", req->params[0]);
    mso_call_send(&c, arg, x);
}

void mso_on_get_weights(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    (void)req;
    mso_call_read(arg, x, "GET_WEIGHTS", "weight_infos", "[]");
}

void mso_on_set_weights(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    pass_on(arg, x, req, "UPDATE_WEIGHTS", "weight_infos");
}

void mso_on_get_schedule(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    (void)req;
    mso_call_read(arg, x, "GET_MAINTENANCE_SCHEDULE", "schedule", "{}");
}

void mso_on_set_schedule(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    pass_on(arg, x, req, "UPDATE_MAINTENANCE_SCHEDULE", "schedule");
}

void mso_on_get_machines(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    (void)req;
    mso_call_read(arg, x, "GET_MAINTENANCE_STATUS", "status", "{}");
}

void mso_on_machine_down(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    pass_on(arg, x, req, "START_MAINTENANCE", "machines");
}

void mso_on_machine_up(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    pass_on(arg, x, req, "STOP_MAINTENANCE", "machines");
}

struct waiting {
    const struct mso *mso;
    struct mu_http_exchange *x;
};

/* The answer to GET_LOGGING_LEVEL ends with the number. As in Mesos, only the number is
 * shown, as a line of text. */
static void on_answer(void *arg, const struct mu_operator_answer *answer)
{
    struct waiting *w = arg;
    const char *level = strstr(answer->body, "\"level\":");
    if (answer->status != 200) {
        mso_reply_text(w->mso, w->x, answer->status, answer->body);
    } else if (level == NULL) {
        w->mso->host->http_reply(w->x, 200, NULL, 0, NULL, 0);
    } else {
        level += strlen("\"level\":");
        char *text = plug_format("%.*s\n", (int)strspn(level, "0123456789"), level);
        mso_reply_text(w->mso, w->x, 200, text);
        free(text);
    }
    free(w);
}

static void
operate(const struct mso_route *r, struct mu_http_exchange *x, const char *call)
{
    const struct mu_core *core = r->mso->core;
    const struct mu_http_request *req = r->mso->host->http_request_of(x);
    struct waiting *w = PLUG_NEW(struct waiting);
    *w = (struct waiting){r->mso, x};
    struct mu_error err;
    if (core->operate(core, r->is_agent ? MU_ROLE_AGENT : MU_ROLE_MASTER, req->principal,
                      call, strlen(call), on_answer, w, &err) < 0) {
        mso_reply_text(r->mso, x, 501, err.text);
        free(w);
    }
}

void mso_on_logging(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    char text[64];
    struct mu_error err;
    uint64_t duration_ms = 0;
    int64_t level = -1;
    int has_level = mso_query_get(req->query, "level", text, sizeof(text));
    int has_duration = mso_query_get(req->query, "duration", text, sizeof(text));
    if (has_level == MU_E_NOT_FOUND && has_duration == MU_E_NOT_FOUND) {
        operate(r, x, "{\"type\":\"GET_LOGGING_LEVEL\"}");
    } else if (has_level == MU_E_NOT_FOUND) {
        mso_reply_text(r->mso, x, 400, "Expecting 'level=value' in query.\n");
    } else if (has_duration == MU_E_NOT_FOUND) {
        mso_reply_text(r->mso, x, 400, "Expecting 'duration=value' in query.\n");
    } else if (mso_query_number(req, "level", &level, &err) < 0 || level < 0 ||
               level > UINT32_MAX) {
        mso_reply_text(r->mso, x, 400,
                       "The level is not a number from 0 to 4294967295\n");
    } else if (has_duration < 0 || mu_duration_parse(text, &duration_ms, &err) < 0) {
        mso_reply_text(r->mso, x, 400,
                       "The duration is a number with a unit, such as 10mins\n");
    } else {
        /* Limit the duration to a century, so that its nanoseconds fit into 64 bits. */
        const uint64_t longest_ms = UINT64_C(3153600000000);
        char *call = plug_format(
            "{\"type\":\"SET_LOGGING_LEVEL\",\"set_logging_level\":{\"level\":%" PRId64
            ","
            "\"duration\":{\"nanoseconds\":%" PRIu64 "}}}",
            level, (duration_ms < longest_ms ? duration_ms : longest_ms) * 1000000);
        operate(r, x, call);
        free(call);
    }
}
