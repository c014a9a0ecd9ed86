/* Sends the snapshot of a directory to the extension `folders`, whose agent merges it
 * into the volume when a definition asks for it (cli/apply/README.md). Also reports
 * which files the volumes have afterwards. `folder` is an element of "folders" in
 * cli/translate/stack.h, and `volume` a row of /muster/volumes. */
#ifndef MU_CLI_VOLUMES_SNAPSHOTS_H
#define MU_CLI_VOLUMES_SNAPSHOTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_folder_plan;
struct cli_session;

/* Returns an exit status. If the host keeps no snapshot and the deploy may go on without
 * one, *out_is_stored becomes false, and the caller must change the volume itself. */
int cli_snapshot_send(struct cli_folder_plan *p, bool *out_is_stored);
/* After the commit, have the files put in place, unless they must wait for a migration.
 * `apps` are the released ones. `sent` is a list of {"folder", "volume"}, or NULL.
 * Returns an exit status. */
int cli_snapshots_confirm(struct cli_session *s, const json_t *apps, const json_t *sent);
/* After a failure, wait until the folders match the stored definitions, and say which
 * files they have. */
void cli_snapshots_report(struct cli_session *s, const json_t *folders);
/* After restores, whose `orders` name the apps: have the release's files put in place, or
 * say why that fails. Returns an exit status. */
int cli_snapshots_confirm_restore(struct cli_session *s, const json_t *orders);
/* An app has gone from the definition `before` to `after`. Returns whether its folders
 * have followed, and says so if not. */
bool cli_snapshots_have_followed(struct cli_session *s,
                                 const json_t *before,
                                 const json_t *after);

#endif
