#include "private/routes.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netpacket/packet.h>
#include <sys/ioctl.h>

#include <linux/rtnetlink.h>

#include "addresses.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "private/links.h"
#include "program.h"

/* These mark our routes and addresses, also for an agent whose work_dir is gone. */
#define ADDRESS_LABEL "lo:muster"
enum { ROUTE_PROTOCOL = 110 };

enum {
    SCRIPT_MAX = 64 * 1024 * 1024,
    ETHERNET_MTU = 1500,
    TUNNEL_OVERHEAD = 80, /* IPv6, UDP and WireGuard */
    /* VPNs replace the default route with a few routes of shorter prefixes. */
    NARROWEST_DEFAULT_BITS = 7
};

struct survey {
    const struct prv_holdings *held;
    struct mu_map routes; /* ours and the tasks': destination -> struct trf_route */
    struct trf_range wide_overlap, single_overlap;
    bool is_guarded;
    struct ifaddrs *links;
    struct mu_buf script;
};

static bool is_own_address(const struct prv_holdings *h, uint32_t address)
{
    bool is_own = address == h->range.first + 1;
    for (size_t i = 0; i < h->count; i++) {
        is_own |= (address ^ h->blocks[i].first) >> (32 - SVC_BLOCK_BITS) == 0;
    }
    return is_own;
}

static void on_surveyed_route(void *arg, const struct trf_route *route)
{
    struct survey *s = arg;
    const struct trf_range range = s->held->range, to = route->to;
    uint32_t bits =
        to.prefix_bits < range.prefix_bits ? to.prefix_bits : range.prefix_bits;
    bool overlaps = bits > NARROWEST_DEFAULT_BITS &&
                    (to.first ^ range.first) >> (32 - bits) == 0 &&
                    (route->type == RTN_UNICAST || route->type == RTN_LOCAL);
    bool is_main = route->table == RT_TABLE_MAIN;
    bool is_ours = is_main && route->protocol == ROUTE_PROTOCOL;
    if (is_ours || (is_main && overlaps && to.prefix_bits == 32)) {
        free(mu_map_put(&s->routes, trf_range_format(to).s,
                        plug_copy(route, sizeof(*route))));
    }
    if (is_ours) {
        s->is_guarded |= memcmp(&to, &range, sizeof(to)) == 0;
    } else if (overlaps && to.prefix_bits < 32) {
        s->wide_overlap = to;
    } else if (overlaps && !is_own_address(s->held, to.first)) {
        s->single_overlap = to;
    }
}

/* Returns 0 unless the entry is a link that is up. */
static uint32_t index_if_up(const struct ifaddrs *a)
{
    struct sockaddr_ll link = {0};
    if (a->ifa_addr == NULL) { /* a tunnel has no hardware address */
        return (a->ifa_flags & IFF_UP) != 0 ? if_nametoindex(a->ifa_name) : 0;
    }
    if (a->ifa_addr->sa_family == AF_PACKET && (a->ifa_flags & IFF_UP) != 0) {
        memcpy(&link, a->ifa_addr, sizeof(link));
    }
    return (uint32_t)link.sll_ifindex;
}

/* Returns 0 unless the entry is an address of ours. */
static uint32_t labelled_address(const struct ifaddrs *a)
{
    struct sockaddr_in in = {0};
    if (a->ifa_addr != NULL && a->ifa_addr->sa_family == AF_INET &&
        strcmp(a->ifa_name, ADDRESS_LABEL) == 0) {
        memcpy(&in, a->ifa_addr, sizeof(in));
    }
    return ntohl(in.sin_addr.s_addr);
}

static void want_address(struct survey *s, uint32_t address)
{
    for (const struct ifaddrs *a = s->links; a != NULL; a = a->ifa_next) {
        if (labelled_address(a) == address) {
            return;
        }
    }
    mu_buf_printf(&s->script, "address replace %s/32 dev lo label " ADDRESS_LABEL "\n",
                  trf_ip_format(address).s);
}

