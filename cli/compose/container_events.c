/* See container_events.h. */
#include "cli/compose/container_events.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/events.h"
#include "cli/connection/addresses.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "kit/texts.h"

struct event_watch {
    struct verb *v;
    struct mu_strings paths; /* none: all services */
    json_t *running;         /* the keys are task ids */
};

static bool is_watched(const struct event_watch *w, const char *app)
{
    return w->paths.count > 0 ? plug_is_listed(&w->paths, app)
                              : cli_is_below(app, w->v->group) &&
                                    strchr(verb_service_name(w->v, app), '/') == NULL;
}

/* Returns NULL for an event that Docker Compose would not have. A task reports that it
 * runs again with each change of its health. */
static const char *action_of_event(struct event_watch *w, const json_t *event)
{
    static const char *const ends[] = {"TASK_FINISHED", "TASK_FAILED", "TASK_KILLED",
                                       "TASK_GONE", "TASK_GONE_BY_OPERATOR"};
    const char *task = cli_text(event, "taskId");
    if (cli_is(event, "eventType", "health_status_changed_event")) {
        return json_is_true(json_object_get(event, "alive")) ? "health_status: healthy"
                                                             : "health_status: unhealthy";
    }
    if (!cli_is(event, "eventType", "status_update_event")) {
        return NULL;
    }
    if (plug_is_among(cli_text(event, "taskStatus"), ends, MU_COUNT_OF(ends))) {
        (void)json_object_del(w->running, task); /* it may never have run */
        return "die";
    }
    if (!cli_is(event, "taskStatus", "TASK_RUNNING") ||
        json_object_get(w->running, task) != NULL) {
        return NULL;
    }
    (void)json_object_set_new(w->running, task, json_true());
    return "start";
}

static void on_cluster_event(void *arg, const json_t *event)
{
    struct event_watch *w = arg;
    struct cli_session *s = w->v->s;
    const char *app = cli_text(event, "appId");
    const char *action = is_watched(w, app) ? action_of_event(w, event) : NULL;
    if (action == NULL) {
        return;
    }
    const char *service = verb_service_name(w->v, app),
               *time = cli_text(event, "timestamp");
    const char *id = cli_text(
        event, json_object_get(event, "taskId") != NULL ? "taskId" : "instanceId");
    if (!s->wants_json) {
        cli_say(s, "%s container %s %s (service=%s)", time, action, id, service);
        return;
    }
    json_auto_t *row =
        json_pack("{ss ss ss ss ss s{}}", "time", time, "type", "container", "service",
                  service, "id", id, "action", action, "attributes");
    mu_auto_free char *line = json_dumps(row, JSON_COMPACT | JSON_ENSURE_ASCII);
    cli_write(s, line, strlen(line));
    cli_write(s, "\n", 1);
}

static int note_running_tasks(struct event_watch *w)
{
    size_t i, k;
    const json_t *row, *task;
    json_auto_t *apps = NULL;
    int status = verb_read_apps(w->v, &apps);
    json_array_foreach (apps, i, row) {
        json_auto_t *app = NULL;
        if (status == CLI_DONE && is_watched(w, cli_text(row, "id"))) {
            status = cli_view_app(w->v->s, cli_text(row, "id"), &app);
        }
        json_array_foreach (json_object_get(app, "tasks"), k, task) {
            if (cli_is(task, "state", "running")) {
                (void)json_object_set_new(w->running, cli_text(task, "id"), json_true());
            }
        }
    }
    return status;
}

int verb_events(struct verb *v)
{
    json_auto_t *running = json_object();
    struct event_watch w = {.v = v, .running = running};
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < v->wishes.service_count; i++) {
        const char *path = "";
        status = verb_service_id(v, v->wishes.services[i], &path);
        mu_strings_add(&w.paths, path);
    }
    status = status != CLI_DONE ? status : note_running_tasks(&w);
    status = status != CLI_DONE ? status : cli_events_follow(v->s, on_cluster_event, &w);
    mu_strings_release(&w.paths);
    return status;
}
