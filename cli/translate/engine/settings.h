/* What Docker Compose tells the engine about a container beyond the rows of keys.c. */
#ifndef MU_CLI_TRANSLATE_ENGINE_SETTINGS_H
#define MU_CLI_TRANSLATE_ENGINE_SETTINGS_H

#include "cli/translate/apps.h"

void cmp_settings_write(struct cmp_apps *all, struct cmp_app *a);
/* Refuse the key `at` in the bridge form. */
void cmp_settings_require(struct cmp_apps *all, const struct cmp_node *at);

#endif
