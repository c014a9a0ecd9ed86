/* The upgraded HTTP connection between the command line and a program in a task. A child
 * process acts as the master. */
#include <fnmatch.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/connection/client.h"
#include "cli/connection/upgrade.h"

/* Send the text byte by byte. A final '$' closes the connection. */
static void serve_text(int listener, const char *text)
{
    const int one = 1;
    char request[4096];
    int fd = accept(listener, NULL, NULL);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    for (ssize_t len = read(fd, request, sizeof(request)); len > 0 && *text != '$';
         text++) {
        len = *text != '\0' ? write(fd, text, 1) : pause();
    }
    _exit(0);
}

/* Accept one connection, switch its protocol, and send the request back. Never read
 * again. */
static void serve(int listener)
{
    static const char head[] = "HTTP/1.1 101 Switching Protocols\r\n\r\n";
    char answer[4096];
    size_t head_len = strlen(head);
    memcpy(answer, head, head_len);
    int fd = accept(listener, NULL, NULL);
    ssize_t len = read(fd, answer + head_len, sizeof(answer) - head_len);
    if (len > 0 && write(fd, answer, head_len + (size_t)len) > 0) {
        pause();
    }
    _exit(0);
}

struct master {
    pid_t pid;
    struct cli_client *client;
    struct cli_upgraded connection;
};

/* Start a master, and connect to it. `user` is inserted into the URL before the host.
 * `answer` may be NULL. */
static int
start_with(struct master *m, const char *user, const char *answer, struct mu_error *err)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(address);
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
    m->pid = fork();
    if (m->pid == 0) {
        /* A test that fails never reaches stop(), so the child must die with its
         * parent. */
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (answer != NULL) {
            serve_text(listener, answer);
        }
        serve(listener);
    }
    close(listener);
    char *url =
        mu_xasprintf("http://%s127.0.0.1:%u", user, (unsigned)ntohs(address.sin_port));
    assert_int_equal(cli_client_create(url, NULL, NULL, &m->client, err), 0);
    free(url);
    return cli_upgrade_open(m->client, "/x", "muster-exec", &m->connection, err);
}

static void start(struct master *m, const char *user)
{
    struct mu_error err;
    assert_int_equal(start_with(m, user, NULL, &err), 0);
}

static void stop(struct master *m)
{
    cli_upgrade_close(&m->connection);
    cli_client_destroy(m->client);
    kill(m->pid, SIGKILL);
    assert_int_equal(waitpid(m->pid, NULL, 0), m->pid);
}

/* Wait until the whole request has come back. */
static const char *read_request(struct cli_upgraded *u)
{
    while (strstr(mu_buf_str(&u->in), "\r\n\r\n") == NULL) {
        struct pollfd p = {.fd = u->fd, .events = POLLIN};
        assert_int_equal(poll(&p, 1, -1), 1);
        assert_int_equal(cli_upgrade_move(u), 0);
        assert_false(u->is_over);
    }
    return mu_buf_str(&u->in);
}

static void a_program_may_leave_its_input_unread_for_any_time(void **state)
{
    (void)state;
    struct master m;
    start(&m, "");
    struct cli_upgraded *u = &m.connection;
    /* TCP_USER_TIMEOUT must be off. Otherwise, the kernel would end the connection when
     * the program reads nothing for that long. For example, a database reads nothing
     * while it works on a statement. */
    unsigned limit_ms = 1;
    socklen_t len = sizeof(limit_ms);
    assert_int_equal(getsockopt(u->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, &len),
                     0);
    assert_int_equal(limit_ms, 0);
    while (u->out.len < 100000) { /* until the socket is full */
        static const char piece[100000];
        assert_int_equal(mu_buf_append(&u->out, piece, sizeof(piece)), 0);
        assert_int_equal(cli_upgrade_move(u), 0);
    }
    assert_memory_equal(read_request(u), "GET /x HTTP/1.1\r\n", 17);
    stop(&m);
}

static void credentials_in_the_url_are_sent_as_basic_authorization(void **state)
{
    (void)state;
    static const struct {
        const char *user, *header;
    } cases[] = {
        {"ann:secret@", "\r\nAuthorization: Basic YW5uOnNlY3JldA==\r\n"},
        /* "ann:s@:e" */
        {"ann:s%40:e@", "\r\nAuthorization: Basic YW5uOnNAOmU=\r\n"},
        {"ann12@", "\r\nAuthorization: Basic YW5uMTI6\r\n"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct master m;
        start(&m, cases[i].user);
        assert_non_null(strstr(read_request(&m.connection), cases[i].header));
        stop(&m);
    }
    struct master m;
    start(&m, "");
    assert_null(strstr(read_request(&m.connection), "Authorization"));
    stop(&m);
}

static void each_answer_gives_its_status_and_reason(void **state)
{
    (void)state;
    static const struct {
        const char *answer;
        int status;
        const char *reason;
    } cases[] = {
        {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 101 Go\r\n\r\n", 101, ""},
        {"HTTP/1.1 403 No\r\ncontent-length: 17\r\n\r\n{\"message\":\"why\"}", 403,
         "why"},
        {"HTTP/1.0 403 No\r\nContent-Length: 3\r\n\r\nwhy, and more", 403, "why"},
        {"HTTP/1.1 502 No\r\nContent-Length: 6\r\n\r\n<html>", 502,
         "The proxy or web server at 127.0.0.1:* returned status 502. It cannot reach a "
         "master."},
        {"HTTP/1.1 503 No\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n", 503,
         "The proxy or web server at 127.0.0.1:* returned status 503. It cannot reach a "
         "master."},
        {"HTTP/1.1 500 No\r\nContent-Length: 9999999999\r\n\r\ncut$", 500, "cut"},
        {"HTTP/1.1 101 Go\r\n$", 0, "the master has closed the connection"},
        {"SSH-2.0-OpenSSH\r\n\r\n$", 0, "the master has closed the connection"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct master m;
        struct mu_error err = {0};
        int rc = start_with(&m, "", cases[i].answer, &err);
        assert_int_equal(rc == 0, cases[i].status == 101);
        assert_int_equal(m.connection.status, cases[i].status);
        if (fnmatch(cases[i].reason, err.text, 0) != 0) {
            fail_msg("got '%s', expected '%s'", err.text, cases[i].reason);
        }
        stop(&m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_program_may_leave_its_input_unread_for_any_time),
        cmocka_unit_test(credentials_in_the_url_are_sent_as_basic_authorization),
        cmocka_unit_test(each_answer_gives_its_status_and_reason),
    };
    return cmocka_run_group_tests_name("cli_upgrade", tests, NULL, NULL);
}
