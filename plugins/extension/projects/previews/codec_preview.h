/* The JSON of previews: PUT /muster/projects/ID, and the field `preview` of a project.
 * Loop thread. */
#ifndef PRJ_CODEC_PREVIEW_H
#define PRJ_CODEC_PREVIEW_H

#include <jansson.h>

#include "project.h"

/* Create or renew the expiry, and respond to x. The project has just caught up. */
void prj_preview_put(struct prj *p,
                     struct prj_project *j,
                     struct mu_http_exchange *x,
                     const struct plug_viewer *v);
/* NULL: the project is no preview. */
json_t *prj_preview_encode(const struct prj_project *j);

#endif
