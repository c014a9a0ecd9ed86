#include "questions.h"

#include <errno.h>
#include <stdlib.h>

#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/texts.h"

enum { QUESTION_PATIENCE_MS = 30000, QUESTIONS_MAX = 512 };

struct plug_question {
    struct plug_question *next;
    struct plug_questions *all;
    char *image, *docker_config; /* `ask` points to them */
    struct plug_question_ask ask;
    void *work;
    struct mu_timer *timer; /* forgets the question */
    int status;
    char *answer; /* NULL: none yet */
};

static void hold_pushed(const struct plug_question *q, bool holds)
{
    void *instance;
    const struct plug_pushed_calls *pushed = plug_pushed_find(q->all->host, &instance);
    if (pushed != NULL && q->ask.may_pull) {
        (holds ? pushed->hold : pushed->release)(instance, q->image);
    }
}

static void question_destroy(struct plug_question *q)
{
    struct plug_questions *all = q->all;
    PLUG_UNLINK(&all->first, q);
    all->host->timer_cancel(all->host, q->timer);
    all->calls->end(q->work);
    hold_pushed(q, false);
    free(q->image);
    free(q->docker_config);
    free(q->answer);
    free(q);
}

static void on_question_forgotten(void *arg)
{
    struct plug_question *q = arg;
    q->timer = NULL;
    question_destroy(q);
}

static struct plug_question *question_create(struct plug_questions *all,
                                             const struct plug_question_ask *ask)
{
    struct plug_question *q = PLUG_NEW(struct plug_question);
    *q = (struct plug_question){.next = all->first,
                                .all = all,
                                .image = plug_strdup(ask->image),
                                .docker_config = plug_strdup(ask->docker_config),
                                .ask = *ask};
    q->ask.image = q->image;
    q->ask.docker_config = q->docker_config;
    all->first = q;
    hold_pushed(q, true);
    q->work = all->calls->begin(all->instance, q, &q->ask);
    return q;
}

static bool asks_the_same(const struct plug_question_ask *a,
                          const struct plug_question_ask *b)
{
    return a->may_pull == b->may_pull && a->must_pull == b->must_pull &&
           plug_same_text(a->image, b->image) &&
           plug_same_text(a->docker_config, b->docker_config);
}

int plug_questions_pose(struct plug_questions *all,
                        const struct plug_question_ask *ask,
                        struct mu_buf *out)
{
    struct plug_question *q = all->first;
    size_t count = 0;
    for (; q != NULL && !asks_the_same(&q->ask, ask); count++) {
        q = q->next;
    }
    if (count >= QUESTIONS_MAX) {
        (void)mu_buf_puts(out, "too many images are asked for");
        return MU_E_UNAVAILABLE;
    }
    q = q != NULL ? q : question_create(all, ask);
    if (q->answer != NULL) {
        /* The answer is not kept, because the tag may move. */
        int status = q->status;
        (void)mu_buf_puts(out, q->answer);
        question_destroy(q);
        return status;
    }
    if (all->calls->progress(q->work, out) < 0) {
        (void)mu_buf_printf(out, "looking at image '%s'", q->image);
    }
    all->host->timer_cancel(all->host, q->timer);
    q->timer =
        all->host->timer_start(all->host, QUESTION_PATIENCE_MS, on_question_forgotten, q);
    return -EAGAIN;
}

void plug_question_answer(struct plug_question *q, int status, const char *text)
{
    q->status = status;
    q->answer = plug_strdup(text);
}

void plug_questions_stop(struct plug_questions *all)
{
    for (struct plug_question *q = all->first, *next; q != NULL; q = next) {
        next = q->next;
        question_destroy(q);
    }
}
