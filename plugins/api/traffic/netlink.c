#include "netlink.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/genetlink.h>
#include <linux/inet_diag.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/map.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum {
    OUR_PROTOCOL = 109, /* marks our route; no routing daemon has this number */
    ANSWER_BYTES = 64 * 1024,
    /* TCP's pauses begin at 0.2 seconds and double, so these take about 13 seconds. */
    UNANSWERED_TRIES = 6,
    /* A connection for HTTP sends a keep-alive after one second without a packet. */
    QUIET_MS = 1100,
    /* Others wait longer, so their first keep-alive may just be on its way. */
    LONG_QUIET_MS = 3000,
    /* VPNs replace the default route with a few routes of shorter prefixes. */
    NARROWEST_DEFAULT_BITS = 7
};

struct kernel_request {
    struct nlmsghdr head;
    char body[128];
};
/* Attributes, or the whole payload of a message. */
struct kernel_bytes {
    const char *data;
    size_t len;
};
typedef void (*kernel_answer_cb)(void *arg, struct kernel_bytes payload);

static void add_bytes(struct kernel_request *r, const void *data, size_t len)
{
    memcpy(r->body + r->head.nlmsg_len - NLMSG_HDRLEN, data, len);
    r->head.nlmsg_len += (uint32_t)NLMSG_ALIGN(len);
}

static struct kernel_request
new_request(uint16_t type, uint16_t flags, const void *fixed, size_t len)
{
    struct kernel_request r = {.head = {.nlmsg_len = NLMSG_HDRLEN,
                                        .nlmsg_type = type,
                                        .nlmsg_flags = NLM_F_REQUEST | flags}};
    add_bytes(&r, fixed, len);
    return r;
}

static void
add_attribute(struct kernel_request *r, uint16_t type, const void *data, size_t len)
{
    const struct nlattr a = {.nla_len = (uint16_t)(sizeof(a) + len), .nla_type = type};
    add_bytes(r, &a, sizeof(a));
    add_bytes(r, data, len);
}

/* Copy the fixed part of a payload, and return the attributes behind it. */
static struct kernel_bytes take_fixed(struct kernel_bytes payload, void *out, size_t size)
{
    memset(out, 0, size);
    if (payload.len < size) {
        return (struct kernel_bytes){0};
    }
    memcpy(out, payload.data, size);
    return (struct kernel_bytes){payload.data + size, payload.len - size};
}

static struct kernel_bytes find_attribute(struct kernel_bytes all, uint16_t type)
{
    struct nlattr a;
    for (size_t at = 0; at + sizeof(a) <= all.len; at += NLMSG_ALIGN(a.nla_len)) {
        memcpy(&a, all.data + at, sizeof(a));
        if (a.nla_len < sizeof(a) || a.nla_len > all.len - at) {
            break;
        }
        if ((a.nla_type & NLA_TYPE_MASK) == type) {
            return (struct kernel_bytes){all.data + at + sizeof(a),
                                         a.nla_len - sizeof(a)};
        }
    }
    return (struct kernel_bytes){0};
}

static uint32_t find_u32(struct kernel_bytes all, uint16_t type)
{
    uint32_t value;
    (void)take_fixed(find_attribute(all, type), &value, sizeof(value)); /* absent: 0 */
    return value;
}

/* Returns 1 if more messages follow. */
static int read_answers(const char *data, size_t len, kernel_answer_cb cb, void *arg)
{
    struct nlmsghdr h;
    for (size_t at = 0; at + sizeof(h) <= len; at += NLMSG_ALIGN(h.nlmsg_len)) {
        memcpy(&h, data + at, sizeof(h));
        if (h.nlmsg_len < sizeof(h) || h.nlmsg_len > len - at) {
            return -EPROTO;
        }
        struct kernel_bytes payload = {data + at + sizeof(h), h.nlmsg_len - sizeof(h)};
        if (h.nlmsg_type == NLMSG_DONE || h.nlmsg_type == NLMSG_ERROR) {
            int status;
            (void)take_fixed(payload, &status, sizeof(status));
            return status < 0 ? status : 0;
        }
        if (cb != NULL) {
            cb(arg, payload);
        }
    }
    return 1;
}

