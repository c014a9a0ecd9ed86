/* Lets the variables that were imported from a file take the place of that file. The
 * cluster has a record of each such file, with the names of its variables.
 * ../stored/README.md has the design. */
#ifndef MU_CLI_TRANSLATE_IMPORTS_H
#define MU_CLI_TRANSLATE_IMPORTS_H

#include "cli/translate/tree.h"

/* The name of a file in a record: its path from the project's directory. */
const char *cmp_import_path(struct cmp_run *r, const char *folder, const char *path);
/* The key of that file's record in PLUG_IMPORTED_FILES. */
const char *cmp_import_key(struct cmp_run *r, const char *import_path);
/* Lend the record, as `env_file` in GET /muster/secrets. NULL: the file is not imported.
 */
const json_t *cmp_import_get(struct cmp_run *r, const char *import_path);
/* Lend the list of all records of the project, or return NULL. */
const json_t *cmp_import_records(const struct cmp_run *r);
bool cmp_import_lists(const json_t *record, const char *list, const char *name);
/* Does the list of paths have this file? `paths` may be NULL. */
bool cmp_import_is_among(struct cmp_run *r,
                         const char *import_path,
                         const struct cmp_node *paths);
/* The file to whose services this stored variable is limited. NULL: the variable answers
 * `${NAME}`. */
const char *cmp_import_scope(struct cmp_run *r, const char *name);
/* Does a value of this machine take the place of this stored variable anywhere? */
bool cmp_import_is_overridden(struct cmp_run *r, const char *name);
/* Warn of scoped variables whose file the project does not name. */
void cmp_import_warn_unnamed(struct cmp_run *r);

#endif
