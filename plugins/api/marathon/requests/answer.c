/* See answer.h. */
#include "requests/answer.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "apps/applying/guards.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/json_members.h"
#include "peers/refusal.h"
#include "requests/leader.h"
#include "rights/origins.h"
#include "rights/viewer.h"

enum { ERROR_BODY_MAX = 256 * 1024 };

size_t mrt_headers(struct mrt *m,
                   const struct mu_http_request *req,
                   const char *type,
                   struct mrt_header_text *scratch,
                   struct mu_http_header *out)
{
    /* An answer describes the state of this moment, so no proxy or browser may keep it.
     * No page of another site may show the API in a frame. */
    static const struct mu_http_header common[] = {
        {"X-Frame-Options", "DENY"},
        {"X-XSS-Protection", "1; mode=block"},
        {"Cache-Control", "no-cache, no-store, must-revalidate"},
        {"Pragma", "no-cache"},
        {"Expires", "0"},
    };
    size_t n = 0;
    if (type != NULL) {
        out[n++] = (struct mu_http_header){"Content-Type", type};
    }
    memcpy(out + n, common, sizeof(common));
    n += sizeof(common) / sizeof(common[0]);
    if (m->leads && m->self[0] != '\0') {
        (void)snprintf(scratch->leader, sizeof(scratch->leader), "http://%s", m->self);
        /* Marathon's leader names itself in this header. */
        out[n++] = (struct mu_http_header){"X-Marathon-Leader", scratch->leader};
    }
    return n + plug_origin_headers(&m->origins, req, out + n);
}

void mrt_answer_warn(struct mrt *m, struct mu_http_exchange *x, const char *text)
{
    /* RFC 7234, section 5.5.7: 299 is the code for a warning that is meant for people. */
    static const char prefix[] = "299 muster \"";
    char value[512];
    (void)snprintf(value, sizeof(value), "%s%.480s\"", prefix, text);
    /* The text may quote the request, and must not end the string or the header. */
    for (char *p = value + strlen(prefix); p[1] != '\0'; p++) {
        if (*p < ' ' || *p > '~' || *p == '"' || *p == '\\') {
            *p = '?';
        }
    }
    m->warned = x;
    if (m->warnings.count < MRT_WARNINGS_MAX) {
        mu_strings_add(&m->warnings, value);
    }
}

void mrt_answer_forget(struct mrt *m, const struct mu_http_exchange *x)
{
    if (m->warned == x) {
        m->warned = NULL;
        mu_strings_release(&m->warnings);
    }
}

void mrt_answer_with(struct mrt *m,
                     struct mu_http_exchange *x,
                     int status,
                     const char *type,
                     const struct mu_buf *body,
                     const struct mu_http_header *extra,
                     size_t extra_count)
{
    struct mu_http_header headers[MRT_HEADERS_MAX + MRT_WARNINGS_MAX];
    struct mrt_header_text text;
    if (body != NULL && !mu_buf_ok(body)) {
        /* The body has exceeded the limit of its buffer. Send an error instead of
         * truncated JSON. */
        mrt_answer_message(m, x, status >= 400 ? status : 500, "The answer is too large");
        return;
    }
    size_t n = mrt_headers(m, m->host->http_request_of(x), type, &text, headers);
    for (size_t i = 0; i < extra_count && i < MRT_EXTRA_MAX; i++) {
        headers[n++] = extra[i];
    }
    /* Take the warnings first, because the connection's next request reuses x. */
    struct mu_strings warnings = {0};
    if (m->warned == x) {
        warnings = m->warnings;
        m->warnings = (struct mu_strings){0};
        m->warned = NULL;
    }
    for (size_t i = 0; i < warnings.count; i++) {
        headers[n++] = (struct mu_http_header){"Warning", warnings.v[i]};
    }
    m->host->http_reply(x, status, headers, n, body == NULL ? NULL : mu_buf_str(body),
                        body == NULL ? 0 : body->len);
    mu_strings_release(&warnings);
}

void mrt_answer(struct mrt *m,
                struct mu_http_exchange *x,
                int status,
                const struct mu_buf *body)
{
    mrt_answer_with(m, x, status, MRT_JSON, body, NULL, 0);
}

static void write_message(struct mu_buf *out, const char *text)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", text);
    mu_jw_object_end(&w);
}

void mrt_error_body(int status,
                    const char *text,
                    struct mu_buf *out,
                    const char **out_type)
{
    /* Marathon's error bodies do not repeat the status. */
    (void)status;
    write_message(out, text);
    *out_type = MRT_JSON;
}

