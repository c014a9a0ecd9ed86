/* Finds the volume of a relative path after the path has changed.
 *
 * A volume's name follows from the path that has created it. The stored descriptions tell
 * which path has it now. A path takes over the volume of another one
 *
 * - if both are the same directory of the repository, because the Compose file has moved;
 * - if it has created the volume, and the file no longer has the other one;
 * - with --keep-mount-data, if it replaces the other one: at the same target, or as the
 *   only new path of a service that drops only the other one. The service may have been
 *   removed in between, or be renamed at the same time.
 *
 * Without that flag, the leader refuses a new directory in place of one with only data. A
 * directory with project files goes to `replaced_paths` of the stack instead, because
 * only its volume shows whether it has data too.
 *
 * The key of a path is as in paths.c: ".", "./data", "../data" or "~/data". */
#ifndef MU_CLI_TRANSLATE_NAMES_MOVED_PATHS_H
#define MU_CLI_TRANSLATE_NAMES_MOVED_PATHS_H

#include "cli/translate/apps.h"

/* Zeroed: no path has moved. The maps live in the arena, and the keys of paths are their
 * keys. */
struct cmp_moved_paths {
    struct cmp_node *mounted; /* the paths of the file */
    struct cmp_node *volumes; /* -> the name of the volume */
    struct cmp_node *former;  /* -> the key that the path had until this deploy */
};

/* The key of the absolute path `path`, seen from the absolute path `base`. */
const char *cmp_path_key(struct cmp_run *r, const char *base, const char *path);

/* Each entry of `volumes` that is a relative path must have the text "path_key". */
void cmp_moved_paths_find(struct cmp_apps *all, struct cmp_moved_paths *out);
/* The name of the path's volume, whether or not that exists. */
const char *cmp_moved_paths_volume(const struct cmp_moved_paths *moved,
                                   struct cmp_run *r,
                                   const char *key,
                                   bool is_file);

#endif
