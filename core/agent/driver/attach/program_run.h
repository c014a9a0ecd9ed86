/* One run of a program that the operator provides. The program reads its input from
 * stdin, and answers on stdout. It inherits the agent's stderr.
 *
 * The program runs in its own session (setsid). The run ends when the program's process
 * has ended. Processes that the program leaves behind, such as the server of a file
 * system, keep running. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_ATTACH_PROGRAM_RUN_H
#define MU_AGENT_DRIVER_ATTACH_PROGRAM_RUN_H

#include <muster/buf.h>
#include <muster/host.h>

struct program_run;

struct program_result {
    /* 0: the program has ended with status 0. -ENOEXEC: the program has not started.
     * -EIO: the program has ended with another status. After any other error, it is
     * unknown how much the program has done. */
    int status;
    struct mu_error err;
    struct mu_slice answer;
};
/* The result is valid during the call. */
typedef void (*program_cb)(void *arg, const struct program_result *result);

struct program_order {
    const char *program, *verb; /* the verb is the program's only argument */
    struct mu_buf *input;       /* the run takes ownership */
    size_t answer_max;
    uint64_t limit_ms; /* the program is killed after this time */
    /* Called within program_run_begin() if the program has started, before it gets its
     * input. */
    void (*started)(void *arg, int pid);
};

/* cb is called once, from the loop, unless program_run_leave() is called. */
struct program_run *program_run_begin(const struct mu_host *host,
                                      const struct program_order *order,
                                      program_cb cb,
                                      void *arg);
/* Abandon the run because the agent stops. The program keeps running, and its end is not
 * reported. `left` is called from the loop when the run is freed. */
void program_run_leave(struct program_run *r, mu_cb left, void *arg);

#endif
