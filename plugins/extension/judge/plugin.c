/* The extension `judge`: keeps a trial for each app whose instances are replaced, and
 * gives the verdicts of rule.h and guard.h to the scheduler. See README.md. */
#include <stdio.h>

#include <muster/kind/extension.h>
#include <muster/notices.h>
#include <muster/request_counts.h>

#include "apps/app_ports.h"
#include "apps/compose/wording.h"
#include "apps/task_key.h"
#include "base/map.h"
#include "guard.h"
#include "interfaces/attempt_counts.h"
#include "interfaces/judge.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "rule.h"
#include "services/traffic/evidence.h"
#include "services/traffic/protocol.h"

enum {
    TICK_MS = 250,
    /* While an outage is suspected, each command prolongs the watch by this much. */
    SUSPICION_MS = 7000,
    /* A roll may be over before its first request, so its trial goes on for this long. */
    AFTERMATH_MS = 40000,
    /* The hosts get this long to find a new leader, before a watch ends without them. */
    RESUME_MS = 20000,
    /* The commands of users wait in the same queue. */
    COMMANDS_MAX = 64
};

struct instance {
    bool is_new;
    bool is_unproven; /* it is old, and from an unfinished release */
    uint64_t first_ms, faults;
    char agent_id[MU_ID_MAX]; /* of a new one */
};

struct trial {
    struct judge *judge;
    const struct mu_app *app;
    char *deployment, *author;
    uint32_t number;
    struct mu_map instances; /* task id -> struct instance */
    struct jdg_score score;
    struct mu_evidence evidence;
    struct jdg_guard guard;
    enum jdg_outage outage; /* the guard's last finding */
    uint64_t resume_ms;     /* after a failover: the watch should last until then */
    uint64_t end_ms;        /* of the aftermath; 0: the deployment runs */
    bool may_fail, expects_requests, has_news, has_heard, has_warned;
    /* About the command that is under way. */
    bool is_sending, is_failing, is_last, is_dropped;
};

struct judge {
    const struct mu_host *host;
    const struct mu_core *core;
    const struct mu_request_count_calls *counts;
    void *counter;
    struct mu_watch *watch;
    struct mu_timer *timer;
    struct plug_jobs commands;
    int64_t lead_ms; /* wall: older deployments are inherited; 0: it does not lead yet */
    struct mu_map trials; /* app id -> struct trial */
    struct jdg_recent recent;
};

static void clear_map(struct mu_map *map)
{
    mu_map_foreach (e, map) {
        free(e->value);
    }
    mu_map_release(map);
}

/* A trial whose command is under way is dropped again with the answer. */
static void drop_trial(struct trial *t)
{
    if (!t->is_dropped) {
        t->is_dropped = true;
        (void)mu_map_remove(&t->judge->trials, t->app->id);
    }
    if (!t->is_sending) {
        clear_map(&t->instances);
        jdg_guard_release(&t->guard);
        mu_app_unref(t->app);
        free(t->deployment);
        free(t->author);
        free(t);
    }
}

/* The fronts fail until the rollback or the next release has replaced the instances. */
static void abandon_trial(struct trial *t)
{
    struct judge *j = t->judge;
    mu_map_foreach (e, &t->guard.fronts) {
        jdg_recent_excuse(&j->recent, e->key, j->host->now_ms(j->host));
    }
    drop_trial(t);
}

/* ---- silent hosts ---- */

/* An agent that has closed its link probably restarts, and its instances serve on. */
static void on_instance_host(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    bool is_awaited = a->registered_ms == 0 && !a->connected;
    *(bool *)arg = a->silence == MU_SILENCE_NO_ANSWER || a->seems_dead || is_awaited;
}

static bool may_be_dead(const struct judge *j, const char *agent_id)
{
    bool may = false;
    (void)j->core->query(j->core, MU_Q_AGENTS, agent_id, on_instance_host, &may);
    return may;
}

/* Requests fail for some seconds before the leader notices a silence. The score cannot
 * tell whose they were, so its test begins again. */
