/* See states.h. */
#include "cli/compose/states.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/compose/local_images.h"
#include "cli/compose/removal.h"
#include "cli/compose/selection.h"
#include "cli/compose/unsent.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/jobs/runs.h"
#include "cli/logs/writers.h"
#include "cli/projects/requests.h"
#include "cli/volumes/ends.h"
#include "kit/texts.h"

/* A folder's name may be that of a group which has nothing to do with its file. */
int verb_check_project_is_meant(struct verb *v, const json_t *project)
{
    const char *given = cli_value(&v->s->args, VERB_PROJECT);
    if ((given != NULL && given[0] != '\0') || cli_integer(project, "services") == 0 ||
        json_is_true(json_object_get(project, "compose"))) {
        return CLI_DONE;
    }
    cli_error(v->s,
              "No app of %s comes from a Compose file. If you mean this group, begin "
              "with 'muster compose -p %s'.",
              v->group, v->group + 1);
    return CLI_CONFLICT;
}

void verb_warn_of_unused_timeout(struct verb *v)
{
    const char *name;
    const json_t *service;
    json_auto_t *services = verb_chosen_services(v, false);
    json_object_foreach (services, name, service) {
        if (json_object_get(service, "pre_stop") != NULL) {
            cli_hint(v->s,
                     "Warning: %s keeps its stop_grace_period, because it has pre_stop.",
                     name);
        }
    }
}

static int report_no_work(struct verb *v, const char *action)
{
    bool starts = strcmp(action, "start") == 0;
    if (starts || strcmp(action, "restart") == 0) {
        (starts ? cli_error : cli_hint)(
            v->s, "The project %s has nothing to %s. Use 'muster compose up'.",
            v->group + 1, action);
    } else {
        cli_hint(v->s, "The project %s has nothing to stop.", v->group + 1);
    }
    if (v->s->wants_json) {
        cli_print_json(v->s, json_pack("{sb}", "changed", false));
    }
    return starts ? CLI_NOT_FOUND : CLI_DONE;
}

/* No `paths` means all but the nested projects. */
static bool
is_restarted(const struct verb *v, const struct mu_strings *paths, const char *path)
{
    if (paths->count > 0) {
        return plug_is_listed(paths, path);
    }
    return strchr(verb_service_name(v, path), '/') == NULL ||
           cli_skips_guard(&v->s->args, GUARD_SUBPROJECTS);
}

/* The restarted apps are left out, because `start` would run one
 * that exits quickly a second time. */
static void list_stopped(const struct verb *v,
                         const json_t *project,
                         const struct mu_strings *paths,
                         struct mu_strings *out)
{
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        if (json_is_true(json_object_get(row, "stopped")) &&
            is_restarted(v, paths, cli_text(row, "id"))) {
            mu_strings_add(out, cli_text(row, "id"));
        }
    }
    json_array_foreach (json_object_get(project, "jobs"), i, row) {
        mu_auto_free char *path = verb_job_path(row);
        if (json_is_true(json_object_get(row, "paused")) &&
            is_restarted(v, paths, path)) {
            mu_strings_add(out, path);
        }
    }
}

/* As under Compose, a restart also starts the stopped services. */
static int
restart_selection(struct verb *v, const json_t *project, const struct mu_strings *apps)
{
    struct cli_session *s = v->s;
    if (cli_is(project, "state", "down")) {
        return report_no_work(v, "restart");
    }
    bool keeps_files = verb_has(v, VERB_KEEP_FILES) || verb_has(v, VERB_FORCE);
    int status = keeps_files ? CLI_DONE : verb_check_unsent(v);
    struct mu_strings stopped = {0};
    list_stopped(v, project, apps, &stopped);
    if (status == CLI_DONE) {
        s->has_more_steps = stopped.count > 0;
        status = cli_project_act(s, v->group, "restart", apps);
    }
    if (status == CLI_DONE && stopped.count > 0) {
        s->wants_json = false;
        s->out = s->err;
        s->has_more_steps = false;
        status = cli_project_act(s, v->group, "start", &stopped);
    }
    mu_strings_release(&stopped);
    return status;
}

