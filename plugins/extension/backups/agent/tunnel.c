/* See tunnel.h. */
#include "agent/tunnel.h"

#include <unistd.h>

#include <uv.h>

#include "kit/alloc.h"
#include "kit/http_wire.h"

enum { TUNNEL_DIAL_MS = 10000, TUNNEL_HEAD_MAX = 8192 };

struct bk_tunnel {
    struct bk_env *env;
    struct mu_stream *stream; /* NULL: it has ended */
    uv_pipe_t pipe;
    uv_shutdown_t shutdown;
    struct plug_answer answer;
    char address[300], other_address[300];
    struct mu_buf head;
    struct mu_error failure;
    bool is_upgraded, is_joined;
    char piece[128 << 10];
};

struct tunnel_write {
    uv_write_t request;
    char data[];
};

static void settle_tunnel(void *arg);
static void dial_peer(struct bk_tunnel *t, const char *address);

static void on_pipe_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    struct bk_tunnel *t = handle->data;
    (void)suggested;
    *out = uv_buf_init(t->piece, sizeof(t->piece));
}

static void on_pipe_read(uv_stream_t *pipe, ssize_t n, const uv_buf_t *buf)
{
    struct bk_tunnel *t = pipe->data;
    if (n > 0 && t->stream != NULL) {
        t->env->host->begin_work(t->env->host, "the data of a volume");
        /* There is room, and after any other error closed() follows. */
        (void)t->env->host->stream_write(t->stream, buf->base, (size_t)n);
        settle_tunnel(t);
    }
}

static void settle_tunnel(void *arg)
{
    struct bk_tunnel *t = arg;
    const struct mu_host *host = t->env->host;
    uv_stream_t *pipe = (uv_stream_t *)&t->pipe;
    if (t->stream != NULL) {
        host->stream_pause(t->stream, !t->is_joined ||
                                          pipe->write_queue_size > MU_STREAM_UNSENT_MAX);
    }
    if (!t->is_joined) {
        return;
    }
    /* libuv refuses each of these calls if it has been made already. */
    if (t->stream == NULL) {
        (void)uv_shutdown(&t->shutdown, pipe, NULL);
    }
    if (t->stream == NULL ||
        (t->is_upgraded && host->stream_unsent(t->stream) <= MU_STREAM_LOW_BYTES)) {
        (void)uv_read_start(pipe, on_pipe_alloc, on_pipe_read);
    } else {
        (void)uv_read_stop(pipe);
    }
}

static void on_pipe_written(uv_write_t *request, int status)
{
    (void)status; /* the program has ended, and tells why */
    settle_tunnel(request->handle->data);
    free(request);
}

static void on_peer_closed(void *arg, int status, const char *why)
{
    struct bk_tunnel *t = arg;
    (void)status;
    if (!t->is_upgraded && t->failure.code == 0) {
        (void)mu_fail(&t->failure, -EPIPE,
                      "the agent at %s takes no data: %s. A move needs that port open "
                      "between the two hosts",
                      t->address, why);
    }
    t->stream = NULL;
    /* The certificate of a host with several networks may lack the advertised address. */
    if (!t->is_upgraded && t->other_address[0] != '\0' &&
        strcmp(t->address, t->other_address) != 0) {
        dial_peer(t, t->other_address);
    }
    settle_tunnel(t);
}

static void on_peer_data(void *arg, const char *data, size_t len)
{
    struct bk_tunnel *t = arg;
    if (!t->is_upgraded) {
        enum plug_answer_step step = plug_answer_read_upgrade(&t->answer, &data, &len);
        t->is_upgraded = step == PLUG_ANSWER_HEAD;
        if (step == PLUG_ANSWER_END || step == PLUG_ANSWER_INVALID) {
            json_auto_t *body = json_loads(mu_buf_str(&t->answer.body), 0, NULL);
            (void)mu_fail(&t->failure, -EPIPE,
                          "the agent at %s refuses the data with status %d. %s",
                          t->address, t->answer.status,
                          plug_get_text(body, REFUSAL.message));
            t->env->host->stream_close(mu_steal(&t->stream));
        }
    }
    if (t->is_upgraded && len > 0) {
        struct tunnel_write *w = mu_xalloc(sizeof(*w) + len);
        const uv_buf_t buf = {memcpy(w->data, data, len), len};
        if (uv_write(&w->request, (uv_stream_t *)&t->pipe, &buf, 1, on_pipe_written) <
            0) {
            free(w);
        }
    }
    settle_tunnel(t);
}

