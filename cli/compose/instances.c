/* See instances.h. */
#include "cli/compose/instances.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"

json_t *verb_sorted_tasks(const json_t *app)
{
    size_t i;
    json_t *task, *sorted = json_array();
    int64_t current = 0;
    json_array_foreach (json_object_get(app, "tasks"), i, task) {
        size_t at = i;
        while (at > 0 && strcmp(cli_text(json_array_get(sorted, at - 1), "staged"),
                                cli_text(task, "staged")) > 0) {
            at--;
        }
        (void)json_array_insert_new(sorted, at, json_copy(task));
        current += cli_is(task, "state", "running") &&
                   cli_is(task, "version", cli_text(app, "version")) &&
                   json_object_get(task, "canary") == NULL &&
                   json_object_get(task, "why") == NULL;
    }
    /* An old instance runs until its requests are answered. */
    json_array_foreach (sorted, i, task) {
        if (current >= cli_integer(app, "instances") &&
            cli_is(task, "state", "running") &&
            !cli_is(task, "version", cli_text(app, "version"))) {
            (void)json_object_set_new(task, "state", json_string("killing"));
        }
    }
    return sorted;
}

int verb_running_tasks_if_any(struct verb *v, const char *service, json_t **out)
{
    const char *id = NULL;
    json_auto_t *apps = NULL, *app = NULL;
    *out = json_array();
    int status = verb_service_id(v, service, &id);
    status = status != CLI_DONE ? status : verb_read_apps(v, &apps);
    if (status == CLI_DONE && cli_find(apps, "id", id) != NULL) {
        status = cli_view_app(v->s, id, &app);
    }
    size_t i;
    json_t *task;
    uint64_t count = 0, index = cli_count(&v->s->args, VERB_INDEX, 0);
    json_auto_t *tasks = verb_sorted_tasks(app);
    json_array_foreach (tasks, i, task) {
        if (cli_is(task, "state", "running") && (++count == index || index == 0)) {
            /* Of a database's instances, people mean the primary. */
            (void)json_array_insert(
                *out, cli_is(task, "role", "holder") ? 0 : json_array_size(*out), task);
        }
    }
    if (status == CLI_DONE && json_array_size(*out) == 0 && count > 0) {
        cli_error(v->s, "The highest --index of '%s' is %d.", service, (int)count);
        return CLI_NOT_FOUND;
    }
    return status;
}

int verb_running_tasks(struct verb *v, const char *service, json_t **out)
{
    int status = verb_running_tasks_if_any(v, service, out);
    if (status == CLI_DONE && json_array_size(*out) == 0) {
        cli_error(v->s, "The service '%s' is not running. See 'muster compose ps -a'.",
                  service);
        return CLI_NOT_FOUND;
    }
    return status;
}
