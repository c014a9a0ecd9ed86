/* See turn.h. */
#include "cli/apply/turn.h"

#include <errno.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/projects/numbers.h"
#include "cli/session.h"
#include "interfaces/turns.h"
#include "system/clock.h"

enum {
    RENEW_MS = PLUG_TURN_MS / 8,
    /* The command of a finished deployment gets this time to see its own success. */
    HANDOVER_MS = 1000,
    /* A store that does not load must not stop all releases. */
    STORE_PATIENCE_MS = 30000
};

struct turn_call {
    struct cli_turn *t;
    struct cli_status_line line;
    struct cli_reply reply;
    const char *step, *deployment;
    uint64_t asked_ms, refused_ms, over_ms;
    bool has_named_work;
};

/* Returns what cli_wait() expects. */
static int call_leader(struct turn_call *c, const char *path, const json_t *request)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    mu_auto_free char *body = request != NULL ? json_dumps(request, JSON_COMPACT) : NULL;
    c->asked_ms = rt_clock_now_ms();
    int rc = cli_client_call(c->t->s->client, body != NULL ? "POST" : "GET", path, body,
                             &answer, &err);
    cli_reply_release(&c->reply);
    c->reply.status = rc == 0 ? answer.status : 0;
    c->reply.json = json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL);
    mu_buf_release(&answer.body);
    if (rc == -ECANCELED) {
        return CLI_INTERRUPTED;
    }
    return rc < 0 || c->reply.status >= 502 ? CLI_LOOK_NO_ANSWER : CLI_DONE;
}

/* ---- the turn ---- */

static void note_ticket(struct cli_turn *t, const json_t *answer, uint64_t late_ms)
{
    if (cli_integer(answer, "ticket") > 0) {
        t->ticket = cli_integer(answer, "ticket") - (int64_t)late_ms;
        t->seen_ms = cli_integer(answer, "now") - (int64_t)late_ms;
    }
}

void cli_turn_init(struct cli_turn *t, struct cli_session *s)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    *t = (struct cli_turn){.s = s, .began_ms = rt_clock_now_ms(), .paths = json_array()};
    /* Without a leader, the ticket comes later and is dated back. */
    (void)cli_client_peek(s->client, "/muster/turns", &answer, &err);
    json_auto_t *json = json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL);
    note_ticket(t, json, 0);
    mu_buf_release(&answer.body);
}

void cli_turn_release(struct cli_turn *t)
{
    json_decref(t->paths);
    free(t->changed_app);
    free(t->halted);
}

static int send_turn_step(void *arg)
{
    struct turn_call *c = arg;
    struct cli_turn *t = c->t;
    if (t->ticket == 0) {
        int status = call_leader(c, "/muster/turns", NULL);
        note_ticket(t, c->reply.json, rt_clock_now_ms() - t->began_ms);
        if (t->ticket == 0) {
            return status;
        }
    }
    json_auto_t *request = json_pack("{s:s, s:I, s:I, s:O}", "step", c->step, "ticket",
                                     (json_int_t)t->ticket, "seen",
                                     (json_int_t)t->seen_ms, "paths", t->paths);
    int status = call_leader(c, "/muster/turns", request);
    if (cli_is(c->reply.json, "state", "busy")) {
        cli_status_line_show(
            &c->line, t->s->project != NULL
                          ? "Waiting for another deploy to send its change"
                          : "Waiting for another 'muster apply' to send its change");
        return CLI_LOOK_AGAIN;
    }
    if (!cli_is(c->reply.json, "state", "loading")) {
        return status;
    }
    c->refused_ms = c->refused_ms != 0 ? c->refused_ms : c->asked_ms;
    cli_status_line_show(&c->line, cli_text(c->reply.json, "message"));
    return c->asked_ms - c->refused_ms < STORE_PATIENCE_MS ? CLI_LOOK_AGAIN : CLI_DONE;
}

static int read_turn_answer(const struct turn_call *c, enum cli_turn_state goal)
{
    struct cli_turn *t = c->t;
    const json_t *answer = c->reply.json;
    long code = c->reply.status;
    if (cli_is(answer, "state", "free")) {
        t->state = goal;
        t->renewed_ms = c->asked_ms;
    } else if (cli_is(answer, "state", "stale")) {
        t->seen_ms = cli_integer(answer, "now");
        return CLI_START_OVER;
    } else if (cli_is(answer, "state", "overtaken") ||
               cli_is(answer, "state", "changed")) {
        t->state = CLI_TURN_DENIED;
        free(t->changed_app);
        t->changed_app = mu_xstrdup(json_string_value(json_object_get(answer, "app")));
    } else if (t->ticket == 0 || code == 404) {
        t->state = CLI_TURN_ABSENT;
    } else if (code == 501 || code == 503) {
        cli_hint(t->s, "Warning: %s So this command could undo a newer one.",
                 cli_text(answer, "message"));
        t->state = CLI_TURN_ABSENT;
    } else {
        return cli_reply_explain(t->s, &c->reply);
    }
    return CLI_DONE;
}

