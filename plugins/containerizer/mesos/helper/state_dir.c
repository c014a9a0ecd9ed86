#include "state_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "kit/files.h"
#include "kit/tree.h"
#include "procs.h"

#define STATE_FILE_MAX (1u << 20)

void nat_status_encode(struct nat_out *out,
                       enum nat_frame_type type,
                       const struct nat_status *s)
{
    nat_out_begin(out, type);
    /* If this field is missing, the exit status is not known. */
    if (s->has_status) {
        nat_out_u64(out, NAT_KEY_STATUS_WAIT, (uint64_t)(uint32_t)s->wait_status);
    }
    nat_out_u64(out, NAT_KEY_STATUS_OOM, s->oom);
    nat_out_u64(out, NAT_KEY_STATUS_ASKED, s->asked);
    if (s->is_host_oom) {
        nat_out_u64(out, NAT_KEY_STATUS_HOST_OOM, 1);
    }
    if (s->is_overdue) {
        nat_out_u64(out, NAT_KEY_STATUS_OVERDUE, 1);
    }
    nat_out_u64(out, NAT_KEY_STATUS_LEFTOVER, s->leftover);
    nat_out_u64(out, NAT_KEY_STATUS_STARTED, s->started);
    nat_out_u64(out, NAT_KEY_STATUS_MEM_LIMIT, s->mem_limit_bytes);
    nat_out_u64(out, NAT_KEY_STATUS_MEM_MAX, s->mem_max_bytes);
}

bool nat_status_decode(const struct nat_frame *frame, struct nat_status *out)
{
    struct nat_status s = {0};
    struct nat_field f;
    size_t at = 0;
    int more;
    while ((more = nat_field_next(frame, &at, &f)) > 0) {
        uint64_t v = nat_field_u64(&f);
        switch (f.key) {
        case NAT_KEY_STATUS_WAIT:
            s.has_status = true;
            s.wait_status = (int)(uint32_t)v;
            break;
        case NAT_KEY_STATUS_OOM:
            s.oom = v != 0;
            break;
        case NAT_KEY_STATUS_HOST_OOM:
            s.is_host_oom = v != 0;
            break;
        case NAT_KEY_STATUS_ASKED:
            s.asked = v != 0;
            break;
        case NAT_KEY_STATUS_OVERDUE:
            s.is_overdue = v != 0;
            break;
        case NAT_KEY_STATUS_LEFTOVER:
            s.leftover = v != 0;
            break;
        case NAT_KEY_STATUS_STARTED:
            s.started = v != 0;
            break;
        case NAT_KEY_STATUS_MEM_LIMIT:
            s.mem_limit_bytes = v;
            break;
        case NAT_KEY_STATUS_MEM_MAX:
            s.mem_max_bytes = v;
            break;
        default:
            /* Another version may write more fields. */
            break;
        }
    }
    if (more == 0) {
        *out = s;
    }
    return more == 0;
}

/* Make the address of <dir>/control. If the path is too long for sun_path, the address
 * goes through /proc/self/fd. Then *out_fd must stay open until the address has been
 * used. */
static int control_address(const char *dir, struct sockaddr_un *out, int *out_fd)
{
    *out = (struct sockaddr_un){.sun_family = AF_UNIX};
    *out_fd = -1;
    int n = snprintf(out->sun_path, sizeof(out->sun_path), "%s/control", dir);
    if (n > 0 && (size_t)n < sizeof(out->sun_path)) {
        return 0;
    }
    int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return -errno;
    }
    snprintf(out->sun_path, sizeof(out->sun_path), "/proc/self/fd/%d/control", fd);
    *out_fd = fd;
    return 0;
}

typedef int (*use_address)(int fd, const struct sockaddr *addr, socklen_t len);

static int control_socket(const char *dir, use_address use)
{
    struct sockaddr_un addr;
    int dir_fd;
    int rc = control_address(dir, &addr, &dir_fd);
    if (rc < 0) {
        return rc;
    }
    /* Without SOCK_NONBLOCK, connect() would wait for a supervisor that hangs and has a
     * full queue. */
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        rc = -errno;
    } else if (use(fd, (const struct sockaddr *)&addr, sizeof(addr)) < 0) {
        rc = -errno;
        close(fd);
    }
    plug_close(dir_fd);
    return rc < 0 ? rc : fd;
}

static int bind_and_listen(int fd, const struct sockaddr *addr, socklen_t len)
{
    return bind(fd, addr, len) < 0 ? -1 : listen(fd, 8);
}

/* Mode 0700 keeps other users away from the socket. */
int nat_state_listen(const char *dir)
{
    if (mkdir(dir, 0700) < 0) {
        return -errno;
    }
    int fd = control_socket(dir, bind_and_listen);
    if (fd < 0) {
        /* Return the first error, not the one of the removal. */
        (void)nat_state_remove(dir);
    }
    return fd;
}

int nat_state_connect(const char *dir)
{
    return control_socket(dir, connect);
}

int nat_state_remove(const char *dir)
{
    /* Muster creates only these files, the files "image" and "resolv.conf", and the
     * directories in `trees`. If there are other entries, rmdir() fails and the directory
     * stays. */
    static const char *const names[] = {"control", "record", "status", "status.new"};
    /* Only containers with an image have these directories. See root.h. */
    static const char *const trees[] = {"root", "work", "upper"};
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    int rc = 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (unlinkat(fd, names[i], 0) < 0 && errno != ENOENT) {
            rc = -errno;
        }
    }
    int err = rmdir(dir) < 0 ? errno : 0;
    if (err == ENOTEMPTY) {
        /* If these calls fail, so does the next rmdir(). */
        (void)unlinkat(fd, "image", 0);
        (void)unlinkat(fd, "resolv.conf", 0);
        for (size_t i = 0; i < sizeof(trees) / sizeof(trees[0]); i++) {
            int tree_rc = plug_tree_remove(fd, trees[i], NULL, NULL);
            rc = tree_rc < 0 ? tree_rc : rc;
        }
        err = rmdir(dir) < 0 ? errno : 0;
    }
    close(fd);
    return rc == 0 && err != ENOENT ? -err : rc;
}

