/* The launch queue: the apps with instances that wait for an offer or for the end of a
 * launch delay, and the reasons why they wait. */
#include "endpoints/queue.h"

#include <muster/json_writer.h>

#include "definitions/json/members.h"
#include "kit/json_members.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "rights/walls.h"
#include "rows/app_row.h"
#include "rows/pod_row.h"

enum { BODY_MAX = 256 * 1024 * 1024, REASONS_MAX = 16 * 1024 };

struct list {
    const struct plug_viewer *viewer;
    struct mu_jw w;
    bool with_waiting, with_offers, with_pods, with_own_members;
    /* A cache for reasons_format(): the JSON text of the reasons that it formatted last,
     * and the row that they came from. */
    struct mu_buf reasons;
    struct mu_queue_row last;
};

static bool has_same_reasons(const struct mu_queue_row *a, const struct mu_queue_row *b)
{
    bool same = true;
    for (size_t i = 0; i < sizeof(a->rejects) / sizeof(a->rejects[0]) && same; i++) {
        same = a->rejects[i].reason == b->rejects[i].reason &&
               a->rejects[i].declined == b->rejects[i].declined &&
               a->rejects[i].processed == b->rejects[i].processed;
    }
    return same;
}

/* Most of the time, thousands of apps wait for the same reason. The reasons are the
 * longest part of an entry, so write their text once for all of these apps. */
static void reasons_format(struct list *l, const struct mu_queue_row *q)
{
    if (l->reasons.len > 0 && has_same_reasons(&l->last, q)) {
        return;
    }
    struct mu_jw w;
    mu_buf_clear(&l->reasons);
    mu_jw_init(&w, &l->reasons);
    mu_jw_array_begin(&w);
    for (size_t i = 0; i < sizeof(q->rejects) / sizeof(q->rejects[0]); i++) {
        if (q->rejects[i].reason == NULL) {
            continue;
        }
        mu_jw_object_begin(&w);
        mu_jw_kv_string(&w, "reason", q->rejects[i].reason);
        mu_jw_kv_int(&w, "declined", (int64_t)q->rejects[i].declined);
        mu_jw_kv_int(&w, "processed", (int64_t)q->rejects[i].processed);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    l->last = *q;
}

static void offers_write(struct list *l, const struct mu_queue_row *q)
{
    struct mu_jw *w = &l->w;
    plug_kv_object(w, "processedOffersSummary");
    mu_jw_kv_int(w, "processedOffersCount", (int64_t)q->offers_processed);
    mu_jw_kv_int(w, "unusedOffersCount", (int64_t)q->offers_unused);
    /* Marathon leaves out lastUnusedOfferAt until an offer has been declined, and
     * lastUsedOfferAt until an offer has been used. */
    if (q->last_unused_ms != 0) {
        mrt_time_write(w, "lastUnusedOfferAt", q->last_unused_ms);
    }
    if (q->last_used_ms != 0) {
        mrt_time_write(w, "lastUsedOfferAt", q->last_used_ms);
    }
    reasons_format(l, q);
    mu_jw_key(w, "rejectSummaryLastOffers");
    mu_jw_raw(w, l->reasons.data, l->reasons.len);
    /* In Marathon, rejectSummaryLastOffers counts the last offer of each agent, and
     * rejectSummaryLaunchAttempt counts all offers since the launch began. The core keeps
     * only one set of numbers, so both members are equal. */
    mu_jw_key(w, "rejectSummaryLaunchAttempt");
    mu_jw_raw(w, l->reasons.data, l->reasons.len);
    mu_jw_object_end(w);
}

static void on_entry(void *arg, const void *row)
{
    struct list *l = arg;
    struct mu_jw *w = &l->w;
    const struct mu_queue_row *q = row;
    /* Many clients expect that each entry has an app, so pods are listed only with
     * embed=pods. */
    if (q->app->pod != NULL && !l->with_pods) {
        return;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "count", q->count);
    plug_kv_object(w, "delay");
    /* Round up. Otherwise the last second would read 0, as if the delay were over. */
    mu_jw_kv_int(w, "timeLeftSeconds",
                 q->overdue ? 0 : (int64_t)((q->delay_left_ms + 999) / 1000));
    mu_jw_kv_bool(w, "overdue", q->overdue);
    mu_jw_object_end(w);
    mrt_time_write(w, "since", q->since_ms);
    offers_write(l, q);
    if (l->with_offers) { /* the core keeps reasons, not the offers themselves */
        plug_kv_array(w, "lastUnusedOffers");
        mu_jw_array_end(w);
    }
    if (l->with_waiting) {
        mu_jw_kv_string(w, "waitingFor", q->waiting_for);
    }
    PLUG_AUTO_APP *shown = plug_app_shown(l->viewer, q->app);
    if (q->app->pod != NULL) {
        mu_jw_key(w, "pod");
        mrt_pod_write(w, shown, l->with_own_members);
    } else {
        mu_jw_key(w, "app");
        mrt_app_write(w, shown,
                      &(struct mrt_app_parts){.own_members = l->with_own_members});
    }
    mu_jw_object_end(w);
}

void mrt_queue_list(struct mrt_request *rq)
{
    struct mu_buf body;
    struct list l = {
        .viewer = &rq->viewer,
        .with_waiting = mrt_query_has(rq->http, "embed", "waitingFor"),
        .with_offers = mrt_query_has(rq->http, "embed", "lastUnusedOffers"),
        .with_pods = mrt_query_has(rq->http, "embed", "pods"),
        .with_own_members = mrt_wants_own_members(rq->http),
    };
    mu_buf_init(&body, BODY_MAX);
    mu_buf_init(&l.reasons, REASONS_MAX);
    mu_jw_init(&l.w, &body);
    mu_jw_object_begin(&l.w);
    plug_kv_array(&l.w, "queue");
    /* Some clients wait until the queue is empty, and others show each app in the queue
     * as waiting. An app whose instances are already starting would mislead these
     * clients. So such an app is listed only with embed=waitingFor. */
    const char *key = l.with_waiting ? MU_QUEUE_WITH_STARTING : NULL;
    int rc = plug_view(&rq->viewer, MU_Q_QUEUE, key, on_entry, &l);
    mu_jw_array_end(&l.w);
    mu_jw_object_end(&l.w);
    if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else {
        mrt_answer(rq->m, rq->x, 200, &body);
    }
    mu_buf_release(&l.reasons);
    mu_buf_release(&body);
}

static void answer_reset(struct mrt_call *c, const struct mu_command_result *r)
{
    (void)r;
    mrt_answer_with(c->rq.m, c->rq.x, 204, NULL, NULL, NULL, 0);
}

/* The app scheduler refuses apps that are not in the queue. */
void mrt_queue_reset(struct mrt_call *c)
{
    const char *ids[] = {c->rq.id};
    struct mu_command_request cmd = {
        .type = MU_CMD_QUEUE_RESET, .ids = ids, .id_count = 1};
    mrt_call_submit(c, &cmd, answer_reset);
}
