/* See move.h. */
#include "cli/move/move.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/connect.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/move/census.h"
#include "cli/move/choice.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

enum {
    /* The default of --settle. Load balancers need seconds to learn of an instance. */
    SETTLE_MS = 10000,
    /* The status names this many apps, so that it fits on a screen. */
    WAITING_MAX = 10,
    STATUS_MAX = 16 * 1024
};

struct cluster {
    struct cli_client *client;
    const char *place;   /* "here" or "there" */
    json_t *deployments; /* as read by the current poll */
};

struct app {
    const char *id;
    bool is_pod, is_done, has_failed;
    /* The results of the previous poll. `config` is NULL before the first poll. */
    json_t *config;
    int64_t source_instances, target_instances;
    bool has_shrunk;  /* the previous poll has scaled the source down */
    json_t *up_since; /* see cli_census_settled() */
};

/* An app in one cluster, as read by the current poll. */
struct view {
    json_t *answer;
    struct cli_census census;
    enum cli_lock lock;
};

struct move {
    struct cli_session *s;
    const struct cli_choice *choice;
    struct cluster source, target;
    struct app *apps;
    size_t app_count;
    uint64_t settle_ms;
    struct cli_status_line status;
    struct mu_buf waiting; /* the lines of the next status */
    size_t waiting_count;
};

/* ---- requests ---- */

/* Send a request. Returns CLI_DONE if the cluster has answered, or a result for
 * cli_wait(). It prints nothing, because the next poll asks again. */
static int ask(const struct cluster *c,
               const char *method,
               const char *path,
               const json_t *body,
               struct cli_reply *out)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    mu_auto_free char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    int status = cli_client_call(c->client, method, path, text, &answer, &err);
    *out = (struct cli_reply){.status = answer.status};
    if (status == 0) {
        out->json =
            json_loadb(mu_buf_str(&answer.body), answer.body.len, JSON_ALLOW_NUL, NULL);
    }
    mu_buf_release(&answer.body);
    return status == -ECANCELED                 ? CLI_INTERRUPTED
           : status < 0 || answer.status >= 500 ? CLI_LOOK_NO_ANSWER
                                                : CLI_DONE;
}

/* Print what a cluster says about a request that it has refused. */
static void explain(struct move *m, const struct cluster *c, const struct cli_reply *r)
{
    struct cli_client *own = m->s->client;
    m->s->client = c->client;
    (void)cli_reply_explain(m->s, r); /* a failed move has its own exit status */
    m->s->client = own;
}

/* Stop moving this app, and leave it as it is. The other apps continue to move. */
static void give_up(struct move *m, struct app *a, const char *why)
{
    cli_status_line_clear(&m->status);
    cli_error(m->s, "The move of %s cannot continue: %s.", a->id, why);
    a->has_failed = true;
}

static int read_deployments(struct move *m, struct cluster *c)
{
    struct cli_reply r;
    int status = ask(c, "GET", "/v2/deployments", NULL, &r);
    if (status == CLI_DONE && !(cli_reply_is_good(&r) && json_is_array(r.json))) {
        cli_status_line_clear(&m->status);
        explain(m, c, &r);
        status = CLI_FAILED;
    }
    json_decref(c->deployments);
    c->deployments = r.json;
    return status;
}

/* The caller releases *out in any case. */
static int
read_view(struct move *m, const struct cluster *c, struct app *a, struct view *out)
{
    mu_auto_free char *id = cli_encode_app(a->id);
    mu_auto_free char *path = a->is_pod
                                  ? mu_xasprintf("/v2/pods%s::status", id)
                                  : mu_xasprintf("/v2/apps%s?embed=app.readiness", id);
    struct cli_reply r;
    int status = ask(c, "GET", path, NULL, &r);
    out->answer = r.json;
    if (status == CLI_DONE && !cli_census_read(r.json, &out->census)) {
        mu_auto_free char *why = mu_xasprintf("it cannot be read %s", c->place);
        give_up(m, a, why);
        explain(m, c, &r);
    }
    out->lock = cli_census_lock(c->deployments, a->id, m->choice->moving);
    out->census.side.is_locked =
        out->lock == CLI_LOCKED && !cli_skips_guard(&m->s->args, GUARD_DEPLOYMENTS);
    return status;
}

