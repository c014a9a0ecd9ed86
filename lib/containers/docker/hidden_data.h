/* A container gets an anonymous volume at each path that its image declares as a VOLUME,
 * unless it has a mount at exactly that path. Such a volume can hide a part of the task's
 * own volume, and its data ends with the container. Pure. */
#ifndef DKR_HIDDEN_DATA_H
#define DKR_HIDDEN_DATA_H

#include <muster/task.h>

#define DKR_HIDDEN_DATA_WARNING "a VOLUME of the image hides a part of the task's volume"

/* A subpath of a volume that replaces the anonymous volume at `target`. It gets the
 * image's files while it is empty. It may be missing, or lead through a link. */
struct dkr_image_part {
    char *target, *volume, *subpath;
};
struct dkr_image_parts {
    struct dkr_image_part *v;
    size_t count, cap;
};

/* Find the paths in `declared` that a persistent volume of the task can keep, and append
 * their parts, parents first. `targets` is as below. */
void dkr_hidden_data_parts(const struct mu_task_info *task,
                           const struct mu_strings *targets,
                           const struct mu_strings *declared,
                           struct dkr_image_parts *out);
void dkr_image_parts_release(struct dkr_image_parts *parts);
/* Append a warning for each path in `declared` that hides data. `targets` has the paths
 * of all mounts, and `keepers` those at which written data outlives the container.
 * Neither list has trailing slashes. */
void dkr_hidden_data_find(const struct mu_strings *targets,
                          const struct mu_strings *keepers,
                          const struct mu_strings *declared,
                          struct mu_strings *out);

#endif
