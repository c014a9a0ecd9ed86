/* See copy.h. */
#include "program/copy.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "apps/applying/sent_record.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "parts.h"
#include "program/changes.h"
#include "program/freeze.h"
#include "program/patch.h"
#include "program/scratch.h"

#define RSYNC                                                                            \
    "rsync", "-lHogDtpAXrS", "--numeric-ids", "--delete", "--inplace",                   \
        "--modify-window=-1"

enum {
    PASSES_MAX = 5,
    SHORT_PASS_MS = 1000,
    FEW_FILES = 100,
    FEW_BYTES = 4 << 20,
    FILES_MAX = 1 << 27,
    TEXT_BYTES = 256,
    STATVFS_NOSYMFOLLOW = 0x2000,
    RSYNC_FILE_IO = 11,
    RSYNC_PARTIAL = 23,
    RSYNC_VANISHED = 24,
};

struct greeting { /* the numbers are little-endian */
    char volume[TEXT_BYTES];
    uint64_t is_last, disk_bytes, same_count;
};

/* From here on, the kernel follows no link and opens no device below the directory, for
 * this process and its children. Only root can mount. */
static int confine(const char *dir, unsigned long flags, struct mu_error *err)
{
    if (geteuid() != 0) {
        return 0;
    }
    struct statvfs fs;
    flags |= MS_REMOUNT | MS_BIND | MS_NOSYMFOLLOW | MS_NODEV | MS_NOSUID | MS_NOEXEC;
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
        mount(dir, dir, NULL, MS_BIND, NULL) < 0 ||
        mount(NULL, dir, NULL, flags, NULL) < 0 || statvfs(dir, &fs) < 0) {
        return child_errno(
            err, errno == EPERM ? "the agent needs CAP_SYS_ADMIN to mount" : "mount",
            dir);
    }
    return (fs.f_flag & STATVFS_NOSYMFOLLOW) != 0
               ? 0
               : mu_fail(err, MU_E_UNSUPPORTED, "a safe copy needs Linux 5.10 or later");
}

/* Files come and go under a pass that is not the last. */
static int run_rsync(struct child c, bool is_last, struct mu_error *err)
{
    int rc = child_run(&c, err);
    if (rc == RSYNC_FILE_IO) { /* of a peer, often only this status arrives */
        return mu_fail(
            err, -EIO,
            "the copy cannot be written, probably because the disk is too full: %s",
            c.first_error);
    }
    if (!is_last && (rc == RSYNC_PARTIAL || rc == RSYNC_VANISHED)) {
        return 0;
    }
    return rc <= 0
               ? rc
               : mu_fail(err, -EIO, "rsync exited with status %d: %s", rc, c.first_error);
}

/* Copy a whole volume. The copy gets the record of `apply` too, which lies aside. */
static int rsync_volume(const char *option,
                        const char *from,
                        const char *to,
                        bool is_last,
                        struct mu_error *err)
{
    struct plug_sent_places record;
    bool is_aside = plug_sent_is_aside(from, &record);
    const char *argv[] = {
        RSYNC, option, "./", is_aside ? record.aside : to, is_aside ? to : NULL, NULL};
    return run_rsync((struct child){.argv = argv, .dir = from}, is_last, err);
}

/* ---- the connection to the peer ---- */

/* Return a socket whose other end the agent joins to the peer. */
static int open_peer(const json_t *order, struct mu_error *err)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0) {
        return child_errno(err, "make", "socket");
    }
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))] = "", line[] = "\n";
    const struct cmsghdr head = {.cmsg_len = CMSG_LEN(sizeof(int)),
                                 .cmsg_level = SOL_SOCKET,
                                 .cmsg_type = SCM_RIGHTS};
    memcpy(control, &head, sizeof(head));
    memcpy(control + CMSG_LEN(0), &ends[1], sizeof(int));
    const struct msghdr message = {.msg_iov = &(struct iovec){line, 1},
                                   .msg_iovlen = 1,
                                   .msg_control = control,
                                   .msg_controllen = sizeof(control)};
    const struct timeval limit = {.tv_sec =
                                      plug_get_number(order, ORDER.silenceMs) / 1000};
    (void)setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
    (void)setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
    int rc = sendmsg(STDOUT_FILENO, &message, 0) < 0 ? child_errno(err, "pass", "socket")
                                                     : ends[0];
    plug_close(ends[1]);
    return rc;
}

static int hear(int peer, void *out, size_t len, struct mu_error *err)
{
    return plug_read_fd(peer, out, len) == (ssize_t)len
               ? 0
               : mu_fail(err, -EPIPE,
                         "the other agent is unresponsive, or has closed the connection");
}

static void order_bytes(struct hashes *h)
{
    for (size_t i = 0; i < h->count; i++) {
        h->v[i] = htole64(h->v[i]);
    }
}

static void pump(int from, int to)
{
    enum { SIZE = 256 << 10 };
    mu_auto_free char *data = mu_xalloc(SIZE);
    (void)fcntl(from, F_SETFL, 0); /* rsync makes its pipes non-blocking */
    (void)fcntl(to, F_SETFL, 0);
    ssize_t n;
    do {
        n = read(from, data, SIZE);
    } while (n > 0 ? plug_write_all(to, data, (size_t)n) == 0 : n < 0 && errno == EAGAIN);
}

