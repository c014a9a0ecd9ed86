/* The names that volumes have in their Compose file: a key, or a relative path.
 *
 * The caller owns each result. Loop thread. */
#ifndef BACKUPS_LEADER_NAMES_H
#define BACKUPS_LEADER_NAMES_H

#include "leader/cluster.h"

/* The name of the app's persistent volume in the file, or else `volume`. */
char *bk_name_of_volume(const struct bk_env *env, const char *app_id, const char *volume);
/* Give a row of the API, which has an `app`, the fields of NAMED. */
void bk_names_add(const struct bk_env *env, json_t *row);
/* The names of all volumes of the app's project, by their container paths. */
json_t *bk_names_of_project(const struct bk_env *env, const char *app_id);

#endif
