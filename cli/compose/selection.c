/* See selection.h. */
#include "cli/compose/selection.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"

struct selecting {
    struct verb *v;
    const char *action;
    json_t *chosen;  /* service name -> path */
    json_t *orphans; /* the names of those that keep running */
    struct verb_selection *out;
};

/* The `pre_start` hooks of a service run as jobs with names like web-pre-start-1. */
static bool is_among_services(json_t *paths, const char *path, bool is_job)
{
    static const char hook[] = "-pre-start-";
    const char *name;
    const json_t *service;
    json_object_foreach (paths, name, service) {
        size_t len = json_string_length(service);
        if (strncmp(path, json_string_value(service), len) == 0 &&
            (path[len] == '\0' ||
             (is_job && strncmp(path + len, hook, strlen(hook)) == 0))) {
            return true;
        }
    }
    return false;
}

static int choose_paths(struct selecting *w, const json_t *project)
{
    struct verb *v = w->v;
    const char *name, *id = NULL;
    const json_t *is_named;
    json_auto_t *names = verb_chosen_services(v, strcmp(w->action, "start") == 0);
    for (size_t i = 0; i < v->wishes.service_count; i++) {
        (void)json_object_set_new(names, v->wishes.services[i], json_true());
    }
    json_object_foreach (names, name, is_named) {
        int status = verb_service_id(v, name, &id);
        if (status != CLI_DONE) {
            return status;
        }
        (void)json_object_set_new(w->chosen, name, json_string(id));
        mu_auto_free char *job = cli_job_id(id);
        if (json_is_true(is_named) &&
            cli_find(json_object_get(project, "apps"), "id", id) == NULL &&
            cli_find(json_object_get(project, "jobs"), "id", job) == NULL) {
            cli_hint(v->s, "Warning: '%s' is left out, because it was never deployed.",
                     name);
        }
    }
    return CLI_DONE;
}

/* A service of an inactive profile is no orphan, and neither is an app of a subgroup. */
static bool is_orphan_service(const struct verb *v, const char *path, bool is_job)
{
    return v->outline != NULL && strchr(verb_service_name(v, path), '/') == NULL &&
           !is_among_services(json_object_get(v->outline, "ids"), path, is_job);
}

static void
select_row(struct selecting *w, const json_t *row, const char *path, bool is_job)
{
    struct verb *v = w->v;
    bool is_orphan = is_orphan_service(v, path, is_job);
    bool is_stopped = json_is_true(json_object_get(row, is_job ? "paused" : "stopped"));
    bool is_active = is_job || cli_integer(row, "instances") > 0;
    bool starts = strcmp(w->action, "start") == 0 || strcmp(w->action, "restart") == 0;
    if (is_among_services(w->chosen, path, is_job) ||
        (is_orphan && verb_has(v, VERB_DOWN_ORPHANS))) {
        /* The leader starts each listed service, even one whose file says `replicas: 0`.
         */
        if (!starts || is_active || is_stopped || v->wishes.service_count > 0) {
            mu_strings_add(&w->out->paths, path);
        }
        return;
    }
    w->out->is_whole &= !is_active && !starts && strcmp(w->action, "remove") != 0;
    if (is_orphan && is_active && !is_stopped && !starts &&
        v->wishes.service_count == 0) {
        (void)json_array_append_new(w->orphans, json_string(verb_service_name(v, path)));
    }
}

char *verb_job_path(const json_t *row)
{
    char *path = mu_xasprintf("/%s", cli_text(row, "id"));
    for (char *dot = path; (dot = strchr(dot, '.')) != NULL;) {
        *dot = '/';
    }
    return path;
}

int verb_select(struct verb *v,
                const json_t *project,
                const char *action,
                struct verb_selection *out)
{
    *out = (struct verb_selection){.is_whole = v->wishes.service_count == 0};
    if (v->outline == NULL && out->is_whole) {
        return CLI_DONE;
    }
    json_auto_t *chosen = json_object(), *orphans = json_array();
    struct selecting w = {v, action, chosen, orphans, out};
    int status = choose_paths(&w, project);
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        if (!json_is_true(json_object_get(row, "holder"))) {
            select_row(&w, row, cli_text(row, "id"), false);
        }
    }
    json_array_foreach (json_object_get(project, "jobs"), i, row) {
        mu_auto_free char *path = verb_job_path(row);
        select_row(&w, row, path, true);
    }
    if (status == CLI_DONE && json_array_size(orphans) > 0) {
        mu_auto_free char *names = cli_joined(orphans);
        cli_hint(v->s,
                 "Warning: These apps and jobs are left alone, because the files lack "
                 "them: %s. 'muster compose down --remove-orphans' includes them.",
                 names);
    }
    return status;
}
