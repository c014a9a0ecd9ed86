/* Makes a path of a backup readable as an end (ends.h), for `volume copy --backup`. */
#ifndef MU_CLI_VOLUMES_DOWNLOADS_H
#define MU_CLI_VOLUMES_DOWNLOADS_H

#include "cli/volumes/ends.h"

/* `word` is PROJECT:VOLUME[/PATH], and `rows` are those of GET /muster/volumes. Waits
 * until a host has fetched the path, and sets *out_path to its place in the end. Returns
 * the exit status. Close the end in any case. */
int cli_download_open(struct cli_end *e,
                      const json_t *rows,
                      const char *word,
                      const char **out_path);
/* Let the host remove its copy. This does nothing for other ends. */
void cli_download_close(struct cli_end *e);

#endif
