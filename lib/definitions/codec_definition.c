/* See codec_definition.h. */
#include "definitions/codec_definition.h"

#include <muster/json_writer.h>

#include "definitions/codec_pod.h"
#include "definitions/json/codec_unknown.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

/* A check counts more than its text, because the app scheduler makes an event for it. */
enum { CHECK_BYTES = 512 };

/* The length of the definition in an answer, or more than the limit. */
static size_t size_of(const struct mu_app *app)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, MRT_SPENT_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    if (app->pod != NULL) {
        mrt_pod_definition_write(&w, app);
    } else {
        mrt_definition_write(&w, app);
    }
    mrt_own_write(&w, app);
    size_t size = mu_buf_ok(&text) ? text.len : MRT_SPENT_MAX + 1;
    mu_buf_release(&text);
    return size;
}

struct mu_app *mrt_definition_decode(const struct mrt_at *at,
                                     const json_t *body,
                                     const struct mrt_app_source *source,
                                     bool is_pod)
{
    struct mrt_subject subject = {.kind = is_pod ? "pods" : "apps",
                                  .first_look_up = at->problems->look_up_count};
    size_t first_note = at->problems->notes.count;
    struct mu_app *app =
        is_pod ? mrt_pod_decode(at, body, source) : mrt_app_decode(at, body, source);
    /* A pod without containers has been refused, and is not yet marked as a pod. */
    if (json_is_object(body) && is_pod == (app->pod != NULL)) {
        bool has_base = !is_pod && source->base != NULL;
        mrt_own_decode(at, body, has_base ? source->base : NULL, &source->stored, app);
    }
    subject.id = app->id;
    subject.app = app;
    mrt_notes_assign(&at->problems->notes, first_note, at->path, app);
    mrt_unknown_find(at->problems, body, &subject);
    /* An invalid definition cannot be written. But copying its base has taken time. */
    const struct mu_app *counted = mrt_problems_any(at->problems) ? source->base : app;
    if (counted != NULL) {
        (void)mrt_problems_spend(at->problems,
                                 size_of(counted) + CHECK_BYTES * counted->checks.count);
    }
    return app;
}
