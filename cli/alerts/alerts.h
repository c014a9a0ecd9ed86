/* `muster alert ...`. Each function returns the exit status. */
#ifndef MU_CLI_ALERTS_H
#define MU_CLI_ALERTS_H

struct cli_session;

int cli_alert_add(struct cli_session *s);
int cli_alert_list(struct cli_session *s);
int cli_alert_test(struct cli_session *s);
int cli_alert_remove(struct cli_session *s);
int cli_alert_mute(struct cli_session *s); /* also `alert unmute` */

#endif
