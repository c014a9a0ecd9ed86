/* See socket_owner.h. */
#include "system/socket_owner.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#ifdef __linux__
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static void put_end(const union address *a, __be32 out_ip[4], __be16 *out_port)
{
    if (a->any.sa_family == AF_INET) {
        out_ip[0] = a->v4.sin_addr.s_addr;
        *out_port = a->v4.sin_port;
    } else {
        memcpy(out_ip, &a->v6.sin6_addr, sizeof(a->v6.sin6_addr));
        *out_port = a->v6.sin6_port;
    }
}

/* Describe the peer's socket. The kernel finds IPv4 sockets by mapped addresses too. */
static int describe_peer(int fd, struct inet_diag_req_v2 *out)
{
    union address own = {0}, peer = {0};
    socklen_t own_len = sizeof(own), peer_len = sizeof(peer);
    if (getsockname(fd, &own.any, &own_len) < 0 ||
        getpeername(fd, &peer.any, &peer_len) < 0) {
        return -ENOENT;
    }
    *out = (struct inet_diag_req_v2){
        .sdiag_family = (__u8)peer.any.sa_family,
        .sdiag_protocol = IPPROTO_TCP,
        .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE},
    };
    put_end(&peer, out->id.idiag_src, &out->id.idiag_sport);
    put_end(&own, out->id.idiag_dst, &out->id.idiag_dport);
    return 0;
}

/* If no connection matches, the kernel returns the socket that listens at the port. */
static int look_up(const struct inet_diag_req_v2 *wanted, struct inet_diag_msg *out)
{
    const struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {{.nlmsg_len = sizeof(request),
                  .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                  .nlmsg_flags = NLM_F_REQUEST},
                 *wanted};
    struct {
        struct nlmsghdr head;
        union {
            struct inet_diag_msg found;
            struct nlmsgerr failure;
        };
    } response = {0};
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0) {
        return -errno;
    }
    /* The kernel responds inside send(), so recv() need not wait. */
    bool is_done = send(fd, &request, sizeof(request), 0) > 0 &&
                   recv(fd, &response, sizeof(response), MSG_DONTWAIT) > 0;
    int status = is_done ? 0 : -errno;
    (void)close(fd); /* the exchange is over */
    if (status < 0) {
        return status;
    }
    if (response.head.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return response.failure.error < 0 ? response.failure.error : -EPROTO;
    }
    *out = response.found;
    return 0;
}

static int find_owner(int fd, bool is_server, uid_t *out_uid)
{
    struct inet_diag_req_v2 peer;
    struct inet_diag_msg found = {0};
    int status = describe_peer(fd, &peer);
    if (status == 0) {
        status = look_up(&peer, &found);
    }
    /* An unrelated listener has the number of the peer's port. */
    if (status == 0 && found.idiag_state == TCP_LISTEN) {
        status = -ENOENT;
    }
    /* A connection that the server has not accepted yet belongs to its listener. */
    if (status == 0 && is_server && found.idiag_inode == 0 &&
        (found.idiag_state == TCP_ESTABLISHED || found.idiag_state == TCP_SYN_RECV)) {
        peer.id.idiag_dport = 0;
        status = look_up(&peer, &found);
    }
    if (status < 0) {
        return status;
    }
    /* A closed socket has no inode, and the table then shows user 0 for it. After a
     * reset, another user's connection may have taken the same ports, so ours must still
     * exist. */
    if (found.idiag_inode == 0 || describe_peer(fd, &peer) < 0) {
        return -ENOENT;
    }
    *out_uid = found.idiag_uid;
    return 0;
}
#else
static int find_owner(int fd, bool is_server, uid_t *out_uid)
{
    (void)fd;
    (void)is_server;
    (void)out_uid;
    return -ENOSYS;
}
#endif

int socket_owner_of_client(int fd, uid_t *out_uid)
{
    return find_owner(fd, false, out_uid);
}

int socket_owner_of_server(int fd, uid_t *out_uid)
{
    return find_owner(fd, true, out_uid);
}
