/* The leader sends an agent the credential that it should have, through the agent's own
 * channel. The old credential works until the agent has used the new one, and a repeated
 * handout gives the same secret. So either side may die at any moment. Loop thread. */
#ifndef IDENTITIES_HANDOUT_H
#define IDENTITIES_HANDOUT_H

#include "identities.h"

/* Unless this master leads, the step ends all handouts. */
void idn_handout_step(struct identities *s);

#endif
