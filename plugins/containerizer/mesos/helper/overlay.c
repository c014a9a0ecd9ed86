#include "overlay.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

static int overlay_fault(const struct nat_spec *spec, int err, struct nat_fault *fault)
{
    if (err == ENODEV) {
        return nat_fault_set(fault, 0,
                             "images need the file system 'overlay', which this host's "
                             "kernel does not have");
    }
    /* The kernel only says that the arguments are wrong. The usual reason is that the
     * work_dir is on an overlay or a network file system. */
    return err == EINVAL
               ? nat_fault_set(fault, 0,
                               "the file system of '%s' cannot hold a container's layer "
                               "above an image: put --work_dir on ext4 or xfs",
                               spec->state_dir)
               : nat_fault_set(fault, err, "mount the image '%s'", spec->lower);
}

/* After a crash of the host, the container is gone and its writable layer is of no use.
 * So the option "volatile" tells the kernel not to sync the layer. Kernels before 5.10
 * refuse that option, so try again without it. */
static int mount_overlay(const struct nat_spec *spec, int lower, struct nat_fault *fault)
{
    static const char *const ends[] = {",volatile", ""};
    /* A device node in an image would bypass the container's own /dev. */
    unsigned long flags =
        MS_NODEV | ((spec->flags & NAT_NO_SETUID) != 0 ? (unsigned long)MS_NOSUID : 0ul);
    int err = 0;
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        /* A path could contain a comma or a colon, which are separators in mount options.
         * So use paths relative to the working directory, and name the image by a
         * descriptor. */
        char options[128];
        snprintf(options, sizeof(options),
                 "lowerdir=/proc/self/fd/%d,upperdir=upper,workdir=work%s", lower,
                 ends[i]);
        if (mount("overlay", "root", "overlay", flags, options) == 0) {
            return 0;
        }
        err = errno;
    }
    return overlay_fault(spec, err, fault);
}

int nat_overlay_make(const struct nat_spec *spec, struct nat_fault *fault)
{
    static const char *const names[] = {"upper", "work", "root"};
    if (chdir(spec->state_dir) < 0) {
        return nat_fault_set(fault, errno, "enter '%s'", spec->state_dir);
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (mkdir(names[i], 0755) < 0 && errno != EEXIST) {
            return nat_fault_set(fault, errno, "make '%s/%s'", spec->state_dir, names[i]);
        }
    }
    int lower = open(spec->lower, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (lower < 0) {
        return nat_fault_set(fault, errno, "open the image '%s'", spec->lower);
    }
    int rc = mount_overlay(spec, lower, fault);
    close(lower);
    int root = rc == 0 ? open("root", O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    if (rc == 0 && root < 0) {
        return nat_fault_set(fault, errno, "open '%s/root'", spec->state_dir);
    }
    if (rc == 0 && chdir("/") < 0) {
        close(root);
        rc = nat_fault_set(fault, errno, "enter '/'");
    }
    return rc < 0 ? rc : root;
}
