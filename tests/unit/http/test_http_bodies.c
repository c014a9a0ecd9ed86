/* The server limits the total size of all request bodies, and the total size of all
 * unread answers. These limits keep a large number of clients from using up the
 * memory. */
#include "http_fixture.h"

#include <stdio.h>

#include "gzip/http_gzip.h"

#define HOST "Host: x\r\n"

enum { SIZE = 60000 };

static const struct http_server_config budget = {.max_bodies = 110000};
static char zeros[SIZE];

/* Open a connection and send all but the last byte of a body. */
static int begin_upload(struct fx *f)
{
    struct http_server_stats before;
    char head[128];
    int n = snprintf(head, sizeof(head),
                     "POST /echo HTTP/1.1\r\n" HOST "Content-Length: %d\r\n\r\n", SIZE);
    int fd = fx_connect(f);
    fx_stats(f, &before);
    fx_send(fd, head);
    fx_send_bytes(fd, zeros, SIZE - 1);
    fx_until_read(f, before.bytes_in + (uint64_t)n + SIZE - 1);
    return fd;
}

static void expect_status(struct fx *f, int fd, int status)
{
    struct fx_answer a;
    fx_expect(f, fd, &a);
    assert_int_equal(a.status, status);
    if (status == 503) {
        assert_string_equal(fx_header(&a, "retry-after"), "1");
    }
    fx_answer_release(&a);
}

static void a_large_body_beyond_the_budget_is_503_until_there_is_room(void **state)
{
    (void)state;
    struct fx *f = fx_open(&budget);
    int first = begin_upload(f);
    int second = fx_connect(f);
    fx_send(second, "POST /echo HTTP/1.1\r\n" HOST
                    "Content-Length: 60000\r\nExpect: 100-continue\r\n\r\n");
    expect_status(f, second, 503); /* without "100 Continue" before the 503 */
    assert_int_equal(
        fx_status_of(f, "POST /echo HTTP/1.1\r\n" HOST "Content-Length: 5\r\n\r\nsmall"),
        200);
    fx_send_bytes(first, zeros, 1);
    expect_status(f, first, 200);
    int third = begin_upload(f);
    fx_send_bytes(third, zeros, 1);
    expect_status(f, third, 200);
    fx_disconnect(f, third);
    fx_close(f);
}

static void a_disconnect_during_an_upload_frees_the_body_budget(void **state)
{
    (void)state;
    struct fx *f = fx_open(&budget);
    for (int i = 0; i < 5; i++) {
        struct http_server_stats stats;
        int fd = begin_upload(f);
        fx_disconnect(f, fd);
        do {
            fx_turn(f, -1, 100);
            fx_stats(f, &stats);
        } while (stats.connections_open > 0);
    }
    int fd = begin_upload(f);
    fx_send_bytes(fd, zeros, 1);
    expect_status(f, fd, 200);
    fx_close(f);
}

static void a_body_of_unknown_length_is_refused_when_it_grows(void **state)
{
    (void)state;
    struct fx *f = fx_open(&budget);
    (void)begin_upload(f);
    int fd = fx_connect(f);
    fx_send(fd,
            "POST /echo HTTP/1.1\r\n" HOST "Transfer-Encoding: chunked\r\n\r\nea60\r\n");
    fx_send_bytes(fd, zeros, SIZE);
    expect_status(f, fd, 503);
    fx_close(f);
}

static void the_unpacked_size_of_a_gzip_body_counts_against_the_budget(void **state)
{
    (void)state;
    struct fx *f = fx_open(&budget);
    (void)begin_upload(f);
    struct mu_buf packed;
    struct http_deflater *d = http_deflater_create();
    char head[160];
    mu_buf_init(&packed, SIZE);
    assert_int_equal(http_deflater_run(d, zeros, SIZE, true, &packed), 0);
    http_deflater_destroy(d);
    snprintf(head, sizeof(head),
             "POST /echo HTTP/1.1\r\n" HOST
             "Content-Encoding: gzip\r\nContent-Length: %zu\r\n\r\n",
             packed.len);
    int fd = fx_connect(f);
    fx_send(fd, head);
    fx_send_bytes(fd, packed.data, packed.len);
    expect_status(f, fd, 503);
    assert_int_equal(f->calls, 0);
    mu_buf_release(&packed);
    fx_close(f);
}

/* Clients ask for large answers and read them slowly. */
static void a_large_answer_is_503_while_too_many_bytes_are_unread(void **state)
{
    (void)state;
    struct fx *f = fx_open(&(struct http_server_config){.max_unsent = 100000});
    int slow = fx_connect(f);
    fx_send(slow, "GET /big?n=20000000 HTTP/1.1\r\n" HOST "\r\n");
    struct http_server_stats stats;
    do {
        fx_turn(f, -1, 100);
        fx_stats(f, &stats);
    } while (stats.responses[2] == 0);
    static const char large[] = "GET /big?n=100000 HTTP/1.1\r\n" HOST "\r\n";
    int fd = fx_connect(f);
    fx_send(fd, large);
    expect_status(f, fd, 503);
    assert_int_equal(fx_status_of(f, "GET /hello HTTP/1.1\r\n" HOST "\r\n"), 200);
    expect_status(f, slow, 200); /* the slow client has read everything */
    assert_int_equal(fx_status_of(f, large), 200);
    fx_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_body_beyond_the_budget_is_503_until_there_is_room),
        cmocka_unit_test(a_disconnect_during_an_upload_frees_the_body_budget),
        cmocka_unit_test(a_body_of_unknown_length_is_refused_when_it_grows),
        cmocka_unit_test(the_unpacked_size_of_a_gzip_body_counts_against_the_budget),
        cmocka_unit_test(a_large_answer_is_503_while_too_many_bytes_are_unread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
