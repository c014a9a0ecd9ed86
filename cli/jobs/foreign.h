/* Converts the jobs of Metronome and Chronos, and says what changes on the way. These
 * functions do no I/O.
 *
 * A converted job is an object with these members:
 *
 *     name        in the other scheduler
 *     id          in Muster
 *     definition  in Metronome's form. Its schedule, if it has one, is disabled
 *     enabled     true if the other scheduler starts the job on a schedule
 *     parents     the names of the jobs that start it
 *     notes       sentences on what is different in Muster
 *     refusal     optional: why Muster cannot store it
 *     obstacle    optional: why Muster must not take over before a person has changed it
 */
#ifndef MU_CLI_JOBS_FOREIGN_H
#define MU_CLI_JOBS_FOREIGN_H

#include <stdint.h>

#include <jansson.h>

enum cli_scheduler { CLI_METRONOME, CLI_CHRONOS_3, CLI_CHRONOS_2 };

/* Convert the scheduler's list of jobs. The caller owns the result. */
json_t *cli_foreign_jobs(enum cli_scheduler from, const json_t *jobs, int64_t now_ms);
/* Sentences on what is different for all jobs. The list ends with NULL. */
const char *const *cli_foreign_notes(enum cli_scheduler from);
/* A job starts its children only in the scheduler in which it has run. So give an
 * obstacle to each job that is tied to one with an obstacle or a refusal. */
void cli_foreign_keep_together(json_t *jobs);

#endif
