/* Removes a directory with everything in it, and nothing else.
 *
 * Tasks created these files, and their processes may still change them. To be safe, the
 * function never looks up a path twice: it removes each name from a directory that is
 * already open. It removes symbolic links but does not follow them. It does not remove
 * mount points, their contents, or the directories above them. The tree may be deeper
 * than PATH_MAX. The function blocks, and may be called on any thread. It
 * needs only the C library, so muster-container uses it too. */
#ifndef PLUG_TREE_H
#define PLUG_TREE_H

#include <limits.h>
#include <stdatomic.h>

/* Remove `name` in the open directory `dir`. Continues after a failure, to free as much
 * space as possible. A missing name is not an error. Returns -ECANCELED if is_cancelled
 * was set, and otherwise the negative errno of the first failure, whose file out_failed
 * names. -EBUSY means a mount point. is_cancelled and out_failed may be NULL. */
int plug_tree_remove(int dir,
                     const char *name,
                     const atomic_bool *is_cancelled,
                     char out_failed[NAME_MAX + 1]);

#endif
