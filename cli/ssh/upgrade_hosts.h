/* `muster upgrade` installs a package on all hosts of the current cluster, through ssh,
 * in the order of docs/how-to/upgrade.md. A repeated run skips the hosts that have it. */
#ifndef MU_CLI_SSH_UPGRADE_HOSTS_H
#define MU_CLI_SSH_UPGRADE_HOSTS_H

struct cli_session;

int cli_upgrade_hosts(struct cli_session *s);

#endif
