/* See notices.h. */
#include "contact/notices.h"

#include <endian.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <netpacket/packet.h>
#include <unistd.h>

#include "host/links.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum {
    NOTICE_MAGIC = 0x4d754777, /* "MuGw" */
    /* The tunnel's default port, which providers' firewalls have open between the hosts.
     * WireGuard drops the datagram. */
    NOTICE_PORT = 61820,
    /* Where a notice begins in a packet. */
    IN_FRAME = 0,
    IN_UDP4 = 28,
    IN_UDP6 = 48,
    PACKET_BYTES = 128,
    READS_MAX = 512,
};

/* In network byte order. A later version may append fields. */
struct wire_notice {
    uint32_t magic;
    uint8_t score, is_healthy, held, unused;
    uint64_t sender;
    uint8_t router_ids[FLO_ADDRESSES_MAX];
};
_Static_assert(sizeof(struct wire_notice) == 24, "other versions read this layout");
_Static_assert(FLO_ADDRESSES_MAX <= 8, "`held` has a bit for each address");

static struct wire_notice encode_notice(const struct flo_notice *n)
{
    struct wire_notice wire = {.magic = htobe32(NOTICE_MAGIC),
                               .score = n->score,
                               .is_healthy = n->is_healthy,
                               .held = n->held,
                               .sender = htobe64(n->sender)};
    memcpy(wire.router_ids, n->router_ids, sizeof(wire.router_ids));
    return wire;
}

static bool decode_notice(const char *packet, size_t len, struct flo_notice *out)
{
    static const size_t starts[] = {IN_FRAME, IN_UDP4, IN_UDP6};
    struct wire_notice wire;
    for (size_t i = 0; i < PLUG_COUNT_OF(starts) && starts[i] + sizeof(wire) <= len;
         i++) {
        memcpy(&wire, packet + starts[i], sizeof(wire));
        if (be32toh(wire.magic) == NOTICE_MAGIC) {
            *out = (struct flo_notice){.sender = be64toh(wire.sender),
                                       .score = wire.score,
                                       .is_healthy = wire.is_healthy != 0,
                                       .held = wire.held};
            memcpy(out->router_ids, wire.router_ids, sizeof(wire.router_ids));
            return true;
        }
    }
    return false;
}

/* With the protocol 0, a packet socket receives nothing. */
int flo_notices_open_broadcaster(void)
{
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return fd < 0 ? -errno : fd;
}

int flo_notices_open_listener(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, IN_FRAME),
        BPF_JUMP(BPF_JMP | BPF_JEQ, NOTICE_MAGIC, 4, 0),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, IN_UDP4),
        BPF_JUMP(BPF_JMP | BPF_JEQ, NOTICE_MAGIC, 2, 0),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, IN_UDP6),
        BPF_JUMP(BPF_JMP | BPF_JEQ, NOTICE_MAGIC, 0, 1),
        BPF_STMT(BPF_RET, PACKET_BYTES),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog filter = {PLUG_COUNT_OF(code), code};
    const struct sockaddr_ll all = {.sll_family = AF_PACKET,
                                    .sll_protocol = htobe16(ETH_P_ALL)};
    int fd = flo_notices_open_broadcaster();
    if (fd < 0) {
        return fd;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) < 0 ||
        bind(fd, (const struct sockaddr *)&all, sizeof(all)) < 0) {
        int rc = -errno;
        plug_close(fd);
        return rc;
    }
    return fd;
}

void flo_notices_send(const struct flo_notice *n, const struct flo_ip *to)
{
    const struct wire_notice wire = encode_notice(n);
    int fd = flo_link_dial(to, NOTICE_PORT, SOCK_DGRAM);
    if (fd >= 0) {
        (void)send(fd, &wire, sizeof(wire), 0);
        plug_close(fd);
    }
}

void flo_notices_broadcast(int broadcaster, const struct flo_notice *n, unsigned ifindex)
{
    const struct wire_notice wire = encode_notice(n);
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htobe16(ETH_P_802_EX1),
                             .sll_ifindex = (int)ifindex,
                             .sll_halen = ETH_ALEN};
    memset(to.sll_addr, UINT8_MAX, ETH_ALEN);
    (void)sendto(broadcaster, &wire, sizeof(wire), 0, (const struct sockaddr *)&to,
                 sizeof(to));
}

void flo_notices_read(int listener, struct flo_contact *c)
{
    for (int i = 0; i < READS_MAX; i++) {
        char packet[PACKET_BYTES];
        struct flo_notice notice;
        ssize_t len = read(listener, packet, sizeof(packet));
        if (len < 0) {
            return;
        }
        if (decode_notice(packet, (size_t)len, &notice)) {
            flo_contact_hear(c, &notice);
        }
    }
}
