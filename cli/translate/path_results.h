/* Turns the plan of the relative paths into volumes, mounts, labels and messages. */
#ifndef MU_CLI_TRANSLATE_PATH_RESULTS_H
#define MU_CLI_TRANSLATE_PATH_RESULTS_H

#include "cli/translate/path_plan.h"

/* For a path that has a `root`. */
void cmp_path_write_store(struct path_plan *p, struct local_path *path);
/* For the mount option `owner`. Call this after the stores of all paths are written. */
void cmp_path_write_owner(struct path_plan *p, const struct local_path *path);
/* Tell the user what a new path becomes, and which files are not sent. */
void cmp_path_explain(struct path_plan *p, const struct local_path *path);
/* Call this after the stores of all paths are written. */
void cmp_path_write_mounts(struct path_plan *p, struct cmp_app *a);

#endif
