/* Finds the backups that have the volumes of a Compose project.
 *
 * A backup belongs to the app that owned the volumes. That owner depends on the project's
 * history, so a new deploy of the same file can choose another. A volume's container path
 * depends on that history too: it survives a rename, and a mount that is narrowed or
 * widened. So a volume of a backup goes to the volume with its container path, or else to
 * the place that its name in the Compose file has now. */
#ifndef MU_CLI_VOLUMES_SOURCES_H
#define MU_CLI_VOLUMES_SOURCES_H

#include "cli/volumes/selection.h"

struct cli_sources {
    struct cli_session *s;
    const struct cli_selection *selection; /* the volumes to restore */
    const json_t *backups;                 /* the response of GET /muster/backups */
    const char *project; /* whose backups count. NULL: that of the restored app */
};

/* Such an app gets no orders from cli_sources_split(). */
bool cli_sources_is_dumped(const json_t *app);
/* `order` restores the latest backup into its `app`. Append a copy to `out` for each app
 * that is known to have the newest backup of one of its volumes. These orders must run
 * one after the other. Returns whether one of those apps or volumes has another name. */
bool cli_sources_split(const struct cli_sources *sources, json_t *order, json_t *out);
/* The same for an order that keeps its own backup. It appends at least one order. */
void cli_sources_adapt(const struct cli_sources *sources, json_t *order, json_t *out);
/* Does a row of GET /muster/backups list this backup? Either id may be the short form of
 * the other. */
bool cli_sources_has_backup(const json_t *row, const char *wanted);
/* The body for POST /muster/backups/downloads that fetches the selection's path from this
 * backup, or NULL. The caller owns it. */
json_t *cli_sources_find_path(const struct cli_sources *sources, const char *backup);
/* Whether each volume of that app's latest backup has a place. Needs `project`. */
bool cli_sources_can_place(const struct cli_sources *sources,
                           const json_t *orders,
                           const char *source);
/* Refuse the restores unless all of them fit, and the leader would accept each one.
 * Prints the reason, and returns the exit status. */
int cli_sources_check(const struct cli_sources *sources, const json_t *orders);

#endif
