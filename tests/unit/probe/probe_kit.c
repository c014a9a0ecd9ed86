/* See probe_kit.h. */
#include "probe_kit.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/list.h"

#define WAIT_MS TEST_LIMIT_MS

/* ---- the prober ---- */

static const char *keep(char *out, size_t size, const char *text)
{
    (void)snprintf(out, size, "%s", text == NULL ? "" : text);
    return text == NULL ? NULL : out;
}

static void
on_done(void *arg, const struct mu_probe *what, const struct mu_probe_outcome *o)
{
    struct kit *k = arg;
    k->outcome = *o;
    k->outcome.text = keep(k->text, sizeof(k->text), o->text);
    k->outcome.content_type =
        keep(k->content_type, sizeof(k->content_type), o->content_type);
    k->outcome.body = keep(k->body, sizeof(k->body), o->body);
    k->done++;
    k->last_token = what->token;
    k->is_done = k->done >= k->wanted;
}

void kit_open(struct kit *k)
{
    *k = (struct kit){.th = test_host_open()};
    const struct prober_config cfg = {k->th->host, on_done, k};
    k->prober = prober_create(&cfg);
}

void kit_set_flag(void *arg)
{
    *(bool *)arg = true;
}

void kit_close(struct kit *k)
{
    bool is_stopped = false;
    unsigned done = k->done;
    prober_stop(k->prober, kit_set_flag, &is_stopped);
    assert_false(is_stopped); /* no callback inside the call */
    assert_true(test_host_run_until(k->th, &is_stopped, WAIT_MS));
    assert_int_equal(k->done, done);
    prober_destroy(k->prober);
    test_host_close(k->th);
}

struct mu_probe kit_probe(uint32_t protocol, uint16_t port, const char *target)
{
    static uint64_t token;
    return (struct mu_probe){.token = ++token,
                             .container_id = {"c"},
                             .protocol = protocol,
                             .address = "127.0.0.1",
                             .port = port,
                             .target = mu_xstrdup(target),
                             .timeout_ms = 10000};
}

void kit_start(struct kit *k, struct mu_probe p, const struct probe_runner *by)
{
    unsigned done = k->done;
    prober_start(k->prober, &p, by);
    assert_int_equal(k->done, done); /* no callback inside the call */
    assert_null(p.target);           /* the prober owns the target */
}

void kit_expect(struct kit *k, unsigned n)
{
    k->wanted = k->done + n;
    k->is_done = false;
    if (!test_host_run_until(k->th, &k->is_done, WAIT_MS)) {
        fail_msg("%u outcomes are missing", k->wanted - k->done);
    }
}

const struct mu_probe_outcome *kit_ask(struct kit *k, struct mu_probe p)
{
    uint64_t token = p.token;
    kit_start(k, p, NULL);
    kit_expect(k, 1);
    assert_int_equal(k->last_token, token);
    return &k->outcome;
}

/* ---- servers ---- */

struct kit_listener {
    uv_tcp_t tcp;
    struct kit_server *server;
    struct mu_list connections;
};

struct connection {
    struct mu_list link;
    uv_tcp_t tcp;
    uv_write_t write;
    struct kit_listener *listener;
    size_t request_len;
    bool is_answered;
    char buffer[4096];
};

static void free_handle(uv_handle_t *h)
{
    free(h->data);
}

static void hang_up(struct connection *c)
{
    if (!uv_is_closing((uv_handle_t *)&c->tcp)) {
        mu_list_remove(&c->link);
        uv_close((uv_handle_t *)&c->tcp, free_handle);
    }
}

static void answer(struct connection *c);

static void on_written(uv_write_t *req, int status)
{
    struct connection *c = req->data;
    const struct kit_server *s = c->listener->server;
    if (status < 0 || (!s->stays_open && !s->repeats)) {
        hang_up(c);
    } else if (s->repeats) {
        answer(c);
    }
}

static void answer(struct connection *c)
{
    const struct kit_server *s = c->listener->server;
    c->is_answered = true;
    if (s->answer == NULL) {
        return;
    }
    size_t len = s->len != 0 ? s->len : strlen(s->answer);
    uv_buf_t buf = uv_buf_init((char *)(uintptr_t)s->answer, (unsigned)len);
    c->write.data = c;
    (void)uv_write(&c->write, (uv_stream_t *)&c->tcp, &buf, 1, on_written);
}

static void on_alloc(uv_handle_t *h, size_t want, uv_buf_t *out)
{
    struct connection *c = h->data;
    (void)want;
    *out = uv_buf_init(c->buffer, sizeof(c->buffer));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct connection *c = stream->data;
    struct kit_server *s = c->listener->server;
    if (n < 0) {
        hang_up(c);
        return;
    }
    if (c->request_len + (size_t)n < sizeof(s->request)) {
        memcpy(s->request + c->request_len, buf->base, (size_t)n);
        c->request_len += (size_t)n;
        s->request[c->request_len] = '\0';
    }
    if (!c->is_answered && strstr(s->request, "\r\n\r\n") != NULL) {
        answer(c);
    }
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct kit_listener *l = stream->data;
    assert_int_equal(status, 0);
    struct connection *c = MU_NEW(struct connection);
    assert_int_equal(uv_tcp_init(stream->loop, &c->tcp), 0);
    c->tcp.data = c;
    c->listener = l;
    assert_int_equal(uv_accept(stream, (uv_stream_t *)&c->tcp), 0);
    mu_list_append(&l->connections, &c->link);
    l->server->connections++;
    (void)uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
}

void kit_serve_on(struct kit *k, struct kit_server *s, int fd)
{
    struct kit_listener *l = MU_NEW(struct kit_listener);
    l->server = s;
    mu_list_init(&l->connections);
    s->listener = l;
    s->request[0] = '\0';
    assert_int_equal(uv_tcp_init(k->th->loop, &l->tcp), 0);
    l->tcp.data = l;
    if (fd >= 0) {
        assert_int_equal(uv_tcp_open(&l->tcp, fd), 0);
    } else {
        struct sockaddr_in any;
        assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &any), 0);
        assert_int_equal(uv_tcp_bind(&l->tcp, (const struct sockaddr *)&any, 0), 0);
    }
    assert_int_equal(uv_listen((uv_stream_t *)&l->tcp, 1024, on_connection), 0);
    struct sockaddr_in at;
    int len = sizeof(at);
    assert_int_equal(uv_tcp_getsockname(&l->tcp, (struct sockaddr *)&at, &len), 0);
    s->port = ntohs(at.sin_port);
}

void kit_serve(struct kit *k, struct kit_server *s)
{
    kit_serve_on(k, s, -1);
}

void kit_unserve(struct kit *k, struct kit_server *s)
{
    struct kit_listener *l = s->listener;
    while (!mu_list_empty(&l->connections)) {
        hang_up(mu_list_entry(mu_list_first(&l->connections), struct connection, link));
    }
    uv_close((uv_handle_t *)&l->tcp, free_handle);
    test_host_turn(k->th, 2);
}
