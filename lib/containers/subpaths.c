#include "subpaths.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

char *plug_volume_source(const struct mu_task_info *task, size_t index)
{
    const struct mu_pair *subpath = mu_task_subpath(task, index);
    return subpath != NULL ? plug_format("%s/%s", subpath->key, subpath->value)
                           : plug_strdup(task->container.volumes.v[index].host_path);
}

int plug_subpath_open(const char *volume, const char *subpath, bool creates)
{
    int fd = open(volume, O_PATH | O_DIRECTORY | O_CLOEXEC);
    fd = fd < 0 ? -errno : fd;
    for (const char *rest = subpath; fd >= 0 && *(rest += strspn(rest, "/")) != '\0';) {
        mu_auto_free char *name = plug_copy(rest, strcspn(rest, "/"));
        rest += strlen(name);
        struct stat st;
        if (creates) {
            (void)mkdirat(fd, name, 0755); /* the next call reports a failure */
        }
        int next = openat(fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (next < 0) {
            next = -errno;
        } else if (fstat(next, &st) < 0 || S_ISLNK(st.st_mode)) {
            plug_close(next);
            next = -ELOOP;
        }
        plug_close(fd);
        fd = next;
    }
    return fd;
}

char *plug_pins_directory(const char *work_dir, const char *container_id)
{
    return plug_format("%s" PLUG_PINS "%s", work_dir, container_id);
}

static char *parent_of(const char *path)
{
    return plug_copy(path, (size_t)(strrchr(path, '/') - path));
}

/* A directory that exists has its tmpfs. */
static int make_pin_directory(const char *directory)
{
    mu_auto_free char *parent = parent_of(directory);
    (void)mkdir(parent, 0700); /* the next call reports a failure */
    if (mkdir(directory, 0700) < 0) {
        return errno == EEXIST ? 0 : -errno;
    }
    if (mount("muster-parts", directory, "tmpfs", 0, "mode=0700") < 0) {
        int rc = -errno;
        (void)rmdir(directory); /* it is empty */
        return rc;
    }
    return 0;
}

int plug_pin(int fd, const char *pin)
{
    mu_auto_free char *directory = parent_of(pin);
    int rc = make_pin_directory(directory);
    if (rc < 0) {
        return rc;
    }
    struct stat st;
    mu_auto_free char *opened = plug_format("/proc/self/fd/%d", fd);
    bool is_done =
        fstat(fd, &st) == 0 &&
        ((S_ISDIR(st.st_mode) ? mkdir(pin, 0700) : mknod(pin, S_IFREG | 0600, 0)) == 0 ||
         errno == EEXIST) &&
        mount(opened, pin, NULL, MS_BIND | MS_REC, NULL) == 0;
    return is_done ? 0 : -errno;
}

void plug_pins_remove(const char *directory)
{
    /* Without MS_PRIVATE, a mount inside a subpath would also end at its true place. */
    while (mount(NULL, directory, NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           umount2(directory, MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
    }
    /* This ends the copies in other namespaces. The next agent repeats a failure. */
    (void)rmdir(directory);
}
