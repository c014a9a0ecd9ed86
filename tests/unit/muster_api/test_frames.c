/* The frames of muster-exec, the protocol for running a program in a task's container. */
#include "cm.h"

#include <string.h>

#include <muster/error.h>

#include "agent/exec_frames.h"

static void a_frame_is_read_when_it_is_complete(void **state)
{
    static const char input[] = "\0\0\0\0\2hi\3\0\0\0\4\0\30\0\120\4\0\0\0\0";
    struct mst_frame f;
    (void)state;
    for (size_t len = 0; len < 7; len++) {
        assert_int_equal(mst_frame_read(input, len, &f), 0);
    }
    assert_int_equal(mst_frame_read(input, sizeof(input) - 1, &f), 7);
    assert_int_equal(f.type, MST_FRAME_STDIN);
    assert_int_equal(f.len, 2);
    assert_memory_equal(f.data, "hi", 2);
    assert_int_equal(mst_frame_read(input + 7, sizeof(input) - 8, &f), 9);
    assert_int_equal(f.type, MST_FRAME_SIZE);
    assert_int_equal(f.rows, 24);
    assert_int_equal(f.columns, 80);
    assert_int_equal(mst_frame_read(input + 16, sizeof(input) - 17, &f), 5);
    assert_int_equal(f.type, MST_FRAME_KILL);
}

static void an_invalid_frame_header_is_refused_before_the_data_arrives(void **state)
{
    static const char *const heads[] = {
        "\0\0\1\0\1",   /* one byte too long */
        "\0\177\0\0\0", /* much too long */
        "\3\0\0\0\5",   /* a size has four bytes */
        "\4\0\0\0\1",   /* a kill has no data */
        "\1\0\0\0\1",   /* output comes from the program only */
        "GET /",
    };
    struct mst_frame f;
    (void)state;
    for (size_t i = 0; i < sizeof(heads) / sizeof(heads[0]); i++) {
        assert_int_equal(mst_frame_read(heads[i], MST_FRAME_HEAD, &f), MU_E_INVALID);
    }
}

static void the_longest_frame_is_accepted(void **state)
{
    static char frame[MST_FRAME_HEAD + MST_FRAME_MAX];
    struct mst_frame f;
    struct mu_buf out;
    (void)state;
    mu_buf_init(&out, MST_FRAME_HEAD);
    mst_frame_head(&out, MST_FRAME_STDIN, MST_FRAME_MAX);
    assert_int_equal(out.len, MST_FRAME_HEAD);
    memcpy(frame, out.data, out.len);
    mu_buf_release(&out);
    assert_int_equal(mst_frame_read(frame, sizeof(frame), &f), sizeof(frame));
    assert_int_equal(f.len, MST_FRAME_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_frame_is_read_when_it_is_complete),
        cmocka_unit_test(an_invalid_frame_header_is_refused_before_the_data_arrives),
        cmocka_unit_test(the_longest_frame_is_accepted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
