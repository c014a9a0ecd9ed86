#include "mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "containers/refill.h"
#include "inside.h"
#include "kit/files.h"
#include "mount_calls.h"
#include "seed.h"
#include "volumes.h"

static enum nat_mount_flags kind_of(const struct nat_entry *m)
{
    return (enum nat_mount_flags)(m->flags & NAT_MOUNT_KIND);
}

static int mount_fault(const struct nat_entry *m, int err, struct nat_fault *fault)
{
    return kind_of(m) == NAT_MOUNT_BIND
               ? nat_fault_set(fault, err, "mount '%s' at '%s'", m->second, m->first)
               : nat_fault_set(fault, err, "mount '%s' in the container", m->first);
}

/* The source of every mount but a bind is in the state directory. `place` is the
 * position of the mount in the frame. */
static void name_own_source(const struct nat_spec *spec, size_t place, char out[PATH_MAX])
{
    /* The control socket's path has fitted, and a cut path would only fail to open. */
    (void)snprintf(out, PATH_MAX, "%s/work/mount-%zu", spec->state_dir, place);
}

static int
open_source(const struct nat_spec *spec, const struct nat_entry *m, size_t place)
{
    if (kind_of(m) != NAT_MOUNT_BIND) {
        char path[PATH_MAX];
        name_own_source(spec, place, path);
        return open(path, O_PATH | O_CLOEXEC);
    }
    if ((m->flags & NAT_MOUNT_VISIBLE) != 0) {
        return nat_volumes_make_part(spec, m->second);
    }
    if ((m->flags & NAT_MOUNT_CREATES) == 0) {
        return open(m->second, O_PATH | O_CLOEXEC);
    }
    return nat_volumes_open_source(
        spec, &(struct nat_volume){.host = m->second, .container = m->first});
}

/* ---- sources ---- */

/* Mount a tmpfs with Docker's defaults. The plugin has checked the options. */
static int make_tmpfs(const char *path, const struct nat_entry *m, int root)
{
    static const struct {
        const char *name;
        unsigned long set, clear;
    } words[] = {
        {"exec", 0, MS_NOEXEC},   {"noexec", MS_NOEXEC, 0},   {"suid", 0, MS_NOSUID},
        {"nosuid", MS_NOSUID, 0}, {"dev", 0, MS_NODEV},       {"nodev", MS_NODEV, 0},
        {"atime", 0, MS_NOATIME}, {"noatime", MS_NOATIME, 0},
    };
    unsigned long flags = MS_NOEXEC | MS_NOSUID | MS_NODEV;
    char data[512] = "";
    size_t used = 0;
    struct stat st;
    /* As under Docker, the mode is that of the covered directory, unless it is given. */
    int covered = nat_inside_open(root, m->first);
    if (covered >= 0 && fstat(covered, &st) == 0) {
        used = (size_t)snprintf(data, sizeof(data), "mode=%o,", st.st_mode & 07777);
    }
    plug_close(covered);
    for (const char *at = m->second; *at != '\0'; at += strspn(at, ",")) {
        size_t len = strcspn(at, ",");
        for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
            if (strlen(words[i].name) == len && memcmp(at, words[i].name, len) == 0) {
                flags = (flags | words[i].set) & ~words[i].clear;
            }
        }
        if (memchr(at, '=', len) != NULL) {
            if (used + len + 2 > sizeof(data)) {
                return -E2BIG;
            }
            used += (size_t)snprintf(data + used, len + 2, "%.*s,", (int)len, at);
        }
        at += len;
    }
    return mkdir(path, 0755) < 0 || mount("tmpfs", path, "tmpfs", flags, data) < 0
               ? -errno
               : 0;
}

static int make_text(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    return rc;
}