static void release_view(struct view *v)
{
    json_decref(v->answer);
    cli_census_release(&v->census);
}

/* Marathon has no partial update of a pod, so the request has its whole definition. */
static json_t *scaled_pod(const json_t *status, int64_t instances)
{
    json_t *pod = json_deep_copy(json_object_get(status, "spec"));
    cli_collection_set_instances(pod, true, instances);
    (void)json_object_del(pod, "version");
    return pod;
}

static int scale(struct move *m,
                 const struct cluster *c,
                 struct app *a,
                 const struct view *v,
                 int64_t instances)
{
    mu_auto_free char *id = cli_encode_app(a->id);
    /* Send force=true only if the poll has found a deployment. Otherwise the request
     * could cancel a deployment that another client has just started. */
    mu_auto_free char *allowed = cli_guards_query(&m->s->args);
    mu_auto_free char *path =
        mu_xasprintf("/v2/%s%s?%s%s", a->is_pod ? "pods" : "apps", id,
                     v->lock == CLI_UNLOCKED ? "force=false" : CLI_CANCELS, allowed);
    json_t *body = a->is_pod ? scaled_pod(v->answer, instances)
                             : json_pack("{s:I}", "instances", (json_int_t)instances);
    struct cli_reply r;
    int status = ask(c, "PUT", path, body, &r);
    json_decref(body);
    if (status != CLI_DONE || r.status == 409) {
        /* The next poll finds out whether the change was made, or which deployment blocks
         * it. */
    } else if (r.status < 200 || r.status >= 300) {
        mu_auto_free char *why = mu_xasprintf("it cannot be scaled %s", c->place);
        give_up(m, a, why);
        explain(m, c, &r);
    } else if (!m->s->wants_json) {
        cli_status_line_clear(&m->status);
        cli_say(m->s, "%s: scaled from %" PRId64 " to %" PRId64 " %s.", a->id,
                v->census.side.instances, instances, c->place);
    }
    cli_reply_release(&r);
    return status;
}

/* ---- what the move waits for ---- */

/* Say why instances are missing, in the words of Muster's own API. Marathon's API gives
 * no such reason. */
static void add_cause(struct move *m, const struct app *a)
{
    mu_auto_free char *id = cli_encode_app(a->id);
    mu_auto_free char *path = mu_xasprintf("/muster/apps%s?limit=1", id);
    struct cli_reply r;
    if (ask(&m->target, "GET", path, NULL, &r) == CLI_DONE &&
        cli_text(r.json, "why")[0] != '\0') {
        (void)mu_buf_printf(&m->waiting, ": %s", cli_text(r.json, "why"));
    }
    cli_reply_release(&r);
}

static void add_waiting(struct move *m,
                        const struct app *a,
                        enum cli_move_action action,
                        const struct cli_move_side *source,
                        const struct view *target)
{
    const struct cli_move_side *t = &target->census.side;
    int64_t unsettled = (int64_t)json_array_size(target->census.up) - t->up;
    struct mu_buf *b = &m->waiting;
    if (++m->waiting_count > WAITING_MAX) {
        return;
    }
    /* A text that is too long for the buffer is cut. */
    (void)mu_buf_printf(b, "%s: ", a->id);
    if (action == CLI_MOVE_WAIT_UNLOCK) {
        (void)mu_buf_printf(b, "waits for a deployment %s, which --force cancels",
                            source->is_locked ? m->source.place : m->target.place);
    } else if (action == CLI_MOVE_WAIT_END) {
        (void)mu_buf_printf(b, "waits for instances %s to stop",
                            source->active > source->instances ? m->source.place
                                                               : m->target.place);
    } else {
        (void)mu_buf_printf(b, "%" PRId64 " of %" PRId64 " are up %s", t->up + unsettled,
                            t->instances, m->target.place);
        if (unsettled > 0) {
            (void)mu_buf_printf(b, ", %" PRId64 " of them for less than --settle",
                                unsettled);
        } else if (!m->choice->is_back) {
            add_cause(m, a);
        }
    }
    (void)mu_buf_putc(b, '\n');
}

/* ---- one poll ---- */

/* Return the reason why the move must not go on, or NULL. A move only shrinks the source
 * and grows the target. Other changes come from a person, an autoscaler or a move in the
 * other direction, and the move must not fight them. */
