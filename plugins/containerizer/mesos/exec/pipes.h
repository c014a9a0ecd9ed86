/* The agent's ends of a program's stdin, stdout and stderr. They are pipes, not sockets,
 * because a program cannot open /dev/stdout if that is a socket. A program with a
 * terminal uses the terminal for all three.
 *
 * Output is read only when it can be passed to the owner, and is never buffered here. So
 * a program blocks in its own write while the owner has paused the output. For stdin, at
 * most MU_EXEC_UNREAD_MAX bytes are kept. Call these functions on the loop thread only.
 * The process must ignore SIGPIPE. */
#ifndef NAT_EXEC_PIPES_H
#define NAT_EXEC_PIPES_H

#include <uv.h>

#include <muster/buf.h>
#include <muster/kind/containerizer.h>

struct nat_pipes_events {
    void (*output)(void *arg, int fd, const char *data, size_t len);
    void (*writable)(void *arg); /* after -EAGAIN */
    /* Called after nat_pipes_close(). The memory can be freed. */
    void (*closed)(void *arg);
    void (*silent)(void *arg); /* optional: both outputs have ended */
};

struct nat_pipes {
    struct {
        uv_poll_t poll;
        int fd; /* -1: closed */
    } v[3];     /* the index is the program's descriptor */
    size_t handles;
    struct mu_buf unread; /* input that the program has not read yet */
    char data[16 << 10];  /* read buffer for output() */
    bool is_terminal;     /* v[0] and v[1] are the same, and v[2] is closed */
    bool is_input_over, has_refused, is_paused, is_closing;
    const struct nat_pipes_events *events;
    void *arg;
};

/* Create the pipes or the terminal in *p, which must be zeroed. out_program_fds are the
 * program's ends. The caller closes these descriptors after it has passed them on. On
 * failure, everything is closed. */
int nat_pipes_open(struct nat_pipes *p,
                   uv_loop_t *loop,
                   const struct mu_exec_spec *spec,
                   const char *ptmx, /* see nat_pty_open() */
                   int out_program_fds[3],
                   const struct nat_pipes_events *events,
                   void *arg);
/* The same for the streams that a supervisor gets with NAT_CLIENT. The supervisor holds
 * the terminal, so the last two are sockets, and with a terminal all three are one. */
int nat_pipes_open_relay(struct nat_pipes *p,
                         uv_loop_t *loop,
                         bool has_terminal,
                         int out_supervisor_fds[3],
                         const struct nat_pipes_events *events,
                         void *arg);
/* See exec_write in struct mu_containerizer_ops. */
int nat_pipes_write(struct nat_pipes *p, const void *data, size_t len);
void nat_pipes_pause(struct nat_pipes *p, bool is_paused);
/* See exec_resize. Pipes have no size. */
void nat_pipes_resize(struct nat_pipes *p, uint16_t rows, uint16_t columns);
/* Hang up the terminal, as when its user disconnects. The program gets SIGHUP, and there
 * is no more output. If the program has pipes instead of a terminal, do nothing and
 * return false. */
bool nat_pipes_hang_up(struct nat_pipes *p);
/* The program has ended. Pass the remaining output to the owner, unless the owner has
 * paused the output. */
void nat_pipes_drain(struct nat_pipes *p);
/* Returns false if all pipes were closed already. Then closed() does not follow. */
bool nat_pipes_close(struct nat_pipes *p);

#endif
