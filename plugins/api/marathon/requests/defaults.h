/* Gives a definition from `muster apply` or `muster run` the members that these commands
 * have by default. The master adds them, because only it knows whether the cluster can
 * keep them. A default must never be the reason for a refusal. */
#ifndef MRT_DEFAULTS_H
#define MRT_DEFAULTS_H

#include <muster/kind/api.h>

#include "definitions/own/codec_failover.h"

/* Does the app scheduler run in a master? Only then are the defaults possible. */
bool mrt_has_own_master(const struct mu_core *core);
/* If they are not possible, the app gets only those that `stored` has. It may be NULL. */
void mrt_defaults_add(struct mrt_defaults wanted,
                      bool are_possible,
                      const struct mu_app *stored,
                      struct mu_app *app);

/* Does `app` differ from `stored` in these members, and only through its defaults? */
bool mrt_defaults_are_new(struct mrt_defaults wanted,
                          const struct mu_app *stored,
                          const struct mu_app *app);

/* A stored definition is exempt from some rules. Call this before you compare a copy of a
 * definition with it, so that the same file stays exempt with or without the defaults. */
void mrt_defaults_ignore(struct mu_app *copy, const struct mu_app *stored);

#endif
