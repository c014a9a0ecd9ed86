/* Removes a directory of the agent by its path, in the safe way of kit/tree.h. The
 * function blocks, and may be called on any thread. */
#ifndef MU_AGENT_DRIVER_DISK_REMOVE_TREE_H
#define MU_AGENT_DRIVER_DISK_REMOVE_TREE_H

#include <stdatomic.h>

#include <muster/error.h>

/* Returns what plug_tree_remove() returns. The error text names the file. */
MU_NODISCARD int
remove_tree(const char *path, const atomic_bool *is_cancelled, struct mu_error *err);

#endif
