/* See driver.h. */
#include "driver.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <unistd.h>

#include <uv.h>

#include "kit/first_clause.h"
#include "kit/program_run.h"

enum {
    TICK_MS = 1000,
    RESEAL_MS = 10 * 1000,
    ORDER_MAX = 2 * 1024 * 1024,
};

struct al_book *al_book_now(struct alerts *a)
{
    a->book.now_ms = a->host->now_ms(a->host);
    a->book.wall_ms = a->host->wall_ms(a->host);
    return &a->book;
}

/* ---- secrets ---- */

char *al_seal(struct alerts *a, const char *name, const char *value, struct mu_error *err)
{
    MU_AUTO_BUF(sealed, ORDER_MAX);
    mu_auto_free char *as = mu_xasprintf("receiver %s", name);
    return a->sealing->seal(a->sealer, as, value, &sealed, err) < 0
               ? NULL
               : mu_buf_take(&sealed);
}

static json_t *unseal(struct alerts *a, struct al_receiver *r, struct mu_error *err)
{
    MU_AUTO_BUF(value, ORDER_MAX);
    mu_auto_free char *as = mu_xasprintf("receiver %s", r->name);
    if (a->sealing == NULL) {
        (void)mu_fail(err, MU_E_UNAVAILABLE, "the leader lacks the plugin 'secrets'");
        return NULL;
    }
    int rc = a->sealing->open(a->sealer, as, r->sealed, &value, err);
    char *again = rc > 0 ? al_seal(a, r->name, mu_buf_str(&value), err) : NULL;
    if (again != NULL) {
        free(r->sealed);
        r->sealed = again;
        a->book.version++;
    }
    return rc < 0 ? NULL : json_loads(mu_buf_str(&value), 0, NULL);
}

/* ---- sending ---- */

struct al_sending {
    struct alerts *owner;
    unsigned slot;
    struct mu_http_exchange *x; /* of a test */
    struct program_run *run;
};

static void end_sending(struct al_sending *s, const char *failure)
{
    struct alerts *a = s->owner;
    const struct mu_host *h = a->host;
    struct al_line *line = &a->lines[s->slot];
    const char *name = a->book.receivers[s->slot].name;
    if (s == line->message) {
        line->message = NULL;
        free(line->failure);
        line->failure = mu_xstrdup(failure);
        line->sent_wall_ms = failure == NULL ? h->wall_ms(h) : line->sent_wall_ms;
        h->counter_add(h, failure == NULL ? "alerts/sent" : "alerts/send_failures", 1);
        if (failure != NULL) {
            h->log(h, MU_WARN, "an alert was not sent", "receiver=%s reason=%s", name,
                   failure);
        }
        al_sent(al_book_now(a), s->slot, failure == NULL);
    } else if (s == line->test && failure == NULL) {
        plug_reply(h, s->x, 200, json_pack("{s:s}", "tested", name));
    } else if (s == line->test) {
        plug_refuse(h, s->x, 424, "The test has not reached '%s': %s.", name, failure);
    } else if (s->x != NULL) {
        plug_refuse(h, s->x, 409, "The receiver or the leader has changed. Try again.");
    }
    line->test = s == line->test ? NULL : line->test;
    free(s);
}

static void on_program_end(void *arg, const struct program_result *result)
{
    struct alerts *a = ((struct al_sending *)arg)->owner;
    /* The answer counts even if the server hangs while the program says goodbye. */
    json_auto_t *answer = json_loadb(result->answer.data, result->answer.len, 0, NULL);
    end_sending(arg, answer != NULL
                         ? json_string_value(json_object_get(answer, "failure"))
                     : result->status == -ETIMEDOUT ? "no answer within --alerts_timeout"
                                                    : result->err.text);
    al_settle(a);
    plug_jobs_end(&a->jobs);
}

/* A process sends the message, because libcurl blocks at the end of a mail and when it
 * gives up a name lookup. The secrets go to its standard input. This takes `news`. */
