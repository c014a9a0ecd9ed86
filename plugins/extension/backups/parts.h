/* What the parts of the plugin share: the host, the store, and routes. Loop thread. */
#ifndef BACKUPS_PARTS_H
#define BACKUPS_PARTS_H

#include <jansson.h>

#include <muster/kind/api.h>
#include <muster/problems.h>

#include "kit/codec_routes.h"
#include "kit/jobs.h"
#include "kit/records.h"
#include "kit/route_table.h"
#include "shapes.h"

#define BK_PATH "/muster/backups"
#define BK_EXTRACTS_PATH "/muster/volume-extracts"
/* The directory of a scratch that has the result of the step `extract`. */
#define BK_EXTRACTED "extracted"

struct bk_env {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    uint64_t silence_ms;   /* --backups_silence */
    struct plug_jobs jobs; /* callbacks that must run before the plugin has stopped */
    struct plug_routes routes;
    /* Masters only. Each part has its own prefix of keys. */
    struct plug_records records;
    /* Each part sets its own pointer. */
    struct bk_agent *agent;
    struct bk_targets *targets;
    struct bk_leader *leader;
};

/* All functions but `start` may be NULL. */
struct bk_part {
    uint32_t roles; /* the process must have all of them */
    int (*start)(struct bk_env *env, struct mu_error *err);
    void (*loaded)(struct bk_env *env, bool is_restored);
    void (*lost)(struct bk_env *env); /* also before `stop`, if the store is loaded */
    /* Called only if the store is loaded. */
    void (*problems)(struct bk_env *env, const struct mu_problem_reader *reader);
    /* These two follow each call of `start`, even one that has failed. */
    void (*stop)(struct bk_env *env);
    void (*destroy)(struct bk_env *env);
};

/* For a table of routes: refuse the request unless the store is loaded. */
bool bk_admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req);

static inline const struct mu_host *bk_host(const struct bk_env *env)
{
    return env->host;
}

/* Short forms of codec_routes.h. The argument of a route's handler is env. */
#define bk_reply(env, ...) plug_reply(bk_host(env), __VA_ARGS__)
#define bk_refuse(env, ...) plug_refuse(bk_host(env), __VA_ARGS__)
#define bk_string plug_string

#endif
