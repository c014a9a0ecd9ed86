/* What describe.c needs of conduct.c, which implements mu_container_conduct_create(). */
#ifndef DKR_CONDUCT_H
#define DKR_CONDUCT_H

#include <muster/container.h>

/* Check Muster's own parameters for hooks and partners, of which the conduct has only the
 * valid ones. MU_E_INVALID: err names the wrong parameter. */
MU_NODISCARD int dkr_conduct_check(const struct mu_pairs *parameters,
                                   const char *network,
                                   struct mu_error *err);

#endif
