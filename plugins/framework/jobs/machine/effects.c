/* See effects.h. */
#include "machine/effects.h"

#include <stdarg.h>

#include "base/log_fields.h"
#include "machine/waiting.h"

struct owned_row {
    struct jobs_row view;
    struct mu_strings texts;
};

/* struct job_result is made for borrowed strings, but an effect owns them. */
static void free_const(const void *p)
{
    free((void *)(uintptr_t)p);
}

struct jobs_effect *jobs_effects_add(struct jobs_effects *fx, enum jobs_effect_type type)
{
    MU_VEC_PUSH_ZERO(fx);
    fx->v[fx->count - 1].type = type;
    return &fx->v[fx->count - 1];
}

void jobs_effect_release(struct jobs_effect *fx)
{
    free(fx->text);
    mu_msg_release(&fx->msg);
    for (size_t i = 0; i < fx->record_count; i++) {
        jobs_record_release(&fx->records[i]);
    }
    free(fx->records);
    free_const(fx->result.text);
    free_const(fx->result.job_id);
    free_const(fx->result.path);
    if (fx->result.run != NULL) {
        struct owned_row *row =
            mu_container_of(fx->result.run, struct owned_row, view.row);
        mu_strings_release(&row->texts);
        free(row);
    }
    *fx = (struct jobs_effect){0};
}

void jobs_effects_release(struct jobs_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        jobs_effect_release(&fx->v[i]);
    }
    MU_VEC_RELEASE(fx);
}

void jobs_emit_send(struct jobs_machine *m, struct mu_msg *msg)
{
    msg->framework_id = m->framework_id;
    mu_msg_move(&jobs_effects_add(m->out, JOBS_FX_SEND)->msg, msg);
}

void jobs_emit_log(struct jobs_machine *m, int level, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *text = log_line_format(fmt, args);
    va_end(args);
    struct jobs_effect *fx = jobs_effects_add(m->out, JOBS_FX_LOG);
    fx->level = level;
    fx->text = text;
}

void jobs_row_fill(const struct jobs_machine *m,
                   const struct jobs_run *r,
                   struct jobs_row *out)
{
    const struct jobs_run_record *rec = &r->rec;
    out->row = (struct job_run_row){
        .id = r->id,
        .job_id = r->entry->id,
        .framework_id = MU_ID_EMPTY(m->framework_id) ? NULL : m->framework_id.s,
        .state = rec->state,
        .cause = rec->cause,
        .due_ms = rec->due_ms,
        .created_ms = rec->created_ms,
        .finished_ms = rec->finished_ms,
        .missed_count = rec->missed_count,
        .reason = rec->reason,
        .tasks = out->tasks,
        .task_count = rec->task_count,
        .attempts = rec->attempts,
        .wait = jobs_wait_of_run(m, r),
        .detail_at = rec->detail_at,
        .is_stopped_by_user = rec->is_stopped_by_user,
    };
    for (size_t i = 0; i < rec->task_count; i++) {
        const struct jobs_attempt *a = &rec->tasks[i];
        out->tasks[i] = (struct job_task_row){
            .id = a->task_id,
            .agent_id = a->agent_id,
            .host = a->host,
            .state = a->state,
            .launched_ms = a->launched_ms,
            .started_ms = a->started_ms,
            .finished_ms = a->finished_ms,
            .has_exited = a->has_exited,
            .exit_status = a->exit_status,
            .message = a->message,
        };
    }
}

static void own_text(struct owned_row *row, const char **text)
{
    if (*text != NULL) {
        mu_strings_add(&row->texts, *text);
        *text = row->texts.v[row->texts.count - 1];
    }
}

const struct job_run_row *jobs_row_create(const struct jobs_machine *m,
                                          const struct jobs_run *r,
                                          const char *waits_for,
                                          const char *quota)
{
    struct owned_row *own = MU_NEW(struct owned_row);
    struct job_run_row *row = &own->view.row;
    jobs_row_fill(m, r, &own->view);
    row->waits_for = waits_for;
    row->quota = waits_for != NULL ? quota : r->rec.quota;
    own_text(own, &row->quota);
    own_text(own, &row->id);
    own_text(own, &row->job_id);
    own_text(own, &row->framework_id);
    own_text(own, &row->reason);
    own_text(own, &row->waits_for);
    for (size_t i = 0; i < row->task_count; i++) {
        struct job_task_row *t = &own->view.tasks[i];
        own_text(own, &t->id);
        own_text(own, &t->agent_id);
        own_text(own, &t->host);
        own_text(own, &t->message);
    }
    return row;
}
