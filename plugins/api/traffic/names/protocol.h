/* What the plugin api/traffic and the program muster-names agree on.
 *
 * The program listens on a unix socket. It greets each connection with one line, such as
 * {"kind":"names","pid":123}. The agent then writes the lines of lib/services/codec.h,
 * beginning with a snapshot. A service's line has the service's address on this host
 * beside its name.
 *
 * Before the snapshot, and after each change, the agent writes one line with all its
 * tasks of apps, pods and jobs. It begins with the type NAMES_ASKERS. Each of its "tasks"
 * has the members of struct asker, and an "address" unless it is in the host's network.
 * "complete" is false while a task is about to get an address.
 *
 * A new muster-names writes NAMES_TAKE_OVER instead. The running one answers with one
 * byte that carries its UDP, TCP and unix sockets, and hangs up on the agent. It goes on
 * answering until the new one has a table and closes the connection. Then it finishes
 * its queries and exits. */
#ifndef MU_NAMES_PROTOCOL_H
#define MU_NAMES_PROTOCOL_H

#define NAMES_PROGRAM "muster-names"
#define NAMES_ASKERS "askers"
#define NAMES_TAKE_OVER "take over"

#endif