static const struct mu_stream_events peer_events = {
    sizeof(peer_events), NULL, on_peer_data, settle_tunnel, on_peer_closed};

static void dial_peer(struct bk_tunnel *t, const char *address)
{
    const struct mu_host *host = t->env->host;
    (void)snprintf(t->address, sizeof(t->address), "%s", address);
    if (host->stream_connect(host, address, TUNNEL_DIAL_MS, &peer_events, t, &t->stream,
                             &t->failure) == 0) {
        (void)host->stream_write(t->stream, t->head.data, t->head.len);
    }
}

static struct bk_tunnel *new_tunnel(struct bk_env *env)
{
    struct bk_tunnel *t = PLUG_NEW(struct bk_tunnel);
    t->env = env;
    plug_answer_init(&t->answer, TUNNEL_HEAD_MAX);
    (void)uv_pipe_init(env->host->loop(env->host), &t->pipe, 0); /* always 0 */
    t->pipe.data = t;
    plug_jobs_begin(&env->jobs);
    return t;
}

struct bk_tunnel *bk_tunnel_dial(struct bk_env *env, const json_t *peer, const char *work)
{
    struct bk_tunnel *t = new_tunnel(env);
    const char *address = plug_get_text(peer, PEER.address);
    (void)snprintf(t->other_address, sizeof(t->other_address), "%s",
                   plug_get_text(peer, PEER.otherAddress));
    mu_buf_init(&t->head, TUNNEL_HEAD_MAX);
    plug_request_begin(&t->head, "GET", BK_TUNNEL_PATH, address);
    plug_request_upgrade(&t->head, BK_TUNNEL_PROTOCOL);
    plug_request_header(&t->head, BK_TUNNEL_WORK, work);
    plug_request_header(&t->head, BK_TUNNEL_TICKET, plug_get_text(peer, PEER.ticket));
    plug_request_end(&t->head, NULL, 0);
    if (!mu_buf_ok(&t->head)) {
        (void)mu_fail(&t->failure, MU_E_INVALID, "'peer' is not valid");
    } else {
        dial_peer(t, address);
    }
    return t;
}

struct bk_tunnel *bk_tunnel_take(struct bk_env *env, struct mu_http_exchange *x)
{
    static const char head[] =
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"
        "Upgrade: " BK_TUNNEL_PROTOCOL "\r\n\r\n";
    struct bk_tunnel *t = new_tunnel(env);
    t->is_upgraded = true;
    t->stream = env->host->http_take(x, &peer_events, t);
    (void)env->host->stream_write(t->stream, head, strlen(head));
    settle_tunnel(t);
    return t;
}

void bk_tunnel_join(struct bk_tunnel *t, uv_stream_t *from)
{
    t->is_joined = uv_accept(from, (uv_stream_t *)&t->pipe) == 0;
    if (t->is_joined) {
        (void)uv_stream_set_blocking((uv_stream_t *)&t->pipe,
                                     0); /* a passed socket blocks */
    }
    settle_tunnel(t);
}

const char *bk_tunnel_failure(const struct bk_tunnel *t)
{
    return t != NULL && !t->is_upgraded && t->failure.code < 0 ? t->failure.text : NULL;
}

static void on_pipe_closed(uv_handle_t *handle)
{
    struct bk_tunnel *t = handle->data;
    mu_buf_release(&t->head);
    plug_answer_release(&t->answer);
    plug_jobs_end(&t->env->jobs);
    free(t);
}

void bk_tunnel_close(struct bk_tunnel *t)
{
    if (t == NULL) {
        return;
    }
    if (t->stream != NULL) {
        /* The program's last words may be unread. */
        int fd;
        ssize_t n = t->is_upgraded && uv_fileno((uv_handle_t *)&t->pipe, &fd) == 0
                        ? read(fd, t->piece, sizeof(t->piece))
                        : 0;
        if (n > 0) {
            (void)t->env->host->stream_write(t->stream, t->piece, (size_t)n);
        }
        t->env->host->stream_close(mu_steal(&t->stream));
    }
    t->is_joined = false;
    uv_close((uv_handle_t *)&t->pipe, on_pipe_closed);
}
