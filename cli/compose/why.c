/* See why.h. */
#include "cli/compose/why.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/app_views.h"
#include "cli/commands/logs.h"
#include "cli/compose/job_status.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/views.h"
#include "cli/logs/failure.h"
#include "cli/logs/writers.h"
#include "cli/output/advice.h"
#include "cli/output/service_name.h"
#include "cli/projects/commands.h"
#include "system/clock.h"

static void say_service_state(struct cli_session *s, const json_t *app)
{
    const char *name = cli_service_name(s, cli_text(app, "id"));
    int running = (int)cli_integer(app, "running");
    int wanted = (int)cli_integer(app, "instances");
    if (json_object_get(app, "outage_why") != NULL) {
        cli_say(s, "%s.", cli_text(app, "outage_why"));
    } else if (cli_is(app, "status", "suspended")) {
        cli_say(s, "%s is stopped.", name);
    } else if (!cli_row_is_service(app)) {
        cli_say(s, "%s is %s.", name, cli_text(app, "status"));
    } else if (running > wanted) {
        cli_say(s, "%s is %s. It runs %d instead of %d instances.", name,
                cli_text(app, "status"), running, wanted);
    } else {
        cli_say(s, "%s is %s. %d of %d instances run.", name, cli_text(app, "status"),
                running, wanted);
    }
}

static void say_failed_instance(struct cli_session *s, const char *id, const char *task)
{
    cli_say_last_output(s, task);
    cli_client_reset_patience(s->client);
    mu_auto_free char *command = cli_advice_for_app(s, "logs", id);
    cli_say(s, "To see the whole log: %s", command);
}

struct explanation {
    struct verb *v;
    const json_t *release; /* the project's last one */
    bool has_told_release; /* a service has explained why that release has failed */
};

static void say_release_failure(struct explanation *e, const json_t *failure)
{
    struct cli_session *s = e->v->s;
    const char *end = json_is_true(json_object_get(failure, "rolled_back"))
                          ? ", and was rolled back"
                          : "";
    /* Times have one format, so strcmp() orders them. */
    if (cli_is(e->release, "outcome", "failed") &&
        strcmp(cli_text(failure, "at"), cli_text(e->release, "at")) >= 0) {
        e->has_told_release = true;
        cli_say(s, "Release %d has failed%s. %s", (int)cli_integer(e->release, "number"),
                end, cli_text(failure, "reason"));
    } else {
        cli_say(s, "Its last release has failed%s. %s", end, cli_text(failure, "reason"));
    }
}

/* The service keeps the record until its next change, but the user has moved on. */
static bool is_failure_outdated(const struct explanation *e, const json_t *failure)
{
    return json_is_true(json_object_get(failure, "rolled_back")) &&
           cli_is(e->release, "outcome", "succeeded") &&
           strcmp(cli_text(failure, "at"), cli_text(e->release, "at")) < 0;
}

static int explain_service(struct explanation *e, const char *id)
{
    struct cli_session *s = e->v->s;
    json_auto_t *app = NULL;
    int status = cli_view_app(s, id, &app);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *failure = json_object_get(app, "release_failure");
    say_service_state(s, app);
    cli_say_app_reasons(s, app);
    const json_t *newest =
        cli_say_present_failures(s, json_object_get(app, "failures"), 5);
    if (newest != NULL) {
        say_failed_instance(s, id, cli_text(newest, "task"));
    } else if (failure != NULL && !is_failure_outdated(e, failure)) {
        say_release_failure(e, failure);
        cli_say_release_output(s, failure);
    }
    return CLI_DONE;
}

static void say_job_status(struct cli_session *s, const json_t *job)
{
    const struct verb_job_status status = verb_job_status(job, rt_clock_wall_ms());
    cli_say(s, "%s: %s", cli_service_name(s, cli_text(job, "path")), status.text);
    free(status.text);
}

static void say_failed_run(struct cli_session *s, const json_t *job)
{
    mu_auto_free char *path =
        mu_xasprintf("/muster/jobs/%s/runs?limit=1", cli_text(job, "id"));
    json_auto_t *response = cli_peek_json(s, path);
    const json_t *run = json_array_get(json_object_get(response, "runs"), 0);
    const json_t *tasks = json_object_get(run, "tasks");
    if (json_array_size(tasks) > 0) {
        const json_t *last = json_array_get(tasks, json_array_size(tasks) - 1);
        say_failed_instance(s, cli_text(job, "path"), cli_text(last, "id"));
    }
}

static int explain_named_service(struct explanation *e, const json_t *jobs)
{
    struct verb *v = e->v;
    const char *id;
    int status = verb_service_id(v, v->wishes.services[0], &id);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *job = cli_job_of_service(jobs, id);
    if (job == NULL) {
        return explain_service(e, id);
    }
    say_job_status(v->s, job);
    bool has_runs = json_object_get(job, "lastRun") != NULL ||
                    json_object_get(job, "activeRun") != NULL;
    status = has_runs ? cli_print_runs_of_job(v->s, cli_text(job, "id")) : CLI_DONE;
    if (status == CLI_DONE && json_object_get(job, "activeRun") == NULL &&
        cli_is(json_object_get(job, "lastRun"), "status", "FAILED")) {
        say_failed_run(v->s, job);
    }
    return status;
}

static int explain_all_services(struct explanation *e, const json_t *jobs)
{
    size_t i;
    const json_t *row;
    json_auto_t *apps = NULL;
    int status = verb_read_apps(e->v, &apps);
    json_array_foreach (apps, i, row) {
        /* An owner of volumes is not in the Compose file, so only its problems matter. */
        bool is_quiet = !cli_row_is_service(row) && (cli_is(row, "status", "running") ||
                                                     cli_is(row, "status", "suspended"));
        if (status == CLI_DONE && !is_quiet) {
            status = explain_service(e, cli_text(row, "id"));
        }
    }
    json_array_foreach (jobs, i, row) {
        if (!json_is_true(json_object_get(row, "once"))) {
            say_job_status(e->v->s, row);
        }
    }
    return status;
}

int verb_explain(struct verb *v, const json_t *project)
{
    struct explanation e = {.v = v, .release = json_object_get(project, "release")};
    json_auto_t *jobs = cli_jobs_below(v->s, v->group);
    cli_project_say_state(v->s, v->group + 1, project);
    if (v->wishes.service_count > 0) {
        return explain_named_service(&e, jobs);
    }
    int status = explain_all_services(&e, jobs);
    if (!e.has_told_release) {
        cli_project_say_release_reason(v->s, e.release);
    }
    return status;
}
