/* Copies of the core's rows, as JSON that the caller owns. Loop thread. */
#ifndef BACKUPS_LEADER_CLUSTER_H
#define BACKUPS_LEADER_CLUSTER_H

#include <string.h>

#include "parts.h"

/* The homes of an app or a pod, each with `app`, `id`, `number`, `agent`, `host`, `task`,
 * `quiet`, `lost`, `wanted`, `made`, `restoring`, and `volumes` as in steps. A `twin`
 * shares its number with another home, as an adopted one may. NULL: the scheduler cannot
 * answer now. */
json_t *bk_homes(const struct bk_env *env, const char *app_id);
/* The connected agent with this id, or all for NULL. Each has `id`, `host`, `peer`,
 * `version`, `open` (it takes tasks) and `freeMilli` (of its disks). */
json_t *bk_agents(const struct bk_env *env, const char *id);
/* The definition of an app or a pod, or NULL. The caller drops the reference. */
struct mu_app *bk_app(const struct bk_env *env, const char *id);
/* The member `backup` of an app, or NULL. */
json_t *bk_policy(const struct bk_env *env, const char *app_id);
/* Lend the first object of the array whose member has this text, or return NULL. */
json_t *bk_find(const json_t *array, struct plug_text_key field, const char *text);
/* 32 random hexadecimal digits. */
json_t *bk_new_id(const struct bk_env *env);

#endif
