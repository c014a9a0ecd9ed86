/* The secrets and files of tasks. A secret is a file below the agent's --secrets_dir, or
 * a value that the cluster stores (<muster/secrets.h>).
 *
 * Texts with a relative path go into the sandbox. All other files, and the stored values,
 * go into <work_dir>/task_files/<container>. Only the agent may enter that directory, and
 * a container sees its copies as volumes. With stored secrets, the directory is a tmpfs
 * if the agent can mount one on the host. The mount outlives the agent, which needs the
 * values after a restart for the programs that it starts in the container, even without a
 * master.
 *
 * The journal, the logs, the APIs and error texts contain only the names of secrets. The
 * functions use small files and block until this is done. Any thread. */
#ifndef MU_AGENT_DRIVER_SECRETS_H
#define MU_AGENT_DRIVER_SECRETS_H

#include <muster/error.h>
#include <muster/task.h>

#define TASK_FILES "%s/task_files"
#define SECRETS_VALUE_MAX (64u * 1024)
#define SECRETS_FILE_MAX (1024u * 1024)

/* Where the secrets of one container are. All members are borrowed. */
struct secret_places {
    const char *dir; /* the absolute --secrets_dir; NULL: the flag is not set */
    const char *work_dir, *container;
    const struct mu_pairs *stored; /* secret_versions of the task */
};

/* Put the variables of secret_env into env. After an error, env contains the variables
 * that were read before the error. */
MU_NODISCARD int secrets_add(const struct secret_places *at,
                             const struct mu_pairs *secret_env,
                             struct mu_pairs *env,
                             struct mu_error *err);
/* Keep the `values` of mu_secrets_cb. Write the task's files, and add the copies to its
 * volumes and own_volumes. Set the path of its MU_FILE_PULL_CONFIG. Returns 0, an error,
 * or SECRETS_ON_DISK if the host would not have seen a tmpfs. */
enum { SECRETS_ON_DISK = 1 };
MU_NODISCARD int secrets_provide(const struct secret_places *at,
                                 const struct mu_pairs *values,
                                 const char *sandbox,
                                 struct mu_task_info *task,
                                 struct mu_error *err);
/* Remove the copies of one container. */
void secrets_remove(const char *work_dir, const char *container);

#endif
