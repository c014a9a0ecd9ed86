/* Maps the top-level volumes of a file to stores (stores.h).
 *
 * Docker Compose identifies a volume by its `name`, which is PROJECT_KEY by default. So a
 * user can change the key and keep the data. A store is named after its first key and
 * cannot be renamed, so PLUG_LABEL_VOLUME records its present key and name. A key that
 * has a store always keeps it. Only a new key is looked up by its name. */
#ifndef MU_CLI_TRANSLATE_NAMES_VOLUME_KEYS_H
#define MU_CLI_TRANSLATE_NAMES_VOLUME_KEYS_H

#include "cli/translate/apps.h"

/* In these functions, `volume` is an entry of the top-level `volumes`. */
const char *cmp_volume_engine_name(const struct cmp_apps *all,
                                   const struct cmp_node *volume);
const char *cmp_volume_store_name(const struct cmp_apps *all,
                                  const struct cmp_node *volume);
/* Report if the service might get other data at `target` than under Docker Compose. */
void cmp_volume_check_name(struct cmp_apps *all,
                           const struct cmp_app *a,
                           const struct cmp_node *volume,
                           const char *target);
/* Label the definition `app`. `service` is NULL unless it is a service of the file. */
void cmp_volume_keys_write(struct cmp_apps *all,
                           const struct cmp_app *service,
                           json_t *app);

#endif
