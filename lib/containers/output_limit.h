/* Limits the size of a task's stdout or stderr (--max_sandbox_log_size).
 *
 * The oldest part of the file becomes a hole (a sparse range that uses no disk space). So
 * no output is copied, and offsets stay valid for programs that follow the file. Any
 * thread may call the function, which blocks. This file uses only the C library, because
 * muster-container needs it, too. */
#ifndef PLUG_OUTPUT_LIMIT_H
#define PLUG_OUTPUT_LIMIT_H

#include <stdint.h>
#include <sys/types.h>

/* The first block of the file stays, and the hole begins after that block. */
enum { PLUG_OUTPUT_BLOCK = 4096 };
/* The lowest limit. In a smaller file, the markers for removed output would take up much
 * of the space. */
enum { PLUG_OUTPUT_MAX_MIN = 64 * 1024 };

/* A growing file checks the disk each time that it has grown by this much. */
enum { PLUG_OUTPUT_STEP = 256 * 1024 };

/* Logs never take the last space of a disk. The reserve is 5% of the disk, or 1 GiB if
 * that is less. These are the free bytes, in percent of the reserve, below which each
 * measure begins. Retained volumes go last, below 100 (lib/domain/kept.c). */
enum plug_output_level {
    PLUG_OUTPUT_CUT_LARGEST = 180, /* plugins/extension/supplies/log_guard.h */
    PLUG_OUTPUT_STOP_GROWTH = 150, /* plug_output_limit() */
};
/* Return how many bytes the disk of fd lacks to reach the level. 0 if that is unknown. */
uint64_t plug_output_shortage(int fd, enum plug_output_level level);

/* Return the offset at which the kept output begins. Moves the offset of fd. */
off_t plug_output_oldest(int fd);

/* Keep only the newest keep_bytes of a file of this size. fd must be writable, without
 * O_APPEND. Returns the offset at which the kept output begins, or 0 if the file had to
 * be emptied. */
off_t plug_output_cut(int fd, off_t size, uint64_t keep_bytes);

/* For the writer of a file, which had old_size at the last call. fd has O_APPEND. A file
 * beyond max bytes (0: no limit) keeps max / 2, so that it need not be cut again soon. On
 * a nearly full disk, the file gives back what it has added, because a flood is faster
 * than any measurement from outside. Returns the size of the file. */
off_t plug_output_limit(int fd, off_t old_size, uint64_t max);

#endif
