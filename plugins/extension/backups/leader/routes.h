/* The routes for lists and operations. docs/reference/muster-api.md describes them. */
#ifndef BACKUPS_LEADER_ROUTES_H
#define BACKUPS_LEADER_ROUTES_H

#include "parts.h"

int bk_operation_routes_add(struct bk_env *env, struct mu_error *err);
/* The data of a backup needs the permissions of a restore. Without them, this refuses the
 * request. */
bool bk_may_read_backups(struct bk_env *env,
                         struct mu_http_exchange *x,
                         const char *principal,
                         const char *app);

#endif
