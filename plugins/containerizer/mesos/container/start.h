/* Starts the supervisor process of a container.
 *
 * A worker thread creates the state directory and starts the process, because both may
 * wait for the disk. If many containers start, they wait in a queue for a few workers.
 * The supervisor does nothing until it receives the launch request, and it exits if its
 * connection ends before that. So a launch that is cancelled meanwhile only has to close
 * the connection. Call these functions on the loop thread only. */
#ifndef NAT_CONTAINER_START_H
#define NAT_CONTAINER_START_H

#include "container.h"
#include "spawn.h"

struct nat_start;
typedef void (*nat_started_cb)(struct nat_container *c, struct nat_start *st);

struct nat_start {
    /* If this is negative, there is no supervisor, and err says why. */
    int code;
    bool has_leftover; /* an older container has the same id */
    /* The control socket, and then the streams of a client if there is one. */
    int fds[NAT_SPAWN_FDS];
    bool has_client;
    uint32_t window;        /* of the client's terminal */
    struct nat_spawn spawn; /* its fd belongs to started_cb */
    struct mu_error err;

    /* internal */
    struct nat_start *next; /* in the queue */
    struct nat_instance *n;
    struct nat_container *c; /* NULL: the container was freed meanwhile */
    struct mu_container_id id;
    char *state_dir, *leave_v2;
    /* The content of the file "image". Empty: the container has no image. */
    struct nat_out image;
    nat_started_cb started_cb;
};

/* started_cb does not run if the agent stops meanwhile. */
void nat_start_begin(struct nat_container *c, nat_started_cb started_cb);
/* The container is being freed, so end its supervisor. started_cb does not run. */
void nat_start_abandon(struct nat_container *c);

#endif
