/* The frames of `muster task exec`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <muster/error.h>

#include "cli/commands/exec.h"

static void a_frame_is_read_when_its_last_byte_is_there(void **state)
{
    (void)state;
    struct mu_buf all;
    mu_buf_init(&all, 1000);
    cli_frame_write(&all, CLI_FRAME_STDOUT, "hello", 5);
    assert_int_equal(all.len, 10);
    assert_memory_equal(all.data, "\x01\0\0\0\x05hello", 10);
    for (size_t len = 0; len < all.len; len++) {
        struct mu_buf part = {.data = all.data, .len = len};
        struct cli_frame f;
        assert_int_equal(cli_frame_read(&part, &f), 0);
    }
    struct cli_frame f;
    assert_int_equal(cli_frame_read(&all, &f), 10);
    assert_int_equal(f.type, CLI_FRAME_STDOUT);
    assert_int_equal(f.len, 5);
    assert_memory_equal(f.data, "hello", 5);
    mu_buf_release(&all);
}

static void a_terminal_size_is_sent_in_network_byte_order(void **state)
{
    (void)state;
    struct mu_buf out;
    mu_buf_init(&out, 1000);
    cli_frame_write_size(&out, 24, 300);
    assert_int_equal(out.len, 9);
    assert_memory_equal(out.data, "\x03\0\0\0\x04\0\x18\x01\x2c", 9);
    mu_buf_release(&out);
}

static void frames_that_are_too_long_are_refused(void **state)
{
    (void)state;
    char head[] = "\x01\0\x01\0\0"; /* 65,536 bytes are allowed */
    struct mu_buf in = {.data = head, .len = 5};
    struct cli_frame f;
    assert_int_equal(cli_frame_read(&in, &f), 0);
    head[4] = 1;
    assert_int_equal(cli_frame_read(&in, &f), MU_E_PROTOCOL);
    head[1] = (char)0xff;
    assert_int_equal(cli_frame_read(&in, &f), MU_E_PROTOCOL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_frame_is_read_when_its_last_byte_is_there),
        cmocka_unit_test(a_terminal_size_is_sent_in_network_byte_order),
        cmocka_unit_test(frames_that_are_too_long_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