static int step_turn(struct cli_turn *t, const char *step, enum cli_turn_state goal)
{
    struct turn_call c = {.t = t, .step = step};
    if (t->state == CLI_TURN_ABSENT || t->state == CLI_TURN_DENIED ||
        json_array_size(t->paths) == 0) {
        return CLI_DONE;
    }
    cli_status_line_begin(&c.line, t->s, NULL);
    int status = cli_wait(&c.line, send_turn_step, &c);
    cli_status_line_clear(&c.line);
    if (status == CLI_DONE) {
        status = read_turn_answer(&c, goal);
    } else if (goal == CLI_TURN_ENDED) {
        t->state = goal; /* the leader ends it by itself */
    } else if (status == CLI_TIMED_OUT && cli_is(c.reply.json, "state", "busy")) {
        cli_error(t->s, "Another 'muster apply' is still sending its change. Try again.");
        status = CLI_CONFLICT;
    } else {
        cli_error(t->s, "No leader has responded in time. %s",
                  cli_text(c.reply.json, "message"));
    }
    cli_status_line_release(&c.line);
    cli_reply_release(&c.reply);
    return status;
}

static void add_turn_paths(struct cli_turn *t, const json_t *rows, bool are_jobs)
{
    size_t i;
    const json_t *row;
    json_array_foreach (rows, i, row) {
        if (cli_is(row, "action", "unlisted") || cli_is(row, "action", "missing")) {
            continue;
        }
        mu_auto_free char *path =
            mu_xasprintf("%s%s", are_jobs ? "/" : "", cli_text(row, "id"));
        for (char *dot; are_jobs && (dot = strchr(path, '.')) != NULL;) {
            *dot = '/';
        }
        (void)json_array_append_new(t->paths, json_string(path));
    }
}

int cli_turn_look(struct cli_turn *t, const json_t *diff, const json_t *job_diff)
{
    (void)json_array_clear(t->paths);
    add_turn_paths(t, json_object_get(diff, "apps"), false);
    add_turn_paths(t, json_object_get(job_diff, "jobs"), true);
    return step_turn(t, "look", t->state);
}

int cli_turn_take(struct cli_turn *t)
{
    return step_turn(t, "take", CLI_TURN_HELD);
}

int cli_turn_resume(struct cli_turn *t)
{
    return step_turn(t, "renew", CLI_TURN_HELD);
}

int cli_turn_confirm(void *turn)
{
    struct cli_turn *t = turn;
    bool is_due =
        t->state == CLI_TURN_HELD && rt_clock_now_ms() - t->renewed_ms >= RENEW_MS;
    int status = is_due ? cli_turn_resume(t) : CLI_DONE;
    if (t->state != CLI_TURN_DENIED) {
        return status;
    }
    if (t->changed_app != NULL) {
        cli_error(t->s, "Somebody has changed %s since this command began.",
                  cli_service_name(t->s, t->changed_app));
    } else {
        cli_error(t->s,
                  t->s->project != NULL
                      ? "A deploy that began later has overtaken this one."
                      : "A 'muster apply' that began later has overtaken this one.");
    }
    cli_hint(
        t->s,
        "These files were not deployed. If they are the newest, repeat the command.");
    return CLI_CONFLICT;
}

void cli_turn_end(struct cli_turn *t)
{
    if (t->state == CLI_TURN_HELD) {
        (void)step_turn(t, "end", CLI_TURN_ENDED); /* it also ends by itself */
    }
}

/* ---- a deployment in the way ---- */

/* The leader decides whether a change is that fix. */
static bool yields_to_fix(const json_t *deployment)
{
    return json_is_true(json_object_get(deployment, "crashing")) ||
           cli_is(deployment, "stall", "unready");
}

