/* See answers.h. */
#include "answers.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "definitions/json/problems.h"
#include "kit/json_members.h"
#include "peers/refusal.h"

enum { WARNING_HEADERS_MAX = 8, WARNING_BYTES = 400 };

size_t jap_headers(const struct jap_request *rq, struct mu_http_header *out)
{
    size_t n = 0;
    out[n++] = (struct mu_http_header){"Content-Type", "application/json"};
    out[n++] = (struct mu_http_header){"Cache-Control", "no-store"};
    /* Browsers must not guess another type, because the texts come from users. */
    out[n++] = (struct mu_http_header){"X-Content-Type-Options", "nosniff"};
    return n + plug_origin_headers(&rq->api->origins,
                                   rq->api->host->http_request_of(rq->x), out + n);
}

void jap_answer_text(const struct jap_request *rq, const char *text)
{
    struct mu_http_header headers[JAP_HEADERS_MAX];
    size_t count = jap_headers(rq, headers);
    headers[0].value = "text/plain";
    rq->api->host->http_reply(rq->x, 200, headers, count, text, strlen(text));
}

struct mu_jw *jap_answer_begin(struct jap_answer *a)
{
    a->warnings = NULL;
    mu_buf_init(&a->body, JAP_ANSWER_MAX);
    mu_jw_init(&a->w, &a->body);
    return &a->w;
}

/* RFC 7234, section 5.5. The text may contain names that a user has chosen. */
static void format_warning(const char *text, char out[WARNING_BYTES])
{
    static const char head[] = "299 muster \"";
    int len = snprintf(out, WARNING_BYTES, "%s%.380s\"", head, text);
    for (char *c = out + strlen(head); c < out + len - 1; c++) {
        if (*c < ' ' || *c > '~' || *c == '"' || *c == '\\') {
            *c = '?';
        }
    }
}

void jap_answer_send(struct jap_answer *a, const struct jap_request *rq, int status)
{
    struct mu_http_header headers[JAP_HEADERS_MAX + 1 + WARNING_HEADERS_MAX];
    char texts[WARNING_HEADERS_MAX][WARNING_BYTES];
    size_t count = jap_headers(rq, headers);
    if (!mu_buf_ok(&a->body)) {
        mu_buf_release(&a->body);
        mu_jw_object_begin(jap_answer_begin(a));
        mu_jw_kv_string(&a->w, "message", "The answer is too long.");
        mu_jw_object_end(&a->w);
        status = 500;
    }
    if (status == 503) {
        headers[count++] = (struct mu_http_header){"Retry-After", "1"};
    } else if (rq->refusal != NULL) {
        headers[count++] = (struct mu_http_header){PLUG_REFUSAL, rq->refusal};
    }
    for (size_t i = 0;
         a->warnings != NULL && i < a->warnings->count && i < WARNING_HEADERS_MAX; i++) {
        format_warning(a->warnings->v[i], texts[i]);
        headers[count++] = (struct mu_http_header){"Warning", texts[i]};
    }
    rq->api->host->http_reply(rq->x, status, headers, count, mu_buf_str(&a->body),
                              a->body.len);
    mu_buf_release(&a->body);
}

/* id and job_id may be NULL. */
static void send_error(const struct jap_request *rq,
                       int status,
                       const char *message,
                       const char *id,
                       const char *job_id)
{
    struct jap_answer a;
    struct mu_jw *w = jap_answer_begin(&a);
    mu_jw_object_begin(w);
    plug_kv_optional(w, "jobSpec", job_id);
    plug_kv_optional(w, "id", id);
    mu_jw_kv_string(w, "message", message);
    mu_jw_object_end(w);
    jap_answer_send(&a, rq, status);
}

void jap_refuse(const struct jap_request *rq, int status, const char *fmt, ...)
{
    char text[2048];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args); /* cuts a longer text */
    va_end(args);
    send_error(rq, status, text, NULL, NULL);
}

void jap_refuse_code(const struct jap_request *rq, int code, const char *text)
{
    const struct {
        int code, status;
        const char *text; /* NULL: the scheduler's */
    } known[] = {
        {MU_E_NOT_FOUND, 404, NULL},
        {MU_E_EXISTS, 409, NULL},
        {MU_E_CONFLICT, 409, NULL},
        {MU_E_LIMIT, 409, NULL},
        {MU_E_INVALID, 422, NULL},
        {MU_E_NOT_LEADER, 503, "This master does not lead any more. Try again."},
        {MU_E_UNAVAILABLE, 503, NULL},
        {MU_E_UNKNOWN_OUTCOME, 503,
         "The leader has changed, and the change may have been stored. Look at the job "
         "before you try again."},
    };
    int status = 500;
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (known[i].code == code) {
            status = known[i].status;
            text = known[i].text != NULL ? known[i].text : text;
        }
    }
    jap_refuse(rq, status, "%s", text != NULL ? text : mu_strerror(code));
}

void jap_refuse_problems(const struct jap_request *rq,
                         const struct mrt_problems *problems)
{
    /* Unlike Marathon, Metronome has one message for both kinds of problems. */
    const struct mrt_problems shown = {.v = problems->v, .count = problems->count};
    struct jap_answer a;
    (void)jap_answer_begin(&a); /* the body is written without the writer */
    mrt_problems_write(&shown, &a.body);
    struct jap_request coded = *rq;
    coded.refusal = PLUG_NOT_VALID;
    jap_answer_send(&a, &coded, 422);
}

void jap_refuse_member(const struct jap_request *rq, const char *path, const char *text)
{
    struct mrt_problems problems = {0};
    mrt_problem_add(&problems, MRT_MODEL, path, "%s", text);
    jap_refuse_problems(rq, &problems);
    mrt_problems_release(&problems);
}

void jap_refuse_unknown_job(const struct jap_request *rq)
{
    if (rq->is_metronome) {
        send_error(rq, 404, "Job not found", rq->id, NULL);
    } else {
        jap_refuse(rq, 404, "There is no job '%.200s'.", rq->id);
    }
}

void jap_refuse_unknown_run(const struct jap_request *rq)
{
    if (rq->is_metronome) {
        send_error(rq, 404, "Job Run not found", rq->sub, rq->id);
    } else {
        jap_refuse(rq, 404, "The job '%.200s' has no run '%.40s'.", rq->id, rq->sub);
    }
}

void jap_refuse_unknown_schedule(const struct jap_request *rq)
{
    send_error(rq, 404, "Schedule not found", rq->sub, NULL);
}
