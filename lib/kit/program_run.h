/* One run of a program that the operator provides. The program reads its input from
 * stdin, and answers on stdout.
 *
 * The program runs in its own session (setsid). The run ends when the program's process
 * has ended. Processes that the program leaves behind, such as the server of a file
 * system, keep running. Use this module only on the event loop's thread. */
#ifndef PLUG_PROGRAM_RUN_H
#define PLUG_PROGRAM_RUN_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/time.h>

#include "kit/program_call.h"

struct program_run;
struct uv_stream_s;

struct program_result {
    /* 0: the program has ended with status 0. -ENOEXEC: the program has not started.
     * -EIO: the program has ended with another status. After any other error, it is
     * unknown how much the program has done. */
    int status;
    int start_status; /* after -ENOEXEC: the reason, as a negative errno */
    struct mu_error err;
    struct mu_slice answer;
    int exit_status, signal_number;
};
/* The result is valid during the call. */
typedef void (*program_cb)(void *arg, const struct program_result *result);

struct program_order {
    const char *program, *verb; /* the verb is the first argument, or NULL */
    struct mu_buf *input;       /* the run takes ownership, and wipes it; may be NULL */
    size_t answer_max;
    uint64_t limit_ms; /* the program is killed after this time, or MU_NEVER_MS */
    char **env;        /* the whole environment; NULL: that of this process */
    const char *dir;   /* the working directory; NULL: that of this process */
    /* Files for stdout and stderr, which the caller closes. With 0 or -1, stdout is the
     * answer, and stderr is that of this process. */
    int output_fd, errors_fd;
    /* Called within program_run_begin() if the program has started, before it gets its
     * input. May be NULL. */
    void (*started)(void *arg, int pid);
    /* The rest may be NULL too. */
    const char *const *args; /* behind the verb; ends with NULL */
    /* Gets each line of stdout without its end. answer_max then limits a line, and the
     * answer is the text behind the last one. */
    void (*line)(void *arg, const char *text, size_t len);
    /* The program has passed a socket through its stdout. Take it with uv_accept(). */
    void (*socket)(void *arg, struct uv_stream_s *from);
};

/* cb is called once, from the loop, unless program_run_leave() is called. */
struct program_run *program_run_begin(const struct mu_host *host,
                                      const struct program_order *order,
                                      program_cb cb,
                                      void *arg);
/* Send SIGTERM to the program alone, once, so that it can clean up. cb still runs. */
void program_run_stop(struct program_run *r);
/* Send SIGKILL to the program's process group. cb still runs. */
void program_run_kill(const struct program_run *r);
/* Abandon the run because the agent stops. The program keeps running, and its end is not
 * reported. `left` is called from the loop when the run is freed. */
void program_run_leave(struct program_run *r, mu_cb left, void *arg);

#endif
