/* What all steps of muster-volume use: other programs, and the lines of the answer.
 *
 * The calls block. A step runs in a process of its own, and main.c ends that process with
 * all its descendants when the step is cancelled. So a step needs no signal handlers. */
#ifndef BACKUPS_CHILD_H
#define BACKUPS_CHILD_H

#include <jansson.h>

#include <muster/buf.h>
#include <muster/error.h>

struct child {
    const char *const *argv; /* ends with NULL; argv[0] is looked up in PATH */
    /* "NAME=value" sets a variable of this process's environment, and "NAME" removes it.
     * Ends with NULL, or is NULL. */
    const char *const *env;
    const char *dir; /* the working directory; NULL: that of this process */
    int input_fd;    /* 0: /dev/null */
    int output_fd;   /* 0: stdout goes to `output`, or else to on_line */
    struct mu_buf *output;
    /* Gets each line without its end, and returns true if the line shows progress. May be
     * NULL. Apart from that, a child makes progress while it moves more than a trickle of
     * bytes, or keeps a processor busy. */
    bool (*on_line)(void *arg, const char *line, bool is_stderr);
    /* Runs in the new process before the program. Returns 0 or a negative errno. */
    int (*prepare)(void *arg);
    /* Is asked often. An error ends the child, and child_run() returns it. May be NULL.
     */
    int (*guard)(void *arg, struct mu_error *err);
    void *arg;
    uint64_t silence_ms;                    /* 0: the order's silenceMs */
    char first_error[200], last_error[200]; /* results: lines of stderr */
};

/* Run the program, and return its exit status. Descriptors without FD_CLOEXEC are passed
 * on. Errors: -ENOENT (err says what to install), -ETIMEDOUT (no progress), -EINTR (a
 * signal has ended it). */
int child_run(struct child *c, struct mu_error *err);
/* Tell what the step does. state may be NULL. A note is dropped if it has the same state
 * as the previous one, and follows it within a second. */
void child_note(const char *state, const char *fmt, ...) MU_PRINTF(2, 3);
/* Write one line of the answer, and take its reference. */
void child_say(json_t *line);
uint64_t child_now_ms(void); /* monotonic */
/* For main.c. After SIGINT, child_run() lets its program end, and starts no other. */
void child_setup(uint64_t silence_ms);
bool child_is_cancelled(void);
/* Give the processes of a session a moment to end after SIGINT, and kill the rest. */
void child_end_all(int session);
/* Fail with errno, as in "open 'PATH': REASON". */
int child_errno(struct mu_error *err, const char *verb, const char *path);

#endif
