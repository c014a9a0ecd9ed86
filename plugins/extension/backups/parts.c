/* See parts.h. */
#include "parts.h"

bool bk_is_for_me(struct bk_env *env,
                  struct mu_http_exchange *x,
                  mu_http_handler_cb again)
{
    if (!plug_to_leader(&env->to_leader, x, again, env)) {
        return false;
    }
    if (env->calls == NULL) {
        bk_refuse(env, x, 501, "Backups and moves need the store. Remove --no-store.");
    } else if (!env->is_loaded) {
        bk_refuse(env, x, 503, "The leader has not loaded the backups. Try again.");
    }
    return env->is_loaded;
}
