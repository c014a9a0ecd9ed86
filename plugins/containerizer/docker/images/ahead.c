#include "ahead.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/images/credentials.h"
#include "common/list.h"
#include "image_gc.h"
#include "pulls.h"

struct dkr_ahead {
    struct dkr_ahead *next;
    struct dkr_instance *in;
    struct mu_container_id id;
    char *image;
    bool force;
    struct plug_credentials_search *search; /* runs before wait */
    struct dkr_image_wait *wait;
    mu_status_cb cb;
    void *arg;
};

static void ahead_answer(struct dkr_ahead *a, int status, const char *text)
{
    a->cb(a->arg, status, text);
    free(a->image);
    free(a);
}

static void on_ahead_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_ahead *a = arg;
    PLUG_UNLINK(&a->in->aheads, a);
    if (outcome == DKR_OK) {
        /* If the disk fills, other images go first. */
        dkr_image_gc_on_used(a->in->image_gc, a->image);
        ahead_answer(a, 0, "");
    } else {
        ahead_answer(a, outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE, text);
    }
}

static void on_ahead_credentials(void *arg, const struct plug_credentials *found)
{
    struct dkr_ahead *a = arg;
    const struct dkr_image_ask ask = {.ref = a->image,
                                      .force = a->force,
                                      .credentials = found->login.header,
                                      .credentials_origin = found->origin};
    a->search = NULL;
    a->wait = dkr_images_ensure(a->in->images, &ask, on_ahead_image, a);
}

int dkr_ahead_begin(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    struct dkr_instance *in = instance;
    const struct mu_container_info *c = &spec->task->container;
    const char *trouble =
        in->is_stopping ? "the agent is stopping" : dkr_engine_trouble(in->engine);
    if (trouble != NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "%s", trouble);
    }
    if (c->image == NULL) {
        return mu_fail(err, MU_E_INVALID, "a docker container without an image");
    }
    struct dkr_ahead *a = PLUG_NEW(struct dkr_ahead);
    *a = (struct dkr_ahead){.next = in->aheads,
                            .in = in,
                            .id = spec->id,
                            .image = dkr_image_with_tag(c->image),
                            .force = c->force_pull,
                            .cb = cb,
                            .arg = arg};
    in->aheads = a;
    const struct plug_credentials_ask ask = {.sandbox = spec->sandbox,
                                             .image = a->image,
                                             .flag = in->docker_config,
                                             .pull_config = plug_pull_config(spec->task)};
    a->search = plug_credentials_find(&in->jobs, &ask, on_ahead_credentials, a);
    return 0;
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
    }
    return -ESRCH;
}

static void on_ahead_cancelled(void *arg)
{
    ahead_answer(arg, -ECANCELED, "the pull was cancelled");
}

void dkr_ahead_cancel(struct dkr_instance *in, const struct mu_container_id *id)
{
    for (struct dkr_ahead *a = in->aheads, *next; a != NULL; a = next) {
        next = a->next;
        if (id == NULL || strcmp(a->id.s, id->s) == 0) {
            PLUG_UNLINK(&in->aheads, a);
            plug_credentials_cancel(a->search);
            dkr_images_cancel(a->wait);
            plug_jobs_later(&in->jobs, on_ahead_cancelled, a);
        }
    }
}
