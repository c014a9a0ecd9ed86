/* Finds a helper program, and runs a program while the caller waits.
 *
 * program_call() is the blocking twin of program_run.h, for helper programs and worker
 * threads. The program gets SIGKILL if its caller dies. It inherits the descriptors
 * without FD_CLOEXEC. Any thread but the loop's. */
#ifndef PLUG_PROGRAM_CALL_H
#define PLUG_PROGRAM_CALL_H

#include <muster/buf.h>

/* The path of `name` in the folder of the running executable, also after an upgrade has
 * replaced that file. Without /proc, it is just the name. The caller frees it. The loop's
 * thread may call this too. */
char *program_beside(const char *name);

/* All members but argv may be 0. */
struct program_call {
    const char *const *argv; /* ends with NULL; argv[0] is looked up in PATH */
    char *const *env;        /* the whole environment; NULL: that of this process */
    const char *dir;         /* the working directory; NULL: that of this process */
    int input_fd;            /* 0: /dev/null */
    /* 0: stdout goes to `output`, or else to `line`. stderr goes to `line`. */
    int output_fd, errors_fd;
    struct mu_buf *output;
    uint64_t limit_ms;
    bool has_own_group; /* that process group is killed when the program has ended */
    /* Gets each line that is not empty, without its \n or \r. */
    void (*line)(void *arg, const char *text, bool is_stderr);
    /* Gets the bytes as they come, in place of `line`. */
    void (*data)(void *arg, const char *bytes, size_t len, bool is_stderr);
    /* Runs in the new process before the program. Returns 0 or a negative errno. */
    int (*prepare)(void *arg);
    /* Called after the start, and then at least every 50 ms. An error kills the program.
     */
    int (*watch)(void *arg);
    void *arg;
    /* Results, which the callbacks can read too: */
    int pid; /* 0: the program has not started */
    int64_t printed_bytes;
};

/* Return the status as waitpid() gives it. Errors: that of the start (-ENOENT: there is
 * no such program), that of `watch`, and -ETIMEDOUT. */
int program_call(struct program_call *c);

#endif
