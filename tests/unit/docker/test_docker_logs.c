/* Tests how a container's output is copied into the sandbox: the plugin follows the log
 * stream, and the stream breaks, continues and ends. This file also tests files that
 * cannot be written, and log drivers that cannot be read. */
#include "docker_kit.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "fake_host.h"
#include "lib/test_host.h"
#include "output/demux.h"
#include "output/logs.h"

#define BASE "GET /v1.41/containers/abc/logs?stdout=1&stderr=1&timestamps=1"
#define FOLLOW BASE "&follow=1"
#define PROBE "GET /v1.41/containers/abc/json"
#define MISSING "\n[muster: output may be missing here, because "
#define T1_MS INT64_C(1795501091000)
#define T1 "2026-11-24T06:18:11.000000001Z"
#define T2 "2026-11-24T06:18:12.000000001Z"
#define T3 "2026-11-24T06:18:13.000000001Z"
#define T9 "2026-11-24T06:18:19.000000001Z"

struct fixture {
    struct fake_host host;
    struct dkr_engine *engine;
    struct dkr_logs *logs;
    char dir[64], sandbox[128];
    unsigned drained;
    bool is_closed;
};

static void ignore_change(void *arg, bool is_ready, const char *text)
{
    (void)arg, (void)is_ready, (void)text;
}

static int setup(void **state)
{
    struct fixture *x = MU_NEW(struct fixture);
    strcpy(x->dir, "/tmp/muster-logs-XXXXXX");
    assert_non_null(mkdtemp(x->dir));
    snprintf(x->sandbox, sizeof(x->sandbox), "%s/box", x->dir);
    assert_int_equal(mkdir(x->sandbox, 0755), 0);
    fake_open(&x->host, x->dir);
    x->engine = dkr_engine_create(&x->host.table, "/run/d.sock", ignore_change, NULL);
    dkr_engine_start(x->engine);
    fake_answer(fake_take(&x->host, "GET /version"), 200, "{\"ApiVersion\":\"1.41\"}");
    x->logs = dkr_logs_create(&x->host.table, x->engine, x->sandbox, false, false);
    *state = x;
    return 0;
}

static void set_flag(void *arg)
{
    *(bool *)arg = true;
}

static void close_logs(struct fixture *x, bool forget)
{
    x->is_closed = false;
    dkr_logs_close(x->logs, forget, set_flag, &x->is_closed);
    assert_false(x->is_closed); /* callbacks never run inside the call */
    fake_turn(&x->host);
    assert_true(x->is_closed);
    x->logs = NULL;
}

static int teardown(void **state)
{
    struct fixture *x = *state;
    bool is_stopped = false;
    if (x->logs != NULL) {
        close_logs(x, false);
    }
    dkr_engine_stop(x->engine, set_flag, &is_stopped);
    fake_turn(&x->host);
    assert_true(is_stopped);
    dkr_engine_destroy(x->engine);
    fake_close(&x->host);
    test_remove_tree(x->dir);
    free(x);
    return 0;
}

static void on_drained(void *arg)
{
    ((struct fixture *)arg)->drained++;
}

static void follow(struct fixture *x)
{
    dkr_logs_follow(x->logs, "abc");
    fake_turn(&x->host);
}

static void drain(struct fixture *x)
{
    dkr_logs_drain(x->logs, "abc", on_drained, x);
    fake_turn(&x->host);
}

/* Send one frame of the log stream. */
static void
send_frame(struct mu_http_call *call, int stream, const char *stamp, const char *text)
{
    char frame[512];
    size_t len = (size_t)snprintf(frame + 8, sizeof(frame) - 8, "%s %s", stamp, text);
    memcpy(frame, "\1\0\0\0\0\0\0\0", 8);
    frame[0] = (char)(stream + 1);
    frame[6] = (char)(len >> 8);
    frame[7] = (char)len;
    fake_data(call, frame, len + 8);
}

