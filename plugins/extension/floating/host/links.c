/* See links.h. */
#include "host/links.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>

#include "host/tools.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "system/floating_mark.h"

enum { NEIGHBOUR_MS = 300, DISCARD_PORT = 9 };

static const uint8_t *bytes_of(const struct sockaddr *at, int family)
{
    return (const uint8_t *)at + (family == AF_INET
                                      ? offsetof(struct sockaddr_in, sin_addr)
                                      : offsetof(struct sockaddr_in6, sin6_addr));
}

static bool read_ip(const struct ifaddrs *i, struct flo_ip *out)
{
    char text[INET6_ADDRSTRLEN];
    int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
    return (family == AF_INET || family == AF_INET6) && i->ifa_netmask != NULL &&
           inet_ntop(family, bytes_of(i->ifa_addr, family), text, sizeof(text)) != NULL &&
           flo_ip_parse(text, out);
}

/* No host can have a network's first address, nor in IPv4 its last one. */
static bool is_in_network(const struct ifaddrs *i, const struct flo_ip *ip)
{
    uint8_t wanted[sizeof(struct in6_addr)];
    int family = i->ifa_addr->sa_family;
    if (inet_pton(family, ip->s, wanted) != 1) {
        return false;
    }
    const uint8_t *own = bytes_of(i->ifa_addr, family);
    const uint8_t *mask = bytes_of(i->ifa_netmask, family);
    size_t size = family == AF_INET ? sizeof(struct in_addr) : sizeof(wanted);
    bool is_inside = true, is_first = true, is_last = family == AF_INET;
    for (size_t k = 0; k < size; k++) {
        is_inside &= ((wanted[k] ^ own[k]) & mask[k]) == 0;
        is_first &= (wanted[k] & ~mask[k]) == 0;
        is_last &= (wanted[k] | mask[k]) == UINT8_MAX;
    }
    return is_inside && !is_first && !is_last;
}

/* The bridges of containers lead to no other host. */
static bool is_shared(const struct ifaddrs *i)
{
    return (i->ifa_flags & (IFF_LOOPBACK | IFF_POINTOPOINT | IFF_NOARP)) == 0 &&
           strncmp(i->ifa_name, "docker", 6) != 0 &&
           strncmp(i->ifa_name, "mu-", 3) != 0 && strcmp(i->ifa_name, "cni-muster") != 0;
}

static void explain_link(const struct flo_address *a,
                         const char *own_ip,
                         const struct ifaddrs *best,
                         struct flo_link *l)
{
    if (l->is_own) {
        FLO_PRINT(l->obstacle, "that is one of its own addresses. Choose a free one, or "
                               "take it off the host");
    } else if (best == NULL && a->is_provided) {
        FLO_PRINT(l->obstacle,
                  "its agent's address %s is on no link to other hosts. Give the agent "
                  "such an --advertise_ip",
                  own_ip);
    } else if (best == NULL) {
        FLO_PRINT(l->obstacle,
                  "the address fits none of its links. Choose a free address in a "
                  "network that the gateways share, or use --provider");
    } else if ((best->ifa_flags & IFF_RUNNING) == 0) {
        FLO_PRINT(l->obstacle, "its link %s is down. Check the cable and the switch",
                  l->name);
    }
}

bool flo_link_find(const struct flo_address *a, const char *own_ip, struct flo_link *out)
{
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) < 0) {
        return false;
    }
    const struct ifaddrs *best = NULL;
    int best_rank = -1;
    *out = (struct flo_link){0};
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        struct flo_ip ip;
        if (!read_ip(i, &ip)) {
            continue;
        }
        if (flo_ip_equals(&ip, &a->ip)) {
            bool is_marked = floating_is_marked(i);
            out->is_held |= is_marked;
            out->is_own |= !is_marked;
            continue;
        }
        bool is_neighbour = is_shared(i) && is_in_network(i, &a->ip);
        bool is_of_agent = strcmp(ip.s, own_ip) == 0;
        /* The source must not change while the host gains further addresses. */
        int rank = 2 * is_of_agent + flo_ips_has(&a->peers, &ip);
        out->is_on_link |= is_neighbour;
        if ((a->is_provided ? is_of_agent : is_neighbour) && rank > best_rank) {
            best = i;
            best_rank = rank;
            out->source = ip;
            /* An alias is called "eth0:1". */
            FLO_PRINT(out->name, "%.*s", (int)strcspn(i->ifa_name, ":"), i->ifa_name);
        }
    }
    explain_link(a, own_ip, best, out);
    freeifaddrs(all);
    return true;
}

size_t flo_link_indexes(const struct flo_ips *sources,
                        const char *own_ip,
                        unsigned out[FLO_PEERS_MAX])
{
    struct ifaddrs *all = NULL;
    size_t count = 0;
    if (getifaddrs(&all) < 0) {
        return 0;
    }
    for (const struct ifaddrs *i = all; i != NULL && count < FLO_PEERS_MAX;
         i = i->ifa_next) {
        struct flo_ip ip;
        if (is_shared(i) && read_ip(i, &ip) &&
            (flo_ips_has(sources, &ip) || strcmp(ip.s, own_ip) == 0)) {
            out[count++] = if_nametoindex(i->ifa_name);
        }
    }
    freeifaddrs(all);
    return count;
}

int flo_link_dial(const struct flo_ip *ip, uint16_t port, int type)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = type};
    mu_auto_free char *service = plug_format("%u", port);
    struct addrinfo *to = NULL;
    if (getaddrinfo(ip->s, service, &hints, &to) != 0) {
        return -EINVAL;
    }
    int fd = socket(to->ai_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 ||
        (connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS)) {
        int rc = -errno;
        plug_close(fd);
        fd = rc;
    }
    freeaddrinfo(to);
    return fd;
}

/* Any packet makes the kernel ask for the neighbour, and no firewall hides that answer.
 */
bool flo_link_is_answered(const struct flo_link *link, const struct flo_ip *ip)
{
    if (!flo_tool_run(FLO_WORDS("ip", "neigh", "flush", "to", ip->s, "dev", link->name),
                      NULL)) {
        return false;
    }
    int fd = flo_link_dial(ip, DISCARD_PORT, SOCK_DGRAM);
    if (fd >= 0 && send(fd, "", 0, 0) == 0) {
        (void)poll(NULL, 0, NEIGHBOUR_MS);
    }
    plug_close(fd);
    MU_AUTO_BUF(found, FLO_MESSAGE_BYTES);
    return flo_tool_run(FLO_WORDS("ip", "neigh", "show", "to", ip->s, "dev", link->name,
                                  "nud", "reachable"),
                        &found) &&
           found.len > 0;
}
