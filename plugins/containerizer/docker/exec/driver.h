/* Programs that run beside a task in its container: the exec calls of the plugin ABI.
 *
 * machine.c decides what to do next, attach.c carries a program's input and output, and
 * tree.c kills its processes. driver.c carries out the decisions, and calls the callbacks
 * of the "owner", which is the code that asked for the program. Loop thread. */
#ifndef DKR_EXEC_DRIVER_H
#define DKR_EXEC_DRIVER_H

#include "instance.h"

/* A running container. */
struct dkr_exec_place {
    const char *engine_id;
    /* The pid of the task's first process, on the host. 0: it is not known. */
    int64_t first_pid;
    /* Further texts and flags of the engine's call, such as the user. NULL: none. */
    const struct mu_engine_fields *fields;
};

/* See struct mu_containerizer_ops. */
MU_NODISCARD int dkr_exec(struct dkr_instance *in,
                          const struct dkr_exec_place *place,
                          const struct mu_exec_spec *spec,
                          const struct mu_exec_events *events,
                          void *arg,
                          struct mu_exec **out_exec,
                          struct mu_error *err);
int dkr_exec_write(struct mu_exec *x, const void *data, size_t len);
void dkr_exec_kill(struct mu_exec *x);
void dkr_exec_pause(struct mu_exec *x, bool is_paused);
void dkr_exec_resize(struct mu_exec *x, uint16_t rows, uint16_t columns);

/* Kill all programs and notify their owners. This takes a few seconds at most, and needs
 * the engine. stopped_cb runs when no program is left, never inside this call. */
void dkr_execs_stop(struct dkr_instance *in, mu_cb stopped_cb, void *arg);

#endif
