/* See agent_json.h. An agent must read the journals of older versions, so a member never
 * changes its name or meaning. */
#include "agent/codec/agent_json.h"

#include "codec/check_json.h"
#include "codec/message_json.h"
#include "codec/task_json.h"
#include "codec/volume_json.h"

/* Return the type number that is written to the journal. The format gives every type
 * after AGENT_REC_EPOCH the number of an ACK, without `uuid`. The decoder recognizes the
 * real type by a field that only this type has, such as `checks` for AGENT_REC_CHECKS. */
static uint32_t written_type(const struct agent_record *r)
{
    return r->type > AGENT_REC_EPOCH ? AGENT_REC_ACK : r->type;
}

/* Write the members of OPERATION and OPERATION_ACK records. Both are written with the
 * type ACK (see written_type()). The uuid of an OPERATION_ACK is stored as `reported` and
 * not as `uuid`, which would make it the acknowledgement of
 * a task's status update. */
static void operation_record_encode(struct mu_jw *w, const struct agent_record *r)
{
    if (r->type == AGENT_REC_OPERATION) {
        mu_jw_key(w, "made");
        mu_resources_encode(w, &r->made);
    } else if (r->type == AGENT_REC_OPERATION_ACK) {
        mu_jw_kv_string(w, "reported", r->uuid.s);
    }
    if (!MU_ID_EMPTY(r->operation.uuid)) {
        mu_jw_key(w, "operation");
        operation_encode(w, &r->operation);
        mu_jw_key(w, "operation_status");
        operation_status_encode(w, &r->operation_status);
    }
}

/* An ATTACHED record replaces the previous list of attached volumes, so an empty list
 * must be written too. externals_encode() would omit an empty list. */
static void attached_encode(struct mu_jw *w, const struct agent_record *r)
{
    if (r->type == AGENT_REC_ATTACHED && r->attached.count == 0) {
        mu_jw_key(w, "attached");
        mu_jw_array_begin(w);
        mu_jw_array_end(w);
    }
    externals_encode(w, "attached", &r->attached);
}

/* Write the object even if both addresses are missing, because the decoder recognizes an
 * ADDRESSES record by this object. */
static void addresses_encode(struct mu_jw *w, const struct agent_record *r)
{
    if (r->type == AGENT_REC_ADDRESSES) {
        mu_jw_key(w, "addresses");
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "executor", r->executor_address);
        mu_jw_opt_text(w, "scheduler", r->scheduler_address);
        mu_jw_object_end(w);
    }
}

static void
addresses_decode(struct mu_jr *r, const struct mu_jv *o, struct agent_record *x)
{
    const struct mu_jv *addresses = mu_jr_object(r, o, "addresses");
    if (addresses != NULL) {
        x->type = AGENT_REC_ADDRESSES;
        x->executor_address = mu_jr_strdup(r, addresses, "executor");
        x->scheduler_address = mu_jr_strdup(r, addresses, "scheduler");
    }
}

static void
operation_record_decode(struct mu_jr *r, const struct mu_jv *o, struct agent_record *x)
{
    if (mu_jv_get(o, "made") != NULL) {
        x->type = AGENT_REC_OPERATION;
        mu_resources_decode(r, o, "made", &x->made);
        const struct mu_jv *operation = mu_jr_object(r, o, "operation");
        const struct mu_jv *status = mu_jr_object(r, o, "operation_status");
        if (operation != NULL && status != NULL) {
            operation_decode(r, operation, &x->operation);
            operation_status_decode(r, status, &x->operation_status);
        }
    } else if (mu_jv_get(o, "reported") != NULL) {
        x->type = AGENT_REC_OPERATION_ACK;
        MU_JR_ID(r, o, "reported", &x->uuid);
    }
}

