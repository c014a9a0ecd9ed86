/* Decides which processes of a container get a stop signal. Both containerizers use these
 * rules. All but plug_stop_read() is pure. This file uses only the C library, because
 * muster-container needs it, too.
 *
 * `docker stop` signals only the first process. The kernel drops a signal that the first
 * process of a PID namespace does not handle, and a shell does not handle the stop
 * signal. So the program in `sh -c program` would never get the signal. Therefore Muster
 * signals the processes that handle it, searching from the first process downwards. It
 * does not signal the descendants of such a process: as with `docker stop`, the process
 * must end them itself.
 *
 * A process that does not handle the signal dies of it. Its parent may be a shell, which
 * then ends or goes on with its next command. So one death can end the first process, and
 * with it the whole container, while children of the dead process are still shutting
 * down. Therefore a process without a handler gets the signal only when it has no
 * children left, and the caller repeats the search until the container has ended. */
#ifndef PLUG_STOP_PLAN_H
#define PLUG_STOP_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The pause between two searches doubles from the first value to the second. */
enum { PLUG_STOP_FIRST_MS = 100, PLUG_STOP_MAX_MS = 1000 };
/* A buffer of this size holds /proc/PID/status of a process with 256 groups. */
enum { PLUG_STOP_STATUS_SIZE = 5120 };

/* What a process does with the signal. */
enum plug_stop_reaction {
    PLUG_STOP_DEFAULT, /* nothing, so it usually dies of the signal */
    PLUG_STOP_CATCHES,
    PLUG_STOP_BLOCKS, /* it may read the signal with sigwait() or a signalfd */
    PLUG_STOP_IGNORES,
    /* The process does not stop its children in an orderly way, although it may survive
     * the signal. An example is tini in front of a shell. */
    PLUG_STOP_UNRELIABLE,
};

enum plug_stop_container {
    /* The first process is process 1, so the kernel drops signals that it does not
     * handle. */
    PLUG_STOP_IMMUNE,
    /* The first process can die of the signal, and the container then ends. */
    PLUG_STOP_MORTAL,
    /* The container ends with its last process. So a process without a handler gets the
     * signal at once, and a shell does not go on with its next command. */
    PLUG_STOP_SUPERVISED,
};

struct plug_stop_process {
    int64_t pid, parent;
    enum plug_stop_reaction reaction;
    /* A shell that catches SIGINT. It does so with and without a trap in its script. */
    bool may_trap;
    bool is_process_1;  /* of its PID namespace */
    bool is_runnable;   /* or still in a run queue: nothing then shows a sigwait() */
    bool was_signalled; /* by an earlier plan */
    bool gets;          /* the result: signal it now */
    /* plug_stop_plan() uses the other members internally. */
    bool has_children;
    bool has_handler_below;
    /* OUTSIDE: the process is not in the container. OPEN: it is in the container, and
     * none of its ancestors handles the signal. COVERED: an ancestor in the container
     * handles the signal. */
    enum { PLUG_STOP_OUTSIDE, PLUG_STOP_OPEN, PLUG_STOP_COVERED } place;
};

/* One attempt to stop a container. */
struct plug_stop {
    int signal_number;
    int64_t first_pid;
    /* The caller appends each process that it signals, and owns the array. */
    struct plug_stop_process *signalled;
    size_t signalled_count;
};

/* Decode the text of /proc/PID/status. Returns false if the process has ended. */
bool plug_stop_decode(const struct plug_stop *stop,
                      const char *status,
                      struct plug_stop_process *out);
/* Read a process from /proc. Returns false if it has ended. */
bool plug_stop_read(const struct plug_stop *stop,
                    int64_t pid,
                    struct plug_stop_process *out);
/* Return true if the process has to end its descendants itself. */
bool plug_stop_is_handled(const struct plug_stop_process *p);
/* Set `gets` for each process. v holds all processes that may belong to the container.
 * The function sorts v by pid. */
void plug_stop_plan(struct plug_stop_process *v,
                    size_t count,
                    int64_t first_pid,
                    enum plug_stop_container container);

/* Parse the stop signal of an image: "SIGTERM", "term", "15" or "RTMIN+3". Returns its
 * number on Linux, or 0 if the text names no signal. */
int plug_stop_signal_parse(const char *text);

#endif