int copy_shell(char **argv)
{
    const char *host = argv[0];
    int peer = (int)plug_scan_u64(&host);
    /* The peer chooses its own options. It only needs to know what this rsync can do. */
    char abilities[TEXT_BYTES] = "";
    for (; *argv != NULL; argv++) {
        const char *at = strstr(*argv, "e.");
        if (at != NULL && abilities[0] == '\0') {
            (void)snprintf(abilities, sizeof(abilities), "%s", at + 2);
        }
    }
    pid_t pid = plug_write_all(peer, abilities, sizeof(abilities)) < 0 ? -1 : fork();
    if (pid == 0) {
        pump(STDIN_FILENO, peer);
    } else if (pid > 0) {
        /* The peer closes when it has synced the data, and rsync waits for this process.
         */
        pump(peer, STDOUT_FILENO);
        (void)kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, 0);
    }
    return pid < 0;
}

static int send_volume(const json_t *order,
                       const json_t *volume,
                       struct changes *c,
                       struct mu_error *err)
{
    bool is_last = plug_get_flag(order, ORDER.last);
    int peer = open_peer(order, err);
    if (peer < 0) {
        return peer;
    }
    struct greeting g = {"", htole64(is_last), htole64(c->disk_bytes),
                         htole64(c->same.count)};
    (void)snprintf(g.volume, sizeof(g.volume), "%s", plug_get_text(volume, VOLUME.name));
    order_bytes(&c->same);
    /* After a failed write, no answer comes. */
    (void)plug_write_all(peer, (const char *)&g, sizeof(g));
    (void)plug_write_all(peer, (const char *)c->same.v, c->same.count * sizeof(uint64_t));
    patch_serve(peer, plug_get_text(volume, VOLUME.from));
    char refusal[TEXT_BYTES + 1] = "";
    int rc = hear(peer, refusal, TEXT_BYTES, err);
    if (rc == 0 && refusal[0] != '\0') {
        rc = mu_fail(err, -EIO, "on the new host, %s", refusal);
    }
    mu_auto_free char *shell = mu_xasprintf("--rsh=/proc/%d/exe " COPY_SHELL, getpid());
    mu_auto_free char *to = mu_xasprintf("%d:.", peer);
    if (rc == 0) {
        rc = rsync_volume(shell, plug_get_text(volume, VOLUME.from), to, is_last, err);
        rc = rc < 0 ? mu_wrap(err, rc, "the copy to the new host has broken off") : 0;
    }
    plug_close(peer);
    return rc;
}

static int
prepare_for(int peer, const struct greeting *g, const char *to, struct mu_error *err)
{
    if (to[0] == '\0' || le64toh(g->same_count) > FILES_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "the volume '%s' is not expected, or has too many files",
                       g->volume);
    }
    struct changes c = {.disk_bytes = le64toh(g->disk_bytes),
                        .same.count = le64toh(g->same_count)};
    c.same.v = mu_xcalloc(c.same.count, sizeof(uint64_t));
    int rc = hear(peer, c.same.v, c.same.count * sizeof(uint64_t), err);
    if (rc == 0) {
        order_bytes(&c.same);
        rc = scratch_make_dir(to, err);
    }
    rc = rc < 0 ? rc : confine(to, 0, err);
    rc = rc < 0 ? rc : changes_prepare(&c, NULL, peer, to, err);
    changes_release(&c);
    return rc;
}

int copy_accept(const json_t *order, json_t *result, struct mu_error *err)
{
    struct greeting g = {0};
    int peer = open_peer(order, err);
    int rc = peer < 0 ? peer : hear(peer, &g, sizeof(g), err);
    g.volume[TEXT_BYTES - 1] = '\0';
    plug_set(result, RESULT.volume, bk_string(g.volume));
    plug_set(result, RESULT.last, json_boolean(g.is_last != 0));
    const char *to = plug_text(plug_get(order, ORDER.directories), g.volume);
    rc = rc < 0 ? rc : prepare_for(peer, &g, to, err);
    patch_end(peer);
    char refusal[TEXT_BYTES] = "", abilities[TEXT_BYTES + 4] = "-e.";
    (void)snprintf(refusal, sizeof(refusal), "%s", rc < 0 ? err->text : "");
    (void)plug_write_all(peer, refusal, sizeof(refusal));
    rc = rc < 0 ? rc : hear(peer, abilities + 3, TEXT_BYTES, err);
    struct child rsync = {
        .argv = (const char *[]){RSYNC, "--server", abilities, ".", ".", NULL},
        .dir = to,
        .input_fd = peer,
        .output_fd = peer};
    rc = rc < 0 ? rc : run_rsync(rsync, g.is_last != 0, err);
    if (rc < 0) {
        /* A close with unread bytes resets the connection, and could overtake the reason.
         */
        (void)poll(&(struct pollfd){peer, POLLRDHUP, 0}, 1, 500);
    }
    /* Then little is left to sync while the app is stopped. */
    return rc < 0 || g.is_last != 0 ? rc : scratch_sync(to, err);
}

