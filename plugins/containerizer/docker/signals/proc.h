/* Reads files of /proc. Call it on a worker thread, because reading the files of a stuck
 * process can block. */
#ifndef DKR_SIGNALS_PROC_H
#define DKR_SIGNALS_PROC_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Read /proc/PID/FILE and end the text with a 0 byte. If the file does not fit into the
 * buffer, the rest is left out. Returns the length. On failure, returns a negative errno,
 * and the text is "". */
ssize_t dkr_proc_read(int64_t pid, const char *file, char *text, size_t size);

#endif
