/* Runs of a program (program_run.h) that outlive their agent.
 *
 * Such a run may still change what the restarted agent wants to change. So the agent
 * starts no run until the earlier ones have ended. Each run has a file, which is named
 * after the process id and contains the start time of the process. Use this module only
 * on the event loop's thread. */
#ifndef PLUG_EARLIER_RUNS_H
#define PLUG_EARLIER_RUNS_H

#include <muster/host.h>

struct earlier_runs;

/* dir is the directory for the files, below the work_dir. limit_ms is how long a run may
 * take. With 0, each earlier run is killed. */
struct earlier_runs *
earlier_runs_open(const struct mu_host *host, const char *dir, uint64_t limit_ms);
void earlier_runs_close(struct earlier_runs *e);
/* Return the process id of a run that an earlier agent process started and that has not
 * ended yet, or 0 if there is none. If that run has exceeded limit_ms, kill it. */
int earlier_runs_find(struct earlier_runs *e);

/* Record that a run of the current agent process begins or ends. */
void earlier_runs_begin(const struct earlier_runs *e, int pid);
void earlier_runs_end(const struct earlier_runs *e, int pid);

#endif
