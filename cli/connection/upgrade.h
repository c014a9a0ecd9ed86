/* A connection that is upgraded from HTTP. After the answer 101, both sides send bytes of
 * another protocol. Main thread. */
#ifndef MU_CLI_UPGRADE_H
#define MU_CLI_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/buf.h>
#include <muster/error.h>

enum { CLI_UPGRADE_TURN_MS = 10000 };

struct cli_client;

struct cli_upgraded {
    void *easy;           /* libcurl's handle */
    int fd;               /* for poll() */
    int status;           /* of the master's answer; 0: there was none */
    bool lacks_route;     /* the master or the agent does not serve the path */
    struct mu_buf in;     /* bytes that have arrived */
    struct mu_buf out;    /* bytes that wait for space in the socket */
    bool is_over;         /* the master has closed the connection */
    uint64_t answered_ms; /* when the master's host was last seen alive */
    uint64_t active_ms;   /* when bytes were last sent or received */
};

/* Ask the master that answered last to switch to `protocol`. If the master refuses, the
 * result is MU_E_INVALID, MU_E_NOT_FOUND (404) or MU_E_UNAVAILABLE, and `err` has the
 * master's message. The caller closes `out` in any case. */
MU_NODISCARD int cli_upgrade_open(const struct cli_client *client,
                                  const char *path,
                                  const char *protocol,
                                  struct cli_upgraded *out,
                                  struct mu_error *err);
/* Move bytes in both directions, without waiting. Returns a negative code if the
 * connection is broken. Call it at least every CLI_UPGRADE_TURN_MS, because poll() does
 * not tell that a host has vanished. */
MU_NODISCARD int cli_upgrade_move(struct cli_upgraded *u);
/* Proxies close idle connections. If this returns true, send a frame without effect. Ask
 * directly after cli_upgrade_move(): a master that has sent its last bytes would respond
 * to the frame with a reset, which discards those that are still on their way. */
bool cli_upgrade_needs_keepalive(const struct cli_upgraded *u);
void cli_upgrade_close(struct cli_upgraded *u);

#endif
