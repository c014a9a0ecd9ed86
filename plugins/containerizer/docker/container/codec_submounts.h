/* Makes the mounts below a container's read-only volumes read-only, too.
 *
 * An engine binds a directory with all mounts below it, but makes only the top one
 * read-only, unless both sides speak API 1.44. So each writable mount that the agent sees
 * there becomes a read-only volume of its own, which covers the writable copy. A worker
 * thread searches for them, because a path may lead to a slow file server. Loop thread.
 */
#ifndef DKR_CONTAINER_CODEC_SUBMOUNTS_H
#define DKR_CONTAINER_CODEC_SUBMOUNTS_H

#include "container.h"
#include "containers/docker/hidden_data.h"

/* Add these volumes to the bodies of the create call, and then call `next`. If there is
 * nothing to search for, `next` runs inside this call. */
void dkr_submounts_cover(struct dkr_container *c, void (*next)(struct dkr_container *c));
/* After this call, `next` does not run. */
void dkr_submounts_cancel(struct dkr_container *c);

/* The functions of hidden_data.h for the mounts of a create call. Pure; any thread. */
void dkr_submounts_find_parts(const struct dkr_container *c,
                              const struct mu_strings *declared,
                              struct dkr_image_parts *out);
void dkr_submounts_find_hidden(const char *create_body,
                               const struct mu_strings *declared,
                               struct mu_strings *out);

#endif
