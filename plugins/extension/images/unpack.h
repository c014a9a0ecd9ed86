/* Provides the blobs of a task's `files` on an agent. interfaces/pushed_images.h has the
 * calls, and containers/images/packed.h the format.
 *
 * A request handles one blob after the other. Requests for the same blob share one
 * download, which stops when none of them is left. The agent cancels its requests before
 * the plugin stops. Loop thread. */
#ifndef IMAGES_UNPACK_H
#define IMAGES_UNPACK_H

#include <muster/secrets.h>
#include <muster/task.h>

#include "registry.h"
#include "trees.h"

struct img_unpacker {
    struct img_env *env;
    struct img_registry *registry; /* knows the masters */
    struct img_trees trees;
    struct mu_list requests;
    struct mu_map downloads; /* by the path of the tree */
    uint64_t received_bytes;
};

void img_unpacker_init(struct img_unpacker *u, struct img_registry *registry);
void img_unpacker_release(struct img_unpacker *u);
void *img_unpack_begin(struct img_unpacker *u,
                       struct mu_task_info *task,
                       const char *anchor,
                       mu_secrets_cb cb,
                       void *arg);
void img_unpack_cancel(void *request);
uint64_t img_unpack_progress(const void *request, struct mu_buf *out);

#endif
