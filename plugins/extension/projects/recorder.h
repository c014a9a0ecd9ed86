/* Brings the book of a project up to date. The stored versions are the truth, so no
 * change escapes, whoever has made it and whichever master has led. The notes only add
 * where a change came from. Loop thread. */
#ifndef PRJ_RECORDER_H
#define PRJ_RECORDER_H

#include "project.h"

/* Read the book, take a new survey, record the differences, and begin to store them.
 * Errors: those of the store and of prj_survey_take(). */
int prj_catch_up(struct prj *p, struct prj_project *j);

/* Only the services of a Compose project have origins. */
bool prj_has_origins(const struct prj_book *b);

/* Call this for a release that had succeeded. If it has become flawed, the history gets
 * that result too. */
void prj_tell_late_failure(struct prj *p,
                           const struct prj_project *j,
                           const struct prj_release *r);

#endif
