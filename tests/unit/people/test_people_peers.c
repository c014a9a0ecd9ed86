/* A standby's questions about tokens. The test is the clock and the leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "credentials/digest.h"
#include "peers.h"

static struct world {
    struct people p;
    uint64_t now_ms;
    struct mu_http_ask asks[400];
    size_t asked, answered, asked_right, admitted;
} w;

static uint64_t now_ms(const struct mu_host *h)
{
    (void)h;
    return w.now_ms;
}

static const char *own_address(const struct mu_host *h)
{
    (void)h;
    return "127.0.0.1:1";
}

static int request(const struct mu_host *h,
                   const struct mu_http_ask *ask,
                   struct mu_http_call **out_call,
                   struct mu_error *err)
{
    (void)h;
    (void)err;
    *out_call = NULL;
    w.asks[w.asked++] = *ask;
    w.asked_right += strstr(ask->body, "right") != NULL;
    return 0;
}

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    (void)type;
    (void)key;
    cb(arg, &(struct mu_master_row){.leader = &(struct mu_member){.ip = "127.0.0.1"}});
    return 1;
}

static int
get(struct mu_store *s, const char *key, struct mu_slice *out, struct mu_error *err)
{
    (void)s;
    (void)out;
    return mu_fail(err, MU_E_NOT_LEADER, "%s", key);
}

/* Answer the oldest question. */
static void answer(int status)
{
    mu_auto_free char *body = mu_xasprintf("{\"status\":%d,\"text\":\"{}\"}", status);
    assert_true(w.answered < w.asked);
    const struct mu_http_ask *ask = &w.asks[w.answered++];
    ask->on_done(ask->arg, &(struct mu_http_answer){.status = 200, .body = body});
}

static void on_learned(void *arg)
{
    struct mu_identity who;
    w.admitted += ppl_guest_identify(arg, "right", &who, NULL) == 0;
}

static void learn(const char *token)
{
    ppl_guest_learn(&w.p, token, on_learned, &w.p);
}

static int set_up(void **state)
{
    static const struct mu_host host = {
        .now_ms = now_ms, .http_request = request, .master_address = own_address};
    static const struct mu_core core = {.query = query};
    static const struct mu_store_calls calls = {.get = get};
    (void)state;
    /* Nothing looks into the store or the timer. */
    w.p = (struct people){.host = &host,
                          .core = &core,
                          .questions = {.host = &host, .core = &core},
                          .records = {.calls = &calls, .part = (void *)&w},
                          .is_running = true,
                          .retry = (void *)&w};
    w.asked = w.answered = w.asked_right = w.admitted = 0;
    w.now_ms = 1000;
    return digest_start(NULL);
}

static int tear_down(void **state)
{
    (void)state;
    while (w.answered < w.asked) {
        answer(MU_E_INVALID);
    }
    w.p.is_running = false;
    ppl_guests_settle(&w.p);
    mu_map_release(&w.p.guests);
    mu_map_release(&w.p.known);
    return 0;
}

static void a_slow_answer_admits_no_late_request(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++, w.now_ms += 400) {
        learn("right");
    }
    answer(0);
    assert_int_equal(w.admitted, 2);
    ppl_guests_settle(&w.p);
    answer(0);
    assert_int_equal(w.admitted, 4);
}

static void on_signed_out(void *arg, int status, const char *text)
{
    (void)arg;
    (void)text;
    assert_true(status < 0);
}

static void other_questions_keep_no_token_waiting(void **state)
{
    (void)state;
    for (int i = 0; i < 500; i++) {
        ppl_ask_leader(&w.p, json_pack("{s:s}", "ask", "sign-out"), on_signed_out, NULL);
    }
    learn("right");
    assert_int_equal(w.asked_right, 1);
}

static void wrong_tokens_do_not_pass_one_that_waits(void **state)
{
    (void)state;
    for (int i = 0; i < 32; i++) {
        learn(ppl_random(32).s);
    }
    learn("right");
    assert_int_equal(w.asked_right, 0);
    answer(MU_E_INVALID);
    learn("wrong");
    ppl_guests_settle(&w.p);
    assert_int_equal(w.asked_right, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_slow_answer_admits_no_late_request),
        TEST(other_questions_keep_no_token_waiting),
        TEST(wrong_tokens_do_not_pass_one_that_waits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
