/* `muster node reboot`.
 *
 * The command stores nothing in the cluster. It moves instances with a drain that ends
 * unless the command renews it, so an interruption leaves no host drained. */
#ifndef MU_CLI_REBOOT_H
#define MU_CLI_REBOOT_H

struct cli_session;

int cli_node_reboot(struct cli_session *s);

#endif
