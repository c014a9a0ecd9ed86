/* See effects.h. */
#include "agent/machine/effects.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/log_fields.h"

void agent_record_release(struct agent_record *r)
{
    mu_task_info_unref(r->task);
    mu_framework_info_release(&r->framework);
    free(r->sandbox);
    mu_checks_release(&r->checks);
    mu_check_results_release(&r->results);
    mu_resources_release(&r->made);
    mu_operation_release(&r->operation);
    mu_operation_status_release(&r->operation_status);
    free(r->data);
    mu_external_volumes_release(&r->attached);
    free(r->executor_address);
    free(r->scheduler_address);
    *r = (struct agent_record){0};
}

void agent_effects_release(struct agent_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        struct agent_effect *e = &fx->v[i];
        free(e->text);
        mu_msg_release(&e->msg);
        agent_record_release(&e->record);
        mu_task_info_unref(e->task);
        free(e->sandbox);
        mu_pairs_release(&e->env);
        mu_probe_release(&e->probe);
        mu_resources_release(&e->resources);
    }
    MU_VEC_RELEASE(fx);
}

struct agent_effect *agent_emit(struct agent *a, enum agent_effect_type type)
{
    MU_VEC_PUSH_ZERO(a->out);
    /* The next effect may move the array. So callers fill in the returned effect at once,
     * and do not keep the pointer. */
    struct agent_effect *e = &a->out->v[a->out->count - 1];
    e->type = type;
    return e;
}

void agent_log(struct agent *a, int level, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    char *text = log_line_format(fmt, ap);
    va_end(ap);
    struct agent_effect *e = agent_emit(a, AGENT_FX_LOG);
    e->level = level;
    e->text = text;
}

struct agent_effect *
agent_emit_container(struct agent *a, enum agent_effect_type type, const struct task *t)
{
    struct agent_effect *e = agent_emit(a, type);
    e->container_id = t->container_id;
    e->task = mu_task_info_ref(t->info);
    e->sandbox = mu_xstrdup(t->sandbox);
    mu_pairs_copy(&e->env, &t->env);
    memcpy(e->containerizer, t->containerizer, sizeof(e->containerizer));
    return e;
}

struct mu_msg *agent_emit_send(struct agent *a, enum mu_msg_type type)
{
    MU_PRE(a->master.id != 0);
    struct agent_effect *e = agent_emit(a, AGENT_FX_SEND);
    e->link = a->master.id;
    mu_msg_init(&e->msg, type);
    e->msg.agent_id = a->info.id;
    return &e->msg;
}

struct mu_msg *
agent_emit_tell(struct agent *a, const struct executor *x, enum mu_msg_type type)
{
    struct agent_effect *e = agent_emit(a, AGENT_FX_TELL);
    e->container_id = x->container_id;
    mu_msg_init(&e->msg, type);
    e->msg.framework_id = x->framework.id;
    e->msg.executor_id = x->info->id;
    return &e->msg;
}
