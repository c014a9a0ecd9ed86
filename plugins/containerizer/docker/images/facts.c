/* See facts.h. */
#include "facts.h"

#include <errno.h>
#include <stdlib.h>

#include "codec_images.h"
#include "containers/docker/text.h"
#include "containers/images/credentials.h"
#include "containers/images/pushed.h"
#include "image_gc.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/texts.h"

enum { QUESTION_PATIENCE_MS = 30000, QUESTIONS_MAX = 512, QUESTION_PATH_MAX = 4096 };

struct dkr_question {
    struct dkr_question *next;
    struct dkr_instance *in;
    char *image;
    char *docker_config; /* the project's credentials; NULL: none */
    bool may_pull, must_pull;
    /* At most one of these three is set. */
    struct plug_credentials_search *search;
    struct dkr_image_wait *wait;
    struct dkr_call *call;
    struct mu_timer *timer; /* forgets the question */
    int status;
    char *answer; /* NULL: none yet */
};

static void hold_pushed(const struct dkr_question *q, bool holds)
{
    void *instance;
    const struct plug_pushed_calls *pushed = plug_pushed_find(q->in->host, &instance);
    if (pushed != NULL && q->may_pull) {
        (holds ? pushed->hold : pushed->release)(instance, q->image);
    }
}

static void question_destroy(struct dkr_question *q)
{
    PLUG_UNLINK(&q->in->questions, q);
    q->in->host->timer_cancel(q->in->host, q->timer);
    plug_credentials_cancel(q->search);
    dkr_images_cancel(q->wait);
    dkr_engine_cancel(q->call);
    hold_pushed(q, false);
    free(q->image);
    free(q->docker_config);
    free(q->answer);
    free(q);
}

static void on_question_forgotten(void *arg)
{
    struct dkr_question *q = arg;
    q->timer = NULL;
    question_destroy(q);
}

static void on_question_reply(void *arg, const struct dkr_reply *reply)
{
    struct dkr_question *q = arg;
    q->call = NULL;
    if (reply->outcome == DKR_OK) {
        q->answer = dkr_recode_facts(q->image, reply->body, reply->len);
    }
    if (q->answer == NULL) {
        bool is_missing = reply->http_status == 404 && !q->may_pull;
        q->status = is_missing ? MU_E_NOT_FOUND : MU_E_UNAVAILABLE;
        q->answer = plug_strdup(reply->outcome == DKR_OK
                                    ? "the engine's description is not understood"
                                    : reply->text);
    }
}

static void question_inspect(struct dkr_question *q)
{
    struct mu_buf path;
    mu_buf_init(&path, QUESTION_PATH_MAX);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, q->image);
    (void)mu_buf_puts(&path, "/json");
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = QUESTION_PATIENCE_MS};
    q->call = dkr_engine_ask(q->in->engine, &ask, on_question_reply, q);
    mu_buf_release(&path);
}

static void on_question_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_question *q = arg;
    q->wait = NULL;
    if (outcome == DKR_OK) {
        /* A task will probably need it soon. */
        dkr_image_gc_on_used(q->in->image_gc, q->image);
        question_inspect(q);
    } else {
        q->status = outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE;
        q->answer = plug_strdup(text);
    }
}

static void on_question_credentials(void *arg, const struct plug_credentials *found)
{
    struct dkr_question *q = arg;
    const struct dkr_image_ask ask = {.ref = q->image,
                                      .force = q->must_pull,
                                      .credentials = found->login.header,
                                      .credentials_origin = found->origin};
    q->search = NULL;
    q->wait = dkr_images_ensure(q->in->images, &ask, on_question_image, q);
}

static struct dkr_question *question_create(struct dkr_instance *in,
                                            const char *image,
                                            bool may_pull,
                                            bool must_pull,
                                            const char *docker_config)
{
    struct dkr_question *q = PLUG_NEW(struct dkr_question);
    *q = (struct dkr_question){.next = in->questions,
                               .in = in,
                               .image = plug_strdup(image),
                               .docker_config = plug_strdup(docker_config),
                               .may_pull = may_pull,
                               .must_pull = must_pull};
    in->questions = q;
    hold_pushed(q, true);
    if (may_pull) {
        const struct plug_credentials_ask ask = {
            .image = image, .flag = in->docker_config, .project_config = docker_config};
        q->search = plug_credentials_find(&in->jobs, &ask, on_question_credentials, q);
    } else {
        question_inspect(q);
    }
    return q;
}

static int pose_question(struct dkr_instance *in,
                         const char *image,
                         bool may_pull,
                         bool must_pull,
                         const char *docker_config,
                         struct mu_buf *out)
{
    mu_auto_free char *ref = dkr_image_with_tag(image);
    struct dkr_question *q = in->questions;
    size_t count = 0;
    for (; q != NULL && (q->may_pull != may_pull || q->must_pull != must_pull ||
                         !dkr_equal(q->image, ref) ||
                         !plug_same_text(q->docker_config, docker_config));
         count++) {
        q = q->next;
    }
    const char *trouble = in->is_stopping          ? "the agent is stopping"
                          : count >= QUESTIONS_MAX ? "too many images are asked for"
                                                   : dkr_engine_trouble(in->engine);
    if (trouble != NULL) {
        (void)mu_buf_puts(out, trouble);
        return MU_E_UNAVAILABLE;
    }
    q = q != NULL ? q : question_create(in, ref, may_pull, must_pull, docker_config);
    if (q->answer != NULL) {
        /* The answer is not kept, because the tag may move. */
        int status = q->status;
        (void)mu_buf_puts(out, q->answer);
        question_destroy(q);
        return status;
    }
    uint64_t mark;
    if (q->wait == NULL || dkr_images_progress(q->wait, &mark, out) < 0) {
        (void)mu_buf_printf(out, "looking at image '%s'", ref);
    }
    in->host->timer_cancel(in->host, q->timer);
    q->timer =
        in->host->timer_start(in->host, QUESTION_PATIENCE_MS, on_question_forgotten, q);
    return -EAGAIN;
}

int dkr_facts_ask(void *instance, const char *image, bool may_pull, struct mu_buf *out)
{
    return pose_question(instance, image, may_pull, false, NULL, out);
}

int dkr_facts_refresh(void *instance, const char *image, struct mu_buf *out)
{
    return pose_question(instance, image, true, true, NULL, out);
}

int dkr_facts_pull(void *instance,
                   const char *image,
                   bool is_fresh,
                   const char *docker_config,
                   struct mu_buf *out)
{
    return pose_question(instance, image, true, is_fresh, docker_config, out);
}

void dkr_facts_stop(struct dkr_instance *in)
{
    for (struct dkr_question *q = in->questions, *next; q != NULL; q = next) {
        next = q->next;
        question_destroy(q);
    }
}
