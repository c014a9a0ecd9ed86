/* The requests of /muster/projects (docs/reference/projects.md). An id is absolute, such
 * as "/shop". The functions print their errors, and return an exit status. The caller
 * owns *out. */
#ifndef MU_CLI_PROJECTS_REQUESTS_H
#define MU_CLI_PROJECTS_REQUESTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;
struct mu_strings;

/* *out is the whole answer, with the member `projects`. */
int cli_project_list(struct cli_session *s, json_t **out);
/* If there is no such project, or the leader lacks the plugin (s->lacks_route), this
 * prints nothing, and returns CLI_DONE with NULL in *out. */
int cli_project_get(struct cli_session *s,
                    const char *id,
                    bool with_releases,
                    json_t **out);
/* The states of the project's stored variables; none if it is not deployed. *out is NULL
 * if the leader does not tell them. */
int cli_project_variables(struct cli_session *s, const char *id, json_t **out);
/* Give the project's running release up to a minute to finish. */
int cli_project_await_release(struct cli_session *s, const char *id);
/* Say that the leader knows no projects. */
int cli_project_refuse_off(struct cli_session *s);

/* Do "stop", "start", "restart", "down" or "delete", and wait for the end. app_ids may be
 * NULL or empty for the whole project. It obeys --detach, --dry-run, --force, --timeout
 * and --json. */
int cli_project_act(struct cli_session *s,
                    const char *id,
                    const char *action,
                    const struct mu_strings *app_ids);
/* The same for any body of the route, which gets `allow`. */
int cli_project_order(struct cli_session *s, const char *id, json_t *order);
/* Fail if the user may not change a project with this id, whether or not it exists. */
int cli_project_check_permission(struct cli_session *s, const char *id);

/* What the leader says about the images of a project. Zeroed: nothing. */
struct cli_image_table {
    json_t *names; /* `imageTable`. NULL: the leader has none for this project */
    json_t *apps;  /* `apps` and `removedServices` */
};
int cli_project_images(struct cli_session *s,
                       const char *id,
                       struct cli_image_table *out);
/* The `digest` and `pulled` of a service or job with this image name, or NULL. */
const json_t *
cli_image_table_user(const struct cli_image_table *t, const char *image, const char *id);
void cli_image_table_release(struct cli_image_table *t);

#endif
