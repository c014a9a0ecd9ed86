/* See modes.h. */
#include "agent/driver/migration/modes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/mounts/plan.h"
#include "base/alloc.h"

void modes_open_path(const char *work_dir,
                     const char *sandbox,
                     const struct plug_user *user)
{
    const char *rest = mount_path_below(sandbox, work_dir);
    int fd = rest != NULL ? open(work_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    struct stat st;
    while (fd >= 0 && *rest != '\0' && fstat(fd, &st) == 0 && st.st_uid == 0) {
        bool is_member = false;
        for (size_t i = 0; i < user->group_count; i++) {
            is_member = is_member || user->groups[i] == st.st_gid;
        }
        mode_t needed = is_member ? S_IXGRP : S_IXOTH;
        if ((st.st_mode & needed) == 0) {
            (void)fchmod(fd, (st.st_mode & 07777) | needed); /* else the launch fails */
        }
        mu_auto_free char *name = mu_xstrndup(rest, strcspn(rest, "/"));
        rest += strlen(name);
        rest += strspn(rest, "/");
        int next = openat(fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        close(fd);
        fd = next;
    }
    if (fd >= 0) {
        close(fd);
    }
}
