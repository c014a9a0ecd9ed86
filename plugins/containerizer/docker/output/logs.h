/* Copies the output of one container from the engine's log into the files stdout and
 * stderr of the sandbox.
 *
 * The engine keeps the log, so output that is written while the agent is down is not
 * lost, as long as the engine's log has space for it. A small file beside the sandbox,
 * ".<sandbox name>.log-position", records how far the agent has read. The code calls this
 * file the "note". For each stream, the note holds the time of the last message, the
 * number of messages with that time, and the size that the sandbox file had after these
 * messages. The agent writes the note after the output, so the note may be outdated. In
 * that case the sandbox file is larger than the recorded size, and the difference is the
 * number of bytes to skip. So after a restart, a kill -9 or a full disk the agent
 * continues with exactly the next byte. The note is outside the sandbox, where the task
 * cannot change it.
 *
 * If output is missing or may be missing, a line in stderr says so and why.
 *
 * A worker thread opens, writes and closes the files. The loop thread does this only if
 * the host cannot start a thread. Each container has at most one such job at a time. If
 * the disk is slower than the container's output, the agent closes the stream and resumes
 * reading later. This limits the memory that it uses. */
#ifndef DKR_OUTPUT_LOGS_H
#define DKR_OUTPUT_LOGS_H

#include "engine/engine.h"

struct dkr_logs;

/* sandbox is an absolute path, and is copied. has_tty: the stream has no frames.
 * is_resumed: the agent found the container after a restart. If such a container has no
 * note, the sandbox files are assumed to hold the beginning of the log. */
struct dkr_logs *dkr_logs_create(const struct mu_host *host,
                                 struct dkr_engine *engine,
                                 const char *sandbox,
                                 bool has_tty,
                                 bool is_resumed);
/* Keep only the newest max_bytes of each file. 0: keep all. Call it before the first
 * output. */
void dkr_logs_bound(struct dkr_logs *logs, uint64_t max_bytes);
/* Copy the container's output until it ends. If the stream breaks, open it again. */
void dkr_logs_follow(struct dkr_logs *logs, const char *engine_id);
/* Give the time at which the container's process ended, by the engine's clock. It shows
 * whether the engine has logged the last output in time. */
void dkr_logs_set_end(struct dkr_logs *logs, int64_t wall_ms);
/* The container has ended: read and write the rest of its output, then call done_cb once,
 * never inside this call. Works without dkr_logs_follow, too. After dkr_logs_stop,
 * done_cb does not run. */
void dkr_logs_drain(struct dkr_logs *logs,
                    const char *engine_id,
                    mu_cb done_cb,
                    void *arg);
/* Stop reading. Output that was already read is still written. */
void dkr_logs_stop(struct dkr_logs *logs);
/* Stop, and write what was already read. With forget_note, also delete the note, because
 * the container is removed. closed_cb runs last, after logs is freed. */
void dkr_logs_close(struct dkr_logs *logs, bool forget_note, mu_cb closed_cb, void *arg);

#endif
