/* Measures how late an agent makes its health checks when it has thousands of them.
 *
 *     bench_checks TASKS CHECKS INTERVAL_S ROUNDS
 *
 * In this form, the program is a simple master for the agent (lone_master.h), and also
 * the HTTP server that the checks connect to. It prints "port N", where the agent must
 * connect, and runs TASKS tasks with CHECKS checks each. It prints "begin" when the agent
 * has spread the checks over the interval. After ROUNDS intervals it prints "late MEDIAN
 * P99 MAX" in ms, "attempts SEEN EXPECTED" and "server N", the port of the HTTP server.
 * It answers requests until it is killed.
 *
 * The attempts of a check are due at fixed intervals. The due time of the first attempt
 * is not known, so report() assumes the latest time for which no attempt is early.
 *
 *     bench_checks bare PORT PER_SECOND SECONDS
 *
 * In this form, the program sends the same number of requests to that server from a
 * simple loop, without an agent. It prints the processor time that it has used, in ms,
 * for comparison with the agent's processor time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "lone_master.h"

#define ROUNDS_MAX 64u
#define SETTLE_MS 6000u /* after the first interval, before the measurement begins */

static const char answer[] =
    "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok";

/* The attempts of one check. */
struct seen {
    uint64_t at[ROUNDS_MAX]; /* in ns */
    unsigned count;
};

struct bench {
    struct lone_master master;
    uv_tcp_t server;
    uint16_t server_port;
    unsigned tasks, checks, rounds, running;
    uint64_t interval_ms;
    struct seen *seen; /* one for each check */
    bool is_counting, is_over;
};

/* ---- the server ---- */

struct connection {
    uv_tcp_t tcp;
    uv_write_t write;
    struct bench *bench;
    char request[1024];
    size_t len;
};

static void on_closed(uv_handle_t *h)
{
    free(h->data);
}

static void on_written(uv_write_t *req, int status)
{
    (void)status;
    uv_close((uv_handle_t *)req->handle, on_closed);
}

/* Note the time of a request. Its path is the number of the check. */
static void note(struct bench *b, const char *request)
{
    unsigned check = 0;
    if (b->is_counting && sscanf(request, "GET /%u ", &check) == 1 &&
        check < b->tasks * b->checks && b->seen[check].count < ROUNDS_MAX) {
        struct seen *s = &b->seen[check];
        s->at[s->count++] = uv_hrtime();
    }
}

static void on_alloc(uv_handle_t *h, size_t want, uv_buf_t *out)
{
    struct connection *c = h->data;
    (void)want;
    *out = uv_buf_init(c->request + c->len, (unsigned)(sizeof(c->request) - 1 - c->len));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct connection *c = stream->data;
    (void)buf;
    if (n < 0) {
        uv_close((uv_handle_t *)stream, on_closed);
        return;
    }
    c->len += (size_t)n;
    if (strstr(c->request, "\r\n\r\n") != NULL) {
        note(c->bench, c->request);
        uv_read_stop(stream);
        uv_buf_t out = uv_buf_init((char *)(uintptr_t)answer, sizeof(answer) - 1);
        (void)uv_write(&c->write, stream, &out, 1, on_written);
    }
}

static void on_connection(uv_stream_t *server, int status)
{
    if (status < 0) {
        lone_master_fail("accept: %s", uv_strerror(status));
    }
    struct connection *c = MU_NEW(struct connection);
    c->bench = server->data;
    c->tcp.data = c;
    (void)uv_tcp_init(server->loop, &c->tcp);
    if (uv_accept(server, (uv_stream_t *)&c->tcp) < 0 ||
        uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read) < 0) {
        uv_close((uv_handle_t *)&c->tcp, on_closed);
    }
}

