#include "session_kit.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/zk_servers.h"
#include "zk/session_data.h"

#define WAIT_MS 60000u

static void heard_ready(void *arg, bool fresh)
{
    struct subject *s = arg;
    assert_true(zks_is_ready(s->session));
    assert_true(zks_id(s->session) != 0);
    s->fresh += fresh;
    s->resumed += !fresh;
    s->id = zks_id(s->session);
    s->is_ready = s->has_moved = true;
    s->is_suspended = false;
}

static void heard_suspended(void *arg)
{
    struct subject *s = arg;
    assert_true(s->is_ready); /* only after `ready`, and only once */
    s->is_ready = false;
    s->is_suspended = s->has_moved = true;
    s->suspended++;
}

static void heard_expired(void *arg, const char *why)
{
    struct subject *s = arg;
    assert_true(s->fresh > s->expired); /* one for each new session */
    s->expired++;
    s->is_ready = false;
    s->is_suspended = false;
    s->was_expired = s->has_moved = true;
    snprintf(s->why, sizeof(s->why), "%s", why);
}

static void heard_changed(void *arg, int type, const char *path)
{
    struct subject *s = arg;
    (void)type;
    s->changed++;
    s->was_changed = true;
    snprintf(s->changed_path, sizeof(s->changed_path), "%s", path);
}

static const struct zks_events events = {heard_ready, heard_suspended, heard_expired,
                                         heard_changed};

void run_until(struct subject *s, const bool *flag)
{
    if (!test_host_run_until(s->th, flag, WAIT_MS)) {
        fail_msg("the expected event did not arrive in time; the session is in state %d",
                 s->session->state);
    }
}

void open_looking(struct subject *s, const char *url, uint64_t timeout_ms)
{
    struct mu_error err;
    if (zks_url_parse(url, &s->url, &err) < 0) {
        fail_msg("%s", err.text);
    }
    s->session = zks_open(s->host, &s->url, timeout_ms, &events, s);
}

void open_session(struct subject *s, const char *url, uint64_t timeout_ms)
{
    open_looking(s, url, timeout_ms);
    zks_make_path(s->session);
}

void open_ready(struct subject *s, const char *path, uint64_t timeout_ms)
{
    mu_auto_free char *url = zk_servers_url(path);
    open_session(s, url, timeout_ms);
    run_until(s, &s->is_ready);
}

void set_flag(void *arg)
{
    *(bool *)arg = true;
}

void close_session(struct subject *s)
{
    zks_close(s->session, set_flag, &s->is_closed);
    assert_false(s->is_closed);
    if (!test_host_run_until(s->th, &s->is_closed, WAIT_MS)) {
        fail_msg("the session did not close in time");
    }
    zks_url_release(&s->url);
    s->session = NULL;
}

struct subject *subject_create(void)
{
    struct subject *s = MU_NEW(struct subject);
    s->th = test_host_open();
    s->host = s->th->host;
    return s;
}

void subject_destroy(struct subject *s)
{
    test_host_close(s->th);
    free(s);
}

void on_answer(void *arg, const struct zks_answer *a)
{
    struct asked *q = arg;
    assert_false(q->answered);
    q->answered = true;
    q->rc = a->rc;
    q->len = a->len;
    q->stat = a->stat;
    const char *text = a->path != NULL ? a->path : a->data;
    snprintf(q->text, sizeof(q->text), "%s", text);
    q->child_count = a->child_count;
    for (size_t i = 0; i < a->child_count && i < 4; i++) {
        snprintf(q->children[i], sizeof(q->children[i]), "%s", a->children[i]);
    }
}

int finish(struct subject *s, struct asked *q)
{
    assert_false(q->answered); /* never inside the call */
    run_until(s, &q->answered);
    return q->rc;
}

struct asked create(struct subject *s, const char *path, const char *data, int flags)
{
    struct asked q = {0};
    zks_create(s->session, path, data, strlen(data), flags, on_answer, &q);
    (void)finish(s, &q);
    return q;
}

struct asked get(struct subject *s, const char *path)
{
    struct asked q = {0};
    zks_get(s->session, path, false, on_answer, &q);
    (void)finish(s, &q);
    return q;
}

struct zkp_session session_of(const struct subject *s)
{
    const struct zkl_session *own = zkl_session(s->session->link);
    struct zkp_session session = {.id = own->client.client_id,
                                  .timeout_ms = own->timeout_ms};
    memcpy(session.password, own->client.passwd, sizeof(session.password));
    return session;
}

bool end_from_outside(const struct zkp_session *session)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(2181)};
    assert_int_equal(inet_pton(AF_INET, "127.0.0.1", &address.sin_addr), 1);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    struct mu_buf out;
    mu_buf_init(&out, 1024);
    zkp_put_hello(&out, session, 0);
    assert_int_equal(write(fd, out.data, out.len), out.len);
    char in[64];
    ssize_t len = recv(fd, in, 41, MSG_WAITALL); /* the length and the welcome */
    struct zkp_session welcome = {0};
    bool is_welcome = len == 41 && zkp_get_welcome(in + 4, 37, &welcome);
    if (welcome.timeout_ms > 0) {
        mu_buf_clear(&out);
        zkp_begin(&out, 1, ZKP_CLOSE);
        zkp_end(&out);
        /* Our client may have taken the session back already. */
        (void)send(fd, out.data, out.len, MSG_NOSIGNAL);
        while (recv(fd, in, sizeof(in), 0) > 0) {
            continue; /* until the server has ended the session */
        }
    }
    mu_buf_release(&out);
    close(fd);
    return !is_welcome || welcome.timeout_ms > 0;
}
