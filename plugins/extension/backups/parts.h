/* What the parts of the plugin share: the host, the store, and routes. Loop thread. */
#ifndef BACKUPS_PARTS_H
#define BACKUPS_PARTS_H

#include <jansson.h>

#include <muster/kind/api.h>
#include <muster/problems.h>
#include <muster/store.h>

#include "kit/codec_routes.h"
#include "kit/jobs.h"

#define BK_PATH "/muster/backups"

struct bk_env {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    uint64_t silence_ms;   /* --backups_silence */
    struct plug_jobs jobs; /* callbacks that must run before the plugin has stopped */
    /* Masters only. Each part has its own prefix of keys. */
    const struct mu_store_calls *calls; /* NULL: --no-store */
    struct mu_store *store;
    bool is_loaded; /* this master leads, and has the store's entries */
    struct plug_to_leader to_leader;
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

/* Return true if this master leads and has loaded the store. Otherwise the request is
 * passed on or refused, or `again` gets it later. */
bool bk_is_for_me(struct bk_env *env,
                  struct mu_http_exchange *x,
                  mu_http_handler_cb again);

static inline const struct mu_host *bk_host(const struct bk_env *env)
{
    return env->host;
}

/* Short forms of codec_routes.h. The argument of a route's handler is env. */
#define bk_serve(env, method, pattern, action, handler, err)                             \
    plug_serve(bk_host(env), method, pattern, action, handler, env, err)
#define bk_reply(env, ...) plug_reply(bk_host(env), __VA_ARGS__)
#define bk_refuse(env, ...) plug_refuse(bk_host(env), __VA_ARGS__)
#define bk_string plug_string
#define bk_text plug_text
#define bk_number plug_number

#endif
