/* Waits until the cluster confirms what was done to its hosts through ssh. */
#ifndef MU_CLI_SSH_SETTLE_H
#define MU_CLI_SSH_SETTLE_H

#include "cli/ssh/remote.h"

struct cli_settle {
    const struct cli_remotes *all; /* the services of these hosts must be connected */
    bool needs_agents;             /* a master's host too must have an agent */
    /* The rest is for an upgrade, and may be zero. */
    const struct cli_remote *upgraded; /* its services must run its uploaded package */
    const json_t *known_problems;      /* the status must have no others */
    uint64_t calm_ms;                  /* for this long */
};

/* Whether a row of the status' masters or of the nodes belongs to this host. */
bool cli_settle_is_host(const struct cli_remote *h, const json_t *row);
/* Print the problems of a response of /muster/status, as `muster status` groups them. */
void cli_settle_list_problems(struct cli_session *s, const json_t *status);
/* Prints what is wrong when --timeout is over. Returns the exit status. */
int cli_settle_wait(const struct cli_settle *w);

#endif
