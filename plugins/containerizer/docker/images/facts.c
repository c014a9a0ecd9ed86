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

struct dkr_question {
    struct dkr_instance *in;
    struct plug_question *shared;
    const struct plug_question_ask *ask;
    /* At most one of these three is set. */
    struct plug_credentials_search *search;
    struct dkr_image_wait *wait;
    struct dkr_call *call;
};

static void question_end(void *work)
{
    struct dkr_question *q = work;
    plug_credentials_cancel(q->search);
    dkr_images_cancel(q->wait);
    dkr_engine_cancel(q->call);
    free(q);
}

static void on_question_reply(void *arg, const struct dkr_reply *reply)
{
    struct dkr_question *q = arg;
    q->call = NULL;
    if (reply->outcome != DKR_OK) {
        bool is_missing = reply->http_status == 404 && !q->ask->may_pull;
        plug_question_answer(q->shared, is_missing ? MU_E_NOT_FOUND : MU_E_UNAVAILABLE,
                             reply->text);
        return;
    }
    mu_auto_free char *facts = dkr_recode_facts(q->ask->image, reply->body, reply->len);
    plug_question_answer(q->shared, facts != NULL ? 0 : MU_E_UNAVAILABLE,
                         facts != NULL ? facts
                                       : "the engine's description is not understood");
}

static void question_inspect(struct dkr_question *q)
{
    struct mu_buf path;
    mu_buf_init(&path, QUESTION_PATH_MAX);
    (void)mu_buf_puts(&path, "/images/");
    dkr_url_encode(&path, q->ask->image);
    (void)mu_buf_puts(&path, "/json");
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&path), .timeout_ms = QUESTION_TIMEOUT_MS};
    q->call = dkr_engine_ask(q->in->engine, &ask, on_question_reply, q);
    mu_buf_release(&path);
}

static void on_question_image(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_question *q = arg;
    q->wait = NULL;
    if (outcome == DKR_OK) {
        /* A task will probably need it soon. */
        dkr_image_gc_on_used(q->in->image_gc, q->ask->image);
        question_inspect(q);
    } else {
        plug_question_answer(
            q->shared, outcome == DKR_REFUSED ? MU_E_INVALID : MU_E_UNAVAILABLE, text);
    }
}

static void on_question_credentials(void *arg, const struct plug_credentials *found)
{
    struct dkr_question *q = arg;
    const struct dkr_image_ask ask = {.ref = q->ask->image,
                                      .force = q->ask->must_pull,
                                      .credentials = found->login.header,
                                      .credentials_origin = found->origin};
    q->search = NULL;
    q->wait = dkr_images_ensure(q->in->images, &ask, on_question_image, q);
}

static void *question_begin(void *instance,
                            struct plug_question *shared,
                            const struct plug_question_ask *ask)
{
    struct dkr_instance *in = instance;
    struct dkr_question *q = PLUG_NEW(struct dkr_question);
    *q = (struct dkr_question){.in = in, .shared = shared, .ask = ask};
    if (ask->may_pull) {
        const struct plug_credentials_ask search = {.image = ask->image,
                                                    .flag = in->docker_config,
                                                    .project_config = ask->docker_config};
        q->search = plug_credentials_find(&in->jobs, &search, on_question_credentials, q);
    } else {
        question_inspect(q);
    }
    return q;
}

static int question_progress(const void *work, struct mu_buf *out)
{
    const struct dkr_question *q = work;
    uint64_t mark;
    return q->wait != NULL ? dkr_images_progress(q->wait, &mark, out) : -ESRCH;
}

static int pose_question(struct dkr_instance *in,
                         const char *image,
                         bool may_pull,
                         bool must_pull,
                         const char *docker_config,
                         struct mu_buf *out)
{
    static const struct plug_question_calls calls = {question_begin, question_end,
                                                     question_progress};
    const char *trouble =
        in->is_stopping ? "the agent is stopping" : dkr_engine_trouble(in->engine);
    if (trouble != NULL) {
        (void)mu_buf_puts(out, trouble);
        return MU_E_UNAVAILABLE;
    }
    mu_auto_free char *ref = dkr_image_with_tag(image);
    const struct plug_question_ask ask = {.image = ref,
                                          .docker_config = docker_config,
                                          .may_pull = may_pull,
                                          .must_pull = must_pull};
    in->questions = (struct plug_questions){in->host, &calls, in, in->questions.first};
    return plug_questions_pose(&in->questions, &ask, out);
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
    plug_questions_stop(&in->questions);
}
