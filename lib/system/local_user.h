/* Decides which users of this machine a daemon without passwords trusts. They are the
 * users who could act as the daemon anyway: root, the daemon's own user, the user who
 * started it with sudo, and the members of LOCAL_USER_GROUPS.
 *
 * Memberships come from the user database, so a new member need not log in again. */
#ifndef MU_SYSTEM_LOCAL_USER_H
#define MU_SYSTEM_LOCAL_USER_H

#include <stdbool.h>
#include <sys/types.h>

/* For messages. */
#define LOCAL_USER_GROUPS "sudo, wheel, docker or muster"

struct local_user {
    char name[256]; /* the number, if the user has no name */
};

/* Only other users than root and the daemon's own cost a look-up. Any thread. */
bool local_user_is_trusted(uid_t uid);
struct local_user local_user_of(uid_t uid);

#endif
