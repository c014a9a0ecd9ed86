/* The commands that change apps. Each returns the exit status. */
#ifndef MU_CLI_APP_CHANGES_H
#define MU_CLI_APP_CHANGES_H

#include <jansson.h>

struct cli_session;

int cli_run_app(struct cli_session *s); /* muster run */
int cli_app_create(struct cli_session *s);
int cli_app_set(struct cli_session *s);
int cli_app_scale(struct cli_session *s);
/* Scale all apps or none. `counts` maps their ids to numbers of instances. */
int cli_apps_scale(struct cli_session *s, json_t *counts);
int cli_app_restart(struct cli_session *s);
int cli_app_rollback(struct cli_session *s);
int cli_app_delete(struct cli_session *s);

#endif
