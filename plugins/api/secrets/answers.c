/* See answers.h. */
#include "answers.h"

#include <stdarg.h>
#include <stdio.h>

#include "kit/json_members.h"
#include "sealing.h"

void sec_answer_begin(struct sec_answer *a)
{
    mu_buf_init(&a->body, SEC_ANSWER_MAX);
    mu_jw_init(&a->w, &a->body);
    mu_jw_object_begin(&a->w);
}

void sec_write_texts(struct mu_jw *w, const char *key, const struct mu_strings *texts)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < texts->count; i++) {
        mu_jw_string(w, texts->v[i]);
    }
    mu_jw_array_end(w);
}

void sec_answer_send(struct sec_answer *a,
                     const struct mu_host *host,
                     struct mu_http_exchange *x,
                     int status)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    static const char too_long[] = "{\"message\":\"The answer is too long.\"}";
    mu_jw_object_end(&a->w);
    if (mu_buf_ok(&a->body)) {
        host->http_reply(x, status, headers, 2, a->body.data, a->body.len);
    } else {
        host->http_reply(x, 500, headers, 2, too_long, sizeof(too_long) - 1);
    }
    sec_wipe(&a->body);
}

void sec_refuse(const struct mu_host *host,
                struct mu_http_exchange *x,
                int status,
                const char *fmt,
                ...)
{
    char text[1024];
    struct sec_answer a;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    sec_answer_begin(&a);
    mu_jw_kv_string(&a.w, "message", text);
    sec_answer_send(&a, host, x, status);
}

void sec_refuse_code(const struct mu_host *host, struct mu_http_exchange *x, int code)
{
    if (code == MU_E_UNSUPPORTED) {
        sec_refuse(host, x, 404,
                   "This master runs no app scheduler, so it stores no secrets.");
    } else if (code == MU_E_CORRUPT) {
        sec_refuse(host, x, 409,
                   "The store of the jobs cannot be read, so it is not known which "
                   "secrets they use. 'muster status' says why.");
    } else {
        sec_refuse(host, x, 503, "The leader has not loaded the secrets. Try again.");
    }
}
