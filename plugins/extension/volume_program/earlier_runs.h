/* Runs of the volume program that outlive their agent.
 *
 * When an agent stops or is killed, its runs of --volume_program continue, because an
 * interrupted run would leave the volume in an unknown state. The restarted agent must
 * not start another run until these runs have ended. So each run has a file in
 * <work_dir>/meta/volume-program. The file is named after the process id, and contains
 * the start time of the process. Use this module only on the event loop's thread. */
#ifndef VOLUME_PROGRAM_EARLIER_RUNS_H
#define VOLUME_PROGRAM_EARLIER_RUNS_H

#include <muster/host.h>

struct earlier_runs;

/* limit_ms: how long a run may take. */
struct earlier_runs *
earlier_runs_open(const struct mu_host *host, const char *work_dir, uint64_t limit_ms);
void earlier_runs_close(struct earlier_runs *e);
/* Return the process id of a run that an earlier agent process started and that has not
 * ended yet, or 0 if there is none. If that run has exceeded limit_ms, kill it. */
int earlier_runs_find(struct earlier_runs *e);

/* Record that a run of the current agent process begins or ends. */
void earlier_runs_begin(const struct earlier_runs *e, int pid);
void earlier_runs_end(const struct earlier_runs *e, int pid);

#endif
