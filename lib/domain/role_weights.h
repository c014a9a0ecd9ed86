/* Weights of roles in Mesos' text form, such as "prod=2,test=0.5". Any thread may call
 * this function. */
#ifndef MU_DOMAIN_ROLE_WEIGHTS_H
#define MU_DOMAIN_ROLE_WEIGHTS_H

#include <muster/error.h>

/* Call cb once for each role in the text. If cb is NULL, only check the text.
 * weight_milli is from 1 to 1,000,000,000. Returns MU_E_INVALID if the text is not valid.
 * In that case, cb has already been called for the roles before the mistake. */
MU_NODISCARD int
mu_role_weights_parse(const char *text,
                      void (*cb)(void *arg, const char *role, uint64_t weight_milli),
                      void *arg,
                      struct mu_error *err);

#endif
