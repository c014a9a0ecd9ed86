/* A request's body. It is parsed once, then the handlers ask for its parts. So the
 * handlers need no JSON library.
 *
 * A body is one object or a list of objects. `index` selects an element of the list.
 * MRT_WHOLE selects the object itself. Errors are collected as problems
 * (json/problems.h). */
#ifndef MRT_CODEC_REQUEST_H
#define MRT_CODEC_REQUEST_H

#include <muster/app.h>

#include "definitions/codec_app.h"
#include "definitions/json/problems.h"
#include "definitions/own/codec_failover.h"

struct mrt_body; /* opaque */

#define MRT_WHOLE ((size_t)-1)

/* Parse a body. data is JSON in any encoding that mu_text_decode() accepts. Returns NULL
 * if data is not valid JSON. Then err contains the position and the cause. Free the
 * result with mrt_body_free(), which accepts NULL. */
struct mrt_body *mrt_body_parse(const char *data, size_t len, struct mu_error *err);
void mrt_body_free(struct mrt_body *b);
bool mrt_body_is_list(const struct mrt_body *b);
size_t mrt_body_count(const struct mrt_body *b); /* elements of the list, or 1 */

/* Decode one definition, see mrt_app_decode(). */
struct mu_app *mrt_request_app(const struct mrt_body *b,
                               size_t index,
                               const struct mrt_app_source *source,
                               struct mrt_problems *problems);
/* `app` is the result of mrt_request_app() for the whole body. */
struct mrt_defaults mrt_request_defaults(const struct mrt_body *b,
                                         const struct mu_app *app);
/* Decode the body as a pod, see mrt_pod_decode(). source->base is not used. */
struct mu_app *mrt_request_pod(const struct mrt_body *b,
                               const struct mrt_app_source *source,
                               struct mrt_problems *problems);
/* Read the element's id and make it absolute. Return false if it has no id, or if the id
 * is not a string or is too long. out has MU_APP_ID_MAX bytes. */
bool mrt_request_id(const struct mrt_body *b, size_t index, char *out);

enum mrt_version_use {
    MRT_VERSION_NONE,
    MRT_VERSION_ALONE,  /* {"version": T}, perhaps with "id": a rollback */
    MRT_VERSION_BESIDE, /* together with other members */
};
/* Return how the element uses the member `version`. *out_text receives its value, which
 * is borrowed from the body. */
enum mrt_version_use
mrt_request_version(const struct mrt_body *b, size_t index, const char **out_text);
/* Read {"ids": [...]} of a request to kill tasks. Return false if there are problems. */
bool mrt_request_ids(const struct mrt_body *b,
                     struct mu_strings *out,
                     struct mrt_problems *problems);
/* Read {"scaling": {...}} into the pod. Return false if there are problems. */
bool mrt_request_scaling(const struct mrt_body *b,
                         struct mu_app *pod,
                         struct mrt_problems *problems);
/* Read ["a", "b"], the ids of a request to kill instances of a pod. */
bool mrt_request_texts(const struct mrt_body *b,
                       struct mu_strings *out,
                       struct mrt_problems *problems);
/* Read {"instances": n} of /v1/apps/scale. Return false if there are problems. */
bool mrt_request_instances(const struct mrt_body *b,
                           int64_t *out,
                           struct mrt_problems *problems);

#endif
