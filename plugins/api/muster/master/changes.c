/* See changes.h. */
#include "master/changes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/parse.h"
#include "kit/alloc.h"
#include "master/app_row.h"
#include "master/ledger.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "views/absence.h"

enum {
    /* After an event, a snapshot is reused until it is this old. A web page is notified
     * of an event after a longer delay (COLLECT_MS in plugins/api/ui/news.c). So the
     * page's next request always gets a snapshot that contains the change. */
    SHARED_MS = 150,
    /* The maximum age while an app waits or fails. The reason that is shown for the app,
     * such as "starts in 5 s", changes without an event. */
    MOVING_MS = 2 * 1000,
    /* The maximum age in any case, because values such as the measured usage change
     * without an event. The web page asks every 30 s. */
    CALM_MS = 25 * 1000,
    /* Drop the snapshot after this idle time. An open page polls at least twice during
     * this time. */
    FORGET_MS = 90 * 1000,
    APP_TEXT_MAX = 16 * 1024 * 1024,
};

struct mst_changes {
    struct mst *m;
    struct mst_ledger ledger;
    /* A random number that is part of each version that pages get. A version from another
     * leader, or from before a restart, has a different epoch. A page that sends such a
     * version gets all apps. */
    uint64_t epoch;
    struct mu_watch *watch;
    struct mu_timer *forget;
    uint64_t looked_ms;             /* when the last snapshot began; 0: never */
    uint64_t events, looked_events; /* so far, and when the last snapshot began */
    const struct look *looking;     /* the request that takes a snapshot; NULL: none */
    bool is_moving;                 /* an app is neither running nor suspended */
    uint64_t absence, absence_ms;   /* the last plug_absence_stamp(), and its time */
};

static void stop_looking(struct mst_changes *c)
{
    c->looking = NULL;
    mst_surveys_resume(c->m);
}

static void drop(struct mst *m)
{
    struct mst_changes *c = m->changes;
    m->changes = NULL;
    if (c == NULL) {
        return;
    }
    stop_looking(c);
    if (c->watch != NULL) {
        m->core->unwatch(c->watch);
    }
    m->host->timer_cancel(m->host, c->forget);
    mst_ledger_release(&c->ledger);
    free(c);
}

static void on_event(void *arg, const struct mu_event *ev)
{
    struct mst *m = arg;
    if (ev->type == MU_EV_LEADERSHIP_LOST) {
        drop(m);
    } else {
        m->changes->events++;
    }
}

static void on_nobody(void *arg)
{
    struct mst *m = arg;
    m->changes->forget = NULL;
    drop(m);
}

/* A host that falls silent changes its apps without an event. */
static void count_absence(struct mst_changes *c)
{
    uint64_t now_ms = c->m->host->now_ms(c->m->host);
    if (now_ms - c->absence_ms >= SHARED_MS) {
        uint64_t absence = plug_absence_stamp(c->m->core);
        c->events += absence != c->absence;
        c->absence = absence;
        c->absence_ms = now_ms;
    }
}

static struct mst_changes *open_changes(struct mst *m)
{
    if (m->changes == NULL) {
        m->changes = PLUG_NEW(struct mst_changes);
        m->changes->m = m;
        m->changes->epoch = m->host->random(m->host);
        m->changes->watch = m->core->watch(m->core, on_event, m);
    }
    m->host->timer_cancel(m->host, m->changes->forget);
    m->changes->forget = m->host->timer_start(m->host, FORGET_MS, on_nobody, m);
    count_absence(m->changes);
    return m->changes;
}

/* ---- taking a snapshot of the cluster ---- */

/* A request. Only one request at a time takes a snapshot, and the others wait for it. */
struct look {
    struct mst_survey survey;
    struct mst_changes *c; /* valid during go_on() */
    char since[MST_TEXT_MAX];
    uint64_t asked_ms, began_ms, events;
    /* The JSON of an app is longer than APP_TEXT_MAX, so the ledger has only its start.
     */
    bool has_overflow;
};

/* If the app's usage has hardly changed, replace it in `crowd` with the values that the
 * pages already have. Then the app does not count as changed. */
static struct mst_measured steady_use(const struct look *l, struct mst_crowd *crowd)
{
    const struct mst_measured used = {.is_known = crowd->is_measured,
                                      .cpus_milli = crowd->used_cpus_milli,
                                      .mem_bytes = crowd->used_mem_bytes};
    const struct mst_measured reserved = {.cpus_milli = crowd->cpus_milli,
                                          .mem_bytes = (uint64_t)crowd->mem_milli * 1024 *
                                                       1024 / 1000};
    struct mst_measured steady =
        mst_ledger_steady(&l->c->ledger, crowd->app_id, &used, &reserved);
    crowd->used_cpus_milli = steady.cpus_milli;
    crowd->used_mem_bytes = steady.mem_bytes;
    return steady;
}

