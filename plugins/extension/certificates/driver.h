/* Connects the book to the world on the leader: the apps, the store, the gateways, and
 * the program muster-certificate. Loop thread. */
#ifndef CERTIFICATES_DRIVER_H
#define CERTIFICATES_DRIVER_H

#include "interfaces/https.h"
#include "kit/codec_routes.h"
#include "kit/jobs.h"
#include "kit/records.h"
#include "kit/route_table.h"
#include "settings.h"

enum { CRT_TEXT_MAX = 256 * 1024 };

struct certificates {
    const struct mu_host *host;
    const struct mu_core *core;
    json_t *flags; /* as the program gets them */
    struct plug_jobs jobs;
    struct plug_routes routes;
    struct plug_records records;
    const struct plug_gateway_calls *gateways;
    void *services, *listener_arg;
    mu_cb listener;

    json_t *settings;  /* NULL: the store is not loaded */
    json_t *wanted;    /* a name -> the ids of its apps; NULL: not known */
    json_t *published; /* a name -> {thumbprint, certificate, console}, all stored */
    bool is_used, must_publish;
    struct crt_book book;
    struct mu_timer *timer;
    struct mu_watch *watch;
    uint64_t settings_version, survey_ms, reseal_ms;
    size_t reseal_at;
    MU_VEC(struct crt_run *) runs;
};

int crt_records_open(struct certificates *c, struct mu_error *err);
void crt_settle(struct certificates *c);
/* Store the settings and the book, and then answer with `body`, which this takes. */
void crt_answer_when_stored(struct certificates *c,
                            struct mu_http_exchange *x,
                            json_t *body);

/* Run the program for a request or a name. This takes `input`. `answer` has the member
 * "failure" after any failure. If the leadership ends, x is refused and cb is not called.
 */
typedef void (*crt_run_cb)(struct certificates *c, void *subject, json_t *answer);
void crt_run(struct certificates *c,
             const char *verb,
             json_t *input,
             struct mu_http_exchange *x,
             struct crt_name *n,
             crt_run_cb cb);

/* `kind` is "setting" or "certificate". */
json_t *crt_seal(struct certificates *c,
                 const char *kind,
                 const char *name,
                 const char *value,
                 struct mu_error *err);
int crt_open(struct certificates *c,
             const char *kind,
             const char *name,
             const char *sealed,
             struct mu_buf *out,
             struct mu_error *err);
/* Make the `certificate` of a name from the program's answer. NULL: an error. */
json_t *crt_certificate_of(struct certificates *c,
                           const char *name,
                           const char *source,
                           const json_t *answer,
                           struct mu_error *err);
/* A new list with {host, port, answers, serves, problem} for each connected gateway. */
json_t *crt_gateways_of(const struct certificates *c, const char *name);

#endif
