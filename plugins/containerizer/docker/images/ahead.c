#include "ahead.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "codec_images.h"
#include "containers/docker/text.h"
#include "containers/images/credentials.h"
#include "containers/images/kept.h"
#include "earlier.h"
#include "image_gc.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "pulls.h"

enum { AHEAD_ASK_TIMEOUT_MS = 60000, AHEAD_PATH_MAX = 4096 };

/* prepare() takes only the step PULL. resolve() takes them in this order, until one has
 * the answer. */
enum ahead_step {
    AHEAD_INSPECT,
    AHEAD_ASK_ABOUT_OWN, /* only if the engine does not tell where its image is from */
    AHEAD_ASK_REGISTRY,
    AHEAD_PULL,
    AHEAD_INSPECT_PULLED
};

struct dkr_ahead {
    struct dkr_ahead *next;
    struct dkr_instance *in;
    struct mu_container_id id;
    struct mu_task_id task_id;
    char *image;
    bool force;
    char *login, *origin;
    enum ahead_step step;
    bool is_anonymous; /* the registry has refused a question with `login` */
    char *claim;       /* of kept.h; NULL: none, or it has been used */
    char *refusal;     /* of the pull, while the masters' copy is tried */
    /* Of the image that the engine has under the tag. NULL: no image. */
    char *own_digest;
    /* At most one of these three is set. The search comes before the first step. */
    struct plug_credentials_search *search;
    struct dkr_call *call;
    struct dkr_image_wait *wait;
    struct dkr_earlier_search earlier;
    bool needs_earlier; /* then that search comes before the pull */
    mu_status_cb cb;    /* one of these two is set */
    mu_resolved_cb resolved;
    void *arg;
};

static void ahead_begin_step(struct dkr_ahead *a, enum ahead_step step);

static void
ahead_answer(struct dkr_ahead *a, int status, const char *text, const char *digest)
{
    if (a->resolved != NULL) {
        a->resolved(a->arg, status, text, digest);
    } else {
        a->cb(a->arg, status, text);
    }
    free(a->image);
    free(a->login);
    free(a->origin);
    free(a->own_digest);
    free(a->claim);
    free(a->refusal);
    free(a);
}

static void
ahead_end(struct dkr_ahead *a, int status, const char *text, const char *digest)
{
    PLUG_UNLINK(&a->in->aheads, a);
    plug_copy_forget(a->in->host, a);
    ahead_answer(a, status, text, digest);
}

static void on_ahead_copy(void *arg, const char *name)
{
    struct dkr_ahead *a = arg;
    if (name == NULL) {
        ahead_end(a, MU_E_INVALID, a->refusal, NULL);
        return;
    }
    free(a->image);
    a->image = plug_strdup(name);
    free(mu_steal(&a->login));
    free(mu_steal(&a->origin));
    ahead_begin_step(a, AHEAD_PULL);
}

static void on_ahead_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_ahead *a = arg;
    mu_auto_free char *claim = mu_steal(&a->claim);
    a->wait = NULL;
    if (outcome == DKR_OK && a->resolved != NULL) {
        ahead_begin_step(a, AHEAD_INSPECT_PULLED);
    } else if (outcome == DKR_OK) {
        /* If the disk fills, other images go first. */
        dkr_image_gc_on_used(a->in->image_gc, a->image);
        ahead_end(a, 0, "", NULL);
    } else if (outcome == DKR_REFUSED && a->own_digest != NULL) {
        ahead_end(a, 0, text, a->own_digest);
    } else if (outcome == DKR_REFUSED &&
               plug_copy_find(a->in->host, claim, on_ahead_copy, a)) {
        a->refusal = plug_strdup(text);
    } else {
        ahead_end(a, outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE, text,
                  NULL);
    }
}

static bool is_remote_step(enum ahead_step step)
{
    return step == AHEAD_ASK_REGISTRY || step == AHEAD_ASK_ABOUT_OWN;
}

