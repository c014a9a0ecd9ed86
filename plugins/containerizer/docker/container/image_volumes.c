/* See image_volumes.h. */
#include "image_volumes.h"

#include "codec_submounts.h"
#include "engine/codec_user.h"
#include "engine_calls.h"
#include "kit/alloc.h"
#include "parts.h"

/* The create call copies the image's files. */
enum { FILLER_TIMEOUT_MS = 600000 };

static void make_next_part(struct dkr_image_volumes *v);

static const char *current_target(const struct dkr_image_volumes *v)
{
    return v->source != NULL ? v->parts.v[v->begun - 1].target : NULL;
}

static void accept_part(struct dkr_image_volumes *v)
{
    if (v->source != NULL) {
        mu_pairs_add(&v->binds, current_target(v), v->source);
    }
    make_next_part(v);
}

static void fail_filler(struct dkr_image_volumes *v,
                        enum dkr_outcome how,
                        int status,
                        const char *text)
{
    v->done(v->arg, &(struct dkr_event){.type = DKR_EV_ANSWER,
                                        .outcome = how,
                                        .http_status = status,
                                        .text = text});
}

static void on_filler_removed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_image_volumes *v = arg;
    v->c->call = NULL;
    if (reply->outcome == DKR_OK || reply->http_status == 404) {
        accept_part(v);
    } else {
        /* After an unknown outcome, the machine looks for a container to remove. */
        fail_filler(v, DKR_UNKNOWN, 0, reply->text);
    }
}

static void on_filler_created(void *arg, const struct dkr_reply *reply)
{
    static const struct dkr_endpoint removal = {"DELETE", "/containers/@?force=1&v=1",
                                                FILLER_TIMEOUT_MS, true};
    struct dkr_image_volumes *v = arg;
    int status = dkr_calls_is_clash(reply) ? 409 : reply->http_status;
    v->c->call = NULL;
    if (reply->outcome == DKR_OK) {
        v->c->call = dkr_calls_ask(v->c, &removal, NULL, on_filler_removed, v);
    } else if (reply->outcome == DKR_REFUSED && status == 400 && v->source != NULL) {
        make_next_part(v); /* the engine does not see the source */
    } else {
        fail_filler(v, reply->outcome, status, reply->text);
    }
}

static void create_filler(struct dkr_image_volumes *v)
{
    static const struct dkr_endpoint create = {"POST", "/containers/create?name=@",
                                               FILLER_TIMEOUT_MS, true};
    mu_auto_free char *body =
        dkr_encode_filler(v->c->create_body, v->image_id, v->source, current_target(v));
    v->c->call = dkr_calls_ask(v->c, &create, body, on_filler_created, v);
}

static void on_part_made(void *arg, const char *source, bool is_empty)
{
    struct dkr_image_volumes *v = arg;
    free(v->source);
    v->source = plug_strdup(source);
    if (is_empty) {
        mu_strings_add(&v->c->empty_volumes, source); /* see filled.h */
    }
    if (source != NULL && (is_empty || v->c->in->guards_host)) {
        create_filler(v);
    } else {
        accept_part(v);
    }
}

static void make_next_part(struct dkr_image_volumes *v)
{
    if (v->begun == v->parts.count) {
        v->done(v->arg, NULL);
        return;
    }
    size_t number = v->begun++;
    dkr_parts_make(v->c, &v->parts.v[number], number, on_part_made, v);
}

void dkr_image_volumes_prepare(struct dkr_image_volumes *v,
                               const struct mu_strings *declared)
{
    if (declared->count > 0) {
        dkr_submounts_find_parts(v->c, declared, &v->parts);
    }
    if (v->parts.count > 0 && v->c->empty_volumes.count > 0) {
        create_filler(v);
    } else {
        make_next_part(v);
    }
}

void dkr_image_volumes_release(struct dkr_image_volumes *v)
{
    mu_pairs_release(&v->binds);
    dkr_image_parts_release(&v->parts);
    free(v->source);
}
