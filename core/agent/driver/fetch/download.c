/* See download.h. */
#include "agent/driver/fetch/download.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include "base/parse.h"
#include "http/http_client.h"

#define STALL_LOOKS 4u

struct download {
    struct fetch_board *board;
    const char *name;
    int fd;
    struct mu_http_call *call;
    uv_timer_t timer;      /* checks for a stalled download */
    unsigned silent_looks; /* checks since the last byte */
    bool is_over;
    int status;
    struct mu_error *err;
};

/* Count several silent intervals instead of using one timeout. If this process was
 * stopped or waited for the disk, a single timer could fire while data waits in the
 * socket. */
static void on_look(uv_timer_t *timer)
{
    struct download *d = timer->data;
    d->silent_looks++;
    if (d->silent_looks <= STALL_LOOKS) {
        return;
    }
    /* Keep an earlier error, such as a full disk, because it is the real reason. */
    d->status = d->status < 0
                    ? d->status
                    : mu_fail(d->err, -ETIMEDOUT,
                              "no data received for %" PRIu64 " s, after %llu bytes",
                              d->board->stall_ms / 1000, atomic_load(&d->board->bytes));
    http_client_cancel(d->call);
}

static void on_headers(void *arg,
                       int status,
                       const struct mu_http_header *headers,
                       size_t header_count)
{
    struct download *d = arg;
    /* The size is needed only to show the progress to users. */
    const char *length = mu_http_header_get(headers, header_count, "Content-Length");
    struct mu_error none;
    uint64_t size = 0;
    /* An error page has a length too, but it is not the size of the file. */
    if (status == 200 && length != NULL && mu_parse_u64(length, &size, &none) == 0) {
        atomic_store(&d->board->size, size);
    }
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct download *d = arg;
    d->silent_looks = 0;
    atomic_fetch_add(&d->board->bytes, len);
    while (len > 0 && d->status == 0) {
        ssize_t n = write(d->fd, data, len);
        if (n < 0 && errno != EINTR) {
            d->status =
                mu_fail(d->err, -errno, "write '%s': %s", d->name, mu_strerror(-errno));
            http_client_cancel(d->call); /* the rest is useless */
        }
        if (n > 0) {
            data += n;
            len -= (size_t)n;
        }
    }
}

static void on_done(void *arg, const struct mu_http_answer *answer)
{
    struct download *d = arg;
    d->is_over = true;
    /* If an earlier error, such as a full disk, has cancelled the download, keep that
     * error. It is the real reason. */
    if (d->status == 0 && answer->status < 0) {
        d->status = mu_fail(d->err, answer->status, "%s",
                            answer->error_text != NULL ? answer->error_text
                                                       : mu_strerror(answer->status));
    } else if (d->status == 0 && answer->status != 200) {
        d->status =
            mu_fail(d->err, MU_E_NOT_FOUND, "the server answered %d", answer->status);
    }
}

/* The loop and the client stay until the process ends, so that the next download can use
 * the same connection. */
static int
get_client(uv_loop_t **out_loop, struct http_client **out_client, struct mu_error *err)
{
    static uv_loop_t loop;
    static struct http_client *client;
    if (client == NULL) {
        int rc = uv_loop_init(&loop);
        rc = rc < 0 ? mu_fail(err, rc, "event loop: %s", mu_strerror(rc))
                    : http_client_create(&loop, NULL, &client, err);
        if (rc < 0) {
            return rc;
        }
    }
    *out_loop = &loop;
    *out_client = client;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    handle->data = NULL;
}

static int run(struct download *d, const char *url)
{
    uv_loop_t *loop;
    struct http_client *client;
    const struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "GET",
        .url = url,
        .on_headers = on_headers,
        .on_data = on_data,
        .on_done = on_done,
        .arg = d,
        .bits = MU_HTTP_FOLLOW | MU_HTTP_PROXY,
    };
    int rc = get_client(&loop, &client, d->err);
    if (rc == 0) {
        rc = http_client_request(client, &ask, &d->call, d->err);
    }
    if (rc < 0) {
        return rc;
    }
    uint64_t look_ms = d->board->stall_ms / STALL_LOOKS + 1;
    (void)uv_timer_init(loop, &d->timer); /* always 0 */
    d->timer.data = d;
    (void)uv_timer_start(&d->timer, on_look, look_ms, look_ms); /* on_look is not NULL */
    while (!d->is_over) {
        (void)uv_run(loop, UV_RUN_ONCE); /* only tells whether handles are left */
    }
    /* The timer is in d, so wait until libuv has finished closing it. */
    uv_close((uv_handle_t *)&d->timer, on_closed);
    while (d->timer.data != NULL) {
        (void)uv_run(loop, UV_RUN_NOWAIT); /* as above */
    }
    return d->status;
}

int download_file(struct fetch_board *b,
                  const char *url,
                  const char *name,
                  struct mu_error *err)
{
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0) {
        return mu_fail(
            err, MU_E_UNSUPPORTED,
            "only http://, https://, file:// and absolute paths can be fetched");
    }
    struct download d = {.board = b, .name = name, .err = err};
    d.fd = open(name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (d.fd < 0) {
        return mu_fail(err, -errno, "make '%s': %s", name, mu_strerror(-errno));
    }
    int rc = run(&d, url);
    close(d.fd);
    return rc;
}