static void excuse_dead_hosts(struct trial *t, uint64_t now_ms)
{
    bool has_excuse = false;
    mu_map_foreach (e, &t->instances) {
        const struct instance *i = e->value;
        has_excuse = has_excuse || (i->faults > 0 && may_be_dead(t->judge, i->agent_id));
    }
    if (!has_excuse) {
        return;
    }
    mu_map_foreach (e, &t->instances) {
        ((struct instance *)e->value)->faults = 0;
    }
    const struct jdg_score before = t->score;
    jdg_score_init(&t->score, t->app, NULL);
    jdg_score_add_old(&t->score, &before.all.old, now_ms);
    t->score.is_pooled = before.is_pooled;
    t->score.fault_ms = before.fault_ms;
    t->score.doubt_ms = before.doubt_ms;
    t->has_news = true;
}

/* ---- verdicts ---- */

static void warn_of(const struct trial *t)
{
    const struct mu_host *host = t->judge->host;
    mu_auto_free char *what = plug_evidence_text(t->app, &t->evidence);
    /* A project counts its releases, so the version of its service would mislead. */
    bool is_service = plug_is_project_service(t->app);
    mu_auto_free char *text =
        is_service ? plug_format("The release of %s is not rolled back. %s",
                                 plug_app_title(t->app).s, what)
                   : plug_format("Release %u of %s is not rolled back. %s", t->number,
                                 t->app->id, what);
    const struct plug_phrase command =
        plug_app_command(t->app, is_service ? "why" : "versions", t->app->id + 1);
    host->log(host, MU_WARN, "release answers requests worse",
              "app=%s deployment=%s reason=%s", t->app->id, t->deployment, what);
    const struct mu_notice notice = {.struct_size = sizeof(notice),
                                     .kind = "release",
                                     .text = text,
                                     .app_id = t->app->id,
                                     .principal = t->author,
                                     .command = command.s,
                                     .is_urgent = true};
    mu_notice_tell(host, &notice);
}

static void on_judged(void *arg, const struct mu_command_result *result)
{
    struct trial *t = arg;
    plug_jobs_end(&t->judge->commands);
    t->is_sending = false;
    if (result->status == MU_E_UNSUPPORTED) {
        t->may_fail = false;
        jdg_guard_release(&t->guard);
    }
    if (result->status == 0 && t->evidence.verdict == MU_VERDICT_WORSE &&
        !t->is_failing && !t->has_warned) {
        t->has_warned = true;
        warn_of(t);
    }
    if (t->is_dropped) {
        drop_trial(t);
    } else if (result->status == MU_E_NOT_FOUND || (result->status == 0 && t->is_last)) {
        abandon_trial(t);
    } else if (result->status < 0) {
        /* While another app has paused the deployment, the verdict waits for its turn. */
        t->has_news = true;
    }
}

static const char *worst_task(const struct trial *t)
{
    const char *id = "";
    uint64_t most = 0;
    mu_map_foreach (e, &t->instances) {
        const struct instance *i = e->value;
        if (i->faults > most) {
            most = i->faults;
            id = e->key;
        }
    }
    return id;
}

static void send_verdict(struct trial *t, const struct jdg_finding *f, uint64_t hold_ms)
{
    struct judge *j = t->judge;
    bool is_outage = f->outage == JDG_OUTAGE_PROVED;
    const struct mu_evidence *e = is_outage ? &f->evidence : &t->evidence;
    bool speaks = t->expects_requests || e->new_requests + e->old_requests > 0;
    t->is_failing = is_outage || (e->verdict == MU_VERDICT_WORSE && t->may_fail);
    mu_auto_free char *reason = t->is_failing ? plug_evidence_text(t->app, e) : NULL;
    const char *ids[] = {t->deployment, t->app->id, is_outage ? f->reason : reason, NULL};
    if (t->is_failing) {
        ids[3] = f->task_id != NULL ? f->task_id : worst_task(t);
    }
    const struct mu_command_request command = {.struct_size = sizeof(command),
                                               .type = MU_CMD_RELEASE_JUDGE,
                                               .ids = ids,
                                               .id_count = t->is_failing ? 4 : 2,
                                               .hold_ms = hold_ms,
                                               .evidence = speaks ? e : NULL};
    t->is_sending = j->core->submit(j->core, &command, on_judged, t, NULL) == 0;
    t->has_news = !t->is_sending;
    if (t->is_sending) {
        plug_jobs_begin(&j->commands);
        /* The other trials come first in the next round. */
        (void)mu_map_remove(&j->trials, t->app->id);
        (void)mu_map_put(&j->trials, t->app->id, t);
    }
}

