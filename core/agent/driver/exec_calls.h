/* Programs that API plugins run in this agent's containers (`exec` of struct mu_core).
 *
 * The plugin that starts a program is its owner. When the agent stops, a program outlives
 * its owner for a moment, because the containerizers stop after the API plugins. So each
 * program has its own struct mu_exec_call, which receives the events of the containerizer
 * and passes them on only while the owner exists. Use this module only on the event
 * loop's thread. */
#ifndef MU_AGENT_DRIVER_EXEC_CALLS_H
#define MU_AGENT_DRIVER_EXEC_CALLS_H

#include <muster/kind/api.h>

#include "agent/driver/agent_containerizer.h"

/* All programs that run. The caller zeroes this struct, which must stay valid until the
 * containerizers have stopped. */
struct exec_calls {
    struct mu_exec_call *first;
    bool is_stopping;
};

/* See `exec` in <muster/kind/api.h>. `id` is the container of the task. If the program
 * gets a terminal, this function adds TERM to the environment unless it is set. */
MU_NODISCARD int exec_calls_begin(struct exec_calls *calls,
                                  const struct agent_containerizer *by,
                                  const struct mu_container_id *id,
                                  const struct mu_exec_spec *spec,
                                  const struct mu_exec_events *events,
                                  void *arg,
                                  struct mu_exec_call **out,
                                  struct mu_error *err);
/* Kill all programs because the agent stops, and call ended() of their owners at once.
 * Later calls of exec_calls_begin() are refused. Call this from the loop, before the api
 * plugins stop. */
void exec_calls_stop(struct exec_calls *calls);

/* These are functions of struct mu_core. */
int exec_call_write(struct mu_exec_call *x, const void *data, size_t len);
void exec_call_kill(struct mu_exec_call *x);
void exec_call_pause(struct mu_exec_call *x, bool is_paused);
void exec_call_resize(struct mu_exec_call *x, uint16_t rows, uint16_t columns);

#endif
