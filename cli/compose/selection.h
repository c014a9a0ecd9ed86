/* The apps and jobs of a project that the files, the profiles and the arguments of
 * `down`, `stop`, `start` or `restart` select, as under Docker Compose. Without files and
 * arguments, that is the whole project. */
#ifndef MU_CLI_COMPOSE_SELECTION_H
#define MU_CLI_COMPOSE_SELECTION_H

#include "cli/compose/project.h"

struct verb_selection {
    struct mu_strings paths; /* such as /shop/web; only of those that exist */
    /* The action changes nothing else, even if it is sent for the whole project. */
    bool is_whole;
};

/* The path of a row of the project's `jobs`. The caller frees it. */
char *verb_job_path(const json_t *row);
/* `project` is the response of cli_project_get(), and `action` one of its route. The
 * caller releases out->paths in any case. */
int verb_select(struct verb *v,
                const json_t *project,
                const char *action,
                struct verb_selection *out);

#endif
