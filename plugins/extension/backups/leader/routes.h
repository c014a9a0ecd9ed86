/* The routes for lists and operations. docs/reference/muster-api.md describes them. */
#ifndef BACKUPS_LEADER_ROUTES_H
#define BACKUPS_LEADER_ROUTES_H

#include "parts.h"

int bk_operation_routes_add(struct bk_env *env, struct mu_error *err);

#endif
