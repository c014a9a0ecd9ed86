/* See listeners.h. */
#include "cli/forward/listeners.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/parse.h"
#include "system/socket_owner.h"

/* Returns the socket or a negative errno code. `address` gets the chosen port. */
static int listen_at(int family, void *address, socklen_t size)
{
    const int one = 1;
    struct sockaddr *at = address;
    int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) < 0 ||
        bind(fd, at, size) < 0 || listen(fd, SOMAXCONN) < 0 ||
        getsockname(fd, at, &size) < 0) {
        int rc = -errno;
        (void)close(fd); /* nothing was written */
        return rc;
    }
    return fd;
}

int cli_listeners_open(struct cli_listeners *l, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET,
                             .sin_port = htons(port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    l->fds[0] = listen_at(AF_INET, &v4, sizeof(v4));
    if (l->fds[0] < 0) {
        return l->fds[0];
    }
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6,
                              .sin6_port = v4.sin_port,
                              .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    l->fds[1] = listen_at(AF_INET6, &v6, sizeof(v6));
    l->port = ntohs(v4.sin_port);
    /* A client of "localhost" would reach that other server. */
    if (l->fds[1] == -EADDRINUSE) {
        cli_listeners_close(l);
        return -EADDRINUSE;
    }
    return 0;
}

bool cli_listeners_admit(int fd)
{
    uid_t uid;
    int status = socket_owner_of_client(fd, &uid);
    if (status < 0) {
        return status == -ENOSYS; /* macOS cannot tell */
    }
    const char *sudo = getenv("SUDO_UID"); /* NOLINT(concurrency-mt-unsafe): one thread */
    uint64_t caller;
    return uid == 0 || uid == geteuid() ||
           (sudo != NULL && mu_parse_u64(sudo, &caller, NULL) == 0 && caller == uid);
}

void cli_listeners_close(struct cli_listeners *l)
{
    for (int i = 0; i < CLI_LISTENERS; i++) {
        if (l->fds[i] >= 0) {
            (void)close(l->fds[i]); /* nothing was written */
        }
    }
}
