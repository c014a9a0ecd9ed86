/* Jobs, schedules and runs as Metronome writes them. Each function writes a whole JSON
 * value. */
#ifndef JAP_METRONOME_ROWS_H
#define JAP_METRONOME_ROWS_H

#include "request.h"

/* The values of the parameter `embed`. The schedules are always written. */
enum jap_embed {
    JAP_ACTIVE_RUNS = 1u << 0,
    JAP_HISTORY = 1u << 1,
    JAP_HISTORY_SUMMARY = 1u << 2,
};

void jap_metronome_write_job(struct mu_jw *w,
                             const struct jap_request *rq,
                             const struct job_row *row,
                             unsigned embeds);
void jap_metronome_write_schedule(struct mu_jw *w,
                                  const struct jap *api,
                                  const struct job_schedule *s);
void jap_metronome_write_schedules(struct mu_jw *w,
                                   const struct jap *api,
                                   const struct job *job);
/* is_new: the answer to the run's start, which has the status INITIAL. */
void jap_metronome_write_run(struct mu_jw *w, const struct job_run_row *run, bool is_new);
void jap_metronome_write_active_runs(struct mu_jw *w,
                                     const struct jap *api,
                                     const char *job_id);
/* The job's element of /v1/queue, or nothing if no run waits. */
void jap_metronome_write_queued(struct mu_jw *w,
                                const struct jap_request *rq,
                                const struct job_row *row,
                                unsigned unused);

#endif
