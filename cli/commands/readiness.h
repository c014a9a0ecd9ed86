/* The last step of `up --wait`, a rollback, a restore and a move. A release can succeed
 * with an unhealthy service, and leaves unchanged services out. An operation on volumes
 * ends when the instance has started. So this looks at each selected service, as Docker
 * Compose does. */
#ifndef MU_CLI_COMMANDS_READINESS_H
#define MU_CLI_COMMANDS_READINESS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;
struct mu_strings;

struct cli_readiness {
    const char *group; /* contains all selected apps */
    const json_t *ids; /* the keys are the selected apps. NULL: the whole group */
    /* The instances have just started again, and no deployment has waited for them. */
    bool has_restarted;
};

/* Wait until the apps run, and those with a health check are healthy. Fails if one is
 * unhealthy, keeps failing, or has no host. Then, and after a timeout, `out_unready` gets
 * their ids. Returns the exit status. */
int cli_await_readiness(struct cli_session *s,
                        struct cli_readiness wish,
                        struct mu_strings *out_unready);
/* The same, and the failure is recorded in `release`. A release without a record has
 * the id of its deployment. */
int cli_await_release_readiness(struct cli_session *s,
                                struct cli_readiness wish,
                                const char *release);
/* Record a deployed release as failed. Both ids may be NULL. */
void cli_report_release_failure(struct cli_session *s,
                                const char *release,
                                const char *unready);

#endif
