/* See listing.h. */
#include "probe/listing.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "apps/port_check.h"
#include "base/alloc.h"
#include "probe/netns.h"

struct survey {
    int fd;
    struct in_addr address;
    uint64_t ports[(UINT16_MAX + 1) / 64]; /* one bit for each */
    unsigned written;
    char bytes[8192]; /* the kernel makes no part of a dump larger */
};

/* An engine in another pid namespace names a process that has nothing to do with the
 * container. And a sandbox such as gVisor keeps the address and the sockets to itself. */
static int check_address(int64_t pid, struct in_addr address)
{
    int fd = netns_socket(pid, AF_INET, SOCK_DGRAM, 0);
    if (fd < 0) {
        return fd;
    }
    const struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = address};
    int rc = bind(fd, (const struct sockaddr *)&at, sizeof(at)) == 0 ? 0 : -errno;
    (void)close(fd); /* nothing was written */
    return rc;
}

static bool is_ipv6_only(const char *attributes, size_t len)
{
    struct rtattr head;
    for (size_t at = 0; at + sizeof(head) < len; at += RTA_ALIGN(head.rta_len)) {
        memcpy(&head, attributes + at, sizeof(head));
        if (head.rta_len < sizeof(head)) {
            break;
        }
        if (head.rta_type == INET_DIAG_SKV6ONLY) {
            return attributes[at + sizeof(head)] != 0;
        }
    }
    return false;
}

static void note_socket(struct survey *s, const char *payload, size_t len)
{
    struct inet_diag_msg m;
    if (len < sizeof(m)) {
        return;
    }
    memcpy(&m, payload, sizeof(m));
    const uint32_t *source = m.id.idiag_src;
    uint32_t ipv4 = source[0];
    if (m.idiag_family == AF_INET6) {
        /* "::" and the addresses "::ffff:a.b.c.d" take clients of IPv4 too. */
        bool is_mapped = source[2] == htonl(0xffff);
        if (source[0] != 0 || source[1] != 0 ||
            (!is_mapped && (source[2] != 0 || source[3] != 0)) ||
            is_ipv6_only(payload + sizeof(m), len - sizeof(m))) {
            return;
        }
        ipv4 = source[3];
    }
    if (ipv4 == htonl(INADDR_ANY) || ipv4 == s->address.s_addr) {
        uint16_t port = ntohs(m.id.idiag_sport);
        s->ports[port / 64] |= UINT64_C(1) << (port % 64);
    }
}

/* Returns 1 if more messages follow, 0 after the last one, or a negative errno code. */
static int take_messages(struct survey *s, const char *bytes, size_t len)
{
    struct nlmsghdr head;
    for (size_t at = 0; at + sizeof(head) <= len; at += NLMSG_ALIGN(head.nlmsg_len)) {
        memcpy(&head, bytes + at, sizeof(head));
        if (head.nlmsg_len < sizeof(head) || head.nlmsg_len > len - at) {
            return -EPROTO;
        }
        const char *payload = bytes + at + sizeof(head);
        size_t payload_len = head.nlmsg_len - sizeof(head);
        if (head.nlmsg_type == NLMSG_DONE || head.nlmsg_type == NLMSG_ERROR) {
            int code = 0;
            memcpy(&code, payload, payload_len < sizeof(code) ? 0 : sizeof(code));
            return code < 0 ? code : 0;
        }
        note_socket(s, payload, payload_len);
    }
    return 1;
}

static int survey_family(struct survey *s, uint8_t family, uint8_t protocol)
{
    /* A UDP socket without a peer has the state "closed". */
    const struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        {.nlmsg_len = sizeof(request),
         .nlmsg_type = SOCK_DIAG_BY_FAMILY,
         .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        {.sdiag_family = family,
         .sdiag_protocol = protocol,
         .idiag_states = 1u << (protocol == IPPROTO_TCP ? TCP_LISTEN : TCP_CLOSE)}};
    if (send(s->fd, &request, sizeof(request), 0) < 0) {
        return -errno;
    }
    int rc = 1;
    while (rc > 0) {
        /* The kernel prepares each part of a dump before it is read, so nothing waits. */
        ssize_t len = recv(s->fd, s->bytes, sizeof(s->bytes), MSG_DONTWAIT);
        rc = len < 0 ? -errno : take_messages(s, s->bytes, (size_t)len);
    }
    return rc;
}

static int list_protocol(struct survey *s, uint8_t protocol, struct mu_buf *out)
{
    memset(s->ports, 0, sizeof(s->ports));
    int rc = survey_family(s, AF_INET, protocol);
    if (rc < 0) {
        return rc;
    }
    (void)survey_family(s, AF_INET6, protocol); /* a kernel may lack IPv6 */
    /* The clients of UDP look like servers, and come and go. */
    bool is_udp = protocol == IPPROTO_UDP;
    unsigned end = is_udp ? PLUG_FIRST_EPHEMERAL_PORT : UINT16_MAX + 1u;
    for (unsigned word = 0; word < end / 64; word++) {
        for (uint64_t bits = s->ports[word];
             bits != 0 && s->written < PLUG_LISTING_PORTS_MAX; bits &= bits - 1) {
            (void)mu_buf_printf(out, "%s%u%s", s->written++ > 0 ? " " : "",
                                word * 64 + (unsigned)__builtin_ctzll(bits),
                                is_udp ? PLUG_LISTING_UDP : "");
        }
    }
    return 0;
}

int listing_read(int64_t pid, const char *address, struct mu_buf *out)
{
    mu_auto_free struct survey *s = MU_NEW(struct survey);
    if (inet_pton(AF_INET, address, &s->address) != 1) {
        return -EADDRNOTAVAIL;
    }
    int rc = check_address(pid, s->address);
    if (rc < 0) {
        return rc;
    }
    s->fd = netns_socket(pid, AF_NETLINK, SOCK_DGRAM, NETLINK_SOCK_DIAG);
    if (s->fd < 0) {
        return s->fd;
    }
    rc = list_protocol(s, IPPROTO_TCP, out);
    if (rc == 0) {
        (void)list_protocol(s, IPPROTO_UDP, out); /* a kernel may lack udp_diag */
    }
    (void)close(s->fd); /* nothing is lost */
    return rc;
}
