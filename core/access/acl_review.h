/* Finds rules of --acls that are valid, but cannot mean what their author meant. A rule
 * that forbids "prod/%" forbids nothing, because ids begin with a slash. Such a rule gets
 * a warning and no error, so that a file that has worked keeps working. No I/O. Any
 * thread. */
#ifndef MU_ACCESS_ACL_REVIEW_H
#define MU_ACCESS_ACL_REVIEW_H

#include <stdbool.h>
#include <stddef.h>

enum { ACL_REVIEW_WARNINGS_MAX = 50 };

struct acl_review {
    /* The principals that have a password in this process. */
    const char *const *names;
    size_t name_count;
    /* No person with another name can sign in. False for an agent, which often has the
     * masters' rules but fewer users, and if there are bearer tokens. */
    bool has_all_people;
    /* The same for frameworks, which choose their names if they need not sign in. */
    bool has_all_frameworks;
    /* `advice` is one or two sentences that say what to write. */
    void (*warn)(void *arg, size_t line, const char *action, const char *advice);
    void *arg;
};

/* acls_parse() must have accepted the text. */
void acl_review_run(const struct acl_review *review, const char *text);

#endif
