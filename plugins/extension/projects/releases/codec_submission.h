/* Handles POST /muster/releases: plans the release with the dry runs of the other routes,
 * stages its secrets, and hands its record to the runner. Loop thread. */
#ifndef REL_CODEC_SUBMISSION_H
#define REL_CODEC_SUBMISSION_H

#include "project.h"

/* Responds to x, at once or later. The store is loaded. */
void rel_submission_begin(struct prj *p, struct mu_http_exchange *x);

#endif
