/* Connects to a port from inside a task's network, as a program of that task would. It
 * reaches only addresses of that network's own interfaces. The struct keeps the network
 * alive, so a later process with the task's pid cannot take its place. Loop thread. */
#ifndef FWD_NETWORK_H
#define FWD_NETWORK_H

#include <muster/kind/api.h>

/* 127.0.0.1, ::1, and the task's own address. */
enum { FWD_ADDRESSES = 3 };

struct fwd_network {
    int fd; /* of the namespace; negative: it is the agent's own */
    char ip[46];
};

MU_NODISCARD int fwd_network_open(const struct mu_local_task_row *task,
                                  struct fwd_network *out,
                                  struct mu_error *err);
void fwd_network_close(struct fwd_network *n);
/* Returns a non-blocking socket that has begun to connect, or a negative errno code. */
int fwd_network_dial(const struct fwd_network *n, unsigned address, uint16_t port);

#endif
