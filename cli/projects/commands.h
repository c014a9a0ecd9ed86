/* The commands of `muster app` that take an app or a whole project. They return the exit
 * status. */
#ifndef MU_CLI_PROJECTS_COMMANDS_H
#define MU_CLI_PROJECTS_COMMANDS_H

struct cli_session;

int cli_show_app_or_project(struct cli_session *s);
int cli_why_app_or_project(struct cli_session *s);
int cli_versions_app_or_project(struct cli_session *s);
int cli_restart_app_or_project(struct cli_session *s);
int cli_rollback_app_or_project(struct cli_session *s);

#endif
