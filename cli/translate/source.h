/* Lists the settings of each service by their Compose keys, so that the leader can name
 * changes (lib/definitions/changes/codec_source.h).
 *
 * The source holds no secret. It leaves out each key whose form allows free text, such as
 * `environment`, `command` and `labels`, and has only the names of most fields in
 * `x-muster`. The definition shows all its values to viewers too. */
#ifndef MU_CLI_TRANSLATE_SOURCE_H
#define MU_CLI_TRANSLATE_SOURCE_H

#include "cli/translate/apps.h"

/* Maps each service to its source. Call this before the translation changes the services.
 * The caller owns the result. */
json_t *cmp_sources_create(const struct cmp_apps *all);
/* Add the sources to the descriptions. */
void cmp_sources_write(const struct cmp_apps *all, const json_t *sources);

#endif
