/* `muster compose down --volumes`. The CLI names the services and the volumes that its
 * files select. The leader deletes those that nothing else needs. */
#ifndef MU_CLI_COMPOSE_REMOVAL_H
#define MU_CLI_COMPOSE_REMOVAL_H

#include "cli/compose/selection.h"

/* `project` is the response of cli_project_get(). */
/* The name that Docker Compose gives a named volume. `volume` is a row of the project's
 * `volumes`, and `group` is from verb_read_definitions(). v or `group` owns the result.
 */
const char *verb_volume_name(struct verb *v, const json_t *group, const json_t *volume);
int verb_remove(struct verb *v,
                const json_t *project,
                const struct verb_selection *selection);

#endif
