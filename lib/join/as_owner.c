/* See as_owner.h. */
#include "join/as_owner.h"

#include <sys/stat.h>
#include <unistd.h>

#include "os/beyond_posix.h"

struct as_owner as_owner_begin(const char *dir)
{
    struct stat st;
    if (geteuid() != 0 || stat(dir, &st) < 0 || st.st_uid == 0) {
        return (struct as_owner){0};
    }
    os_drop_groups(); /* root needs no further groups, so they do not come back */
    gid_t gid = os_set_file_group(st.st_gid);
    return (struct as_owner){true, os_set_file_user(st.st_uid), gid};
}

void as_owner_end(const struct as_owner *before)
{
    if (before->is_changed) {
        (void)os_set_file_user(before->uid); /* both calls return the old id */
        (void)os_set_file_group(before->gid);
    }
}