/* `job` may be NULL. */
static bool has_job_exited(const json_t *job)
{
    return json_is_object(json_object_get(job, "lastRun")) &&
           json_object_get(job, "schedule") == NULL &&
           !json_is_object(json_object_get(job, "activeRun"));
}

/* The leader runs a job only for a service that starts and waits for it. `job` is its row
 * from before the start. */
static int run_exited_job(struct verb *v, const json_t *job)
{
    const char *path = cli_text(job, "path");
    json_auto_t *after = cli_jobs_below(v->s, path);
    const json_t *now = cli_job_of_service(after, path);
    if (json_is_object(json_object_get(now, "activeRun")) ||
        !cli_is(json_object_get(now, "lastRun"), "finishedAt",
                cli_text(json_object_get(job, "lastRun"), "finishedAt"))) {
        return CLI_DONE;
    }
    v->s->wants_json = false;
    v->s->out = v->s->err;
    cli_say(v->s, "%s: run", verb_service_name(v, path));
    if (verb_has(v, CLI_DRY_RUN)) {
        return CLI_DONE;
    }
    return cli_run_and_follow(v->s, cli_text(job, "id"), NULL, NULL);
}

int verb_read_jobs(struct verb *v, json_t **out)
{
    *out = cli_jobs_glance(v->s, v->group);
    if (*out == NULL) {
        cli_error(v->s, "The leader has not listed the project's jobs. Try again.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static int start_selection(struct verb *v, const struct mu_strings *apps)
{
    json_auto_t *jobs = NULL, *exited = json_array();
    size_t i;
    const json_t *job;
    int status = v->wishes.service_count > 0 ? verb_read_jobs(v, &jobs) : CLI_DONE;
    for (i = 0; status == CLI_DONE && i < v->wishes.service_count; i++) {
        const char *path = "";
        status = verb_service_id(v, v->wishes.services[i], &path);
        job = cli_job_of_service(jobs, path);
        if (has_job_exited(job)) {
            (void)json_array_append_new(exited, json_deep_copy(job));
        }
    }
    v->s->has_more_steps = json_array_size(exited) > 0;
    status = status != CLI_DONE ? status : cli_project_act(v->s, v->group, "start", apps);
    json_array_foreach (exited, i, job) {
        status = status != CLI_DONE ? status : run_exited_job(v, job);
    }
    return status;
}

static int act_on_selection(struct verb *v,
                            const json_t *project,
                            const char *action,
                            const struct verb_selection *selection)
{
    static const struct mu_strings all;
    const struct mu_strings *apps = selection->is_whole ? &all : &selection->paths;
    bool has_services = project != NULL && (selection->is_whole || apps->count > 0);
    /* A volume may exist without its service, as after `run`. */
    if (strcmp(action, "remove") == 0) {
        return verb_remove(v, project, selection);
    }
    if (!has_services) {
        return report_no_work(v, action);
    }
    v->s->skips_watch =
        (strcmp(action, "start") == 0 || strcmp(action, "restart") == 0) &&
        !verb_has(v, VERB_WAIT);
    if (strcmp(action, "start") == 0) {
        return start_selection(v, apps);
    }
    return strcmp(action, "restart") == 0 ? restart_selection(v, project, apps)
                                          : cli_project_act(v->s, v->group, action, apps);
}

/* The leader reports no project if it is hidden from the user, or if its name is too deep
 * or too long to be tracked. "Nothing to stop" would then be a false success. */
static int check_project_is_absent(struct verb *v)
{
    json_auto_t *apps = NULL;
    int status = cli_project_check_permission(v->s, v->group);
    status = status != CLI_DONE ? status : verb_read_apps(v, &apps);
    if (status == CLI_DONE && json_array_size(apps) > 0) {
        cli_error(v->s,
                  "%s has services, but its name is too long or has too many parts for a "
                  "project.",
                  v->group + 1);
        cli_hint(v->s, "Stop its services with 'muster app scale NAME 0'. Under a "
                       "shorter name, the project would start with empty volumes.");
        return CLI_FAILED;
    }
    return status;
}

static int change_state(struct verb *v, const char *action)
{
    json_auto_t *project = NULL;
    int status = cli_project_get(v->s, v->group, false, &project);
    if (status != CLI_DONE || v->s->lacks_route) {
        return status != CLI_DONE ? status : cli_project_refuse_off(v->s);
    }
    status = project != NULL ? verb_check_project_is_meant(v, project)
                             : check_project_is_absent(v);
    if (status != CLI_DONE) {
        return status;
    }
    struct verb_selection selection;
    status = verb_select(v, project, action, &selection);
    if (status == CLI_DONE) {
        status = act_on_selection(v, project, action, &selection);
    }
    mu_strings_release(&selection.paths);
    return status;
}

/* A leader without the route would blame a deployer's role. */
int verb_act(struct verb *v, const char *action, const struct mu_strings *apps)
{
    json_auto_t *project = NULL;
    int status = cli_project_get(v->s, v->group, false, &project);
    if (status != CLI_DONE || v->s->lacks_route) {
        return status != CLI_DONE ? status : cli_project_refuse_off(v->s);
    }
    if (apps == NULL) {
        status = verb_check_project_is_meant(v, project);
    }
    return status != CLI_DONE ? status : cli_project_act(v->s, v->group, action, apps);
}

static int take_down(struct verb *v)
{
    if (!verb_has(v, VERB_REMOVE_PROJECT)) {
        return change_state(v, verb_has(v, VERB_VOLUMES) ? "remove" : "down");
    }
    if (v->wishes.service_count > 0) {
        cli_error(v->s, "--remove-project takes no services. To remove some with their "
                        "volumes, use --volumes.");
        return CLI_USAGE;
    }
    return verb_act(v, "delete", NULL);
}

int verb_down(struct verb *v)
{
    int status = take_down(v);
    if (status == CLI_DONE && verb_has(v, VERB_RMI)) {
        verb_remove_local_images(v);
    }
    return status;
}

int verb_stop(struct verb *v)
{
    return change_state(v, "stop");
}

/* Docker Compose would delete such a volume, and the service would start without its
 * data. Only `up -V` does that here, because it can be undone. */
static int check_no_anonymous_volume(struct verb *v)
{
    size_t i;
    const json_t *row;
    json_auto_t *project = NULL, *list = NULL;
    struct verb_selection selection = {0};
    int status = cli_project_get(v->s, v->group, false, &project);
    status = status != CLI_DONE ? status : verb_select(v, project, "stop", &selection);
    status = status != CLI_DONE ? status : cli_get(v->s, "/muster/volumes", &list);
    json_array_foreach (json_object_get(list, "volumes"), i, row) {
        const char *app = cli_text(row, "app");
        if (status == CLI_DONE && cli_is(row, "kind", "anonymous") &&
            cli_is_volume(row, app, cli_text(row, "path")) &&
            plug_is_listed(&selection.paths, app)) {
            const char *name = verb_service_name(v, app);
            cli_error(
                v->s,
                "Nothing is changed, because '%s' has an anonymous volume. Leave -v "
                "out, and get a new one with 'muster compose up -d -V %s'.",
                name, name);
            status = CLI_CONFLICT;
        }
    }
    mu_strings_release(&selection.paths);
    return status;
}

int verb_rm(struct verb *v)
{
    int status = verb_has(v, VERB_ANONYMOUS) ? check_no_anonymous_volume(v) : CLI_DONE;
    if (status != CLI_DONE) {
        return status;
    }
    if (verb_has(v, VERB_STOP_FIRST)) {
        return verb_stop(v);
    }
    cli_hint(v->s, "Nothing to remove, because a stopped service has no container.");
    if (v->s->wants_json) {
        cli_print_json(v->s, json_pack("{sb}", "changed", false));
    }
    return CLI_DONE;
}

int verb_start(struct verb *v)
{
    return change_state(v, "start");
}

int verb_restart(struct verb *v)
{
    return change_state(v, "restart");
}
