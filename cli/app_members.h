/* Checks names that the user has typed against the JSON members of an app definition. */
#ifndef MU_CLI_APP_MEMBERS_H
#define MU_CLI_APP_MEMBERS_H

#include <jansson.h>

#include <muster/error.h>

/* Check a path such as "mem" or "container.volumes". Fail if the part before the first
 * dot is not a member of an app. Marathon and older masters ignore unknown members
 * even with strict=true, so without this check a change with a misspelled name would seem
 * to have succeeded. `current` is the app's definition, or NULL. */
MU_NODISCARD int
cli_check_member(const json_t *current, const char *path, struct mu_error *err);

#endif
