/* What a task asks for in an app's `linuxInfo`, or in Mesos' `linux_info` and
 * `rlimit_info`. These settings are sent to the agent in the parameters of a container of
 * the type MESOS, under the keys below. The native containerizer reads them from there.
 * The settings of a task group's executor are the defaults of the group's tasks.
 *
 * A pod keeps the settings of a container in its own parameters, as "CONTAINER/KEY". */
#ifndef PLUG_LINUX_INFO_H
#define PLUG_LINUX_INFO_H

#include <string.h>

#include <muster/task.h>

/* The names in these two lists are separated by commas. */
#define PLUG_EFFECTIVE_CAPABILITIES "effective_capabilities"
#define PLUG_BOUNDING_CAPABILITIES "bounding_capabilities"
#define PLUG_SECCOMP_PROFILE "seccomp_profile" /* name of a file on the agent's host */
#define PLUG_SECCOMP_UNCONFINED "seccomp_unconfined" /* "true": no profile */
#define PLUG_RLIMIT "rlimit"                         /* repeated; see rlimits.h */
#define PLUG_IPC_MODE "ipc_mode"                     /* one of the two values below */
#define PLUG_IPC_PRIVATE "PRIVATE"
#define PLUG_IPC_SHARE_PARENT "SHARE_PARENT"
#define PLUG_SHM_SIZE "shm_size"             /* in MiB; only with PLUG_IPC_PRIVATE */
#define PLUG_SHARE_PID "share_pid_namespace" /* "true" or "false" */
/* The last parameter of a task whose capabilities or profile need not be enforced. */
#define PLUG_MAY_RUN_UNCONFINED "may_run_unconfined"

/* Append the settings of a pod's container to *out. If `container` is NULL, append those
 * of the pod or the app itself. */
static inline void plug_linux_info_select(const struct mu_pairs *all,
                                          const char *container,
                                          struct mu_pairs *out)
{
    size_t len = container != NULL ? strlen(container) : 0;
    for (size_t i = 0; i < all->count; i++) {
        const char *key = all->v[i].key;
        if (container == NULL && strchr(key, '/') == NULL) {
            mu_pairs_add(out, key, all->v[i].value);
        } else if (container != NULL && strncmp(key, container, len) == 0 &&
                   key[len] == '/') {
            mu_pairs_add(out, key + len + 1, all->v[i].value);
        }
    }
}

#endif
