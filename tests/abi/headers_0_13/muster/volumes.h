/* The interface "volumes", since 0.10: how a plugin attaches external volumes to an
 * agent's host, and detaches them. Loop thread only.
 *
 * The agent decides when, and has at most one order for each volume. It detaches after
 * each failed attach, and repeats a failed detach. It creates and removes the mount
 * point. It believes a success only if the host's list of mounts agrees.
 *
 * Orders come only between the plugin's `start` and `stop`. At `stop`, the plugin may
 * drop its orders without an answer, because the next agent detaches their volumes. If
 * such work goes on, the next plugin must answer -EBUSY until it has ended. */
#ifndef MU_VOLUMES_H
#define MU_VOLUMES_H

#include <muster/task.h>

MU_EXTERN_C_BEGIN

#define MU_VOLUMES "volumes"

struct mu_volume_order { /* valid during the call */
    uint32_t struct_size;
    const struct mu_external_volume *volume;
    const char *host; /* the agent's host name */
    const char *path; /* the mount point */
    const char *user; /* the task's user; NULL: the agent's user */
};

/* With a negative status, text says why. If attach gives -EBUSY, another host has the
 * volume and nothing was changed, so the task waits. Any other error fails the task. With
 * may_be_attached, the task's end is then reported only after a successful detach. */
typedef void (*mu_volume_cb)(void *arg,
                             int status,
                             const char *text,
                             bool may_be_attached);
/* An error means that nothing was changed, and that cb does not run. */
typedef int (*mu_volume_call)(void *instance,
                              const struct mu_volume_order *order,
                              mu_volume_cb cb,
                              void *arg,
                              struct mu_error *err);

struct mu_volume_driver {
    uint32_t struct_size;
    /* Called once, before `start`. With MU_E_UNSUPPORTED, the agent gets no tasks with
     * external volumes, and gives no orders. With another error, it does not start. */
    int (*check)(void *instance, struct mu_error *err);
    mu_volume_call attach;
    mu_volume_call detach; /* succeeds if the volume is not attached to this host */
};

MU_EXTERN_C_END
#endif
