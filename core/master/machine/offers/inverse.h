/* Inverse offers: the master asks a framework to leave an agent.
 *
 * A framework has at most one open inverse offer for each agent. It answers with
 * ACCEPT_INVERSE or DECLINE_INVERSE. After the time that the answer names, the master
 * asks again, as long as the framework uses the agent. The last answer stays, so that
 * operators can read it. */
#ifndef MU_MASTER_MACHINE_OFFERS_INVERSE_H
#define MU_MASTER_MACHINE_OFFERS_INVERSE_H

#include "master/machine/structs.h"

/* Ask framework f to leave agent a. `when` says when the agent will be unavailable. An
 * earlier inverse offer with a different `when` is rescinded. Nothing is sent if f has an
 * open inverse offer for the agent, does not want to be asked yet, or is not
 * connected. */
struct master_inverse *master_inverse_ask(struct master *m,
                                          struct master_framework *f,
                                          struct master_agent *a,
                                          const struct mu_unavailability *when);
/* Rescind the inverse offer if the framework has not answered it. The last answer
 * stays. */
void master_inverse_rescind(struct master *m, struct master_inverse *i);
/* No framework has to leave agent a any more. Rescind its inverse offers and free
 * them. */
void master_agent_end_inverse(struct master *m, struct master_agent *a);
void master_framework_end_inverse(struct master *m, struct master_framework *f);
/* A scheduler of f has connected. It knows no inverse offer yet. */
void master_inverse_on_connect(struct master *m, struct master_framework *f);
/* ACCEPT_INVERSE or DECLINE_INVERSE */
void master_on_inverse_answer(struct master *m,
                              struct master_framework *f,
                              const struct mu_msg *msg);

#endif
