/* The command `muster master recover`, which makes one master the whole cluster after a
 * majority of the masters is lost. It runs as root on that master.
 *
 * The steps are: stop the services, make the new logs, install the new roster, start the
 * services. Each step can be repeated, so the command keeps no notes. The roster comes
 * after the logs, because it tells the other masters that they were removed. */
#ifndef MU_CLI_MASTERS_RECOVER_H
#define MU_CLI_MASTERS_RECOVER_H

struct cli_session;

int cli_master_recover(struct cli_session *s);

#endif
