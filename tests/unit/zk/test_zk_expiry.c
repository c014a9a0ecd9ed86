/* Sessions expire while transactions of several operations are sent. Without the gate in
 * lib/zk/link.c, libzookeeper_mt then frees foreign memory. Run under `with-zookeeper`:
 *
 *   test_zk_expiry [SESSIONS [STALL_MS]]
 *
 * STALL_MS: before some calls of zoo_amulti(), the loop's thread stands still for up to
 * this time, as it would if the kernel ran other threads. */
#include <dlfcn.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "session_kit.h"

#define OPEN_MAX 8u

static int sessions = 25, stall_ms = 60;
static struct subject *subject;
static size_t handed_over, unusable;

/* This definition overrides the library's function, and calls it. */
int zoo_amulti(zhandle_t *zh,
               int count,
               const zoo_op_t *ops,
               zoo_op_result_t *results,
               void_completion_t completion,
               const void *data)
{
    int (*of_library)(zhandle_t *, int, const zoo_op_t *, zoo_op_result_t *,
                      void_completion_t, const void *);
    *(void **)&of_library = dlsym(RTLD_NEXT, "zoo_amulti");
    uint64_t random = subject->host->random(subject->host);
    if (stall_ms > 0 && random % 4 == 0) {
        (void)poll(NULL, 0, (int)(random / 4 % (uint64_t)stall_ms));
    }
    int rc = of_library(zh, count, ops, results, completion, data);
    /* Without a sanitizer, the invalid free() may go unnoticed. */
    unusable += is_unrecoverable(zh) != ZOK;
    handed_over++;
    return rc;
}

/* Sends transactions without a pause, whatever the session does. */
static struct {
    size_t asked, answered, committed;
    bool has_committed;
    struct mu_timer *timer;
} writer;

static void on_written(void *arg, const struct zks_answer *a)
{
    (void)arg;
    writer.answered++;
    writer.committed += a->rc == ZOK;
    writer.has_committed = writer.has_committed || a->rc == ZOK;
    /* The end of a session must not look like a refusal. ZNOAUTH would mean that a
     * transaction has overtaken the credentials. */
    if (a->rc != ZOK && !zks_is_unknown(a->rc)) {
        fail_msg("a transaction was refused: %s", zks_error_text(a->rc));
    }
}

static void write_more(void *arg)
{
    const struct zks_op ops[] = {
        {.kind = ZKS_OP_SET, .path = "/expiry", .data = "v", .len = 1, .version = -1},
        {.kind = ZKS_OP_CREATE, .path = "/expiry/x", .data = "v", .len = 1},
        {.kind = ZKS_OP_CHECK, .path = "/expiry", .version = -1},
        {.kind = ZKS_OP_DELETE, .path = "/expiry/x", .version = -1},
    };
    while (writer.asked < writer.answered + OPEN_MAX) {
        writer.asked++;
        zks_multi(subject->session, ops, 4, on_written, NULL);
    }
    writer.timer = subject->host->timer_start(subject->host, 1, write_more, arg);
}

/* On a worker, so that the session can end while the loop is inside the library. */
static void end_session(void *arg)
{
    while (end_from_outside(arg)) {
        continue;
    }
}

static bool is_ended;

static void on_ended(void *arg)
{
    (void)arg;
    is_ended = true;
}

static void no_transaction_reaches_the_library_when_its_session_has_ended(void **state)
{
    (void)state;
    struct subject *s = subject = subject_create();
    mu_auto_free char *url =
        mu_xasprintf("zk://me:secret@%s/expiry", getenv("MUSTER_TEST_ZK"));
    open_session(s, url, 10000);
    run_until(s, &s->is_ready); /* the path exists */
    write_more(NULL);
    for (int i = 1; i <= sessions; i++) {
        writer.has_committed = s->was_expired = is_ended = false;
        run_until(s, &s->is_ready);
        run_until(s, &writer.has_committed);
        struct zkp_session session = session_of(s);
        assert_int_equal(s->host->work(s->host, end_session, on_ended, &session), 0);
        run_until(s, &is_ended);
        run_until(s, &s->was_expired);
        assert_int_equal(unusable, 0);
    }
    s->host->timer_cancel(s->host, writer.timer);
    close_session(s);
    assert_int_equal(writer.answered, writer.asked);
    assert_true(s->expired >= (size_t)sessions);
    printf("sessions=%zu asked=%zu handed_over=%zu committed=%zu\n", s->expired,
           writer.asked, handed_over, writer.committed);
    subject_destroy(s);
}

int main(int argc, char **argv)
{
    sessions = argc > 1 ? atoi(argv[1]) : sessions;
    stall_ms = argc > 2 ? atoi(argv[2]) : stall_ms;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_transaction_reaches_the_library_when_its_session_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
