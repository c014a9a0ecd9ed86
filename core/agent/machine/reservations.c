/* See reservations.h. */
#include "agent/machine/reservations.h"

#include <errno.h>
#include <string.h>

#include "agent/machine/effects.h"
#include "agent/machine/journal.h"
#include "agent/machine/task_list.h"
#include "domain/reservation.h"
#include "domain/resource_forms.h"
#include "domain/uuid.h"

/* The same retry intervals as for status updates of tasks. */
#define RETRY_MIN_MS 10000u
#define RETRY_MAX_MS 600000u

/* ---- the list ---- */

static struct open_operation *find(struct agent *a, const struct mu_uuid *uuid)
{
    struct reservations *r = &a->reservations;
    for (size_t i = 0; i < r->open.count; i++) {
        if (strcmp(r->open.v[i].operation.uuid.s, uuid->s) == 0) {
            return &r->open.v[i];
        }
    }
    return NULL;
}

static void release(struct open_operation *o)
{
    mu_operation_release(&o->operation);
    mu_operation_status_release(&o->status);
}

static void drop(struct agent *a, struct open_operation *o)
{
    release(o);
    MU_VEC_REMOVE(&a->reservations.open, (size_t)(o - a->reservations.open.v));
}

void reservations_forget_all(struct agent *a)
{
    struct reservations *r = &a->reservations;
    for (size_t i = 0; i < r->open.count; i++) {
        release(&r->open.v[i]);
    }
    MU_VEC_RELEASE(&r->open);
    mu_resources_release(&r->made);
}

static bool has_ended(const struct open_operation *o)
{
    return mu_operation_state_is_terminal(o->status.state);
}

static bool is_about_volumes(const struct open_operation *o)
{
    return o->operation.type == MU_OPERATION_CREATE ||
           o->operation.type == MU_OPERATION_DESTROY;
}

/* ---- the totals ---- */

/* Change the totals from one list of reservations and volumes to another. */
static int
change_made(struct agent *a, const struct mu_resources *to, struct mu_error *err)
{
    struct reservations *r = &a->reservations;
    /* A retiring agent has no resources, but it keeps its reservations for the next
     * start. */
    if (!mu_resources_empty(&a->info.resources)) {
        struct mu_resources total = {0};
        resources_base(&total, &a->info.resources);
        int status = resources_remake(&total, to, err);
        if (status < 0) {
            mu_resources_release(&total);
            return status;
        }
        mu_resources_release(&a->info.resources);
        a->info.resources = total;
    }
    mu_resources_copy(&r->made, to);
    return 0;
}

const struct mu_resources *agent_reserved(const struct agent *a)
{
    return &a->reservations.made;
}

static int
check_not_lent(const struct agent *a, const struct mu_resource *v, struct mu_error *err)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        if (!t->terminal &&
            resources_check_not_lent(t->info, t->info->id.s, v, err) < 0) {
            return MU_E_INVALID;
        }
    }
    return 0;
}

/* A volume must not lose its data while a task uses it. A new size does not concern a
 * task that only borrows the volume. */
static int
check_unused(const struct agent *a, const struct mu_operation *o, struct mu_error *err)
{
    struct mu_resources used = {0};
    int status = 0;
    agent_used_resources(a, &used);
    for (size_t i = 0; status == 0 && i < o->resources.count; i++) {
        const struct mu_resource *v = &o->resources.v[i];
        if (mu_resources_find(&used, v->name, v->role) != NULL) {
            status = mu_fail(err, MU_E_INVALID, "a task uses the volume");
        } else if (o->type != MU_OPERATION_GROW && o->type != MU_OPERATION_SHRINK) {
            status = check_not_lent(a, v, err);
        }
    }
    mu_resources_release(&used);
    return status;
}

/* Apply the operation to the totals. If `back` is true, undo the operation instead. */
static int
convert(struct agent *a, const struct mu_operation *o, bool back, struct mu_error *err)
{
    struct mu_resources from = {0}, to = {0}, total = {0}, made = {0};
    int status = operation_conversion(o, &from, &to, err);
    if (status == 0) {
        mu_resources_copy(&total, &a->info.resources);
        status = resources_convert(&total, back ? &to : &from, back ? &from : &to, err);
    }
    if (status == 0) {
        resources_made(&made, &total);
        status = change_made(a, &made, err);
    }
    mu_resources_release(&from);
    mu_resources_release(&to);
    mu_resources_release(&total);
    mu_resources_release(&made);
    return status;
}

