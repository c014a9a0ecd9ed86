/* See claims.h. */
#include "claims.h"

#include "codec.h"
#include "interfaces/platforms.h"
#include "kit/alloc.h"

struct claim {
    struct mu_list link;
    struct img_registry *g;
    char *path;
    char *copy; /* the held image; NULL: none */
    unsigned retries;
    bool is_asking;  /* a call or the timer of a retry is pending */
    plug_copy_cb cb; /* NULL: forgotten */
    void *arg;
};

static void free_claim(struct claim *c)
{
    img_registry_let_go(c->g, c->copy);
    free(c->copy);
    free(c->path);
    free(c);
}

static void ask_for_copy(void *arg);

static void on_copy_answer(void *arg, const struct mu_http_answer *answer)
{
    struct claim *c = arg;
    struct img_env *env = c->g->env;
    struct img_image parsed;
    /* The death of the leader's host may be the reason for this launch. */
    if (c->cb != NULL && !env->is_stopping &&
        (answer->status < 0 || answer->status == 503) &&
        ++c->retries <= IMG_RETRIES_MAX) {
        (void)env->host->timer_start(env->host, IMG_RETRY_MS, ask_for_copy, c);
        return;
    }
    c->is_asking = false;
    env->busy--;
    if (c->cb == NULL) {
        free_claim(c);
        return;
    }
    if (answer->status == 200 && !env->is_stopping &&
        img_parse_name(answer->body, &parsed)) {
        env->host->log(
            env->host, MU_INFO,
            "a pull has failed, so the task tries the masters' copy of the image",
            "copy=%s", answer->body);
        c->copy = plug_strdup(answer->body);
        img_registry_hold(c->g, c->copy);
    }
    c->cb(c->arg, c->copy != NULL ? answer->body : NULL);
}

static void ask_for_copy(void *arg)
{
    struct claim *c = arg;
    (void)plug_ask_leader(&c->g->env->calls, &(struct plug_question){.path = c->path},
                          on_copy_answer, c);
}

bool img_claims_find(struct img_claims *all,
                     const char *claim,
                     plug_copy_cb cb,
                     void *arg)
{
    struct img_image parsed;
    if (all->registry->env->is_stopping || !img_parse_name(claim, &parsed)) {
        return false;
    }
    struct claim *c = PLUG_NEW(struct claim);
    *c = (struct claim){.g = all->registry,
                        .path = plug_format(IMG_COPY_PATH "?claim=%s&platform=%s", claim,
                                            plug_own_platform().s),
                        .is_asking = true,
                        .cb = cb,
                        .arg = arg};
    mu_list_append(&all->all, &c->link);
    c->g->env->busy++;
    ask_for_copy(c);
    return true;
}

static void forget_claim(struct claim *c)
{
    mu_list_remove(&c->link);
    c->cb = NULL;
    if (!c->is_asking) {
        free_claim(c);
    }
}

void img_claims_forget(struct img_claims *all, const void *arg)
{
    mu_list_each_safe (struct claim, c, &all->all, link) {
        if (c->arg == arg) {
            forget_claim(c);
        }
    }
}

void img_claims_release(struct img_claims *all)
{
    mu_list_each_safe (struct claim, c, &all->all, link) {
        forget_claim(c);
    }
}