/* Write the file so that it is complete or missing, even after a power failure. */
static int put_status(int dir_fd, const struct nat_out *o)
{
    return plug_replace_file(dir_fd, "status.new", "status", 0600, o->data, o->len);
}

/* Overwrite the file in place, with a single write and without fsync(). Each launch
 * writes the record twice, and creating a new file each time would cost more than all
 * other steps. This is safe, because SIGKILL cannot interrupt such a small write halfway.
 * A crash of the host may lose the record, but it also ends the processes and cgroups
 * that the record lists. */
static int put_file(int dir_fd, const char *name, const struct nat_out *o)
{
    int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return -errno;
    }
    ssize_t n;
    do {
        n = pwrite(fd, o->data, o->len, 0);
    } while (n < 0 && errno == EINTR);
    int rc = n == (ssize_t)o->len ? 0 : n < 0 ? -errno : -ENOSPC;
    close(fd);
    return rc;
}

int nat_state_write_image(const char *dir, const struct nat_out *o)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : put_file(fd, "image", o);
    plug_close(fd);
    return rc;
}

int nat_state_write_record(
    int dir_fd, const char *name, const struct nat_spec *spec, pid_t pid, uint64_t start)
{
    struct nat_out o = {0};
    nat_out_begin(&o, NAT_RECORD);
    nat_out_text(&o, NAT_KEY_ID, spec->id);
    nat_out_text(&o, NAT_KEY_LABEL, spec->label);
    nat_out_text(&o, NAT_KEY_SANDBOX, spec->sandbox);
    nat_out_u64(&o, NAT_KEY_FLAGS, spec->flags);
    for (size_t i = 0; i < spec->cgroup_count; i++) {
        const struct nat_cgroup *c = &spec->cgroups[i];
        nat_out_pair(&o, NAT_KEY_CGROUP, &c->flags, c->path, NULL);
    }
    nat_out_u64(&o, NAT_KEY_PID, (uint64_t)pid);
    nat_out_u64(&o, NAT_KEY_START, start);
    /* After a reboot, the recorded pid belongs to another process. So record the boot id,
     * too. */
    nat_out_text(&o, NAT_KEY_BOOT, spec->boot != NULL ? spec->boot : "");
    int rc = nat_out_end(&o) ? put_file(dir_fd, name, &o) : -ENOMEM;
    nat_out_release(&o);
    return rc;
}

/* The status must survive a crash. If no agent is connected now, a later one reads it. */
int nat_state_write_status(int dir_fd, const struct nat_status *s)
{
    struct nat_out o = {0};
    nat_status_encode(&o, NAT_STATUS, s);
    int rc = nat_out_end(&o) ? put_status(dir_fd, &o) : -ENOMEM;
    nat_out_release(&o);
    return rc;
}

int nat_state_read(int dir_fd, const char *name, char **buf, struct nat_frame *out)
{
    *buf = NULL;
    struct stat st;
    if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
        return -errno;
    }
    if (!S_ISREG(st.st_mode) || st.st_size <= 0 || st.st_size > STATE_FILE_MAX) {
        /* The supervisor never writes a file of this type or size. */
        return -EBADMSG;
    }
    size_t size = (size_t)st.st_size + 1;
    char *data = malloc(size);
    if (data == NULL) {
        return -ENOMEM;
    }
    long len = plug_read_file(dir_fd, name, data, size);
    long used = len > 0 ? nat_frame_take(data, (size_t)len, out) : -1;
    /* Bytes after the frame are no error. They are the rest of an older, longer record.
     */
    if (used <= 0) {
        free(data);
        return len < 0 ? (int)len : -EBADMSG;
    }
    *buf = data;
    return 0;
}

#define BOOT_ID "/proc/sys/kernel/random/boot_id"

/* The id changes with each boot of the host. The result is "" if the id cannot be
 * read. */
static void read_boot_id(const char *path, char out[static NAT_BOOT_ID_SIZE])
{
    long n = plug_read_file(AT_FDCWD, path, out, NAT_BOOT_ID_SIZE);
    if (n <= 0) {
        out[0] = '\0';
    } else if (out[n - 1] == '\n') {
        out[n - 1] = '\0';
    }
}

void nat_boot_id(char out[static NAT_BOOT_ID_SIZE])
{
    read_boot_id(BOOT_ID, out);
}

bool nat_is_same_boot(const struct nat_spec *record)
{
    char boot[NAT_BOOT_ID_SIZE];
    char path[96];
    if (record->boot == NULL) {
        return false;
    }
    nat_boot_id(boot);
    if (strcmp(record->boot, boot) == 0) {
        return true;
    }
    /* Supervisors of released versions record the id that the container's /proc shows. If
     * the host is a container itself, that id differs from the host's. */
    snprintf(path, sizeof(path), "/proc/%d/root" BOOT_ID, (int)record->pid);
    read_boot_id(path, boot);
    return boot[0] != '\0' && strcmp(record->boot, boot) == 0;
}
