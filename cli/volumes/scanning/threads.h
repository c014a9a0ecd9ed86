/* Spreads independent jobs over the machine's CPUs.
 *
 * No thread outlives the call, so all other code of the CLI still runs in one thread, and
 * may fork. A job must write only to its own results. */
#ifndef MU_CLI_VOLUMES_SCANNING_THREADS_H
#define MU_CLI_VOLUMES_SCANNING_THREADS_H

#include <stddef.h>

typedef void (*cli_thread_job_cb)(void *arg, size_t index);

/* Call `job` once for each index below `count`, in any order, and wait for all calls. */
void cli_threads_run(size_t count, cli_thread_job_cb job, void *arg);

#endif
