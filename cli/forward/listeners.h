/* One port on 127.0.0.1 and on ::1, because "localhost" may mean either. The sockets do
 * not block. */
#ifndef MU_CLI_LISTENERS_H
#define MU_CLI_LISTENERS_H

#include <stdbool.h>
#include <stdint.h>

enum { CLI_LISTENERS = 2 };

struct cli_listeners {
    int fds[CLI_LISTENERS]; /* the second is negative on a machine without IPv6 */
    uint16_t port;
};

/* With the port 0, the kernel chooses one. Returns 0, or a negative errno code. */
int cli_listeners_open(struct cli_listeners *l, uint16_t port);
/* Whether an accepted connection is from this user, root, or the user who ran sudo. A
 * server in the container takes it for a local one, and may ask for no password. */
bool cli_listeners_admit(int fd);
void cli_listeners_close(struct cli_listeners *l);

#endif