/* The request has NLM_F_DUMP or NLM_F_ACK, so that its answers have an end. */
static int
ask_kernel(int protocol, const struct kernel_request *r, kernel_answer_cb cb, void *arg)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
    int rc = fd < 0 || send(fd, r, r->head.nlmsg_len, 0) < 0 ? -errno : 1;
    mu_auto_free char *data = mu_xalloc(ANSWER_BYTES);
    while (rc > 0) {
        ssize_t len = TEMP_FAILURE_RETRY(recv(fd, data, ANSWER_BYTES, 0));
        rc = len < 0 ? -errno : read_answers(data, (size_t)len, cb, arg);
    }
    plug_close(fd);
    return rc;
}

/* ---- routes ---- */

static int dump_routes(kernel_answer_cb cb, void *arg)
{
    const struct rtmsg m = {.rtm_family = AF_INET};
    const struct kernel_request r = new_request(RTM_GETROUTE, NLM_F_DUMP, &m, sizeof(m));
    return ask_kernel(NETLINK_ROUTE, &r, cb, arg);
}

struct route_walk {
    void (*cb)(void *arg, const struct trf_route *route);
    void *arg;
};

static void on_walked_route(void *arg, struct kernel_bytes payload)
{
    const struct route_walk *w = arg;
    struct rtmsg m;
    struct kernel_bytes all = take_fixed(payload, &m, sizeof(m));
    w->cb(w->arg,
          &(struct trf_route){.to = {ntohl(find_u32(all, RTA_DST)), m.rtm_dst_len},
                              .link = find_u32(all, RTA_OIF),
                              .source = ntohl(find_u32(all, RTA_PREFSRC)),
                              .table = m.rtm_table,
                              .type = m.rtm_type,
                              .protocol = m.rtm_protocol});
}

int trf_routes_each(void (*cb)(void *arg, const struct trf_route *route), void *arg)
{
    return dump_routes(on_walked_route, &(struct route_walk){cb, arg});
}

struct route_search {
    struct trf_range range;
    struct trf_routes found;
};

static void on_route(void *arg, struct kernel_bytes payload)
{
    struct route_search *s = arg;
    struct rtmsg m;
    struct kernel_bytes attributes = take_fixed(payload, &m, sizeof(m));
    const struct trf_range to = {ntohl(find_u32(attributes, RTA_DST)), m.rtm_dst_len};
    uint32_t shorter =
        to.prefix_bits < s->range.prefix_bits ? to.prefix_bits : s->range.prefix_bits;
    if (m.rtm_protocol == OUR_PROTOCOL && m.rtm_type == RTN_LOCAL) {
        if (to.first == s->range.first && to.prefix_bits == s->range.prefix_bits) {
            s->found.has_ours = true;
        } else {
            s->found.outdated = to;
        }
    } else if (shorter > NARROWEST_DEFAULT_BITS &&
               (m.rtm_type == RTN_UNICAST || m.rtm_type == RTN_LOCAL) &&
               (to.first ^ s->range.first) >> (32 - shorter) == 0) {
        s->found.colliding = to;
    }
}

int trf_routes_read(struct trf_range range, struct trf_routes *out)
{
    struct route_search s = {.range = range};
    int rc = dump_routes(on_route, &s);
    *out = s.found;
    return rc;
}

int trf_route_change(struct trf_range range, bool is_wanted)
{
    const struct rtmsg m = {.rtm_family = AF_INET,
                            .rtm_dst_len = (unsigned char)range.prefix_bits,
                            .rtm_table = RT_TABLE_LOCAL,
                            .rtm_protocol = OUR_PROTOCOL,
                            .rtm_scope = RT_SCOPE_HOST,
                            .rtm_type = RTN_LOCAL};
    struct kernel_request r =
        is_wanted ? new_request(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE, &m, sizeof(m))
                  : new_request(RTM_DELROUTE, NLM_F_ACK, &m, sizeof(m));
    const uint32_t first = htonl(range.first), loopback = 1; /* in each namespace */
    add_attribute(&r, RTA_DST, &first, sizeof(first));
    add_attribute(&r, RTA_OIF, &loopback, sizeof(loopback));
    return ask_kernel(NETLINK_ROUTE, &r, NULL, NULL);
}

static void on_chosen_route(void *arg, struct kernel_bytes payload)
{
    struct rtmsg m;
    (void)take_fixed(payload, &m, sizeof(m));
    *(bool *)arg = m.rtm_type == RTN_LOCAL;
}