/* Until when the watch should last. */
static uint64_t wanted_watch_ms(const struct trial *t, uint64_t now_ms)
{
    if (t->end_ms != 0 || t->is_last || t->app->release.watch_ms == 0) {
        return 0;
    }
    if (t->outage == JDG_OUTAGE_SUSPECTED) {
        return now_ms + SUSPICION_MS;
    }
    if (t->evidence.verdict == MU_VERDICT_WORSE) {
        return 0;
    }
    bool is_open = t->evidence.verdict == MU_VERDICT_TOO_LITTLE;
    return is_open && t->score.doubt_ms > t->resume_ms ? t->score.doubt_ms : t->resume_ms;
}

static void settle_trial(struct trial *t, uint64_t now_ms)
{
    const struct jdg_finding finding = jdg_guard_judge(&t->guard, now_ms);
    t->has_news = t->has_news || finding.outage != t->outage;
    t->outage = finding.outage;
    if (t->evidence.verdict != MU_VERDICT_WORSE) {
        excuse_dead_hosts(t, now_ms);
        t->evidence = jdg_score_judge(&t->score);
        /* The warning says that the release is not rolled back, so it has to wait. */
        if (t->outage != JDG_NO_OUTAGE && t->evidence.verdict == MU_VERDICT_WORSE) {
            t->evidence.verdict = MU_VERDICT_TOO_LITTLE;
        }
    }
    bool is_over = t->end_ms != 0 && now_ms >= t->end_ms;
    /* An outage can still follow a warning. */
    t->is_last = is_over || t->outage == JDG_OUTAGE_PROVED ||
                 (t->evidence.verdict == MU_VERDICT_WORSE && !t->guard.is_on);
    uint64_t until_ms = wanted_watch_ms(t, now_ms);
    if (is_over && !t->has_news && !t->has_heard) {
        drop_trial(t);
    } else if (t->has_news || t->is_last || until_ms > now_ms) {
        send_verdict(t, &finding, until_ms > now_ms ? until_ms - now_ms : 0);
    }
    free(finding.reason);
}

static void on_judge_tick(void *arg)
{
    struct judge *j = arg;
    uint64_t now_ms = j->host->now_ms(j->host);
    mu_map_foreach_safe (e, &j->trials) {
        struct trial *t = e->value;
        if (!t->is_sending && j->commands.count < COMMANDS_MAX) {
            settle_trial(t, now_ms);
        }
    }
    j->timer = j->trials.count > 0
                   ? j->host->timer_start(j->host, TICK_MS, on_judge_tick, j)
                   : NULL;
}

/* ---- counts ---- */

static void on_task_version(void *arg, const void *row)
{
    *(int64_t *)arg = ((const struct mu_app_task_row *)row)->version_ms;
}

/* NULL: the task has ended before its first count. */
static struct instance *instance_of(struct trial *t, const char *task_id, uint64_t now_ms)
{
    const struct mu_core *core = t->judge->core;
    struct instance *i = mu_map_get(&t->instances, task_id);
    struct plug_task_key key;
    int64_t version_ms = 0;
    if (i == NULL &&
        core->query(core, t->app->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
                    plug_task_key(task_id, &key), on_task_version, &version_ms) > 0) {
        i = PLUG_NEW(struct instance);
        *i = (struct instance){.is_new = version_ms >= t->app->last_config_ms,
                               .first_ms = now_ms};
        i->is_unproven = !i->is_new && plug_is_compose_service(t->app) &&
                         jdg_project_is_unproven(core, t->app->id, task_id);
        (void)mu_map_put(&t->instances, task_id, i);
    }
    return i;
}

