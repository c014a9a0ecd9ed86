/* Secrets of tasks: the contents of files below the agent's --secrets_dir. They go into
 * the environment of containers and nowhere else.
 *
 * The journal, the logs, the APIs and error texts contain only the name of the file. So
 * the agent reads the files at each launch, and a changed secret takes effect at the next
 * launch. The functions read small files and block until this is done. Use this module
 * only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_SECRETS_H
#define MU_AGENT_DRIVER_SECRETS_H

#include <muster/error.h>
#include <muster/task.h>

#define SECRETS_VALUE_MAX (64u * 1024)

/* Put the variables of secret_env into env. dir is the absolute --secrets_dir, or NULL if
 * the flag is not set. After an error, env contains the variables that were read before
 * the error. */
MU_NODISCARD int secrets_add(const char *dir,
                             const struct mu_pairs *secret_env,
                             struct mu_pairs *env,
                             struct mu_error *err);

#endif
