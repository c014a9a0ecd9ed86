/* Port numbers in `x-muster.expose`.
 *
 * A Compose file knows a port by its number, and an app by its name or index. This module
 * replaces each number with the name, and declares the port if the service has not. */
#ifndef MU_CLI_TRANSLATE_EXTENSION_DOMAINS_H
#define MU_CLI_TRANSLATE_EXTENSION_DOMAINS_H

#include "cli/translate/apps.h"

/* Call this after cmp_ports_find(). */
void cmp_domains_resolve(struct cmp_apps *all, struct cmp_app *a);

#endif
