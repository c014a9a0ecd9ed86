/* See space.h. */
#include "space.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "log_paths.h"
#include "masters/outgoing.h"
#include "paxos/types.h"

#define LOOK_MS 2000u
#define TELL_AGAIN_MS 60000u
/* The report of another master is valid for this long. */
#define REPORT_MS (3 * LOOK_MS)
/* The disk counts as full if less than this is free, or less than a sixteenth of a small
 * disk. A few bytes often still fit into the last block of a file, so a write that
 * succeeds proves little. */
#define NEEDED_BYTES (1024u * 1024)
#define PATH "/api/v1/log/full-disk"

struct report {
    char address[PAXOS_ADDRESS_MAX];
    uint64_t until_ms;
};

struct rlog_space {
    const struct mu_host *host;
    char *dir;
    char **const *peers;
    const size_t *peer_count;
    struct mu_timer *timer;
    size_t waiting; /* the measurement and the requests that have not ended */
    bool is_full, has_failed;
    uint64_t told_ms;
    /* The worker thread owns this while it measures. */
    struct {
        bool probes, is_full;
        uint64_t free_bytes;
    } look;
    struct report reports[PAXOS_MEMBERS_MAX];
    mu_cb closed_cb;
    void *closed_arg;
};

/* ---- measuring, on a worker thread ---- */

static bool means_full(int error)
{
    return error == ENOSPC || error == EDQUOT;
}

/* A quota, or a lack of inodes, does not show in the free blocks. So try to get space. */
static bool is_refused(const char *dir, uint64_t bytes)
{
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0) {
        return means_full(errno);
    }
    int error = posix_fallocate(fd, 0, (off_t)bytes);
    (void)close(fd); /* the file has no name and no data */
    return means_full(error);
}

static void measure(void *arg)
{
    struct rlog_space *s = arg;
    struct statvfs fs;
    s->look.is_full = false;
    if (statvfs(s->dir, &fs) < 0 || fs.f_blocks == 0) {
        return; /* the size is unknown; the journal reports a missing directory */
    }
    uint64_t part = (uint64_t)fs.f_blocks * fs.f_frsize / 16;
    uint64_t needed = part < NEEDED_BYTES ? part : NEEDED_BYTES;
    s->look.free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    /* The probe has the last word, because root may use blocks that others may not. */
    s->look.is_full =
        (s->look.probes || s->look.free_bytes < needed) &&
        ((uint64_t)fs.f_bfree * fs.f_frsize < needed || is_refused(s->dir, needed));
}

/* ---- the other masters ---- */

static void ended_one(struct rlog_space *s)
{
    if (--s->waiting == 0 && s->closed_cb != NULL) {
        s->closed_cb(s->closed_arg);
    }
}

static void on_reported(void *arg, const struct mu_http_answer *answer)
{
    (void)answer; /* the next report follows soon */
    ended_one(arg);
}

static void report(struct rlog_space *s)
{
    const char *own = s->host->master_address(s->host);
    for (size_t i = 0; i < *s->peer_count && own != NULL; i++) {
        char *url = plug_format("http://%s" PATH "?address=%s", (*s->peers)[i], own);
        const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                        .method = "POST",
                                        .url = url,
                                        .timeout_ms = LOOK_MS / 2,
                                        .on_done = on_reported,
                                        .arg = s,
                                        .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER};
        struct mu_http_call *call;
        if (strcmp((*s->peers)[i], own) != 0 &&
            s->host->http_request(s->host, &ask, &call, NULL) == 0) {
            s->waiting++;
        }
        free(url);
    }
}

static void
on_report(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct rlog_space *s = arg;
    struct report r = {.until_ms = s->host->now_ms(s->host) + REPORT_MS};
    if (mu_http_query_get(req->query, "address", 0, r.address, sizeof(r.address)) <= 0 ||
        !rlog_is_address(r.address)) {
        static const char why[] = "a master must send its address\n";
        s->host->http_reply(x, 400, NULL, 0, why, sizeof(why) - 1);
        return;
    }
    /* Replace this master's last report, or else the oldest one. */
    struct report *place = &s->reports[0];
    for (size_t i = 1; i < PAXOS_MEMBERS_MAX && strcmp(place->address, r.address) != 0;
         i++) {
        struct report *other = &s->reports[i];
        bool is_own = strcmp(other->address, r.address) == 0;
        place = is_own || other->until_ms < place->until_ms ? other : place;
    }
    *place = r;
    s->host->http_reply(x, 200, NULL, 0, "", 0);
}

