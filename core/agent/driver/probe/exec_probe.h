/* Runs the attempts of COMMAND checks: the containerizer runs a program in the task's
 * container. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_PROBE_EXEC_PROBE_H
#define MU_AGENT_DRIVER_PROBE_EXEC_PROBE_H

#include "agent/driver/agent_containerizer.h"
#include "domain/probe.h"

struct exec_probe;

/* ended(arg, outcome) is called once, from the loop. Do not use the attempt afterwards.
 * After an error, ended() is never called, and err gives the reason for users. */
MU_NODISCARD int exec_probe_start(const struct agent_containerizer *by,
                                  const struct mu_probe *what,
                                  void (*ended)(void *arg,
                                                const struct mu_probe_outcome *outcome),
                                  void *arg,
                                  struct exec_probe **out,
                                  struct mu_error *err);
/* Kill the program. ended() still follows. */
void exec_probe_kill(struct exec_probe *p);

#endif
