/* See earlier.h. */
#include "earlier.h"

#include <stdio.h>

#include "codec_images.h"
#include "containers/docker/host_settings.h"
#include "containers/docker/text.h"
#include "image_gc.h"
#include "kit/alloc.h"

enum { EARLIER_TIMEOUT_MS = 30000, EARLIER_PATH_MAX = 4096 };

/* Returns NULL if the task has a digest, or lacks the ID. The name is a part of the
 * key, because a client may change the image and keep the labels. */
static char *key_of_run(const struct mu_task_info *task, const char *app, const char *id)
{
    const char *name = task->container.image;
    if (id == NULL || strlen(id) >= DKR_ENGINE_ID_SIZE || name == NULL ||
        strchr(name, '@') != NULL || app == NULL) {
        return NULL;
    }
    return plug_format("%s %s %s", app, name, id);
}

static struct dkr_call *inspect_object(struct dkr_instance *in,
                                       const char *kind,
                                       const char *name,
                                       dkr_reply_cb cb,
                                       void *arg)
{
    MU_AUTO_BUF(path, EARLIER_PATH_MAX);
    (void)mu_buf_printf(&path, "/%s/", kind);
    dkr_url_encode(&path, name);
    (void)mu_buf_puts(&path, "/json");
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = EARLIER_TIMEOUT_MS};
    return dkr_engine_ask(in->engine, &ask, cb, arg);
}

/* ---- the records ---- */

struct run_note {
    struct dkr_instance *in;
    char *key, *label;
    char *since; /* NULL: the task has no such label */
};

static void on_run_inspected(void *arg, const struct dkr_reply *reply)
{
    mu_auto_free struct run_note *n = arg;
    mu_auto_free char *id = reply->outcome == DKR_OK
                                ? dkr_decode_image_of_container(reply->body, reply->len)
                                : NULL;
    struct dkr_image_gc *gc = n->in->image_gc;
    mu_auto_free char *since_key = plug_format("%s since", n->key);
    if (id != NULL) {
        const char *recorded = dkr_image_gc_get_run(gc, n->key);
        const char *since = dkr_image_gc_get_run(gc, since_key);
        bool is_first =
            n->since != NULL && (since == NULL || strverscmp(n->since, since) > 0);
        /* Each host may have its own build, so the ID may differ from the label. Then the
         * first container after a deploy or a restart decides. A container that replaces
         * a crashed one may have a build that nobody has deployed yet. */
        if (recorded == NULL || dkr_equal(id, n->label) ||
            (is_first && !dkr_equal(recorded, n->label))) {
            dkr_image_gc_set_run(gc, n->key, id);
        }
        if (is_first && !dkr_equal(id, n->label)) {
            dkr_image_gc_set_run(gc, since_key, n->since);
        }
    }
    free(n->since);
    free(n->key);
    free(n->label);
}

void dkr_earlier_note(struct dkr_instance *in,
                      const struct mu_task_info *task,
                      const char *container)
{
    DKR_AUTO_CONDUCT(conduct, task);
    const char *label = conduct->image_id;
    mu_auto_free char *key =
        in->is_stopping ? NULL : key_of_run(task, conduct->app_id, label);
    if (key == NULL) {
        return;
    }
    const char *recorded = dkr_image_gc_get_run(in->image_gc, key);
    if (recorded == NULL || !dkr_equal(recorded, label)) {
        struct run_note *n = PLUG_NEW(struct run_note);
        const char *since = conduct->image_since;
        *n = (struct run_note){in, mu_steal(&key), plug_strdup(label),
                               since != NULL ? plug_format("%.20s", since) : NULL};
        (void)inspect_object(in, "containers", container, on_run_inspected, n);
    }
}

/* ---- the search ---- */

static void refuse_earlier(const struct dkr_earlier_search *s)
{
    /* The advice comes early, because a status cuts long messages. */
    mu_auto_free char *text = NULL;
    if (s->recorded[0] != '\0') {
        text = plug_format(
            "the release's earlier image is gone from the host. Build that "
            "version of '%.256s' again and deploy it, or load the image %s there",
            s->name, s->recorded);
    } else {
        text = plug_format(
            "the release's earlier image is not known to have run on the "
            "host. Deploy again, or give the tag '%.256s' to the image %s there",
            s->name, s->wanted);
    }
    s->cb(s->arg, DKR_REFUSED, NULL, text);
}

static bool is_missing(const struct dkr_reply *reply)
{
    return reply->outcome == DKR_REFUSED && reply->http_status == 404;
}

static void on_recorded_inspected(void *arg, const struct dkr_reply *reply)
{
    struct dkr_earlier_search *s = arg;
    *s->call = NULL;
    if (is_missing(reply)) {
        refuse_earlier(s);
    } else {
        s->cb(s->arg, reply->outcome, s->recorded, reply->text);
    }
}

static void on_tag_inspected(void *arg, const struct dkr_reply *reply)
{
    struct dkr_earlier_search *s = arg;
    struct dkr_image_seen seen = {0};
    *s->call = NULL;
    bool is_wanted = reply->outcome == DKR_OK &&
                     dkr_decode_image(reply->body, reply->len, &seen, NULL) == 0 &&
                     dkr_equal(seen.id, s->wanted);
    dkr_seen_release(&seen);
    if (is_wanted || (reply->outcome != DKR_OK && !is_missing(reply))) {
        s->cb(s->arg, reply->outcome, NULL, reply->text);
    } else if (s->recorded[0] != '\0') {
        *s->call = inspect_object(s->in, "images", s->recorded, on_recorded_inspected, s);
    } else if (is_missing(reply)) {
        /* A registry may have the image. The launch searches again after its pull. */
        s->cb(s->arg, DKR_OK, NULL, "");
    } else {
        refuse_earlier(s);
    }
}

bool dkr_earlier_prepare(struct dkr_earlier_search *s, const struct mu_task_info *task)
{
    DKR_AUTO_CONDUCT(conduct, task);
    const char *wanted = conduct->earlier_image_id;
    mu_auto_free char *key = key_of_run(task, conduct->app_id, wanted);
    if (key == NULL) {
        return false;
    }
    const char *recorded = dkr_image_gc_get_run(s->in->image_gc, key);
    (void)snprintf(s->wanted, sizeof(s->wanted), "%s", wanted); /* both fit */
    (void)snprintf(s->recorded, sizeof(s->recorded), "%s",
                   recorded != NULL ? recorded : "");
    return true;
}

void dkr_earlier_find(struct dkr_earlier_search *s)
{
    *s->call = inspect_object(s->in, "images", s->name, on_tag_inspected, s);
}
