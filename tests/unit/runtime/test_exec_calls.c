/* An API plugin (the "owner") runs a program in a container. The tests check which calls
 * reach the containerizer. They also check what the owner receives when the program ends,
 * when the agent stops, and when the containerizer plugin is too old. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "agent/driver/exec_calls.h"
#include "base/alloc.h"

/* A containerizer that runs one program and records the calls. */
static struct {
    const struct mu_exec_events *events;
    void *arg;
    int result; /* of exec */
    bool has_terminal;
    uint16_t rows, columns;
    char term[32];
    char input[32];
    bool is_full;
    unsigned begun, killed;
} plugin;

/* What the owner has received. */
static struct {
    char output[32];
    char message[64];
    unsigned ended;
} owner;

static int fake_exec(void *instance,
                     const struct mu_container_id *id,
                     const struct mu_exec_spec *spec,
                     const struct mu_exec_events *events,
                     void *arg,
                     struct mu_exec **out,
                     struct mu_error *err)
{
    (void)instance;
    assert_string_equal(id->s, "c1");
    if (plugin.result < 0) {
        return mu_fail(err, plugin.result, "refused");
    }
    const char *term = spec->env != NULL ? mu_pairs_get(spec->env, "TERM") : NULL;
    (void)snprintf(plugin.term, sizeof(plugin.term), "%s", term != NULL ? term : "");
    plugin.has_terminal = spec->has_terminal;
    plugin.rows = spec->rows;
    plugin.columns = spec->columns;
    plugin.events = events;
    plugin.arg = arg;
    plugin.begun++;
    *out = (struct mu_exec *)&plugin;
    return 0;
}

static int fake_write(struct mu_exec *x, const void *data, size_t len)
{
    (void)x;
    if (plugin.is_full) {
        return -EAGAIN;
    }
    size_t at = strlen(plugin.input);
    (void)snprintf(plugin.input + at, sizeof(plugin.input) - at, "%.*s", (int)len,
                   (const char *)data);
    return len > 0 ? 0 : -EPIPE;
}

static void fake_kill(struct mu_exec *x)
{
    assert_ptr_equal(x, &plugin);
    plugin.killed++;
}

static void fake_pause(struct mu_exec *x, bool is_paused)
{
    (void)x;
    (void)is_paused;
}

static void fake_resize(struct mu_exec *x, uint16_t rows, uint16_t columns)
{
    (void)x;
    plugin.rows = rows;
    plugin.columns = columns;
}

static struct mu_containerizer_ops ops;
static const struct agent_containerizer by = {.name = "fake", .ops = &ops};
static const struct mu_container_id id = {"c1"};
static const char *const argv[] = {"sh", NULL};

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    (void)arg;
    assert_int_equal(fd, 1);
    (void)snprintf(owner.output, sizeof(owner.output), "%.*s", (int)len, data);
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    (void)arg;
    owner.ended++;
    (void)snprintf(owner.message, sizeof(owner.message), "%s", how->message);
}

static const struct mu_exec_events events = {.output = on_output, .ended = on_ended};

static int setup(void **state)
{
    (void)state;
    memset(&plugin, 0, sizeof(plugin));
    memset(&owner, 0, sizeof(owner));
    ops = (struct mu_containerizer_ops){.struct_size = sizeof(ops),
                                        .exec = fake_exec,
                                        .exec_write = fake_write,
                                        .exec_kill = fake_kill,
                                        .exec_pause = fake_pause,
                                        .exec_resize = fake_resize};
    return 0;
}

static int
begin(struct exec_calls *calls, const struct mu_exec_spec *spec, struct mu_exec_call **x)
{
    struct mu_error err;
    return exec_calls_begin(calls, &by, &id, spec, &events, NULL, x, &err);
}

static void plugin_ends(void)
{
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .message = "exited with status 0"};
    plugin.events->ended(plugin.arg, &how);
}

static void events_and_calls_pass_through(void **state)
{
    (void)state;
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    assert_int_equal(begin(&calls, &spec, &x), 0);
    plugin.events->output(plugin.arg, 1, "hello", 5);
    plugin.events->writable(plugin.arg); /* the owner has no callback for this */
    assert_string_equal(owner.output, "hello");
    assert_int_equal(exec_call_write(x, "abc", 3), 0);
    assert_int_equal(exec_call_write(x, "", 0), -EPIPE);
    exec_call_kill(x);
    assert_int_equal(plugin.killed, 1);
    assert_int_equal(owner.ended, 0);
    plugin_ends();
    assert_string_equal(owner.message, "exited with status 0");
    assert_null(calls.first);
}

