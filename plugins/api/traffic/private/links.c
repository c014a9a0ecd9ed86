/* Each start of a task waits for this file, so it uses netlink and starts no program. */
#include "private/links.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fib_rules.h>
#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

/* Unlike /sys, this directory shows the links of the calling thread's namespace. */
#define LINK_SETTINGS "/proc/sys/net/ipv4/conf"

enum {
    DOCKER_RESOLVER = 0x7f00000b,
    EARLY_TABLE = 111,
    LOOPBACK_INDEX = 1,
    ANSWER_WORDS = 16 * 1024,
    CARRIER_WAIT_MS = 1500
};

/* udev replaces a random hardware address at some moment, but not one that was set. */
static const unsigned char host_mac[] = {0xee, 0xee, 0xee, 0xee, 0xee, 0xee};

struct link_name {
    char s[IF_NAMESIZE];
};

static struct link_name name_of(uint32_t address)
{
    struct link_name name;
    (void)snprintf(name.s, sizeof(name.s), PRV_LINK_PREFIX "%08x", address); /* fits */
    return name;
}

bool prv_link_exists(uint32_t address)
{
    mu_auto_free char *path = plug_format(LINK_SETTINGS "/%s", name_of(address).s);
    return access(path, F_OK) == 0 || errno != ENOENT;
}

uint32_t prv_link_address(const char *name)
{
    uint32_t address = 0;
    for (const char *d = name + strnlen(name, strlen(PRV_LINK_PREFIX)); *d != '\0'; d++) {
        address = address << 4 | (uint32_t)(*d - (*d > '9' ? 'a' - 10 : '0'));
    }
    return strcmp(name, name_of(address).s) == 0 ? address : 0;
}

