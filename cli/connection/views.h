/* Reads apps and tasks in the form of Muster's own API (/muster/...), also from older
 * masters that have only Marathon's. Each function prints an error if it fails, and
 * returns the exit status. The caller owns *out. */
#ifndef MU_CLI_VIEWS_H
#define MU_CLI_VIEWS_H

#include <jansson.h>

struct cli_reply;
struct cli_session;

/* The rows of all apps, or of those below a group (NULL: all), sorted by id. */
int cli_view_apps(struct cli_session *s, const char *group, json_t **out);
/* The same from Muster's own API only. *out is NULL if the group has no apps. */
int cli_view_group(struct cli_session *s, const char *group, json_t **out);
/* One app with its tasks. If there is none with this id, the error names a similar one.
 */
int cli_view_app(struct cli_session *s, const char *id, json_t **out);
/* The tasks of an app or of a node, or all tasks. `app` and `node` may be NULL. */
int cli_view_tasks(struct cli_session *s,
                   const char *app,
                   const char *node,
                   json_t **out);
/* The answer of GET /muster/versions/ID: all versions, or only the one with this number
 * or time. `version` may be NULL. *out is NULL if the master is too old for this. */
int cli_view_versions(struct cli_session *s,
                      const char *id,
                      const char *version,
                      json_t **out);
/* Explain a 404 about an app: print the error, and the id that was probably meant. */
int cli_refuse_unknown_app(struct cli_session *s, const char *id);
/* Read a path below /v2/apps that is about the app `id`. If there is no such app, or the
 * answer is an error, the function prints the reason. The caller releases `r` in any
 * case. */
int cli_ask_about_app(struct cli_session *s,
                      const char *id,
                      const char *path,
                      struct cli_reply *r);
/* Read a path that only Muster's own API has. If the master lacks that API, the error
 * says that this command needs it. */
int cli_view_own(struct cli_session *s, const char *path, json_t **out);

/* Converts answers of Marathon's API to the objects ("rows") that Muster's own API
 * returns for apps and tasks. Marathon has only its own API. A row lacks the
 * members for which Marathon's answer has no data. These functions do no I/O. */

/* Convert an app of /v2/apps. The caller owns the result. */
json_t *cli_row_of_app(const json_t *app);
/* Convert a task of /v2/tasks. The caller owns the result. */
json_t *cli_row_of_task(const json_t *task);

#endif