static uint64_t errors_of(const struct judge *j, const struct mu_request_count *count)
{
    bool can_tell = j->counts != NULL && j->counts->not_503 != NULL;
    return can_tell ? j->counts->not_503(count) : 0;
}

/* Returns true if the release of another service may have caused the count's failures. */
static bool tell_guards(struct judge *j,
                        const struct mu_request_count *count,
                        const struct jdg_counts *c,
                        uint64_t now_ms)
{
    bool is_explained = false;
    mu_map_foreach (e, &j->trials) {
        struct trial *t = e->value;
        is_explained |=
            jdg_guard_add_other(&t->guard, count->app_id, c, errors_of(j, count), now_ms);
    }
    return is_explained && count->bad > 0;
}

/* The faults of a version that is rolled back or replaced must not excuse the next one.
 * t and i may be NULL. */
static bool is_baseline(const struct judge *j,
                        const struct trial *t,
                        const struct instance *i,
                        const struct mu_request_count *count)
{
    if (i != NULL) {
        return i->is_new ? t->end_ms != 0 : !i->is_unproven;
    }
    return count->bad == 0 ||
           !jdg_project_is_unproven(j->core, count->app_id, count->task_id);
}

static void on_request_count(void *arg, const struct mu_request_count *count)
{
    struct judge *j = arg;
    const struct jdg_counts c = {count->requests, {count->bad, count->slow}};
    uint64_t now_ms = j->host->now_ms(j->host);
    /* The faults of a dead host neither blame nor excuse a release. */
    if (count->task_id == NULL ||
        (count->bad + count->slow > 0 && may_be_dead(j, count->agent_id))) {
        return;
    }
    struct trial *t = mu_map_get(&j->trials, count->app_id);
    struct instance *i = t != NULL ? instance_of(t, count->task_id, now_ms) : NULL;
    bool is_explained = tell_guards(j, count, &c, now_ms);
    if (!is_explained && is_baseline(j, t, i, count)) {
        jdg_recent_add(&j->recent, count->app_id, &c, now_ms);
    } else {
        jdg_recent_keep(&j->recent, count->app_id, now_ms);
    }
    if (i == NULL || i->is_unproven) {
        return;
    }
    /* In the aftermath, each command is a commit. */
    t->has_news = t->has_news || t->end_ms == 0;
    if (!i->is_new) {
        jdg_score_add_old(&t->score, &c, now_ms);
        if (!is_explained) {
            jdg_guard_add_old(&t->guard, &c, now_ms);
        }
        return;
    }
    if (t->resume_ms > now_ms && !t->has_heard) {
        t->resume_ms = now_ms + t->score.watch_ms;
    }
    t->has_heard = true;
    (void)snprintf(i->agent_id, sizeof(i->agent_id), "%s", count->agent_id);
    i->faults += count->bad + (t->score.judges_speed ? count->slow : 0);
    jdg_score_add_new(&t->score, &c, i->first_ms, now_ms);
    jdg_guard_add_new(&t->guard, count->requests, errors_of(j, count), now_ms);
}

/* ---- deployments ---- */

static bool has_http_port(const struct mu_app *app)
{
    bool has = false;
    for (size_t i = 0; !has && i < plug_port_count(app); i++) {
        has = plug_port_protocol(app, i) != PLUG_TCP || plug_exposure_of(app, i).has_host;
    }
    return has;
}

struct summons {
    struct judge *judge;
    const struct mu_deployment_row *deployment;
};

