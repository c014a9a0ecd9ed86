/* --with-registry-auth: tests and stores this machine's credentials for the registries of
 * a project. That happens before the release, because the translation already pulls
 * images.
 */
#ifndef MU_CLI_TRANSLATE_STORED_REGISTRY_AUTH_H
#define MU_CLI_TRANSLATE_STORED_REGISTRY_AUTH_H

#include "cli/translate/apps.h"

/* `arg` is a struct cmp_choice, which gets the exit status. */
void cmp_registry_auth_store(void *arg, const struct cmp_apps *all);

#endif