static void
begin_sending(struct alerts *a, unsigned slot, json_t *news, struct mu_http_exchange *x)
{
    struct al_receiver *r = &a->book.receivers[slot];
    struct al_sending *s = mu_xmemdup(&(struct al_sending){a, slot, x, NULL}, sizeof(*s));
    *(x != NULL ? &a->lines[slot].test : &a->lines[slot].message) = s;
    struct mu_error err = {0};
    json_auto_t *order =
        json_pack("{s:o?,s:I,s:{s:o,s:o,s:I}}", "receiver", unseal(a, r, &err), "now",
                  (json_int_t)a->book.wall_ms, "message", "cluster",
                  plug_string(a->cluster != NULL ? a->cluster : "Muster"), "alerts", news,
                  "dropped", (json_int_t)(x == NULL ? r->dropped_sent : 0));
    if (!json_is_object(json_object_get(order, "receiver"))) {
        end_sending(s, err.text);
        return;
    }
    char own[PATH_MAX];
    size_t len = sizeof(own);
    const char *slash = uv_exepath(own, &len) == 0 ? strrchr(own, '/') : NULL;
    mu_auto_free char *program =
        mu_xasprintf("%.*smuster-alert", slash != NULL ? (int)(slash - own) + 1 : 0, own);
    mu_auto_free char *text = json_dumps(order, JSON_COMPACT);
    struct mu_buf input = {.max = ORDER_MAX};
    (void)mu_buf_puts(&input, text); /* the limits of the book let it fit */
    const struct program_order run = {.program = program,
                                      .verb = r->kind,
                                      .input = &input,
                                      .answer_max = ORDER_MAX,
                                      .limit_ms = a->timeout_ms,
                                      .env = environ};
    plug_jobs_begin(&a->jobs);
    s->run = program_run_begin(a->host, &run, on_program_end, s);
}

void al_test(struct alerts *a, unsigned slot, struct mu_http_exchange *x)
{
    json_t *news =
        json_pack("[{s:s,s:s,s:s,s:s,s:o}]", "state", "test", "key", "test", "text",
                  "this receiver gets the alerts of the cluster", "command",
                  "muster alert list", "since", al_time_json(al_book_now(a)->wall_ms));
    begin_sending(a, slot, news, x);
}

void al_hang_up(struct alerts *a, unsigned slot)
{
    struct al_line *line = &a->lines[slot];
    if (line->message != NULL) {
        program_run_kill(line->message->run);
        al_sent(&a->book, slot, false);
    }
    if (line->test != NULL) {
        program_run_kill(line->test->run);
    }
    free(line->failure);
    *line = (struct al_line){0};
}

/* ---- the store ---- */

static void on_committed(void *arg, int status, const char *text)
{
    struct alerts *a = arg;
    a->store_failure.code = 0;
    if (status < 0) {
        (void)mu_fail(&a->store_failure, status, "%s",
                      text != NULL ? text : mu_strerror(status));
    } else {
        a->book.stored = a->committing;
    }
    a->committing = 0;
    while (a->answers.count > 0 &&
           (status < 0 || a->answers.v[0].version <= a->book.stored)) {
        const struct al_answer w = a->answers.v[0];
        MU_VEC_REMOVE(&a->answers, 0);
        if (status < 0) {
            json_decref(w.body);
            plug_refuse(a->host, w.x, 504, "The change may not be stored: %s. Repeat it.",
                        a->store_failure.text);
        } else {
            plug_reply(a->host, w.x, 200, w.body);
        }
    }
}

static void on_stored(void *arg, int status, const char *text)
{
    on_committed(arg, status, text);
    if (status == 0) { /* otherwise the next tick tries again */
        al_settle(arg);
    }
}

static void commit(struct alerts *a)
{
    mu_auto_free char *settings = NULL, *state = NULL;
    al_book_encode(&a->book, &settings, &state);
    const struct mu_registry_op ops[] = {{AL_STATE_KEY, state, strlen(state)},
                                         {AL_SETTINGS_KEY, settings, strlen(settings)}};
    struct mu_error err = {0};
    a->committing = a->book.version;
    int rc = a->calls->commit(a->store, ops, MU_COUNT_OF(ops), on_stored, a, &err);
    if (rc < 0) {
        on_committed(a, rc, err.text);
    }
}

/* ---- surveys ---- */

static void on_version(void *arg, const void *row)
{
    const struct mu_app_row *r = row;
    const struct mu_release_failure *f = r->release_failure;
    if (f == NULL) {
        return;
    }
    const char *id = r->app->id;
    mu_auto_free char *key = mu_xasprintf("release%s", id);
    mu_auto_free char *command = mu_xasprintf("muster app versions %s", id);
    const struct mu_evidence *e = r->evidence;
    char counts[256] = "";
    if (e != NULL && e->verdict == MU_VERDICT_WORSE) {
        (void)snprintf(counts, sizeof(counts),
                       " (new: %" PRIu64 " of %" PRIu64 " requests failed, %" PRIu64
                       " slow; old: %" PRIu64 " of %" PRIu64 ", %" PRIu64 " slow)",
                       e->new_bad, e->new_requests, e->new_slow, e->old_bad,
                       e->old_requests, e->old_slow);
    }
    mu_auto_free char *text =
        mu_xasprintf("release %u of %s%s%s has failed: %.*s%s.%s", r->number, id,
                     r->author != NULL ? " by " : "", r->author != NULL ? r->author : "",
                     plug_first_clause(f->reason), f->reason, counts,
                     f->rollback_id != NULL ? " It is rolled back." : "");
    al_event_once(arg, &(struct mu_finding){key, text, command, id, NULL, f->wall_ms});
}