static void
want_route(struct survey *s, struct trf_range to, const char *name, uint32_t link)
{
    uint32_t source = s->held->blocks[0].first + 1;
    struct trf_ip text = trf_range_format(to);
    mu_auto_free struct trf_route *old = mu_map_remove(&s->routes, text.s);
    if (old == NULL || old->link != link || old->source != source) {
        mu_buf_printf(&s->script, "route replace %s dev %s src %s proto %d\n", text.s,
                      name, trf_ip_format(source).s,
                      to.prefix_bits == 32 ? RTPROT_STATIC : ROUTE_PROTOCOL);
    }
}

static void want_place(struct survey *s, const struct prv_plan *plan, const char *tunnel)
{
    const struct prv_place place = prv_place_of(s->held, 0);
    struct trf_ip range = trf_range_format(place.range);
    free(mu_map_remove(&s->routes, range.s));
    if (!s->is_guarded) {
        mu_buf_printf(&s->script, "route replace unreachable %s proto %d\n", range.s,
                      ROUTE_PROTOCOL);
    }
    want_address(s, prv_gateway(&place));
    want_address(s, prv_host_address(&place));
    for (const struct ifaddrs *a = s->links; a != NULL; a = a->ifa_next) {
        bool is_tunnel = strcmp(a->ifa_name, tunnel) == 0;
        uint32_t task = prv_link_address(a->ifa_name);
        uint32_t link = is_tunnel || task != 0 ? index_if_up(a) : 0;
        for (size_t i = 0; is_tunnel && link != 0 && i < plan->peer_count; i++) {
            const struct svc_node *peer = plan->peers[i];
            for (size_t k = 0; k < peer->block_count; k++) {
                want_route(s, (struct trf_range){peer->blocks[k].first, SVC_BLOCK_BITS},
                           tunnel, link);
            }
        }
        /* The kernel drops the tasks' routes when their source address goes. */
        if (link != 0 && task != 0 && is_own_address(s->held, task)) {
            want_route(s, (struct trf_range){task, 32}, a->ifa_name, link);
        }
    }
}

static void remove_the_rest(struct survey *s, const struct prv_plan *plan, bool has_place)
{
    mu_map_foreach (e, &s->routes) {
        const struct trf_route *route = e->value;
        if (route->protocol == ROUTE_PROTOCOL &&
            !(plan->keeps_old_peers && route->type == RTN_UNICAST)) {
            mu_buf_printf(&s->script, "route delete %s proto %d\n", e->key,
                          ROUTE_PROTOCOL);
        }
    }
    for (const struct ifaddrs *a = s->links; a != NULL; a = a->ifa_next) {
        uint32_t address = labelled_address(a);
        bool is_wanted = has_place && (address == s->held->range.first + 1 ||
                                       address == s->held->blocks[0].first + 1);
        if (address != 0 && !is_wanted) {
            mu_buf_printf(&s->script, "address delete %s/32 dev lo\n",
                          trf_ip_format(address).s);
        }
    }
}

int prv_routes_apply(struct prv_routes *r,
                     const struct prv_plan *plan,
                     const char *tunnel,
                     bool may_change,
                     struct mu_error *err)
{
    struct survey s = {.held = &plan->held};
    mu_buf_init(&s.script, SCRIPT_MAX);
    /* Only the default route may lead to a master. */
    if (plan->master_in_range != 0) {
        s.single_overlap = (struct trf_range){plan->master_in_range, 32};
    }
    int rc = trf_routes_each(on_surveyed_route, &s);
    rc = rc == 0 && may_change && getifaddrs(&s.links) < 0 ? -errno : rc;
    if (rc < 0) {
        mu_fail(err, rc, "the routes cannot be read: %s. Check this host",
                mu_strerror(rc));
    } else {
        bool is_running =
            s.is_guarded || memcmp(&r->guarded, &s.held->range, sizeof(r->guarded)) == 0;
        /* A network that runs has routes to single tasks, also in former blocks. */
        r->overlap = s.wide_overlap.prefix_bits != 0 || is_running ? s.wide_overlap
                                                                   : s.single_overlap;
        bool has_place = may_change && s.held->count > 0 &&
                         (is_running || r->overlap.prefix_bits == 0);
        if (has_place) {
            want_place(&s, plan, tunnel);
        }
        if (may_change) {
            remove_the_rest(&s, plan, has_place);
        }
        const char *const argv[] = {"ip", "-force", "-batch", "-", NULL};
        rc = s.script.len > 0 ? trf_program_run(argv, mu_buf_str(&s.script), NULL, err)
                              : 0;
        r->guarded = has_place && (rc == 0 || s.is_guarded) ? s.held->range
                                                            : (struct trf_range){0};
    }
    mu_map_foreach (e, &s.routes) {
        free(e->value);
    }
    mu_map_release(&s.routes);
    mu_buf_release(&s.script);
    if (s.links != NULL) {
        freeifaddrs(s.links);
    }
    return rc;
}