void agent_record_encode(struct mu_buf *out, const struct agent_record *r)
{
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    /* The format gives the record of a nested container the type ACK too. */
    bool is_nested = r->kind == AGENT_KIND_NESTED;
    mu_jw_kv_int(w, "rec", is_nested ? AGENT_REC_ACK : written_type(r));
    mu_jw_opt_true(w, "nested", is_nested);
    /* Each type of record uses only some of these members. The others are empty and are
     * left out. */
    mu_jw_opt_string(w, "agent_id", r->agent_id.s);
    mu_jw_opt_string(w, "fw_id", r->framework_id.s);
    mu_jw_opt_string(w, "task_id", r->task_id.s);
    mu_jw_opt_string(w, "container", r->container_id.s);
    if (r->type != AGENT_REC_OPERATION_ACK) {
        mu_jw_opt_string(w, "uuid", r->uuid.s);
    }
    if (r->task != NULL) {
        mu_jw_key(w, "task");
        task_info_encode(w, r->task);
    }
    /* r->framework is not a pointer that could be NULL, so only the record's type shows
     * whether a framework is present. */
    if (r->type == AGENT_REC_TASK) {
        mu_jw_key(w, "framework");
        framework_info_encode(w, &r->framework);
    }
    /* Every status contains a task id, so an empty id means that the record has no
     * status. */
    if (!MU_ID_EMPTY(r->status.task_id)) {
        mu_jw_key(w, "status");
        task_status_encode(w, &r->status);
    }
    /* The name is empty if no containerizer accepts the task. */
    mu_jw_opt_string(w, "by", r->containerizer);
    mu_jw_opt_int(w, "time", r->wall_ms);
    /* A grace period of 0 is not the same as no grace period, so 0 is written too. */
    if (r->has_grace) {
        mu_jw_key(w, "grace");
        mu_jw_uint(w, r->grace_ms);
    }
    if (r->type == AGENT_REC_EPOCH) {
        mu_jw_key(w, "epoch");
        mu_jw_uint(w, r->epoch);
    }
    mu_jw_opt_text(w, "sandbox", r->sandbox);
    checks_encode(w, "checks", &r->checks);
    check_results_encode(w, "results", &r->results);
    container_context_encode(w, &r->context);
    /* The time when the task began to run. Only the records of a journal snapshot have
     * this time, because a snapshot may omit the update that reported the start. */
    mu_jw_opt_int(w, "running", r->running_wall_ms);
    operation_record_encode(w, r);
    attached_encode(w, r);
    addresses_encode(w, r);
    mu_jw_opt_uint(w, "kind", is_nested ? 0 : r->kind);
    mu_jw_opt_string(w, "executor", r->executor.s);
    bytes_encode(w, "data", r->data, r->data_len);
    mu_jw_opt_true(w, "overdue", r->is_overdue);
    mu_jw_object_end(w);
}

int agent_record_decode(const void *data,
                        size_t len,
                        struct agent_record *out,
                        struct mu_error *err)
{
    struct mu_jr reader = {.err = err}, *r = &reader;
    mu_auto_jv struct mu_jv *o = mu_jr_load(r, data, len, MU_JOURNAL_RECORD_MAX);
    if (o == NULL) {
        return r->status;
    }
    /* EPOCH is the highest type that written_type() returns. A higher type comes from a
     * later version. This agent refuses such a journal, because it cannot know what the
     * record changes. */
    struct agent_record x = {.type = (uint32_t)mu_jr_uint(r, o, "rec", AGENT_REC_EPOCH)};
    MU_JR_ID(r, o, "agent_id", &x.agent_id);
    MU_JR_ID(r, o, "fw_id", &x.framework_id);
    MU_JR_ID(r, o, "task_id", &x.task_id);
    MU_JR_ID(r, o, "container", &x.container_id);
    MU_JR_ID(r, o, "uuid", &x.uuid);
    const struct mu_jv *task = mu_jr_object(r, o, "task");
    if (task != NULL) {
        x.task = task_info_decode(r, task);
    }
    const struct mu_jv *framework = mu_jr_object(r, o, "framework");
    if (framework != NULL) {
        framework_info_decode(r, framework, &x.framework);
    }
    const struct mu_jv *status = mu_jr_object(r, o, "status");
    if (status != NULL) {
        task_status_decode(r, status, &x.status);
    }
    mu_jr_text(r, o, "by", x.containerizer, sizeof(x.containerizer));
    x.wall_ms = mu_jr_int(r, o, "time");
    x.has_grace = mu_jv_get(o, "grace") != NULL;
    x.grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    x.epoch = mu_jr_uint(r, o, "epoch", INT64_MAX);
    x.sandbox = mu_jr_strdup(r, o, "sandbox");
    /* Newer record types are written as an ACK with an extra member. See
     * written_type(). */
    if (x.type == AGENT_REC_ACK && mu_jv_get(o, "checks") != NULL) {
        x.type = AGENT_REC_CHECKS;
        checks_decode(r, o, "checks", &x.checks);
    }
    if (x.type == AGENT_REC_ACK) {
        operation_record_decode(r, o, &x);
        addresses_decode(r, o, &x);
    }
    if (x.type == AGENT_REC_ACK && mu_jv_get(o, "attached") != NULL) {
        x.type = AGENT_REC_ATTACHED;
        externals_decode(r, o, "attached", &x.attached);
    }
    /* An ACK that has none of the members tested above is a real acknowledgement. */
    check_results_decode(r, o, "results", &x.results);
    container_context_decode(r, o, &x.context);
    x.running_wall_ms = mu_jr_int(r, o, "running");
    x.kind = (uint32_t)mu_jr_uint(r, o, "kind", AGENT_KIND_NESTED - 1);
    if (mu_jr_bool(r, o, "nested")) {
        x.type = AGENT_REC_TASK;
        x.kind = AGENT_KIND_NESTED;
    }
    MU_JR_ID(r, o, "executor", &x.executor);
    x.data = bytes_decode(r, o, "data", &x.data_len);
    x.is_overdue = mu_jr_bool(r, o, "overdue");
    /* The types begin with 1, so 0 means that the member is absent. */
    if (x.type == 0) {
        mu_jr_fail(r, "rec", "a record type was expected");
    } else if (x.type == AGENT_REC_TASK && x.task == NULL) {
        mu_jr_fail(r, "task", "this record needs it");
    }
    if (r->status < 0) {
        agent_record_release(&x);
        return r->status;
    }
    *out = x;
    return 0;
}
