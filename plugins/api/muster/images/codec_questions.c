/* See codec_questions.h. */
#include "images/codec_questions.h"

#include <errno.h>
#include <stdlib.h>

#include <jansson.h>

#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/texts.h"

enum { QUESTION_PATIENCE_MS = 30000, QUESTIONS_MAX = 512 };

struct mst_question {
    struct mst_question *next;
    struct mst *m;
    struct plug_containerizer by;
    char *image, *docker_config; /* `ask` points to them */
    struct mu_image_question ask;
    struct mu_inspection *inspection; /* NULL: it was refused */
    struct mu_timer *timer;           /* forgets the question */
    int status;
    char *answer; /* NULL: none yet */
};

static json_t *pack_strings(const struct mu_strings *strings)
{
    json_t *list = json_array();
    for (size_t i = 0; i < strings->count; i++) {
        (void)json_array_append_new(list, json_string(strings->v[i]));
    }
    return list;
}

static char *encode_image_facts(const struct mu_image_facts *f)
{
    json_t *check = f->healthcheck != NULL ? json_loads(f->healthcheck, 0, NULL) : NULL;
    json_auto_t *facts =
        json_pack("{s:o, s:o?, s:o, s:s, s:b, s:s*, s:s*, s:o*}", "volumes",
                  pack_strings(&f->volumes), "healthcheck", check, "exposed_ports",
                  pack_strings(&f->exposed_ports), "user", f->user != NULL ? f->user : "",
                  "built", f->is_built, "id", f->id, "platform", f->platform, "digests",
                  f->digests.count > 0 ? pack_strings(&f->digests) : NULL);
    return json_dumps(facts, JSON_COMPACT);
}

static void
on_inspected(void *arg, int status, const char *text, const struct mu_image_facts *facts)
{
    struct mst_question *q = arg;
    q->status = status;
    q->answer = status == 0 ? encode_image_facts(facts) : plug_strdup(text);
    if (q->answer == NULL) {
        q->status = MU_E_UNAVAILABLE;
        q->answer =
            plug_strdup("the runtime's description of the image is not understood");
    }
}

static void hold_pushed(const struct mst_question *q, bool holds)
{
    void *instance;
    const struct plug_pushed_calls *pushed = plug_pushed_find(q->m->host, &instance);
    if (pushed != NULL && q->ask.may_pull) {
        (holds ? pushed->hold : pushed->release)(instance, q->image);
    }
}

static void question_destroy(struct mst_question *q)
{
    struct mst *m = q->m;
    PLUG_UNLINK(&m->questions, q);
    m->host->timer_cancel(m->host, q->timer);
    if (q->inspection != NULL) {
        q->by.ops->inspect_end(q->inspection);
    }
    hold_pushed(q, false);
    free(q->image);
    free(q->docker_config);
    free(q->answer);
    free(q);
}

static void on_question_forgotten(void *arg)
{
    struct mst_question *q = arg;
    q->timer = NULL;
    question_destroy(q);
}

static struct mst_question *question_create(struct mst *m,
                                            const struct plug_containerizer *by,
                                            const struct mu_image_question *ask)
{
    struct mst_question *q = PLUG_NEW(struct mst_question);
    *q = (struct mst_question){.next = m->questions,
                               .m = m,
                               .by = *by,
                               .image = plug_strdup(ask->image),
                               .docker_config = plug_strdup(ask->docker_config),
                               .ask = *ask};
    q->ask.image = q->image;
    q->ask.docker_config = q->docker_config;
    m->questions = q;
    hold_pushed(q, true);
    struct mu_error err = {.text = "no reason given"};
    int rc =
        by->ops->inspect(by->instance, &q->ask, on_inspected, q, &q->inspection, &err);
    if (rc < 0) {
        on_inspected(q, rc, err.text, NULL);
    }
    return q;
}

static bool asks_the_same(const struct mu_image_question *a,
                          const struct mu_image_question *b)
{
    return a->may_pull == b->may_pull && a->must_pull == b->must_pull &&
           plug_same_text(a->image, b->image) &&
           plug_same_text(a->docker_config, b->docker_config);
}

int mst_questions_pose(struct mst *m,
                       const struct plug_containerizer *by,
                       const struct mu_image_question *ask,
                       struct mu_buf *out)
{
    struct mst_question *q = m->questions;
    size_t count = 0;
    for (; q != NULL && (q->by.ops != by->ops || !asks_the_same(&q->ask, ask)); count++) {
        q = q->next;
    }
    if (m->is_stopping || count >= QUESTIONS_MAX) {
        (void)mu_buf_puts(out, m->is_stopping ? "the agent is stopping"
                                              : "too many images are asked for");
        return MU_E_UNAVAILABLE;
    }
    q = q != NULL ? q : question_create(m, by, ask);
    if (q->answer != NULL) {
        /* The answer is not kept, because the tag may move. */
        int status = q->status;
        (void)mu_buf_puts(out, q->answer);
        question_destroy(q);
        return status;
    }
    if (by->ops->inspect_progress == NULL ||
        by->ops->inspect_progress(q->inspection, out) < 0) {
        (void)mu_buf_printf(out, "looking at image '%s'", q->image);
    }
    m->host->timer_cancel(m->host, q->timer);
    q->timer =
        m->host->timer_start(m->host, QUESTION_PATIENCE_MS, on_question_forgotten, q);
    return -EAGAIN;
}

void mst_questions_stop(struct mst *m)
{
    for (struct mst_question *q = m->questions, *next; q != NULL; q = next) {
        next = q->next;
        question_destroy(q);
    }
}
