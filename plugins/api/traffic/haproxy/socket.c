/* See socket.h. */
#include "socket.h"

#include <uv.h>

#include "config.h"
#include "kit/alloc.h"

#define ANSWER_MAX ((size_t)256 * 1024 * 1024)
#define READ_BYTES 16384u

struct hap_call {
    uv_pipe_t pipe;
    uv_connect_t connect;
    uv_write_t write;
    uv_shutdown_t shutdown;
    char *text;
    struct mu_buf answer;
    bool is_master, is_whole;
    hap_answer_cb cb;
    void *arg;
};

static void on_call_closed(uv_handle_t *handle)
{
    struct hap_call *c = handle->data;
    mu_auto_free char *answer = mu_buf_take(&c->answer);
    /* The worker answers the command "prompt" with the first prompt. */
    size_t skipped = strncmp(answer, "\n> ", 3) == 0 && !c->is_master ? 3 : 0;
    c->cb(c->arg, c->is_whole ? answer + skipped : NULL);
    mu_buf_release(&c->answer);
    free(c->text);
    free(c);
}

static void end_call(struct hap_call *c)
{
    if (!uv_is_closing((uv_handle_t *)&c->pipe)) {
        uv_close((uv_handle_t *)&c->pipe, on_call_closed);
    }
}

static void on_call_room(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct hap_call *c = handle->data;
    char *room = mu_buf_reserve(&c->answer, READ_BYTES);
    (void)suggested;
    *out = uv_buf_init(room, room != NULL ? READ_BYTES : 0);
}

static void on_call_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buf)
{
    struct hap_call *c = stream->data;
    if (len >= 0) {
        c->answer.len += (size_t)len;
        buf->base[len] = '\0';
        return;
    }
    c->is_whole = len == UV_EOF;
    end_call(c);
}

static void on_call_connected(uv_connect_t *req, int status)
{
    struct hap_call *c = req->handle->data;
    uv_buf_t text = uv_buf_init(c->text, (unsigned)strlen(c->text));
    /* A failed write shows as the end of the reading. The master keeps a connection open
     * until the client has finished. */
    if (status < 0 || uv_is_closing((uv_handle_t *)&c->pipe) ||
        uv_read_start(req->handle, on_call_room, on_call_read) < 0 ||
        uv_write(&c->write, req->handle, &text, 1, NULL) < 0 ||
        (c->is_master && uv_shutdown(&c->shutdown, req->handle, NULL) < 0)) {
        end_call(c);
    }
}

static struct hap_call *
begin_call(const struct mu_host *host, int dir, struct hap_call call)
{
    struct hap_call *c = plug_copy(&call, sizeof(call));
    char path[64]; /* the directory's own path may be too long for a socket's address */
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", dir,
                   c->is_master ? HAP_MASTER_SOCKET : HAP_ADMIN_SOCKET);
    mu_buf_init(&c->answer, ANSWER_MAX);
    (void)uv_pipe_init(host->loop(host), &c->pipe, 0); /* it cannot fail */
    c->pipe.data = c;
    uv_pipe_connect(&c->connect, &c->pipe, path, on_call_connected);
    return c;
}

struct hap_call *hap_ask_worker(
    const struct mu_host *host, int dir, const char *lines, hap_answer_cb cb, void *arg)
{
    char *text = plug_format("prompt\n%squit\n", lines);
    return begin_call(host, dir, (struct hap_call){.text = text, .cb = cb, .arg = arg});
}

struct hap_call *hap_ask_master(
    const struct mu_host *host, int dir, const char *line, hap_answer_cb cb, void *arg)
{
    char *text = plug_format("%s\n", line);
    return begin_call(
        host, dir,
        (struct hap_call){.text = text, .is_master = true, .cb = cb, .arg = arg});
}

size_t hap_call_progress(const struct hap_call *c)
{
    return c->answer.len;
}

void hap_call_redirect(struct hap_call *c, hap_answer_cb cb)
{
    c->cb = cb;
}

void hap_call_cancel(struct hap_call *c)
{
    c->is_whole = false;
    end_call(c);
}
