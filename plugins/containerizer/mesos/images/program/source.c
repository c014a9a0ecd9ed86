#include "source.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#include "base/parse.h"
#include "codec_refusal.h"
#include "containers/images/repository.h"
#include "http.h"
#include "images/program_calls.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "system/curl_library.h"

enum {
    /* The pause doubles after each attempt that brings no new byte. */
    FIRST_PAUSE_MS = 250,
    /* Four seconds. After that, the agent can still turn to the masters' copy. */
    DOCUMENT_RETRIES = 4,
    ARCHIVE_RETRIES = 7, /* half a minute */
    RETRY_AFTER_MAX_S = 60,
    LOGIN_BYTES_MAX = 256 * 1024,
    READ_BYTES = 256 * 1024,
};

struct img_source {
    struct img_http *http; /* NULL: the source is the layout */
    struct plug_repository *repository;
    bool has_unused_login;
};

struct download {
    struct img_source *s;
    bool is_archive;
    img_sink_cb sink;
    void *arg;
    uint64_t done_bytes; /* that the sink has got */
    /* The current attempt. */
    uint64_t skip_bytes;
    uint64_t retry_after_s;
    bool may_pass, is_refused;
    int code;
    struct mu_error *err;
};

int img_source_open(const char *name, struct img_source **out, struct mu_error *err)
{
    if (strcmp(name, NAT_LAYOUT_SOURCE) == 0) {
        *out = PLUG_NEW(struct img_source);
        return 0;
    }
    mu_auto_free char *login = plug_alloc(LOGIN_BYTES_MAX);
    int rc = (int)plug_read_file(AT_FDCWD, NAT_AUTH_FILE, login, LOGIN_BYTES_MAX);
    if (rc < 0) {
        return mu_fail(err, rc, "read the credentials: %s", mu_strerror(rc));
    }
    if ((rc = curl_library_start(err)) < 0) {
        return rc;
    }
    bool is_plain = strncmp(name, NAT_PLAIN_SOURCE, strlen(NAT_PLAIN_SOURCE)) == 0;
    struct img_source *s = PLUG_NEW(struct img_source);
    s->http = img_http_create();
    s->repository = plug_repository_create(
        img_http_host(s->http), name + (is_plain ? strlen(NAT_PLAIN_SOURCE) : 0),
        is_plain, login);
    s->has_unused_login = strcmp(login, NAT_NO_AUTH) != 0;
    *out = s;
    return 0;
}

void img_source_close(struct img_source *s)
{
    if (s != NULL && s->http != NULL) {
        plug_repository_destroy(s->repository);
        img_http_destroy(s->http);
    }
    free(s);
}

static void on_download_data(void *arg, int status, const char *data, size_t len)
{
    struct download *d = arg;
    /* A server may ignore the range, and send the whole file again. */
    size_t skipped = status == 206 ? 0 : d->skip_bytes < len ? d->skip_bytes : len;
    d->skip_bytes -= skipped;
    d->done_bytes += len - skipped;
    d->code = d->sink(d->arg, data + skipped, len - skipped, d->err);
    if (d->code < 0) {
        plug_repository_abort(d->s->repository);
    }
}

static void on_download_done(void *arg, const struct mu_http_answer *answer)
{
    struct download *d = arg;
    int status = answer->status;
    /* 416: the last attempt was cut after the last byte. */
    if (d->code < 0 || status / 100 == 2 || (status == 416 && d->done_bytes > 0)) {
        return;
    }
    /* A registry that is unreachable from the start is no short fault. */
    d->may_pass = status == 408 || status == 429 || status >= 500 ||
                  status == -ECONNRESET || status == MU_E_UNAVAILABLE ||
                  (status == -EHOSTUNREACH && d->is_archive);
    d->is_refused = status == 401 || status == 403 || status == 404;
    if (status < 0) {
        d->code = mu_fail(d->err, status, "%s", answer->error_text);
        return;
    }
    const char *pause =
        mu_http_header_get(answer->headers, answer->header_count, "Retry-After");
    if (pause != NULL) {
        (void)!mu_parse_u64(pause, &d->retry_after_s, NULL); /* or a date */
        d->may_pass &= d->retry_after_s <= RETRY_AFTER_MAX_S;
    }
    mu_auto_free char *reason = img_decode_refusal(answer->body, answer->body_len);
    d->code = mu_fail(d->err, MU_E_UNAVAILABLE, "the registry responds with %d %s%s",
                      status, mu_http_status_text(status), reason);
}