static void on_ahead_reply(void *arg, const struct dkr_reply *reply)
{
    struct dkr_ahead *a = arg;
    struct dkr_digest found = {0};
    a->call = NULL;
    if (reply->outcome == DKR_OK) {
        dkr_decode_digest(reply->body, reply->len, a->image, &found);
    }
    if (is_remote_step(a->step) && reply->outcome == DKR_REFUSED && a->login != NULL &&
        !a->is_anonymous) {
        /* Registries refuse expired credentials even for a public image. */
        a->is_anonymous = true;
        ahead_begin_step(a, a->step);
    } else if (a->step == AHEAD_ASK_REGISTRY && found.s[0] == '\0') {
        ahead_begin_step(a, AHEAD_PULL);
    } else if (a->step == AHEAD_INSPECT && reply->http_status == 404) {
        ahead_begin_step(a, AHEAD_ASK_REGISTRY);
    } else if (a->step == AHEAD_ASK_ABOUT_OWN && reply->outcome == DKR_REFUSED) {
        mu_auto_free char *text = plug_format(
            "the registry does not confirm that the image there is from it: %s",
            reply->text);
        ahead_end(a, 0, text, NULL);
    } else if (reply->outcome != DKR_OK) {
        ahead_end(a, reply->outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE,
                  reply->text, NULL);
    } else if (found.s[0] == '\0') {
        ahead_end(a, 0, "the image was built or loaded there, and is not from a registry",
                  NULL);
    } else if (a->step == AHEAD_INSPECT) {
        a->own_digest = plug_strdup(found.s);
        ahead_begin_step(a,
                         found.may_be_local ? AHEAD_ASK_ABOUT_OWN : AHEAD_ASK_REGISTRY);
    } else if (a->step == AHEAD_ASK_ABOUT_OWN) {
        ahead_begin_step(a, AHEAD_ASK_REGISTRY);
    } else {
        ahead_end(a, 0, "", found.s);
    }
}

static void ahead_begin_step(struct dkr_ahead *a, enum ahead_step step)
{
    a->step = step;
    if (step == AHEAD_PULL) {
        const struct dkr_image_ask ask = {.ref = a->image,
                                          .force = a->force || a->resolved != NULL,
                                          .credentials = a->login,
                                          .credentials_origin = a->origin,
                                          .task_id =
                                              a->in->guards_builds ? a->task_id.s : NULL};
        a->wait = dkr_images_ensure(a->in->images, &ask, on_ahead_image, a);
        return;
    }
    bool is_remote = is_remote_step(step);
    struct mu_buf path;
    mu_buf_init(&path, AHEAD_PATH_MAX);
    (void)mu_buf_puts(&path, is_remote ? "/distribution/" : "/images/");
    dkr_url_encode(&path, a->image);
    if (step == AHEAD_ASK_ABOUT_OWN) {
        (void)mu_buf_printf(&path, "@%s", a->own_digest);
    }
    (void)mu_buf_puts(&path, "/json");
    const struct dkr_ask ask = {.method = "GET",
                                .path = mu_buf_str(&path),
                                .registry_auth =
                                    is_remote && !a->is_anonymous ? a->login : NULL,
                                .timeout_ms = AHEAD_ASK_TIMEOUT_MS};
    a->call = dkr_engine_ask(a->in->engine, &ask, on_ahead_reply, a);
    mu_buf_release(&path);
}

static void
on_ahead_earlier(void *arg, enum dkr_outcome outcome, const char *id, const char *text)
{
    struct dkr_ahead *a = arg;
    if (outcome != DKR_OK) {
        ahead_end(a, outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE, text,
                  NULL);
    } else if (id != NULL) {
        ahead_end(a, 0, "", NULL);
    } else {
        ahead_begin_step(a, AHEAD_PULL);
    }
}