void mrt_answer_message(
    struct mrt *m, struct mu_http_exchange *x, int status, const char *fmt, ...)
{
    char text[2048];
    struct mu_buf body;
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap); /* cut when longer */
    va_end(ap);
    mu_buf_init(&body, ERROR_BODY_MAX);
    write_message(&body, text);
    mrt_answer(m, x, status, &body);
    mu_buf_release(&body);
}

void mrt_answer_refusal(struct mrt *m,
                        struct mu_http_exchange *x,
                        int status,
                        const char *code,
                        const char *lead,
                        const char *subject)
{
    char text[2048];
    struct mu_buf body;
    mu_buf_init(&body, ERROR_BODY_MAX);
    (void)snprintf(text, sizeof(text), "%s: %s", lead, subject); /* cut when longer */
    write_message(&body, text);
    mrt_answer_with(m, x, status, MRT_JSON, &body,
                    &(struct mu_http_header){PLUG_REFUSAL, code}, 1);
    mu_buf_release(&body);
}

void mrt_answer_problems(struct mrt *m,
                         struct mu_http_exchange *x,
                         const struct mrt_problems *p)
{
    struct mu_buf body;
    mu_buf_init(&body, ERROR_BODY_MAX);
    mrt_problems_write(p, &body);
    /* Since version 1.5, Marathon answers 422 here. It uses 400 only for a body that is
     * not JSON. */
    const char *code = mrt_problems_shape(p) ? PLUG_NOT_READABLE : PLUG_NOT_VALID;
    mrt_answer_with(m, x, 422, MRT_JSON, &body,
                    &(struct mu_http_header){PLUG_REFUSAL, code}, 1);
    mu_buf_release(&body);
}

void mrt_answer_not_json(struct mrt *m,
                         struct mu_http_exchange *x,
                         const struct mu_error *err)
{
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, ERROR_BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", "Invalid JSON");
    /* For this error, Marathon's `details` is a string. For other problems it is a
     * list. */
    mu_jw_kv_string(&w, "details", err->text);
    mu_jw_object_end(&w);
    mrt_answer_with(m, x, 400, MRT_JSON, &body,
                    &(struct mu_http_header){PLUG_REFUSAL, PLUG_NOT_READABLE}, 1);
    mu_buf_release(&body);
}

void mrt_not_ready_text(struct mrt *m, int code, struct mu_buf *out)
{
    switch (code) {
    case MU_E_NOT_LEADER:
        mu_buf_puts(out, "This master does not lead at the moment. Please try again.");
        break;
    case MU_E_UNAVAILABLE: {
        struct mu_buf why;
        mu_buf_init(&why, 4096);
        mrt_registry_why(m, &why);
        mu_buf_printf(out, "The leader is still loading its state%s%s. Please try again.",
                      why.len > 0 ? ": " : "", mu_buf_str(&why));
        mu_buf_release(&why);
        break;
    }
    case MU_E_UNSUPPORTED:
        mu_buf_puts(out, "This process runs no app scheduler.");
        break;
    default:
        mu_buf_puts(out, mu_strerror(code));
        break;
    }
}

static void
retry_later(struct mrt *m, struct mu_http_exchange *x, const char *text, bool not_taken)
{
    /* The second header is for a master that has forwarded the request. It tells that
     * master that it may send the request again (kit/hops.h). */
    static const struct mu_http_header extra[] = {{"Retry-After", "1"},
                                                  {PLUG_NOT_TAKEN, "not the leader"}};
    struct mu_buf body;
    mu_buf_init(&body, ERROR_BODY_MAX);
    write_message(&body, text);
    mrt_answer_with(m, x, 503, MRT_JSON, &body, extra, not_taken ? 2 : 1);
    mu_buf_release(&body);
}

void mrt_answer_retry(struct mrt *m, struct mu_http_exchange *x, const char *text)
{
    retry_later(m, x, text, false);
}

void mrt_answer_not_ready(struct mrt *m, struct mu_http_exchange *x, int code)
{
    struct mu_buf text;
    mu_buf_init(&text, 8192);
    mrt_not_ready_text(m, code, &text);
    retry_later(m, x, mu_buf_str(&text),
                /* Only a master that has forwarded the request understands the header
                 * PLUG_NOT_TAKEN. A client does not get it. */
                plug_hops_was_passed(m->host->http_request_of(x)));
    mu_buf_release(&text);
}