bool trf_address_is_local(uint32_t address)
{
    const struct rtmsg m = {.rtm_family = AF_INET, .rtm_dst_len = 32};
    struct kernel_request r = new_request(RTM_GETROUTE, NLM_F_ACK, &m, sizeof(m));
    const uint32_t to = htonl(address);
    add_attribute(&r, RTA_DST, &to, sizeof(to));
    bool is_local = false;
    (void)ask_kernel(NETLINK_ROUTE, &r, on_chosen_route, &is_local); /* no route: false */
    return is_local;
}

bool trf_has_family(const char *name)
{
    const struct genlmsghdr m = {.cmd = CTRL_CMD_GETFAMILY, .version = 1};
    struct kernel_request r = new_request(GENL_ID_CTRL, NLM_F_ACK, &m, sizeof(m));
    add_attribute(&r, CTRL_ATTR_FAMILY_NAME, name, strlen(name) + 1);
    return ask_kernel(NETLINK_GENERIC, &r, NULL, NULL) == 0;
}

/* ---- bridges ---- */

static void add_index(struct mu_map *set, uint32_t index)
{
    char key[16];
    (void)snprintf(key, sizeof(key), "%u", index);
    if (index != 0) {
        mu_map_put(set, key, set);
    }
}

static void on_link(void *arg, struct kernel_bytes payload)
{
    struct ifinfomsg m;
    struct kernel_bytes attributes = take_fixed(payload, &m, sizeof(m));
    struct kernel_bytes kind =
        find_attribute(find_attribute(attributes, IFLA_LINKINFO), IFLA_INFO_KIND);
    if (kind.len != sizeof("veth") || memcmp(kind.data, "veth", kind.len) != 0) {
        add_index(arg, find_u32(attributes, IFLA_MASTER));
    }
}

static void on_default_route(void *arg, struct kernel_bytes payload)
{
    struct rtmsg m;
    struct kernel_bytes attributes = take_fixed(payload, &m, sizeof(m));
    if (m.rtm_dst_len == 0 && m.rtm_type == RTN_UNICAST) {
        add_index(arg, find_u32(attributes, RTA_OIF));
    }
}

int trf_outer_bridges(struct mu_buf *out)
{
    const struct ifinfomsg m = {0};
    const struct kernel_request r = new_request(RTM_GETLINK, NLM_F_DUMP, &m, sizeof(m));
    struct mu_map indexes = {0};
    int rc = ask_kernel(NETLINK_ROUTE, &r, on_link, &indexes);
    rc = rc < 0 ? rc : dump_routes(on_default_route, &indexes);
    mu_map_foreach (e, &indexes) {
        mu_buf_printf(out, "%s, ", e->key);
    }
    mu_map_release(&indexes);
    return rc;
}

static void on_any_link(void *arg, struct kernel_bytes payload)
{
    struct ifinfomsg m;
    struct kernel_bytes kind =
        find_attribute(find_attribute(take_fixed(payload, &m, sizeof(m)), IFLA_LINKINFO),
                       IFLA_INFO_KIND);
    *(bool *)arg |=
        kind.len == sizeof("bridge") && memcmp(kind.data, "bridge", kind.len) == 0;
}

bool trf_has_bridge(void)
{
    const struct ifinfomsg m = {0};
    const struct kernel_request r = new_request(RTM_GETLINK, NLM_F_DUMP, &m, sizeof(m));
    bool has_bridge = false;
    return ask_kernel(NETLINK_ROUTE, &r, on_any_link, &has_bridge) < 0 || has_bridge;
}

/* ---- links ---- */

static void on_listed_link(void *arg, struct kernel_bytes payload)
{
    static const struct {
        const char *name;
        enum trf_link_kind kind;
    } kinds[] = {{"bridge", TRF_LINK_BRIDGE},
                 {"veth", TRF_LINK_VETH},
                 {"tun", TRF_LINK_VPN},
                 {"wireguard", TRF_LINK_VPN}};
    struct trf_links *links = arg;
    struct ifinfomsg m;
    struct kernel_bytes all = take_fixed(payload, &m, sizeof(m));
    struct kernel_bytes name = find_attribute(all, IFLA_IFNAME);
    struct kernel_bytes kind =
        find_attribute(find_attribute(all, IFLA_LINKINFO), IFLA_INFO_KIND);
    struct trf_link link = {.index = (uint32_t)m.ifi_index,
                            .bridge_index = find_u32(all, IFLA_MASTER)};
    if (name.len == 0 || name.len > sizeof(link.name)) {
        return;
    }
    memcpy(link.name, name.data, name.len - 1);
    for (size_t i = 0; kind.len > 0 && i < PLUG_COUNT_OF(kinds); i++) {
        if (strncmp(kind.data, kinds[i].name, kind.len) == 0) {
            link.kind = kinds[i].kind;
        }
    }
    links->v = plug_grow(links->v, links->count, &links->cap, sizeof(*links->v));
    links->v[links->count++] = link;
}

