/* See survey.h. All surveys share one timer, so a turn of the loop has one slice for
 * them, however many there are. */
#include "master/survey.h"

#include <stdlib.h>

#include "kit/alloc.h"
#include "kit/list.h"
#include "requests/answers.h"

#define STOPPING "This master is stopping."

void *mst_survey_create(struct mst *m,
                        struct mu_http_exchange *x,
                        mu_http_handler_cb handler,
                        size_t size)
{
    struct mst_survey *s = plug_alloc_array(1, size);
    struct plug_viewer viewer;
    s->m = m;
    s->x = x;
    s->handler = handler;
    if (x != NULL) {
        mst_viewer_init(m, m->host->http_request_of(x), &viewer);
    } else {
        plug_viewer_init_all(&viewer, m->host, m->core);
    }
    mst_cluster_init(&s->cluster, &viewer);
    s->cluster.tallies = m->tallies;
    plug_leadership_note(&s->leadership, m->core);
    return s;
}

void mst_survey_destroy(struct mst_survey *s)
{
    if (s->release != NULL) {
        s->release(s);
    }
    mst_cluster_release(&s->cluster);
    free(s);
}

static void on_client_gone(void *arg)
{
    struct mst_survey *s = arg;
    PLUG_UNLINK(&s->m->surveys, s);
    mst_survey_destroy(s);
}

/* Take the first survey that does not wait, or else the last one. */
static struct mst_survey *take_next(struct mst *m)
{
    struct mst_survey *s = m->surveys;
    while (s->is_waiting && s->next != NULL) {
        s = s->next;
    }
    PLUG_UNLINK(&m->surveys, s);
    if (s->x != NULL) {
        m->host->http_on_close(s->x, NULL, NULL);
    }
    return s;
}

static void on_turn(void *arg);

static void arm(struct mst *m)
{
    if (m->surveys != NULL && m->survey_timer == NULL) {
        m->survey_timer = m->host->timer_start(m->host, 0, on_turn, m);
    }
}

static void on_turn(void *arg)
{
    struct mst *m = arg;
    m->survey_timer = NULL;
    if (m->surveys == NULL) {
        return; /* their clients have gone */
    }
    m->host->begin_work(m->host, "surveys for /muster/");
    struct mst_survey *s = take_next(m);
    if (plug_leadership_check(&s->leadership, m->core) == 0) {
        mst_survey_run(s);
    } else if (s->x == NULL) {
        mst_survey_destroy(s);
    } else {
        /* A master that does not lead shows no tasks, so the answer would look complete
         * and be wrong. */
        struct mu_http_exchange *x = s->x;
        mu_http_handler_cb handler = s->handler;
        mst_survey_destroy(s);
        handler(m, x, m->host->http_request_of(x));
    }
    arm(m);
}

void mst_survey_run(struct mst_survey *s)
{
    struct mst *m = s->m;
    enum mst_progress progress;
    do {
        progress = mst_cluster_step(&s->cluster) ? MST_GOES_ON : s->answer(s);
    } while (progress == MST_GOES_ON && m->host->has_time(m->host));
    if (progress != MST_ANSWERED && m->is_stopping) {
        mst_refuse(m, s->x, 503, STOPPING);
        progress = MST_ANSWERED;
    }
    if (progress == MST_ANSWERED) {
        mst_survey_destroy(s);
        return;
    }
    s->is_waiting = progress == MST_YIELDS;
    mst_survey_queue(s);
}

void mst_survey_queue(struct mst_survey *s)
{
    struct mst *m = s->m;
    struct mst_survey **end = &m->surveys;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = s;
    s->next = NULL;
    if (s->x != NULL) {
        m->host->http_on_close(s->x, on_client_gone, s);
    }
    arm(m);
}

void mst_surveys_resume(struct mst *m)
{
    for (struct mst_survey *s = m->surveys; s != NULL; s = s->next) {
        s->is_waiting = false;
    }
}

void mst_surveys_stop(struct mst *m)
{
    while (m->surveys != NULL) {
        struct mst_survey *s = take_next(m);
        if (s->x != NULL) {
            mst_refuse(m, s->x, 503, STOPPING);
        }
        mst_survey_destroy(s);
    }
    m->host->timer_cancel(m->host, m->survey_timer);
    m->survey_timer = NULL;
}
