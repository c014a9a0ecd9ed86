/* The bodies of GET /muster/network and POST /muster/network/check.
 * docs/reference/muster-api.md has their members. Loop thread only. */
#ifndef PRL_ANSWERS_H
#define PRL_ANSWERS_H

#include <muster/json_writer.h>

#include "network.h"
#include "rights/viewer.h"

/* Each writes members of an object. The network must be open, except for the advice. */
void prl_write_network(const struct prl_network *n,
                       const struct plug_viewer *viewer,
                       struct mu_jw *w);
void prl_write_advice(const struct prl_network *n,
                      const struct plug_viewer *viewer,
                      struct mu_jw *w);
void prl_write_check(const struct prl_network *n, struct mu_jw *w);

/* Ask all hosts to try their peers. */
void prl_check_begin(struct prl_network *n);
bool prl_check_is_done(const struct prl_network *n);

#endif
