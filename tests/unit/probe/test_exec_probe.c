/* COMMAND probes: what the prober asks the containerizer for, and how it reads the
 * answer. */
#include "probe_kit.h"

#include <errno.h>
#include <string.h>

#include "base/alloc.h"

/* The one program that the fake containerizer runs. */
struct mu_exec {
    const struct mu_exec_events *events;
    void *arg;
    char command[64], container[64];
    uint64_t timeout_ms;
    bool was_killed;
};
static struct mu_exec program;
static struct kit k;

static int run(void *instance,
               const struct mu_container_id *id,
               const struct mu_exec_spec *spec,
               const struct mu_exec_events *events,
               void *arg,
               struct mu_exec **out_exec,
               struct mu_error *err)
{
    assert_ptr_equal(instance, &program);
    if (strcmp(spec->argv[2], "gone") == 0) {
        return mu_fail(err, -ESRCH, "the container is not running");
    }
    if (strcmp(spec->argv[2], "away") == 0) {
        return mu_fail(err, MU_E_UNAVAILABLE, "the engine is away");
    }
    assert_string_equal(spec->argv[0], "/bin/sh");
    assert_string_equal(spec->argv[1], "-c");
    assert_null(spec->argv[3]);
    assert_false(spec->has_stdin);
    program =
        (struct mu_exec){.events = events, .arg = arg, .timeout_ms = spec->timeout_ms};
    snprintf(program.command, sizeof(program.command), "%s", spec->argv[2]);
    snprintf(program.container, sizeof(program.container), "%s", id->s);
    *out_exec = &program;
    return 0;
}

static int write_nothing(struct mu_exec *x, const void *data, size_t len)
{
    (void)x;
    (void)data;
    (void)len;
    return -EPIPE;
}

static void kill_it(struct mu_exec *x)
{
    x->was_killed = true;
}

static void pause_it(struct mu_exec *x, bool is_paused)
{
    (void)x;
    (void)is_paused;
}

static const struct mu_containerizer_ops can = {.struct_size = sizeof(can),
                                                .exec = run,
                                                .exec_write = write_nothing,
                                                .exec_kill = kill_it,
                                                .exec_pause = pause_it};
static const struct probe_runner by = {"played", &can, &program};

static int setup(void **state)
{
    (void)state;
    program = (struct mu_exec){0};
    kit_open(&k);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    kit_close(&k);
    return 0;
}

static void end(int wait_status, bool has_status, bool timed_out)
{
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .has_status = has_status,
                                     .wait_status = wait_status,
                                     .timed_out = timed_out,
                                     .message = "what the containerizer says"};
    program.events->ended(program.arg, &how);
}

