/* See facts.h. */
#include "facts.h"

#include <errno.h>
#include <stdlib.h>

#include "codec_images.h"
#include "containers/docker/text.h"
#include "containers/images/credentials.h"
#include "image_gc.h"
#include "kit/alloc.h"

enum { QUESTION_TIMEOUT_MS = 30000, QUESTION_PATH_MAX = 4096 };

struct mu_inspection {
    struct dkr_instance *in;
    const struct mu_image_question *ask;
    char *image; /* with a tag */
    mu_inspected_cb cb;
    void *arg;
    /* At most one of these three is set. */
    struct plug_credentials_search *search;
    struct dkr_image_wait *wait;
    struct dkr_call *call;
};

void dkr_facts_end(struct mu_inspection *q)
{
    plug_credentials_cancel(q->search);
    dkr_images_cancel(q->wait);
    dkr_engine_cancel(q->call);
    free(q->image);
    free(q);
}

static void on_question_reply(void *arg, const struct dkr_reply *reply)
{
    struct mu_inspection *q = arg;
    q->call = NULL;
    if (reply->outcome != DKR_OK) {
        bool is_missing = reply->http_status == 404 && !q->ask->may_pull;
        q->cb(q->arg, is_missing ? MU_E_NOT_FOUND : MU_E_UNAVAILABLE, reply->text, NULL);
        return;
    }
    dkr_report_facts(q->image, reply->body, reply->len, q->cb, q->arg);
}

static void question_inspect(struct mu_inspection *q)
{
    struct mu_buf path;
    mu_buf_init(&path, QUESTION_PATH_MAX);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, q->image);
    (void)mu_buf_puts(&path, "/json");
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = QUESTION_TIMEOUT_MS};
    q->call = dkr_engine_ask(q->in->engine, &ask, on_question_reply, q);
    mu_buf_release(&path);
}

static void on_question_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct mu_inspection *q = arg;
    q->wait = NULL;
    if (outcome == DKR_OK) {
        /* A task will probably need it soon. */
        dkr_image_gc_on_used(q->in->image_gc, q->image);
        question_inspect(q);
    } else {
        q->cb(q->arg, outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE, text,
              NULL);
    }
}

static void on_question_credentials(void *arg, const struct plug_credentials *found)
{
    struct mu_inspection *q = arg;
    const struct dkr_image_ask ask = {.ref = q->image,
                                      .force = q->ask->must_pull,
                                      .credentials = found->login.header,
                                      .credentials_origin = found->origin};
    q->search = NULL;
    q->wait = dkr_images_ensure(q->in->images, &ask, on_question_image, q);
}

int dkr_facts_begin(void *instance,
                    const struct mu_image_question *question,
                    mu_inspected_cb cb,
                    void *arg,
                    struct mu_inspection **out,
                    struct mu_error *err)
{
    struct dkr_instance *in = instance;
    const char *trouble = dkr_engine_trouble(in->engine);
    if (trouble != NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "%s", trouble);
    }
    struct mu_inspection *q = PLUG_NEW(struct mu_inspection);
    *q = (struct mu_inspection){.in = in,
                                .ask = question,
                                .image = dkr_image_with_tag(question->image),
                                .cb = cb,
                                .arg = arg};
    if (question->may_pull) {
        const struct plug_credentials_ask search = {.image = q->image,
                                                    .flag = in->docker_config,
                                                    .project_config =
                                                        question->docker_config};
        q->search = plug_credentials_find(&in->jobs, &search, on_question_credentials, q);
    } else {
        question_inspect(q);
    }
    *out = q;
    return 0;
}

int dkr_facts_progress(const struct mu_inspection *q, struct mu_buf *out)
{
    uint64_t mark;
    return q->wait != NULL ? dkr_images_progress(q->wait, &mark, out) : -ESRCH;
}
