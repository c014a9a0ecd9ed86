/* The terminal of a container's command, and the agent's connection to it.
 *
 * The supervisor holds the terminal, so it outlives the agent. All output goes to the
 * file stdout (outputs.h), and to the connection if there is one. A connection begins as
 * a client of the control socket (channel.h) and sends NAT_ATTACH. The supervisor repeats
 * that frame. From then on, both directions carry the terminal's bytes without frames.
 * The command waits while the connection takes no output. */
#ifndef NAT_HELPER_TERMINAL_H
#define NAT_HELPER_TERMINAL_H

#include <poll.h>

#include "channel.h"
#include "spec.h"

struct nat_terminal {
    int fd;        /* the supervisor's end; -1: the command has no terminal */
    int client_fd; /* -1: no connection */
    bool is_client_full;
    size_t input_len; /* not yet taken by the terminal */
    char input[1024];
};

/* Create the terminal. The command's end becomes the descriptors 1 and 2 of this process.
 * Call this function while the host's /dev is visible. */
int nat_terminal_open(struct nat_terminal *t,
                      const struct nat_spec *spec,
                      struct nat_fault *fault);
/* In the command's process, which leads a session: take the terminal, also as stdin. */
int nat_terminal_take(struct nat_fault *fault);
/* In a container's root directory: open the terminal of the standard streams again by
 * its path there. ttyname() of musl finds only that path. */
void nat_terminal_reopen(void);
/* In the root of a container with NAT_DOCKER: its first terminal becomes /dev/console. */
void nat_terminal_be_console(void);
/* `window` is the value of NAT_KEY_WINDOW. */
void nat_terminal_resize(const struct nat_terminal *t, uint32_t window);
/* The client has sent NAT_ATTACH. It replaces the old connection, and leaves its slot. */
void nat_terminal_attach(struct nat_terminal *t,
                         struct nat_client *client,
                         struct nat_out *out);

/* Fill in what to wait for: p[0] for the terminal, and p[1] for the connection. Output is
 * not included. Do not read it while is_client_full is true. */
void nat_terminal_poll(const struct nat_terminal *t, struct pollfd p[2]);
void nat_terminal_on_ready(struct nat_terminal *t, const struct pollfd p[2]);
/* Pass on one piece of output. */
void nat_terminal_show(struct nat_terminal *t, const char *data, size_t len);
/* Send one piece of output to a client's socket without waiting. Returns false if the
 * client is gone. While *out_is_full is true, wait for POLLOUT before the next piece. */
bool nat_stream_pass(int fd, const char *data, size_t len, bool *out_is_full);

#endif
