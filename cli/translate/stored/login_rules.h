/* Decides whether this machine's credentials for a registry replace those of a project.
 * The facts are the registry's responses for the project's images. Pure. */
#ifndef MU_CLI_TRANSLATE_STORED_LOGIN_RULES_H
#define MU_CLI_TRANSLATE_STORED_LOGIN_RULES_H

#include <stdbool.h>
#include <stddef.h>

enum cmp_access { CMP_ACCESS_UNKNOWN, CMP_ACCEPTED, CMP_REFUSED, CMP_NOT_FOUND };

/* For one image: without credentials, with the new ones, and with the stored ones. */
struct cmp_login_test {
    enum cmp_access anonymous, given, stored;
};

enum cmp_login_choice {
    CMP_LOGIN_STORE,
    CMP_LOGIN_STORE_UNTESTED,
    CMP_LOGIN_REFUSED,
    CMP_LOGIN_UNPROVEN, /* the stored ones work, and the new ones have no result */
    CMP_LOGIN_UNNEEDED,
};

static inline enum cmp_login_choice cmp_login_choose(const struct cmp_login_test *v,
                                                     size_t count)
{
    bool is_needed = false, opens_private = false, is_accepted = false;
    bool is_refused = false, stored_works = false, is_unproven = false;
    for (const struct cmp_login_test *t = v; t < v + count; t++) {
        bool is_private = t->anonymous != CMP_ACCEPTED;
        bool may_lose =
            is_private && t->stored == CMP_ACCEPTED && t->given != CMP_ACCEPTED;
        if (may_lose && t->given != CMP_ACCESS_UNKNOWN) {
            return CMP_LOGIN_REFUSED;
        }
        is_unproven |= may_lose;
        is_needed |= is_private;
        opens_private |= is_private && t->given == CMP_ACCEPTED;
        is_accepted |= t->given == CMP_ACCEPTED;
        is_refused |= t->given == CMP_REFUSED;
        stored_works |= t->stored == CMP_ACCEPTED;
    }
    if (is_unproven) {
        return CMP_LOGIN_UNPROVEN;
    }
    if (opens_private) {
        return CMP_LOGIN_STORE;
    }
    if (is_refused) {
        return CMP_LOGIN_REFUSED;
    }
    /* A registry may be reachable only for the hosts' engines. Its credentials must stay
     * renewable. */
    if (is_needed) {
        return CMP_LOGIN_STORE_UNTESTED;
    }
    /* Credentials raise Docker Hub's limit for public images too. */
    return is_accepted && !stored_works ? CMP_LOGIN_STORE : CMP_LOGIN_UNNEEDED;
}

#endif