static struct mu_http_call *begin(struct fixture *x, const char *request)
{
    struct mu_http_call *call = fake_take(&x->host, request);
    fake_headers(call, 200);
    return call;
}

enum { FILE_TEXT = 1024 };

static void read_file(const struct fixture *x, const char *name, char text[FILE_TEXT])
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", x->sandbox, name);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    text[fread(text, 1, FILE_TEXT - 1, f)] = '\0';
    fclose(f);
}

static void assert_file(const struct fixture *x, const char *name, const char *wanted)
{
    char text[FILE_TEXT];
    read_file(x, name, text);
    assert_string_equal(text, wanted);
}

static void assert_stderr_has(const struct fixture *x, const char *part)
{
    char text[FILE_TEXT];
    read_file(x, "stderr", text);
    assert_non_null(strstr(text, part));
}

static void output_is_written_as_it_comes(void **state)
{
    struct fixture *x = *state;
    follow(x);
    assert_file(x, "stdout", ""); /* both files exist from the start */
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDERR, T2, "two\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\n");
    assert_file(x, "stderr", "two\n");
}

static void a_broken_log_stream_is_resumed_without_duplicates(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    fake_turn(&x->host);
    fake_fail(call, -ECONNRESET);
    fake_advance(&x->host, 500);
    call = begin(x, FOLLOW "&since=1795501089.000000001"); /* two seconds before T1 */
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDOUT, T2, "two\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\ntwo\n");
}

static void a_stream_that_falls_silent_after_a_burst_is_opened_again(void **state)
{
    struct fixture *x = *state;
    const char *const resumed = FOLLOW "&since=1795501090.000000001";
    char part[400] = "";
    memset(part, 'x', sizeof(part) - 1);
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    for (int i = 0; i < 3; i++) {
        fake_advance(&x->host, 3000);
    }
    assert_ptr_equal(fake_find(&x->host, FOLLOW), call);
    for (int i = 0; i < 1500; i++) {
        send_frame(call, DKR_STDOUT, T2, part);
    }
    for (int i = 0; i < 3; i++) {
        fake_advance(&x->host, 3000);
    }
    (void)begin(x, resumed);
}

static void requests_to_an_unreachable_engine_are_retried_with_backoff(void **state)
{
    struct fixture *x = *state;
    static const uint64_t pauses_ms[] = {500, 1000, 2000, 4000, 8000, 10000, 10000};
    follow(x);
    for (size_t i = 0; i < sizeof(pauses_ms) / sizeof(pauses_ms[0]); i++) {
        fake_fail(fake_take(&x->host, FOLLOW), -ECONNRESET);
        fake_advance(&x->host, pauses_ms[i] - 1);
        assert_null(fake_find(&x->host, FOLLOW));
        fake_advance(&x->host, 1);
        assert_non_null(fake_find(&x->host, FOLLOW));
    }
}

static void draining_is_reported_only_after_the_last_output_is_written(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    drain(x);
    assert_int_equal(x->drained, 0);
    send_frame(call, DKR_STDOUT, T2, "two\n");
    fake_end(call); /* the engine ends the stream of a container that has ended */
    fake_turn(&x->host);
    /* The plugin reads the log once more, so that nothing is missing. */
    call = begin(x, BASE "&since=1795501090.000000001");
    send_frame(call, DKR_STDOUT, T2, "two\n");
    send_frame(call, DKR_STDERR, T3, "last words");
    fake_end(call);
    assert_int_equal(x->drained, 0); /* not before the output is written */
    fake_turn(&x->host);
    assert_int_equal(x->drained, 1);
    assert_file(x, "stdout", "one\ntwo\n");
    assert_file(x, "stderr", "last words");
}

static void a_stream_that_does_not_end_is_not_waited_for_long(void **state)
{
    struct fixture *x = *state;
    follow(x);
    (void)begin(x, FOLLOW);
    drain(x);
    fake_advance(&x->host, 2900);
    assert_null(fake_find(&x->host, BASE));
    fake_advance(&x->host, 200);
    assert_null(fake_find(&x->host, FOLLOW));
    fake_end(begin(x, BASE));
    fake_turn(&x->host);
    assert_int_equal(x->drained, 1);
}

