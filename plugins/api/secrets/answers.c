/* See answers.h. */
#include "answers.h"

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
    mu_jw_object_end(&a->w);
    if (mu_buf_ok(&a->body)) {
        plug_reply_text(host, x, status, mu_buf_str(&a->body));
    } else {
        plug_refuse(host, x, 500, "The answer is too long.");
    }
    sec_wipe(&a->body);
}

void sec_refuse_code(const struct mu_host *host, struct mu_http_exchange *x, int code)
{
    if (code == MU_E_UNSUPPORTED) {
        plug_refuse(host, x, 404,
                    "This master runs no app scheduler, so it stores no secrets.");
    } else if (code == MU_E_CORRUPT) {
        plug_refuse(host, x, 409,
                    "The store of the jobs cannot be read, so it is not known which "
                    "secrets they use. 'muster status' says why.");
    } else {
        plug_refuse(host, x, 503, "The leader has not loaded the secrets. Try again.");
    }
}
