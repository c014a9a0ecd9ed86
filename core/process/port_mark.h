/* Tells a master whether another master of this machine listens on a TCP port.
 *
 * The listening master binds an abstract Unix socket whose name has the port's number
 * (unix(7)). Like the port, that name belongs to the network namespace, is visible to all
 * users, and disappears with its process. A forged mark gains nothing, because its owner
 * could listen on the port instead. Any thread. */
#ifndef MU_PROCESS_PORT_MARK_H
#define MU_PROCESS_PORT_MARK_H

#include <stdbool.h>
#include <stdint.h>

/* Returns a descriptor that holds the mark until the caller closes it, or an errno code.
 */
int port_mark_open(uint16_t port);
bool port_mark_exists(uint16_t port);

#endif