static int apply(struct agent *a, const struct mu_operation *o, struct mu_error *err)
{
    if (a->journal.has_failed) {
        return mu_fail(err, -EIO, "%s", a->journal.text);
    }
    bool changes_volumes = o->type == MU_OPERATION_DESTROY ||
                           o->type == MU_OPERATION_GROW || o->type == MU_OPERATION_SHRINK;
    if (changes_volumes && check_unused(a, o, err) < 0) {
        return MU_E_INVALID;
    }
    return convert(a, o, false, err);
}

/* ---- reports ---- */

static void report(struct agent *a, struct open_operation *o)
{
    if (!a->master.is_registered) {
        o->retry_at_ms = MU_NEVER_MS;
        return;
    }
    struct mu_msg *m = agent_emit_send(a, MU_MSG_OPERATION_STATUS);
    m->framework_id = o->framework_id;
    mu_msg_add_operation_status(m, &o->status);
    o->retry_at_ms = a->now.mono_ms + o->retry_wait_ms;
}

void reservations_add_statuses(const struct agent *a, struct mu_msg *m)
{
    for (size_t i = 0; i < a->reservations.open.count; i++) {
        mu_msg_add_operation_status(m, &a->reservations.open.v[i].status);
    }
}

void reservations_report_anew(struct agent *a)
{
    for (size_t i = 0; i < a->reservations.open.count; i++) {
        struct open_operation *o = &a->reservations.open.v[i];
        o->retry_wait_ms = RETRY_MIN_MS;
        if (o->is_ready) {
            report(a, o);
        }
    }
}

static void journal_operation(struct agent *a, struct open_operation *o)
{
    struct agent_record *r = agent_journal_add_operation(a, &o->operation.uuid);
    r->framework_id = o->framework_id;
    mu_operation_copy(&r->operation, &o->operation);
    mu_operation_status_copy(&r->operation_status, &o->status);
    mu_resources_copy(&r->made, &a->reservations.made);
}

/* The operation has ended. The framework is notified when the record is durable. */
static void
end(struct agent *a, struct open_operation *o, uint32_t state, const char *message)
{
    o->status.state = state;
    o->status.agent_id = a->info.id;
    o->status.message = mu_xstrdup(message);
    mu_uuid_draw(&a->prng, &o->status.uuid);
    if (state == MU_OPERATION_FINISHED) {
        struct mu_resources from = {0}, to = {0};
        if (operation_conversion(&o->operation, &from, &to, NULL) == 0) {
            mu_resources_copy(&o->status.converted, &to);
        }
        mu_resources_release(&from);
        mu_resources_release(&to);
        return;
    }
    agent_log(a, MU_WARN, "an operation failed: operation=%s framework=%s cause=%s",
              o->operation.id != NULL ? o->operation.id : "", o->framework_id.s,
              message != NULL ? message : "");
    a->reservations.must_tell_totals = true;
}

void reservations_on_apply(struct agent *a, const struct mu_msg *m)
{
    if (m->operation_count == 0 || find(a, &m->operations[0].uuid) != NULL) {
        return; /* the operation arrived twice */
    }
    struct open_operation o = {.framework_id = m->framework_id,
                               .retry_at_ms = MU_NEVER_MS,
                               .retry_wait_ms = RETRY_MIN_MS};
    mu_operation_copy(&o.operation, &m->operations[0]);
    o.status.id = mu_xstrdup(o.operation.id);
    o.status.operation = o.operation.uuid;
    o.status.state = MU_OPERATION_PENDING;
    struct mu_error err;
    if (apply(a, &o.operation, &err) < 0) {
        end(a, &o, MU_OPERATION_FAILED, err.text);
    } else if (!is_about_volumes(&o)) {
        end(a, &o, MU_OPERATION_FINISHED, NULL);
    }
    MU_VEC_PUSH(&a->reservations.open, o);
    journal_operation(a, &a->reservations.open.v[a->reservations.open.count - 1]);
}

void reservations_on_acknowledged(struct agent *a, const struct mu_msg *m)
{
    for (size_t i = 0; i < a->reservations.open.count; i++) {
        struct open_operation *o = &a->reservations.open.v[i];
        /* An acknowledgement names the uuid of the final status, not the uuid of the
         * operation. */
        if (o->is_ready && strcmp(o->status.uuid.s, m->uuid.s) == 0) {
            agent_journal_add(a, AGENT_REC_OPERATION_ACK, NULL)->uuid = o->operation.uuid;
            drop(a, o);
            return;
        }
    }
}

/* ---- the journal and the disk ---- */

