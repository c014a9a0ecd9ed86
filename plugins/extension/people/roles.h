/* The four roles. A role refuses every action that it does not name, also one that a
 * later version adds. The functions are pure. */
#ifndef PEOPLE_ROLES_H
#define PEOPLE_ROLES_H

#include <muster/authenticator.h>

enum ppl_role { PPL_NOBODY, PPL_VIEWER, PPL_DEPLOYER, PPL_OPERATOR, PPL_ADMIN };

struct ppl_rights {
    enum ppl_role role;
    const char *apps, *hosts, *ports; /* lists with commas; borrowed */
};

enum ppl_role ppl_role_parse(const char *name);
/* Return a sentence that says what is wrong, or NULL. */
const char *ppl_rights_fault(const struct ppl_rights *r);
/* Return the member of r that gives more than `limit` has, or NULL. */
const char *ppl_rights_excess(const struct ppl_rights *r, const struct ppl_rights *limit);
/* As `may` of struct mu_authenticator_calls. */
bool ppl_rights_allow(const struct ppl_rights *r,
                      enum mu_action action,
                      const char *object,
                      bool is_any);

#endif
