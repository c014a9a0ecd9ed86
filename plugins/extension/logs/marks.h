/* Not all output has times. So the agent notes how long each file was at which time.
 *
 * A file of marks is an array of struct lg_mark, in the host's byte order. It is not
 * synced, because a lost mark only makes a search show more. The halving of an output
 * file keeps its offsets. Any thread may call these functions, which block. */
#ifndef LOGS_MARKS_H
#define LOGS_MARKS_H

#include <stddef.h>
#include <stdint.h>

#define LG_STREAM(i) ((i) == 0 ? "stdout" : "stderr")

enum { LG_MARKS_MAX = 2048 };

struct lg_mark {
    int64_t at_ms, length; /* no byte below `length` is newer than at_ms */
    uint64_t hash;         /* of the last of these bytes */
};

struct lg_output {
    int fd;
    struct lg_mark now, marks[LG_MARKS_MAX];
    size_t count;
};

struct lg_file {
    char *task, *sandbox;
    const char *stream;
    int64_t changed_ms;
};

/* When the file was last written. 0: it is empty or missing. */
int64_t lg_changed_ms(const struct lg_file *f);
/* Open a regular file inside the sandbox, and read its marks. Returns 0 or -1. The caller
 * closes out->fd. */
int lg_output_open(const char *work_dir, const struct lg_file *f, struct lg_output *out);
/* Where the first line begins that may have been written since since_ms. */
int64_t lg_output_start(const struct lg_output *o, int64_t since_ms);
/* The latest time at which the byte can have been written. */
int64_t lg_output_time(const struct lg_output *o, int64_t offset);
void lg_marks_note(const char *work_dir, const struct lg_file *f);
/* Remove the marks of tasks that have no sandbox. */
void lg_marks_sweep(const char *work_dir);

#endif
