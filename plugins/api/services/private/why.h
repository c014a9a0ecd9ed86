/* The body of GET /muster/network/why: the rule of services/reach.h that decides between
 * two parties, by their current definitions. Loop thread only. */
#ifndef PRL_WHY_H
#define PRL_WHY_H

#include <muster/json_writer.h>

#include "../structs.h"
#include "rights/viewer.h"

/* Write the members of an object, which are only `message` for a refusal. Returns the
 * status of the answer. */
int prl_write_why(const struct svl_catalog *c,
                  const struct plug_viewer *viewer,
                  const char *query,
                  struct mu_jw *w);

#endif