static struct trf_link *link_with_index(const struct trf_links *links, uint32_t index)
{
    for (size_t i = 0; index != 0 && i < links->count; i++) {
        if (links->v[i].index == index) {
            return &links->v[i];
        }
    }
    return NULL;
}

static void on_route_of_link(void *arg, const struct trf_route *route)
{
    bool is_wide = route->type == RTN_UNICAST && route->to.prefix_bits < 32;
    struct trf_link *link = is_wide ? link_with_index(arg, route->link) : NULL;
    if (link != NULL) {
        link->has_subnet = true;
        link->has_default_route |= route->to.prefix_bits == 0;
    }
}

int trf_links_read(struct trf_links *out)
{
    const struct ifinfomsg m = {0};
    const struct kernel_request r = new_request(RTM_GETLINK, NLM_F_DUMP, &m, sizeof(m));
    struct trf_links links = {0};
    int rc = ask_kernel(NETLINK_ROUTE, &r, on_listed_link, &links);
    rc = rc < 0 ? rc : trf_routes_each(on_route_of_link, &links);
    if (rc < 0) {
        free(links.v);
        return rc;
    }
    for (size_t i = 0; i < links.count; i++) {
        const struct trf_link *port = &links.v[i];
        struct trf_link *bridge = port->kind != TRF_LINK_VETH
                                      ? link_with_index(&links, port->bridge_index)
                                      : NULL;
        if (bridge != NULL) {
            bridge->has_outer_port = true;
        }
    }
    *out = links;
    return 0;
}

/* ---- routing rules ---- */

struct rule_census {
    uint32_t present; /* see trf_routing_rules_read() */
    uint32_t priority;
    int count; /* of that priority */
};

static void on_routing_rule(void *arg, struct kernel_bytes payload)
{
    struct fib_rule_hdr m;
    struct kernel_bytes all = take_fixed(payload, &m, sizeof(m));
    uint8_t protocol;
    (void)take_fixed(find_attribute(all, FRA_PROTOCOL), &protocol, sizeof(protocol));
    struct rule_census *census = arg;
    uint32_t priority = find_u32(all, FRA_PRIORITY);
    census->count += protocol == OUR_PROTOCOL && priority == census->priority;
    uint32_t bit = priority - TRF_FIRST_ROUTING_RULE;
    if (protocol == OUR_PROTOCOL && bit < 32) {
        census->present |= 1u << bit;
    }
}

static struct rule_census take_census(uint32_t priority)
{
    const struct fib_rule_hdr m = {.family = AF_INET};
    const struct kernel_request r = new_request(RTM_GETRULE, NLM_F_DUMP, &m, sizeof(m));
    struct rule_census census = {.priority = priority};
    (void)ask_kernel(NETLINK_ROUTE, &r, on_routing_rule, &census); /* then it has none */
    return census;
}

uint32_t trf_routing_rules_read(void)
{
    return take_census(0).present;
}

int trf_routing_rules_count(uint32_t priority)
{
    return take_census(priority).count;
}