/* `stored` is what an earlier leader has stored about this release, or NULL. */
static void take_baseline(struct trial *t,
                          const struct mu_deployment_row *d,
                          const struct mu_evidence *stored,
                          uint64_t now_ms)
{
    struct judge *j = t->judge;
    struct jdg_baseline baseline = jdg_recent_get(&j->recent, t->app->id, now_ms);
    jdg_score_init(&t->score, t->app, stored);
    if (j->counts == NULL || !plug_fails_by_outage(t->app)) {
        jdg_counts_add(&t->score.all.old, &baseline.counts);
        return;
    }
    const struct jdg_predecessor before = jdg_project_find_predecessor(j->core, t->app);
    /* A new leader, or a release that was without traffic for long, leaves no counts. */
    if (stored == NULL && baseline.counts.requests < JDG_MIN_REQUESTS) {
        stored = &before.evidence;
    }
    if (stored != NULL) {
        const struct jdg_baseline later = baseline;
        baseline = jdg_baseline_restore(stored);
        jdg_baseline_append(&baseline, &later);
    }
    t->score.all.old = baseline.counts;
    const struct jdg_release release = {.core = j->core,
                                        .app = t->app,
                                        .deployment_id = t->deployment,
                                        .deployment_ms = d->version_ms,
                                        .min_requests = t->score.min_requests,
                                        .replaces_unfinished = before.is_unfinished};
    jdg_guard_init(&t->guard, &release, &baseline, &j->recent, now_ms);
}

static void open_trial(void *arg, const void *data)
{
    const struct mu_deployment_row *d = ((struct summons *)arg)->deployment;
    struct judge *j = ((struct summons *)arg)->judge;
    const struct mu_app_row *row = data;
    const struct mu_app *app = row->app;
    uint64_t now_ms = j->host->now_ms(j->host);
    bool is_compared =
        plug_has_traffic_rule(app) || (j->counts != NULL && has_http_port(app));
    /* A person who resumes a paused release has overruled its verdict. */
    if (app->traffic_action == MU_TRAFFIC_OFF ||
        (row->evidence != NULL && row->evidence->verdict == MU_VERDICT_WORSE) ||
        (!is_compared && !plug_fails_by_outage(app))) {
        return;
    }
    struct trial *t = PLUG_NEW(struct trial);
    *t = (struct trial){.judge = j,
                        .app = mu_app_ref(app),
                        .deployment = mu_xstrdup(d->id),
                        .author = mu_xstrdup(d->author),
                        .number = row->number,
                        .has_news = is_compared};
    t->may_fail =
        app->traffic_action == MU_TRAFFIC_FAIL ||
        (app->traffic_action == MU_TRAFFIC_DEFAULT && app->release.canaries > 0);
    t->expects_requests = plug_has_traffic_rule(app) ||
                          (is_compared && app->release.is_set && app->exposed_count > 0);
    take_baseline(t, d, row->evidence, now_ms);
    bool is_inherited = j->lead_ms == 0 || d->version_ms < j->lead_ms;
    if (is_inherited && (t->may_fail || jdg_baseline_is_good(&t->guard.own.baseline))) {
        t->resume_ms = now_ms + RESUME_MS;
    }
    (void)mu_map_put(&j->trials, app->id, t);
    if (!is_compared && t->guard.fronts.count == 0) {
        drop_trial(t);
    }
}

static void open_trials(void *arg, const void *row)
{
    struct judge *j = arg;
    const struct mu_deployment_row *d = row;
    struct summons s = {j, d};
    const struct mu_deployment_step *step =
        d->current_step > 0 ? &d->steps[d->current_step - 1] : NULL;
    for (size_t i = 0; step != NULL && i < step->count; i++) {
        const char *id = step->actions[i].app_id;
        struct trial *t = mu_map_get(&j->trials, id);
        if (step->actions[i].kind != MU_ACTION_RESTART ||
            (t != NULL && strcmp(t->deployment, d->id) == 0)) {
            continue;
        }
        if (t != NULL) {
            abandon_trial(t);
        }
        if (d->undoes == NULL &&
            j->core->query(j->core, MU_Q_APPS, id, open_trial, &s) <= 0) {
            (void)j->core->query(j->core, MU_Q_PODS, id, open_trial, &s);
        }
    }
}

