/* The rules of --acls: which principal may do what to which object.
 *
 * The form and the meaning are those of Mesos:
 *
 *   {"permissive": false,
 *    "view_tasks": [{"principals": {"values": ["ann"]}, "users": {"type": "ANY"}}]}
 *
 * Among the rules of an action, the first one that matches both the principal and the
 * object decides. If none matches, "permissive" decides, which is true by default. The
 * first eight keys in acls.c are Muster's own.
 *
 * No I/O. The struct does not change after it was parsed, so any thread may read it.
 */
#ifndef MU_ACCESS_ACLS_H
#define MU_ACCESS_ACLS_H

#include <stddef.h>

#include <muster/acl_review.h>
#include <muster/error.h>

struct acls;

/* Return the index of a key such as "view_tasks", or -1 if the key is
 * unknown. Names from older versions of Mesos are accepted. The functions below take the
 * index, because it is faster to look up. */
int acls_action(const char *key);
/* Implements find_action() of struct mu_acl_review. */
bool acls_find_action(const char *key, struct mu_acl_action *out);

/* The caller destroys *out. MU_E_INVALID: the text is malformed, or has an unknown key.
 * The error names the line and the column. */
MU_NODISCARD int acls_parse(const char *text, struct acls **out, struct mu_error *err);
void acls_destroy(struct acls *a); /* NULL is accepted */

/* Return whether the file has a rule for the action. */
bool acls_has_rules(const struct acls *a, int action);
/* Return whether the principal may do the action to the object. principal is NULL if the
 * sender has not signed in. object is NULL to ask about all objects of the action. */
bool acls_may(const struct acls *a,
              int action,
              const char *principal,
              const char *object);
/* Return whether a rule matches this request, so that "permissive" does not decide. */
bool acls_has_match(const struct acls *a,
                    int action,
                    const char *principal,
                    const char *object);
/* Return whether acls_may() can be true for at least one object. */
bool acls_may_some(const struct acls *a, int action, const char *principal);
/* Call cb with each principal that a rule for apps or for run_tasks names, and return
 * the number of calls. a may be NULL. */
int acls_principals(const struct acls *a, void (*cb)(void *, const void *), void *arg);
/* Return whether the two files may give this principal different rights. */
bool acls_differ_for(const struct acls *a, const struct acls *b, const char *principal);

#endif
