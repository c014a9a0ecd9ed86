/* Requests are written with checked fields, and answers are read from any pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "kit/http_wire.h"

#define OK "HTTP/1.1 200 OK\r\n"
#define LONG "0123456789012345678901234567890123456789012345678901234567890123456789"

enum { MAX_BYTES = 128 };

/* Note the steps of one piece. Returns false if no further piece may be read. */
static bool
read_piece(struct plug_answer *a, const char *data, size_t len, struct mu_buf *steps)
{
    for (;;) {
        const char *id = NULL;
        switch (plug_answer_read(a, &data, &len)) {
        case PLUG_ANSWER_MORE:
            assert_int_equal(len, 0);
            return true;
        case PLUG_ANSWER_HEAD:
            id = plug_answer_header(a, "id");
            mu_buf_printf(steps, "%d<%s>", a->status, id != NULL ? id : "-");
            if (a->status == 101) {
                mu_buf_puts(steps, data); /* the rest of the whole answer */
                return false;
            }
            break;
        case PLUG_ANSWER_END:
            mu_buf_printf(steps, "[%s]%s", mu_buf_str(&a->body), a->may_stay ? "+" : ".");
            break;
        case PLUG_ANSWER_INVALID:
            assert_non_null(a->why);
            mu_buf_puts(steps, "invalid");
            return false;
        }
    }
}

static void an_answer_is_read_alike_when_cut_at_any_byte(void **state)
{
    (void)state;
    static const struct {
        const char *text, *steps;
    } rows[] = {
        {OK "Empty:\r\nID:  a 1 \t\r\nContent-Length: 2\r\n\r\nok", "200<a 1>[ok]+"},
        {OK "Id: \r\nConnection: close\r\nContent-Length: 0\r\n\r\n", "200<>[]."},
        {OK "Transfer-Encoding: chunked\r\n\r\n2\r\nto\r\n1\r\np\r\n0\r\nId: t\r\n\r\n",
         "200<->[top]+"},
        {"HTTP/1.1 103 Hint\r\nId: 1\r\n\r\nHTTP/1.1 204 No\r\n\r\n", "204<->[]+"},
        {OK "Id: " LONG "\r\nContent-Length: 1\r\n\r\na" OK "X: " LONG
            "\r\nContent-Length: 1\r\n\r\nb",
         "200<" LONG ">[a]+200<->[b]+"},
        {OK "\r\nup to the end", "200<->closed[up to the end]"},
        {OK "Content-Length: 9\r\n\r\ncut", "200<->"},
        {"HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n\r\nraw",
         "101<->\r\nraw"},
        {"HTTP/1.1 101 Go\r\n\r\nraw", "101<->raw"},
        {"HTTP/1.1 2", ""},
        {"SSH-2.0-OpenSSH\r\n", "invalid"},
        {OK "Id: " LONG LONG "\r\n\r\n", "invalid"},
        {"HTTP/1.1 200 " LONG LONG, "invalid"},
        {"HTTP/1.1 100 " LONG "\r\n\r\nHTTP/1.1 100 " LONG "\r\n\r\n", "invalid"},
        {OK "\r\n" LONG LONG, "200<->invalid"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        size_t len = strlen(rows[i].text);
        /* Pieces of `size` bytes. So the first cut falls on every byte. */
        for (size_t size = 1; size <= len; size++) {
            struct plug_answer a;
            struct mu_buf steps;
            plug_answer_init(&a, MAX_BYTES);
            mu_buf_init(&steps, 1024);
            bool goes_on = true;
            for (size_t at = 0; at < len && goes_on; at += size) {
                goes_on = read_piece(&a, rows[i].text + at,
                                     size < len - at ? size : len - at, &steps);
            }
            if (goes_on && plug_answer_finish(&a)) {
                mu_buf_printf(&steps, "closed[%s]", mu_buf_str(&a.body));
            }
            if (strcmp(mu_buf_str(&steps), rows[i].steps) != 0) {
                fail_msg("row %zu in pieces of %zu: %s", i, size, mu_buf_str(&steps));
            }
            mu_buf_release(&steps);
            plug_answer_release(&a);
        }
    }
}

static void no_field_can_add_a_line_to_a_request(void **state)
{
    (void)state;
    static const struct {
        const char *target, *name, *value, *body, *text; /* text is NULL: refused */
    } rows[] = {
        {"/a?b", "X", "y z", "",
         "PUT /a?b HTTP/1.1\r\nHost: h\r\nX: y z\r\nContent-Length: 0\r\n\r\n"},
        {"/", "X", NULL, NULL, "PUT / HTTP/1.1\r\nHost: h\r\n\r\n"},
        {"/a HTTP/1.0", "X", "y", NULL, NULL},
        {"/a\nb", "X", "y", NULL, NULL},
        {"/", "X: y", "z", NULL, NULL},
        {"/", "X", "y\rZ: 1", NULL, NULL},
        {"/", "X", "y\nZ: 1", "body", NULL},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_buf out;
        mu_buf_init(&out, 1024);
        plug_request_begin(&out, "PUT", rows[i].target, "h");
        plug_request_header(&out, rows[i].name, rows[i].value);
        plug_request_end(&out, rows[i].body,
                         rows[i].body != NULL ? strlen(rows[i].body) : 0);
        assert_int_equal(mu_buf_ok(&out), rows[i].text != NULL);
        if (rows[i].text != NULL) {
            assert_string_equal(mu_buf_str(&out), rows[i].text);
        }
        mu_buf_release(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_is_read_alike_when_cut_at_any_byte),
        cmocka_unit_test(no_field_can_add_a_line_to_a_request),
    };
    return cmocka_run_group_tests_name("http_wire", tests, NULL, NULL);
}
