/* Reads the request of POST /muster/releases, and splits it into the parts for the routes
 * of apps, jobs and secrets. Those routes check the definitions. The functions are pure.
 */
#ifndef REL_CODEC_RELEASE_REQUEST_H
#define REL_CODEC_RELEASE_REQUEST_H

#include <jansson.h>

#include "project.h"

struct rel_secret_value {
    char *name;
    struct mu_buf bytes;
    json_t *parts; /* see codec_secret_parts.h; NULL: the request has the bytes */
    struct prj_spans spans; /* of the parts that are secrets */
};

struct rel_request { /* zeroed: empty */
    bool is_dry, prunes, forces;
    uint32_t allowed;            /* enum plug_guard; all of them with `forces` */
    char *options;               /* for /muster/apply; each parameter begins with '&' */
    char *app_token, *job_token; /* the two parts of `expect`; NULL without it */
    json_t *apps, *jobs;         /* the bodies for the two routes */
    MU_VEC(struct rel_secret_value) secrets;
    char *commit, *subject;
    struct mu_pairs origins; /* id -> JSON text */
};

/* MU_E_INVALID: the text names the field. Release `out` in any case. */
int rel_request_decode(const struct mu_http_request *http,
                       struct rel_request *out,
                       struct mu_error *err);
void rel_request_release(struct rel_request *r);
/* Decode the job with this index in the request. NULL: it is not valid. */
struct job *rel_request_job(const struct rel_request *r, size_t index);

#endif