/* ---- passes ---- */

static char *memory_of(const json_t *order, size_t index)
{
    return mu_xasprintf("%s/settled-%zu", plug_get_text(order, ORDER.scratch), index);
}

static int copy_volume(const json_t *order, size_t index, struct mu_error *err)
{
    const json_t *volume = json_array_get(plug_get(order, ORDER.volumes), index);
    const char *from = plug_get_text(volume, VOLUME.from),
               *to = plug_get_text(volume, VOLUME.to);
    const char *path = plug_get_text(order, ORDER.path),
               *below = path + strcspn(path, "/");
    bool is_last = plug_get_flag(order, ORDER.last);
    mu_auto_free char *memory = memory_of(order, index);
    mu_auto_free char *top = mu_xasprintf("%s%s", from, below);
    /* With --whole-file, rsync truncates even a new file, and ext4 then writes it to the
     * disk at once. The first pass has no old files that the other mode would search. */
    const char *mode = access(memory, F_OK) < 0 ? "--no-whole-file" : "--whole-file";
    struct changes c = {0};
    int rc = changes_find(top, memory, is_last, &c, err);
    if (rc == 0 && path[0] != '\0' && !c.has_data) {
        rc = mu_fail(
            err, -ENOENT,
            "the path '%s' is missing, empty or a link. The command must write its dump "
            "there. If it compresses the dump, check the first command of the pipe",
            path);
    }
    if (rc == 0 && !is_last) {
        child_note("copying",
                   "copies the volume '%s' (%" PRIu64 " MB) while it is in use",
                   plug_get_text(volume, VOLUME.name), c.disk_bytes >> 20);
    }
    if (rc == 0 && to[0] == '\0') {
        rc = send_volume(order, volume, &c, err);
    } else if (rc == 0) {
        mu_auto_free char *part = mu_xasprintf("./%s", below + (below[0] == '/'));
        struct child rsync = {
            .argv = (const char *[]){RSYNC, "--relative", part, to, NULL}, .dir = from};
        rc = changes_prepare(&c, from, -1, to, err);
        rc = rc < 0             ? rc
             : below[0] == '\0' ? rsync_volume(mode, from, to, is_last, err)
                                : run_rsync(rsync, is_last, err);
    }
    if (rc == 0) {
        changes_remember(&c, memory);
    }
    changes_release(&c);
    return rc;
}

static int copy_pass(const json_t *order, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(plug_get(order, ORDER.volumes));
         i++) {
        rc = copy_volume(order, i, err);
    }
    return rc;
}

/* With many files, even a pass that copies nothing is slow, and shortens no pause. A look
 * is much quicker. The link to a peer may be too slow for even a few bytes. */
static bool is_little_left(const json_t *order)
{
    const json_t *volumes = plug_get(order, ORDER.volumes);
    bool is_little = plug_get(order, ORDER.peer) == NULL;
    for (size_t i = 0; is_little && i < json_array_size(volumes); i++) {
        mu_auto_free char *memory = memory_of(order, i);
        struct changes c = {0};
        /* As in a last pass, no file gets settled, because none is copied. */
        int rc = changes_find(plug_get_text(json_array_get(volumes, i), VOLUME.from),
                              memory, true, &c, &(struct mu_error){0});
        is_little =
            rc == 0 && c.changed_files <= FEW_FILES && c.changed_bytes <= FEW_BYTES;
        changes_remember(&c, memory);
        changes_release(&c);
    }
    return is_little;
}

int copy_step(const json_t *order, json_t *result, struct mu_error *err)
{
    const json_t *volumes = plug_get(order, ORDER.volumes);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(volumes); i++) {
        const char *to = plug_get_text(json_array_get(volumes, i), VOLUME.to);
        rc = confine(plug_get_text(json_array_get(volumes, i), VOLUME.from), MS_RDONLY,
                     err);
        if (rc == 0 && to[0] != '\0') {
            rc = scratch_make_dir(to, err);
            rc = rc < 0 ? rc : confine(to, 0, err);
        }
    }
    if (rc == 0 && plug_get_flag(order, ORDER.last)) {
        bool freezes = json_array_size(plug_get(order, ORDER.users)) > 0;
        uint64_t began_ms = child_now_ms();
        rc = freezes ? freeze_during(order, copy_pass, err) : copy_pass(order, err);
        plug_set(result, RESULT.pauseMs,
                 json_integer(freezes ? (json_int_t)(child_now_ms() - began_ms) : 0));
        return rc;
    }
    uint64_t previous_ms = UINT64_MAX;
    for (int i = 0; rc == 0 && i < PASSES_MAX; i++) {
        uint64_t began_ms = child_now_ms();
        rc = copy_pass(order, err);
        uint64_t took_ms = child_now_ms() - began_ms;
        if (rc < 0 || took_ms < SHORT_PASS_MS || took_ms > previous_ms / 3 * 2 ||
            is_little_left(order)) {
            break;
        }
        previous_ms = took_ms;
    }
    return rc;
}
