/* Keeps two Compose projects out of one group.
 *
 * An id cannot contain '_', so the projects my_app and my-app would both be /my-app. In
 * the private form, each service has its project's name in a Docker label. Apps that only
 * own volumes get a label too, because they can outlive the services. */
#ifndef MU_CLI_TRANSLATE_NAMES_PROJECT_NAME_H
#define MU_CLI_TRANSLATE_NAMES_PROJECT_NAME_H

#include "cli/translate/apps.h"

struct cli_session;

/* Refuse `name` if the group's stored `apps` are those of another project, unless the
 * command has --rename-project. Prints the error, and returns the exit status. */
int cmp_project_name_check(struct cli_session *s, const char *name, const json_t *apps);
/* The same, but this function asks for the apps. */
int cmp_project_name_ask(struct cli_session *s, const char *name, const char *group);
/* Label an app that only owns volumes. `stored` is NULL for a new one. */
void cmp_project_name_write(const struct cmp_apps *all,
                            const json_t *stored,
                            json_t *app);

#endif
