/* Looks up the task's user (containers/users.h). This happens on a worker thread, because
 * the lookup may wait for a server on the network. The helper, muster-container, cannot
 * do the lookup, because it is usually linked statically and then has no name service
 * (NSS). */
#ifndef NAT_USER_H
#define NAT_USER_H

#include "containers/users.h"

/* Find the user of a task without an image. Fails if the agent cannot switch to this
 * user. Blocks. */
int nat_user_find(const char *text, struct plug_user *out, struct mu_error *err);
/* Return HOME for a program of this user, or "" if it is not known. own_home is the home
 * directory of the agent's own user. */
const char *nat_user_home(const struct plug_user *user, const char *own_home);

#endif
