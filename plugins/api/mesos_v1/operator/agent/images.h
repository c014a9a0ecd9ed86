/* The call PRUNE_IMAGES: all containerizers of the agent remove the images that no
 * container uses. Loop thread only. */
#ifndef MU_OPERATOR_AGENT_IMAGES_H
#define MU_OPERATOR_AGENT_IMAGES_H

#include "operator/agent/agent_calls.h"

struct operator_call;

void images_prune(void *arg, struct operator_call *c);
/* Call this when the agent stops. It refuses the calls that still wait. The
 * containerizers finish their work later. */
void images_stop(struct agent_calls *a);

#endif
