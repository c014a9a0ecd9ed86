/* A relay passes one request to a stream, and then copies bytes in both directions. */
#include <errno.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/prng.h"
#include "kit/relay.h"
#include "relay_kit.h"

struct rig {
    struct relay_kit kit;
    struct plug_relays relays;
    struct mu_http_exchange x;
    struct mu_stream *target;
    int refused, over;
};

static void
on_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    struct rig *r = arg;
    r->refused++;
    if (x != NULL) {
        assert_false(x->is_answered);
        x->is_answered = true;
        x->status = status;
        (void)snprintf(x->text, sizeof(x->text), "%s", text);
    }
}

static void on_over(void *arg)
{
    struct rig *r = arg;
    r->over++;
}

static const struct plug_relay_end relay_end = {.refused = on_refused, .over = on_over};

static void open_rig(struct rig *r)
{
    memset(r, 0, sizeof(*r));
    relay_kit_open(&r->kit);
    r->relays =
        (struct plug_relays){.host = &r->kit.host, .self = "us:5050", .answer_ms = 1000};
}

static void close_rig(struct rig *r)
{
    assert_int_equal(r->relays.count, 0);
    assert_int_equal(r->refused + r->over, 1);
    relay_kit_end_exchange(&r->x);
    relay_kit_close(&r->kit);
}

/* Relay the request in r->x to a new target. */
static void relay(struct rig *r, const char *path)
{
    struct mu_error err;
    struct plug_relay *p = plug_relay_begin(&r->relays, &r->x, &relay_end, r);
    assert_int_equal(r->kit.host.stream_connect(&r->kit.host, "them:1", 1000,
                                                &plug_relay_target, p, &r->target, &err),
                     0);
    plug_relay_send(p, r->target, path, path != NULL ? "b=1" : NULL);
}

static void ask(struct rig *r, const struct mu_http_header *headers, size_t count)
{
    relay_kit_ask(&r->x, "GET", "/a", headers, count, "");
    relay(r, NULL);
    relay_kit_open_stream(r->target);
}

static char *hear_all(struct mu_stream *s)
{
    char *all = mu_xalloc(s->out.len + 1);
    all[relay_kit_hear(s, all, s->out.len)] = '\0';
    return all;
}

static void the_request_is_passed_on_without_hop_by_hop_headers(void **state)
{
    (void)state;
    static const struct mu_http_header headers[] = {
        {"Host", "us:8080"},
        {"Connection", "keep-alive, X-Hop"},
        {"X-Hop", "left behind"},
        {"X-Own", "kept"},
        {"Accept-Encoding", "gzip"},
        {"Content-Encoding", "gzip"}, /* the server has decompressed the body */
        {"Content-Length", "9"},
        {"X-Forwarded-For", "10.0.0.1"},
    };
    struct rig r;
    open_rig(&r);
    relay_kit_ask(&r.x, "POST", "/a", headers, MU_COUNT_OF(headers), "hello");
    relay(&r, "/b%20c");
    relay_kit_open_stream(r.target);
    char *got = hear_all(r.target);
    assert_string_equal(got, "POST /b%20c?b=1 HTTP/1.1\r\n"
                             "Host: us:8080\r\n"
                             "X-Own: kept\r\n"
                             "X-Forwarded-For: 10.0.0.1, 10.0.0.9\r\n"
                             "Via: 1.1 us:5050\r\n"
                             "X-Muster-Passed-By: us:5050\r\n"
                             "Accept-Encoding: gzip\r\n"
                             "Connection: close\r\n"
                             "Content-Length: 5\r\n"
                             "\r\nhello");
    free(got);
    relay_kit_say(r.target, "HTTP/1.1 200 OK\r\n", 17);
    assert_true(r.x.is_taken);
    relay_kit_say(r.target, "\r\nx", 3);
    /* A second request must not reach the target. */
    relay_kit_say(&r.x.client, "GET /", 5);
    assert_int_equal(r.target->out.len, 0);
    relay_kit_end_stream(r.target, 0, "end");
    got = hear_all(&r.x.client);
    assert_string_equal(got, "HTTP/1.1 200 OK\r\n\r\nx");
    free(got);
    close_rig(&r);
}

static void an_upgraded_connection_passes_in_both_directions(void **state)
{
    (void)state;
    static const struct mu_http_header headers[] = {{"Connection", "keep-alive, Upgrade"},
                                                    {"Upgrade", "websocket"},
                                                    {"Sec-WebSocket-Key", "k"}};
    struct rig r;
    open_rig(&r);
    ask(&r, headers, MU_COUNT_OF(headers));
    char *got = hear_all(r.target);
    assert_non_null(strstr(got, "Connection: Upgrade, close\r\nUpgrade: websocket\r\n"));
    assert_non_null(strstr(got, "Sec-WebSocket-Key: k\r\n"));
    free(got);
    relay_kit_say(r.target, "101", 3);
    relay_kit_say(&r.x.client, "ping", 4);
    got = hear_all(r.target);
    assert_string_equal(got, "ping");
    free(got);
    relay_kit_end_stream(&r.x.client, 0, "end");
    assert_true(r.target->is_closed);
    close_rig(&r);
}

