/* See takeover.h. */
#include "agent/driver/takeover.h"

#include "agent/driver/secrets.h"
#include "base/alloc.h"
#include "base/vec.h"

void takeover_add(struct takeover *t,
                  const struct mu_host *host,
                  const char *secrets_dir,
                  const struct mu_container_known *k)
{
    struct mu_container_known known = *k;
    const struct mu_task_info *task = k->spec.task;
    if (task->secret_env.count > 0) {
        /* Secrets go into a copy, and never into the state of the agent's machine. */
        struct mu_pairs *env = MU_NEW(struct mu_pairs);
        struct mu_error err;
        mu_pairs_copy(env, k->spec.env);
        MU_VEC_PUSH(&t->envs, env);
        if (secrets_add(secrets_dir, &task->secret_env, env, &err) < 0) {
            /* The task keeps running. Only programs that are started in its container
             * later lack the secret. */
            host->log(host, MU_WARN, "a running task's secret cannot be read",
                      "task=%s error=%s", task->id.s, err.text);
        }
        known.spec.env = env;
    }
    MU_VEC_PUSH(t, known);
}

void takeover_release(struct takeover *t)
{
    for (size_t i = 0; i < t->envs.count; i++) {
        mu_pairs_release(t->envs.v[i]);
        free(t->envs.v[i]);
    }
    free(t->envs.v);
    free(t->v);
    *t = (struct takeover){0};
}
