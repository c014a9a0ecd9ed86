/* Removes a directory with everything in it, and nothing else.
 *
 * Tasks created these files, and their processes may still change them. To be safe, the
 * function never looks up a path twice: it removes each name from a directory that is
 * already open. It removes symbolic links but does not follow them. It does not remove
 * mount points, their contents, or the directories above them. The tree may be deeper
 * than PATH_MAX. The function blocks, and may be called on any thread. */
#ifndef MU_AGENT_DRIVER_DISK_REMOVE_TREE_H
#define MU_AGENT_DRIVER_DISK_REMOVE_TREE_H

#include <stdatomic.h>

#include <muster/error.h>

/* Continues after a failure, to free as much space as possible. A missing path is not an
 * error. Returns -ECANCELED if is_cancelled was set, and otherwise the errno code of the
 * first failure. The error text names the file. */
MU_NODISCARD int
remove_tree(const char *path, const atomic_bool *is_cancelled, struct mu_error *err);

#endif
