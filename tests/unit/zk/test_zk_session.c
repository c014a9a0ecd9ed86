/* The session layer with a real server: how a session behaves after each kind of fault,
 * and that the layer answers each request exactly once. Run under `with-zookeeper 1`. */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "lib/zk_servers.h"
#include "look_ups.h"
#include "session_kit.h"
#include "zk/session.h"
#include "zk/session_data.h"

#define SHORT_MS 1000u /* the shortest time-out that the test's servers grant */
#define LONG_MS 10000u
/* The longest time-out that the test's servers grant. A server can restart within this
 * time, even on a busy machine. */
#define RESTART_MS 40000u

/* ---- without faults ---- */

static void a_session_creates_its_path_and_serves_all_kinds_of_requests(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session/deep/er", LONG_MS);
    assert_int_equal(zks_timeout_ms(s->session), LONG_MS);
    struct asked q =
        create(s, "/session/deep/er/n-", "one", ZOO_EPHEMERAL | ZOO_SEQUENCE);
    assert_int_equal(q.rc, ZOK);
    assert_string_equal(q.text, "/session/deep/er/n-0000000000");
    q = get(s, "/session/deep/er/n-0000000000");
    assert_string_equal(q.text, "one");
    assert_int_equal(q.len, 3);
    assert_true(q.stat.ephemeral_owner == s->id);
    assert_true(q.stat.czxid > 0);

    q = (struct asked){0};
    zks_children(s->session, "/session/deep/er", true, on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    assert_int_equal(q.child_count, 1);
    assert_string_equal(q.children[0], "n-0000000000");

    const struct zks_op ops[] = {
        {.kind = ZKS_OP_CREATE, .path = "/session/deep/er/a", .data = "1", .len = 1},
        {.kind = ZKS_OP_SET, .path = "/session/deep/er/a", .data = "22", .len = 2},
        {.kind = ZKS_OP_CHECK, .path = "/session/deep/er/n-0000000000", .version = -1},
    };
    q = (struct asked){0};
    zks_multi(s->session, ops, 3, on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    run_until(s, &s->was_changed);
    assert_string_equal(s->changed_path, "/session/deep/er");
    assert_string_equal(get(s, "/session/deep/er/a").text, "22");

    const struct zks_op bad[] = {
        {.kind = ZKS_OP_DELETE, .path = "/session/deep/er/a", .version = -1},
        {.kind = ZKS_OP_CHECK, .path = "/session/deep/er/none", .version = -1},
    };
    q = (struct asked){0};
    zks_multi(s->session, bad, 2, on_answer, &q);
    assert_int_equal(finish(s, &q), ZNONODE);
    assert_int_equal(get(s, "/session/deep/er/a").rc, ZOK); /* all operations or none */

    q = (struct asked){0};
    zks_sync(s->session, "/session/deep/er", on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    q = (struct asked){0};
    zks_exists(s->session, "/session/deep/er/none", false, on_answer, &q);
    assert_int_equal(finish(s, &q), ZNONODE);
    q = (struct asked){0};
    zks_delete(s->session, "/session/deep/er/a", -1, on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    close_session(s);
    assert_int_equal(s->fresh, 1);
    assert_int_equal(s->expired, 0);
    subject_destroy(s);
}

/* The library would free foreign memory when it refuses the second operation. */
static void an_invalid_path_is_refused_in_its_turn(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    const char *const paths[] = {"", "a", "/a/", "//a", "/a/./b", "/a/..", "/a\nb"};
    for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
        const struct zks_op ops[] = {
            {.kind = ZKS_OP_CHECK, .path = paths[i], .version = -1},
            {.kind = ZKS_OP_DELETE, .path = "/session", .version = -1},
        };
        struct asked before = {0}, q = {0};
        zks_get(s->session, "/", false, on_answer, &before);
        zks_multi(s->session, ops, 2, on_answer, &q);
        assert_int_equal(finish(s, &q), ZBADARGUMENTS);
        assert_true(before.answered && before.rc == ZOK);
    }
    assert_int_equal(create(s, "/session/...", "", ZOO_EPHEMERAL).rc, ZOK);
    assert_int_equal(create(s, "/session/", "", ZOO_EPHEMERAL | ZOO_SEQUENCE).rc, ZOK);
    assert_int_equal(s->suspended, 0);
    close_session(s);
    subject_destroy(s);
}

/* Return how many descriptors a program would inherit, besides the standard ones. */
static int count_inheritable(void)
{
    int count = 0;
    for (int fd = 3; fd < 1024; fd++) {
        count += fcntl(fd, F_GETFD) == 0;
    }
    return count;
}

static void a_child_process_inherits_no_descriptor_of_the_library(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    int status = -1;
    pid_t child = fork();
    if (child == 0) {
        _exit(count_inheritable());
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    close_session(s);
    subject_destroy(s);
}

static void the_threads_of_the_library_take_no_signals_except_a_crash(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    glob_t threads;
    size_t found = 0;
    assert_int_equal(glob("/proc/self/task/*/status", 0, NULL, &threads), 0);
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        char text[4096] = "";
        int fd = open(threads.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        if (read(fd, text, sizeof(text) - 1) > 0 && strstr(text, "Name:\tzk-") != NULL) {
            uint64_t blocked = strtoull(strstr(text, "SigBlk:") + 7, NULL, 16);
            assert_true(blocked >> (SIGTERM - 1) & blocked >> (SIGPIPE - 1) & 1);
            assert_false(blocked >> (SIGSEGV - 1) & 1);
            found++;
        }
        close(fd);
    }
    globfree(&threads);
    assert_true(found >= 2);
    close_session(s);
    subject_destroy(s);
}

/* ---- faults ---- */

static void a_session_survives_a_server_restart_within_its_timeout(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", RESTART_MS);
    int64_t id = s->id;
    assert_int_equal(create(s, "/session/stays", "", ZOO_EPHEMERAL).rc, ZOK);
    struct asked q = {0};
    zks_children(s->session, "/session", true, on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    zk_servers_do(s->th, "kill", 1);
    run_until(s, &s->is_suspended);
    zk_servers_do(s->th, "start", 1);
    run_until(s, &s->is_ready);
    assert_true(s->id == id);
    assert_int_equal(s->resumed, 1);
    assert_int_equal(s->expired, 0);
    assert_true(get(s, "/session/stays").stat.ephemeral_owner == id);
    s->was_changed = false; /* the watch is still set */
    assert_int_equal(create(s, "/session/new", "", ZOO_EPHEMERAL).rc, ZOK);
    run_until(s, &s->was_changed);
    close_session(s);
    subject_destroy(s);
}

/* Finds the session's timer among all timers, by its delay. */
static const struct mu_host *real_host;
static struct {
    struct mu_timer *timer; /* NULL: it does not run */
    size_t starts;
} session_timer;

static struct mu_timer *
start_and_note(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    struct mu_timer *timer = real_host->timer_start(h, delay_ms, cb, arg);
    if (delay_ms == RESTART_MS) {
        assert_null(session_timer.timer);
        session_timer.timer = timer;
        session_timer.starts++;
    }
    return timer;
}

static void cancel_and_note(const struct mu_host *h, struct mu_timer *timer)
{
    if (timer != NULL && timer == session_timer.timer) {
        session_timer.timer = NULL;
    }
    real_host->timer_cancel(h, timer);
}

static void each_disconnect_starts_the_session_timer_again(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    real_host = s->th->host;
    struct mu_host noting = *real_host;
    noting.timer_start = start_and_note;
    noting.timer_cancel = cancel_and_note;
    s->host = &noting;
    session_timer.timer = NULL;
    open_ready(s, "/session", RESTART_MS);
    for (size_t i = 1; i <= 2; i++) {
        session_timer.starts = 0;
        assert_null(session_timer.timer);
        zk_servers_do(s->th, "kill", 1);
        run_until(s, &s->is_suspended);
        assert_non_null(session_timer.timer);
        assert_int_equal(session_timer.starts, 1);
        zk_servers_do(s->th, "start", 1);
        run_until(s, &s->is_ready);
        assert_int_equal(s->resumed, i);
        assert_null(session_timer.timer); /* the timer has been cancelled */
    }
    close_session(s);
    subject_destroy(s);
}

static void unknown_outcomes_are_distinguished_from_refusals(void **state)
{
    (void)state;
    const int unknown[] = {ZCONNECTIONLOSS, ZOPERATIONTIMEOUT, ZSESSIONEXPIRED,
                           ZSESSIONMOVED,   ZINVALIDSTATE,     ZCLOSING};
    for (size_t i = 0; i < sizeof(unknown) / sizeof(*unknown); i++) {
        assert_true(zks_is_unknown(unknown[i]));
    }
    const int known[] = {ZOK,     ZNONODE,       ZNODEEXISTS, ZBADVERSION,   ZAUTHFAILED,
                         ZNOAUTH, ZBADARGUMENTS, ZINVALIDACL, ZUNIMPLEMENTED};
    for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++) {
        assert_false(zks_is_unknown(known[i]));
    }
}

static void open_requests_of_a_lost_connection_fail_with_an_unknown_outcome(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    zk_server_freeze(1);
    struct asked q[3] = {{0}};
    zks_create(s->session, "/session/maybe", "", 0, ZOO_EPHEMERAL, on_answer, &q[0]);
    zks_get(s->session, "/session", false, on_answer, &q[1]);
    zks_multi(s->session,
              &(struct zks_op){.kind = ZKS_OP_CHECK, .path = "/session", .version = -1},
              1, on_answer, &q[2]);
    test_host_turn(s->th, 5);
    assert_false(q[0].answered);
    zk_servers_do(s->th, "kill", 1);
    for (size_t i = 0; i < 3; i++) {
        run_until(s, &q[i].answered);
        assert_true(zks_is_unknown(q[i].rc));
    }
    run_until(s, &s->is_suspended);
    zk_servers_do(s->th, "start", 1);
    run_until(s, &s->is_ready);
    close_session(s);
    subject_destroy(s);
}

static void
the_client_ends_a_session_that_is_disconnected_for_its_whole_timeout(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", SHORT_MS);
    assert_int_equal(zks_timeout_ms(s->session), SHORT_MS);
    int64_t id = s->id;
    struct asked q = {0};
    zk_server_freeze(1);
    zks_get(s->session, "/session", false, on_answer, &q);
    run_until(s, &s->was_expired);
    assert_non_null(strstr(s->why, "out of touch"));
    assert_true(q.answered && zks_is_unknown(q.rc)); /* answered before `expired` */
    assert_true(zks_id(s->session) == 0);
    struct asked late = {0};
    zks_get(s->session, "/session", false, on_answer, &late);
    assert_int_equal(finish(s, &late), ZINVALIDSTATE);
    zk_server_resume(1);
    run_until(s, &s->is_ready);
    assert_int_equal(s->fresh, 2);
    assert_true(s->id != id);
    close_session(s);
    subject_destroy(s);
}

static void end_for_sure(struct subject *s)
{
    const struct zkp_session session = session_of(s);
    for (int tries = 0; tries < 50 && !s->was_expired; tries++) {
        s->has_moved = false;
        (void)end_from_outside(&session);
        /* `suspended` and the next event may arrive in one loop iteration. */
        run_until(s, &s->has_moved);
        while (s->is_suspended) {
            run_until(s, s->was_expired ? &s->was_expired : &s->is_ready);
        }
    }
    assert_true(s->was_expired);
}

static void a_session_that_the_server_ends_is_followed_by_another(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    int64_t id = s->id;
    end_for_sure(s);
    assert_non_null(strstr(s->why, "ended the session"));
    run_until(s, &s->is_ready);
    assert_true(s->id != id);
    assert_int_equal(s->fresh, 2);
    close_session(s);
    subject_destroy(s);
}

/* Run only the loop of `other`, until the node is deleted. */
static void wait_for_deletion(struct subject *other, const char *path)
{
    struct asked q = {0};
    other->was_changed = false;
    zks_exists(other->session, path, true, on_answer, &q);
    if (finish(other, &q) != ZNONODE) {
        assert_int_equal(q.rc, ZOK);
        run_until(other, &other->was_changed);
    }
}

/* The threads of the library go on while the loop of a master hangs. Here it hangs right
 * after the client has become a master, while an earlier request is open. */
static void the_session_of_a_master_ends_if_its_loop_does_not_run(void **state)
{
    (void)state;
    struct subject *other = subject_create(), *s = subject_create();
    mu_auto_free char *url = zk_servers_url("/session");
    open_ready(other, "/session", RESTART_MS);
    open_looking(s, url, 3 * SHORT_MS);
    run_until(s, &s->is_ready);
    struct asked q[3] = {{0}};
    zks_exists(other->session, "/session/hangs", true, on_answer, &q[0]);
    assert_int_equal(finish(other, &q[0]), ZNONODE);
    assert_int_equal(get(s, "/session").rc, ZOK);
    zks_get(s->session, "/session", false, on_answer, &q[1]);
    zks_make_path(s->session);
    zks_create(s->session, "/session/hangs", "", 0, ZOO_EPHEMERAL, on_answer, &q[2]);
    /* A log line of the library may have closed the gate. Then the request needs the
     * loop. */
    while (!test_host_run_until(other->th, &other->was_changed, SHORT_MS)) {
        test_host_turn(s->th, 1);
    }
    wait_for_deletion(other, "/session/hangs");
    run_until(s, &s->was_expired);
    run_until(s, &s->is_ready);
    close_session(s);
    close_session(other);
    subject_destroy(s);
    subject_destroy(other);
}

static void a_closed_session_of_a_master_ends_even_if_its_loop_then_hangs(void **state)
{
    (void)state;
    struct subject *other = subject_create(), *s = subject_create();
    open_ready(other, "/session", RESTART_MS);
    open_ready(s, "/session", RESTART_MS);
    assert_int_equal(create(s, "/session/closed", "", ZOO_EPHEMERAL).rc, ZOK);
    zks_close(s->session, set_flag, &s->is_closed);
    wait_for_deletion(other, "/session/closed");
    assert_true(test_host_run_until(s->th, &s->is_closed, RESTART_MS));
    zks_url_release(&s->url);
    close_session(other);
    subject_destroy(s);
    subject_destroy(other);
}

static void a_session_restart_reports_the_expiry_and_opens_a_new_session(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    struct asked q = {0};
    zks_get(s->session, "/session", false, on_answer, &q);
    zks_restart(s->session, "because of this test");
    assert_int_equal(s->expired, 1);
    assert_string_equal(s->why, "because of this test");
    assert_true(q.answered && q.rc == ZSESSIONEXPIRED);
    run_until(s, &s->is_ready);
    assert_int_equal(s->fresh, 2);
    close_session(s);
    subject_destroy(s);
}

static void a_new_session_creates_the_path_again_if_it_was_deleted(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/deleted/path", LONG_MS);
    const struct zks_op ops[] = {
        {.kind = ZKS_OP_DELETE, .path = "/deleted/path", .version = -1},
        {.kind = ZKS_OP_DELETE, .path = "/deleted", .version = -1},
    };
    struct asked q = {0};
    zks_multi(s->session, ops, 2, on_answer, &q);
    assert_int_equal(finish(s, &q), ZOK);
    zks_restart(s->session, "the path is gone");
    run_until(s, &s->is_ready);
    assert_int_equal(get(s, "/deleted/path").rc, ZOK);
    close_session(s);
    subject_destroy(s);
}

static void waiting_for_servers_that_are_down_uses_little_cpu(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    zk_servers_do(s->th, "kill", 1);
    mu_auto_free char *url = zk_servers_url("/session");
    struct rusage before, after;
    open_session(s, url, SHORT_MS);
    bool later = false;
    (void)s->host->timer_start(s->host, 3000, set_flag, &later);
    getrusage(RUSAGE_SELF, &before);
    run_until(s, &later);
    getrusage(RUSAGE_SELF, &after);
    int64_t used_us = (after.ru_utime.tv_sec - before.ru_utime.tv_sec +
                       after.ru_stime.tv_sec - before.ru_stime.tv_sec) *
                          INT64_C(1000000) +
                      after.ru_utime.tv_usec - before.ru_utime.tv_usec +
                      after.ru_stime.tv_usec - before.ru_stime.tv_usec;
    printf("used %" PRId64 " us of 3 s\n", used_us);
    assert_true(used_us < 1500000); /* a busy loop needs twice this time */
    assert_false(s->is_ready);
    zk_servers_do(s->th, "start", 1);
    run_until(s, &s->is_ready);
    close_session(s);
    subject_destroy(s);
}

static void look_at_look_ups(void *arg)
{
    struct subject *s = arg;
    s->has_moved = look_ups > 2;
    if (!s->has_moved) {
        (void)s->host->timer_start(s->host, 20, look_at_look_ups, s);
    }
}

/* The server accepts connections, but does not answer. */
static void the_name_of_a_server_that_never_answers_is_resolved_again(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    zk_server_freeze(1);
    open_session(s, "zk://localhost:2181/session", SHORT_MS);
    look_ups = 0;
    look_at_look_ups(s);
    run_until(s, &s->has_moved);
    assert_false(s->is_ready);
    assert_int_equal(s->expired, 0); /* no session has begun */
    zk_server_resume(1);
    run_until(s, &s->is_ready);
    assert_int_equal(s->fresh, 1);
    close_session(s);
    subject_destroy(s);
}

/* The test runs in a network namespace of its own. */
static void a_host_with_only_ipv6_addresses_reaches_a_server_at_127_0_0_1(void **state)
{
    (void)state;
    assert_int_equal(system("PATH=$PATH:/usr/sbin; ip addr add fd00::1/128 dev lo"), 0);
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    close_session(s);
    subject_destroy(s);
    assert_int_equal(system("PATH=$PATH:/usr/sbin; ip addr del fd00::1/128 dev lo"), 0);
}

static void a_host_with_only_ipv4_addresses_reaches_a_server_named_as_ipv6(void **state)
{
    (void)state;
    assert_int_equal(system("PATH=$PATH:/usr/sbin; ip addr add 10.9.9.9/32 dev lo"), 0);
    struct subject *s = subject_create();
    mu_auto_free char *usual = zk_servers_url("/session");
    mu_auto_free char *url = mu_xasprintf("zk://[::1]%s", strrchr(usual, ':'));
    open_session(s, url, LONG_MS);
    run_until(s, &s->is_ready);
    close_session(s);
    subject_destroy(s);
    assert_int_equal(system("PATH=$PATH:/usr/sbin; ip addr del 10.9.9.9/32 dev lo"), 0);
}

/* ---- closing at the worst moment ---- */

static void closing_a_session_that_is_still_connecting_answers_its_request(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    mu_auto_free char *url = zk_servers_url("/session");
    open_session(s, url, LONG_MS);
    struct asked q = {0};
    zks_get(s->session, "/session", false, on_answer, &q);
    close_session(s);
    assert_true(q.answered);
    assert_int_equal(s->fresh, 0);
    subject_destroy(s);
}

static void closing_a_session_with_an_unknown_host_name_answers_its_request(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_session(s, "zk://no.such.host.invalid:2181/session", LONG_MS);
    struct asked q = {0};
    bool later = false;
    (void)s->host->timer_start(s->host, 500, set_flag, &later);
    /* Now the session waits for its next try. It has no running look-up and no open
     * socket. */
    run_until(s, &later);
    zks_get(s->session, "/session", false, on_answer, &q);
    close_session(s); /* in the same loop iteration as the request */
    assert_true(q.answered);
    assert_true(zks_is_unknown(q.rc));
    subject_destroy(s);
}

static void closing_a_session_with_a_frozen_server_answers_its_open_requests(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    open_ready(s, "/session", LONG_MS);
    zk_server_freeze(1);
    struct asked q[2] = {{0}};
    zks_create(s->session, "/session/q", "", 0, ZOO_EPHEMERAL, on_answer, &q[0]);
    zks_get(s->session, "/session", false, on_answer, &q[1]);
    close_session(s); /* waits a short time for the server */
    assert_true(q[0].answered && q[1].answered);
    assert_int_equal(q[0].rc, ZCLOSING);
    zk_server_resume(1);
    assert_int_equal(s->expired, 0);
    subject_destroy(s);
}

static void
closing_a_session_with_answers_in_flight_answers_each_request_once(void **state)
{
    (void)state;
    for (int i = 0; i < 20; i++) {
        struct subject *s = subject_create();
        open_ready(s, "/session", LONG_MS);
        struct asked q[8] = {{0}};
        for (size_t k = 0; k < 8; k++) {
            zks_get(s->session, "/session", true, on_answer, &q[k]);
        }
        test_host_turn(s->th, i);
        close_session(s);
        for (size_t k = 0; k < 8; k++) {
            assert_true(q[k].answered);
        }
        subject_destroy(s);
    }
}

/* ---- credentials ---- */

static char *url_of(const char *auth, const char *path)
{
    return mu_xasprintf("zk://%s%s%s", auth, getenv("MUSTER_TEST_ZK"), path);
}

static void a_protected_path_is_readable_for_all_and_writable_for_its_owner(void **state)
{
    (void)state;
    struct subject *owner = subject_create();
    mu_auto_free char *with = url_of("me:se:cr@et@", "/protected/path");
    open_session(owner, with, LONG_MS);
    run_until(owner, &owner->is_ready);
    assert_int_equal(create(owner, "/protected/path/n", "hello", 0).rc, ZOK);
    struct subject *other = subject_create();
    mu_auto_free char *without = url_of("", "/protected/path");
    open_session(other, without, LONG_MS);
    run_until(other, &other->is_ready);
    assert_string_equal(get(other, "/protected/path/n").text, "hello");
    assert_int_equal(create(other, "/protected/path/x", "", ZOO_EPHEMERAL).rc, ZNOAUTH);
    struct asked q = {0};
    zks_delete(other->session, "/protected/path/n", -1, on_answer, &q);
    assert_int_equal(finish(other, &q), ZNOAUTH);
    close_session(other);
    subject_destroy(other);

    struct subject *wrong = subject_create();
    mu_auto_free char *guess = url_of("me:guess@", "/protected/path");
    open_session(wrong, guess, LONG_MS);
    run_until(wrong, &wrong->is_ready);
    assert_int_equal(create(wrong, "/protected/path/x", "", ZOO_EPHEMERAL).rc, ZNOAUTH);
    close_session(wrong);
    subject_destroy(wrong);

    /* After a reconnect, the client sends its credentials again. */
    zk_servers_do(owner->th, "kill", 1);
    run_until(owner, &owner->is_suspended);
    zk_servers_do(owner->th, "start", 1);
    run_until(owner, &owner->is_ready);
    assert_int_equal(create(owner, "/protected/path/again", "", ZOO_EPHEMERAL).rc, ZOK);
    close_session(owner);
    subject_destroy(owner);
}

/* Besides the real server, the list contains three ports that refuse connections. */
static void credentials_are_still_sent_after_refused_connections(void **state)
{
    (void)state;
    for (int i = 0; i < 12; i++) {
        struct subject *s = subject_create();
        mu_auto_free char *url = mu_xasprintf(
            "zk://me:secret@127.0.0.1:1,127.0.0.1:2,127.0.0.1:3,%s/credentials/%d",
            getenv("MUSTER_TEST_ZK"), i);
        open_session(s, url, LONG_MS);
        /* Without credentials, the client could not create the path. */
        run_until(s, &s->is_ready);
        close_session(s);
        subject_destroy(s);
    }
}

static void
a_client_that_may_not_create_its_path_retries_until_the_path_exists(void **state)
{
    (void)state;
    struct subject *owner = subject_create();
    mu_auto_free char *with = url_of("me:secret@", "/closed");
    open_session(owner, with, LONG_MS);
    run_until(owner, &owner->is_ready);
    struct subject *other = subject_create();
    mu_auto_free char *below = url_of("", "/closed/below");
    open_session(other, below, LONG_MS);
    bool later = false;
    (void)other->host->timer_start(other->host, 1000, set_flag, &later);
    run_until(other, &later);
    assert_int_equal(other->session->state, ZKS_PREPARING);
    /* The owner creates the node that the other client was not allowed to create. */
    assert_int_equal(create(owner, "/closed/below", "", 0).rc, ZOK);
    run_until(other, &other->is_ready);
    close_session(other);
    subject_destroy(other);
    close_session(owner);
    subject_destroy(owner);
}

static void a_client_that_only_reads_waits_until_another_creates_the_path(void **state)
{
    (void)state;
    struct subject *s = subject_create();
    mu_auto_free char *url = zk_servers_url("/made/by/another");
    open_looking(s, url, LONG_MS);
    bool later = false;
    (void)s->host->timer_start(s->host, 700, set_flag, &later);
    run_until(s, &later);
    assert_int_equal(s->session->state, ZKS_PREPARING);
    struct subject *maker = subject_create();
    open_session(maker, url, LONG_MS);
    run_until(maker, &maker->is_ready);
    run_until(s, &s->is_ready);
    close_session(maker);
    subject_destroy(maker);
    close_session(s);
    subject_destroy(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_creates_its_path_and_serves_all_kinds_of_requests),
        cmocka_unit_test(an_invalid_path_is_refused_in_its_turn),
        cmocka_unit_test(a_child_process_inherits_no_descriptor_of_the_library),
        cmocka_unit_test(the_threads_of_the_library_take_no_signals_except_a_crash),
        cmocka_unit_test(a_session_survives_a_server_restart_within_its_timeout),
        cmocka_unit_test(each_disconnect_starts_the_session_timer_again),
        cmocka_unit_test(unknown_outcomes_are_distinguished_from_refusals),
        cmocka_unit_test(open_requests_of_a_lost_connection_fail_with_an_unknown_outcome),
        cmocka_unit_test(
            the_client_ends_a_session_that_is_disconnected_for_its_whole_timeout),
        cmocka_unit_test(a_session_that_the_server_ends_is_followed_by_another),
        cmocka_unit_test(the_session_of_a_master_ends_if_its_loop_does_not_run),
        cmocka_unit_test(a_closed_session_of_a_master_ends_even_if_its_loop_then_hangs),
        cmocka_unit_test(a_session_restart_reports_the_expiry_and_opens_a_new_session),
        cmocka_unit_test(a_new_session_creates_the_path_again_if_it_was_deleted),
        cmocka_unit_test(waiting_for_servers_that_are_down_uses_little_cpu),
        cmocka_unit_test(the_name_of_a_server_that_never_answers_is_resolved_again),
        cmocka_unit_test(a_host_with_only_ipv6_addresses_reaches_a_server_at_127_0_0_1),
        cmocka_unit_test(a_host_with_only_ipv4_addresses_reaches_a_server_named_as_ipv6),
        cmocka_unit_test(closing_a_session_that_is_still_connecting_answers_its_request),
        cmocka_unit_test(closing_a_session_with_an_unknown_host_name_answers_its_request),
        cmocka_unit_test(
            closing_a_session_with_a_frozen_server_answers_its_open_requests),
        cmocka_unit_test(
            closing_a_session_with_answers_in_flight_answers_each_request_once),
        cmocka_unit_test(a_protected_path_is_readable_for_all_and_writable_for_its_owner),
        cmocka_unit_test(credentials_are_still_sent_after_refused_connections),
        cmocka_unit_test(a_client_that_only_reads_waits_until_another_creates_the_path),
        cmocka_unit_test(
            a_client_that_may_not_create_its_path_retries_until_the_path_exists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