static void a_container_that_is_gone_has_nothing_to_drain(void **state)
{
    struct fixture *x = *state;
    drain(x);
    fake_answer(fake_take(&x->host, BASE), 404, "{\"message\":\"No such container\"}");
    fake_turn(&x->host);
    assert_int_equal(x->drained, 1);
    assert_stderr_has(x, MISSING "the container was removed");
}

static void draining_gives_up_on_an_engine_without_answers(void **state)
{
    struct fixture *x = *state;
    drain(x);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(x->drained, 0);
        fake_fail(fake_take(&x->host, BASE), -ETIMEDOUT);
        fake_advance(&x->host, 10000);
    }
    assert_int_equal(x->drained, 1);
    assert_non_null(strstr(x->host.last_warning, "may be missing"));
    assert_stderr_has(x, MISSING "the Docker engine did not send its log: ");
}

static void a_stream_that_still_delivers_is_read_until_the_time_limit(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    drain(x);
    for (int s = 0; s < 55; s++) {
        assert_ptr_equal(fake_find(&x->host, FOLLOW), call);
        send_frame(call, DKR_STDOUT, T1, "a");
        fake_advance(&x->host, 1000);
    }
    fake_turn(&x->host);
    assert_int_equal(x->drained, 1);
    assert_file(x, "stderr", MISSING "the Docker engine did not send its log in time]\n");
}

/* Send new messages of 400 bytes with the time T1. */
static void send_many(struct fixture *x, struct mu_http_call *call, int count)
{
    char text[401] = "";
    memset(text, 'a', sizeof(text) - 1);
    for (int i = 0; i < count; i++) {
        send_frame(call, DKR_STDOUT, T1, text);
    }
    fake_turn(&x->host);
}

static void the_stream_rests_while_the_engine_logs_the_end_of_a_flood(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    fake_advance(&x->host, 500);
    send_many(x, call, 1999);
    assert_null(fake_find(&x->host, PROBE));
    send_many(x, call, 1);
    fake_answer(fake_take(&x->host, PROBE), 200, "{}");
    fake_advance(&x->host, 500);
    send_many(x, call, 2001);
    assert_ptr_equal(fake_find(&x->host, FOLLOW), call);
    fake_advance(&x->host, 500); /* this probe gets no answer */
    send_many(x, call, 1);
    fake_advance(&x->host, 10000);
    assert_null(fake_find(&x->host, FOLLOW "*"));
    fake_answer(fake_take(&x->host, PROBE), 200, "{}");
    fake_turn(&x->host);
    assert_non_null(fake_find(&x->host, FOLLOW "&since=*"));
}

static void an_engine_that_logged_too_late_is_reported_in_stderr(void **state)
{
    static const struct {
        int messages;
        int64_t late_ms;
        bool is_said;
    } rows[] = {
        {1, 8999, false}, {1, 9000, true}, {2500, 2999, false}, {2500, 3000, true}};
    struct fixture *x = *state;
    mu_auto_free char *path = mu_xasprintf("%s/stderr", x->sandbox);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        dkr_logs_set_end(x->logs, T1_MS - rows[i].late_ms);
        drain(x);
        struct mu_http_call *call = begin(x, BASE);
        send_many(x, call, rows[i].messages);
        fake_end(call);
        fake_turn(&x->host);
        assert_int_equal(x->drained, i + 1);
        if (rows[i].is_said) {
            assert_stderr_has(x, MISSING "the Docker engine was too busy");
        } else {
            assert_file(x, "stderr", "");
        }
        close_logs(x, true);
        assert_int_equal(unlink(path), 0);
        x->logs = dkr_logs_create(&x->host.table, x->engine, x->sandbox, false, false);
    }
}

