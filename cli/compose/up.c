/* See up.h. */
#include "cli/compose/up.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/apply/apply.h"
#include "cli/apply/diff.h"
#include "cli/apply/diff_text.h"
#include "cli/commands/progress.h"
#include "cli/commands/readiness.h"
#include "cli/compose/aborts.h"
#include "cli/compose/exits.h"
#include "cli/compose/images.h"
#include "cli/compose/job_status.h"
#include "cli/compose/logs.h"
#include "cli/compose/maintenance.h"
#include "cli/compose/states.h"
#include "cli/compose/summary.h"
#include "cli/connection/addresses.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/runs.h"
#include "cli/logs/merged.h"
#include "cli/logs/writers.h"
#include "cli/projects/requests.h"

void verb_edit_for_up(void *arg, struct cmp_run *r, const struct cmp_project *project)
{
    const char *text;
    verb_edit_builds(arg, r, project);
    for (size_t i = 0; (text = verb_value_at(arg, VERB_SCALE, i)) != NULL; i++) {
        uint64_t count;
        size_t len = strcspn(text, "=");
        struct cmp_node *service = cmp_member(cmp_get(project->root, "services"),
                                              mu_arena_memdup(&r->arena, text, len));
        if (service == NULL || text[len] == '\0' ||
            mu_parse_u64(text + len + 1, &count, NULL) < 0) {
            cmp_error(r, NULL,
                      "--scale: '%s' is not SERVICE=N with a service of the project.",
                      text);
        } else if (cmp_is(service, "deploy.mode", "global") ||
                   cmp_get(service, "x-muster.autoscale") != NULL ||
                   cmp_get(service, "x-muster.instances") != NULL) {
            cmp_error(r, service,
                      "--scale cannot change '%s', whose 'mode' or 'x-muster' decides "
                      "its instances.",
                      service->key);
        } else {
            cmp_remove(service, cmp_member(service, "scale"));
            cmp_put_text(r, cmp_map_at(r, service, "deploy"), "replicas", text + len + 1);
        }
    }
}

bool verb_recreates_all(const struct verb *v)
{
    return verb_has(v, VERB_RECREATE) || verb_has(v, VERB_RENEW);
}

/* For --force-recreate: restart the services that the apply has left running. */
static int restart_unchanged(struct verb *v, const json_t *diff, const json_t *running)
{
    size_t i;
    const json_t *app;
    struct mu_strings due = {0};
    json_auto_t *named = verb_chosen_services(v, false);
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        const char *id = cli_text(app, "id");
        if ((!cli_is(app, "action", "none") && !cli_is(app, "action", "update") &&
             !cli_is(app, "action", "redeploy")) ||
            json_array_size(json_object_get(app, "replaces")) > 0) {
            continue;
        }
        if (verb_recreates_all(v) && json_object_get(running, id) != NULL &&
            json_object_get(named, verb_service_name(v, id)) != NULL) {
            mu_strings_add(&due, id);
        }
    }
    int status = CLI_DONE;
    if (due.count > 0) {
        v->s->wants_json = false;
        v->s->out = v->s->err;
        status = verb_act(v, "restart", &due);
    }
    mu_strings_release(&due);
    return status;
}

/* ---- attached ---- */

struct attachment {
    struct verb *v;
    const char *deployment; /* NULL after its end */
    struct cli_log_wish wish;
    struct verb_abort abort;
};

static void note_known_task(void *arg, const struct cli_writer *w)
{
    (void)json_object_set_new(arg, w->task, json_boolean(w->ended != NULL));
}

/* The command ends if its release fails, or when no service runs any more. */
static int look_while_attached(void *arg)
{
    struct attachment *a = arg;
    struct cli_session *s = a->v->s;
    int status = verb_abort_look(&a->abort);
    if (status != CLI_DONE || a->abort.is_due) {
        return status;
    }
    if (a->deployment != NULL) {
        json_auto_t *outcome = verb_glance(s, "/muster/deployments/", a->deployment);
        const json_t *failure = json_object_get(outcome, "failure");
        if (failure != NULL) {
            cli_announce_failure(s, a->deployment, failure);
            return CLI_FAILED;
        }
        if (outcome == NULL || cli_is(outcome, "result", "running")) {
            return CLI_LOOK_AGAIN;
        }
        a->deployment = NULL;
    }
    return verb_activity_of(a->v, &a->wish.paths) == VERB_ACTIVE ? CLI_LOOK_AGAIN
                                                                 : CLI_DONE;
}

static int show_logs(struct attachment *a)
{
    struct cli_session *s = a->v->s;
    s->out = a->v->out;
    s->err = a->v->err;
    int status = cli_merged_logs(s, &a->wish);
    if (status == CLI_INTERRUPTED) {
        cli_hint(s, "Detached. The services keep running until 'muster compose stop'.");
    }
    return status;
}

/* A test that fails at once also fails its release. The caller wants the test's output
 * and its code all the same. `status` is that of the release and the logs. */
static int end_with_exit_code(struct attachment *a, int status, bool has_shown_logs)
{
    bool has_failed = status != CLI_DONE;
    a->abort.ignores_known = has_failed;
    int result = verb_abort_look(&a->abort);
    if (result != CLI_DONE || (has_failed && !a->abort.is_due)) {
        return has_failed ? status : result;
    }
    a->wish.follows = false;
    result = has_shown_logs ? CLI_DONE : show_logs(a);
    result = result != CLI_DONE ? result : verb_abort_finish(&a->abort);
    return result != CLI_DONE ? result : status;
}

/* ---- the verb ---- */

int verb_diff(struct verb *v)
{
    v->wishes.edit = verb_edit_for_up;
    v->wishes.arg = v;
    v->s->out = v->out;
    return cli_diff(v->s);
}

