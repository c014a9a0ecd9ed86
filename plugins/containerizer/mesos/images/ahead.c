#include "ahead.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "containers/images/credentials.h"
#include "images.h"
#include "kit/alloc.h"
#include "kit/list.h"

struct nat_ahead {
    struct nat_ahead *next;
    struct nat_instance *n;
    struct mu_container_id id;
    struct nat_image_wait *wait;
    mu_status_cb cb; /* one of these two is set */
    mu_resolved_cb resolved;
    void *arg;
};

static void
ahead_answer(struct nat_ahead *a, int status, const char *text, const char *digest)
{
    if (a->resolved != NULL) {
        a->resolved(a->arg, status, text, digest);
    } else {
        a->cb(a->arg, status, text);
    }
    free(a);
}

static void
on_ahead_image(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct nat_ahead *a = arg;
    PLUG_UNLINK(&a->n->aheads, a);
    /* The image stays in the store as the one that was used last. */
    nat_images_release(a->n->images, &a->id);
    ahead_answer(a, status, text, image != NULL ? image->digest : NULL);
}

/* `caller` has the instance and the callback. */
static int ahead_start(const struct nat_ahead *caller,
                       const struct mu_container_spec *spec,
                       struct mu_error *err)
{
    struct nat_instance *n = caller->n;
    const struct mu_container_info *c = &spec->task->container;
    if (c->image == NULL) {
        return mu_fail(err, MU_E_INVALID, "the container has no image");
    }
    struct nat_ahead *a = plug_copy(caller, sizeof(*caller));
    a->next = n->aheads;
    a->id = spec->id;
    n->aheads = a;
    const struct nat_image_ask ask = {.name = c->image,
                                      .force = c->force_pull,
                                      .only_resolves = a->resolved != NULL,
                                      .sandbox = spec->sandbox,
                                      .pull_config = plug_pull_config(spec->task),
                                      .task = spec->task,
                                      .container = &a->id};
    a->wait = nat_images_get(n->images, &ask, on_ahead_image, a);
    return 0;
}

/* The agent and can_run() have checked the rest of a rehearsed task. */
struct path_check {
    struct mu_volumes volumes;
    struct mu_error err;
    mu_status_cb cb;
    void *arg;
};

static void check_host_paths(void *arg)
{
    struct path_check *c = arg;
    for (size_t i = 0; c->err.code == 0 && i < c->volumes.count; i++) {
        const struct mu_volume *v = &c->volumes.v[i];
        if (v->host_path != NULL && v->host_path[0] == '/' &&
            access(v->host_path, F_OK) < 0) {
            int rc = -errno;
            (void)mu_fail(&c->err, rc, "volume '%s': host path '%s': %s",
                          v->container_path, v->host_path, mu_strerror(rc));
        }
    }
}

static void on_host_paths_checked(void *arg)
{
    struct path_check *c = arg;
    c->cb(c->arg, c->err.code, c->err.text);
    mu_volumes_release(&c->volumes);
    free(c);
}

int nat_rehearse(void *instance,
                 const struct mu_container_spec *spec,
                 mu_status_cb cb,
                 void *arg,
                 struct mu_error *err)
{
    struct nat_instance *n = instance;
    struct path_check *c = PLUG_NEW(struct path_check);
    (void)err; /* cb reports all errors */
    *c = (struct path_check){.cb = cb, .arg = arg};
    /* With an image, the launch creates a missing path. */
    if (spec->task->container.image == NULL) {
        mu_volumes_copy(&c->volumes, &spec->task->container.volumes);
    }
    plug_jobs_work(&n->jobs, check_host_paths, on_host_paths_checked, c);
    return 0;
}

int nat_ahead_begin(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    return ahead_start(&(struct nat_ahead){.n = instance, .cb = cb, .arg = arg}, spec,
                       err);
}

int nat_ahead_resolve(void *instance,
                      const struct mu_container_spec *spec,
                      mu_resolved_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    return ahead_start(&(struct nat_ahead){.n = instance, .resolved = cb, .arg = arg},
                       spec, err);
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
    ahead_answer(arg, -ECANCELED, "the pull was cancelled", NULL);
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
