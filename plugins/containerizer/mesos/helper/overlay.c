#include "overlay.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* mount(2) takes one page of options. */
#define OPTIONS_SIZE 4096
_Static_assert(NAT_LAYERS_MAX * sizeof("/proc/self/fd/1234567890") + 256 < OPTIONS_SIZE,
               "the layers fit into the options");

static int overlay_fault(const char *upper_dir, int err, struct nat_fault *fault)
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
                               upper_dir)
               : nat_fault_set(fault, err, "mount the image");
}

/* After a crash of the host, the upper directory is of no use. So the option "volatile"
 * tells the kernel not to sync it. Kernels before 5.10 refuse that option, so try again
 * without it. Returns an errno value. */
static int mount_layers(const int *fds, size_t count, unsigned long flags)
{
    /* A path could contain a comma or a colon, which are separators in mount options. So
     * use paths relative to the working directory, and name the layers by descriptors. */
    char options[OPTIONS_SIZE];
    size_t len = (size_t)snprintf(options, sizeof(options),
                                  "upperdir=upper,workdir=work,lowerdir");
    for (size_t i = count; i-- > 0;) {
        len += (size_t)snprintf(options + len, sizeof(options) - len,
                                "%c/proc/self/fd/%d", i + 1 == count ? '=' : ':', fds[i]);
    }
    (void)snprintf(options + len, sizeof(options) - len, ",volatile"); /* fits */
    if (mount("overlay", "root", "overlay", flags, options) == 0) {
        return 0;
    }
    options[len] = '\0';
    return mount("overlay", "root", "overlay", flags, options) == 0 ? 0 : errno;
}

/* Change to the state directory, and mount the overlay at "root" there. */
static int
mount_overlay(const struct nat_spec *spec, unsigned long flags, struct nat_fault *fault)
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
    int fds[NAT_LAYERS_MAX];
    size_t count = 0;
    int rc = 0;
    while (rc == 0 && count < spec->layer_count) {
        fds[count] = open(spec->layers[count], O_PATH | O_DIRECTORY | O_CLOEXEC);
        if (fds[count] < 0) {
            rc = nat_fault_set(fault, errno, "open the layer '%s'", spec->layers[count]);
        } else {
            count++;
        }
    }
    int err = rc == 0 ? mount_layers(fds, count, flags) : 0;
    while (count > 0) {
        close(fds[--count]);
    }
    return err != 0 ? overlay_fault(spec->state_dir, err, fault) : rc;
}

int nat_overlay_make(const struct nat_spec *spec, struct nat_fault *fault)
{
    /* A device node in an image would bypass the container's own /dev. With NAT_DOCKER,
     * the cgroup decides which devices a container may open. */
    unsigned long flags =
        ((spec->flags & NAT_DOCKER) == 0 ? (unsigned long)MS_NODEV : 0ul) |
        ((spec->flags & NAT_NO_SETUID) != 0 ? (unsigned long)MS_NOSUID : 0ul);
    int rc = mount_overlay(spec, flags, fault);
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