static void on_greeted(void *arg, const struct mu_http_answer *answer)
{
    (void)arg;
    (void)answer; /* the next request shows whether the sign-in has helped */
}

/* Some registries ask for credentials only at their root. Returns true if this has led to
 * a sign-in. */
static bool sign_in_at_root(struct img_source *s)
{
    if (!s->has_unused_login || plug_repository_has_signed_in(s->repository)) {
        return false;
    }
    s->has_unused_login = false;
    (void)plug_repository_ask(
        s->repository, &(struct plug_repository_ask){.method = "GET"}, on_greeted, NULL);
    img_http_run(s->http);
    return plug_repository_has_signed_in(s->repository);
}

static int download(struct download *d, const char *path)
{
    for (int retries = 0;; retries++) {
        uint64_t had_bytes = d->skip_bytes = d->done_bytes;
        mu_auto_free char *range = plug_format("bytes=%" PRIu64 "-", had_bytes);
        const struct plug_repository_ask ask = {.method = "GET",
                                                .path = path,
                                                .range = had_bytes > 0 ? range : NULL,
                                                .on_data = on_download_data};
        d->code = 0;
        d->may_pass = d->is_refused = false;
        d->retry_after_s = 0;
        (void)plug_repository_ask(d->s->repository, &ask, on_download_done, d); /* sent */
        img_http_run(d->s->http);
        retries = d->done_bytes > had_bytes ? 0 : retries;
        if (d->is_refused && sign_in_at_root(d->s)) {
            continue;
        }
        if (!d->may_pass ||
            retries >= (d->is_archive ? ARCHIVE_RETRIES : DOCUMENT_RETRIES)) {
            return d->code;
        }
        (void)poll(NULL, 0, (FIRST_PAUSE_MS << retries) + (int)d->retry_after_s * 1000);
    }
}

static int collect(void *arg, const char *data, size_t len, struct mu_error *err)
{
    return mu_buf_append(arg, data, len) < 0
               ? mu_fail(err, MU_E_LIMIT,
                         "the image's manifest or configuration is too large")
               : 0;
}

int img_source_get(struct img_source *s,
                   const char *path,
                   struct mu_buf *out,
                   struct mu_error *err)
{
    return download(&(struct download){.s = s, .sink = collect, .arg = out, .err = err},
                    path);
}

static int
stream_file(const char *digest, img_sink_cb sink, void *arg, struct mu_error *err)
{
    mu_auto_free char *path = plug_format(NAT_BLOBS_DIR "/%s", digest);
    mu_auto_free char *data = plug_alloc(READ_BYTES);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -errno : 0;
    int rc = 0;
    while (fd >= 0 && rc == 0 && (len = plug_read_fd(fd, data, READ_BYTES)) > 0) {
        rc = sink(arg, data, (size_t)len, err);
    }
    plug_close(fd);
    return len < 0 ? mu_fail(err, (int)len, "read it: %s", mu_strerror((int)len)) : rc;
}

int img_source_stream(struct img_source *s,
                      const char *digest,
                      img_sink_cb sink,
                      void *arg,
                      struct mu_error *err)
{
    if (s->http == NULL) {
        return stream_file(digest, sink, arg, err);
    }
    mu_auto_free char *path = plug_format("blobs/sha256:%s", digest);
    struct download d = {
        .s = s, .is_archive = true, .sink = sink, .arg = arg, .err = err};
    return download(&d, path);
}
