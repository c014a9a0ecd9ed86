/* The unpacked blobs of one agent, in <work_dir>/unpacked_files. KEY is the SHA-256 of a
 * blob's name, which includes its repository. So groups never share a tree.
 *
 *   KEY            a complete tree. Its time of modification is the end of its last use
 *   KEY.part       a tree that is being unpacked
 *   KEY@CONTAINER  a link to the anchor of a container. Both trees stay while it resolves
 *   KEY.old        a tree that is being removed
 *
 * All state is on the disk, so it outlives the agent, as containers do. The functions
 * with a struct img_trees are for the loop thread. The others block; any thread. */
#ifndef IMAGES_TREES_H
#define IMAGES_TREES_H

#include "base/map.h"
#include "calls.h"
#include "containers/volume_files.h"

struct img_trees {
    struct img_env *env;
    const struct mu_map *unpacking; /* its keys are the trees that a worker may write */
    char *dir;                      /* absolute; NULL: there is no work directory */
    struct mu_timer *timer;
    struct mu_strings doomed; /* a worker removes these paths */
};

void img_trees_start(struct img_trees *t);
void img_trees_stop(struct img_trees *t);
/* Create `anchor`, and keep the blob's tree while it exists. *out_tree gets the path of
 * the tree, which may still be missing. The caller frees it. */
MU_NODISCARD int img_trees_claim(struct img_trees *t,
                                 const char *name,
                                 const char *anchor,
                                 char **out_tree,
                                 struct mu_error *err);

/* Discard what an earlier attempt has left, and check that layers of `total_bytes` fit.
 * All layers of the tree share *out_budget. */
MU_NODISCARD int img_tree_begin(const char *tree,
                                uint64_t total_bytes,
                                struct vf_budget *out_budget,
                                struct mu_error *err);
MU_NODISCARD int img_tree_add_layer(const char *tree,
                                    struct mu_slice layer,
                                    struct vf_budget *budget,
                                    struct mu_error *err);
/* Sync the files, and then give the tree its final name. */
MU_NODISCARD int img_tree_complete(const char *tree, struct mu_error *err);

#endif