/* ---- no answer ---- */

static void without_an_answer_the_client_gets_an_error(void **state)
{
    (void)state;
    static const struct {
        bool is_opened;
        int closed; /* 1: the target does not close */
        int status;
        const char *text;
    } rows[] = {
        {false, -ECONNREFUSED, 503, "why"},
        {false, -ETIMEDOUT, 503, "why"},
        {true, -ECONNRESET, 502, "why"},
        {true, 0, 502, "the other side has closed the connection without an answer"},
        {true, 1, 504, "the other side has not responded in time"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct rig r;
        open_rig(&r);
        relay_kit_ask(&r.x, "GET", "/a", NULL, 0, "");
        relay(&r, NULL);
        if (rows[i].is_opened) {
            relay_kit_open_stream(r.target);
        }
        if (rows[i].closed <= 0) {
            relay_kit_end_stream(r.target, rows[i].closed, "why");
        } else {
            relay_kit_advance(&r.kit, 1000);
        }
        assert_int_equal(r.x.status, rows[i].status);
        assert_string_equal(r.x.text, rows[i].text);
        close_rig(&r);
    }
}

static void a_client_that_leaves_early_ends_the_relay(void **state)
{
    (void)state;
    struct rig r;
    open_rig(&r);
    ask(&r, NULL, 0);
    relay_kit_hang_up(&r.x);
    assert_int_equal(r.over, 1);
    assert_true(r.target->is_closed);
    close_rig(&r);
}

static void stop_ends_every_relay(void **state)
{
    (void)state;
    for (int is_answered = 0; is_answered < 2; is_answered++) {
        struct rig r;
        open_rig(&r);
        ask(&r, NULL, 0);
        if (is_answered) {
            relay_kit_say(r.target, "x", 1);
        }
        plug_relays_stop(&r.relays);
        /* Not 503, because the target may have carried out the request. */
        assert_int_equal(r.x.status, is_answered ? 0 : 502);
        close_rig(&r);
    }
}

/* ---- back-pressure ---- */

enum { TOTAL = 700000 };

/* One direction of the relay. The value of each byte depends on its position, so the test
 * notices bytes that are lost, repeated or out of order. */
struct flow {
    struct mu_stream *from, *to;
    size_t said, heard;
};

static char byte_at(size_t i)
{
    return (char)(i * 7 + i / 251);
}

static void step(struct flow *f, struct mu_prng *random)
{
    static char piece[65536];
    size_t len = mu_prng_below(random, mu_prng_chance(random, 500000) ? 100 : 65536) + 1;
    /* The peer cannot send while the stream is paused, just as with a full socket. */
    if (mu_prng_chance(random, 500000) && f->said < TOTAL && !f->from->is_paused) {
        len = len < TOTAL - f->said ? len : TOTAL - f->said;
        for (size_t i = 0; i < len; i++) {
            piece[i] = byte_at(f->said + i);
        }
        f->said += len;
        relay_kit_say(f->from, piece, len);
    } else {
        len = relay_kit_hear(f->to, piece, len);
        for (size_t i = 0; i < len; i++) {
            assert_int_equal(piece[i], byte_at(f->heard + i));
        }
        f->heard += len;
    }
    assert_true(f->to->out.len <= MU_STREAM_LOW_BYTES + sizeof(piece));
}

static void all_bytes_pass_in_order_at_any_speed(void **state)
{
    (void)state;
    static const struct mu_http_header upgrade[] = {{"Upgrade", "x"}};
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct rig r;
        struct mu_prng random;
        mu_prng_seed(&random, seed);
        open_rig(&r);
        ask(&r, upgrade, 1);
        free(hear_all(r.target));
        relay_kit_say(r.target, "101", 3);
        free(hear_all(&r.x.client));
        struct flow flows[2] = {{.from = r.target, .to = &r.x.client},
                                {.from = &r.x.client, .to = r.target}};
        while (flows[0].heard < TOTAL || flows[1].heard < TOTAL) {
            step(&flows[mu_prng_below(&random, 2)], &random);
        }
        relay_kit_end_stream(r.target, 0, "end");
        close_rig(&r);
    }
}

#define GUARD "X-Guard: on\r\n"

