/* See as_owner.h. */
#include "join/as_owner.h"

#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

struct as_owner as_owner_begin(const char *dir)
{
    struct stat st;
    if (geteuid() != 0 || stat(dir, &st) < 0 || st.st_uid == 0) {
        return (struct as_owner){0};
    }
    /* Root needs no further groups, so they do not come back. The C library's setgroups()
     * would interrupt all threads. */
    (void)syscall(SYS_setgroups, 0, NULL);
    gid_t gid = (gid_t)setfsgid(st.st_gid);
    return (struct as_owner){true, (uid_t)setfsuid(st.st_uid), gid};
}

void as_owner_end(const struct as_owner *before)
{
    if (before->is_changed) {
        (void)setfsuid(before->uid); /* both calls return the old id, and no error */
        (void)setfsgid(before->gid);
    }
}
