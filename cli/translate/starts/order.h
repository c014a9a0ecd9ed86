/* What a service waits for: `dependencies`, `dependsOn` and `release.before`. */
#ifndef MU_CLI_TRANSLATE_STARTS_ORDER_H
#define MU_CLI_TRANSLATE_STARTS_ORDER_H

#include "cli/translate/apps.h"

/* Complete the `needs` of all services. */
void cmp_order_read(struct cmp_apps *all);
/* Returns the list for the app's release.before, which the caller owns. */
json_t *cmp_order_write(struct cmp_apps *all, struct cmp_app *a);

#endif