static void serve(struct bench *b)
{
    struct sockaddr_in at;
    int len = sizeof(at);
    (void)uv_ip4_addr("127.0.0.1", 0, &at);
    (void)uv_tcp_init(&b->master.loop, &b->server);
    b->server.data = b;
    if (uv_tcp_bind(&b->server, (const struct sockaddr *)&at, 0) < 0 ||
        uv_listen((uv_stream_t *)&b->server, 4096, on_connection) < 0 ||
        uv_tcp_getsockname(&b->server, (struct sockaddr *)&at, &len) < 0) {
        lone_master_fail("the HTTP server cannot listen on a port");
    }
    b->server_port = ntohs(at.sin_port);
}

/* ---- the tasks ---- */

static void on_status(void *arg, const struct mu_task_status *s)
{
    struct bench *b = arg;
    if (s->has_healthy && !s->healthy) {
        lone_master_fail("a task is unhealthy: %s", s->message);
    }
    b->running += s->state == MU_TASK_RUNNING && s->reason[0] == '\0';
}

static void run_tasks(struct bench *b)
{
    for (unsigned i = 0; i < b->tasks; i++) {
        struct mu_task_info *t = lone_master_task(i);
        for (unsigned k = 0; k < b->checks; k++) {
            struct mu_check *m = mu_checks_add(&t->checks);
            m->purpose = MU_CHECK_HEALTH;
            m->protocol = MU_CHECK_HTTP;
            m->has_port = true;
            m->port = b->server_port;
            m->path = mu_xasprintf("/%u", i * b->checks + k);
            m->interval_ms = b->interval_ms;
            m->timeout_ms = 20000;
        }
        lone_master_run(&b->master, t);
    }
    while (b->running < b->tasks) {
        (void)uv_run(&b->master.loop, UV_RUN_ONCE);
    }
}

/* ---- the figures ---- */

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static void report(const struct bench *b)
{
    size_t checks = (size_t)b->tasks * b->checks, n = 0;
    double *late = mu_xcalloc(checks * ROUNDS_MAX, sizeof(*late));
    uint64_t interval_ns = b->interval_ms * 1000000;
    for (size_t i = 0; i < checks; i++) {
        const struct seen *s = &b->seen[i];
        uint64_t place = UINT64_MAX; /* when the first attempt was due */
        for (unsigned k = 0; k < s->count; k++) {
            uint64_t then = s->at[k] - k * interval_ns;
            place = then < place ? then : place;
        }
        for (unsigned k = 0; k < s->count; k++) {
            late[n++] = (double)(s->at[k] - k * interval_ns - place) / 1e6;
        }
    }
    if (n == 0) {
        lone_master_fail("the HTTP server got no request from a health check");
    }
    qsort(late, n, sizeof(*late), by_value);
    printf("late %.1f %.1f %.1f\n", late[n / 2], late[n * 99 / 100], late[n - 1]);
    printf("attempts %zu %zu\n", n, checks * b->rounds);
    free(late);
}

static void on_time(uv_timer_t *timer)
{
    *(bool *)timer->data = true;
    uv_stop(timer->loop); /* or this turn may still wait for an event */
}

static void wait_for(struct bench *b, uint64_t ms)
{
    bool is_over = false;
    uv_timer_t timer;
    (void)uv_timer_init(&b->master.loop, &timer);
    timer.data = &is_over;
    uv_update_time(&b->master.loop);
    (void)uv_timer_start(&timer, on_time, ms, 0);
    while (!is_over) {
        (void)uv_run(&b->master.loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&timer, NULL);
    /* The timer lives on this stack, so libuv must finish closing it before we return. */
    (void)uv_run(&b->master.loop, UV_RUN_NOWAIT);
}

/* ---- the same requests without an agent ---- */

struct bare {
    uv_loop_t loop;
    uv_timer_t timer;
    struct sockaddr_in to;
    uint64_t begin_ns;
    unsigned per_second, left, started, answered;
};

struct request {
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    struct bare *bare;
    char buffer[1024];
};

static void on_bare_alloc(uv_handle_t *h, size_t want, uv_buf_t *out)
{
    struct request *r = h->data;
    (void)want;
    *out = uv_buf_init(r->buffer, sizeof(r->buffer));
}

static void on_bare_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct request *r = stream->data;
    (void)buf;
    if (n < 0) {
        r->bare->answered++;
        uv_close((uv_handle_t *)stream, on_closed);
    }
}

