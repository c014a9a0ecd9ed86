#include "attach.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "helper/state_dir.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "link.h"

struct mu_terminal {
    struct nat_instance *n;
    struct mu_container_id id;
    uv_pipe_t pipe;
    const struct mu_exec_events *events; /* NULL: it is being closed */
    void *arg;
    bool is_attached; /* the supervisor has repeated NAT_ATTACH */
    bool has_refused;
    size_t head_len; /* of the frames before that */
    char head[512];
};

static void on_terminal_closed(uv_handle_t *handle)
{
    struct mu_terminal *t = handle->data;
    struct nat_instance *n = t->n;
    free(t);
    plug_jobs_end(&n->jobs);
}

void nat_attach_close(struct mu_terminal *t)
{
    t->events = NULL;
    uv_close((uv_handle_t *)&t->pipe, on_terminal_closed);
}

/* ---- output ---- */

static void lend_scratch(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    struct mu_terminal *t = handle->data;
    (void)suggested;
    *buf = uv_buf_init(t->n->scratch, sizeof(t->n->scratch));
}

/* Skip the frames up to NAT_ATTACH. Returns how many bytes of `data` they take. */
static size_t skip_frames(struct mu_terminal *t, const char *data, size_t len)
{
    size_t used = 0;
    while (!t->is_attached && used < len && t->head_len < sizeof(t->head)) {
        struct nat_frame frame;
        t->head[t->head_len++] = data[used++];
        if (nat_frame_take(t->head, t->head_len, &frame) > 0) {
            t->is_attached = frame.type == NAT_ATTACH;
            t->head_len = 0;
        }
    }
    return used;
}

static void on_terminal_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    static const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                            .message = "the terminal is closed"};
    struct mu_terminal *t = stream->data;
    const struct mu_exec_events *events = t->events;
    size_t used = n > 0 ? skip_frames(t, buf->base, (size_t)n) : 0;
    if (n < 0 || t->head_len == sizeof(t->head)) {
        nat_attach_close(t);
        events->ended(t->arg, &how);
    } else if (used < (size_t)n) {
        events->output(t->arg, 1, buf->base + used, (size_t)n - used);
    }
}

void nat_attach_pause(struct mu_terminal *t, bool is_paused)
{
    uv_stream_t *stream = (uv_stream_t *)&t->pipe;
    /* These calls fail only if nothing would change. */
    (void)(is_paused ? uv_read_stop(stream)
                     : uv_read_start(stream, lend_scratch, on_terminal_read));
}

/* ---- input ---- */

static void on_typed(uv_write_t *req, int status)
{
    struct mu_terminal *t = req->handle->data;
    (void)status; /* after an error, the read fails too */
    free(req);
    if (t->events != NULL && t->has_refused &&
        uv_stream_get_write_queue_size((uv_stream_t *)&t->pipe) == 0) {
        t->has_refused = false;
        if (t->events->writable != NULL) {
            t->events->writable(t->arg);
        }
    }
}

int nat_attach_write(struct mu_terminal *t, const void *data, size_t len)
{
    uv_stream_t *stream = (uv_stream_t *)&t->pipe;
    if (len > MU_EXEC_UNREAD_MAX) {
        return -EINVAL;
    }
    if (uv_stream_get_write_queue_size(stream) + len > MU_EXEC_UNREAD_MAX) {
        t->has_refused = true;
        return -EAGAIN;
    }
    uv_write_t *req = plug_alloc(sizeof(*req) + len); /* the bytes follow the request */
    const uv_buf_t buf = uv_buf_init(memcpy(req + 1, data, len), (unsigned)len);
    if (uv_write(req, stream, &buf, 1, on_typed) < 0) {
        free(req);
        return -EPIPE;
    }
    return 0;
}

void nat_attach_resize(struct mu_terminal *t, uint16_t rows, uint16_t columns)
{
    nat_attach_resize_container(nat_container_find(t->n, t->id.s), rows, columns);
}

void nat_attach_resize_container(const struct nat_container *c,
                                 uint16_t rows,
                                 uint16_t columns)
{
    struct nat_out out = {0};
    nat_out_begin(&out, NAT_RESIZE);
    nat_out_u64(&out, NAT_KEY_WINDOW, (uint64_t)rows << 16 | columns);
    if (c != NULL && c->link != NULL && nat_out_end(&out)) {
        nat_link_send(c->link, &out);
    }
    nat_out_release(&out);
}

int nat_attach_open(const struct nat_container *c,
                    const struct mu_exec_events *events,
                    void *arg,
                    struct mu_terminal **out,
                    struct mu_error *err)
{
    int fd = nat_state_connect(c->state_dir);
    if (fd < 0) {
        return mu_fail(err, fd, "connect to the terminal of container '%s': %s", c->id.s,
                       mu_strerror(fd));
    }
    struct mu_terminal *t = plug_alloc(sizeof(*t));
    *t = (struct mu_terminal){.n = c->n, .id = c->id, .events = events, .arg = arg};
    plug_jobs_begin(&t->n->jobs);
    (void)uv_pipe_init(t->n->loop, &t->pipe, 0); /* always 0 */
    t->pipe.data = t;
    struct nat_out ask = {0};
    nat_out_begin(&ask, NAT_ATTACH);
    int rc = uv_pipe_open(&t->pipe, fd);
    if (rc < 0) {
        close(fd);
    } else {
        rc = nat_out_end(&ask) ? nat_attach_write(t, ask.data, ask.len) : -ENOMEM;
    }
    nat_out_release(&ask);
    if (rc < 0) {
        nat_attach_close(t);
        return mu_fail(err, rc, "connect to the terminal of container '%s': %s", c->id.s,
                       mu_strerror(rc));
    }
    nat_attach_pause(t, false);
    *out = t;
    return 0;
}