static void an_exit_status_and_the_last_line_are_the_answer(void **state)
{
    (void)state;
    static const struct {
        const char *output[3];
        int wait_status;
        bool has_status, timed_out;
        uint32_t end;
        int status;
        const char *text;
    } cases[] = {
        {{"fine\n"}, 0, true, false, MU_PROBE_ANSWERED, 0, "fine"},
        {{"trying\nno such ", "table: x\n", " \r\n\n"},
         3 << 8,
         true,
         false,
         MU_PROBE_ANSWERED,
         3,
         "no such table: x"},
        {{"no end of line"}, 1 << 8, true, false, MU_PROBE_ANSWERED, 1, "no end of line"},
        {{NULL},
         1 << 8,
         true,
         false,
         MU_PROBE_ANSWERED,
         1,
         "what the containerizer says"},
        {{NULL}, 9, true, false, MU_PROBE_ANSWERED, 137, "what the containerizer says"},
        {{"slow\n"}, 9, true, true, MU_PROBE_TIMED_OUT, 0, NULL},
        {{"x\n"}, 0, false, false, MU_PROBE_FAILED, 0, "what the containerizer says"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        kit_start(&k, kit_probe(MU_CHECK_COMMAND, 0, "test -e /x"), &by);
        assert_string_equal(program.command, "test -e /x");
        assert_string_equal(program.container, "c");
        assert_int_equal(program.timeout_ms, 10000);
        for (size_t n = 0; n < 3 && cases[i].output[n] != NULL; n++) {
            program.events->output(program.arg, 1 + (int)(n % 2), cases[i].output[n],
                                   strlen(cases[i].output[n]));
        }
        end(cases[i].wait_status, cases[i].has_status, cases[i].timed_out);
        assert_int_equal(k.done, i + 1);
        assert_int_equal(k.outcome.end, cases[i].end);
        if (cases[i].text != NULL) {
            assert_int_equal(k.outcome.status, cases[i].status);
            assert_string_equal(k.outcome.text, cases[i].text);
        }
    }
}

static void a_long_output_line_is_cut_to_200_bytes(void **state)
{
    (void)state;
    kit_start(&k, kit_probe(MU_CHECK_COMMAND, 0, "yes"), &by);
    for (int i = 0; i < 1000; i++) {
        program.events->output(program.arg, 1, "\xc3\xa9!", 3);
    }
    end(1 << 8, true, false);
    /* 66 times three bytes, and one more character of two bytes. */
    assert_int_equal(strlen(k.text), 200);
}

static void
expect_refusal(const char *command, const struct probe_runner *whom, const char *text)
{
    kit_start(&k, kit_probe(MU_CHECK_COMMAND, 0, command), whom);
    kit_expect(&k, 1);
    assert_int_equal(k.outcome.end, MU_PROBE_FAILED);
    assert_string_equal(k.outcome.text, text);
}

static void a_command_that_cannot_be_run_fails_with_a_reason(void **state)
{
    (void)state;
    static const struct mu_containerizer_ops none = {.struct_size = sizeof(none)};
    const struct probe_runner cannot = {"native", &none, &program};
    expect_refusal("true", &cannot,
                   "containerizer native cannot run commands in its containers");
    expect_refusal("gone", &by, "the container is not running");
    expect_refusal("true", NULL,
                   "the task's containerizer is not among --containerizers");
}

static void a_probe_does_not_count_if_the_engine_is_unavailable(void **state)
{
    (void)state;
    kit_start(&k, kit_probe(MU_CHECK_COMMAND, 0, "away"), &by);
    kit_expect(&k, 1);
    assert_int_equal(k.outcome.end, MU_PROBE_NOT_MADE);
    kit_start(&k, kit_probe(MU_CHECK_COMMAND, 0, "true"), &by);
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .timed_out = true,
                                     .engine_failed = true,
                                     .message = "the engine has not answered yet"};
    program.events->ended(program.arg, &how);
    assert_int_equal(k.done, 2);
    assert_int_equal(k.outcome.end, MU_PROBE_NOT_MADE);
}

static void a_cancelled_program_is_killed_and_may_end_late(void **state)
{
    (void)state;
    struct mu_probe p = kit_probe(MU_CHECK_COMMAND, 0, "sleep 9");
    uint64_t token = p.token;
    kit_start(&k, p, &by);
    prober_cancel(k.prober, token);
    assert_true(program.was_killed);
    end(9, true, false);
    assert_int_equal(k.done, 0);
}

static void a_program_may_end_after_the_prober_has_stopped(void **state)
{
    (void)state;
    static struct kit mine;
    kit_open(&mine);
    kit_start(&mine, kit_probe(MU_CHECK_COMMAND, 0, "sleep 9"), &by);
    bool is_stopped = false;
    prober_stop(mine.prober, kit_set_flag, &is_stopped);
    assert_true(program.was_killed);
    assert_true(test_host_run_until(mine.th, &is_stopped, TEST_LIMIT_MS));
    /* The program ends after the prober has stopped. */
    end(9, true, false);
    assert_int_equal(mine.done, 0);
    prober_destroy(mine.prober);
    test_host_close(mine.th);
}

static void the_prober_stops_even_if_a_program_never_ends(void **state)
{
    (void)state;
    static struct kit mine;
    kit_open(&mine);
    kit_start(&mine, kit_probe(MU_CHECK_COMMAND, 0, "sleep 9"), &by);
    /* The containerizer never reports the end of the program. */
    kit_close(&mine);
    free(program.arg);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(an_exit_status_and_the_last_line_are_the_answer),
        T(a_long_output_line_is_cut_to_200_bytes),
        T(a_command_that_cannot_be_run_fails_with_a_reason),
        T(a_probe_does_not_count_if_the_engine_is_unavailable),
        T(a_cancelled_program_is_killed_and_may_end_late),
        cmocka_unit_test(a_program_may_end_after_the_prober_has_stopped),
        cmocka_unit_test(the_prober_stops_even_if_a_program_never_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
