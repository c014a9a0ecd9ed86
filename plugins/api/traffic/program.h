/* A program that outlives the agent, such as HAProxy: start it, or find it again, watch
 * it, and start it anew after a crash, with growing pauses.
 *
 * The program runs in the foreground, in a session of its own. DIR/NAME.pid has its pid
 * and start time. What it prints goes through the pipe DIR/NAME.out into the agent's log.
 * While no agent reads that pipe, it keeps 1 MiB, and further writes fail with EAGAIN.
 * Loop thread only. No callback runs inside a call of this module. */
#ifndef TRF_PROGRAM_H
#define TRF_PROGRAM_H

#include <muster/buf.h>
#include <muster/host.h>

struct trf_program;

enum trf_start {
    TRF_STARTED = 1, /* a new process; its sockets may not be open yet */
    TRF_FOUND,       /* the process that an earlier agent has started */
    /* The same, but its arguments or the program's file have changed since. The owner
     * decides whether to restart or replace it. */
    TRF_FOUND_OUTDATED
};
struct trf_program_events {
    /* Before each new process: write the files that it reads. May be NULL. */
    void (*starting)(void *arg);
    void (*running)(void *arg, enum trf_start how);
    /* The process has ended, or could not start. `why` is a phrase, with its last line of
     * output. Another start follows. */
    void (*ended)(void *arg, const char *why);
    /* Gets each line of output in place of the log, also before ended(). May be NULL. */
    void (*output)(void *arg, const char *line);
    /* An update has replaced its binary or one of its libraries. Repeated until the owner
     * has renewed the process. NULL: it cannot be renewed without losing traffic. */
    void (*outdated)(void *arg);
};
struct trf_program_spec {
    const char *name; /* for the files and the log */
    const char *dir;  /* exists, and is absolute; also the program's working directory */
    /* Ends with NULL. argv[0] is an absolute path. NULL: never start the program, and
     * only find an earlier one, so that trf_program_close() can end it. Or call
     * trf_program_set_args() at once. */
    const char *const *argv;
    const struct trf_program_events *events; /* may be NULL if argv is NULL */
    void *arg;
};

/* Copies the strings of the spec. */
struct trf_program *trf_program_open(const struct mu_host *host,
                                     const struct trf_program_spec *spec);
/* Whether trf_program_open() would find the process of an earlier agent. */
bool trf_program_runs(const char *dir, const char *name);
/* Kill all processes of this name whose working directory was at `dir`, and has been
 * deleted with their pid file. Returns whether there were any. Reads all of /proc. */
bool trf_program_kill_strays(const char *dir, const char *process_name);
/* Replace the arguments for all later starts. starting() may call this. */
void trf_program_set_args(struct trf_program *p, const char *const *argv);
/* Signal the main process. Returns false if none runs. */
bool trf_program_signal(struct trf_program *p, int signal_number);
/* Give each UDP socket of the process a receive buffer of at least this size. Without
 * the right to trace the process, the buffers stay as they are. */
void trf_program_widen_udp(const struct trf_program *p, int size_bytes);
/* End the process. ended() and a new start follow without a pause. */
void trf_program_restart(struct trf_program *p);
/* Start a new process beside the running one, which must then end by itself. */
void trf_program_replace(struct trf_program *p);
/* No event follows. With must_end, the process and its children get SIGTERM, and SIGKILL
 * two seconds later, and cb runs when the process is gone. Otherwise it runs on. */
void trf_program_close(struct trf_program *p, bool must_end, mu_cb cb, void *arg);

/* Look for a program beside the daemon, in PATH and in the sbin directories. The caller
 * frees the path. NULL: it is not installed. */
char *trf_program_find(const char *name);
bool trf_program_exists(const char *name);
/* Start a process in a session of its own, with in_fd (-1: nothing) as its input and
 * out_fd as both outputs. Returns its pid, or a negative errno. Any thread. */
int trf_program_spawn(const char *const *argv, const char *dir, int in_fd, int out_fd);
/* Wait for the end of such a process. At the limit it is killed, and the result is
 * -ETIMEDOUT. Any thread. */
int trf_program_wait(int pid, int limit_ms, int *out_status);
/* Run the program with the name argv[0] on this input, and wait for its end. Its output
 * is appended to `out`, unless that is NULL. The error is a phrase with a remedy:
 * MU_E_NOT_FOUND, MU_E_UNAVAILABLE (it has failed), -ETIMEDOUT (it was killed), or
 * another errno. Any thread. */
int trf_program_run(const char *const *argv,
                    const char *input,
                    struct mu_buf *out,
                    struct mu_error *err);

#endif
