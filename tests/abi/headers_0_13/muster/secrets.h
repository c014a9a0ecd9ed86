/* How an api plugin gives an agent the values of stored secrets. Since 0.9. Loop thread
 * only.
 *
 * Call provide_secrets() of struct mu_core in attach(). The struct must stay valid until
 * the plugin is destroyed. The result is MU_E_UNSUPPORTED if the process is no agent, and
 * MU_E_EXISTS if another plugin provides the secrets. The agent keeps the values beside
 * the task's secret files, until the container is gone. */
#ifndef MU_SECRETS_H
#define MU_SECRETS_H

#include <muster/task.h>

MU_EXTERN_C_BEGIN

/* values: source -> value in Base64, valid during the call. With a negative status, text
 * says why the task cannot have its secrets, and the task fails. */
typedef void (*mu_secrets_cb)(void *arg,
                              int status,
                              const char *text,
                              const struct mu_pairs *values);

struct mu_secret_source {
    uint32_t struct_size;
    void *arg;
    /* Get the values of task->secret_versions, and keep trying while no master answers.
     * cb runs once, later, unless the returned request is cancelled first. */
    void *(*ask)(void *arg,
                 const struct mu_task_info *task,
                 mu_secrets_cb cb,
                 void *cb_arg);
    void (*cancel)(void *arg, void *request);
};

MU_EXTERN_C_END
#endif