/* The versions show a failure even if the next release has followed at once. */
static void on_app(void *arg, const void *row)
{
    struct alerts *a = arg;
    const struct mu_app_row *r = row;
    int64_t floor_ms = al_floor(&a->book);
    if ((r->number > 1 && r->app->version_ms > floor_ms) ||
        (r->release_failure != NULL && r->release_failure->wall_ms > floor_ms)) {
        uint32_t view = r->app->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS;
        (void)a->core->query(a->core, view, r->app->id, on_version, &a->book);
    }
}

static void on_finding(void *arg, const struct mu_finding *finding)
{
    struct alerts *a = arg;
    if (al_has_listeners(&a->book)) {
        al_found(al_book_now(a), finding);
    }
}

static void on_surveyed(void *arg, int status)
{
    struct alerts *a = arg;
    a->is_surveying = false;
    al_surveyed(al_book_now(a), status >= 0);
    /* A new leader's first survey may come before its apps are loaded. */
    if (status < 0 || al_awaits_outage(&a->book)) {
        a->survey_ms = 0;
    }
    al_settle(a);
}

static void on_tick(void *arg)
{
    struct alerts *a = arg;
    struct al_book *b = al_book_now(a);
    a->timer = NULL;
    if (b->now_ms >= a->reseal_ms) { /* this notices a new key of the secrets */
        a->reseal_ms = b->now_ms + RESEAL_MS;
        for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
            if (b->receivers[slot].name != NULL) {
                json_decref(unseal(a, &b->receivers[slot], &(struct mu_error){0}));
            }
        }
    }
    if (b->now_ms >= a->survey_ms && al_has_listeners(b)) {
        a->survey_ms = b->now_ms + a->interval_ms;
        if (a->core->query(a->core, MU_Q_APPS, NULL, on_app, a) >= 0 &&
            a->core->query(a->core, MU_Q_PODS, NULL, on_app, a) >= 0) {
            al_raise_floor(b, b->wall_ms - AL_SKEW_MS);
        }
        if (!a->is_surveying && a->findings != NULL) {
            a->is_surveying =
                a->findings->survey(a->finder, on_finding, on_surveyed, a) >= 0;
        }
    }
    al_settle(a);
}

/* ---- the leadership ---- */

void al_settle(struct alerts *a)
{
    if (!a->is_loaded) {
        return;
    }
    struct al_book *b = al_book_now(a);
    /* The store refuses as soon as another master may lead. */
    bool leads = a->calls->get(a->store, AL_STATE_KEY, &(struct mu_slice){0}, NULL) >= 0;
    bool has_work = b->version > b->stored;
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        has_work = has_work || b->receivers[slot].name != NULL;
        if (leads && al_begin_message(b, slot)) {
            json_t *news = json_array();
            size_t outages = 0; /* they come first */
            for (size_t i = 0; i < b->news.count; i++) {
                const struct al_item *n = b->news.v[i];
                if (al_is_in_message(b, slot, n)) {
                    size_t at = al_is_outage(n) ? outages++ : json_array_size(news);
                    (void)json_array_insert_new(news, at, al_item_json(n));
                }
            }
            begin_sending(a, slot, news, NULL);
        }
    }
    if (has_work && a->timer == NULL) {
        uint64_t delay_ms = a->interval_ms < TICK_MS ? a->interval_ms : TICK_MS;
        a->timer = a->host->timer_start(a->host, delay_ms, on_tick, a);
    }
    if (a->committing == 0 && b->version > b->stored) {
        commit(a);
    }
}

void al_on_loaded(void *arg, bool is_restored)
{
    struct alerts *a = arg;
    struct al_book *b = al_book_now(a);
    struct mu_slice settings = {0}, state = {0};
    if (a->calls->get(a->store, AL_SETTINGS_KEY, &settings, NULL) < 0 ||
        a->calls->get(a->store, AL_STATE_KEY, &state, NULL) < 0) {
        return; /* `lost` follows */
    }
    a->is_loaded = al_book_decode(b, settings.data, state.data);
    if (!a->is_loaded) {
        a->calls->report_damage(a->store, "a record is damaged, or of a newer version");
    } else if (is_restored && al_has_listeners(b)) {
        al_raise_floor(b, b->wall_ms); /* the backup's failed releases are no news */
        b->version++;
    }
    al_settle(a);
}

void al_on_lost(void *arg)
{
    struct alerts *a = arg;
    a->is_loaded = false;
    a->host->timer_cancel(a->host, mu_steal(&a->timer));
    on_committed(a, MU_E_NOT_LEADER, "the leader has changed");
    a->store_failure.code = 0;
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        al_hang_up(a, slot);
    }
    al_book_release(&a->book);
}