static bool is_cron_service(const struct verb *v, const char *name)
{
    const json_t *services =
        json_object_get(json_object_get(v->outline, "config"), "services");
    const json_t *own = json_object_get(json_object_get(services, name), "x-muster");
    const json_t *schedule = json_object_get(own, "schedule");
    return schedule != NULL && !json_is_null(schedule);
}

/* No release runs a job without a service that waits for it. */
static int run_named_jobs(struct verb *v, const struct cli_applied *applied)
{
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < v->wishes.service_count; i++) {
        mu_auto_free char *job = cli_job_id(
            cli_text(json_object_get(v->outline, "ids"), v->wishes.services[i]));
        if (cli_find(json_object_get(applied->job_diff, "jobs"), "id", job) != NULL &&
            cli_diff_app_with_job(applied->diff, job) == NULL &&
            !is_cron_service(v, v->wishes.services[i])) {
            v->s->wants_json = false;
            v->s->out = v->s->err;
            status = cli_run_and_follow(v->s, job, NULL, NULL);
        }
        if (status != CLI_DONE && status != CLI_INTERRUPTED) {
            cli_report_release_failure(v->s, applied->release, job);
        }
    }
    return status;
}

static int await_chosen_services(struct verb *v, const char *release)
{
    const char *name;
    const json_t *unused;
    json_auto_t *services = verb_chosen_services(v, !verb_has(v, VERB_NO_DEPS));
    json_auto_t *ids = json_object();
    json_object_foreach (services, name, unused) {
        (void)json_object_set_new(ids, cli_text(json_object_get(v->outline, "ids"), name),
                                  json_true());
    }
    const struct cli_readiness wish = {.group = v->group, .ids = ids};
    return cli_await_release_readiness(v->s, wish, release);
}

static int release_and_follow(struct verb *v, const json_t *running, bool attaches)
{
    struct cli_session *s = v->s;
    struct cli_applied applied = {0};
    json_auto_t *known = json_object();
    struct attachment a = {
        .v = v,
        .wish = {
            .follows = true, .known = known, .look = look_while_attached, .arg = &a}};
    a.abort = (struct verb_abort){.v = v, .paths = &a.wish.paths, .known = known};
    int status = verb_abort_prepare(&a.abort, attaches);
    status = status != CLI_DONE ? status : verb_fill_log_wish(v, &a.wish);
    if (status == CLI_DONE && attaches) {
        status = cli_writers_each(s, &a.wish.paths, false, note_known_task, known);
    }
    s->skips_watch = !verb_has(v, VERB_WAIT);
    s->is_brief = !s->is_verbose;
    s->has_more_steps = true;
    status = status != CLI_DONE ? status : cli_apply_and_tell(v->s, &applied);
    status = status != CLI_DONE ? status : run_named_jobs(v, &applied);
    status = status != CLI_DONE ? status : restart_unchanged(v, applied.diff, running);
    if (status == CLI_DONE && verb_has(v, VERB_WAIT)) {
        status = await_chosen_services(v, applied.release);
    }
    if (status == CLI_DONE) {
        verb_warn_of_quota(v);
    }
    if (status == CLI_DONE && !verb_has(v, CLI_JSON)) {
        verb_print_summary(v, &applied);
        json_auto_t *project = verb_glance(s, "/muster/projects/", v->group + 1);
        verb_remind_of_maintenance(s, project);
    }
    bool follows = status == CLI_DONE && attaches;
    if (follows) {
        a.deployment = json_string_value(applied.deployment);
        status = show_logs(&a);
    }
    bool is_failed_release =
        status == CLI_FAILED && (applied.deployment != NULL || applied.release != NULL);
    if (verb_abort_is_wanted(v) && (status == CLI_DONE || is_failed_release)) {
        status = end_with_exit_code(&a, status, follows);
    }
    cli_applied_release(&applied);
    mu_strings_release(&a.wish.paths);
    return status;
}

int verb_up(struct verb *v)
{
    bool is_dry = verb_has(v, CLI_DRY_RUN);
    bool attaches = !verb_has(v, VERB_DETACH) && !verb_has(v, VERB_WAIT) && !is_dry;
    if (verb_has(v, VERB_RECREATE) && (verb_has(v, VERB_NO_RECREATE) || is_dry)) {
        cli_error(v->s, "Give --force-recreate or %s, not both.",
                  is_dry ? "--dry-run" : "--no-recreate");
        return CLI_USAGE;
    }
    if (verb_has(v, VERB_RENEW) && verb_has(v, VERB_NO_RECREATE)) {
        cli_error(v->s, "Give --renew-anon-volumes or --no-recreate, not both.");
        return CLI_USAGE;
    }
    if (attaches && v->s->wants_json) {
        cli_error(v->s, "--json needs -d or --wait.");
        return CLI_USAGE;
    }
    json_auto_t *running = NULL;
    bool needs_apps = verb_recreates_all(v) || verb_has(v, VERB_NO_RECREATE);
    int status = needs_apps ? verb_running_apps(v, &running) : CLI_DONE;
    v->wishes.renews_anonymous = verb_has(v, VERB_RENEW);
    v->wishes.untouched = verb_has(v, VERB_NO_RECREATE) ? running : NULL;
    v->wishes.edit = verb_edit_for_up;
    v->wishes.arg = v;
    if (v->wishes.untouched != NULL && verb_has(v, VERB_SCALE)) {
        cli_error(v->s, "--no-recreate would keep --scale from the running services. Use "
                        "'muster compose scale'.");
        return CLI_USAGE;
    }
    if (status != CLI_DONE) {
        return status;
    }
    if (is_dry) {
        status = verb_diff(v);
        return status == CLI_DIFFERENT ? CLI_DONE : status;
    }
    return release_and_follow(v, running, attaches);
}
