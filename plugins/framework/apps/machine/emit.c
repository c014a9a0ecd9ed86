/* See emit.h. */
#include "machine/emit.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/log_fields.h"
#include "base/vec.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/planner.h"
#include "machine/machine.h"
#include "machine/rows.h"
#include "machine/tasks/tasks.h"

struct scheduler_effect *emit(struct scheduler *s, uint32_t type)
{
    MU_VEC_PUSH_ZERO(s->out);
    /* The pointer is valid only until the next effect is emitted, because the list may be
     * reallocated when it grows. */
    struct scheduler_effect *fx = &s->out->v[s->out->count - 1];
    fx->type = type;
    return fx;
}

void emit_begin(struct scheduler *s, struct scheduler_effects *out)
{
    s->out = out;
    /* The driver has published the events of the last step, so nothing borrows these
     * values. */
    mu_arena_reset(&s->arena);
    for (size_t i = 0; i < s->arena_apps.count; i++) {
        mu_app_unref(s->arena_apps.v[i]);
    }
    MU_VEC_CLEAR(&s->arena_apps);
}

void emit_log(struct scheduler *s, int level, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *text = log_line_format(fmt, args);
    va_end(args);
    struct scheduler_effect *fx = emit(s, SCHED_FX_LOG);
    fx->level = level;
    fx->text = text;
}

void emit_send(struct scheduler *s, struct mu_msg *msg)
{
    /* Every message to the master names the framework, except the first SUBSCRIBE. */
    msg->framework_id = s->framework_id;
    mu_msg_move(&emit(s, SCHED_FX_SEND)->msg, msg);
}

const struct mu_app *emit_keep_app(struct scheduler *s, const struct mu_app *app)
{
    MU_VEC_PUSH(&s->arena_apps, mu_app_ref(app));
    return app;
}

struct mu_event *emit_event(struct scheduler *s, uint32_t type)
{
    struct mu_event *ev = &emit(s, SCHED_FX_EVENT)->event;
    ev->struct_size = sizeof(*ev);
    ev->type = type;
    ev->wall_ms = s->now.wall_ms;
    return ev;
}

const struct mu_deployment_step *emit_copy_steps(struct mu_arena *arena,
                                                 const struct mu_deployment_step *from,
                                                 size_t count)
{
    struct mu_deployment_step *steps = mu_arena_calloc(arena, count, sizeof(*steps));
    for (size_t i = 0; i < count; i++) {
        struct mu_deployment_action *actions =
            mu_arena_calloc(arena, from[i].count, sizeof(*actions));
        for (size_t a = 0; a < from[i].count; a++) {
            actions[a].kind = from[i].actions[a].kind;
            actions[a].app_id = mu_arena_strdup(arena, from[i].actions[a].app_id);
        }
        steps[i] =
            (struct mu_deployment_step){.actions = actions, .count = from[i].count};
    }
    return steps;
}

const struct mu_deployment_step *emit_keep_steps(struct scheduler *s,
                                                 const struct planner_plan *plan)
{
    /* The plan may be freed with its deployment before the driver reads the steps. */
    return emit_copy_steps(&s->arena, plan->steps, plan->step_count);
}

/* ---- events about tasks and deployments ---- */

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
        memcpy(ports, task_ports(t), t->port_count * sizeof(*ports));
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
    struct mu_event second = *ev;
    ev->has_crashed = t->has_crashed && mu_task_state_is_terminal(t->state);
    ev->lacked_memory = ev->has_crashed && t->lacked_memory;
    second.type = MU_EV_INSTANCE_CHANGED;
    second.text = NULL;
    *emit_event(s, second.type) = second;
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
    row->undoes = mu_arena_strdup(&s->arena, row->undoes);
    row->author = mu_arena_strdup(&s->arena, row->author);
    row->affected = keep_texts(s, row->affected, row->affected_count);
    row->pods = keep_texts(s, row->pods, row->pod_count);
    row->steps = emit_keep_steps(s, &d->plan);
    struct mu_event *ev = emit_event(s, type);
    ev->version_ms = d->version_ms;
    ev->deployment = row;
    ev->text = mu_arena_strdup(&s->arena, reason);
}
