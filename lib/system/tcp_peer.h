/* Tells whether the host at the other end of a TCP connection is still up. */
#ifndef MU_SYSTEM_TCP_PEER_H
#define MU_SYSTEM_TCP_PEER_H

#include <stdbool.h>

/* Turn on TCP keep-alive, so that the kernel closes an idle connection if the other host
 * stops answering. Keep-alive does not work while data waits to be sent or acknowledged.
 * Use tcp_peer_is_silent() for that case. */
void tcp_peer_watch(int fd);
/* Returns whether the other host has failed to answer several times in a row. While data
 * is pending, TCP keeps retransmitting it or sends window probes. A live host answers
 * these, even if its program reads nothing. TCP_USER_TIMEOUT is no alternative, because
 * it would also close the connection to a live host whose program does not read. Returns
 * false for sockets that are not TCP. */
bool tcp_peer_is_silent(int fd);
/* Returns whether the other side has closed the connection. This also works while the
 * last bytes from the other side are still unread. */
bool tcp_peer_has_closed(int fd);
/* Let the kernel drop the unsent bytes when the socket is closed. Otherwise the other
 * side learns of the end only after it has read all these bytes. */
void tcp_peer_drop_unsent(int fd);

#endif