int trf_routing_rule_change(const struct trf_routing_rule *rule, bool is_wanted)
{
    const struct fib_rule_hdr m = {.family = AF_INET,
                                   .src_len = (uint8_t)rule->from.prefix_bits,
                                   .dst_len = (uint8_t)rule->to.prefix_bits,
                                   .action = rule->action};
    struct kernel_request r =
        is_wanted ? new_request(RTM_NEWRULE, NLM_F_ACK | NLM_F_CREATE, &m, sizeof(m))
                  : new_request(RTM_DELRULE, NLM_F_ACK, &m, sizeof(m));
    const struct {
        uint16_t type;
        uint32_t value;
    } numbers[] = {{FRA_PRIORITY, rule->priority},
                   {FRA_GOTO, rule->go_to},
                   {FRA_FWMARK, rule->mark},
                   {FRA_FWMASK, rule->mark | rule->lacking_marks},
                   {FRA_SRC, htonl(rule->from.first)},
                   {FRA_DST, htonl(rule->to.first)}};
    for (size_t i = 0; i < PLUG_COUNT_OF(numbers); i++) {
        if (numbers[i].value != 0) {
            add_attribute(&r, numbers[i].type, &numbers[i].value, sizeof(uint32_t));
        }
    }
    if (rule->is_from_host) {
        add_attribute(&r, FRA_IIFNAME, "lo", sizeof("lo"));
    } else if (rule->from_link != NULL) {
        add_attribute(&r, FRA_IIFNAME, rule->from_link, strlen(rule->from_link) + 1);
    }
    add_attribute(&r, FRA_PROTOCOL, &(uint8_t){OUR_PROTOCOL}, sizeof(uint8_t));
    return ask_kernel(NETLINK_ROUTE, &r, NULL, NULL);
}

/* ---- transactions ---- */

int trf_transactions_open(void)
{
    /* Each element of a script is a message. Only waiting messages take memory. */
    const int bytes = 64 * 1024 * 1024;
    const union {
        struct sockaddr_nl netlink;
        struct sockaddr any;
    } at = {{.nl_family = AF_NETLINK, .nl_groups = 1u << (NFNLGRP_NFTABLES - 1)}};
    int fd =
        socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (fd < 0 || bind(fd, &at.any, sizeof(at.netlink)) < 0) {
        int rc = -errno;
        plug_close(fd);
        return rc;
    }
    /* A smaller buffer only overflows sooner. */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
    return fd;
}

static void on_change(void *arg, uint16_t type, struct kernel_bytes payload)
{
    struct trf_transactions *t = arg;
    struct nfgenmsg m;
    /* Messages about chains, rules, sets and elements have their table there too. */
    struct kernel_bytes name =
        find_attribute(take_fixed(payload, &m, sizeof(m)), NFTA_TABLE_NAME);
    if (NFNL_MSG_TYPE(type) == NFT_MSG_NEWGEN) { /* the end of a transaction */
        t->is_counting = false;
    } else if (!t->is_counting && name.len == strlen(t->table) + 1 &&
               memcmp(name.data, t->table, name.len) == 0) {
        t->is_counting = true;
        t->count++;
    }
}

void trf_transactions_read(struct trf_transactions *t)
{
    mu_auto_free char *data = mu_xalloc(ANSWER_BYTES);
    ssize_t len;
    while ((len = recv(t->fd, data, ANSWER_BYTES, 0)) > 0 ||
           (len < 0 && errno == ENOBUFS)) {
        t->has_gap |= len < 0;
        struct nlmsghdr h;
        for (ssize_t at = 0; at + (ssize_t)sizeof(h) <= len;
             at += NLMSG_ALIGN(h.nlmsg_len)) {
            memcpy(&h, data + at, sizeof(h));
            if (h.nlmsg_len < sizeof(h) || h.nlmsg_len > len - at) {
                break;
            }
            on_change(
                t, h.nlmsg_type,
                (struct kernel_bytes){data + at + sizeof(h), h.nlmsg_len - sizeof(h)});
        }
    }
    t->is_counting &= !t->has_gap; /* the transaction's end may be lost */
}

/* ---- rules ---- */

static void on_rule(void *arg, struct kernel_bytes payload)
{
    (void)payload;
    (*(int *)arg)++;
}

static struct kernel_request request_for_rules(uint8_t family, const char *table)
{
    const struct nfgenmsg m = {.nfgen_family = family};
    struct kernel_request r = new_request(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETRULE,
                                          NLM_F_DUMP, &m, sizeof(m));
    add_attribute(&r, NFTA_RULE_TABLE, table, strlen(table) + 1);
    return r;
}

static int count_rules(uint8_t family, const char *table, const char *chain)
{
    struct kernel_request r = request_for_rules(family, table);
    if (chain != NULL) {
        add_attribute(&r, NFTA_RULE_CHAIN, chain, strlen(chain) + 1);
    }
    int count = 0;
    int rc = ask_kernel(NETLINK_NETFILTER, &r, on_rule, &count);
    return rc < 0 ? rc : count;
}

