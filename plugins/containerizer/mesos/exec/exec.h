/* Runs other programs in a running container: health checks and shells.
 *
 * The container's supervisor is not involved, so the programs also run in containers
 * whose supervisor comes from an older version of Muster. Instead, a separate helper
 * process watches each program (`muster-container exec`, helper/exec.c). A worker thread
 * starts the helper, and then the loop thread sends it the command. The program's streams
 * are pipes to the agent, or a terminal (pipes.c). When the connection to the agent ends,
 * the helper kills the program and its descendants. So the program also ends when the
 * agent dies. The helper exits only when no process of the program is left. Call these
 * functions on the loop thread only. */
#ifndef NAT_EXEC_H
#define NAT_EXEC_H

#include "container/container.h"

/* See the exec calls of struct mu_containerizer_ops. */
int nat_exec_begin(const struct nat_container *c,
                   const struct mu_exec_spec *spec,
                   const struct mu_exec_events *events,
                   void *arg,
                   struct mu_exec **out_exec,
                   struct mu_error *err);
int nat_exec_write(struct mu_exec *x, const void *data, size_t len);
void nat_exec_kill(struct mu_exec *x);
void nat_exec_pause(struct mu_exec *x, bool is_paused);
void nat_exec_resize(struct mu_exec *x, uint16_t rows, uint16_t columns);

typedef void (*nat_execs_ended_cb)(struct nat_instance *n,
                                   const struct mu_container_id *id);
/* The container has ended, so end its programs. cb runs when the last of them has ended,
 * unless the agent stops. If the container has no such programs, returns false and does
 * not call cb. */
bool nat_execs_end(struct nat_instance *n,
                   const struct mu_container_id *id,
                   nat_execs_ended_cb cb);
/* The agent stops, so end all programs. The owner of each program gets its `ended`
 * callback before the plugin has stopped. */
void nat_execs_stop(struct nat_instance *n);

#endif