static void name_protected_work(struct turn_call *c, const json_t *deployment)
{
    bool may_migrate = cli_is(deployment, "stall", "migration");
    if (c->has_named_work || (!may_migrate && !cli_is(deployment, "stall", "job"))) {
        return;
    }
    c->has_named_work = true;
    cli_status_line_clear(&c->line);
    cli_hint(c->t->s,
             may_migrate
                 ? "The new image of %s may be migrating its data, so this command "
                   "does not interrupt it."
                 : "A one-off job of %s is running, so this command does not "
                   "interrupt it.",
             cli_service_name(c->t->s, cli_text(deployment, "stalled_app")));
}

static int look_at_obstacle(void *arg)
{
    struct turn_call *c = arg;
    if (c->over_ms != 0) {
        return rt_clock_now_ms() - c->over_ms < HANDOVER_MS ? CLI_LOOK_AGAIN
                                                            : CLI_START_OVER;
    }
    mu_auto_free char *path = mu_xasprintf("/muster/deployments/%s", c->deployment);
    int status = call_leader(c, path, NULL);
    const json_t *row = c->reply.json;
    if (status != CLI_DONE) {
        return status;
    }
    bool is_halted = cli_is(row, "phase", "paused") ||
                     cli_is(row, "phase", "awaiting_promotion") || yields_to_fix(row);
    mu_auto_free char *halt =
        mu_xasprintf("%s %s", c->deployment, cli_text(row, "stalled_app"));
    name_protected_work(c, row);
    if (json_object_get(row, "phase") == NULL) {
        c->over_ms = c->asked_ms;
    } else if (is_halted && (c->t->halted == NULL || strcmp(c->t->halted, halt) != 0)) {
        /* Such a deployment gives way to a fix, so one more attempt is worth it. */
        free(c->t->halted);
        c->t->halted = mu_steal(&halt);
        c->over_ms = c->asked_ms;
    } else if (cli_text(row, "why")[0] != '\0') {
        mu_auto_free char *text =
            mu_xasprintf("That %s waits for %s",
                         cli_uses_compose_terms(c->t->s) ? "release" : "deployment",
                         cli_text(row, "why"));
        cli_status_line_show(&c->line, text);
    }
    return CLI_LOOK_AGAIN;
}

bool cli_turn_may_replace(struct cli_turn *t, const json_t *diff, const char *deployment)
{
    size_t i;
    const json_t *app;
    bool has_fix = false;
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        const json_t *changes = json_object_get(app, "changes");
        size_t scalings = cli_find(changes, "member", "instances") != NULL;
        has_fix |=
            cli_is(app, "deployment", deployment) && json_array_size(changes) > scalings;
    }
    struct turn_call c = {.t = t};
    mu_auto_free char *path = mu_xasprintf("/muster/deployments/%s", deployment);
    bool may =
        has_fix && call_leader(&c, path, NULL) == CLI_DONE && yields_to_fix(c.reply.json);
    cli_reply_release(&c.reply);
    return may;
}

int cli_turn_await(struct cli_turn *t, const char *deployment)
{
    struct cli_session *s = t->s;
    struct turn_call c = {.t = t, .deployment = deployment};
    /* Without turns, nobody knows whether that deployment is of a newer commit. */
    if (t->state == CLI_TURN_ABSENT) {
        return cli_refuse_locked(s);
    }
    if (!cli_has(&s->args, CLI_TIMEOUT) && s->wishes == NULL) {
        int status = cli_refuse_locked(s);
        cli_hint(s, "To wait for it to finish, add --timeout.");
        return status;
    }
    cli_turn_end(t);
    int number = cli_release_numbers_ask(s, deployment).own;
    mu_auto_free char *name = number > 0 ? mu_xasprintf("release %d", number)
                                         : mu_xasprintf("the deployment %s", deployment);
    cli_hint(s, "Waiting for %s to finish. To replace it, add --cancel-deployments.",
             name);
    cli_status_line_begin(&c.line, s, NULL);
    /* --timeout holds for all deployments in the way together. */
    t->waiting_since_ms =
        t->waiting_since_ms != 0 ? t->waiting_since_ms : c.line.began_ms;
    c.line.began_ms = t->waiting_since_ms;
    int status = cli_wait(&c.line, look_at_obstacle, &c);
    cli_status_line_clear(&c.line);
    cli_status_line_release(&c.line);
    cli_reply_release(&c.reply);
    if (status == CLI_UNREACHABLE) {
        cli_error(s,
                  "No master has responded for a minute. These files were not deployed.");
    }
    return status == CLI_TIMED_OUT ? cli_refuse_locked(s) : status;
}
