/* When a task has written which part of its stdout or stderr.
 *
 * The output stays as the task has written it. The containerizer keeps the times in a
 * file beside the sandbox, as an array of struct plug_moment in the host's byte order. It
 * appends a moment before the output, so a reader never sees a line without its time. Old
 * moments become a hole, which reads as "unknown". Any thread may call these functions,
 * which block. They use only the C library, because muster-container needs them too. */
#ifndef PLUG_OUTPUT_TIMES_H
#define PLUG_OUTPUT_TIMES_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

/* With the last name of the sandbox's path, and "stdout" or "stderr". */
#define PLUG_TIMES_NAME ".%s.%s-times"
/* With ?times=true, each line of output begins with its time and a blank, or with this.
 */
#define PLUG_NO_TIME "------------------------ "
enum { PLUG_TIME_PREFIX = sizeof(PLUG_NO_TIME) - 1 };

/* The output from `offset` up to the next moment has this time. */
struct plug_moment {
    int64_t offset, wall_ms;
};

/* Open the directory above the sandbox. Returns -1 after a failure. */
int plug_times_open_folder(const char *sandbox);
/* Open a stream's file in that directory with the flags of open(2), or return -1. */
int plug_times_open(int folder, const char *sandbox, const char *stream, int flags);
/* Append moments with rising offsets, and drop earlier ones of the same output. The file
 * keeps about max_bytes, or all with 0. A failure only loses times. */
void plug_times_append(int fd,
                       const struct plug_moment *moments,
                       size_t count,
                       uint64_t max_bytes);
/* Drop the moments of the output before `offset`. */
void plug_times_forget(int fd, int64_t offset);
/* Read up to `max` moments, beginning with the one for the byte at `offset` if there is
 * one. Returns their number. */
size_t plug_times_read(int fd, int64_t offset, struct plug_moment *out, size_t max);
/* Where the output from wall_ms on begins. INT64_MAX: all is older. 0 without moments. */
int64_t plug_times_find(int fd, int64_t wall_ms);

#endif
