/* The agent's client for the nursery. The nursery is a small process that forks the
 * supervisors of containers (helper/nursery.h). */
#ifndef NAT_NURSERY_CLIENT_H
#define NAT_NURSERY_CLIENT_H

#include <uv.h>

#include "spawn.h"

struct nat_nursery {
    uv_mutex_t lock; /* for all other members */
    int fd;          /* -1: the nursery does not run */
    pid_t pid;
    bool is_in_v2;
    bool has_answered;
    bool is_useless; /* a new nursery did not answer, so do not try again */
};

void nat_nursery_init(struct nat_nursery *y);
/* Start a supervisor, as nat_spawn() does, but at a lower cost. Any thread may call this
 * function. s->fds has one descriptor, the control socket. The first call starts the
 * nursery. */
int nat_nursery_spawn(struct nat_nursery *y, struct nat_spawn *s, struct mu_error *err);
/* End the nursery. The supervisors that it has started keep running. */
void nat_nursery_release(struct nat_nursery *y);

#endif
