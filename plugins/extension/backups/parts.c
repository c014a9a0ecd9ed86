/* See parts.h. */
#include "parts.h"

bool bk_admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct bk_env *env = arg;
    (void)req;
    if (!env->records.is_loaded) {
        bk_refuse(env, x, 503, "The leader has not loaded the backups. Try again.");
    }
    return env->records.is_loaded;
}
