/* See states.h. */
#include "cli/verbs/states.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/views.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/projects/requests.h"

/* The paths of the named services. A service that was never released has none. */
static int find_named_apps(struct verb *v,
                           const json_t *project,
                           bool with_needs,
                           struct mu_strings *out)
{
    const char *name, *id = NULL;
    const json_t *is_named;
    if (v->wishes.service_count == 0) {
        return CLI_DONE;
    }
    json_auto_t *chosen = verb_chosen_services(v, with_needs);
    for (size_t i = 0; i < v->wishes.service_count; i++) {
        (void)json_object_set_new(chosen, v->wishes.services[i], json_true());
    }
    json_object_foreach (chosen, name, is_named) {
        int status = verb_service_id(v, name, &id);
        if (status != CLI_DONE) {
            return status;
        }
        mu_auto_free char *job = cli_job_id(id);
        if (cli_find(json_object_get(project, "apps"), "id", id) != NULL ||
            cli_find(json_object_get(project, "jobs"), "id", job) != NULL) {
            mu_strings_add(out, id);
        } else if (json_is_true(is_named)) {
            cli_hint(v->s, "Warning: '%s' is left out, because it was never released.",
                     name);
        }
    }
    return CLI_DONE;
}

static bool has_stopped_app(const json_t *project)
{
    size_t i;
    const json_t *app;
    bool has = false;
    json_array_foreach (json_object_get(project, "apps"), i, app) {
        has |= json_is_true(json_object_get(app, "stopped"));
    }
    return has;
}

/* A folder's name may be that of a group which has nothing to do with its file. */
static int check_project_is_meant(struct verb *v, const json_t *project)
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

/* The time to end is a part of an instance's definition. More than --timeout does no
 * harm, but less could cut a database's last write. No `apps` means all. */
static int
check_grace(struct verb *v, const json_t *project, const struct mu_strings *apps)
{
    size_t i;
    const json_t *row;
    if (!verb_has(v, VERB_GRACE)) {
        return CLI_DONE;
    }
    uint64_t wanted = cli_count(&v->s->args, VERB_GRACE, 0), longest = 0;
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        bool is_meant = apps->count == 0;
        for (size_t k = 0; k < apps->count; k++) {
            is_meant |= cli_is(row, "id", apps->v[k]);
        }
        if (!is_meant || cli_integer(row, "running") == 0 ||
            json_is_true(json_object_get(row, "holder"))) {
            continue;
        }
        json_auto_t *app = NULL;
        int status = cli_view_app(v->s, cli_text(row, "id"), &app);
        if (status != CLI_DONE) {
            return status;
        }
        uint64_t seconds = (uint64_t)cli_number(json_object_get(app, "definition"),
                                                "taskKillGracePeriodSeconds");
        if (seconds < wanted) {
            cli_error(v->s,
                      "--timeout cannot give '%s' more time than its stop_grace_period. "
                      "Release a longer one, or leave the flag out.",
                      verb_service_name(v, cli_text(row, "id")));
            return CLI_CONFLICT;
        }
        longest = seconds > longest ? seconds : longest;
    }
    if (longest > wanted) {
        cli_hint(v->s,
                 "Warning: Despite --timeout, the services keep their stop_grace_period "
                 "of up to %d s.",
                 (int)longest);
    }
    return CLI_DONE;
}

static int change_state(struct verb *v, const char *action)
{
    struct cli_session *s = v->s;
    bool starts = strcmp(action, "start") == 0, restarts = strcmp(action, "restart") == 0;
    json_auto_t *project = NULL;
    struct mu_strings apps = {0};
    int status = cli_project_get(s, v->group, false, &project);
    if (status != CLI_DONE || s->lacks_route) {
        return status != CLI_DONE ? status : cli_project_refuse_off(s);
    }
    status = check_project_is_meant(v, project);
    status = status != CLI_DONE ? status : find_named_apps(v, project, starts, &apps);
    /* An empty list would mean the whole project. */
    bool has_work = project != NULL && (apps.count > 0 || v->wishes.service_count == 0) &&
                    !(restarts && cli_is(project, "state", "down"));
    if (status == CLI_DONE && !has_work) {
        (starts ? cli_error
                : cli_hint)(s, "The project %s has nothing to %s.%s", v->group + 1,
                            starts || restarts ? action : "stop",
                            starts || restarts ? " Use 'muster compose up'." : "");
        status = starts ? CLI_NOT_FOUND : CLI_DONE;
        if (s->wants_json) {
            cli_print_json(s, json_pack("{sb}", "changed", false));
        }
    } else if (status == CLI_DONE) {
        status = check_grace(v, project, &apps);
        status =
            status != CLI_DONE ? status : cli_project_act(s, v->group, action, &apps);
    }
    if (status == CLI_DONE && has_work && restarts && has_stopped_app(project)) {
        s->wants_json = false;
        s->out = s->err;
        status = cli_project_act(s, v->group, "start", &apps);
    }
    mu_strings_release(&apps);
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
        status = check_project_is_meant(v, project);
        status = status != CLI_DONE ? status
                                    : check_grace(v, project, &(struct mu_strings){0});
    }
    return status != CLI_DONE ? status : cli_project_act(v->s, v->group, action, apps);
}

int verb_down(struct verb *v)
{
    if (!verb_has(v, VERB_VOLUMES)) {
        return change_state(v, "down");
    }
    if (v->wishes.service_count > 0) {
        cli_error(v->s, "--volumes is only for the whole project. 'muster app delete' "
                        "removes one service.");
        return CLI_USAGE;
    }
    return verb_act(v, "delete", NULL);
}

int verb_stop(struct verb *v)
{
    return change_state(v, "stop");
}

int verb_start(struct verb *v)
{
    return change_state(v, "start");
}

int verb_restart(struct verb *v)
{
    return change_state(v, "restart");
}
