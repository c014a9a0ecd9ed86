/* Opens sockets in the network of another process, for checks that connect from inside of
 * a container. A socket stays in the network namespace in which it was opened, whichever
 * thread uses it. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_PROBE_NETNS_H
#define MU_AGENT_DRIVER_PROBE_NETNS_H

#include <muster/host.h>

/* fd is a TCP socket that is not connected. The receiver closes it. After an error, fd is
 * a negative errno code. */
typedef void (*netns_socket_cb)(void *arg, int fd);

/* Returns 1 if the process is in the agent's own network namespace, so that an ordinary
 * socket is enough. Returns 0 if it is in another namespace. After an error, returns a
 * negative errno code (-ENOENT: there is no such process). */
int netns_is_own(int64_t pid);
/* A worker thread opens the socket. cb runs once, from the loop. If this returns an
 * error, cb never runs. */
MU_NODISCARD int netns_open_socket(
    const struct mu_host *host, int64_t pid, bool is_ipv6, netns_socket_cb cb, void *arg);

#endif