int rlog_space_serve(struct rlog_space *s, struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_MASTERS,
        .listener = "master",
        .method = "POST",
        .pattern = PATH,
        .handler = on_report,
        .arg = s,
    };
    return s->host->http_serve(s->host, &route, err);
}

/* ---- watching ---- */

static void on_look(void *arg);

static void tell(struct rlog_space *s, bool is_full)
{
    const struct mu_host *host = s->host;
    uint64_t now_ms = host->now_ms(host);
    if (is_full && (!s->is_full || now_ms - s->told_ms >= TELL_AGAIN_MS)) {
        s->told_ms = now_ms;
        host->log(host, MU_ERROR, "the disk of this master is full: free some space",
                  "path=%s free_bytes=%" PRIu64, s->dir, s->look.free_bytes);
    } else if (!is_full && s->is_full) {
        host->log(host, MU_INFO, "the disk of this master has free space again",
                  "path=%s free_bytes=%" PRIu64, s->dir, s->look.free_bytes);
    }
    s->is_full = is_full;
    host->gauge_set(host, "registrar/log/disk_full", is_full);
    host->gauge_set(host, "registrar/log/disk_free_bytes", (double)s->look.free_bytes);
}

static void on_measured(void *arg)
{
    struct rlog_space *s = arg;
    if (s->closed_cb == NULL) {
        tell(s, s->look.is_full);
        if (s->is_full) {
            report(s);
        }
        s->timer = s->host->timer_start(s->host, s->has_failed ? 0 : LOOK_MS, on_look, s);
    }
    ended_one(s);
}

static void on_look(void *arg)
{
    struct rlog_space *s = arg;
    s->timer = NULL;
    s->look.probes = s->is_full || s->has_failed;
    s->has_failed = false;
    if (s->host->work(s->host, measure, on_measured, s) == 0) {
        s->waiting++;
    } else {
        s->timer = s->host->timer_start(s->host, LOOK_MS, on_look, s);
    }
}

void rlog_space_failed(struct rlog_space *s, int status)
{
    if (!means_full(-status) || s->is_full) {
        return;
    }
    s->has_failed = true;
    if (s->timer != NULL) {
        s->host->timer_cancel(s->host, s->timer);
        s->timer = s->host->timer_start(s->host, 0, on_look, s);
    }
}

void rlog_space_explain_own(const struct rlog_space *s, struct mu_buf *out)
{
    const char *own = s->host->master_address(s->host);
    if (s->is_full) {
        mu_buf_printf(out, "%sthe disk of master %s is full: free some space for %s",
                      out->len > 0 ? "; " : "", own != NULL ? own : "(this one)", s->dir);
    }
}

void rlog_space_explain_all(const struct rlog_space *s, struct mu_buf *out)
{
    rlog_space_explain_own(s, out);
    for (size_t i = 0; i < PAXOS_MEMBERS_MAX; i++) {
        if (s->host->now_ms(s->host) < s->reports[i].until_ms) {
            mu_buf_printf(out,
                          "%sthe disk of master %s is full: free some space for its "
                          "--work_dir",
                          out->len > 0 ? "; " : "", s->reports[i].address);
        }
    }
}

/* ---- life ---- */

struct rlog_space *rlog_space_create(const struct mu_host *host,
                                     char **const *peers,
                                     const size_t *peer_count)
{
    struct rlog_space *s = plug_alloc(sizeof(*s));
    s->host = host;
    s->dir = rlog_paths_path(host->work_dir(host), "");
    s->peers = peers;
    s->peer_count = peer_count;
    return s;
}

void rlog_space_start(struct rlog_space *s)
{
    s->timer = s->host->timer_start(s->host, 0, on_look, s);
}

void rlog_space_close(struct rlog_space *s, mu_cb cb, void *arg)
{
    s->host->timer_cancel(s->host, s->timer);
    s->timer = NULL;
    s->closed_cb = cb;
    s->closed_arg = arg;
    if (s->waiting == 0) {
        (void)s->host->timer_start(s->host, 0, cb, arg);
    }
}

void rlog_space_destroy(struct rlog_space *s)
{
    if (s != NULL) {
        free(s->dir);
        free(s);
    }
}