static const char *find_interference(struct app *a,
                                     const struct cli_census *source,
                                     const struct cli_census *target)
{
    const char *why = NULL;
    if (json_array_size(source->up) > 0 && json_equal(source->up, target->up)) {
        why = "both addresses show the same instances";
    } else if (a->config == NULL) {
        a->config = json_incref(source->config);
    } else if (!json_equal(a->config, source->config)) {
        why = "its definition was changed in the meantime";
    } else if (source->side.instances > a->source_instances ||
               target->side.instances < a->target_instances) {
        why = "it was scaled in the meantime";
    }
    a->source_instances = source->side.instances;
    a->target_instances = target->side.instances;
    return why;
}

/* Return true if the target has lost the instances that the last step relied on. This
 * happens if two moves in opposite directions scale down at the same moment. The move
 * that scales down later always notices the loss, and scales its source up again. */
static bool must_undo(const struct app *a,
                      const struct cli_move_side *source,
                      const struct cli_move_side *target)
{
    return a->has_shrunk && !source->is_locked &&
           source->instances < a->source_instances &&
           target->instances < a->target_instances &&
           source->instances + target->instances < a->target_instances;
}

static int
make_step(struct move *m, struct app *a, const struct view *source, struct view *target)
{
    if (must_undo(a, &source->census.side, &target->census.side)) {
        /* Restore the source's number of instances. At a later poll, find_interference()
         * sees that the target was scaled down, and the move gives up this app. */
        return scale(m, &m->source, a, source, a->source_instances);
    }
    const char *why = find_interference(a, &source->census, &target->census);
    if (why != NULL) {
        give_up(m, a, why);
        return CLI_DONE;
    }
    target->census.side.up = cli_census_settled(&target->census, &a->up_since,
                                                rt_clock_now_ms(), m->settle_ms);
    struct cli_move_step step = cli_move_step(&source->census.side, &target->census.side);
    a->has_shrunk = step.action == CLI_MOVE_SHRINK_SOURCE;
    switch (step.action) {
    case CLI_MOVE_DONE:
        a->is_done = true;
        break;
    case CLI_MOVE_GROW_TARGET:
        return scale(m, &m->target, a, target, step.instances);
    case CLI_MOVE_SHRINK_SOURCE:
        return scale(m, &m->source, a, source, step.instances);
    case CLI_MOVE_WAIT_UP:
    case CLI_MOVE_WAIT_END:
    case CLI_MOVE_WAIT_UNLOCK:
        add_waiting(m, a, step.action, &source->census.side, target);
        break;
    }
    return CLI_DONE;
}

static int look_at_app(struct move *m, struct app *a)
{
    struct view source = {0}, target = {0};
    /* Read the target last. A step relies on the target's instances, so their state must
     * be fresh. */
    int status = read_view(m, &m->source, a, &source);
    if (status == CLI_DONE && !a->has_failed) {
        status = read_view(m, &m->target, a, &target);
    }
    if (status == CLI_DONE && !a->has_failed) {
        status = make_step(m, a, &source, &target);
    }
    release_view(&source);
    release_view(&target);
    return status;
}

/* Poll all apps. cli_wait() calls this function. */
static int look(void *arg)
{
    struct move *m = arg;
    mu_buf_clear(&m->waiting);
    m->waiting_count = 0;
    int status = read_deployments(m, &m->source);
    status = status == CLI_DONE ? read_deployments(m, &m->target) : status;
    bool is_over = true;
    for (size_t i = 0; i < m->app_count && status == CLI_DONE; i++) {
        struct app *a = &m->apps[i];
        if (!a->is_done && !a->has_failed) {
            status = look_at_app(m, a);
        }
        is_over &= a->is_done || a->has_failed;
    }
    if (status != CLI_DONE || is_over) {
        return status;
    }
    if (m->waiting_count > WAITING_MAX) {
        (void)mu_buf_printf(&m->waiting, "and %zu more", m->waiting_count - WAITING_MAX);
    }
    cli_status_line_show(&m->status, mu_buf_str(&m->waiting));
    return CLI_LOOK_AGAIN;
}

/* ---- the command ---- */

