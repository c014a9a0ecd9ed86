/* The maintenance mode of projects: its records, its requests and its notes.
 *
 * A project has the record "m/PROJECT" while the mode is on. No release touches it, and
 * it goes with the project's book. Readers see only stored records, so a gateway never
 * has a mode that the next leader would lack. Loop thread. */
#ifndef PRJ_CODEC_MAINTENANCE_H
#define PRJ_CODEC_MAINTENANCE_H

#include <muster/problems.h>

#include "interfaces/maintenance.h"
#include "project.h"

/* Answer a PUT, which turns the mode on, or a DELETE. The project has just caught up. */
void prj_maintenance_change(struct prj *p,
                            struct prj_project *j,
                            struct mu_http_exchange *x,
                            const struct plug_viewer *v);
/* The stored record without the page, or NULL. */
json_t *prj_maintenance_summary(const struct prj *p, const char *project);
void prj_maintenance_each_note(struct prj *p, const struct mu_problem_reader *reader);

/* Tell the listener that the stored records may have changed. */
void prj_maintenance_announce(const struct prj *p);
extern const struct plug_maintenance_calls prj_maintenance_calls;

#endif
