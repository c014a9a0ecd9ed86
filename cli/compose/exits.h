/* Which services have exited, and with which code.
 *
 * The leader remembers the tasks that have ended since its election. Of earlier ones, it
 * knows only how a service has ended by itself. */
#ifndef MU_CLI_COMPOSE_EXITS_H
#define MU_CLI_COMPOSE_EXITS_H

#include "cli/compose/project.h"

/* `app` is a row of /muster/apps without tasks. Will it stay so until somebody acts? */
bool verb_app_stays_idle(const json_t *app);
enum verb_activity {
    VERB_EXITED,    /* nothing starts until somebody acts */
    VERB_SCHEDULED, /* only a cron job will run again */
    VERB_ACTIVE     /* something runs or will start, or the leader does not respond */
};
/* Of the services at or below these paths. It prints no error. */
enum verb_activity verb_activity_of(struct verb *v, const struct mu_strings *paths);
/* The exit code of the service at `path`, or CLI_NO_EXIT_CODE. `app` is its row, for
 * which verb_app_stays_idle() holds, or NULL for a job. */
int verb_exit_code(struct verb *v, const char *path, const json_t *app, int *out_code);

#endif