static void
close_trials(struct judge *j, const struct mu_deployment_row *d, bool has_succeeded)
{
    for (size_t i = 0; i < d->affected_count; i++) {
        struct trial *t = mu_map_get(&j->trials, d->affected[i]);
        if (t == NULL || strcmp(t->deployment, d->id) != 0) {
            continue;
        }
        if (!has_succeeded) {
            abandon_trial(t);
            continue;
        }
        /* The release may have fixed the service. Its own requests will tell. */
        if (t->guard.is_on && !jdg_baseline_is_good(&t->guard.own.baseline)) {
            jdg_recent_forget(&j->recent, t->app->id);
        }
        jdg_guard_release(&t->guard);
        bool is_cleared =
            !t->score.is_pooled && t->evidence.verdict == MU_VERDICT_NO_WORSE;
        t->end_ms = j->host->now_ms(j->host) + (is_cleared ? 0 : AFTERMATH_MS);
        t->score.is_pooled = !is_cleared;
        t->may_fail = false;
        t->has_news = true;
    }
}

static void forget_trials(struct judge *j)
{
    mu_map_foreach_safe (e, &j->trials) {
        drop_trial(e->value);
    }
    jdg_recent_release(&j->recent);
    j->lead_ms = 0;
}

static void on_judge_event(void *arg, const struct mu_event *ev)
{
    struct judge *j = arg;
    if (ev->type == MU_EV_SCHEDULER_REGISTERED && j->lead_ms == 0) {
        /* A paused deployment has no event when a new leader takes it over. */
        (void)j->core->query(j->core, MU_Q_DEPLOYMENTS, NULL, open_trials, j);
        j->lead_ms = ev->wall_ms;
    } else if (ev->type == MU_EV_DEPLOYMENT_INFO) {
        open_trials(j, ev->deployment);
    } else if (ev->type == MU_EV_DEPLOYMENT_SUCCESS ||
               ev->type == MU_EV_DEPLOYMENT_FAILED) {
        close_trials(j, ev->deployment, ev->type == MU_EV_DEPLOYMENT_SUCCESS);
    } else if (ev->type == MU_EV_LEADERSHIP_LOST) {
        forget_trials(j);
    } else {
        return;
    }
    j->host->timer_cancel(j->host, j->timer);
    j->timer =
        j->trials.count > 0 ? j->host->timer_start(j->host, 0, on_judge_tick, j) : NULL;
}

/* ---- the plugin ---- */

static int judge_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    (void)values;
    (void)err;
    struct judge *j = PLUG_NEW(struct judge);
    j->host = j->commands.host = host;
    *out_instance = j;
    return 0;
}

static void judge_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct judge *j = instance;
    (void)roles;
    j->core = core;
}

static int judge_start(void *instance, struct mu_error *err)
{
    (void)err;
    struct judge *j = instance;
    j->watch = j->core->watch(j->core, on_judge_event, j);
    j->counts =
        j->host->find_interface(j->host, PLUG_ATTEMPT_COUNTS_INTERFACE, &j->counter);
    if (j->counts != NULL) {
        j->counts->listen(j->counter, on_request_count, j);
    }
    return 0;
}

static void judge_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct judge *j = instance;
    if (j->watch != NULL) {
        j->core->unwatch(j->watch);
    }
    if (j->counts != NULL) {
        j->counts->listen(j->counter, NULL, j);
    }
    j->host->timer_cancel(j->host, j->timer);
    forget_trials(j);
    mu_map_release(&j->trials);
    plug_jobs_wait(&j->commands, stopped_cb, arg);
}

static const struct mu_api_ops judge_ops = {sizeof(judge_ops), judge_attach};
static const uint32_t judge_presence = sizeof(judge_presence);
static const struct mu_interface judge_offers[] = {
    {PLUG_JUDGE_INTERFACE, &judge_presence}, {0}};
static const struct mu_need judge_needs[] = {{MU_APP_SCHEDULER_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_judge) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "judge",
    .version = MU_PLUGIN_VERSION,
    .summary = "evaluates releases by how their instances handle requests",
    .ops = &judge_ops,
    .create = judge_create,
    .start = judge_start,
    .stop = judge_stop,
    .destroy = free,
    .interfaces = judge_offers,
    .roles = MU_ROLE_MASTER,
    .needs = judge_needs,
};
