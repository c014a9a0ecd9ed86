/* Makes the private network behave like a network of Docker: connections without a proxy,
 * networks that join projects, fixed addresses, and a service's own name servers. */
#ifndef MU_CLI_TRANSLATE_CONNECTIONS_H
#define MU_CLI_TRANSLATE_CONNECTIONS_H

#include "cli/translate/apps.h"

/* The name under which other projects know this top-level network, in lower case. NULL if
 * it has neither `name` nor `external`. `network` may be NULL. */
const char *cmp_shared_name(struct cmp_run *r, const struct cmp_node *network);
/* Call this when the service has its segments and ports. */
void cmp_connections_write(struct cmp_apps *all, struct cmp_app *a);

#endif
