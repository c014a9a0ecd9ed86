/* Probes from inside a container's network. A thread of the test has its own network
 * namespace and stands for the container's process. */
#include "probe_kit.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

struct place {
    pthread_t thread;
    sem_t is_made, is_over;
    int status; /* 0, or a negative errno */
    int64_t tid;
    int fd; /* bound to 127.0.0.1 in that namespace */
};

static int make_network(struct place *p)
{
    if (unshare(CLONE_NEWNET) != 0) {
        return -errno;
    }
    p->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    if (p->fd < 0 || ioctl(p->fd, SIOCSIFFLAGS, &lo) != 0 ||
        bind(p->fd, (const struct sockaddr *)&at, sizeof(at)) != 0) {
        return -errno;
    }
    return 0;
}

static void *live(void *arg)
{
    struct place *p = arg;
    p->tid = gettid();
    p->status = make_network(p);
    sem_post(&p->is_made);
    sem_wait(&p->is_over);
    return NULL;
}

static void enter(struct place *p)
{
    *p = (struct place){.fd = -1};
    assert_int_equal(sem_init(&p->is_made, 0, 0), 0);
    assert_int_equal(sem_init(&p->is_over, 0, 0), 0);
    assert_int_equal(pthread_create(&p->thread, NULL, live, p), 0);
    sem_wait(&p->is_made);
}

static void leave(struct place *p)
{
    sem_post(&p->is_over);
    assert_int_equal(pthread_join(p->thread, NULL), 0);
    sem_destroy(&p->is_made);
    sem_destroy(&p->is_over);
}

static struct mu_probe inside(uint32_t protocol, uint16_t port, int64_t pid)
{
    struct mu_probe p = kit_probe(protocol, port, "/");
    p.is_inside = true;
    p.pid = pid;
    return p;
}

static void a_probe_reaches_a_port_in_the_network_namespace_of_the_container(void **state)
{
    (void)state;
    static struct kit k;
    struct place there;
    kit_open(&k);
    enter(&there);
    if (there.status == -EPERM) {
        leave(&there);
        kit_close(&k);
        skip(); /* only root can make network namespaces */
    }
    assert_int_equal(there.status, 0);
    struct kit_server s = {.answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"};
    kit_serve_on(&k, &s, there.fd);
    /* In the agent's own network, no server listens on that port. */
    assert_int_equal(kit_ask(&k, kit_probe(MU_CHECK_TCP, s.port, NULL))->end,
                     MU_PROBE_FAILED);
    const struct mu_probe_outcome *o =
        kit_ask(&k, inside(MU_CHECK_HTTP, s.port, there.tid));
    assert_int_equal(o->end, MU_PROBE_ANSWERED);
    assert_int_equal(o->status, 200);
    for (int i = 0; i < 500; i++) {
        kit_start(&k, inside(MU_CHECK_TCP, s.port, there.tid), NULL);
    }
    kit_expect(&k, 500);
    assert_int_equal(k.outcome.status, 1);
    /* From 1.45 on, libuv accepts one connection in each turn. */
    for (int i = 0; i < 501 && s.connections < 501; i++) {
        test_host_turn(k.th, 1);
    }
    assert_int_equal(s.connections, 501);
    /* The prober's threads must have returned to the agent's own network. */
    struct kit_server here = {0};
    kit_serve(&k, &here);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(kit_ask(&k, inside(MU_CHECK_TCP, here.port, getpid()))->status,
                         1);
    }
    struct mu_probe p = inside(MU_CHECK_TCP, s.port, there.tid);
    uint64_t token = p.token;
    kit_start(&k, p, NULL);
    /* The prober is still opening the socket. */
    prober_cancel(k.prober, token);
    /* This probe is still running when the test ends. */
    kit_start(&k, inside(MU_CHECK_TCP, s.port, there.tid), NULL);
    kit_unserve(&k, &here);
    kit_unserve(&k, &s);
    kit_close(&k);
    leave(&there);
}

