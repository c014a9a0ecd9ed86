/* When the host of a former master counts as down. The sockets are real, and the test
 * fires the timer. A listener that drops all packets is the host without power. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <linux/filter.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "probes.h"

static struct mu_timer {
    mu_cb cb;
    void *arg;
} timer;

static struct mu_timer *
start_timer(const struct mu_host *host, uint64_t ms, mu_cb cb, void *arg)
{
    (void)host;
    (void)ms;
    assert_true(timer.cb == NULL);
    timer = (struct mu_timer){cb, arg};
    return &timer;
}

static void cancel_timer(const struct mu_host *host, struct mu_timer *t)
{
    (void)host;
    t->cb = NULL;
}

static void end_probes(int count)
{
    for (; count > 0 && timer.cb != NULL; count--) {
        mu_cb cb = timer.cb;
        timer.cb = NULL;
        cb(timer.arg);
    }
}

enum behavior { ACCEPTS, REFUSES, DROPS };

static void set_behavior(int listener, enum behavior behavior)
{
    struct sock_filter rule =
        BPF_STMT(BPF_RET | BPF_K, behavior == DROPS ? 0 : UINT32_MAX);
    const struct sock_fprog filter = {1, &rule};
    assert_int_equal(
        setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)), 0);
    if (behavior == REFUSES) {
        assert_int_equal(shutdown(listener, SHUT_RDWR), 0);
    }
}

static int open_listener(uint32_t *out_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(fd, 64), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
    *out_port = ntohs(address.sin_port);
    return fd;
}

static void only_a_host_that_has_stopped_responding_is_down(void **state)
{
    (void)state;
    static const struct {
        enum behavior as_member, after_leaving, later;
        int later_probes;
        bool is_down;
    } cases[] = {
        {ACCEPTS, DROPS, DROPS, 8, true},      /* power cut */
        {ACCEPTS, DROPS, DROPS, 0, false},     /* too early to tell */
        {ACCEPTS, DROPS, DROPS, 40, false},    /* no recent probe */
        {ACCEPTS, DROPS, ACCEPTS, 8, false},   /* brief partition */
        {ACCEPTS, ACCEPTS, ACCEPTS, 8, false}, /* frozen master */
        {ACCEPTS, REFUSES, DROPS, 8, false},   /* stopped master */
        {DROPS, DROPS, DROPS, 8, false},       /* firewall */
    };
    const struct mu_host host = {.timer_start = start_timer,
                                 .timer_cancel = cancel_timer};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct zke_probes probes = {.host = &host};
        struct mu_member member = {.struct_size = sizeof(member),
                                   .id = "1",
                                   .hostname = "one",
                                   .ip = "127.0.0.1"};
        int listener = open_listener(&member.port);
        set_behavior(listener, cases[i].as_member);
        zke_probes_update(&probes, (const struct mu_member *[]){&member}, 1);
        end_probes(10);
        assert_false(zke_probes_is_down(&probes, "one"));
        set_behavior(listener, cases[i].after_leaving);
        zke_probes_update(&probes, NULL, 0);
        end_probes(3);
        set_behavior(listener, cases[i].later);
        end_probes(cases[i].later_probes);
        assert_int_equal(zke_probes_is_down(&probes, "one"), cases[i].is_down);
        assert_false(zke_probes_is_down(&probes, "two"));
        zke_probes_release(&probes);
        assert_true(timer.cb == NULL);
        assert_int_equal(close(listener), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_host_that_has_stopped_responding_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
