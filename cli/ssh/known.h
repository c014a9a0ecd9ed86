/* Remembers how ssh has reached the hosts of each cluster, in the user's configuration
 * directory. `ca` is the cluster's CA as PEM. */
#ifndef MU_CLI_SSH_KNOWN_H
#define MU_CLI_SSH_KNOWN_H

#include "cli/ssh/remote.h"

/* A failure is only a warning. */
void cli_known_store(const struct cli_remotes *all, const char *ca);
/* The destination of the host with this address, or NULL. The caller frees it. */
char *cli_known_find(const char *ca, const char *ip);

#endif
