/* Opens sockets in the network namespace of another process. A socket stays in the
 * namespace in which it was opened, whichever thread uses it. */
#ifndef MU_PROBE_NETNS_H
#define MU_PROBE_NETNS_H

#include <stdint.h>

/* Returns 1 if the process is in the caller's own network namespace, so that an ordinary
 * socket is enough. Returns 0 if it is in another namespace. After an error, returns a
 * negative errno code (-ENOENT: there is no such process). */
int netns_is_own(int64_t pid);
/* As socket(2), but an error is a negative errno code. Call this on a worker thread,
 * because the thread leaves the host's network for a moment. */
int netns_socket(int64_t pid, int domain, int type, int protocol);

#endif
