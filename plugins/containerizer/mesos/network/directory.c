#include "directory.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "helper/new_network.h"
#include "helper/procs.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { RECORD_MAX = 4 * 1024 * 1024, NAMES_MAX = 64 * 1024 };

#define OWN_PATH "/proc/thread-self/ns/net"

static const char *const files[] = {"record", "new", "hosts", "hostname", "resolv.conf"};

static int open_dir(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

static int put(int dir, const char *name, const char *text)
{
    return plug_replace_file(dir, "new", name, 0644, text, strlen(text));
}

static int put_record(int dir, const struct nat_record *r)
{
    char *text = nat_record_encode(r);
    int rc = text == NULL ? -EINVAL : put(dir, "record", text);
    free(text);
    return rc;
}

static int make_parent(const char *dir)
{
    char *parent = plug_strdup(dir);
    *strrchr(parent, '/') = '\0';
    int rc = mkdir(parent, 0700) < 0 && errno != EEXIST ? -errno : 0;
    free(parent);
    return rc;
}

int nat_net_dir_make(const char *dir, const struct nat_record *r, struct mu_error *err)
{
    int rc = make_parent(dir);
    if (rc == 0 && mkdir(dir, 0700) < 0) {
        rc = -errno;
    }
    int fd = rc == 0 ? open_dir(dir) : rc;
    rc = fd < 0 ? fd : put_record(fd, r);
    plug_close(fd);
    if (rc < 0) {
        return mu_fail(err, rc, "make '%s': %s", dir, mu_strerror(rc));
    }
    char *ns = plug_format("%s/ns", dir);
    rc = nat_namespace_make(ns, err);
    free(ns);
    return rc;
}

/* Return to the agent's network namespace, because this thread does other work for the
 * agent later. Switching back cannot fail, because it needs the same rights as leaving.
 */
static void return_to_agent(int own)
{
    if (setns(own, CLONE_NEWNET) < 0) {
        abort();
    }
}

void nat_net_dir_disable_ipv6(const char *dir)
{
    char *path = plug_format("%s/ns", dir);
    int ns = open(path, O_RDONLY | O_CLOEXEC);
    int own = open(OWN_PATH, O_RDONLY | O_CLOEXEC);
    if (ns >= 0 && own >= 0 && setns(ns, CLONE_NEWNET) == 0) {
        /* The kernel may lack IPv6, and /proc/sys may be read-only. */
        (void)nat_write_file("/proc/sys/net/ipv6/conf/eth0/disable_ipv6", "1");
        return_to_agent(own);
    }
    plug_close(own);
    plug_close(ns);
    free(path);
}

/* ---- names ---- */

static int put_names(int dir,
                     const struct nat_record *r,
                     const char *hostname,
                     const char *resolvers)
{
    char address[NAT_ADDRESS_SIZE];
    struct mu_buf text;
    nat_record_address(r, address);
    mu_buf_init(&text, NAMES_MAX);
    (void)mu_buf_puts(&text, "127.0.0.1 localhost\n"
                             "::1 localhost ip6-localhost ip6-loopback\n");
    (void)mu_buf_printf(&text, "%s %s\n", address[0] != '\0' ? address : "127.0.0.1",
                        hostname);
    int rc = put(dir, "hosts", mu_buf_str(&text));
    mu_buf_clear(&text);
    (void)mu_buf_printf(&text, "%s\n", hostname);
    rc = rc < 0 ? rc : put(dir, "hostname", mu_buf_str(&text));
    rc = rc < 0 ? rc : put(dir, "resolv.conf", resolvers);
    mu_buf_release(&text);
    return rc;
}

int nat_net_dir_finish(const char *dir,
                       const struct nat_record *r,
                       const char *hostname,
                       const char *resolvers,
                       struct mu_error *err)
{
    int fd = open_dir(dir);
    int rc = fd < 0 ? fd : put_names(fd, r, hostname, resolvers);
    /* Write the record last. So if the stored record has the plugins' result, the files
     * for /etc exist, too. */
    rc = rc < 0 ? rc : put_record(fd, r);
    plug_close(fd);
    return rc < 0 ? mu_fail(err, rc, "write the files in '%s': %s", dir, mu_strerror(rc))
                  : 0;
}

struct nat_record *nat_net_dir_load(const char *dir)
{
    int fd = open_dir(dir);
    char *text = plug_alloc(RECORD_MAX);
    long len = fd < 0 ? fd : plug_read_file(fd, "record", text, RECORD_MAX);
    struct nat_record *r = len < 0 ? NULL : nat_record_decode(text);
    free(text);
    plug_close(fd);
    return r;
}

int nat_net_dir_remove(const char *dir, struct mu_error *err)
{
    char *ns = plug_format("%s/ns", dir);
    int rc = nat_namespace_remove(ns);
    int fd = rc < 0 ? rc : open_dir(dir);
    free(ns);
    for (size_t i = 0; fd >= 0 && i < PLUG_COUNT_OF(files); i++) {
        (void)unlinkat(fd, files[i], 0); /* if this fails, so does rmdir() */
    }
    if (fd >= 0) {
        close(fd);
        rc = rmdir(dir) < 0 ? -errno : 0;
    } else {
        rc = fd;
    }
    return rc < 0 && rc != -ENOENT
               ? mu_fail(err, rc, "remove '%s': %s", dir, mu_strerror(rc))
               : 0;
}

static int make_and_mount(const char *path, int own)
{
    if (unshare(CLONE_NEWNET) < 0) {
        return -errno;
    }
    int rc = nat_new_network_set_up();
    if (rc == 0 && mount(OWN_PATH, path, NULL, MS_BIND, NULL) < 0) {
        rc = -errno;
    }
    return_to_agent(own);
    return rc;
}

int nat_namespace_make(const char *path, struct mu_error *err)
{
    int file = open(path, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int own = file < 0 ? -1 : open(OWN_PATH, O_RDONLY | O_CLOEXEC);
    int rc = own < 0 ? -errno : make_and_mount(path, own);
    plug_close(own);
    plug_close(file);
    return rc < 0 ? mu_fail(err, rc, "make a network namespace: %s", mu_strerror(rc)) : 0;
}

bool nat_namespace_is_there(const char *path)
{
    struct statfs fs;
    return statfs(path, &fs) == 0 && fs.f_type == NSFS_MAGIC;
}

int nat_namespace_remove(const char *path)
{
    if (nat_namespace_is_there(path) && umount2(path, MNT_DETACH) < 0) {
        return -errno;
    }
    /* The mount namespaces of other containers may have copies of the mount, which would
     * keep the network alive. unlink() removes these copies, too. */
    return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
}
