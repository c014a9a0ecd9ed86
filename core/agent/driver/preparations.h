/* Keeps the running jobs that prepare sandboxes (sandbox.h), so that the agent's driver
 * can find a job by its container id. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_PREPARATIONS_H
#define MU_AGENT_DRIVER_PREPARATIONS_H

#include "agent/driver/sandbox.h"
#include "agent/machine/agent.h"

struct preparations;

typedef void (*preparations_cb)(void *arg,
                                const struct mu_container_id *id,
                                int status,
                                const char *text);

/* cb is called once for each preparation, from the loop. work_dir is borrowed. */
struct preparations *preparations_create(const struct mu_host *host,
                                         const char *work_dir,
                                         uint64_t fetch_stall_ms,
                                         preparations_cb cb,
                                         void *arg);
void preparations_destroy(struct preparations *p);
/* Carry out AGENT_FX_PREPARE. */
void preparations_begin(struct preparations *p, const struct agent_effect *fx);
/* Stop the container's preparation, if there is one. cb is still called later, because a
 * worker thread may be in the middle of its work. */
void preparations_cancel(struct preparations *p, const struct mu_container_id *id);
/* Get the progress of a preparation: see sandbox_progress(). Returns false if the
 * container has no running preparation. */
bool preparations_look(const struct preparations *p,
                       const struct mu_container_id *id,
                       uint64_t *out_mark,
                       struct mu_buf *text);

#endif
