/* Asks the extension `folders` to keep the files that `apply` replaces, and reports what
 * a rollback has done with them. `folder` is an element of "folders" in
 * cli/translate/stack.h, and `volume` a row of /muster/volumes. */
#ifndef MU_CLI_VOLUMES_REPLACED_H
#define MU_CLI_VOLUMES_REPLACED_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* The body of POST /muster/folders. `folder` may be NULL. */
json_t *
cli_replaced_request(const char *step, const json_t *folder, const json_t *volume);
/* The volume's record must announce the new files. Returns an exit status. */
int cli_replaced_keep(struct cli_session *s,
                      const json_t *folder,
                      const json_t *volume,
                      bool has_changes);
/* After a failure, wait until the folders match the stored definitions, and say which
 * files they have. */
void cli_replaced_report(struct cli_session *s, const json_t *folders);
/* An app has gone from the definition `before` to `after`. Returns whether its folders
 * have followed, and says so if not. */
bool cli_replaced_confirm(struct cli_session *s,
                          const json_t *before,
                          const json_t *after);

#endif
