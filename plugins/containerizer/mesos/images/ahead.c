#include "ahead.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/images/credentials.h"
#include "common/list.h"
#include "images.h"

struct nat_ahead {
    struct nat_ahead *next;
    struct nat_instance *n;
    struct mu_container_id id;
    struct nat_image_wait *wait;
    mu_status_cb cb;
    void *arg;
};

static void
on_ahead_image(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct nat_ahead *a = arg;
    (void)image;
    PLUG_UNLINK(&a->n->aheads, a);
    /* The image stays in the store as the one that was used last. */
    nat_images_release(a->n->images, &a->id);
    a->cb(a->arg, status, text);
    free(a);
}

int nat_ahead_begin(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    struct nat_instance *n = instance;
    const struct mu_container_info *c = &spec->task->container;
    if (c->image == NULL) {
        return mu_fail(err, MU_E_INVALID, "the container has no image");
    }
    struct nat_ahead *a = PLUG_NEW(struct nat_ahead);
    *a = (struct nat_ahead){
        .next = n->aheads, .n = n, .id = spec->id, .cb = cb, .arg = arg};
    n->aheads = a;
    const struct nat_image_ask ask = {.name = c->image,
                                      .force = c->force_pull,
                                      .sandbox = spec->sandbox,
                                      .pull_config = plug_pull_config(spec->task),
                                      .container = &a->id};
    a->wait = nat_images_get(n->images, &ask, on_ahead_image, a);
    return 0;
}

int nat_ahead_progress(const struct nat_instance *in,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text)
{
    for (const struct nat_ahead *a = in->aheads; a != NULL; a = a->next) {
        if (strcmp(a->id.s, id->s) == 0) {
            return nat_images_progress(a->wait, out_mark, text);
        }
    }
    return -ESRCH;
}

static void on_ahead_cancelled(void *arg)
{
    struct nat_ahead *a = arg;
    a->cb(a->arg, -ECANCELED, "the pull was cancelled");
    free(a);
}

void nat_ahead_cancel(struct nat_instance *in, const struct mu_container_id *id)
{
    for (struct nat_ahead *a = in->aheads, *next; a != NULL; a = next) {
        next = a->next;
        if (id == NULL || strcmp(a->id.s, id->s) == 0) {
            PLUG_UNLINK(&in->aheads, a);
            nat_images_cancel(a->wait);
            plug_jobs_later(&in->jobs, on_ahead_cancelled, a);
        }
    }
}
