/* The state of the plugin (struct jap), and one request to it. Loop thread only.
 *
 * A handler runs only on the leader, when the jobs are loaded (routes.c). Functions that
 * return false or NULL have answered the request. */
#ifndef JAP_REQUEST_H
#define JAP_REQUEST_H

#include <muster/locked/api.h>

#include "jobs/calls.h"
#include "kit/jobs.h"
#include "kit/to_leader.h"
#include "rights/viewer.h"

struct cron_zones;
struct jap_binding;
struct mrt_body;
struct plug_pieces;

struct jap {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    int64_t metronome_port;        /* -1: none */
    const struct job_calls *calls; /* NULL: this process has no job scheduler */
    void *scheduler;               /* the instance for `calls` */
    struct mu_strings origins;     /* --access_control_allow_origin */
    struct cron_zones *zones;
    struct jap_binding *bindings; /* of routes.c */
    struct plug_to_leader to_leader;
    struct plug_pieces *long_answers;
    struct plug_jobs unfinished; /* requests that wait for the scheduler */
    bool has_paused_batch;       /* between two slices of its decoding */
    bool is_stopping;
};

/* A handler that answers later copies this struct. Its pointers are valid until the
 * answer. */
struct jap_request {
    struct jap *api;
    struct mu_http_exchange *x;
    const struct mu_http_request *http;
    struct plug_viewer viewer;
    bool is_metronome; /* errors have Metronome's form */
    const char *id;    /* of the job in the URL, and not checked; NULL: none */
    const char *sub;   /* of the run or the schedule in the URL; NULL: none */
    /* The request starts again with begin(), which ends in handle(). */
    void (*begin)(struct jap_request *rq);
    void (*handle)(struct jap_request *rq);
    uint64_t patient_until_ms;
    const char *refusal; /* for the answer: a code of peers/refusal.h; NULL: none */
};

/* Start the request again in a moment. Returns false, without an answer, if the request
 * has waited for too long. */
bool jap_repeat(const struct jap_request *rq);

/* A job_row that outlives the view's callback. */
struct jap_found { /* zeroed: no job */
    struct job_row row;
    char *waits_for;
};
void jap_found_keep(struct jap_found *f, const struct job_row *row);
void jap_found_release(struct jap_found *f);
/* Look a job up, whatever the person may see. Returns false if there is none, and does
 * not answer. */
bool jap_look_up(const struct jap *api, const char *id, struct jap_found *out);
/* Find the job of the URL. A hidden job gets the same 404 as a missing one. */
bool jap_find(const struct jap_request *rq, struct jap_found *out);

static inline bool jap_is_active(const struct job_run_row *run)
{
    return run->state == JOB_RUN_STARTING || run->state == JOB_RUN_ACTIVE;
}

/* Read a parameter that is true or false. *out keeps its value if there is none. */
bool jap_read_switch(const struct jap_request *rq, const char *name, bool *out);
/* The caller frees the result with mrt_body_free(). */
struct mrt_body *jap_read_body(const struct jap_request *rq);

#endif
