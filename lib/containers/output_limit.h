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

/* Cut a file that has grown beyond max bytes. Only the newest max / 2 bytes are kept, so
 * that the file need not be cut again soon. fd must be writable, without O_APPEND. size
 * is the size of the file. Returns the offset at which the kept output begins, or 0 if
 * the file had to be emptied. */
off_t plug_output_cut(int fd, off_t size, uint64_t max);

#endif