void prv_links_each(void (*cb)(void *arg, uint32_t address), void *arg)
{
    DIR *dir = opendir(LINK_SETTINGS);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;) {
        if (prv_link_address(e->d_name) != 0) {
            cb(arg, prv_link_address(e->d_name));
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
}

/* ---- netlink, on a socket of either namespace ---- */

struct link_request {
    struct nlmsghdr head;
    char body[128];
};
typedef void (*link_answer_cb)(void *arg, const struct nlmsghdr *answer);

static void put_bytes(struct link_request *r, const void *data, size_t len)
{
    memcpy(r->body + r->head.nlmsg_len - NLMSG_HDRLEN, data, len);
    r->head.nlmsg_len += (uint32_t)NLMSG_ALIGN(len);
}

static struct link_request
request_of(uint16_t type, uint16_t flags, const void *fixed, size_t len)
{
    struct link_request r = {.head = {.nlmsg_len = NLMSG_HDRLEN,
                                      .nlmsg_type = type,
                                      .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags}};
    put_bytes(&r, fixed, len);
    return r;
}

static void put(struct link_request *r, uint16_t type, const void *data, size_t len)
{
    const struct rtattr a = {.rta_len = (uint16_t)RTA_LENGTH(len), .rta_type = type};
    put_bytes(r, &a, sizeof(a));
    put_bytes(r, data, len);
}

static void put_u32(struct link_request *r, uint16_t type, uint32_t value)
{
    put(r, type, &value, sizeof(value));
}

static const void *fixed_of(const struct nlmsghdr *h)
{
    return h + 1;
}

/* Return the value of an attribute behind `skip` fixed bytes, or NULL. */
static const void *value_of(const struct nlmsghdr *h, size_t skip, uint16_t type)
{
    for (size_t at = NLMSG_SPACE(skip); at + sizeof(struct rtattr) <= h->nlmsg_len;) {
        const struct rtattr *a = (const void *)((const char *)h + at);
        if (a->rta_type == type) {
            return a + 1;
        }
        at += RTA_ALIGN(a->rta_len);
    }
    return NULL;
}

static int32_t number_of(const struct nlmsghdr *h, size_t skip, uint16_t type)
{
    const int32_t *value = value_of(h, skip, type);
    return value != NULL ? *value : -1;
}

static int talk(int fd, const struct link_request *r, link_answer_cb cb, void *arg)
{
    mu_auto_free uint32_t *data = mu_xalloc(ANSWER_WORDS * sizeof(*data));
    ssize_t len = send(fd, r, r->head.nlmsg_len, 0);
    while (len >= 0) {
        len = TEMP_FAILURE_RETRY(recv(fd, data, ANSWER_WORDS * sizeof(*data), 0));
        for (ssize_t at = 0; at < len;) {
            const struct nlmsghdr *h = (const void *)((const char *)data + at);
            if (h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR) {
                return *(const int *)fixed_of(h);
            }
            if (cb != NULL) {
                cb(arg, h);
            }
            at += NLMSG_ALIGN(h->nlmsg_len);
        }
    }
    return -errno;
}

/* ---- one veth ---- */

struct veth {
    const struct prv_link *link;
    struct link_name name;
    int namespace_fd, outside, inside; /* the last two are netlink sockets */
    int32_t namespace_id, waiting_bridge;
    int32_t index, inner_index;
    enum { VETH_NONE, VETH_LOOSE, VETH_WAITING, VETH_OURS } kind;
    bool is_running;
};

static int set_value(const char *family, const char *link, const char *name, char value)
{
    mu_auto_free char *path = plug_format("/proc/sys/net/%s/%s/%s", family, link, name);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : plug_write_all(fd, &value, 1);
    plug_close(fd);
    return rc;
}

static int open_inside(struct veth *v)
{
    int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    int rc = own < 0 || setns(v->namespace_fd, CLONE_NEWNET) < 0 ? -errno : 0;
    if (rc == 0) {
        v->inside = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
        /* The name server's answers arrive from DOCKER_RESOLVER. */
        rc =
            v->inside < 0 ? -errno : set_value("ipv4/conf", "all", "route_localnet", '1');
        rc = rc < 0 ? rc : set_value("ipv4/conf", "all", "accept_local", '1');
        /* Packets that wait for ARP shall survive rename_link(). Linux 5.16 brought this
         * setting. */
        (void)set_value("ipv4/conf", "all", "arp_evict_nocarrier", '0');
        /* This thread has other work later. The way back needs no further rights. */
        if (setns(own, CLONE_NEWNET) < 0) {
            abort();
        }
    }
    plug_close(own);
    return rc;
}

static void on_namespace_id(void *arg, const struct nlmsghdr *h)
{
    ((struct veth *)arg)->namespace_id =
        number_of(h, sizeof(struct rtgenmsg), NETNSA_NSID);
}

static bool is_veth(const struct nlmsghdr *h)
{
    static const char kind[] = "veth";
    /* The kernel puts the kind first. */
    const struct rtattr *first = value_of(h, sizeof(struct ifinfomsg), IFLA_LINKINFO);
    return first != NULL && first->rta_type == IFLA_INFO_KIND &&
           first->rta_len == RTA_LENGTH(sizeof(kind)) &&
           memcmp(first + 1, kind, sizeof(kind)) == 0;
}

/* The container may have further links, also in other networks of Docker. */
static void on_host_link(void *arg, const struct nlmsghdr *h)
{
    struct veth *v = arg;
    const struct ifinfomsg *m = fixed_of(h);
    const char *name = value_of(h, sizeof(*m), IFLA_IFNAME);
    int32_t master = number_of(h, sizeof(*m), IFLA_MASTER);
    if (name == NULL || v->namespace_id < 0 ||
        number_of(h, sizeof(*m), IFLA_LINK_NETNSID) != v->namespace_id) {
        return;
    }
    unsigned kind = strcmp(name, v->name.s) == 0  ? VETH_OURS
                    : master == v->waiting_bridge ? VETH_WAITING
                    : master < 0 && is_veth(h)    ? VETH_LOOSE
                                                  : VETH_NONE;
    if (kind > v->kind) {
        v->kind = kind;
        v->index = m->ifi_index;
        v->inner_index = number_of(h, sizeof(*m), IFLA_LINK);
    }
}

/* Only the host's own list of links counts, because a container can change its side. */
static int find_veth(struct veth *v)
{
    const struct rtgenmsg any = {0};
    const struct ifinfomsg all = {0};
    struct link_request id = request_of(RTM_GETNSID, 0, &any, sizeof(any));
    struct link_request list = request_of(RTM_GETLINK, NLM_F_DUMP, &all, sizeof(all));
    put_u32(&id, NETNSA_FD, (uint32_t)v->namespace_fd);
    put_u32(&list, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    v->waiting_bridge = (int32_t)if_nametoindex(PRV_WAITING_BRIDGE);
    int rc = 0;
    /* A namespace may get its id only when a list mentions it. And a list can miss a link
     * while others come and go. */
    for (int i = 0; i < 3 && rc == 0 && v->kind == VETH_NONE; i++) {
        rc = talk(v->outside, &id, on_namespace_id, v);
        rc = rc < 0 ? rc : talk(v->outside, &list, on_host_link, v);
    }
    return rc == 0 && v->kind == VETH_NONE ? -ENODEV : rc;
}

struct link_route {
    struct trf_range to;
    uint32_t gateway; /* 0: the destination is on the link */
    uint8_t table, type;
    int32_t index; /* 0: none */
    uint32_t source;
};

static int set_route(int fd, struct link_route route)
{
    const struct rtmsg m = {.rtm_family = AF_INET,
                            .rtm_dst_len = (unsigned char)route.to.prefix_bits,
                            .rtm_table = route.table,
                            .rtm_protocol = RTPROT_STATIC,
                            .rtm_scope = route.type == RTN_LOCAL ? RT_SCOPE_HOST
                                         : route.gateway == 0    ? RT_SCOPE_LINK
                                                                 : RT_SCOPE_UNIVERSE,
                            .rtm_type = route.type};
    struct link_request r =
        request_of(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, &m, sizeof(m));
    put_u32(&r, RTA_DST, htonl(route.to.first));
    put_u32(&r, RTA_OIF, (uint32_t)route.index);
    put_u32(&r, RTA_PREFSRC, htonl(route.source));
    if (route.gateway != 0) {
        put_u32(&r, RTA_GATEWAY, htonl(route.gateway));
    }
    return talk(fd, &r, NULL, NULL);
}

static int route_to_task(const struct veth *v)
{
    return set_route(v->outside, (struct link_route){{v->link->address, 32},
                                                     0,
                                                     RT_TABLE_MAIN,
                                                     RTN_UNICAST,
                                                     v->index,
                                                     v->link->host_address});
}

static int
route_inside(const struct veth *v, struct trf_range to, uint32_t gateway, uint8_t table)
{
    return set_route(v->inside, (struct link_route){to, gateway, table, RTN_UNICAST,
                                                    v->inner_index, v->link->address});
}

/* A Docker container runs already. Its sockets for DOCKER_RESOLVER have a source of the
 * loopback, which cannot leave, and servers such as HAProxy keep them for ever. So these
 * sockets stay with Docker's resolver, which asks the name server in turn. The resolver
 * can answer only while its address belongs to a link. */
static int route_beside_resolver(const struct veth *v, struct trf_range resolver)
{
    const struct fib_rule_hdr rule = {.family = AF_INET,
                                      .dst_len = 32,
                                      .src_len = 8,
                                      .table = EARLY_TABLE,
                                      .action = FR_ACT_TO_TBL};
    const struct ifaddrmsg address = {.ifa_family = AF_INET,
                                      .ifa_prefixlen = 32,
                                      .ifa_scope = RT_SCOPE_HOST,
                                      .ifa_index = LOOPBACK_INDEX};
    struct link_request early =
        request_of(RTM_NEWRULE, NLM_F_CREATE, &rule, sizeof(rule));
    struct link_request keep =
        request_of(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &address, sizeof(address));
    put_u32(&early, FRA_SRC, htonl(DOCKER_RESOLVER & IN_CLASSA_NET));
    put_u32(&early, FRA_DST, htonl(DOCKER_RESOLVER));
    put_u32(&keep, IFA_LOCAL, htonl(DOCKER_RESOLVER));
    int rc = set_route(v->inside, (struct link_route){resolver, 0, EARLY_TABLE, RTN_LOCAL,
                                                      LOOPBACK_INDEX, 0});
    rc = rc < 0 ? rc : talk(v->inside, &early, NULL, NULL);
    rc = rc < 0 ? rc : talk(v->inside, &keep, NULL, NULL);
    rc = rc < 0 ? rc : route_inside(v, resolver, v->link->gateway, RT_TABLE_MAIN);
    return rc < 0 ? rc
                  : set_route(v->inside, (struct link_route){resolver, 0, RT_TABLE_LOCAL,
                                                             RTN_THROW, 0, 0});
}

static int prepare_inside(const struct veth *v)
{
    const struct prv_link *l = v->link;
    const struct trf_range resolver = {DOCKER_RESOLVER, 32};
    const struct ifinfomsg m = {.ifi_index = v->inner_index};
    struct link_request r = request_of(RTM_SETLINK, 0, &m, sizeof(m));
    /* Docker's network keeps the MTU with which it was made. */
    put_u32(&r, IFLA_MTU, l->mtu);
    int rc = talk(v->inside, &r, NULL, NULL);
    /* All namespaces share one table of 1,024 neighbours. So a task gets only one. */
    rc = rc < 0 ? rc
                : route_inside(v, (struct trf_range){l->gateway, 32}, 0, RT_TABLE_MAIN);
    rc = rc < 0 ? rc : route_inside(v, l->range, l->gateway, RT_TABLE_MAIN);
    if (rc < 0) {
        return rc;
    }
    /* Queries to this address leave the namespace, and the host's rules lead them to the
     * name server. So they pass by Docker's resolver, and need no nftables in here. */
    return v->kind == VETH_WAITING
               ? route_beside_resolver(v, resolver)
               : route_inside(v, resolver, l->gateway, RT_TABLE_LOCAL);
}

static void on_inner_link(void *arg, const struct nlmsghdr *h)
{
    const struct ifinfomsg *m = fixed_of(h);
    ((struct veth *)arg)->is_running = (m->ifi_flags & IFF_RUNNING) != 0;
}

static int rename_link(struct veth *v)
{
    struct ifinfomsg m = {.ifi_index = v->index, .ifi_change = IFF_UP};
    const struct link_request down = request_of(RTM_SETLINK, 0, &m, sizeof(m));
    m.ifi_flags = IFF_UP;
    struct link_request r = request_of(RTM_SETLINK, 0, &m, sizeof(m));
    put(&r, IFLA_IFNAME, v->name.s, strlen(v->name.s) + 1);
    put(&r, IFLA_ADDRESS, host_mac, sizeof(host_mac));
    put_u32(&r, IFLA_MTU, v->link->mtu);
    put_u32(&r, IFLA_MASTER, 0);
    int rc = talk(v->outside, &r, NULL, NULL);
    if (rc != -EBUSY) {
        return rc;
    }
    /* Before Linux 6.2, a link must be down for this. The other end then drops its
     * packets until the kernel has noticed that the carrier is back. */
    rc = talk(v->outside, &down, NULL, NULL);
    rc = rc < 0 ? rc : talk(v->outside, &r, NULL, NULL);
    m = (struct ifinfomsg){.ifi_index = v->inner_index};
    r = request_of(RTM_GETLINK, 0, &m, sizeof(m));
    for (int ms = 0; rc == 0 && !v->is_running && ms < CARRIER_WAIT_MS; ms++) {
        (void)poll(NULL, 0, ms > 0);
        rc = talk(v->inside, &r, on_inner_link, v);
    }
    return rc;
}

static int prepare_outside(const struct veth *v)
{
    const char *name = v->name.s;
    int rc = set_value("ipv6/conf", name, "disable_ipv6", '1');
    rc = rc == -ENOENT ? 0 : rc; /* a kernel without IPv6 */
    rc = rc < 0 ? rc : set_value("ipv4/conf", name, "forwarding", '1');
    /* Otherwise the host asks for the task in the name of DOCKER_RESOLVER when a name
     * server's answer waits, and then ignores the task's reply. */
    rc = rc < 0 ? rc : set_value("ipv4/conf", name, "arp_announce", '2');
    rc = rc < 0 ? rc : set_value("ipv4/neigh", name, "proxy_delay", '0');
    rc = rc < 0 ? rc : set_value("ipv4/conf", name, "proxy_arp", '1');
    return rc < 0 ? rc : route_to_task(v);
}

struct neighbours {
    int32_t index;
    uint32_t v[256];
    size_t count;
};

static void on_neighbour(void *arg, const struct nlmsghdr *h)
{
    struct neighbours *n = arg;
    const struct ndmsg *m = fixed_of(h);
    if (m->ndm_ifindex == n->index && (m->ndm_state & (NUD_NOARP | NUD_PERMANENT)) == 0 &&
        n->count < PLUG_COUNT_OF(n->v)) {
        n->v[n->count++] = (uint32_t)number_of(h, sizeof(*m), NDA_DST);
    }
}

/* A container that runs already would repeat its ARP requests only after a second. Answer
 * them, which sends the packets that wait. After an error, they take that second. */
static void answer_arp(const struct veth *v)
{
    struct ndmsg m = {.ndm_family = AF_INET};
    struct neighbours n = {.index = v->inner_index};
    struct link_request r = request_of(RTM_GETNEIGH, NLM_F_DUMP, &m, sizeof(m));
    (void)talk(v->inside, &r, on_neighbour, &n);
    m.ndm_ifindex = v->inner_index;
    m.ndm_state = NUD_STALE;
    for (size_t i = 0; i < n.count; i++) {
        r = request_of(RTM_NEWNEIGH, NLM_F_REPLACE, &m, sizeof(m));
        put_u32(&r, NDA_DST, n.v[i]);
        put(&r, NDA_LLADDR, host_mac, sizeof(host_mac));
        (void)talk(v->inside, &r, NULL, NULL);
    }
}

static int take_veth(struct veth *v, const char **out_step)
{
    *out_step = "find the container's link";
    int rc = find_veth(v);
    if (rc == 0) {
        *out_step = "set the container's routes";
        rc = open_inside(v);
    }
    /* A task that was connected before may have changed its routes on purpose. */
    if (rc == 0 && v->kind != VETH_OURS && (rc = prepare_inside(v)) == 0) {
        *out_step = "rename the container's link";
        /* The first packets need the route too. prepare_outside() reports an error. */
        (void)route_to_task(v);
        rc = rename_link(v);
    }
    if (rc == 0) {
        *out_step = "route the container's link";
        rc = prepare_outside(v);
    }
    if (rc == 0) {
        answer_arp(v);
    }
    return rc;
}

int prv_link_connect(const struct prv_link *link,
                     const char *namespace_path,
                     struct mu_error *err)
{
    struct veth v = {
        .link = link, .name = name_of(link->address), .outside = -1, .inside = -1};
    const char *step = "open the container's network namespace";
    v.namespace_fd = open(namespace_path, O_RDONLY | O_CLOEXEC);
    if (v.namespace_fd >= 0) {
        v.outside = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    }
    int rc = v.outside < 0 ? -errno : take_veth(&v, &step);
    plug_close(v.namespace_fd);
    plug_close(v.outside);
    plug_close(v.inside);
    return rc < 0 ? mu_fail(err, rc, "%s (%s): %s", step, namespace_path, mu_strerror(rc))
                  : 0;
}
