#include "facts.h"

#include <errno.h>
#include <stdlib.h>

#include "containerizer.h"
#include "images.h"
#include "kit/alloc.h"

struct inspection {
    struct plug_question *q;
    struct nat_image_wait *wait; /* NULL: it has ended */
};

static void
on_inspected(void *arg, int status, const char *text, const struct nat_image *image)
{
    struct inspection *i = arg;
    i->wait = NULL;
    if (status == 0) {
        plug_question_answer(i->q, 0, image->facts);
    } else if (status == MU_E_IMAGE || status == MU_E_INVALID) {
        plug_question_answer(i->q, MU_E_INVALID, text);
    } else {
        plug_question_answer(i->q, status == MU_E_NOT_FOUND ? status : MU_E_UNAVAILABLE,
                             text);
    }
}

static void *inspection_begin(void *instance,
                              struct plug_question *q,
                              const struct plug_question_ask *ask)
{
    struct nat_instance *n = instance;
    struct inspection *i = PLUG_NEW(struct inspection);
    const struct nat_image_ask image = {.name = ask->image,
                                        .force = ask->must_pull,
                                        .never_pulls = !ask->may_pull,
                                        .project_config = ask->docker_config};
    i->q = q;
    i->wait = nat_images_get(n->images, &image, on_inspected, i);
    return i;
}

static void inspection_end(void *work)
{
    struct inspection *i = work;
    nat_images_cancel(i->wait);
    free(i);
}

static int inspection_progress(const void *work, struct mu_buf *out)
{
    const struct inspection *i = work;
    uint64_t mark;
    return i->wait != NULL ? nat_images_progress(i->wait, &mark, out) : -ESRCH;
}

static int
pose(struct nat_instance *n, const struct plug_question_ask *ask, struct mu_buf *out)
{
    static const struct plug_question_calls calls = {inspection_begin, inspection_end,
                                                     inspection_progress};
    if (n->is_stopping) {
        (void)mu_buf_puts(out, "the agent is stopping");
        return MU_E_UNAVAILABLE;
    }
    if ((nat_ops.kinds(n) & MU_RUNS_IMAGES) == 0) {
        (void)mu_buf_puts(out, "it needs root for images");
        return MU_E_UNSUPPORTED;
    }
    n->questions = (struct plug_questions){n->host, &calls, n, n->questions.first};
    return plug_questions_pose(&n->questions, ask, out);
}

static int facts_ask(void *instance, const char *image, bool may_pull, struct mu_buf *out)
{
    return pose(instance,
                &(struct plug_question_ask){.image = image, .may_pull = may_pull}, out);
}

static int facts_pull(void *instance,
                      const char *image,
                      bool is_fresh,
                      const char *docker_config,
                      struct mu_buf *out)
{
    const struct plug_question_ask ask = {.image = image,
                                          .docker_config = docker_config,
                                          .may_pull = true,
                                          .must_pull = is_fresh};
    return pose(instance, &ask, out);
}

static int facts_refresh(void *instance, const char *image, struct mu_buf *out)
{
    return facts_pull(instance, image, true, NULL, out);
}

const struct plug_facts_calls nat_facts_calls = {sizeof(nat_facts_calls), facts_ask,
                                                 facts_refresh, facts_pull};

void nat_facts_stop(struct nat_instance *n)
{
    plug_questions_stop(&n->questions);
}

static void each_store_dir(void *instance, plug_engine_dir_cb cb, void *arg)
{
    const struct nat_instance *n = instance;
    const char *dir = nat_images_dir(n->images);
    if (dir != NULL) {
        cb(arg, dir);
    }
}

const struct plug_engine_dirs_calls nat_dirs_calls = {sizeof(nat_dirs_calls),
                                                      each_store_dir};
