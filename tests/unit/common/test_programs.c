/* kit/program_run.h and kit/program_call.h, with the shell as the program. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "kit/alloc.h"
#include "kit/program_run.h"
#include "lib/test_host.h"

#define SHELL(script) ((const char *const[]){"sh", "-c", script, NULL})

struct seen {
    char text[256];
    struct program_run *run;
    struct program_result result;
    bool has_ended;
};

static void note(void *arg, const char *text, bool is_marked)
{
    struct seen *s = arg;
    size_t len = strlen(s->text);
    (void)snprintf(s->text + len, sizeof(s->text) - len, "%s%c", text,
                   is_marked ? '!' : '|');
}

static void on_line(void *arg, const char *text, size_t len)
{
    assert_int_equal(strlen(text), len);
    note(arg, text, false);
    if (strcmp(text, "stop") == 0) {
        program_run_stop(((struct seen *)arg)->run);
    }
}

static void on_end(void *arg, const struct program_result *result)
{
    struct seen *s = arg;
    note(s, result->answer.data, true);
    s->result = *result;
    s->has_ended = true;
}

static void a_run_tells_its_lines_and_its_end(void **state)
{
    static const struct {
        const char *script, *text;
        int exit_status, signal_number;
    } rows[] = {
        {"printf 'one\\n\\ntw'; printf 'o\\nrest'", "one||two|rest!", 0, 0},
        {"seq 1000 1004; exit 3", "1000|1001|1002|1003|1004|!", 3, 0},
        {"trap 'echo clean; exit 4' TERM; echo stop; while :; do :; done", "stop|clean|!",
         4, 0},
        {"echo stop; exec sleep 1000", "stop|!", 0, SIGTERM},
        {"trap '' PIPE; while printf x 2>&-; do :; done; exit 5", "xxxxxxxx!", 5, 0},
    };
    struct test_host *th = test_host_open();
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct seen s = {0};
        const struct program_order order = {"sh", .args = SHELL(rows[i].script) + 1,
                                            .answer_max = 8, .limit_ms = MU_NEVER_MS,
                                            .line = on_line};
        s.run = program_run_begin(th->host, &order, on_end, &s);
        assert_true(test_host_run_until(th, &s.has_ended, TEST_LIMIT_MS));
        assert_string_equal(s.text, rows[i].text);
        assert_int_equal(s.result.exit_status, rows[i].exit_status);
        assert_int_equal(s.result.signal_number, rows[i].signal_number);
    }
    test_host_close(th);
}

static int watch(void *arg)
{
    return strcmp(((struct seen *)arg)->text, "stop|") == 0 ? -ECANCELED : 0;
}

static int refuse(void *arg)
{
    (void)arg;
    return -EROFS;
}

static void a_call_tells_its_lines_and_leaves_nothing(void **state)
{
    char variable[] = "A=b";
    struct {
        struct program_call call;
        const char *text;
        int result;
    } rows[] = {
        {{.argv = SHELL("cat; printf 'a\\r\\nb'; exit 3")}, "a|b|", W_EXITCODE(3, 0)},
        {{SHELL("echo $A$PWD >&2"), (char *[]){variable, NULL}, .dir = "/"}, "b/!", 0},
        {{.argv = SHELL("echo stop; exec sleep 1000")}, "stop|", -ECANCELED},
        {{SHELL("exec sleep 1000"), .limit_ms = 1}, "", -ETIMEDOUT},
        {{SHELL("sleep 1000 &"), .has_own_group = true}, "", 0},
        {{SHELL("echo a"), .prepare = refuse}, "", -EROFS},
        {{SHELL("echo a"), .dir = "/no/such"}, "", -ENOTDIR},
        {{.argv = (const char *const[]){"/no/such", NULL}}, "", -ENOENT},
    };
    int fds = test_fd_count(), alive[2];
    (void)state;
    assert_int_equal(pipe(alive), 0);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct seen s = {0};
        struct program_call call = rows[i].call;
        call.line = note;
        call.watch = watch;
        call.arg = &s;
        assert_int_equal(program_call(&call), rows[i].result);
        assert_string_equal(s.text, rows[i].text);
    }
    /* The pipe ends with the last descendant. */
    assert_int_equal(close(alive[1]), 0);
    assert_int_equal(read(alive[0], variable, 1), 0);
    assert_int_equal(close(alive[0]), 0);
    assert_int_equal(test_fd_count(), fds);
}

static void a_helper_is_beside_the_executable(void **state)
{
    mu_auto_free char *path = program_beside("test_plug_programs");
    (void)state;
    assert_true(path[0] == '/' && access(path, X_OK) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_tells_its_lines_and_its_end),
        cmocka_unit_test(a_call_tells_its_lines_and_leaves_nothing),
        cmocka_unit_test(a_helper_is_beside_the_executable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
