/* See emit.h. */
#include "machine/emit.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/log_fields.h"
#include "base/vec.h"
#include "machine/deployments/planner.h"
#include "machine/machine.h"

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

const struct mu_deployment_step *emit_keep_steps(struct scheduler *s,
                                                 const struct planner_plan *plan)
{
    /* The plan may be freed with its deployment before the driver reads the steps. */
    struct mu_deployment_step *steps =
        mu_arena_calloc(&s->arena, plan->step_count, sizeof(*steps));
    for (size_t i = 0; i < plan->step_count; i++) {
        size_t count = plan->steps[i].count;
        struct mu_deployment_action *actions =
            mu_arena_calloc(&s->arena, count, sizeof(*actions));
        for (size_t a = 0; a < count; a++) {
            actions[a].kind = plan->steps[i].actions[a].kind;
            actions[a].app_id =
                mu_arena_strdup(&s->arena, plan->steps[i].actions[a].app_id);
        }
        steps[i] = (struct mu_deployment_step){.actions = actions, .count = count};
    }
    return steps;
}
