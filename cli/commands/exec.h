/* muster task exec: runs a program in the container of a task. Returns the program's exit
 * status. */
#ifndef MU_CLI_EXEC_H
#define MU_CLI_EXEC_H

#include <muster/buf.h>

struct cli_session;

int cli_task_exec(struct cli_session *s);
/* The same for a whole id. `more` has parameters of .../enter, each after a '&', or is
 * "". */
int cli_exec_in_task(struct cli_session *s, const char *task, const char *more);
/* Run a program of the CLI's own choice, without input or a terminal. NULL ends `words`.
 */
int cli_exec_words(struct cli_session *s, const char *task, const char *const *words);
bool cli_exec_wants_terminal(const struct cli_session *s);

enum cli_attach_end {
    CLI_ATTACH_EARLY, /* the agent does not have the container yet */
    CLI_ATTACH_WHOLE,
    CLI_ATTACH_LEFT,   /* after a signal */
    CLI_ATTACH_BROKEN, /* the reason is printed */
};
/* Carry the streams of the task's own command. The caller has opened s->interrupt. */
enum cli_attach_end
cli_exec_attach(struct cli_session *s, const char *task, const uint64_t key[2]);

/* The frames of `muster task exec`: 1 byte type, 4 bytes length (big-endian), data. These
 * functions do no I/O. */
enum cli_frame_type {
    CLI_FRAME_STDIN = 0, /* empty: the end of the input */
    CLI_FRAME_STDOUT = 1,
    CLI_FRAME_STDERR = 2,
    CLI_FRAME_SIZE = 3, /* of the terminal: u16 rows, u16 columns */
    CLI_FRAME_KILL = 4,
    CLI_FRAME_END = 5 /* JSON with the exit status; the last frame */
};

enum { CLI_FRAME_MAX = 65536, CLI_FRAME_HEAD = 5 };

struct cli_frame {
    uint8_t type;
    const char *data; /* borrowed from the buffer */
    size_t len;
};

/* len must be at most CLI_FRAME_MAX. */
void cli_frame_write(struct mu_buf *out, uint8_t type, const char *data, size_t len);
void cli_frame_write_size(struct mu_buf *out, uint16_t rows, uint16_t columns);

/* Read the frame at the start of `in`. Returns its whole size, 0 if bytes are missing, or
 * MU_E_PROTOCOL if it is too long. The caller consumes the bytes. */
int cli_frame_read(const struct mu_buf *in, struct cli_frame *out);

#endif