static void on_app(void *arg, const void *row)
{
    struct look *l = arg;
    const struct mu_app_row *r = row;
    struct mst_app_facts facts;
    struct mst_crowd crowd;
    struct mst_measured used = {0};
    struct mu_buf text;
    struct mu_jw w;
    mst_cluster_facts(&l->survey.cluster, r, &facts);
    if (facts.crowd != NULL) {
        crowd = *facts.crowd;
        facts.crowd = &crowd;
        used = steady_use(l, &crowd);
    }
    mu_buf_init(&text, APP_TEXT_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    enum mst_status status = mst_write_app_members(&w, &facts);
    mu_jw_object_end(&w);
    l->has_overflow = l->has_overflow || !mu_buf_ok(&text);
    mst_ledger_put(&l->c->ledger, r->app->id, mu_buf_str(&text), text.len, &used);
    mu_buf_release(&text);
    l->c->is_moving =
        l->c->is_moving ||
        (status != MST_RUNNING && status != MST_SUSPENDED && status != MST_FINISHED);
}

static bool is_old(const struct mst_changes *c, uint64_t asked_ms)
{
    uint64_t age_ms = asked_ms > c->looked_ms ? asked_ms - c->looked_ms : 0;
    /* Without a watch we get no events, so assume that an event has occurred. */
    bool has_event = c->events != c->looked_events || c->watch == NULL;
    return c->looked_ms == 0 || age_ms >= CALM_MS ||
           (c->is_moving && age_ms >= MOVING_MS) || (has_event && age_ms >= SHARED_MS);
}

static void begin_look(struct look *l)
{
    struct mst *m = l->survey.m;
    struct mst_cluster *cluster = &l->survey.cluster;
    struct plug_viewer all;
    l->c->looking = l;
    l->began_ms = m->host->now_ms(m->host);
    l->events = l->c->events;
    plug_viewer_init_all(&all, m->host, m->core);
    mst_cluster_release(cluster);
    mst_cluster_init(cluster, &all);
    cluster->tallies = m->tallies;
    mst_cluster_plan_nodes(cluster);
    mst_cluster_plan_crowds(cluster, NULL);
    mst_cluster_plan_usage(cluster);
}

/* Put the snapshot into the ledger. Return 0, the code of the query that failed, or
 * -E2BIG if the JSON of an app is too long. */
static int end_look(struct look *l)
{
    struct mst_changes *c = l->c;
    const struct plug_viewer *all = &l->survey.cluster.viewer;
    int rc = mst_cluster_complete(&l->survey.cluster);
    if (rc == 0) {
        c->is_moving = false;
        rc = plug_view(all, MU_Q_APPS, NULL, on_app, l);
        rc = rc < 0 ? rc : plug_view(all, MU_Q_PODS, NULL, on_app, l);
    }
    if (rc >= 0 && l->has_overflow) {
        rc = -E2BIG;
    }
    if (rc >= 0) {
        mst_ledger_end(&c->ledger);
        c->looked_events = l->events;
        c->looked_ms = l->began_ms;
    }
    return rc < 0 ? rc : 0;
}

/* ---- the answer ---- */

/* Read the ledger's number from a version. Return false if the version is malformed, from
 * another epoch, or too old for the ledger. The page then gets all apps. */
static bool read_version(const struct mst_changes *c, const char *text, uint64_t *out)
{
    char epoch[32];
    int n = snprintf(epoch, sizeof(epoch), "%016" PRIx64 "-", c->epoch);
    if (strncmp(text, epoch, (size_t)n) != 0) {
        return false;
    }
    text += n;
    return strlen(text) < 20 && mu_parse_u64(text, out, NULL) == 0 &&
           mst_ledger_covers(&c->ledger, *out);
}

static void answer(struct look *l)
{
    const struct mst_changes *c = l->c;
    char text[64];
    struct mst_object o;
    uint64_t since = 0;
    bool is_known = read_version(c, l->since, &since);
    mst_object_begin(&o);
    (void)snprintf(text, sizeof(text), "%016" PRIx64 "-%" PRIu64, c->epoch,
                   c->ledger.number);
    mu_jw_kv_string(&o.w, "version", text);
    mu_jw_kv_bool(&o.w, "complete", !is_known);
    mu_jw_key(&o.w, "apps");
    mst_ledger_write_changed(&c->ledger, is_known ? since : 0, &o.w);
    if (is_known) {
        mu_jw_key(&o.w, "gone");
        mst_ledger_write_gone(&c->ledger, since, &o.w);
    }
    mst_object_reply(&o, l->survey.m, l->survey.x);
}

static enum mst_progress go_on(struct mst_survey *s)
{
    struct look *l = (struct look *)s;
    struct mst_changes *c = l->c = open_changes(s->m);
    int rc = 0;
    if (c->looking == l) {
        stop_looking(c);
        rc = end_look(l);
    } else if (is_old(c, l->asked_ms)) {
        if (c->looking != NULL) {
            return MST_YIELDS;
        }
        begin_look(l);
        return MST_GOES_ON;
    }
    if (rc < 0) {
        drop(s->m); /* the snapshot may be incomplete */
        mst_refuse_code(s->m, s->x, rc);
    } else {
        answer(l);
    }
    return MST_ANSWERED;
}

/* If the client has gone, another request takes the snapshot. */
static void release(struct mst_survey *s)
{
    struct mst_changes *c = s->m->changes;
    if (c != NULL && c->looking == (struct look *)s) {
        stop_looking(c);
    }
}

void mst_on_changed_apps(struct mst *m,
                         struct mu_http_exchange *x,
                         mu_http_handler_cb handler)
{
    struct look *l = mst_survey_create(m, x, handler, sizeof(*l));
    if (!mst_get_text(m, x, "since", l->since)) {
        mst_survey_destroy(&l->survey);
        return;
    }
    l->asked_ms = m->host->now_ms(m->host);
    l->survey.answer = go_on;
    l->survey.release = release;
    mst_survey_run(&l->survey);
}

void mst_changes_stop(struct mst *m)
{
    drop(m);
}
