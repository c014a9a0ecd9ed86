/* Role names follow Mesos' rules: a role is "*", or components joined by '/'. Any thread
 * may call these functions. */
#ifndef MU_DOMAIN_ROLE_H
#define MU_DOMAIN_ROLE_H

#include <muster/error.h>

/* Returns 0, or MU_E_INVALID with a text that quotes the role and explains what is
 * wrong. */
MU_NODISCARD int mu_role_check(const char *role, struct mu_error *err);
/* "eng/web" is below "eng". No role is below itself. */
bool mu_role_is_below(const char *role, const char *parent);

#endif