static void a_probe_fails_with_a_reason_if_the_container_process_is_gone(void **state)
{
    (void)state;
    static struct kit k;
    kit_open(&k);
    static const int64_t pids[] = {0, INT32_MAX};
    for (size_t i = 0; i < 2; i++) {
        const struct mu_probe_outcome *o = kit_ask(&k, inside(MU_CHECK_TCP, 80, pids[i]));
        assert_int_equal(o->end, MU_PROBE_FAILED);
        assert_non_null(strstr(o->text, "the container's network cannot be entered"));
    }
    kit_close(&k);
}

/* A server in the test's own network. Returns -1 if the kernel lacks IPv6. */
static int open_server(const char *address, bool is_v6_only, uint16_t *out_port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_v4 = inet_pton(AF_INET, address, &v4.sin_addr) == 1;
    struct sockaddr *at = is_v4 ? (struct sockaddr *)&v4 : (struct sockaddr *)&v6;
    socklen_t len = is_v4 ? sizeof(v4) : sizeof(v6);
    int fd = socket(at->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), only = is_v6_only;
    if (fd < 0) {
        return -1;
    }
    if (!is_v4) {
        assert_int_equal(inet_pton(AF_INET6, address, &v6.sin6_addr), 1);
        assert_int_equal(setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only, sizeof(only)),
                         0);
    }
    assert_int_equal(bind(fd, at, len), 0);
    assert_int_equal(getsockname(fd, at, &len), 0);
    assert_int_equal(listen(fd, 1), 0);
    *out_port = ntohs(is_v4 ? v4.sin_port : v6.sin6_port);
    return fd;
}

static struct mu_probe listing(const char *address, int64_t pid)
{
    struct mu_probe p = kit_probe(MU_CHECK_TCP, 0, NULL);
    p.is_listing = true;
    p.pid = pid;
    (void)snprintf(p.address, sizeof(p.address), "%s", address);
    return p;
}

static void try_servers(struct kit *k)
{
    /* 127.0.0.2 stands for the container's address. */
    static const struct {
        const char *address;
        bool is_v6_only, is_listed;
    } servers[] = {{"0.0.0.0", false, true},
                   {"127.0.0.2", false, true},
                   {"127.0.0.1", false, false},
                   {"::", false, true},
                   {"::", true, false},
                   {"::ffff:127.0.0.2", false, true},
                   {"::ffff:127.0.0.1", false, false}};
    for (size_t i = 0; i < sizeof(servers) / sizeof(servers[0]); i++) {
        uint16_t port;
        int fd = open_server(servers[i].address, servers[i].is_v6_only, &port);
        if (fd < 0) {
            continue;
        }
        char expected[8] = "";
        if (servers[i].is_listed) {
            (void)snprintf(expected, sizeof(expected), "%u", port);
        }
        assert_int_equal(kit_ask(k, listing("127.0.0.2", gettid()))->end,
                         MU_PROBE_ANSWERED);
        assert_string_equal(k->body, expected);
        assert_int_equal(close(fd), 0);
    }
}

static void a_listing_has_only_the_ports_that_peers_can_reach(void **state)
{
    (void)state;
    static struct kit k;
    struct place there;
    kit_open(&k);
    enter(&there);
    if (there.status == -EPERM) {
        leave(&there);
        kit_close(&k);
        skip(); /* only root can make network namespaces */
    }
    char path[64];
    (void)snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)there.tid);
    int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    int theirs = open(path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(close(there.fd), 0);
    assert_int_equal(setns(theirs, CLONE_NEWNET), 0);
    try_servers(&k);
    assert_int_equal(setns(own, CLONE_NEWNET), 0);
    /* The namespace belongs to another container. */
    assert_int_equal(kit_ask(&k, listing("10.0.0.9", there.tid))->end, MU_PROBE_FAILED);
    kit_start(&k, listing("127.0.0.2", there.tid), NULL); /* it outlasts the test */
    assert_int_equal(close(own) + close(theirs), 0);
    kit_close(&k);
    leave(&there);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            a_probe_reaches_a_port_in_the_network_namespace_of_the_container),
        cmocka_unit_test(a_probe_fails_with_a_reason_if_the_container_process_is_gone),
        cmocka_unit_test(a_listing_has_only_the_ports_that_peers_can_reach),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