static void a_terminal_gets_a_type_and_a_size(void **state)
{
    (void)state;
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    struct mu_exec_spec spec = {.struct_size = sizeof(spec),
                                .argv = argv,
                                .has_stdin = true,
                                .has_terminal = true};
    assert_int_equal(begin(&calls, &spec, &x), 0);
    assert_string_equal(plugin.term, "xterm-256color");
    assert_int_equal(plugin.rows, 24);
    assert_int_equal(plugin.columns, 80);
    exec_call_resize(x, 50, 132);
    exec_call_resize(x, 0, 0); /* ignored: the size of a hidden window */
    assert_int_equal(plugin.rows, 50);
    assert_int_equal(plugin.columns, 132);
    plugin_ends();

    struct mu_pairs env = {0};
    mu_pairs_add(&env, "TERM", "vt100");
    spec.env = &env;
    assert_int_equal(begin(&calls, &spec, &x), 0);
    assert_string_equal(plugin.term, "vt100");
    mu_pairs_release(&env);
    plugin_ends();
}

static void the_end_of_input_is_sent_to_a_terminal_as_ctrl_d(void **state)
{
    (void)state;
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec),
                                      .argv = argv,
                                      .has_stdin = true,
                                      .has_terminal = true};
    assert_int_equal(begin(&calls, &spec, &x), 0);
    assert_int_equal(exec_call_write(x, "a\n", 2), 0);
    assert_int_equal(exec_call_write(x, NULL, 0), 0);
    assert_string_equal(plugin.input, "a\n\x04");
    assert_int_equal(exec_call_write(x, "b", 1), -EPIPE);
    plugin_ends();

    plugin.input[0] = '\0';
    assert_int_equal(begin(&calls, &spec, &x), 0);
    assert_int_equal(exec_call_write(x, "b", 1), 0);
    plugin.is_full = true;
    assert_int_equal(exec_call_write(x, NULL, 0), 0);
    assert_string_equal(plugin.input, "b");
    plugin.is_full = false;
    plugin.events->writable(plugin.arg);
    assert_string_equal(plugin.input, "b\x04\x04");
    plugin_ends();
}

static void a_terminal_is_refused_if_the_plugin_does_not_support_it(void **state)
{
    (void)state;
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec),
                                      .argv = argv,
                                      .has_stdin = true,
                                      .has_terminal = true};
    ops.exec_resize = NULL;
    assert_int_equal(begin(&calls, &spec, &x), MU_E_UNSUPPORTED);
    ops.exec = NULL;
    assert_int_equal(begin(&calls, &spec, &x), MU_E_UNSUPPORTED);
    assert_int_equal(plugin.begun, 0);
}

static void wrong_programs_are_refused(void **state)
{
    (void)state;
    static const char *const nothing[] = {NULL};
    static const char *const empty[] = {"", NULL};
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    const struct mu_exec_spec wrong[] = {
        {.struct_size = sizeof(wrong[0])},
        {.struct_size = sizeof(wrong[0]), .argv = nothing},
        {.struct_size = sizeof(wrong[0]), .argv = empty},
        {.struct_size = sizeof(wrong[0]), .argv = argv, .has_terminal = true},
    };
    for (size_t i = 0; i < MU_COUNT_OF(wrong); i++) {
        assert_int_equal(begin(&calls, &wrong[i], &x), MU_E_INVALID);
    }
    const struct mu_exec_spec good = {.struct_size = sizeof(good), .argv = argv};
    plugin.result = -ESRCH;
    assert_int_equal(begin(&calls, &good, &x), MU_E_NOT_FOUND);
    plugin.result = -EAGAIN;
    assert_int_equal(begin(&calls, &good, &x), -EAGAIN);
    assert_null(calls.first);
}

/* The owner is gone after its last event, but the containerizer still sends events. */
static void
a_stop_of_the_agent_is_reported_to_the_owner_immediately_and_once(void **state)
{
    (void)state;
    struct exec_calls calls = {0};
    struct mu_exec_call *x = NULL;
    const struct mu_exec_spec spec = {.struct_size = sizeof(spec), .argv = argv};
    assert_int_equal(begin(&calls, &spec, &x), 0);
    exec_calls_stop(&calls);
    assert_int_equal(plugin.killed, 1);
    assert_int_equal(owner.ended, 1);
    assert_string_equal(owner.message, "the agent is stopping");
    assert_int_equal(begin(&calls, &spec, &x), MU_E_UNAVAILABLE);

    plugin.events->output(plugin.arg, 1, "late", 4);
    plugin.events->writable(plugin.arg);
    plugin_ends();
    assert_string_equal(owner.output, "");
    assert_int_equal(owner.ended, 1);
    assert_null(calls.first);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(events_and_calls_pass_through, setup),
        cmocka_unit_test_setup(a_terminal_gets_a_type_and_a_size, setup),
        cmocka_unit_test_setup(the_end_of_input_is_sent_to_a_terminal_as_ctrl_d, setup),
        cmocka_unit_test_setup(a_terminal_is_refused_if_the_plugin_does_not_support_it,
                               setup),
        cmocka_unit_test_setup(wrong_programs_are_refused, setup),
        cmocka_unit_test_setup(
            a_stop_of_the_agent_is_reported_to_the_owner_immediately_and_once, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