/* ---- the size of packets ---- */

static bool is_same_ip(const struct sockaddr *a, const struct sockaddr *b)
{
    if (a == NULL || a->sa_family != b->sa_family) {
        return false;
    }
    bool is_v4 = a->sa_family == AF_INET;
    size_t at = is_v4 ? offsetof(struct sockaddr_in, sin_addr)
                      : offsetof(struct sockaddr_in6, sin6_addr);
    return memcmp((const char *)a + at, (const char *)b + at,
                  is_v4 ? sizeof(struct in_addr) : sizeof(struct in6_addr)) == 0;
}

/* This takes the link's MTU and not the path's, which the kernel forgets and learns again
 * every few minutes. Connecting a UDP socket sends nothing. */
static void narrow_to_link(const struct ifaddrs *links, const char *ip, uint32_t *mtu)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_DGRAM};
    struct addrinfo *to = NULL;
    if (ip == NULL || getaddrinfo(ip, "9", &hints, &to) != 0) {
        return;
    }
    struct sockaddr_storage from = {0};
    socklen_t len = sizeof(from);
    int fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool has_route = fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
                     getsockname(fd, (struct sockaddr *)&from, &len) == 0;
    for (const struct ifaddrs *a = links; has_route && a != NULL; a = a->ifa_next) {
        struct ifreq ask = {0};
        if ((a->ifa_flags & IFF_LOOPBACK) == 0 &&
            is_same_ip(a->ifa_addr, (struct sockaddr *)&from)) {
            (void)snprintf(ask.ifr_name, sizeof(ask.ifr_name), "%s", a->ifa_name);
            if (ioctl(fd, SIOCGIFMTU, &ask) == 0 && ask.ifr_mtu > TUNNEL_OVERHEAD &&
                (uint32_t)ask.ifr_mtu < *mtu) {
                *mtu = (uint32_t)ask.ifr_mtu;
            }
        }
    }
    plug_close(fd);
    freeaddrinfo(to);
}

uint32_t prv_routes_mtu(const struct prv_plan *plan, const char *master, const char *own)
{
    struct ifaddrs *links = NULL;
    uint32_t mtu = UINT16_MAX + 1;
    if (getifaddrs(&links) == 0) {
        narrow_to_link(links, master, &mtu);
        narrow_to_link(links, own, &mtu);
        for (size_t i = 0; i < plan->peer_count; i++) {
            narrow_to_link(links, plan->peers[i]->ip, &mtu);
        }
        freeifaddrs(links);
    }
    return (mtu <= UINT16_MAX ? mtu : ETHERNET_MTU) - TUNNEL_OVERHEAD;
}

/* ---- news of the kernel ---- */

int prv_routes_watch(void)
{
    const struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
                                       .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR |
                                                    RTMGRP_IPV4_ROUTE};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&groups, sizeof(groups)) < 0) {
        plug_close(fd);
        return -1;
    }
    return fd;
}

bool prv_routes_have_changed(int fd)
{
    enum { MESSAGES_MAX = 1000 }; /* more than the socket holds */
    char byte;
    int count = 0;
    while (count < MESSAGES_MAX && (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)) {
        count++;
    }
    return count > 0 || fd < 0;
}
