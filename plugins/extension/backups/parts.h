/* What the parts of the plugin share: the host, the store, and routes. Loop thread. */
#ifndef BACKUPS_PARTS_H
#define BACKUPS_PARTS_H

#include <jansson.h>

#include <muster/kind/api.h>
#include <muster/problems.h>
#include <muster/store.h>

#include "common/jobs.h"
#include "common/to_leader.h"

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
    void (*problems)(struct bk_env *env, mu_problem_cb cb, void *arg); /* if loaded */
    /* These two follow each call of `start`, even one that has failed. */
    void (*stop)(struct bk_env *env);
    void (*destroy)(struct bk_env *env);
};

/* Add a route on both ports of a master. The handler's argument is env. */
int bk_serve(struct bk_env *env,
             const char *method,
             const char *pattern,
             enum mu_action action,
             mu_http_handler_cb handler,
             struct mu_error *err);
/* Return true if this master leads and has loaded the store. Otherwise the request is
 * passed on or refused, or `again` gets it later. */
bool bk_is_for_me(struct bk_env *env,
                  struct mu_http_exchange *x,
                  mu_http_handler_cb again);
/* Answer with `body`, and take its reference. */
void bk_reply(const struct bk_env *env,
              struct mu_http_exchange *x,
              int status,
              json_t *body);
void bk_refuse(const struct bk_env *env,
               struct mu_http_exchange *x,
               int status,
               const char *fmt,
               ...) MU_PRINTF(4, 5);
/* A JSON string, even if the text is not valid UTF-8. */
json_t *bk_string(const char *text);

/* "" and 0 stand for a member that is missing. */
static inline const char *bk_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static inline int64_t bk_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

#endif
