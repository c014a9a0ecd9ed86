/* Copies a container's output into the sandbox's files stdout and stderr, and limits the
 * size of these files.
 *
 * The command writes into pipes. If it wrote into the files, `> /dev/stderr` would open
 * the file again and empty it. The supervisor outlives the agent, so the copying never
 * pauses. Output that the disk does not take is dropped, so that the command goes on.
 *
 * The supervisor turns the oldest part of a large file into a hole, which frees its disk
 * space. So offsets stay valid for programs that follow the file. A task may also write
 * to the files by their names, so the supervisor checks them from time to time. */
#ifndef NAT_HELPER_OUTPUTS_H
#define NAT_HELPER_OUTPUTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "spec.h"
#include "terminal.h"

enum { NAT_OUTPUTS = 2 };

struct nat_output {
    int pipe_fd; /* the end for reading */
    int file_fd; /* with O_APPEND */
    off_t seen;  /* the file's size at the last check */
    /* A socket that gets the same bytes as the file; -1: none. The command waits while
     * that socket is full. */
    int client_fd;
    bool is_client_full;
    uint64_t lost_bytes; /* not yet mentioned in the file */
    int times_fd;        /* containers/output_times.h */
    int64_t noted_ms;    /* its last time; 0: it is not open yet */
};

struct nat_outputs { /* zeroed: no pipes and no files */
    uint64_t max;    /* bytes per file; 0: no limit */
    struct nat_terminal *terminal;
    const char *sandbox;
    int times_folder;
    bool has_files;
    char *piece; /* the buffer for copying */
    bool has_used_buffer;
    bool has_small_piece; /* the last copy was a line or so */
    bool is_resting;      /* do not poll the pipes before the next nat_outputs_check() */
    uint64_t small_piece_ms;
    uint64_t unchecked_bytes; /* copied since the last check */
    uint64_t check_ms;        /* the time of the next check */
    struct nat_output v[NAT_OUTPUTS];
};

/* Create the pipes. Their ends for writing become the descriptors 1 and 2 of this
 * process. The command inherits them, and /proc/1/fd/1 leads to them if the supervisor is
 * process 1. If `terminal` is open, it takes the place of the first pipe, and there is no
 * second one. times_folder is from plug_times_open_folder(). */
int nat_outputs_open(struct nat_outputs *o,
                     struct nat_terminal *terminal,
                     const struct nat_spec *spec,
                     int times_folder,
                     struct nat_fault *fault);
/* For NAT_DOCKER: open the files as root, because the container's user may have no access
 * to its sandbox. */
int nat_outputs_open_files(struct nat_outputs *o,
                           const struct nat_spec *spec,
                           struct nat_fault *fault);
/* What to wait for before the next nat_outputs_copy() of pipe i. */
struct pollfd nat_outputs_poll(const struct nat_outputs *o, int i);
/* Take over the descriptors of the files. */
void nat_outputs_take(struct nat_outputs *o, const int fds[NAT_OUTPUTS]);
/* Copy the next piece from pipe i, without waiting for the command. Needs `has_files`.
 * Returns the size of the piece. */
size_t nat_outputs_copy(struct nat_outputs *o, int i);
/* Call this function before each poll. It sets `is_resting`, and removes the oldest
 * output from files that exceed the limit. Returns the milliseconds until the next call
 * is due, or -1 for never. */
int nat_outputs_check(struct nat_outputs *o, uint64_t now_ms);
/* Copy all that the pipes hold, and check the files a last time. */
void nat_outputs_finish(struct nat_outputs *o);

#endif
