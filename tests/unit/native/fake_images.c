#include "fake_images.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "instance.h"
#include "kit/jobs.h"

struct fake_images fake_images;

struct nat_images {
    struct nat_instance *n;
};

struct nat_image_wait {
    nat_image_cb cb;
    void *arg;
};

bool fake_images_fill(const char *dir)
{
    static const char script[] =
        "set -e; cd %s; mkdir -p bin etc tmp opt srv; "
        "busybox=$(command -v busybox); cp \"$busybox\" bin/busybox; "
        "for name in $(./bin/busybox --list); do [ $name = busybox ] || ln -s busybox "
        "bin/$name; done; chroot . /bin/true; "
        "printf 'root:x:0:0::/root:/bin/sh\\napp:x:1234:2345::/srv/app:/bin/sh\\n' "
        "> etc/passwd; printf 'app:x:2345:\\nextra:x:3456:app\\n' > etc/group; "
        "echo image > etc/hosts; ln -s /nowhere/resolv.conf etc/resolv.conf; "
        "echo below > srv/file; ln -s / opt/top";
    mu_auto_free char *command = mu_xasprintf(script, dir);
    return system(command) == 0; /* NOLINT(cert-env33-c): a fixed script */
}

int nat_images_create(struct nat_instance *n,
                      struct nat_images **out,
                      struct mu_error *err)
{
    (void)err;
    *out = MU_NEW(struct nat_images);
    (*out)->n = n;
    return 0;
}

void nat_images_start(struct nat_images *s)
{
    (void)s;
}

void nat_images_stop(struct nat_images *s)
{
    (void)s;
}

void nat_images_destroy(struct nat_images *s)
{
    free(s);
}

static void on_answer(void *arg)
{
    struct nat_image_wait *w = arg;
    if (w->cb != NULL && fake_images.refusal != NULL) {
        w->cb(w->arg, MU_E_NOT_FOUND, fake_images.refusal, NULL);
    } else if (w->cb != NULL) {
        fake_images.users++;
        w->cb(w->arg, 0, "", &fake_images.image);
    }
    free(w);
}

struct nat_image_wait *nat_images_get(struct nat_images *s,
                                      const struct nat_image_ask *ask,
                                      nat_image_cb cb,
                                      void *arg)
{
    (void)ask;
    struct nat_image_wait *w = MU_NEW(struct nat_image_wait);
    *w = (struct nat_image_wait){cb, arg};
    if (!fake_images.is_slow) {
        plug_jobs_later(&s->n->jobs, on_answer, w);
    }
    return w;
}

void nat_images_cancel(struct nat_image_wait *w)
{
    if (w != NULL && fake_images.is_slow) {
        free(w);
    } else if (w != NULL) {
        w->cb = NULL;
    }
}

int nat_images_progress(const struct nat_image_wait *w,
                        uint64_t *out_mark,
                        struct mu_buf *text)
{
    (void)w;
    *out_mark = 7;
    (void)mu_buf_puts(text, "pulling");
    return 0;
}

const char *nat_images_dir(const struct nat_images *s)
{
    (void)s;
    return NULL;
}

void nat_images_keep(struct nat_images *s, const struct mu_container_id *container)
{
    (void)s;
    (void)container;
    fake_images.kept++;
}

void nat_images_recovered(struct nat_images *s)
{
    (void)s;
}

void nat_images_release(struct nat_images *s, const struct mu_container_id *container)
{
    (void)s;
    (void)container;
    fake_images.users--;
}

void nat_images_prune(struct nat_images *s,
                      const struct mu_strings *excluded,
                      nat_images_pruned_cb cb,
                      void *arg)
{
    (void)s;
    (void)excluded;
    cb(arg, 0, NULL);
}
