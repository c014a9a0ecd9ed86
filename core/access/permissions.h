/* Connects the actions of routes (<muster/access.h>) with the rules of --acls, and with
 * the flags that say who has to sign in. No I/O. Any thread. */
#ifndef MU_ACCESS_PERMISSIONS_H
#define MU_ACCESS_PERMISSIONS_H

#include <muster/access.h>

struct acls;

/* A realm is a group of actions. Each realm has a flag that sets whether senders must
 * sign in for these actions. */
enum access_realm {
    ACCESS_OPEN,       /* everybody, always */
    ACCESS_READ,       /* --authenticate_http_readonly */
    ACCESS_CHANGE,     /* --authenticate_http_readwrite */
    ACCESS_MEMBERS,    /* --authenticate_agents */
    ACCESS_FRAMEWORKS, /* --authenticate_http_frameworks */
    ACCESS_REALM_COUNT,
};

enum access_realm permissions_realm(enum mu_action action);

struct permissions {
    const struct acls *acls; /* NULL: everybody may do everything */
    /* The principal of this process. All masters share this principal, so a sender that
     * has it is allowed to register as a master. */
    const char *member;
};

/* Returns whether the principal may perform the action on the object. If object is NULL,
 * returns whether the principal may perform the action on all objects. */
bool permissions_may(const struct permissions *p,
                     const char *principal,
                     enum mu_action action,
                     const char *object);
/* Returns whether the rules can allow the principal to perform the action on at least one
 * object. The gate calls this function before the object of a request is known. */
bool permissions_may_some(const struct permissions *p,
                          const char *principal,
                          enum mu_action action);
/* The key of the action in --acls, for messages. */
const char *permissions_key(enum mu_action action);

#endif