static void emit_volumes(struct agent *a, const struct open_operation *o)
{
    mu_operation_copy(&agent_emit(a, AGENT_FX_VOLUMES)->record.operation, &o->operation);
}

static void fail(struct agent *a, struct open_operation *o, const char *why)
{
    mu_operation_status_release(&o->status);
    o->status.id = mu_xstrdup(o->operation.id);
    o->status.operation = o->operation.uuid;
    end(a, o, MU_OPERATION_FAILED, why);
}

/* Undo an operation that cannot be completed. Returns false if a later operation has used
 * the result. */
static bool undo(struct agent *a, struct open_operation *o, const char *why)
{
    struct mu_error err;
    if (convert(a, &o->operation, true, &err) < 0) {
        agent_log(a, MU_ERROR, "an operation cannot be undone: operation=%s cause=%s",
                  o->operation.uuid.s, err.text);
        return false;
    }
    fail(a, o, why);
    return true;
}

void reservations_on_journal_failed(struct agent *a)
{
    /* Later operations may use the results of earlier ones, so begin with the last. */
    for (size_t i = a->reservations.open.count; i-- > 0;) {
        struct open_operation *o = &a->reservations.open.v[i];
        if (!o->is_kept && o->status.state != MU_OPERATION_FAILED) {
            if (!undo(a, o, a->journal.text)) {
                fail(a, o, a->journal.text);
            }
        }
    }
}

void reservations_on_journalled(struct agent *a, const struct mu_uuid *operation)
{
    struct open_operation *o = find(a, operation);
    if (o == NULL) {
        return;
    }
    o->is_kept = o->is_kept || !a->journal.has_failed;
    if (!has_ended(o)) {
        emit_volumes(a, o);
        return;
    }
    /* If the journal has failed, it lacks the end of the operation. A restarted agent
     * would then repeat VOLUMES, so the driver must not forget the operation. */
    if (is_about_volumes(o) && !a->journal.has_failed) {
        agent_emit(a, AGENT_FX_VOLUMES_DONE)->record.uuid = o->operation.uuid;
    }
    o->is_ready = true;
    if (o->operation.id != NULL) {
        report(a, o);
        return;
    }
    /* No framework waits for the status, so the agent acknowledges it itself. */
    agent_journal_add(a, AGENT_REC_OPERATION_ACK, NULL)->uuid = o->operation.uuid;
    drop(a, o);
}

/* Return true if the totals contain one of the volumes of o. */
static bool has_a_volume_of(const struct agent *a, const struct open_operation *o)
{
    bool has = false;
    for (size_t i = 0; i < o->operation.resources.count; i++) {
        const struct mu_resource *v = &o->operation.resources.v[i];
        has = has || mu_resources_find(&a->info.resources, v->name, v->role) != NULL;
    }
    return has;
}

/* Try again to create or destroy volumes, unless a later operation has done the
 * opposite. */
static void repeat(struct agent *a, struct open_operation *o)
{
    bool creates = o->operation.type == MU_OPERATION_CREATE;
    o->retry_at_ms = MU_NEVER_MS;
    if (has_a_volume_of(a, o) == creates) {
        emit_volumes(a, o);
        return;
    }
    fail(a, o, creates ? "the volume was destroyed" : "the volume was created again");
    journal_operation(a, o);
}

static void repeat_later(struct agent *a, struct open_operation *o, const char *why)
{
    agent_log(a, MU_WARN, "%s, trying again: operation=%s in_ms=%llu cause=%s",
              o->operation.type == MU_OPERATION_CREATE
                  ? "a volume could not be created"
                  : "a volume could not be destroyed",
              o->operation.uuid.s, (unsigned long long)o->retry_wait_ms, why);
    o->retry_at_ms = a->now.mono_ms + o->retry_wait_ms;
}

void reservations_on_volumes(struct agent *a, const struct agent_event *ev)
{
    struct open_operation *o = find(a, ev->operation);
    if (o == NULL || has_ended(o)) {
        return;
    }
    if (ev->status == 0) {
        end(a, o, MU_OPERATION_FINISHED, NULL);
    } else if (o->may_have_data) {
        /* An undo would take the volume out of the totals. No framework could then use
         * or destroy the data. */
        repeat_later(a, o, ev->text);
        return;
    } else if (!undo(a, o, ev->text)) {
        /* The undo has failed. For a DESTROY, this means that a later operation already
         * uses the volume's space. The master and the framework believe that the volume
         * is destroyed. Only this agent can still remove the data, so it tries again. */
        if (o->operation.type == MU_OPERATION_DESTROY) {
            repeat_later(a, o, ev->text);
            return;
        }
        fail(a, o, ev->text);
    }
    journal_operation(a, o);
}

