/* The handlers of Metronome's API. routes.c has their URLs. */
#ifndef JAP_METRONOME_H
#define JAP_METRONOME_H

#include "request.h"

void jap_metronome_list(struct jap_request *rq);
void jap_metronome_get(struct jap_request *rq);
void jap_metronome_create(struct jap_request *rq);
/* The first keeps the stored schedule, and the second takes the body's. */
void jap_metronome_update(struct jap_request *rq);
void jap_metronome_replace(struct jap_request *rq);
void jap_metronome_delete(struct jap_request *rq);

void jap_metronome_schedules(struct jap_request *rq);
void jap_metronome_schedule(struct jap_request *rq);
/* POST adds the schedule, and PUT replaces the one of the URL. */
void jap_metronome_set_schedule(struct jap_request *rq);
void jap_metronome_delete_schedule(struct jap_request *rq);

void jap_metronome_runs(struct jap_request *rq);
void jap_metronome_run(struct jap_request *rq);
void jap_metronome_start(struct jap_request *rq);
void jap_metronome_stop(struct jap_request *rq);
void jap_metronome_queue(struct jap_request *rq);

#endif