static void on_bare_connected(uv_connect_t *connect, int status)
{
    struct request *r = connect->data;
    static const char text[] =
        "GET /0 HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n";
    uv_buf_t out = uv_buf_init((char *)(uintptr_t)text, sizeof(text) - 1);
    if (status < 0 || uv_write(&r->write, connect->handle, &out, 1, NULL) < 0 ||
        uv_read_start(connect->handle, on_bare_alloc, on_bare_read) < 0) {
        lone_master_fail("the server does not answer");
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct bare *b = timer->data;
    uint64_t due = (uv_hrtime() - b->begin_ns) * b->per_second / 1000000000;
    for (; b->left > 0 && b->started < due; b->started++, b->left--) {
        struct request *r = MU_NEW(struct request);
        r->bare = b;
        r->tcp.data = r->connect.data = r;
        (void)uv_tcp_init(&b->loop, &r->tcp);
        if (uv_tcp_connect(&r->connect, &r->tcp, (const struct sockaddr *)&b->to,
                           on_bare_connected) < 0) {
            lone_master_fail("the bare loop cannot connect to the HTTP server");
        }
    }
    if (b->left == 0) {
        (void)uv_timer_stop(timer);
    }
}

static void run_bare(unsigned port, unsigned per_second, unsigned seconds)
{
    static struct bare b;
    b.per_second = per_second;
    b.left = per_second * seconds;
    (void)uv_loop_init(&b.loop);
    (void)uv_ip4_addr("127.0.0.1", (int)port, &b.to);
    (void)uv_timer_init(&b.loop, &b.timer);
    b.timer.data = &b;
    b.begin_ns = uv_hrtime();
    (void)uv_timer_start(&b.timer, on_tick, 1, 1);
    (void)uv_run(&b.loop, UV_RUN_DEFAULT);
    struct rusage used;
    (void)getrusage(RUSAGE_SELF, &used);
    printf("%ld\n", (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000 +
                        (used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1000);
}

/* ---- main ---- */

static unsigned number(const char *text)
{
    uint64_t v = 0;
    if (mu_parse_u64(text, &v, NULL) < 0 || v == 0 || v > 100000) {
        lone_master_fail("'%s' is not a number from 1 to 100000", text);
    }
    return (unsigned)v;
}

int main(int argc, char **argv)
{
    static struct bench b;
    if (argc == 5 && strcmp(argv[1], "bare") == 0) {
        run_bare(number(argv[2]), number(argv[3]), number(argv[4]));
        return 0;
    }
    if (argc != 5 || number(argv[4]) >= ROUNDS_MAX) {
        lone_master_fail("usage: bench_checks TASKS CHECKS INTERVAL_S ROUNDS");
    }
    b.tasks = number(argv[1]);
    b.checks = number(argv[2]);
    b.interval_ms = number(argv[3]) * 1000;
    b.rounds = number(argv[4]);
    b.seen = mu_xcalloc((size_t)b.tasks * b.checks, sizeof(*b.seen));
    lone_master_open(&b.master, on_status, &b);
    serve(&b);
    printf("port %u\n", b.master.port);
    fflush(stdout);
    while (b.master.link == 0) {
        (void)uv_run(&b.master.loop, UV_RUN_ONCE);
    }
    run_tasks(&b);
    wait_for(&b, b.interval_ms + SETTLE_MS);
    printf("begin\n");
    fflush(stdout);
    b.is_counting = true;
    wait_for(&b, b.interval_ms * b.rounds);
    b.is_counting = false;
    report(&b);
    printf("server %u\n", b.server_port);
    fflush(stdout);
    (void)uv_run(&b.master.loop, UV_RUN_DEFAULT); /* until it is killed */
    return 0;
}
