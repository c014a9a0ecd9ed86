/* Looks at processes of a container and signals them directly, without the engine. */
#ifndef DKR_SIGNALS_PID_SIGNAL_H
#define DKR_SIGNALS_PID_SIGNAL_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "instance.h"

/* Return true if the process belongs to the container. Call it on a worker thread,
 * because reading /proc of a stuck process can block. */
MU_NODISCARD bool dkr_pid_belongs(int64_t pid, const char *engine_id);
/* Signal pid if it belongs to the container with this engine id. Otherwise return -ESRCH.
 * Call it on a worker thread. */
MU_NODISCARD int dkr_pid_signal(int64_t pid, const char *engine_id, int signal_number);

/* Send SIGKILL from a worker thread. The result only goes to the log. */
void dkr_pid_kill(struct dkr_instance *in, int64_t pid, const char *engine_id);

/* Reads files of /proc. Call it on a worker thread, because reading the files of a stuck
 * process can block. */

/* Read /proc/PID/FILE and end the text with a 0 byte. If the file does not fit into the
 * buffer, the rest is left out. Returns the length. On failure, returns a negative errno,
 * and the text is "". */
ssize_t dkr_proc_read(int64_t pid, const char *file, char *text, size_t size);

#endif
