/* Traefik's labels. Traefik reads them from the engine of its own host, so on several
 * hosts the user gets the entries of `expose` that route the same requests. */
#ifndef MU_CLI_TRANSLATE_ENGINE_TRAEFIK_H
#define MU_CLI_TRANSLATE_ENGINE_TRAEFIK_H

#include "cli/translate/apps.h"

bool cmp_traefik_owns(const struct cmp_node *label);
/* Warn of what Traefik cannot do in this cluster. The app must have its ports. */
void cmp_traefik_advise(struct cmp_apps *all, const struct cmp_app *a);

#endif
