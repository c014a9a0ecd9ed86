/* The older versions of apps. `muster import` copies them from another cluster, so that
 * 'muster app rollback' can go back to them. */
#ifndef MU_CLI_OLD_VERSIONS_H
#define MU_CLI_OLD_VERSIONS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_other_cluster;
struct cli_session;

/* What the import does with the apps. */
enum cli_app_fate { CLI_APP_CREATED, CLI_APP_REPLACED, CLI_APP_SAME };

/* Find the older versions of these apps that the other cluster has and our cluster lacks.
 * Add them to `out`, as {"/web": ["2019-01-01T00:00:00.000Z", ...]}, newest first. If the
 * versions of an app cannot be read, print an error, set *out_partial and go on. Returns
 * the exit status. */
int cli_old_versions_find(struct cli_session *s,
                          struct cli_other_cluster *other,
                          const json_t *apps,
                          enum cli_app_fate fate,
                          json_t *out,
                          bool *out_partial);

/* Copy the versions that cli_old_versions_find() has found. The apps must exist. If a
 * version cannot be copied, the function continues with the other versions. Returns the
 * exit status, which is CLI_DONE if all were copied. */
int cli_old_versions_copy(struct cli_session *s,
                          struct cli_other_cluster *other,
                          const json_t *versions);

#endif