static void the_lines_of_answer_head_are_added_to_each_answer(void **state)
{
    static const char answer[] = "HTTP/1.1 200 OK\r\nA: b\r\n\r\nbody";
    (void)state;
    /* The answer arrives in two parts. The loop tries every split position. */
    for (size_t first = 1; first < sizeof(answer) - 1; first++) {
        struct rig r;
        open_rig(&r);
        r.relays.answer_head = GUARD;
        ask(&r, NULL, 0);
        relay_kit_say(r.target, answer, first);
        relay_kit_say(r.target, answer + first, sizeof(answer) - 1 - first);
        relay_kit_end_stream(r.target, 0, "end");
        char *got = hear_all(&r.x.client);
        assert_string_equal(got, "HTTP/1.1 200 OK\r\n" GUARD "A: b\r\n\r\nbody");
        free(got);
        close_rig(&r);
    }
}

static void a_less_trusted_target_gets_no_password_or_cookie(void **state)
{
    static const struct mu_http_header headers[] = {{"authorization", "Bearer mine"},
                                                    {"Cookie", "a=mine"}};
    (void)state;
    for (int is_trusted = 0; is_trusted < 2; is_trusted++) {
        struct rig r;
        open_rig(&r);
        r.relays.answer_head = is_trusted ? NULL : GUARD;
        ask(&r, headers, MU_COUNT_OF(headers));
        char *got = hear_all(r.target);
        assert_int_equal(strstr(got, "mine") != NULL, is_trusted);
        free(got);
        relay_kit_end_stream(r.target, 0, "end");
        close_rig(&r);
    }
}

static void an_answer_that_would_bypass_answer_head_gives_502(void **state)
{
    static const char *const answers[] = {
        "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\n",
        "HTTP/1.1 101 Switching Protocols\r\n", /* the client asked for no upgrade */
        "<html>\n",
        "HTTP/2 200\r\n",
        "\r\n",
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(answers); i++) {
        struct rig r;
        open_rig(&r);
        r.relays.answer_head = GUARD;
        ask(&r, NULL, 0);
        relay_kit_say(r.target, answers[i], strlen(answers[i]));
        assert_int_equal(r.x.status, 502);
        close_rig(&r);
    }
    /* A status line that never ends. */
    struct rig r;
    char line[2000];
    open_rig(&r);
    r.relays.answer_head = GUARD;
    ask(&r, NULL, 0);
    memset(line, 'x', sizeof(line));
    relay_kit_say(r.target, line, sizeof(line));
    assert_int_equal(r.x.status, 502);
    close_rig(&r);
}

static void a_requested_protocol_upgrade_passes_although_answer_head_is_set(void **state)
{
    static const struct mu_http_header headers[] = {{"Connection", "Upgrade"},
                                                    {"Upgrade", "muster-exec"}};
    static const char answer[] = "HTTP/1.1 101 Switching Protocols\r\nA: b\r\n\r\nx";
    struct rig r;
    (void)state;
    open_rig(&r);
    r.relays.answer_head = GUARD;
    ask(&r, headers, MU_COUNT_OF(headers));
    relay_kit_say(r.target, answer, sizeof(answer) - 1);
    char *got = hear_all(&r.x.client);
    assert_string_equal(got, answer);
    free(got);
    relay_kit_end_stream(r.target, 0, "end");
    close_rig(&r);
}

static void path_after_removes_the_first_segments_of_a_path(void **state)
{
    (void)state;
    assert_string_equal(plug_relay_path_after("/a/b/c%20d/", 2), "/c%20d/");
    assert_string_equal(plug_relay_path_after("/a/b", 2), "/");
    assert_string_equal(plug_relay_path_after("/a/b/", 2), "/");
    assert_string_equal(plug_relay_path_after("/a", 5), "/");
    assert_string_equal(plug_relay_path_after("/a/b", 0), "/a/b");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_request_is_passed_on_without_hop_by_hop_headers),
        cmocka_unit_test(an_upgraded_connection_passes_in_both_directions),
        cmocka_unit_test(without_an_answer_the_client_gets_an_error),
        cmocka_unit_test(a_client_that_leaves_early_ends_the_relay),
        cmocka_unit_test(stop_ends_every_relay),
        cmocka_unit_test(all_bytes_pass_in_order_at_any_speed),
        cmocka_unit_test(the_lines_of_answer_head_are_added_to_each_answer),
        cmocka_unit_test(a_less_trusted_target_gets_no_password_or_cookie),
        cmocka_unit_test(an_answer_that_would_bypass_answer_head_gives_502),
        cmocka_unit_test(a_requested_protocol_upgrade_passes_although_answer_head_is_set),
        cmocka_unit_test(path_after_removes_the_first_segments_of_a_path),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