static void on_ahead_credentials(void *arg, const struct plug_credentials *found)
{
    struct dkr_ahead *a = arg;
    a->search = NULL;
    a->login = plug_strdup(found->login.header);
    a->origin = plug_strdup(found->origin);
    if (a->needs_earlier) {
        dkr_earlier_find(&a->earlier);
        return;
    }
    ahead_begin_step(a, a->resolved == NULL ? AHEAD_PULL
                        : a->force          ? AHEAD_ASK_REGISTRY
                                            : AHEAD_INSPECT);
}

/* `caller` has the instance and the callback. */
static int ahead_start(const struct dkr_ahead *caller,
                       const struct mu_container_spec *spec,
                       struct mu_error *err)
{
    struct dkr_instance *in = caller->in;
    const struct mu_container_info *c = &spec->task->container;
    const char *trouble =
        in->is_stopping ? "the agent is stopping" : dkr_engine_trouble(in->engine);
    if (trouble != NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "%s", trouble);
    }
    if (c->image == NULL) {
        return mu_fail(err, MU_E_INVALID, "a docker container without an image");
    }
    struct dkr_ahead *a = plug_copy(caller, sizeof(*caller));
    a->next = in->aheads;
    a->id = spec->id;
    a->task_id = spec->task->id;
    a->image = dkr_image_with_tag(c->image);
    a->force = c->force_pull;
    a->claim = a->resolved == NULL ? plug_claim_of_task(spec->task) : NULL;
    a->earlier = (struct dkr_earlier_search){
        .in = in, .name = a->image, .call = &a->call, .cb = on_ahead_earlier, .arg = a};
    a->needs_earlier =
        a->resolved == NULL && dkr_earlier_prepare(&a->earlier, spec->task);
    in->aheads = a;
    const struct plug_credentials_ask ask = {.sandbox = spec->sandbox,
                                             .image = a->image,
                                             .flag = in->docker_config,
                                             .pull_config = plug_pull_config(spec->task)};
    a->search = plug_credentials_find(&in->jobs, &ask, on_ahead_credentials, a);
    return 0;
}

int dkr_ahead_begin(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    return ahead_start(&(struct dkr_ahead){.in = instance, .cb = cb, .arg = arg}, spec,
                       err);
}

int dkr_ahead_resolve(void *instance,
                      const struct mu_container_spec *spec,
                      mu_resolved_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    return ahead_start(&(struct dkr_ahead){.in = instance, .resolved = cb, .arg = arg},
                       spec, err);
}

int dkr_ahead_progress(const struct dkr_instance *in,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text)
{
    for (const struct dkr_ahead *a = in->aheads; a != NULL; a = a->next) {
        if (a->wait != NULL && strcmp(a->id.s, id->s) == 0) {
            return dkr_images_progress(a->wait, out_mark, text);
        }
        if ((a->step == AHEAD_ASK_REGISTRY || a->step == AHEAD_ASK_ABOUT_OWN) &&
            strcmp(a->id.s, id->s) == 0) {
            *out_mark = 0;
            (void)mu_buf_printf(text, "asking the registry about '%s'", a->image);
            return 0;
        }
    }
    return -ESRCH;
}

static void on_ahead_cancelled(void *arg)
{
    ahead_answer(arg, -ECANCELED, "the pull was cancelled", NULL);
}

void dkr_ahead_cancel(struct dkr_instance *in, const struct mu_container_id *id)
{
    for (struct dkr_ahead *a = in->aheads, *next; a != NULL; a = next) {
        next = a->next;
        if (id == NULL || strcmp(a->id.s, id->s) == 0) {
            PLUG_UNLINK(&in->aheads, a);
            plug_credentials_cancel(a->search);
            dkr_engine_cancel(a->call);
            dkr_images_cancel(a->wait);
            plug_copy_forget(in->host, a);
            plug_jobs_later(&in->jobs, on_ahead_cancelled, a);
        }
    }
}
