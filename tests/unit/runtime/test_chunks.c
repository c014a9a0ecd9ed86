/* Decoding the body of an HTTP request when it arrives in pieces of any size. */
#include "operator/agent/chunks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include <muster/error.h>

#include "base/alloc.h"

/* Feed the text in pieces of `step` bytes. Returns how many bytes belonged to the
 * request, or a negative code. */
static long feed(struct chunks *c, const char *text, size_t step, char body[64])
{
    size_t len = strlen(text), at = 0, out_len = 0;
    body[0] = '\0';
    while (at < len && !c->is_over) {
        size_t piece = len - at < step ? len - at : step;
        const char *part = NULL;
        size_t part_len;
        long used = chunks_take(c, text + at, piece, &part, &part_len);
        if (used < 0) {
            return used;
        }
        if (part_len > 0) {
            memcpy(body + out_len, part, part_len);
            out_len += part_len;
        }
        body[out_len] = '\0';
        at += (size_t)used;
    }
    return (long)at;
}

static void a_body_decodes_the_same_in_pieces_of_any_size(void **state)
{
    (void)state;
    static const char text[] =
        "5\r\nhello\r\nA;x=y\r\n, world, b\r\n1\r\ny\r\n0\r\nT: v\r\n\r\nnext";
    char body[64];
    for (size_t step = 1; step <= sizeof(text); step++) {
        struct chunks c;
        chunks_init(&c, false, 0);
        assert_int_equal(feed(&c, text, step, body), strlen(text) - strlen("next"));
        assert_true(c.is_over);
        assert_string_equal(body, "hello, world, by");
        chunks_init(&c, true, 7);
        assert_int_equal(feed(&c, text, step, body), 7);
        assert_true(c.is_over);
        assert_memory_equal(body, text, 7);
    }
}

static void malformed_chunks_are_refused(void **state)
{
    (void)state;
    static const char *const texts[] = {"x\r\n", "\r\n", "-1\r\n", "1\r\nab",
                                        "ffffffffffffffff\r\n"};
    for (size_t i = 0; i < MU_COUNT_OF(texts); i++) {
        struct chunks c;
        char body[64];
        chunks_init(&c, false, 0);
        assert_int_equal(feed(&c, texts[i], 64, body), MU_E_PROTOCOL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_body_decodes_the_same_in_pieces_of_any_size),
        cmocka_unit_test(malformed_chunks_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
