/* These functions append an effect (agent.h) to the output of the current step. The
 * caller fills in the returned struct at once, because the next effect may move it. */
#ifndef MU_AGENT_MACHINE_EFFECTS_H
#define MU_AGENT_MACHINE_EFFECTS_H

#include "agent/machine/structs.h"

struct agent_effect *agent_emit(struct agent *a, enum agent_effect_type type);
void agent_log(struct agent *a, int level, const char *fmt, ...) MU_PRINTF(3, 4);
/* Create an effect about the container of t, with all members that AGENT_FX_LAUNCH
 * needs. */
struct agent_effect *
agent_emit_container(struct agent *a, enum agent_effect_type type, const struct task *t);
/* Send an event to a custom executor. The driver drops the event if the executor has no
 * stream. */
struct mu_msg *
agent_emit_tell(struct agent *a, const struct executor *x, enum mu_msg_type type);
/* Send a message on the current link. The agent must have a link to the master. */
struct mu_msg *agent_emit_send(struct agent *a, enum mu_msg_type type);

#endif
