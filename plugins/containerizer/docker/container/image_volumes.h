/* Prepares the parts of persistent volumes that take the place of an image's VOLUMEs
 * (containers/docker/hidden_data.h).
 *
 * The engine fills only an empty directory, and a new part makes its parent non-empty. So
 * the parts are made one by one, parents first. A *filler*, a container that never
 * starts, fills each of them, and proves that the engine sees it. A VOLUME whose part
 * fails stays anonymous, so that its task still starts. Loop thread. */
#ifndef DKR_CONTAINER_IMAGE_VOLUMES_H
#define DKR_CONTAINER_IMAGE_VOLUMES_H

#include "container.h"
#include "containers/docker/hidden_data.h"
#include "engine/engine.h"

struct dkr_image_volumes {
    struct dkr_container *c;
    const char *image_id;
    /* `failure` is NULL, or an answer for the machine. */
    void (*done)(void *arg, const struct dkr_event *failure);
    void *arg;
    struct mu_pairs binds; /* the result: target -> source */
    /* Private. */
    struct dkr_image_parts parts;
    size_t begun;
    char *source; /* of the current filler; NULL: it fills the task's own mounts */
};

/* The caller has set the first four fields. `done` may run inside this call. Cancelling
 * c->call and dkr_parts_cancel() end the work. */
void dkr_image_volumes_prepare(struct dkr_image_volumes *v,
                               const struct mu_strings *declared);
void dkr_image_volumes_release(struct dkr_image_volumes *v);

#endif
