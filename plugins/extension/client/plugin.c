/* The extension `client`: each master hands out the program `muster` of its installation,
 * at GET /muster/client, and its checksum at GET /muster/client.sha256.
 *
 * Both routes are open, like the files of the web page. The program holds no secret, and
 * a person needs it before `muster login`. So no token has to pass through curl.
 *
 * The file is opened at the start, so that it keeps this master's version when an upgrade
 * replaces it. A worker reads it at the first request. All answers share that copy. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/kind/extension.h>

#include "base/check.h"
#include "credentials/digest.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "kit/openapi.h"
#include "kit/pieces.h"
#include "kit/program_call.h"
#include "kit/route_table.h"

#include "extension_client_openapi.h" /* NOLINT(include): the build makes it */

enum {
    PROGRAM_BYTES_MAX = 256 * 1024 * 1024,
    PIECE_BYTES = 64 * 1024,
    ANSWER_BYTES_MAX = 4 * PIECE_BYTES,
};

/* A worker owns it while the state is PROGRAM_READING. */
struct program {
    int fd; /* or a negative errno code */
    char *bytes;
    size_t len;
    char sha256[2 * DIGEST_SIZE + 1];
    int error; /* of the last reading */
};

/* After a failure, the next request reads the file again. */
enum program_state { PROGRAM_UNREAD, PROGRAM_READING, PROGRAM_READ };

struct handout {
    const struct mu_host *host;
    struct plug_routes routes;
    struct plug_jobs jobs;
    enum program_state state;
    struct program program;
    struct waiter *waiters; /* for the end of PROGRAM_READING */
    struct plug_pieces *downloads;
    bool is_stopping;
};

typedef void (*handout_answer_cb)(struct handout *h, struct mu_http_exchange *x);

struct waiter {
    struct waiter *next;
    struct handout *handout;
    struct mu_http_exchange *x;
    handout_answer_cb answer;
};

struct download {
    struct plug_pieces pieces; /* the first member */
    const struct program *program;
    size_t written_bytes;
};

/* ---- the file ---- */

static int open_program(void)
{
    /* The places in an installation, which may have been moved, and in the build tree. */
    static const char *const places[] = {MUSTER_COMMAND_FROM_DAEMON, "../muster"};
    for (size_t i = 0; i < MU_COUNT_OF(places); i++) {
        mu_auto_free char *path = program_beside(places[i]);
        struct stat st;
        /* Without /proc the path is relative, and could name anybody's file. */
        if (path[0] == '/' && stat(path, &st) == 0 && S_ISREG(st.st_mode)) {
            int fd = open(path, O_RDONLY | O_CLOEXEC);
            return fd < 0 ? -errno : fd;
        }
    }
    return -ENOENT;
}

static int read_program(struct program *p)
{
    struct stat st;
    if (fstat(p->fd, &st) < 0 || lseek(p->fd, 0, SEEK_SET) < 0) {
        return -errno;
    }
    if (st.st_size == 0 || st.st_size > PROGRAM_BYTES_MAX) {
        return -ENOEXEC;
    }
    mu_auto_free char *bytes = mu_xalloc((size_t)st.st_size);
    ssize_t len = plug_read_fd(p->fd, bytes, (size_t)st.st_size);
    if (len != st.st_size) {
        return len < 0 ? (int)len : -EIO;
    }
    struct digest digest;
    digest_of(bytes, (size_t)len, &digest);
    for (size_t i = 0; i < DIGEST_SIZE; i++) {
        (void)snprintf(p->sha256 + 2 * i, 3, "%02x", digest.bytes[i]);
    }
    p->bytes = mu_steal(&bytes);
    p->len = (size_t)len;
    return 0;
}

static void read_on_worker(void *arg)
{
    struct program *p = &((struct handout *)arg)->program;
    p->error = read_program(p);
}

/* ---- answers ---- */

static int write_piece(struct plug_pieces *pieces)
{
    struct download *d = (struct download *)pieces;
    size_t left = d->program->len - d->written_bytes;
    size_t len = left < PIECE_BYTES ? left : PIECE_BYTES;
    int rc = mu_buf_append(&pieces->out, d->program->bytes + d->written_bytes, len);
    d->written_bytes += len;
    return rc < 0 ? rc : len < left;
}

static void destroy_download(struct plug_pieces *pieces)
{
    plug_pieces_release(pieces);
    free(pieces);
}

static void answer_with_program(struct handout *h, struct mu_http_exchange *x)
{
    MU_PRE(h->state == PROGRAM_READ);
    const struct mu_http_header headers[] = {
        {"Content-Type", "application/octet-stream"},
        {"Content-Disposition", "attachment; filename=muster"},
        {"Cache-Control", "no-cache"},
        {"X-Checksum-Sha256", h->program.sha256},
    };
    struct download *d = PLUG_NEW(struct download);
    d->program = &h->program;
    plug_pieces_init(&d->pieces, h->host, x, ANSWER_BYTES_MAX);
    d->pieces.write = write_piece;
    d->pieces.destroy = destroy_download;
    plug_pieces_send(&d->pieces, &h->downloads, headers, MU_COUNT_OF(headers));
}