static void a_log_that_was_rotated_away_is_reported_in_stderr(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    fake_fail(call, -ECONNRESET);
    fake_advance(&x->host, 500);
    call = begin(x, FOLLOW "&since=*");
    send_frame(call, DKR_STDERR, T3, "three\n");
    send_frame(call, DKR_STDOUT, T9, "nine\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\nnine\n");
    assert_file(x, "stderr",
                MISSING "the Docker engine rotated its log before the agent read it]\n"
                        "three\n");
}

static void an_unreadable_log_driver_is_reported_in_the_tasks_stderr(void **state)
{
    struct fixture *x = *state;
    follow(x);
    fake_answer(fake_take(&x->host, FOLLOW), 501,
                "{\"message\":\"configured logging driver does not support reading\"}");
    fake_advance(&x->host, 60000);
    /* The driver will not change, so the plugin does not ask again. */
    assert_int_equal(fake_pending(&x->host), 0);
    assert_file(
        x, "stderr",
        "The logs of this container cannot be read: configured logging driver does "
        "not support reading\n");
    drain(x);
    assert_int_equal(x->drained, 1);
}

/* Put a directory in the place of the file, so that writes fail even for root. */
static void block_file(const struct fixture *x, const char *name, bool is_blocked)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", x->sandbox, name);
    mu_auto_free char *aside = mu_xasprintf("%s/aside", x->sandbox);
    if (is_blocked) {
        assert_int_equal(rename(path, aside), 0);
        assert_int_equal(mkdir(path, 0755), 0);
    } else {
        assert_int_equal(rmdir(path), 0);
        assert_int_equal(rename(aside, path), 0);
    }
}

static void output_that_could_not_be_written_is_written_later(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    fake_turn(&x->host);
    block_file(x, "stdout", true);
    send_frame(call, DKR_STDOUT, T2, "two\n");
    fake_turn(&x->host);
    assert_int_equal(x->host.warnings, 1);
    /* The plugin has closed the stream, because it must not keep the output in memory. */
    assert_int_equal(fake_pending(&x->host), 0);
    block_file(x, "stdout", false);
    fake_advance(&x->host, 500);
    call = begin(x, FOLLOW "&since=1795501089.000000001");
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDOUT, T2, "two\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\ntwo\n");
}

/* A write job has a stderr message, and a stdout message that is seven seconds newer.
 * Only stdout reaches the disk. A new read goes back only two seconds, so it must start
 * from the position before the job. */
static void a_failed_stderr_is_read_again_although_stdout_was_written(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    /* The next two messages arrive while the first is written, so they share a job. */
    send_frame(call, DKR_STDOUT, T1, "one\n");
    block_file(x, "stderr", true);
    send_frame(call, DKR_STDERR, T2, "error\n");
    send_frame(call, DKR_STDOUT, T9, "two\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\ntwo\n");
    block_file(x, "stderr", false);
    fake_advance(&x->host, 500);
    call = begin(x, FOLLOW "&since=1795501089.000000001"); /* two seconds before T1 */
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDERR, T2, "error\n");
    send_frame(call, DKR_STDOUT, T9, "two\n");
    send_frame(call, DKR_STDOUT, T9, "three\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\ntwo\nthree\n");
    assert_file(x, "stderr", "error\n");
}

static void draining_gives_up_on_files_that_cannot_be_written(void **state)
{
    struct fixture *x = *state;
    follow(x);
    (void)begin(x, FOLLOW);
    block_file(x, "stdout", true);
    drain(x);
    fake_advance(&x->host, 3100);
    for (int i = 0; i < 10 && x->drained == 0; i++) {
        struct mu_http_call *call = fake_find(&x->host, BASE);
        if (call != NULL) {
            fake_headers(call, 200);
            send_frame(call, DKR_STDOUT, T1, "lost\n");
            fake_end(call);
        }
        fake_advance(&x->host, 5000);
    }
    assert_int_equal(x->drained, 1);
    block_file(x, "stdout", false);
}