static int report(struct move *m, int status)
{
    struct cli_session *s = m->s;
    json_t *moved = json_array(), *unfinished = json_array();
    for (size_t i = 0; i < m->app_count; i++) {
        (void)json_array_append_new(m->apps[i].is_done ? moved : unfinished,
                                    json_string(m->apps[i].id));
    }
    size_t count = json_array_size(moved);
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O, s:O, s:O}", "moved", moved, "unfinished",
                                    unfinished, "stay", m->choice->staying));
    } else if (m->app_count > 0) {
        cli_say(s, "Moved %s: %zu of %zu.", m->target.place, count, m->app_count);
    }
    json_decref(moved);
    json_decref(unfinished);
    if (status == CLI_UNREACHABLE) {
        cli_error(s, "One of the two clusters has not responded for a minute.");
    } else if (status == CLI_TIMED_OUT) {
        cli_hint(s, "Timed out.");
        /* Print one line at a time, because cli_hint() would escape the newlines. */
        const char *line = mu_buf_str(&m->waiting);
        for (const char *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
            cli_hint(s, "%.*s", (int)(end - line), line);
        }
    }
    if (count == m->app_count) {
        return status;
    }
    cli_hint(s, "The move has stopped, and the instances in both clusters keep running.");
    cli_hint(s, "Repeat the command to continue the move, or use %s to reverse it.",
             m->choice->is_back ? "--move" : "--move-back");
    return status == CLI_DONE ? CLI_FAILED : status;
}

int cli_move_run(struct cli_session *s,
                 struct cli_other_cluster *other,
                 const struct cli_choice *choice)
{
    static const int signals[] = {SIGINT, 0};
    const struct cluster here = {.client = s->client, .place = "here"};
    const struct cluster there = {.client = other->client, .place = "there"};
    struct move m = {.s = s,
                     .choice = choice,
                     .source = choice->is_back ? here : there,
                     .target = choice->is_back ? there : here,
                     .app_count = json_array_size(choice->moving),
                     .settle_ms = SETTLE_MS};
    const char *settle = cli_value(&s->args, CLI_SETTLE);
    if (settle != NULL) {
        int parsed = mu_duration_parse(settle, &m.settle_ms, NULL);
        MU_ASSERT(parsed == 0); /* the parser of the arguments has checked it */
    }
    m.apps = mu_xcalloc(m.app_count + 1, sizeof(*m.apps));
    for (size_t i = 0; i < m.app_count; i++) {
        const json_t *one = json_array_get(choice->moving, i);
        m.apps[i] = (struct app){.id = cli_text(one, "id"),
                                 .is_pod = json_is_true(json_object_get(one, "pod"))};
    }
    mu_buf_init(&m.waiting, STATUS_MAX);
    cli_status_line_begin(&m.status, s, "Each running instance");
    cli_interrupt_open(&s->interrupt, signals);
    int status = cli_wait(&m.status, look, &m);
    cli_status_line_clear(&m.status);
    status = report(&m, status);
    cli_interrupt_close(&s->interrupt);
    cli_status_line_release(&m.status);
    mu_buf_release(&m.waiting);
    for (size_t i = 0; i < m.app_count; i++) {
        json_decref(m.apps[i].config);
        json_decref(m.apps[i].up_since);
    }
    free(m.apps);
    json_decref(m.source.deployments);
    json_decref(m.target.deployments);
    return status;
}

int cli_move_check_clusters(struct cli_session *s, struct cli_other_cluster *other)
{
    json_t *own = NULL, *theirs = NULL;
    int status = cli_get(s, "/v2/info", &own);
    if (status == CLI_DONE) {
        cli_other_switch(s, other);
        status = cli_get(s, "/v2/info", &theirs);
        cli_other_switch(s, other);
    }
    const char *id = cli_text(own, "frameworkId");
    if (status == CLI_DONE && strcmp(id, cli_text(theirs, "frameworkId")) == 0) {
        /* Fail for two empty ids as well, because they do not prove that the clusters are
         * different. */
        cli_error(
            s, id[0] == '\0'
                   ? "Neither cluster has a scheduler that is registered with its master."
                   : "Both addresses lead to the same cluster.");
        cli_hint(s, "--url names the new cluster, and the argument names the old one.");
        status = CLI_FAILED;
    }
    json_decref(own);
    json_decref(theirs);
    return status;
}