/* `sha256sum --check` reads this line. */
static void answer_with_checksum(struct handout *h, struct mu_http_exchange *x)
{
    MU_PRE(h->state == PROGRAM_READ);
    static const struct mu_http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"},
        {"Cache-Control", "no-cache"},
    };
    mu_auto_free char *line = plug_format("%s  muster\n", h->program.sha256);
    h->host->http_reply(x, 200, headers, MU_COUNT_OF(headers), line, strlen(line));
}

static void refuse_unreadable(struct handout *h, struct mu_http_exchange *x, int error)
{
    plug_refuse(h->host, x, 500,
                "This master cannot read the program muster of its installation: %s.",
                mu_strerror(error));
}

static void refuse_at_stop(struct handout *h, struct mu_http_exchange *x)
{
    plug_refuse(h->host, x, 503, "This master is stopping. Ask another one.");
}

static void on_read(void *arg)
{
    struct handout *h = arg;
    MU_PRE(h->state == PROGRAM_READING);
    h->state = h->program.error == 0 ? PROGRAM_READ : PROGRAM_UNREAD;
    while (h->waiters != NULL) {
        struct waiter w = *h->waiters;
        free(h->waiters);
        h->waiters = w.next;
        h->host->http_on_close(w.x, NULL, NULL);
        if (h->is_stopping) {
            refuse_at_stop(h, w.x);
        } else if (h->state == PROGRAM_READ) {
            w.answer(h, w.x);
        } else {
            refuse_unreadable(h, w.x, h->program.error);
        }
    }
}

static void on_waiter_left(void *arg)
{
    struct waiter *w = arg;
    PLUG_UNLINK(&w->handout->waiters, w);
    free(w);
}

static void
answer_when_read(struct handout *h, struct mu_http_exchange *x, handout_answer_cb answer)
{
    struct mu_error err;
    if (h->state == PROGRAM_READ) {
        answer(h, x);
        return;
    }
    if (digest_start(&err) < 0) {
        plug_refuse(h->host, x, 500, "%s", err.text);
        return;
    }
    struct waiter *w = PLUG_NEW(struct waiter);
    *w = (struct waiter){.next = h->waiters, .handout = h, .x = x, .answer = answer};
    h->waiters = w;
    h->host->http_on_close(x, on_waiter_left, w);
    if (h->state == PROGRAM_UNREAD) {
        h->state = PROGRAM_READING;
        plug_jobs_work(&h->jobs, read_on_worker, on_read, h);
    }
}

/* ---- routes ---- */

/* The parameter `machine` is what `uname -m` prints where the program is to run. */
static bool fits_machine(const struct mu_http_request *req)
{
    char machine[64];
    int len = mu_http_query_get(req->query, "machine", 0, machine, sizeof(machine));
    return len == MU_E_NOT_FOUND || (len >= 0 && strcmp(machine, MUSTER_MACHINE) == 0);
}

static bool
admit_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct handout *h = arg;
    if (h->is_stopping) {
        refuse_at_stop(h, x);
    } else if (!fits_machine(req)) {
        plug_refuse(h->host, x, 406,
                    "This master has only the client for Linux on " MUSTER_MACHINE
                    ". Use such a machine, or the client for yours from the release "
                    "of Muster " MU_PLUGIN_VERSION ", or build it with "
                    "-Dclient_only=true.");
    } else if (h->program.fd < 0) {
        refuse_unreadable(h, x, h->program.fd);
    } else {
        return true;
    }
    return false;
}

static void
on_program(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    answer_when_read(arg, x, answer_with_program);
}

static void
on_checksum(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    answer_when_read(arg, x, answer_with_checksum);
}

/* ---- life ---- */

static int handout_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    (void)values;
    (void)err;
    struct handout *h = PLUG_NEW(struct handout);
    h->host = host;
    h->jobs.host = host;
    h->program.fd = open_program();
    *out_instance = h;
    return 0;
}

static void handout_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct handout *h = instance;
    plug_routes_init(&h->routes, h->host, core, roles);
    plug_openapi_add(h->host, "client", openapi_part);
}

static int handout_start(void *instance, struct mu_error *err)
{
    struct handout *h = instance;
    static const struct plug_route rows[] = {
        {"GET", "/muster/client", MU_ACTION_OPEN, PLUG_AT_ANY_MASTER, on_program},
        {"GET", "/muster/client.sha256", MU_ACTION_OPEN, PLUG_AT_ANY_MASTER, on_checksum},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = h,
                                           .admit = admit_request};
    return plug_routes_add(&h->routes, &table, err);
}

static void handout_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct handout *h = instance;
    h->is_stopping = true;
    plug_routes_stop(&h->routes);
    plug_pieces_stop(&h->downloads);
    plug_jobs_wait(&h->jobs, stopped_cb, arg);
}

static void handout_destroy(void *instance)
{
    struct handout *h = instance;
    MU_PRE(h->state != PROGRAM_READING);
    plug_routes_release(&h->routes);
    plug_close(h->program.fd);
    free(h->program.bytes);
    free(h);
}

static const struct mu_api_ops handout_ops = {sizeof(handout_ops), handout_attach};

MU_PLUGIN_DEFINE(extension_client) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "client",
    .version = MU_PLUGIN_VERSION,
    .summary = "serves the CLI binary for laptops and pipelines: /muster/client",
    .ops = &handout_ops,
    .create = handout_create,
    .start = handout_start,
    .stop = handout_stop,
    .destroy = handout_destroy,
    .roles = MU_ROLE_MASTER,
};
