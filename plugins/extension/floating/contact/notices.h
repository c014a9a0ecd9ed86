/* Carries the notices of contact.h to hosts that ordinary packets do not reach. A notice
 * travels as a UDP datagram, and as an Ethernet broadcast that no IP filter applies to.
 * The receiver reads both from a packet socket, which comes before its firewall.
 *
 * No call waits. A notice that cannot be sent is lost, like one that the network drops.
 */
#ifndef FLO_NOTICES_H
#define FLO_NOTICES_H

#include "contact/contact.h"

/* Both return a socket, or a negative errno. The kernel shows a listener every packet of
 * the host, so close it when it is not needed. */
int flo_notices_open_listener(void);
int flo_notices_open_broadcaster(void);

void flo_notices_send(const struct flo_notice *n, const struct flo_ip *to);
void flo_notices_broadcast(int broadcaster, const struct flo_notice *n, unsigned ifindex);
/* Pass the waiting notices to flo_contact_hear(). */
void flo_notices_read(int listener, struct flo_contact *c);

#endif
