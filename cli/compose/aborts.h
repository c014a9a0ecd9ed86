/* The options with which an attached `up` stops the services when one of them exits:
 * --abort-on-container-exit, --abort-on-container-failure and --exit-code-from. */
#ifndef MU_CLI_COMPOSE_ABORTS_H
#define MU_CLI_COMPOSE_ABORTS_H

#include "cli/compose/project.h"

struct verb_abort {
    struct verb *v;
    const struct mu_strings *paths; /* of the attached services */
    const json_t
        *known; /* the tasks from before the release: id -> whether it had ended */
    const char *source; /* the path of --exit-code-from, or NULL */
    /* After a failed release, only a task of that release counts. */
    bool ignores_known;
    bool is_due;
    const char *ended; /* of the first exit that counts */
    int code;          /* of that exit */
};

bool verb_abort_is_wanted(const struct verb *v);
/* Refuse options that do not fit together, and set `source`. */
int verb_abort_prepare(struct verb_abort *a, bool attaches);
/* Set `is_due` if a service has exited so that the others must stop. */
int verb_abort_look(struct verb_abort *a);
/* Stop the services, and return the exit status of `up`. */
int verb_abort_finish(struct verb_abort *a);

#endif
