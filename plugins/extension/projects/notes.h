/* Takes what other plugins and the app scheduler report, as notes of the projects that it
 * concerns. The functions only append, because they run inside their callers' work. */
#ifndef PRJ_NOTES_H
#define PRJ_NOTES_H

#include "interfaces/projects.h"
#include "project.h"

void prj_on_event(void *prj, const struct mu_event *ev);
void prj_on_applied(void *prj, const struct plug_applied *applied);
void prj_on_job_changed(void *prj,
                        const char *id,
                        const char *principal,
                        bool is_applied);
/* An apply has found these members and secrets as its files have them. `type` is
 * PRJ_NOTE_CLOSING or PRJ_NOTE_LISTING. */
void prj_on_unchanged(struct prj *p,
                      enum prj_note_type type,
                      const char *principal,
                      const struct mu_strings *ids,
                      const struct mu_strings *secrets);
/* This plugin has changed a job. For the project j, the change has this source. */
void prj_on_own_job(struct prj *p,
                    const struct prj_project *j,
                    enum prj_kind source,
                    const char *id,
                    const char *principal);

#endif
