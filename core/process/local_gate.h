/* The gate of a daemon without passwords (flags/passwords.h). It admits the trusted users
 * of this machine (system/local_user.h), and then asks the gate that applies --acls.
 *
 * Other users of the machine get only what strangers get from a secure cluster, such as
 * /health, and what their tasks need:
 *
 *   - An executor reaches its agent, with its token or as the executor's user.
 *   - A scheduler that runs as a task reaches the master, which then limits it to the
 *     rights of its own user (master/machine/permission.h).
 *
 * Loop thread. */
#ifndef MU_PROCESS_LOCAL_GATE_H
#define MU_PROCESS_LOCAL_GATE_H

#include "http/http_gate.h"

struct local_gate;
struct runtime;

/* Put the gate in front of `inner`, which is copied. */
struct local_gate *local_gate_open(const struct runtime *rt,
                                   const struct http_gate *inner);
void local_gate_close(struct local_gate *g); /* NULL is accepted */
/* task_user() of struct mu_locked_core. */
char *local_gate_task_user(struct mu_http_exchange *x);

#endif
