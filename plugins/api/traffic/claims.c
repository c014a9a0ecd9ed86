#include "claims.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

struct trf_claim trf_claim_read(const char *dir)
{
    char text[96];
    mu_auto_free char *path = plug_format("%s/names.range", dir);
    struct trf_claim claim = {0};
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0) {
        const char *at = text;
        claim.range.first = (uint32_t)plug_scan_u64(&at);
        claim.range.prefix_bits = (uint32_t)plug_scan_u64(&at);
        claim.former_server = (uint32_t)plug_scan_u64(&at);
        claim.retired_ms = (int64_t)plug_scan_u64(&at);
    }
    uint32_t bits = claim.range.prefix_bits;
    bool is_good = bits >= 8 && bits <= 24 && claim.range.first << bits == 0;
    return is_good ? claim : (struct trf_claim){0};
}

int trf_claim_write(const char *dir, const struct trf_claim *claim)
{
    mu_auto_free char *path = plug_format("%s/names.range", dir);
    if (claim->range.prefix_bits == 0) {
        return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
    }
    mu_auto_free char *fresh = plug_format("%s.new", path);
    mu_auto_free char *text =
        plug_format("%u %u %u %" PRId64 "\n", claim->range.first,
                    claim->range.prefix_bits, claim->former_server, claim->retired_ms);
    return plug_replace_file(AT_FDCWD, fresh, path, 0600, text, strlen(text));
}

/* The names of abstract sockets belong to a network namespace, and end with their
 * process. Everybody can take one, so only root and our own user count as an agent. */
bool trf_claim_lock(const char *what, int *out_fd, int *out_pid)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    (void)snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "muster/%s", what);
    socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 +
                                strlen(name.sun_path + 1));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    *out_fd = -1;
    if (fd < 0) {
        return true;
    }
    if (bind(fd, (struct sockaddr *)&name, len) == 0) {
        (void)listen(fd, SOMAXCONN); /* only so that others can ask who we are */
        *out_fd = fd;
        return true;
    }
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    bool is_agent = connect(fd, (struct sockaddr *)&name, len) == 0 &&
                    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
                    (peer.uid == 0 || peer.uid == geteuid());
    plug_close(fd);
    *out_pid = peer.pid;
    return !is_agent;
}

bool trf_claim_is_port_taken(uint32_t address, uint16_t port)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(port),
                                   .sin_addr.s_addr = htonl(address)};
    const int on = 1;
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_taken =
        fd >= 0 && setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on)) == 0 &&
        bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 && errno == EADDRINUSE;
    plug_close(fd);
    return is_taken;
}
