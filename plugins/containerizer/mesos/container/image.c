#include "image.h"

#include <errno.h>

#include "common/jobs.h"
#include "images/images.h"
#include "rootfs/rootfs.h"

static void report(struct nat_container *c, int code, const char *text)
{
    c->image_wait = NULL;
    if (!c->n->is_stopping) {
        c->handle(c,
                  &(struct nat_event){.type = NAT_EV_IMAGE, .code = code, .text = text});
    }
}

static void
on_image(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct nat_container *c = arg;
    struct mu_error err;
    if (status == 0) {
        status = nat_rootfs_create(image, &c->task->command, &c->rootfs, &err);
        text = status < 0 ? err.text : "";
    }
    report(c, status, text);
}

void nat_image_begin(struct nat_container *c)
{
    const struct mu_container_info *info = &c->task->container;
    const struct nat_image_ask ask = {.name = info->image,
                                      .force = info->force_pull,
                                      .sandbox = c->sandbox,
                                      .container = &c->id};
    c->image_wait = nat_images_get(c->n->images, &ask, on_image, c);
}

static void on_cancelled(void *arg)
{
    report(arg, -ECANCELED, "destroyed before it was started");
}

void nat_image_cancel(struct nat_container *c)
{
    nat_images_cancel(c->image_wait);
    c->image_wait = NULL;
    /* The machine is in the middle of a step, so deliver the event in the next loop
     * iteration. The container exists until then. */
    plug_jobs_later(&c->n->jobs, on_cancelled, c);
}