int trf_rules_count(const char *table)
{
    return count_rules(NFPROTO_IPV4, table, NULL);
}

int trf_chain_rules_count(const char *table, const char *chain)
{
    return count_rules(NFPROTO_IPV4, table, chain);
}

int trf_ipv6_rules_count(const char *table)
{
    return count_rules(NFPROTO_IPV6, table, NULL);
}

int trf_inet_rules_count(const char *table)
{
    return count_rules(NFPROTO_INET, table, NULL);
}

static void on_counter(void *arg, struct kernel_bytes payload)
{
    static const uint16_t path[] = {NFTA_RULE_EXPRESSIONS, NFTA_LIST_ELEM, NFTA_EXPR_DATA,
                                    NFTA_COUNTER_PACKETS};
    struct nfgenmsg m;
    struct kernel_bytes at = take_fixed(payload, &m, sizeof(m));
    for (size_t i = 0; i < PLUG_COUNT_OF(path); i++) {
        at = find_attribute(at, path[i]);
    }
    (void)take_fixed(at, arg, sizeof(uint64_t)); /* absent: 0 */
}

uint64_t trf_packets_count(const char *table, const char *chain)
{
    struct kernel_request r = request_for_rules(NFPROTO_IPV4, table);
    add_attribute(&r, NFTA_RULE_CHAIN, chain, strlen(chain) + 1);
    uint64_t count = 0;
    (void)ask_kernel(NETLINK_NETFILTER, &r, on_counter, &count); /* then it stays 0 */
    return be64toh(count);
}

struct pair_walk {
    void (*cb)(void *arg, uint32_t first, uint32_t second);
    void *arg;
};

