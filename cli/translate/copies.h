/* The exact copies of the private form: read-only mounts, secrets and configs as entries
 * of `files`, with their folders, links, owners and modes.
 *
 * A plain copy, which mounts.c makes, has only the files' contents. It is what the bridge
 * form has, and what the kind `copies` asks for.
 *
 * A `scan` is an answer of `scan` in struct cmp_world. */
#ifndef MU_CLI_TRANSLATE_COPIES_H
#define MU_CLI_TRANSLATE_COPIES_H

#include "cli/translate/apps.h"

/* The masters' limits for `files`. */
enum { CMP_COPIED_FILES_MAX = 256, CMP_COPIED_BYTES_MAX = 512 * 1024 };

/* One entry of a service's `volumes`, `secrets` or `configs`. */
struct cmp_copy_place {
    struct cmp_apps *all;
    const struct cmp_app *a;
    const struct cmp_node *entry;
    const char *target;
};

/* The scan of only this path itself, or NULL. The caller releases it. */
json_t *cmp_copies_look(struct cmp_run *r, const char *path);
/* The entry of the stored service's `files` at the target, or NULL. */
const json_t *cmp_copies_stored(const struct cmp_copy_place *at);
/* Add `name` to the app's `missing_paths` if the directory `local` lacks it. */
void cmp_copies_note_if_missing(const struct cmp_copy_place *at,
                                const char *local,
                                const char *name);
/* Do that for each file of the mount that the stored service has as a secret. */
void cmp_copies_find_missing(const struct cmp_copy_place *at, const char *local);
/* Whether the copy is exact. */
bool cmp_copies_are_exact(const struct cmp_copy_place *at, const json_t *scan);
/* Give an entry of `files` the owner and the mode of `found`, a path of a scan. */
void cmp_copies_put_rights(const struct cmp_copy_place *at,
                           struct cmp_node *file,
                           const json_t *found);
/* Give the copy of a secret or config its owner and mode. `path` is its file, or NULL. */
void cmp_copies_put_declared(const struct cmp_copy_place *at,
                             struct cmp_node *file,
                             const char *path);
/* Whether the name or the rights of a file suggest that it holds a key or a password. */
bool cmp_copies_look_secret(const struct cmp_node *file, const char *path);

#endif
