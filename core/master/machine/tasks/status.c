/* See status.h. */
#include "master/machine/tasks/status.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "domain/task.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"

#define RECORDS_MAX 32u /* in one UPDATE */

/* Mesos added these states later. Frameworks without the capability PARTITION_AWARE do
 * not know them and get TASK_LOST instead. */
static bool needs_partition_awareness(uint32_t state)
{
    return state == MU_TASK_DROPPED || state == MU_TASK_UNREACHABLE ||
           state == MU_TASK_GONE || state == MU_TASK_GONE_BY_OPERATOR ||
           state == MU_TASK_UNKNOWN;
}

uint32_t master_state_for(const struct master_framework *f, uint32_t state)
{
    bool translate = needs_partition_awareness(state) &&
                     (f->info.capabilities & MU_CAP_PARTITION_AWARE) == 0;
    return translate ? (uint32_t)MU_TASK_LOST : state;
}

void master_status_make(struct master *m,
                        const struct master_framework *f,
                        const struct master_status_about *about,
                        struct mu_task_status *out,
                        const char *fmt,
                        ...)
{
    *out = (struct mu_task_status){.task_id = *about->task_id,
                                   .framework_id = f->info.id,
                                   .agent_id = *about->agent_id,
                                   .state = about->state,
                                   .source = MU_SOURCE_MASTER,
                                   .wall_ms = m->now.wall_ms};
    memcpy(out->reason, about->reason, strnlen(about->reason, sizeof(out->reason) - 1));
    /* Longer than out->message, so that task_status_set_message() sees when it must
     * truncate, and ends the message with "...". */
    char text[2 * sizeof(out->message)];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    task_status_set_message(out, text);
}

void master_status_add_health(const struct master_task *t, struct mu_task_status *s)
{
    if (t->note_count > 0) {
        const struct master_note *n = &t->notes[t->note_count - 1];
        s->has_healthy = n->has_healthy;
        s->healthy = n->healthy;
        /* The message is the master's own, so the end is not a plain one. */
        if (n->end != MU_END_UNKNOWN && n->state == s->state) {
            s->end = MU_END_KNOWN;
            s->wait_status = master_note_wait_status(n);
        }
    }
}

/* The content of an UPDATE message apart from its status. All members may be zero. */
struct extras {
    const struct master_task *task;
    uint64_t next_ms;
    const struct master_update *from; /* the agent's update */
};

/* Add what the master knows about the task. */
static void describe_task(const struct master_task *t, struct mu_msg *msg)
{
    struct mu_task_status *s = &msg->statuses[0];
    mu_check_results_copy(&msg->results, &t->results);
    if ((t->framework->info.capabilities & MU_CAP_MESOS) == 0) {
        return;
    }
    msg->context = master_task_context(t);
    /* Mesos sends the results of a check together with the kind of the check, so add the
     * task's checks. */
    const struct mu_task_info *info = master_task_describe(t);
    mu_checks_copy(&msg->checks, master_task_checks(t, info));
    /* The master's own updates name the container too. Take the container id from the
     * latest status in the task's history that has a container id. */
    for (size_t i = t->note_count; i > 0 && MU_ID_EMPTY(s->container_id); i--) {
        struct mu_task_status known = {0};
        master_note_expand(info, &t->notes[i - 1], &known);
        s->container_id = known.container_id;
        memcpy(s->ip, known.ip, sizeof(s->ip));
    }
    mu_task_info_unref(info);
    /* Schedulers of Mesos find the task by the IP address in the status. So add the
     * host's address if the container has none of its own. */
    master_status_locate(t, s);
}

static void send_update(struct master *m,
                        const struct master_framework *f,
                        const struct mu_task_status *s,
                        const struct extras *x)
{
    /* A disconnected framework loses nothing if the update is dropped. When it subscribes
     * again, the master repeats the unacknowledged updates. The framework learns the
     * other states through reconciliation. */
    f = f->heir != NULL ? f->heir : f;
    if (f->peer.link == 0) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_UPDATE);
    mu_msg_add_status(&msg, s);
    if (x->task != NULL) {
        describe_task(x->task, &msg);
    }
    if (x->from != NULL) {
        msg.executor_id = x->from->executor_id;
        mu_msg_set_data(&msg, x->from->data, x->from->data_len);
    }
    msg.statuses[0].state = master_state_for(f, msg.statuses[0].state);
    msg.heartbeat_ms = x->next_ms;
    master_send(m, f->peer.link, &msg);
}

void master_send_update(struct master *m,
                        const struct master_framework *f,
                        const struct mu_task_status *s)
{
    send_update(m, f, s, &(struct extras){0});
}

void master_tell_heir(struct master *m,
                      const struct master_framework *f,
                      const struct mu_task_status *s)
{
    if (f->heir != NULL) {
        struct mu_task_status settled = *s;
        settled.uuid = (struct mu_uuid){0};
        master_send_update(m, f, &settled);
    }
}

void master_send_task_update(struct master *m,
                             const struct master_task *t,
                             const struct mu_task_status *s)
{
    send_update(m, t->framework, s, &(struct extras){.task = t});
}

void master_send_among_many(struct master *m,
                            const struct master_task *t,
                            const struct mu_task_status *s)
{
    const struct master_framework *f = t->framework;
    struct master_effect *last = m->out->count > 0 ? &m->out->v[m->out->count - 1] : NULL;
    if (f != m->leadership->own || f->heir != NULL || last == NULL ||
        last->type != MASTER_FX_SEND || last->link != f->peer.link ||
        last->msg.type != MU_MSG_UPDATE || last->msg.heartbeat_ms > 0 ||
        last->msg.record_count == RECORDS_MAX) {
        master_send_task_update(m, t, s);
        return;
    }
    const struct mu_task_record more = {
        .info = t->model->info, .state = s->state, .status = *s, .results = t->results};
    master_count_event(m, last->link, MU_MSG_UPDATE);
    mu_msg_add_record(&last->msg, &more);
}

void master_pass_update(struct master *m,
                        const struct master_framework *f,
                        const struct master_task *t,
                        const struct master_update *u)
{
    const struct extras x = {.task = t, .from = u};
    send_update(m, f, &u->status, &x);
}

void master_send_progress(struct master *m,
                          const struct master_task *t,
                          const struct mu_task_status *s,
                          uint64_t next_ms)
{
    send_update(m, t->framework, s, &(struct extras){.next_ms = next_ms});
}
