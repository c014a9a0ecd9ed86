#include "link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"

struct nat_link {
    struct nat_link *next, *prev;
    struct nat_instance *n;
    uv_pipe_t pipe;
    bool is_closing;
    /* The beginning of a frame that is not complete yet. */
    char *rx;
    size_t rx_len;
    const struct nat_link_events *events; /* NULL: no more callbacks */
    void *arg;
};

struct write {
    uv_write_t req;
    char data[];
};

static struct nat_link *link_create(struct nat_instance *n)
{
    struct nat_link *link = plug_alloc(sizeof(*link));
    link->n = n;
    PLUG_DLIST_ADD(&n->links, link);
    /* An open link counts as a job, so that the plugin's stop waits for it. */
    plug_jobs_begin(&n->jobs);
    return link;
}

static void link_free(struct nat_link *link)
{
    struct nat_instance *n = link->n;
    PLUG_DLIST_REMOVE(&n->links, link);
    free(link->rx);
    free(link);
    plug_jobs_end(&n->jobs);
}

static void on_closed(uv_handle_t *handle)
{
    link_free(handle->data);
}

/* Handle all complete frames in data. Returns their total size in bytes. Returns -1 if
 * the data is not a valid frame, or if the owner has closed the link. */
static long take_frames(struct nat_link *link, char *data, size_t len)
{
    size_t used = 0;
    /* The owner may close the link inside its callback. */
    while (link->events != NULL) {
        struct nat_frame frame;
        long n = nat_frame_take(data + used, len - used, &frame);
        if (n < 0) {
            return -1;
        }
        if (n == 0) {
            return (long)used;
        }
        used += (size_t)n;
        /* A supervisor may be older or newer than this agent. So skip frames that are not
         * known here. */
        struct nat_message m;
        if (nat_codec_message(&frame, &m)) {
            link->events->message(link->arg, &m);
        }
    }
    return -1;
}

static void end(struct nat_link *link)
{
    const struct nat_link_events *events = link->events;
    link->events = NULL;
    if (events != NULL) {
        events->ended(link->arg);
    }
}

/* Keep an incomplete frame for the next read. */
static void keep(struct nat_link *link, const char *data, size_t len)
{
    char *rest = NULL;
    if (len > 0) {
        rest = plug_alloc(len);
        memcpy(rest, data, len);
    }
    free(link->rx);
    link->rx = rest;
    link->rx_len = len;
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)suggested;
    struct nat_link *link = handle->data;
    /* All links share one buffer, because libuv calls on_read() directly after this. */
    *buf = uv_buf_init(link->n->scratch, sizeof(link->n->scratch));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct nat_link *link = stream->data;
    if (n == 0) {
        /* libuv also calls this function when there was nothing to read. */
        return;
    }
    if (n < 0) {
        end(link);
        return;
    }
    char *joined = NULL;
    char *data = buf->base;
    size_t len = (size_t)n;
    if (link->rx_len > 0) {
        /* The last read ended in the middle of a frame. Put the saved beginning of that
         * frame in front of the new bytes. */
        joined = plug_alloc(link->rx_len + len);
        memcpy(joined, link->rx, link->rx_len);
        memcpy(joined + link->rx_len, data, len);
        data = joined;
        len += link->rx_len;
    }
    long used = take_frames(link, data, len);
    if (used >= 0) {
        keep(link, data + used, len - (size_t)used);
    } else {
        /* end() calls no callback if the owner has closed the link. */
        end(link);
    }
    free(joined);
}

int nat_link_open(struct nat_instance *n,
                  int fd,
                  struct nat_link **out,
                  struct mu_error *err)
{
    struct nat_link *link = link_create(n);
    uv_pipe_init(n->loop, &link->pipe, 0);
    link->pipe.data = link;
    int rc = uv_pipe_open(&link->pipe, fd);
    if (rc < 0) {
        /* libuv has not taken over the descriptor. */
        close(fd);
        nat_link_close(link);
        return mu_fail(err, rc, "open the connection: %s", mu_strerror(rc));
    }
    uv_read_start((uv_stream_t *)&link->pipe, on_alloc, on_read);
    *out = link;
    return 0;
}

void nat_link_listen(struct nat_link *link,
                     const struct nat_link_events *events,
                     void *arg)
{
    link->events = events;
    link->arg = arg;
}

static void on_written(uv_write_t *req, int status)
{
    /* After an error, on_read() gets an end of file. */
    (void)status;
    free(req->data);
}

/* Send a frame. Try send() first, because MSG_NOSIGNAL avoids a SIGPIPE if the supervisor
 * is dead. libuv sends the bytes that do not fit. */
void nat_link_send(struct nat_link *link, const struct nat_out *out)
{
    uv_os_fd_t fd;
    size_t sent = 0;
    bool can_send = uv_stream_get_write_queue_size((uv_stream_t *)&link->pipe) == 0;
    if (can_send && uv_fileno((uv_handle_t *)&link->pipe, &fd) == 0) {
        ssize_t n = send(fd, out->data, out->len, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (n < 0 && errno != EAGAIN && errno != EINTR) {
            /* The connection is broken: on_read() gets an end of file. */
            return;
        }
        sent = n > 0 ? (size_t)n : 0;
    }
    /* Usually nothing is left. */
    size_t left = out->len - sent;
    if (left == 0) {
        return;
    }
    struct write *w = plug_alloc(sizeof(*w) + left);
    memcpy(w->data, out->data + sent, left);
    w->req.data = w;
    uv_buf_t buf = uv_buf_init(w->data, (unsigned)left);
    if (uv_write(&w->req, (uv_stream_t *)&link->pipe, &buf, 1, on_written) < 0) {
        free(w);
    }
}

void nat_link_hang_up(struct nat_link *link)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&link->pipe, &fd) == 0) {
        /* If this fails, the link has ended, and on_read() reports that. */
        (void)shutdown(fd, SHUT_WR);
    }
}

void nat_link_close(struct nat_link *link)
{
    if (link == NULL || link->is_closing) {
        return;
    }
    link->is_closing = true;
    link->events = NULL;
    uv_close((uv_handle_t *)&link->pipe, on_closed);
}
