/* See listing.h. */
#include "listing.h"

#include <stdio.h>

#include "answers.h"
#include "base/alloc.h"
#include "kit/pieces.h"
#include "rights.h"

struct job_listing {
    struct plug_pieces pieces; /* first, so that the callbacks can cast it */
    struct jap_request rq;
    struct mu_jw w;
    jap_element_cb cb;
    unsigned options;
    bool has_key;
    char after[JOB_ID_MAX + 1]; /* the last id so far; empty: none */
};

static void on_next_job(void *arg, const struct job_row *row)
{
    jap_found_keep(arg, row);
}

/* One job with its history can be long, so each call writes only one. */
static int write_next_job(struct plug_pieces *p)
{
    struct job_listing *l = (struct job_listing *)p;
    const struct jap *api = l->rq.api;
    struct jap_found next = {0};
    int rc = api->calls->jobs(api->scheduler, l->after[0] != '\0' ? l->after : NULL, 1,
                              on_next_job, &next);
    if (rc > 0) {
        (void)snprintf(l->after, sizeof(l->after), "%s", next.row.job->id); /* fits */
        if (jap_may_see(&l->rq.viewer, l->after)) {
            l->cb(&l->w, &l->rq, &next.row, l->options);
        }
        jap_found_release(&next);
    } else if (rc == 0) {
        mu_jw_array_end(&l->w);
        if (l->has_key) {
            mu_jw_object_end(&l->w);
        }
    }
    return rc;
}

static void destroy_listing(struct plug_pieces *p)
{
    plug_pieces_release(p);
    free(p);
}

void jap_list(const struct jap_request *rq,
              const char *key,
              jap_element_cb cb,
              unsigned options)
{
    struct jap *api = rq->api;
    struct job_listing *l = MU_NEW(struct job_listing);
    struct plug_pieces *p = &l->pieces;
    *l = (struct job_listing){
        .rq = *rq, .cb = cb, .options = options, .has_key = key != NULL};
    plug_pieces_init(p, api->host, rq->x, JAP_ANSWER_MAX);
    p->write = write_next_job;
    p->destroy = destroy_listing;
    mu_jw_init(&l->w, &p->out);
    if (key != NULL) {
        mu_jw_object_begin(&l->w);
        mu_jw_key(&l->w, key);
    }
    mu_jw_array_begin(&l->w);
    struct mu_http_header headers[JAP_HEADERS_MAX];
    size_t header_count = jap_headers(rq, headers);
    int rc = plug_pieces_fill(p);
    if (rc == 1) {
        plug_pieces_send(p, &api->long_answers, headers, header_count);
        return;
    }
    if (rc == 0) {
        api->host->http_reply(rq->x, 200, headers, header_count, p->out.data, p->out.len);
    } else {
        jap_refuse_code(rq, rc, NULL);
    }
    destroy_listing(p);
}
