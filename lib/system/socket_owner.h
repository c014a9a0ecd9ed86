/* Finds the user at the other end of a TCP connection, in the kernel's table of sockets
 * (sock_diag(7)). The table holds only the sockets of this network namespace, so a peer
 * on another machine, or in a container with a network of its own, has no owner.
 *
 * Errors: -ENOENT (the peer has no socket here, or has closed it), and the errors of the
 * netlink socket. On macOS, always -ENOSYS. Any thread. */
#ifndef MU_SYSTEM_SOCKET_OWNER_H
#define MU_SYSTEM_SOCKET_OWNER_H

#include <sys/types.h>

#include <muster/error.h>

/* fd is a connection that this process has accepted. */
MU_NODISCARD int socket_owner_of_client(int fd, uid_t *out_uid);
/* fd is a connection that this process has opened. */
MU_NODISCARD int socket_owner_of_server(int fd, uid_t *out_uid);

#endif
