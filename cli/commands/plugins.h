/* `muster plugin list`. */
#ifndef MU_CLI_PLUGINS_H
#define MU_CLI_PLUGINS_H

struct cli_session;

int cli_plugin_list(struct cli_session *s);

#endif
