/* `muster import` from a running Metronome or Chronos.
 *
 * A time must never run in both schedulers, so schedules arrive disabled. A move disables
 * each schedule in one scheduler, and then enables it in the other one. Between these
 * steps the job has the label MUSTER_MOVING in Muster. So a repeated command knows that a
 * schedule which is disabled in both must be enabled. */
#ifndef MU_CLI_JOBS_IMPORT_H
#define MU_CLI_JOBS_IMPORT_H

#include <stdbool.h>

struct cli_other_cluster;
struct cli_session;

/* Return false, and print nothing, if `other` is neither scheduler. Otherwise do the
 * whole command, and write its exit status. */
bool cli_import_foreign_jobs(struct cli_session *s,
                             struct cli_other_cluster *other,
                             int *out_status);

#endif