static void a_disk_that_is_slower_than_the_output_stops_the_stream(void **state)
{
    struct fixture *x = *state;
    static char text[400];
    unsigned sent = 0;
    memset(text, 'a', sizeof(text) - 1);
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    /* Nothing is written here, because the test does not call fake_turn(). */
    while (fake_find(&x->host, FOLLOW) != NULL && sent < 100000) {
        send_frame(call, DKR_STDOUT, T1, text);
        sent++;
    }
    assert_true(sent * sizeof(text) > 4 * 1024 * 1024 && sent < 100000);
    fake_turn(&x->host);
    /* The output is written, so the plugin asks for more. */
    assert_non_null(fake_find(&x->host, FOLLOW "&since=*"));
    struct stat st;
    mu_auto_free char *path = mu_xasprintf("%s/stdout", x->sandbox);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, sent * (sizeof(text) - 1));
}

static void the_log_is_requested_again_after_an_invalid_frame(void **state)
{
    struct fixture *x = *state;
    follow(x);
    fake_data(begin(x, FOLLOW), "<html>...", 9);
    fake_turn(&x->host);
    fake_advance(&x->host, 500);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\n");
}

static void a_restarted_agent_continues_at_the_saved_log_position(void **state)
{
    struct fixture *x = *state;
    follow(x);
    struct mu_http_call *call = begin(x, FOLLOW);
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDOUT, T2, "two\n");
    close_logs(x, false); /* the output that was read is still written */
    assert_file(x, "stdout", "one\ntwo\n");
    x->logs = dkr_logs_create(&x->host.table, x->engine, x->sandbox, false, true);
    follow(x);
    call = begin(x, FOLLOW "&since=1795501090.000000001");
    send_frame(call, DKR_STDOUT, T1, "one\n");
    send_frame(call, DKR_STDOUT, T2, "two\n");
    send_frame(call, DKR_STDOUT, T3, "three\n");
    fake_turn(&x->host);
    assert_file(x, "stdout", "one\ntwo\nthree\n");
}

static void the_position_file_is_deleted_with_the_container(void **state)
{
    struct fixture *x = *state;
    mu_auto_free char *note = mu_xasprintf("%s/.box.log-position", x->dir);
    follow(x);
    assert_int_equal(access(note, F_OK), 0);
    close_logs(x, true);
    assert_int_equal(access(note, F_OK), -1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(output_is_written_as_it_comes),
        TEST(a_broken_log_stream_is_resumed_without_duplicates),
        TEST(a_stream_that_falls_silent_after_a_burst_is_opened_again),
        TEST(requests_to_an_unreachable_engine_are_retried_with_backoff),
        TEST(draining_is_reported_only_after_the_last_output_is_written),
        TEST(a_stream_that_does_not_end_is_not_waited_for_long),
        TEST(a_container_that_is_gone_has_nothing_to_drain),
        TEST(draining_gives_up_on_an_engine_without_answers),
        TEST(a_stream_that_still_delivers_is_read_until_the_time_limit),
        TEST(the_stream_rests_while_the_engine_logs_the_end_of_a_flood),
        TEST(an_engine_that_logged_too_late_is_reported_in_stderr),
        TEST(a_log_that_was_rotated_away_is_reported_in_stderr),
        TEST(an_unreadable_log_driver_is_reported_in_the_tasks_stderr),
        TEST(output_that_could_not_be_written_is_written_later),
        TEST(a_failed_stderr_is_read_again_although_stdout_was_written),
        TEST(draining_gives_up_on_files_that_cannot_be_written),
        TEST(a_disk_that_is_slower_than_the_output_stops_the_stream),
        TEST(the_log_is_requested_again_after_an_invalid_frame),
        TEST(a_restarted_agent_continues_at_the_saved_log_position),
        TEST(the_position_file_is_deleted_with_the_container),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
