/* See requests.h. */
#include "cli/projects/requests.h"

#include <errno.h>
#include <string.h>

#include <muster/task.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/commands/readiness.h"
#include "cli/connection/addresses.h"
#include "cli/connection/stop_timeout.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/output/change_label.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "cli/volumes/snapshots.h"
#include "containers/images/pins.h"
#include "system/clock.h"

enum {
    OBSTACLE_PATIENCE_MS = 60000,
    SHORT_DIGEST_LEN = 20 /* "@sha256:" and 12 digits */
};

static char *project_path(const char *id, const char *query)
{
    mu_auto_free char *encoded = cli_encode_app(id);
    return mu_xasprintf("/muster/projects%s%s", encoded, query);
}

int cli_project_refuse_off(struct cli_session *s)
{
    cli_error(s,
              "The leading master knows no projects. It lacks the extension projects.");
    cli_hint(s, "Until then, name each app, as in 'muster app scale APP 0'.");
    return CLI_FAILED;
}

static int explain_project_reply(struct cli_session *s, const struct cli_reply *r)
{
    return cli_reply_has_no_route(r) ? cli_project_refuse_off(s)
                                     : cli_reply_explain(s, r);
}

static int
read_projects(struct cli_session *s, const char *path, bool may_lack, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    *out = cli_reply_is_good(&r) ? json_incref(r.json) : NULL;
    if (status == CLI_DONE && *out == NULL && !(may_lack && r.status == 404)) {
        status = explain_project_reply(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_project_list(struct cli_session *s, json_t **out)
{
    return read_projects(s, "/muster/projects", false, out);
}

int cli_project_get(struct cli_session *s,
                    const char *id,
                    bool with_releases,
                    json_t **out)
{
    mu_auto_free char *path = project_path(id, with_releases ? "?releases=true" : "");
    return read_projects(s, path, true, out);
}

int cli_project_variables(struct cli_session *s, const char *id, json_t **out)
{
    struct cli_reply r;
    mu_auto_free char *path = project_path(id, "?variables=true");
    int status = cli_ask(s, "GET", path, NULL, &r);
    *out = json_is_true(json_object_get(r.json, "missing"))
               ? json_array()
               : json_incref(json_object_get(r.json, "variables"));
    cli_reply_release(&r);
    return status;
}

int cli_project_images(struct cli_session *s, const char *id, struct cli_image_table *out)
{
    struct cli_reply r;
    mu_auto_free char *path = project_path(id, "");
    int status = cli_ask(s, "GET", path, NULL, &r);
    out->names = json_incref(json_object_get(r.json, "imageTable"));
    out->apps = json_incref(json_object_get(r.json, "apps"));
    (void)json_array_extend(out->apps, json_object_get(r.json, "removedServices"));
    /* After a temporary failure, the caller would miss a pulled image. */
    if (status == CLI_DONE && r.status >= 502) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

const json_t *
cli_image_table_user(const struct cli_image_table *t, const char *image, const char *id)
{
    if (t->names == NULL) {
        return cli_find(t->apps, "id", id);
    }
    return json_object_get(json_object_get(json_object_get(t->names, image), "users"),
                           id);
}

void cli_image_table_release(struct cli_image_table *t)
{
    json_decref(t->names);
    json_decref(t->apps);
}

/* ---- actions ---- */

struct project_order {
    struct cli_status_line line;
    const char *id, *path;
    const json_t *body;
    struct cli_reply reply;
};

/* A callback of cli_wait(). The watch of the last release ends within seconds. */
static int send_project_order(void *arg)
{
    struct project_order *o = arg;
    struct cli_session *s = o->line.s;
    cli_reply_release(&o->reply);
    int status = cli_ask(s, "POST", o->path, o->body, &o->reply);
    bool is_patient = cli_has(&s->args, CLI_TIMEOUT) ||
                      rt_clock_now_ms() - o->line.began_ms < OBSTACLE_PATIENCE_MS;
    if (status == CLI_DONE && is_patient &&
        json_is_true(json_object_get(o->reply.json, "busy"))) {
        cli_status_line_show(&o->line,
                             "Waiting for another change of the project to finish.");
        return CLI_LOOK_AGAIN;
    }
    return status;
}

/* A callback of cli_wait(). */
static int look_at_last_release(void *arg)
{
    struct project_order *o = arg;
    json_auto_t *project = cli_peek_json(o->line.s, o->path);
    if (!cli_is(json_object_get(project, "release"), "outcome", "running") ||
        rt_clock_now_ms() - o->line.began_ms >= OBSTACLE_PATIENCE_MS) {
        return CLI_DONE;
    }
    cli_status_line_show(&o->line, "Waiting for the last release to finish.");
    return CLI_LOOK_AGAIN;
}

int cli_project_await_release(struct cli_session *s, const char *id)
{
    mu_auto_free char *path = project_path(id, "");
    struct project_order o = {.path = path};
    cli_status_line_begin(&o.line, s, NULL);
    int status = cli_wait(&o.line, look_at_last_release, &o);
    cli_status_line_clear(&o.line);
    cli_status_line_release(&o.line);
    return status;
}

/* A callback of cli_wait(), for the work that follows the deployment. */
static int look_at_project(void *arg)
{
    struct project_order *o = arg;
    struct cli_session *s = o->line.s;
    struct cli_answer a = {0};
    struct mu_error err;
    int rc = cli_client_call(s->client, "GET", o->path, NULL, &a, &err);
    json_auto_t *project = json_loadb(mu_buf_str(&a.body), a.body.len, 0, NULL);
    mu_buf_release(&a.body);
    if (rc < 0 || a.status >= 500) {
        return rc == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    }
    if (json_object_get(project, "why") != NULL) {
        cli_status_line_show(&o->line, cli_text(project, "why"));
        return CLI_LOOK_AGAIN;
    }
    bool is_gone = json_is_true(json_object_get(project, "missing"));
    if (is_gone || (a.status == 200 && json_object_get(project, "problem") == NULL)) {
        return CLI_DONE;
    }
    cli_status_line_clear(&o->line);
    cli_error(s, "The change may be incomplete. %s",
              cli_text(project, a.status == 200 ? "problem" : "message"));
    return CLI_FAILED;
}

/* Name a step's object as the user knows it. The caller frees the result. */
static char *object_of_step(const struct cli_session *s, const json_t *step)
{
    const char *id = cli_text(step, "id"), *slash = strrchr(id, '/');
    bool is_secret = cli_is(step, "kind", "secret") && slash != NULL;
    if (is_secret && plug_project_secret_parse(id).kind == PLUG_SECRET_VARIABLE_COPY) {
        return mu_xasprintf("deployed value of the variable %s", slash + 1);
    }
    if (is_secret && plug_is_registry_secret(id)) {
        return mu_xasprintf("credentials for the registry %s", slash + 1);
    }
    const char *digest = strstr(id, "@sha256:");
    if (cli_is(step, "kind", "image") && digest != NULL && cli_uses_compose_terms(s)) {
        const char *name =
            id + (plug_image_is_pushed(id) ? strlen(PLUG_PUSHED_HOST "/") : 0);
        return mu_xasprintf("image %.*s", (int)(digest - name) + SHORT_DIGEST_LEN, name);
    }
    if (json_object_get(step, "bindMount") != NULL && cli_uses_compose_terms(s)) {
        return mu_xasprintf("volume of %s", cli_text(step, "bindMount"));
    }
    if (json_object_get(step, "name") != NULL && cli_uses_compose_terms(s)) {
        return mu_xasprintf("volume %s", cli_text(step, "name"));
    }
    bool has_id = cli_is(step, "kind", "app") || cli_is(step, "kind", "job");
    return mu_xasprintf("%s %s", cli_text(step, "kind"),
                        has_id ? cli_service_name(s, id) : id);
}

static void print_project_plan(struct cli_session *s, const json_t *plan)
{
    size_t i, k;
    const json_t *item, *change;
    json_array_foreach (json_object_get(plan, "steps"), i, item) {
        /* The volumes of a holder have steps of their own. */
        if (cli_uses_compose_terms(s) && json_is_true(json_object_get(item, "holder"))) {
            continue;
        }
        if (cli_uses_compose_terms(s) && json_object_get(item, "summary") != NULL) {
            cli_say(s, "%s: %s", cli_text(item, "service"), cli_text(item, "summary"));
            continue;
        }
        json_auto_t *members = json_array();
        json_array_foreach (json_object_get(item, "changes"), k, change) {
            mu_auto_free char *member = cli_change_label(cli_text(change, "member"));
            if (member != NULL) {
                (void)json_array_append_new(members, json_string(member));
            }
        }
        mu_auto_free char *names = cli_joined(members);
        mu_auto_free char *object = object_of_step(s, item);
        cli_say(s, "%s the %s%s%s", cli_text(item, "action"), object, k > 0 ? ": " : "",
                k > 0 ? names : "");
    }
    json_array_foreach (json_object_get(plan, "kept"), i, item) {
        cli_say(s, "%s", cli_text(item, "text"));
    }
    json_array_foreach (json_object_get(plan, "warnings"), i, item) {
        cli_hint(s, "Warning: %s", json_is_string(item) ? json_string_value(item) : "");
    }
}

static bool confirm_project_folders(struct cli_session *s, const json_t *plan)
{
    size_t i;
    const json_t *step;
    bool are_back = true;
    json_array_foreach (json_object_get(plan, "steps"), i, step) {
        are_back &=
            cli_snapshots_have_followed(s, NULL, json_object_get(step, "folders"));
    }
    return are_back;
}

/* A new object whose keys are the apps that the plan changes. */
static json_t *list_planned_apps(const json_t *plan)
{
    size_t i;
    const json_t *step;
    json_t *ids = json_object();
    json_array_foreach (json_object_get(plan, "steps"), i, step) {
        if (cli_is(step, "kind", "app")) {
            (void)json_object_set_new(ids, cli_text(step, "id"), json_true());
        }
    }
    return ids;
}

static int follow_project_order(struct project_order *o)
{
    struct cli_session *s = o->line.s;
    json_t *plan = o->reply.json;
    bool deploys = json_object_get(plan, "deploymentId") != NULL;
    int status = CLI_DONE;
    if (cli_integer(plan, "restores") > 0) {
        cli_hint(s, "The project %s back to release %d.",
                 cli_has(&s->args, CLI_DRY_RUN) ? "would roll" : "is rolling",
                 (int)cli_integer(plan, "restores"));
    }
    print_project_plan(s, plan);
    if (cli_has(&s->args, CLI_DRY_RUN)) {
        if (!s->has_more_steps) {
            cli_say(s, "This was a dry run, so nothing has changed.");
        }
        return CLI_DONE;
    }
    if (deploys) {
        struct cli_reply copy = {.status = 200, .json = json_incref(plan)};
        bool had_more_steps = s->has_more_steps;
        s->has_more_steps = true;
        status = cli_follow_change(s, &copy, CLI_OTHER_GOAL, NULL);
        s->has_more_steps = had_more_steps;
    }
    if (status != CLI_DONE || cli_has(&s->args, CLI_DETACH)) {
        return status;
    }
    status = cli_wait(&o->line, look_at_project, o);
    cli_status_line_clear(&o->line);
    if (status != CLI_DONE && status != CLI_FAILED) {
        cli_hint(s, "Stopped waiting. The leader continues the change.");
    }
    if (status != CLI_DONE) {
        return status;
    }
    const char *release = json_string_value(json_object_get(plan, "release"));
    if (!confirm_project_folders(s, plan)) {
        cli_report_release_failure(s, release, NULL);
        return CLI_FAILED;
    }
    if (cli_integer(plan, "restores") > 0) {
        status = cli_await_release_readiness(s, (struct cli_readiness){.group = o->id},
                                             release);
    } else if (release != NULL) {
        json_auto_t *ids = list_planned_apps(plan);
        status = cli_await_release_readiness(
            s, (struct cli_readiness){.group = o->id, .ids = ids}, release);
    }
    if (status == CLI_DONE) {
        cli_say_done(s, deploys || json_is_true(json_object_get(plan, "changed")));
    }
    return status;
}

/* With --json, standard output gets one value, when the result is known. */
static int report_project_order(struct project_order *o)
{
    struct cli_session *s = o->line.s;
    if (!s->wants_json) {
        return follow_project_order(o);
    }
    const struct cli_screen out = s->out;
    s->out = s->err;
    s->wants_json = false;
    int status = follow_project_order(o);
    s->out = out;
    s->wants_json = true;
    bool is_done = status == CLI_DONE && !cli_has(&s->args, CLI_DETACH);
    if (!cli_has(&s->args, CLI_DRY_RUN)) {
        (void)json_object_set_new(o->reply.json, "result",
                                  json_string(is_done                ? "done"
                                              : status == CLI_FAILED ? "failed"
                                                                     : "running"));
    }
    cli_print_json(s, json_incref(o->reply.json));
    return status;
}

int cli_project_order(struct cli_session *s, const char *id, json_t *order)
{
    mu_auto_free char *path = project_path(id, "");
    struct project_order o = {.id = id, .path = path, .body = order};
    json_auto_t *allowed = cli_guards_encode(&s->args);
    (void)json_object_set(order, "allow", allowed); /* NULL adds nothing */
    if (cli_has(&s->args, CLI_DRY_RUN)) {
        (void)json_object_set_new(order, "dryRun", json_true());
    }
    uint64_t seconds;
    if (!cli_is(order, "action", "start") && cli_stop_timeout(s, &seconds)) {
        (void)json_object_set_new(order, "stopTimeout",
                                  json_integer((json_int_t)seconds));
    }
    cli_status_line_begin(&o.line, s, NULL);
    int status = cli_wait(&o.line, send_project_order, &o);
    cli_status_line_clear(&o.line);
    if (status == CLI_DONE && cli_reply_is_good(&o.reply)) {
        status = report_project_order(&o);
    } else if (status == CLI_DONE || status == CLI_TIMED_OUT) {
        status = explain_project_reply(s, &o.reply);
    }
    cli_status_line_release(&o.line);
    cli_reply_release(&o.reply);
    return status;
}

int cli_project_check_permission(struct cli_session *s, const char *id)
{
    struct cli_reply r;
    mu_auto_free char *path = project_path(id, "");
    json_auto_t *order = json_pack("{s:s, s:b}", "action", "stop", "dryRun", true);
    int status = cli_ask(s, "POST", path, order, &r);
    if (status == CLI_DONE && r.status == 403) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_project_act(struct cli_session *s,
                    const char *id,
                    const char *action,
                    const struct mu_strings *app_ids)
{
    json_t *services = app_ids != NULL && app_ids->count > 0 ? json_array() : NULL;
    for (size_t i = 0; services != NULL && i < app_ids->count; i++) {
        (void)json_array_append_new(services, json_string(app_ids->v[i]));
    }
    json_auto_t *order = json_pack("{s:s, s:o*}", "action", action, "services", services);
    if (strcmp(action, "restart") == 0) {
        (void)json_object_set_new(order, "keepImages", json_true());
        if (cli_has(&s->args, VERB_KEEP_DEPENDENTS)) {
            (void)json_object_set_new(order, "keepDependents", json_true());
        }
    }
    return cli_project_order(s, id, order);
}
