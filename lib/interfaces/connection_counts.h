/* The interface "connection_counts": how many connections to the TCP ports of an app have
 * reached no instance. It has the table of <muster/request_counts.h>, whose listeners
 * expect only HTTP requests. A count names no task. It is no part of the stable ABI. */
#ifndef PLUG_CONNECTION_COUNTS_H
#define PLUG_CONNECTION_COUNTS_H

#define PLUG_CONNECTION_COUNTS_INTERFACE "connection_counts"

#endif