static void answer_conflict(struct mrt *m,
                            struct mu_http_exchange *x,
                            const struct mu_command_result *r)
{
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, ERROR_BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    /* This is Marathon's own message. Marathon does not fill in <DEPLOYMENT_ID>
     * either. */
    mu_jw_kv_string(&w, "message",
                    "App is locked by one or more deployments. Override with the option "
                    "'?force=true'. View details at "
                    "'/v2/deployments/<DEPLOYMENT_ID>'.");
    plug_kv_array(&w, "deployments");
    for (size_t i = 0; i < r->conflict_count; i++) {
        mu_jw_object_begin(&w);
        mu_jw_kv_string(&w, "id", r->conflicts[i]);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    mrt_answer(m, x, 409, &body);
    mu_buf_release(&body);
}

const char *mrt_refusal_text(struct mrt *m,
                             struct mu_http_exchange *x,
                             const struct mu_command_result *r)
{
    struct plug_viewer v;
    plug_viewer_init(&v, m->host, m->core, m->host->http_request_of(x));
    return plug_view_text(&v, r->text == NULL ? "not valid" : r->text, r->named);
}

static void answer_invalid(struct mrt *m,
                           struct mu_http_exchange *x,
                           const struct mu_command_result *r)
{
    /* The core finds some faults only when it plans the change, such as circular
     * dependencies. Clients get these faults in the same form as the problems that the
     * decoders find. */
    struct mrt_problems p = {.code = plug_hazard_of_kind(r->refused_hazard)->code};
    const char *text = mrt_refusal_text(m, x, r);
    mrt_problem_add(&p, MRT_MODEL, r->path == NULL ? "/" : r->path, "%s", text);
    mrt_answer_problems(m, x, &p);
    mrt_problems_release(&p);
}

/* As in Marathon, the status is 403 if there are too many deployments, and 500 if no
 * service port is free. */
static int limit_status(uint32_t limit)
{
    return limit == MU_LIMIT_DEPLOYMENTS     ? 403
           : limit == MU_LIMIT_SERVICE_PORTS ? 500
                                             : 422;
}

void mrt_answer_failure(struct mrt *m,
                        struct mu_http_exchange *x,
                        const struct mu_command_result *r)
{
    const char *text = r->text == NULL ? mu_strerror(r->status) : r->text;
    switch (r->status) {
    case MU_E_NOT_FOUND:
        mrt_answer_message(m, x, 404, "%s", text);
        break;
    case MU_E_EXISTS:
        mrt_answer_message(m, x, 409, "%s", text);
        break;
    case MU_E_CONFLICT:
        if (r->conflict_count == 0) { /* an app has not the expected version */
            mrt_answer_message(m, x, 409, "%s", text);
        } else {
            answer_conflict(m, x, r);
        }
        break;
    case MU_E_INVALID:
        answer_invalid(m, x, r);
        break;
    case MU_E_LIMIT:
        mrt_answer_message(m, x, limit_status(r->limit), "%s", text);
        break;
    case MU_E_UNSUPPORTED:
        mrt_answer_message(m, x, 501, "%s", text);
        break;
    default: /* unavailable, fenced or unknown outcome: the text says which */
        mrt_answer_retry(m, x, text);
        break;
    }
}

void mrt_answer_result(struct mrt *m,
                       struct mu_http_exchange *x,
                       int status,
                       const struct mu_command_result *r,
                       const char *location)
{
    struct mu_http_header extra[2];
    size_t n = 0;
    struct mu_buf body;
    struct mu_jw w;
    char version[MU_TIME_TEXT];
    mu_time_format(r->version_ms, version);
    mu_buf_init(&body, ERROR_BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "version", version);
    /* Clients of Marathon find the deployment either in the body or in the header. */
    if (r->deployment_id != NULL) {
        mu_jw_kv_string(&w, "deploymentId", r->deployment_id);
        extra[n++] = (struct mu_http_header){"Marathon-Deployment-Id", r->deployment_id};
    }
    mu_jw_object_end(&w);
    if (location != NULL) {
        extra[n++] = (struct mu_http_header){"Location", location};
    }
    mrt_answer_with(m, x, status, MRT_JSON, &body, extra, n);
    mu_buf_release(&body);
}

void mrt_location(const struct mrt *m,
                  const struct mu_http_request *req,
                  const char *path,
                  const char *id,
                  struct mu_buf *out)
{
    const char *host = mu_http_header_get(req->headers, req->header_count, "Host");
    /* The Host header comes from the client. It is used only if it looks like a host's
     * name. */
    bool usable = host != NULL && host[0] != '\0' &&
                  strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                               "0123456789.-_:[]") == strlen(host);
    (void)mu_buf_printf(out, "http://%s%s%s", usable ? host : m->self, path, id);
}
