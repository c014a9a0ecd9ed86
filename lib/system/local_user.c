/* See local_user.h. */
#include "system/local_user.h"

#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/parse.h"

enum {
    ENTRY_MAX = 1024 * 1024, /* the entry of a group lists all its members */
    GROUPS_MAX = 65536,      /* NGROUPS_MAX of Linux */
};

static bool has_run_sudo(uid_t uid)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *text = getenv("SUDO_UID");
    uint64_t number = 0;
    return text != NULL && mu_parse_u64(text, &number, NULL) == 0 && number == uid;
}

static bool is_in_trusted_group(uid_t uid)
{
    static const char *const trusted[] = {"sudo", "wheel", "docker", "muster"};
    mu_auto_free char *text = mu_xcalloc(ENTRY_MAX, 1);
    mu_auto_free gid_t *groups = mu_xcalloc(GROUPS_MAX, sizeof(*groups));
    int count = GROUPS_MAX;
    struct passwd entry, *user = NULL;
    if (getpwuid_r(uid, &entry, text, ENTRY_MAX, &user) != 0 || user == NULL ||
        getgrouplist(user->pw_name, user->pw_gid, groups, &count) < 0) {
        return false;
    }
    for (size_t i = 0; i < MU_COUNT_OF(trusted); i++) {
        struct group row, *group = NULL;
        (void)getgrnam_r(trusted[i], &row, text, ENTRY_MAX, &group); /* NULL: failed */
        for (int k = 0; group != NULL && k < count; k++) {
            if (groups[k] == group->gr_gid) {
                return true;
            }
        }
    }
    return false;
}

bool local_user_is_trusted(uid_t uid)
{
    return uid == 0 || uid == geteuid() || has_run_sudo(uid) || is_in_trusted_group(uid);
}

struct local_user local_user_of(uid_t uid)
{
    struct local_user out;
    char text[4096];
    struct passwd entry, *user = NULL;
    if (getpwuid_r(uid, &entry, text, sizeof(text), &user) == 0 && user != NULL) {
        (void)snprintf(out.name, sizeof(out.name), "%s", user->pw_name);
    } else {
        (void)snprintf(out.name, sizeof(out.name), "%u", (unsigned)uid);
    }
    return out;
}
