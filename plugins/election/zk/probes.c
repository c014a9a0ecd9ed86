/* See probes.h. */
#include "probes.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "peers/member.h"

/* A series of probes ends at the first response, or after MISSES_MAX. */
enum { PROBE_TIMEOUT_MS = 500, MISSES_IF_DOWN = 4, MISSES_MAX = 30 };

struct zke_probed_master {
    struct zke_probed_master *next;
    const struct mu_host *host;
    struct mu_member member;
    bool has_responded, has_left;
    struct mu_timer *timer; /* NULL: no probe is running */
    int fd;                 /* of the running probe */
    unsigned misses;
};

/* Returns a connecting socket, or -1. */
static int open_probe_socket(const struct mu_member *m)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *to;
    mu_auto_free char *port = plug_format("%u", m->port);
    if (getaddrinfo(m->ip, port, &hints, &to) != 0) {
        return -1;
    }
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS) {
        (void)close(fd); /* nothing was written */
        fd = -1;
    }
    freeaddrinfo(to);
    return fd;
}

static bool has_probe_response(int fd)
{
    int error = 0;
    socklen_t len = sizeof(error);
    return poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, 0) == 1 &&
           getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 &&
           (error == 0 || error == ECONNREFUSED || error == ECONNRESET);
}

static void on_probe_timeout(void *arg);

/* A local error ends the series, so the host does not count as down. */
static void start_host_probe(struct zke_probed_master *m)
{
    m->fd = open_probe_socket(&m->member);
    if (m->fd >= 0) {
        m->timer = m->host->timer_start(m->host, PROBE_TIMEOUT_MS, on_probe_timeout, m);
    }
}

static void on_probe_timeout(void *arg)
{
    struct zke_probed_master *m = arg;
    bool has_response = has_probe_response(m->fd);
    m->timer = NULL;
    (void)close(m->fd); /* nothing was written */
    m->has_responded |= has_response;
    m->misses = has_response ? 0 : m->misses + 1;
    if (!has_response && m->misses < MISSES_MAX) {
        start_host_probe(m);
    }
}

static void drop_probed_master(struct zke_probed_master **at)
{
    struct zke_probed_master *m = *at;
    *at = m->next;
    if (m->timer != NULL) {
        m->host->timer_cancel(m->host, m->timer);
        (void)close(m->fd); /* nothing was written */
    }
    plug_member_release(&m->member);
    free(m);
}

static void add_probed_master(struct zke_probes *p, const struct mu_member *member)
{
    for (const struct zke_probed_master *m = p->masters; m != NULL; m = m->next) {
        if (!m->has_left && strcmp(m->member.id, member->id) == 0) {
            return;
        }
    }
    struct zke_probed_master *added = PLUG_NEW(struct zke_probed_master);
    *added = (struct zke_probed_master){.next = p->masters, .host = p->host};
    plug_member_copy(&added->member, member);
    p->masters = added;
    start_host_probe(added);
}

static bool
has_member_id(const struct mu_member *const *members, size_t count, const char *id)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(members[i]->id, id) == 0) {
            return true;
        }
    }
    return false;
}

void zke_probes_update(struct zke_probes *p,
                       const struct mu_member *const *members,
                       size_t count)
{
    for (struct zke_probed_master **at = &p->masters; *at != NULL;) {
        struct zke_probed_master *m = *at;
        if (!m->has_left && !has_member_id(members, count, m->member.id)) {
            m->has_left = true;
            if (m->has_responded) {
                start_host_probe(m);
            }
        }
        if (m->has_left && (!m->has_responded || m->timer == NULL)) {
            drop_probed_master(at);
        } else {
            at = &m->next;
        }
    }
    for (size_t i = 0; i < count; i++) {
        add_probed_master(p, members[i]);
    }
}

bool zke_probes_is_down(const struct zke_probes *p, const char *hostname)
{
    for (const struct zke_probed_master *m = p->masters; m != NULL; m = m->next) {
        if (m->has_left && m->timer != NULL && m->misses >= MISSES_IF_DOWN &&
            strcmp(m->member.hostname, hostname) == 0) {
            return true;
        }
    }
    return false;
}

void zke_probes_release(struct zke_probes *p)
{
    while (p->masters != NULL) {
        drop_probed_master(&p->masters);
    }
}
