/* See request.h. */
#include "request.h"

#include <string.h>

#include "answers.h"
#include "definitions/codec_request.h"
#include "definitions/jobs/codec_job.h"
#include "kit/alloc.h"
#include "rights.h"

enum { REPEAT_MS = 20 };

static void on_repeat(void *arg)
{
    struct jap_request *rq = arg;
    rq->begin(rq);
    plug_jobs_end(&rq->api->unfinished);
    free(rq);
}

bool jap_repeat(const struct jap_request *rq)
{
    const struct mu_host *host = rq->api->host;
    if (rq->api->is_stopping || host->now_ms(host) >= rq->patient_until_ms) {
        return false;
    }
    plug_jobs_begin(&rq->api->unfinished);
    (void)host->timer_start(
        host, REPEAT_MS, on_repeat,
        plug_copy(rq, sizeof(*rq))); /* the plugin's stop waits for it */
    return true;
}

void jap_found_keep(struct jap_found *f, const struct job_row *row)
{
    *f = (struct jap_found){.row = *row};
    f->row.job = job_ref(row->job);
    mu_text_set(&f->waits_for, row->waits_for);
    f->row.waits_for = f->waits_for;
}

void jap_found_release(struct jap_found *f)
{
    job_unref(f->row.job);
    free(f->waits_for);
    *f = (struct jap_found){0};
}

static void on_found(void *arg, const struct job_row *row)
{
    jap_found_keep(arg, row);
}

bool jap_look_up(const struct jap *api, const char *id, struct jap_found *out)
{
    *out = (struct jap_found){0};
    return api->calls->job(api->scheduler, id, on_found, out) > 0;
}

bool jap_find(const struct jap_request *rq, struct jap_found *out)
{
    *out = (struct jap_found){0};
    if (mrt_job_id_fault(rq->id) == NULL && jap_may_see(&rq->viewer, rq->id) &&
        jap_look_up(rq->api, rq->id, out)) {
        return true;
    }
    jap_refuse_unknown_job(rq);
    return false;
}

bool jap_read_switch(const struct jap_request *rq, const char *name, bool *out)
{
    char text[8];
    int len = mu_http_query_get(rq->http->query, name, 0, text, sizeof(text));
    if (len == MU_E_NOT_FOUND) {
        return true;
    }
    /* Metronome's web framework also takes 1 and 0. */
    bool is_digit = rq->is_metronome && len == 1 && (text[0] == '0' || text[0] == '1');
    if (!is_digit &&
        (len < 0 || (strcmp(text, "true") != 0 && strcmp(text, "false") != 0))) {
        jap_refuse(rq, 400, "The parameter %s must be true or false.", name);
        return false;
    }
    *out = text[0] == 't' || text[0] == '1';
    return true;
}

struct mrt_body *jap_read_body(const struct jap_request *rq)
{
    struct mu_error err;
    struct mrt_body *b = mrt_body_parse(rq->http->body, rq->http->body_len, &err);
    if (b == NULL) {
        jap_refuse(rq, 400, "The body is not valid JSON: %s", err.text);
    }
    return b;
}