/* ---- after a restart ---- */

void reservations_replay(struct agent *a, const struct agent_record *r)
{
    struct reservations *s = &a->reservations;
    if (r->type == AGENT_REC_OPERATION_ACK) {
        struct open_operation *o = find(a, &r->uuid);
        if (o != NULL) {
            drop(a, o);
        }
        return;
    }
    mu_resources_copy(&s->made, &r->made);
    if (MU_ID_EMPTY(r->operation.uuid)) {
        return; /* the first such record of a snapshot contains only `made` */
    }
    struct open_operation *o = find(a, &r->operation.uuid);
    if (o == NULL) {
        MU_VEC_PUSH(&s->open, ((struct open_operation){.framework_id = r->framework_id,
                                                       .retry_at_ms = MU_NEVER_MS,
                                                       .retry_wait_ms = RETRY_MIN_MS}));
        o = &s->open.v[s->open.count - 1];
        mu_operation_copy(&o->operation, &r->operation);
    }
    mu_operation_status_release(&o->status);
    mu_operation_status_copy(&o->status, &r->operation_status);
    o->is_kept = true;
    o->is_ready = has_ended(o);
}

int agent_check_reservations(const struct agent *a, struct mu_error *err)
{
    struct mu_resources total = {0};
    mu_resources_copy(&total, &a->info.resources);
    int status = resources_remake(&total, &a->reservations.made, err);
    mu_resources_release(&total);
    return status;
}

void reservations_recover(struct agent *a)
{
    struct reservations *r = &a->reservations;
    struct mu_error err;
    struct mu_resources made = {0};
    mu_resources_copy(&made, &r->made);
    if (change_made(a, &made, &err) < 0) {
        agent_log(a, MU_ERROR, "the reservations do not fit: error=%s", err.text);
    }
    mu_resources_release(&made);
    /* No framework acknowledges an operation without an id, so drop it if it has
     * ended. */
    for (size_t i = r->open.count; i-- > 0;) {
        if (has_ended(&r->open.v[i]) && r->open.v[i].operation.id == NULL) {
            drop(a, &r->open.v[i]);
        }
    }
    /* Repeat the unfinished operations in their original order. The driver remembers
     * which steps it has done already. */
    for (size_t i = 0; i < r->open.count; i++) {
        struct open_operation *o = &r->open.v[i];
        if (!has_ended(o)) {
            /* A task can start in a new volume before the end of the CREATE is durable.
             */
            o->may_have_data = o->operation.type == MU_OPERATION_CREATE &&
                               check_unused(a, &o->operation, &err) < 0;
            emit_volumes(a, o);
        }
    }
}

void reservations_snapshot(const struct agent *a,
                           void (*cb)(void *arg, const struct agent_record *r),
                           void *arg)
{
    const struct reservations *s = &a->reservations;
    if (mu_resources_empty(&s->made) && s->open.count == 0) {
        return;
    }
    /* This record borrows all its members, so it is not released. */
    struct agent_record r = {
        .type = AGENT_REC_OPERATION, .wall_ms = a->now.wall_ms, .made = s->made};
    cb(arg, &r);
    for (size_t i = 0; i < s->open.count; i++) {
        const struct open_operation *o = &s->open.v[i];
        r.framework_id = o->framework_id;
        r.operation = o->operation;
        r.operation_status = o->status;
        cb(arg, &r);
    }
}

/* ---- time ---- */

bool reservations_settle(struct agent *a)
{
    struct reservations *r = &a->reservations;
    for (size_t i = 0; i < r->open.count; i++) {
        struct open_operation *o = &r->open.v[i];
        if (a->now.mono_ms >= o->retry_at_ms) {
            uint64_t wait = o->retry_wait_ms * 2;
            o->retry_wait_ms = wait > RETRY_MAX_MS ? RETRY_MAX_MS : wait;
            if (has_ended(o)) {
                report(a, o);
            } else {
                repeat(a, o);
            }
        }
    }
    bool must_tell = r->must_tell_totals;
    r->must_tell_totals = false;
    return must_tell;
}

uint64_t reservations_deadline_ms(const struct agent *a)
{
    uint64_t at = MU_NEVER_MS;
    for (size_t i = 0; i < a->reservations.open.count; i++) {
        uint64_t own = a->reservations.open.v[i].retry_at_ms;
        at = own < at ? own : at;
    }
    return at;
}
