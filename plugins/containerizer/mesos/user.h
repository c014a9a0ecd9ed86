/* Looks up the task's user. This happens on a worker thread, because the lookup may wait
 * for a server on the network. The helper, muster-container, cannot do the lookup,
 * because it is usually linked statically and then has no name service (NSS). */
#ifndef NAT_USER_H
#define NAT_USER_H

#include <sys/types.h>

#include <muster/error.h>

#define NAT_GROUPS_MAX 256
#define NAT_HOME_MAX 256

struct nat_user {
    bool must_switch; /* false: this is the agent's own user */
    uid_t uid;
    gid_t gid;
    gid_t groups[NAT_GROUPS_MAX];
    size_t group_count;
    /* The home directory. It is "" for the agent's own user, or if the path is too
     * long. */
    char home[NAT_HOME_MAX];
};

/* Find a user by name. If name is NULL, "" or the agent's own user, must_switch is false.
 * Blocks. */
int nat_user_find(const char *name, struct nat_user *out, struct mu_error *err);
/* Get the home directory of the agent's own user from the user database. "" if there is
 * none. Blocks. */
void nat_user_own_home(char out[static NAT_HOME_MAX]);
/* Return HOME for a program of this user, or "" if it is not known. own_home is the home
 * directory of the agent's own user. */
const char *nat_user_home(const struct nat_user *user, const char *own_home);

#endif
