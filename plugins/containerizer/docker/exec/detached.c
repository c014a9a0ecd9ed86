/* See detached.h. */
#include "detached.h"

#include <errno.h>

#include "codec_exec.h"
#include "engine/codec_answers.h"
#include "engine/engine.h"
#include "kit/alloc.h"
#include "kit/jobs.h"

enum { DETACHED_CALL_MS = 15000 };

struct dkr_detached {
    struct dkr_instance *in;
    const struct mu_exec_events *events;
    void *arg;
};

static void end_detached(struct dkr_detached *d, const char *failure)
{
    struct dkr_instance *in = d->in;
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .has_status = failure == NULL,
                                     .message =
                                         failure != NULL ? failure : "it has started"};
    d->events->ended(d->arg, &how);
    free(d);
    plug_jobs_end(&in->exec_jobs);
}

static void ask_for_detached(struct dkr_detached *d,
                             const char *path,
                             const char *body,
                             dkr_reply_cb cb)
{
    const struct dkr_ask ask = {
        .method = "POST", .path = path, .body = body, .timeout_ms = DETACHED_CALL_MS};
    (void)dkr_engine_ask(d->in->engine, &ask, cb, d); /* it is never cancelled */
}

static void on_detached_started(void *arg, const struct dkr_reply *reply)
{
    end_detached(arg, reply->outcome == DKR_OK ? NULL : reply->text);
}

static void on_detached_created(void *arg, const struct dkr_reply *reply)
{
    struct dkr_detached *d = arg;
    struct mu_error err = {0};
    char id[DKR_ENGINE_ID_SIZE];
    if (reply->outcome != DKR_OK) {
        end_detached(d, reply->text);
    } else if (dkr_decode_created(reply->body, reply->len, id, &err) < 0) {
        end_detached(d, err.text);
    } else {
        mu_auto_free char *path = plug_format("/exec/%s/start", id);
        ask_for_detached(d, path, "{\"Detach\":true}", on_detached_started);
    }
}

int dkr_exec_detached(struct dkr_instance *in,
                      const struct dkr_exec_place *place,
                      const struct mu_exec_spec *spec,
                      const struct mu_exec_events *events,
                      void *arg,
                      struct mu_error *err)
{
    mu_auto_free char *body = NULL;
    int rc = in->is_stopping ? mu_fail(err, -ECANCELED, "the agent is stopping")
                             : dkr_exec_encode(spec, place->fields, "", &body, err);
    if (rc < 0) {
        return rc;
    }
    struct dkr_detached *d = PLUG_NEW(struct dkr_detached);
    *d = (struct dkr_detached){in, events, arg};
    plug_jobs_begin(&in->exec_jobs);
    mu_auto_free char *path = plug_format("/containers/%s/exec", place->engine_id);
    ask_for_detached(d, path, body, on_detached_created);
    return 0;
}
