/* Programs that the tests run in containers with `exec`. The callbacks check the rules
 * for every event, and store what the plugin has reported. containers.h describes the
 * containers. */
#ifndef TESTS_CONTRACT_PROGRAMS_H
#define TESTS_CONTRACT_PROGRAMS_H

#include "contract/containers.h"

struct program {
    struct mu_exec *x;
    bool was_asked, has_output, is_writable, ended;
    bool has_news; /* set by each output, and by the end */
    struct mu_buf out, err;
    struct mu_exec_exit how;
    char text[512];
};

int program_ask(struct program *p, struct run *r, const struct mu_exec_spec *spec);
/* Start a shell command. The caller sets the other members of the spec. */
void program_begin(struct program *p,
                   struct run *r,
                   const char *command,
                   struct mu_exec_spec spec);
void program_wait(struct program *p);
void program_release(struct program *p);
/* Start a shell command and wait for its end. */
void program_run(struct program *p, struct run *r, const char *command);
void program_assert_exit_code(const struct program *p, int code);
void program_write(struct program *p, struct run *r, const char *text);
void program_write_end(struct program *p, struct run *r);

/* The command of a container that waits until the file `end` appears in its sandbox. */
#define IDLE "echo up; while [ ! -e $MESOS_SANDBOX/end ]; do sleep 0.05; done"

/* Launch a container with the command IDLE. */
struct run *run_idle(struct world *w);
/* Create an empty file in the sandbox. */
void run_make_file(const struct run *r, const char *name);

/* Starts three kinds of processes that keep the FIFO `alive` open: the program itself, a
 * child in another session, and an orphan in another session. */
#define FAMILY                                                                           \
    "exec 3>$MESOS_SANDBOX/alive; trap '' TERM HUP; setsid sleep 1000 & "                \
    "(setsid sleep 1000 &); echo up; sleep 1000"

/* Create the FIFO `alive` in the sandbox and open it for reading. */
int run_open_alive(const struct run *r);
/* Wait until all processes that FAMILY started have ended, and close the FIFO. */
void run_assert_family_is_gone(int fd);

#endif
