#include "user.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PASSWD_MAX (64u << 10)

/* A task gets all groups of its user, as after a login. */
static int find_groups(const char *name, struct nat_user *out, struct mu_error *err)
{
    int count = NAT_GROUPS_MAX;
    if (getgrouplist(name, out->gid, out->groups, &count) < 0) {
        return mu_fail(err, -E2BIG, "user '%s' is in more than %d groups", name,
                       NAT_GROUPS_MAX);
    }
    out->group_count = (size_t)count;
    return 0;
}

/* Copy the home directory. A path that is too long counts as unknown. */
static void keep_home(const struct passwd *entry, char *out)
{
    size_t len = entry->pw_dir != NULL ? strlen(entry->pw_dir) : 0;
    out[0] = '\0';
    if (len < NAT_HOME_MAX) {
        memcpy(out, len > 0 ? entry->pw_dir : "", len + 1);
    }
}

void nat_user_own_home(char out[static NAT_HOME_MAX])
{
    char *buf = malloc(PASSWD_MAX);
    struct passwd entry;
    struct passwd *found = NULL;
    out[0] = '\0';
    if (buf != NULL && getpwuid_r(geteuid(), &entry, buf, PASSWD_MAX, &found) == 0 &&
        found != NULL) {
        keep_home(found, out);
    }
    free(buf);
}

int nat_user_find(const char *name, struct nat_user *out, struct mu_error *err)
{
    *out = (struct nat_user){0};
    if (name == NULL || name[0] == '\0') {
        return 0;
    }
    /* getpwnam_r() stores the strings of the entry in this buffer. */
    char *buf = malloc(PASSWD_MAX);
    if (buf == NULL) {
        return mu_fail(err, -ENOMEM, "user '%s'", name);
    }
    struct passwd entry;
    struct passwd *found = NULL;
    int rc = getpwnam_r(name, &entry, buf, PASSWD_MAX, &found);
    if (rc != 0) {
        rc = mu_fail(err, -rc, "look up user '%s': %s", name, mu_strerror(-rc));
    } else if (found == NULL) {
        rc = mu_fail(err, MU_E_NOT_FOUND, "user '%s' does not exist on this host", name);
    } else if (found->pw_uid != geteuid()) {
        /* Only switching to another user needs root. So an agent that is not root can
         * still run a task that names the agent's own user. */
        out->must_switch = true;
        out->uid = found->pw_uid;
        out->gid = found->pw_gid;
        keep_home(found, out->home);
        rc = geteuid() == 0
                 ? find_groups(name, out, err)
                 : mu_fail(err, -EPERM,
                           "cannot switch to user '%s': the agent is not root", name);
    }
    free(buf);
    return rc;
}

const char *nat_user_home(const struct nat_user *user, const char *own_home)
{
    return user->must_switch ? user->home : own_home;
}
