/* See emit_events.h. */
#include "machine/emit_events.h"

#include <string.h>

#include "machine/deployments/deployments.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/rows.h"
#include "machine/tasks/tasks.h"

static const struct mu_check_result *
keep_results(struct scheduler *s, const struct mu_check_result *v, size_t count)
{
    struct mu_check_result *out = mu_arena_calloc(&s->arena, count, sizeof(*out));
    for (size_t i = 0; i < count; i++) {
        out[i] = v[i];
        out[i].cause = mu_arena_strdup(&s->arena, v[i].cause);
        out[i].content_type = mu_arena_strdup(&s->arena, v[i].content_type);
        out[i].body = mu_arena_strdup(&s->arena, v[i].body);
    }
    return out;
}

/* Copy the row of t, because t may be freed before the driver publishes the event. */
static const struct mu_app_task_row *keep_task(struct scheduler *s,
                                               const struct sched_task *t)
{
    struct mu_app_task_row *row = MU_ARENA_NEW(&s->arena, struct mu_app_task_row);
    row_of_task(t, row);
    row->id = mu_arena_strdup(&s->arena, row->id);
    row->app_id = mu_arena_strdup(&s->arena, row->app_id);
    row->agent_id = mu_arena_strdup(&s->arena, row->agent_id);
    row->host = mu_arena_strdup(&s->arena, row->host);
    row->ip = mu_arena_strdup(&s->arena, row->ip);
    uint16_t *ports = mu_arena_calloc(&s->arena, t->port_count, sizeof(*ports));
    if (t->port_count > 0) {
        memcpy(ports, t->ports, t->port_count * sizeof(*ports));
    }
    row->ports = ports;
    row->checks = keep_results(s, row->checks, row->check_count);
    /* The row borrows the definition from t. */
    emit_keep_app(s, row->app);
    return row;
}

struct mu_event *
emit_task_news(struct scheduler *s, uint32_t type, const struct sched_task *t)
{
    const struct mu_app_task_row *row = keep_task(s, t);
    struct mu_event *ev = emit_event(s, type);
    ev->app_id = row->app_id;
    ev->version_ms = row->version_ms;
    ev->task = row;
    return ev;
}

void emit_instance_event(struct scheduler *s, const struct sched_task *t)
{
    emit_task_news(s, MU_EV_INSTANCE_CHANGED, t)->condition = row_condition(t);
}

void emit_task_event(struct scheduler *s, const struct sched_task *t, const char *message)
{
    /* Like Marathon, send two events for each change: one about the task and one about
     * the instance. */
    struct mu_event *ev = emit_task_news(s, MU_EV_STATUS_UPDATE, t);
    ev->text = mu_arena_strdup(&s->arena, message != NULL ? message : "");
    ev->condition = row_condition(t);
    emit_instance_event(s, t);
}

static const char *const *
keep_texts(struct scheduler *s, const char *const *texts, size_t count)
{
    const char **out = mu_arena_calloc(&s->arena, count, sizeof(*out));
    for (size_t i = 0; i < count; i++) {
        out[i] = mu_arena_strdup(&s->arena, texts[i]);
    }
    return out;
}

void emit_deployment_event(struct scheduler *s,
                           uint32_t type,
                           const struct deployment *d,
                           const char *reason)
{
    struct mu_deployment_row *row = MU_ARENA_NEW(&s->arena, struct mu_deployment_row);
    row_of_deployment(d, row);
    /* Copy the strings, because d may be freed before the driver publishes the event. */
    row->id = mu_arena_strdup(&s->arena, row->id);
    row->affected = keep_texts(s, row->affected, row->affected_count);
    row->pods = keep_texts(s, row->pods, row->pod_count);
    row->steps = emit_keep_steps(s, &d->plan);
    struct mu_event *ev = emit_event(s, type);
    ev->version_ms = d->version_ms;
    ev->deployment = row;
    ev->text = mu_arena_strdup(&s->arena, reason);
}