static int make_own_source(const struct nat_spec *spec,
                           const struct nat_entry *m,
                           size_t place,
                           int root)
{
    char path[PATH_MAX];
    name_own_source(spec, place, path);
    if (kind_of(m) == NAT_MOUNT_TMPFS) {
        return make_tmpfs(path, m, root);
    }
    if (kind_of(m) == NAT_MOUNT_TEXT) {
        return make_text(path, m->second);
    }
    return mkdir(path, 0755) < 0 ? -errno : 0;
}

static int
seed(const struct nat_spec *spec, const struct nat_entry *m, size_t place, int root)
{
    const char *image = (m->flags & NAT_MOUNT_REFILLED) != 0 ? spec->refill_image : NULL;
    int rc = image != NULL ? plug_refill_clear(m->second, image, NULL) : 0;
    int from = rc < 0 ? -1 : nat_inside_open(root, m->first);
    if (from < 0) {
        return rc; /* or the image has nothing there */
    }
    int to = open_source(spec, m, place);
    rc = to < 0 ? -errno : nat_seed(from, to, kind_of(m) == NAT_MOUNT_BIND);
    plug_close(to);
    close(from);
    if (rc > 0 && image != NULL) {
        plug_refill_record(m->second, image, NULL);
    }
    return rc;
}

int nat_mounts_prepare(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    struct nat_entry m;
    for (size_t at = 0; nat_spec_next(spec, NAT_KEY_MOUNT, &at, &m);) {
        int rc = kind_of(&m) != NAT_MOUNT_BIND ? make_own_source(spec, &m, at, root) : 0;
        if (rc < 0) {
            return mount_fault(&m, -rc, fault);
        }
        if ((m.flags & NAT_MOUNT_VISIBLE) != 0) {
            int part = open_source(spec, &m, at);
            if (part < 0) {
                continue; /* the task finds its own file or link there */
            }
            close(part);
        }
        rc = (m.flags & NAT_MOUNT_SEEDED) != 0 ? seed(spec, &m, at, root) : 0;
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "copy the image's '%s' into its volume",
                                 m.first);
        }
    }
    return 0;
}

/* ---- mounting ---- */

/* A mount on the root would hide the image. One in /proc could replace the files that
 * hide the host, so runc refuses it too. */
static bool may_be_covered(int root, int place)
{
    struct stat of_root, st;
    struct statfs fs;
    return fstat(root, &of_root) == 0 && fstat(place, &st) == 0 &&
           fstatfs(place, &fs) == 0 && fs.f_type != PROC_SUPER_MAGIC &&
           (of_root.st_dev != st.st_dev || of_root.st_ino != st.st_ino);
}

static int attach(int source, int root, const struct nat_entry *m)
{
    struct stat st;
    if (fstat(source, &st) < 0) {
        return -errno;
    }
    int place = nat_inside_make(root, m->first, S_ISDIR(st.st_mode));
    if (place < 0) {
        return -errno;
    }
    int tree = may_be_covered(root, place) ? nat_mount_clone(source) : -EINVAL;
    int rc = tree < 0
                 ? tree
                 : nat_mount_restrict(tree, true, (m->flags & NAT_MOUNT_READ_ONLY) != 0);
    if (rc == 0) {
        rc = nat_mount_attach(tree, place);
    }
    plug_close(tree);
    close(place);
    return rc;
}

int nat_mounts_make(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    struct nat_entry m;
    for (size_t at = 0; nat_spec_next(spec, NAT_KEY_MOUNT, &at, &m);) {
        if ((m.flags & NAT_MOUNT_VISIBLE) != 0) {
            continue;
        }
        int source = open_source(spec, &m, at);
        int rc = source < 0 ? -errno : attach(source, root, &m);
        plug_close(source);
        if (rc < 0) {
            return mount_fault(&m, -rc, fault);
        }
    }
    return 0;
}

int nat_mounts_seal_root(int root, struct nat_fault *fault)
{
    int rc = nat_mount_restrict(root, false, true);
    return rc < 0 ? nat_fault_set(fault, -rc, "make the root directory read-only") : 0;
}
