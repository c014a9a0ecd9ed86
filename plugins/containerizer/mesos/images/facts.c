#include "facts.h"

#include <errno.h>
#include <stdlib.h>

#include "images.h"
#include "instance.h"
#include "kit/alloc.h"

struct mu_inspection {
    mu_inspected_cb cb;
    void *arg;
    struct nat_image_wait *wait; /* NULL: it has ended */
};

static void
on_inspected(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct mu_inspection *i = arg;
    i->wait = NULL;
    if (status == 0) {
        i->cb(i->arg, 0, "", image->facts);
    } else if (status == MU_E_IMAGE || status == MU_E_INVALID) {
        i->cb(i->arg, MU_E_INVALID, text, NULL);
    } else {
        i->cb(i->arg, status == MU_E_NOT_FOUND ? status : MU_E_UNAVAILABLE, text, NULL);
    }
}

struct mu_inspection *nat_inspect(void *instance,
                                  const struct mu_image_question *question,
                                  mu_inspected_cb cb,
                                  void *arg)
{
    struct nat_instance *n = instance;
    struct mu_inspection *i = PLUG_NEW(struct mu_inspection);
    const struct nat_image_ask image = {.name = question->image,
                                        .force = question->must_pull,
                                        .never_pulls = !question->may_pull,
                                        .project_config = question->docker_config};
    *i = (struct mu_inspection){.cb = cb, .arg = arg};
    i->wait = nat_images_get(n->images, &image, on_inspected, i);
    return i;
}

void nat_inspect_end(struct mu_inspection *inspection)
{
    nat_images_cancel(inspection->wait);
    free(inspection);
}

int nat_inspect_progress(const struct mu_inspection *inspection, struct mu_buf *out)
{
    uint64_t mark;
    return inspection->wait != NULL ? nat_images_progress(inspection->wait, &mark, out)
                                    : -ESRCH;
}

void nat_list_directories(void *instance, struct mu_strings *out)
{
    const struct nat_instance *n = instance;
    const char *dir = nat_images_dir(n->images);
    if (dir != NULL) {
        mu_strings_add(out, dir);
    }
}