static void on_pairs(void *arg, struct kernel_bytes payload)
{
    const struct pair_walk *w = arg;
    struct nfgenmsg m;
    struct kernel_bytes rest =
        find_attribute(take_fixed(payload, &m, sizeof(m)), NFTA_SET_ELEM_LIST_ELEMENTS);
    for (struct kernel_bytes e; (e = find_attribute(rest, NFTA_LIST_ELEM)).len > 0;) {
        uint32_t pair[2];
        (void)take_fixed(
            find_attribute(find_attribute(e, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE), pair,
            sizeof(pair)); /* absent: 0 */
        w->cb(w->arg, ntohl(pair[0]), ntohl(pair[1]));
        /* A list of attributes needs no padding behind it. */
        rest.len -= (size_t)(e.data + e.len - rest.data);
        rest.data = e.data + e.len;
    }
}

int trf_pairs_each(const char *table,
                   const char *set,
                   void (*cb)(void *arg, uint32_t first, uint32_t second),
                   void *arg)
{
    const struct nfgenmsg m = {.nfgen_family = NFPROTO_IPV4};
    struct kernel_request r = new_request(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM,
                                          NLM_F_DUMP, &m, sizeof(m));
    add_attribute(&r, NFTA_SET_ELEM_LIST_TABLE, table, strlen(table) + 1);
    add_attribute(&r, NFTA_SET_ELEM_LIST_SET, set, strlen(set) + 1);
    return ask_kernel(NETLINK_NETFILTER, &r, on_pairs, &(struct pair_walk){cb, arg});
}

/* ---- tracked flows ---- */

struct flow_search {
    bool (*is_stale)(void *arg, const struct trf_flow *flow);
    void *arg;
    int status;
};

static struct kernel_request request_for_flows(uint16_t type, uint16_t flags)
{
    const struct nfgenmsg m = {.nfgen_family = AF_INET};
    return new_request(NFNL_SUBSYS_CTNETLINK << 8 | type, flags, &m, sizeof(m));
}

static uint32_t address_in(struct kernel_bytes tuple, uint16_t type)
{
    return ntohl(find_u32(find_attribute(tuple, CTA_TUPLE_IP), type));
}

static void
read_protocol_field(struct kernel_bytes tuple, uint16_t type, void *out, size_t size)
{
    (void)take_fixed(find_attribute(find_attribute(tuple, CTA_TUPLE_PROTO), type), out,
                     size); /* absent: 0 */
}

static bool is_open_tcp(struct kernel_bytes flow)
{
    struct kernel_bytes tcp =
        find_attribute(find_attribute(flow, CTA_PROTOINFO), CTA_PROTOINFO_TCP);
    uint8_t state;
    struct nf_ct_tcp_flags server;
    /* Absent: 0. */
    (void)take_fixed(find_attribute(tcp, CTA_PROTOINFO_TCP_STATE), &state, sizeof(state));
    (void)take_fixed(find_attribute(tcp, CTA_PROTOINFO_TCP_FLAGS_REPLY), &server,
                     sizeof(server));
    /* A client that has closed its half may still wait for the answer. */
    return state >= TCP_CONNTRACK_SYN_SENT && state <= TCP_CONNTRACK_CLOSE_WAIT &&
           (server.flags & IP_CT_TCP_FLAG_CLOSE_INIT) == 0;
}

static void on_flow(void *arg, struct kernel_bytes payload)
{
    enum { TUPLE_MAX = 96 }; /* what a request has room for */
    struct flow_search *s = arg;
    struct nfgenmsg m;
    struct kernel_bytes all = take_fixed(payload, &m, sizeof(m));
    struct kernel_bytes there = find_attribute(all, CTA_TUPLE_ORIG),
                        back = find_attribute(all, CTA_TUPLE_REPLY),
                        zone = find_attribute(all, CTA_ZONE);
    uint8_t protocol;
    uint16_t port, translated_port;
    read_protocol_field(there, CTA_PROTO_NUM, &protocol, sizeof(protocol));
    read_protocol_field(there, CTA_PROTO_DST_PORT, &port, sizeof(port));
    read_protocol_field(back, CTA_PROTO_SRC_PORT, &translated_port,
                        sizeof(translated_port));
    const struct trf_flow flow = {
        .is_udp = protocol == IPPROTO_UDP,
        .is_answered = (ntohl(find_u32(all, CTA_STATUS)) & IPS_SEEN_REPLY) != 0,
        .source = address_in(there, CTA_IP_V4_SRC),
        .address = address_in(there, CTA_IP_V4_DST),
        .translated_address = address_in(back, CTA_IP_V4_SRC),
        .mark = ntohl(find_u32(all, CTA_MARK)),
        .timeout_s = ntohl(find_u32(all, CTA_TIMEOUT)),
        .is_open = is_open_tcp(all),
        .port = ntohs(port),
        .translated_port = ntohs(translated_port)};
    /* A deletion without a tuple would delete all flows of the host. */
    if (there.len == 0 || there.len > TUPLE_MAX ||
        (protocol != IPPROTO_TCP && !flow.is_udp) || !s->is_stale(s->arg, &flow)) {
        return;
    }
    struct kernel_request r = request_for_flows(IPCTNL_MSG_CT_DELETE, NLM_F_ACK);
    add_attribute(&r, CTA_TUPLE_ORIG | NLA_F_NESTED, there.data, there.len);
    /* The id tells the flow from a later one with the same ends. */
    const uint32_t id = find_u32(all, CTA_ID);
    add_attribute(&r, CTA_ID, &id, sizeof(id));
    if (zone.len == sizeof(uint16_t)) {
        add_attribute(&r, CTA_ZONE, zone.data, zone.len);
    }
    int rc = ask_kernel(NETLINK_NETFILTER, &r, NULL, NULL);
    s->status = rc < 0 && rc != -ENOENT ? rc : s->status;
}

int trf_flows_forget(bool (*is_stale)(void *arg, const struct trf_flow *flow), void *arg)
{
    struct flow_search s = {is_stale, arg, 0};
    const struct kernel_request r = request_for_flows(IPCTNL_MSG_CT_GET, NLM_F_DUMP);
    int rc = ask_kernel(NETLINK_NETFILTER, &r, on_flow, &s);
    return rc < 0 ? rc : s.status;
}

/* ---- connections ---- */

struct trf_connection {
    uint8_t family;
    struct inet_diag_sockid id; /* its cookie tells the socket from a later one */
    uint8_t tries;              /* of data or keep-alives, without an answer */
    bool is_idle;               /* they are keep-alives */
    uint32_t quiet_ms;          /* since the peer's last packet */
};

static struct kernel_request
request_for_sockets(uint16_t type, uint16_t flags, struct trf_connection which)
{
    const struct inet_diag_req_v2 m = {.sdiag_family = which.family,
                                       .sdiag_protocol = IPPROTO_TCP,
                                       .idiag_ext = 1u << (INET_DIAG_INFO - 1),
                                       .idiag_states =
                                           1u << TCP_ESTABLISHED | 1u << TCP_FIN_WAIT1,
                                       .id = which.id};
    return new_request(type, flags, &m, sizeof(m));
}

static void on_tcp_socket(void *arg, struct kernel_bytes payload)
{
    struct trf_unanswered *u = arg;
    struct inet_diag_msg m;
    struct tcp_info info;
    enum { KEEPALIVE_TIMER = 2 }; /* sock_diag(7) */
    struct kernel_bytes attributes = take_fixed(payload, &m, sizeof(m));
    u->read_count++;
    if (m.idiag_uid != u->uid) {
        return;
    }
    /* The struct has grown over time, so read only its beginning. Absent: 0. */
    (void)take_fixed(find_attribute(attributes, INET_DIAG_INFO), &info,
                     offsetof(struct tcp_info, tcpi_pmtu));
    u->v = plug_grow(u->v, u->count, &u->cap, sizeof(*u->v));
    /* A peer that only reads nothing answers the probes, which resets the tries. */
    u->v[u->count++] = (struct trf_connection){
        .family = m.idiag_family,
        .id = m.id,
        .tries = m.idiag_retrans,
        .is_idle = m.idiag_timer == KEEPALIVE_TIMER,
        .quiet_ms = info.tcpi_last_ack_recv < info.tcpi_last_data_recv
                        ? info.tcpi_last_ack_recv
                        : info.tcpi_last_data_recv};
}

static char *format_peer(const struct trf_connection *c)
{
    char ip[INET6_ADDRSTRLEN] = "";
    (void)inet_ntop(c->family, c->id.idiag_dst, ip, sizeof(ip)); /* it has room */
    return plug_format("%s:%u", ip, ntohs(c->id.idiag_dport));
}

static void find_quiet_peers(struct trf_unanswered *u)
{
    for (size_t i = 0; i < u->count; i++) {
        const struct trf_connection *c = &u->v[i];
        if (c->quiet_ms >= QUIET_MS &&
            c->tries >= (c->quiet_ms < LONG_QUIET_MS ? 1 : 2)) {
            mu_auto_free char *peer = format_peer(c);
            (void)mu_map_put(&u->quiet_peers, peer, u);
        }
    }
    for (size_t i = 0; i < u->count && u->quiet_peers.count > 0; i++) {
        if (u->v[i].quiet_ms < QUIET_MS) {
            mu_auto_free char *peer = format_peer(&u->v[i]);
            (void)mu_map_remove(&u->quiet_peers, peer);
        }
    }
}

void trf_unanswered_find(struct trf_unanswered *u)
{
    static const uint8_t families[] = {AF_INET, AF_INET6};
    for (size_t i = 0; i < PLUG_COUNT_OF(families); i++) {
        const struct kernel_request r =
            request_for_sockets(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP,
                                (struct trf_connection){.family = families[i]});
        /* A kernel may lack IPv6. */
        (void)ask_kernel(NETLINK_SOCK_DIAG, &r, on_tcp_socket, u);
    }
    find_quiet_peers(u);
}

int trf_unanswered_abort(const struct trf_unanswered *u,
                         bool (*is_ours)(void *arg, const char *peer),
                         void *arg)
{
    int result = 0;
    for (size_t i = 0; i < u->count; i++) {
        const struct trf_connection *c = &u->v[i];
        /* The kernel itself ends a connection whose keep-alives get no answer. */
        if (c->tries < UNANSWERED_TRIES || c->is_idle) {
            continue;
        }
        mu_auto_free char *peer = format_peer(c);
        if (!is_ours(arg, peer)) {
            continue;
        }
        const struct kernel_request r = request_for_sockets(SOCK_DESTROY, NLM_F_ACK, *c);
        int rc = ask_kernel(NETLINK_SOCK_DIAG, &r, NULL, NULL);
        if (rc != -ENOENT && rc != -ESTALE && result >= 0) {
            result = rc < 0 ? rc : result + 1;
        }
    }
    return result;
}

void trf_unanswered_release(struct trf_unanswered *u)
{
    mu_map_release(&u->quiet_peers);
    free(u->v);
    *u = (struct trf_unanswered){0};
}
