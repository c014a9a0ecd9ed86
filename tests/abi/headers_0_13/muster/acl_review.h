/* The interface "acl_review". The core calls it whenever it has read --acls or a file
 * with credentials, and logs its warnings. Since 0.10. Loop thread only. */
#ifndef MU_ACL_REVIEW_H
#define MU_ACL_REVIEW_H

#include <muster/abi.h>

MU_EXTERN_C_BEGIN

struct mu_acl_action {
    const char *key;    /* such as "view_tasks" */
    const char *object; /* the JSON member of a rule that lists the objects */
    bool has_paths;     /* "a/%" in a rule means everything below "a" */
};

struct mu_acl_review { /* valid during the call */
    uint32_t struct_size;
    const char *text; /* the JSON of the rules, which the core has accepted */
    /* The principals that have a password in this process. */
    const char *const *names;
    size_t name_count;
    /* No person with another name can sign in. False for an agent, which often has the
     * masters' rules but fewer users, and if there are bearer tokens. */
    bool has_all_people;
    /* The same for frameworks, which choose their names if they need not sign in. */
    bool has_all_frameworks;
    /* Describe the action that a member of the text names. False: it names none. */
    bool (*find_action)(const char *key, struct mu_acl_action *out);
    /* `advice` is one or two sentences that say what to write. */
    void (*warn)(void *arg, size_t line, const char *action, const char *advice);
    void *arg;
};

struct mu_acl_review_interface {
    uint32_t struct_size;
    void (*run)(void *instance, const struct mu_acl_review *review);
};

MU_EXTERN_C_END
#endif
