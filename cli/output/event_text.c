/* See event_text.h. */
#include "cli/output/event_text.h"

#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"

/* Append ": TEXT", if there is one. */
static void put_reason(const char *text, struct mu_buf *out)
{
    if (text[0] != '\0') {
        (void)mu_buf_printf(out, ": %s", text);
    }
}

static const char *task_of(const json_t *event, struct plug_task_name *room)
{
    return plug_task_name(cli_text(event, "taskId"), room);
}

static void put_task(const json_t *event, struct mu_buf *out)
{
    char state[CLI_AMOUNT_TEXT];
    bool has_ended = cli_is(event, "taskStatus", "TASK_FAILED") ||
                     cli_is(event, "taskStatus", "TASK_FINISHED");
    (void)mu_buf_printf(
        out, "%s %s %s on %s", task_of(event, &(struct plug_task_name){0}),
        has_ended ? "has" : "is", cli_format_state(cli_text(event, "taskStatus"), state),
        cli_text(event, "host"));
    put_reason(cli_text(event, "message"), out);
}

static void put_health(const json_t *event, struct mu_buf *out)
{
    bool is_alive = json_is_true(json_object_get(event, "alive"));
    (void)mu_buf_printf(out, "%s is %s", task_of(event, &(struct plug_task_name){0}),
                        is_alive ? "healthy" : "unhealthy");
}

static void put_failed_check(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%s has failed a health check",
                        task_of(event, &(struct plug_task_name){0}));
}

static void put_unhealthy_kill(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%s is killed, because it is unhealthy",
                        task_of(event, &(struct plug_task_name){0}));
    put_reason(cli_text(event, "reason"), out);
}

static void put_step(const json_t *event, struct mu_buf *out)
{
    static const char *const actions[][2] = {{"StartApplication", "start"},
                                             {"StopApplication", "stop"},
                                             {"ScaleApplication", "scale"},
                                             {"RestartApplication", "restart"}};
    (void)mu_buf_printf(out,
                        "deployment %s:", cli_text(json_object_get(event, "plan"), "id"));
    const json_t *step = json_object_get(event, "currentStep");
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(step, "actions"), i, one) {
        const char *action = cli_text(one, "action");
        for (size_t k = 0; k < MU_COUNT_OF(actions); k++) {
            action = strcmp(action, actions[k][0]) == 0 ? actions[k][1] : action;
        }
        (void)mu_buf_printf(out, "%s %s %s", i == 0 ? "" : ",", action,
                            cli_text(one, "app"));
    }
}

static void put_success(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "deployment %s is complete", cli_text(event, "id"));
}

static void put_failure(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "deployment %s has ended early", cli_text(event, "id"));
    put_reason(cli_text(event, "reason"), out);
}

static void put_failed_release(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "the release of %s has failed", cli_text(event, "appId"));
    put_reason(cli_text(event, "reason"), out);
}

static void put_refusal(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_puts(out, "a change was refused");
    put_reason(cli_text(event, "reason"), out);
}

static void put_end_of_app(const json_t *event, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%s is deleted", cli_text(event, "appId"));
}

/* For an event of an unknown type, append its name and all its string members. */
static void put_unknown(json_t *event, struct mu_buf *out)
{
    (void)mu_buf_puts(out, cli_text(event, "eventType"));
    const char *name;
    json_t *value;
    json_object_foreach (event, name, value) {
        if (json_is_string(value) && strcmp(name, "eventType") != 0 &&
            strcmp(name, "timestamp") != 0) {
            (void)mu_buf_printf(out, " %s=%s", name, json_string_value(value));
        }
    }
}

bool cli_event_text(json_t *event, struct mu_buf *out)
{
    static const struct {
        const char *type;
        /* NULL: the event is not shown, because it repeats other events */
        void (*put)(const json_t *event, struct mu_buf *out);
    } rows[] = {
        {"status_update_event", put_task},
        {"instance_changed_event", NULL},
        {"health_status_changed_event", put_health},
        {"instance_health_changed_event", NULL},
        {"failed_health_check_event", put_failed_check},
        {"unhealthy_instance_kill_event", put_unhealthy_kill},
        {"api_post_event", NULL},
        {"group_change_success", NULL},
        {"group_change_failed", put_refusal},
        {"deployment_info", put_step},
        {"deployment_step_success", NULL},
        {"deployment_success", put_success},
        {"deployment_failed", put_failure},
        {"release_failed_event", put_failed_release},
        {"app_terminated_event", put_end_of_app},
        {"event_stream_attached", NULL},
        {"event_stream_detached", NULL},
    };
    const char *type = cli_text(event, "eventType");
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        if (strcmp(rows[i].type, type) == 0) {
            if (rows[i].put != NULL) {
                rows[i].put(event, out);
            }
            return rows[i].put != NULL;
        }
    }
    put_unknown(event, out);
    return true;
}
