/* See task_encoder.h. The numbers of the fields are those of proto/tasks.proto. */
#include "mesos/operator/task_encoder.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/map.h"
#include "domain/texts.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/json_write.h"
#include "mesos/operator/rows_write.h"
#include "mesos/status.h"
#include "mesos/wire.h"

#define FIELDS_MAX ((size_t)64 * 1024 * 1024)
enum { SLOTS_MAX = 4096, RESOURCES_FIELD = 7, LABELS_FIELD = 11 };

/* The encoded fields of the latest task with one name. The tasks of an app have the same
 * name. */
struct slot {
    const struct mu_task_info *info; /* NULL: the slot is empty */
    char *role;
    struct mu_buf resources;
    struct mu_buf settings; /* `labels` and all later fields */
};

struct mesos_task_encoder {
    bool is_protobuf;
    struct mu_buf *out;
    struct mu_jw w;
    struct mu_map slots; /* by name */
};

struct mesos_task_encoder *mesos_task_encoder_create(bool is_protobuf)
{
    struct mesos_task_encoder *e = MU_NEW(struct mesos_task_encoder);
    e->is_protobuf = is_protobuf;
    mu_map_init(&e->slots, 0);
    return e;
}

void mesos_task_encoder_destroy(struct mesos_task_encoder *e)
{
    if (e == NULL) {
        return;
    }
    mu_map_foreach (entry, &e->slots) {
        struct slot *s = entry->value;
        mu_task_info_unref(s->info);
        free(s->role);
        mu_buf_release(&s->resources);
        mu_buf_release(&s->settings);
        free(s);
    }
    mu_map_release(&e->slots);
    free(e);
}

/* ---- fields, in both formats ---- */

static void
put_head(struct mesos_task_encoder *e, unsigned number, unsigned type, uint64_t value)
{
    char head[MESOS_WIRE_HEAD_MAX];
    (void)mu_buf_append(e->out, head, mesos_wire_head(head, number, type, value));
}

/* Begin a field that holds a message. name is NULL for an element of a list. Pass the
 * result to end_message(). */
static size_t
begin_message(struct mesos_task_encoder *e, unsigned number, const char *name)
{
    if (e->is_protobuf) {
        put_head(e, number, MESOS_WIRE_BYTES, 0);
        return e->out->len;
    }
    if (name != NULL) {
        mu_jw_key(&e->w, name);
    }
    mu_jw_object_begin(&e->w);
    return 0;
}

static void end_message(struct mesos_task_encoder *e, size_t begin)
{
    if (!e->is_protobuf) {
        mu_jw_object_end(&e->w);
        return;
    }
    /* begin_message() has left one byte for the length. */
    char head[MESOS_WIRE_HEAD_MAX];
    size_t len = e->out->len - begin;
    size_t more = mesos_wire_head(head, 1, MESOS_WIRE_BYTES, len) - 2;
    if (more > 0 && mu_buf_append(e->out, head, more) == 0) {
        memmove(e->out->data + begin + more, e->out->data + begin, len);
    }
    if (mu_buf_ok(e->out)) {
        memcpy(e->out->data + begin - 1, head + 1, more + 1);
    }
}

static void begin_list(struct mesos_task_encoder *e, const char *name)
{
    if (!e->is_protobuf) {
        mu_jw_key(&e->w, name);
        mu_jw_array_begin(&e->w);
    }
}

static void end_list(struct mesos_task_encoder *e)
{
    if (!e->is_protobuf) {
        mu_jw_array_end(&e->w);
    }
}

static void
put_text(struct mesos_task_encoder *e, unsigned number, const char *name, const char *s)
{
    if (e->is_protobuf) {
        size_t len = strlen(s);
        put_head(e, number, MESOS_WIRE_BYTES, len);
        (void)mu_buf_append(e->out, s, len);
    } else {
        mu_jw_kv_string(&e->w, name, s);
    }
}

static void
put_id(struct mesos_task_encoder *e, unsigned number, const char *name, const char *id)
{
    size_t begin = begin_message(e, number, name);
    put_text(e, 1, "value", id);
    end_message(e, begin);
}

static void put_enum(struct mesos_task_encoder *e,
                     unsigned number,
                     const char *name,
                     const ProtobufCEnumDescriptor *d,
                     uint32_t value)
{
    if (e->is_protobuf) {
        put_head(e, number, MESOS_WIRE_VARINT, value);
        return;
    }
    const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value(d, (int)value);
    if (v != NULL) {
        mu_jw_kv_string(&e->w, name, v->name);
    }
}

static void put_uuid(struct mesos_task_encoder *e,
                     unsigned number,
                     const char *name,
                     const uint8_t *bytes,
                     size_t len)
{
    if (e->is_protobuf) {
        put_head(e, number, MESOS_WIRE_BYTES, len);
        (void)mu_buf_append(e->out, bytes, len);
    } else {
        mu_jw_key(&e->w, name);
        mu_jw_raw(&e->w, "\"", 1);
        base64_append(e->out, bytes, len, BASE64_PADDED);
        (void)mu_buf_putc(e->out, '"');
    }
}

/* ---- statuses ---- */

static void put_container(struct mesos_task_encoder *e,
                          const struct mu_task_status *s,
                          const struct mu_container_context *context)
{
    size_t status = begin_message(e, 13, "container_status");
    if (s->ip[0] != '\0') {
        begin_list(e, "network_infos");
        size_t network = begin_message(e, 1, NULL);
        begin_list(e, "ip_addresses");
        size_t address = begin_message(e, 5, NULL);
        put_enum(e, 1, "protocol", &mesos__v1__network_info__protocol__descriptor,
                 strchr(s->ip, ':') != NULL ? MESOS__V1__NETWORK_INFO__PROTOCOL__IPv6
                                            : MESOS__V1__NETWORK_INFO__PROTOCOL__IPv4);
        put_text(e, 2, "ip_address", s->ip);
        end_message(e, address);
        end_list(e);
        end_message(e, network);
        end_list(e);
    }
    if (context->pid != 0 && e->is_protobuf) {
        put_head(e, 3, MESOS_WIRE_VARINT, context->pid);
    } else if (context->pid != 0) {
        mu_jw_kv_int(&e->w, "executor_pid", context->pid);
    }
    size_t id = begin_message(e, 4, "container_id");
    put_text(e, 1, "value", s->container_id.s);
    if (!MU_ID_EMPTY(context->parent) &&
        strcmp(context->parent.s, s->container_id.s) != 0) {
        put_id(e, 2, "parent", context->parent.s);
    }
    end_message(e, id);
    end_message(e, status);
}

static void put_live_status(struct mesos_task_encoder *e,
                            const struct mu_task_row *row,
                            const struct mu_task_status *s)
{
    const struct mu_task_info *t = row->info;
    size_t begin = begin_message(e, 8, NULL);
    put_id(e, 1, "task_id", s->task_id.s);
    put_enum(e, 2, "state", &mesos__v1__task_state__descriptor, s->state);
    if (s->message[0] != '\0') {
        put_text(e, 4, "message", s->message);
    }
    if (!MU_ID_EMPTY(s->agent_id)) {
        put_id(e, 5, "agent_id", s->agent_id.s);
    }
    if (e->is_protobuf) {
        mesos_wire_write_double(e->out, 6, (double)s->wall_ms / 1000.0);
    } else {
        mu_jw_key(&e->w, "timestamp");
        mu_jw_milli_double(&e->w, s->wall_ms);
    }
    if (t->executor != NULL || s->source != MU_SOURCE_MASTER) {
        put_id(e, 7, "executor_id", t->executor != NULL ? t->executor->id.s : t->id.s);
    }
    if (s->has_healthy && e->is_protobuf) {
        put_head(e, 8, MESOS_WIRE_VARINT, s->healthy);
    } else if (s->has_healthy) {
        mu_jw_kv_bool(&e->w, "healthy", s->healthy);
    }
    put_enum(e, 9, "source", &mesos__v1__task_status__source__descriptor, s->source);
    int reason = s->reason[0] != '\0' ? mesos_reason_parse(s->reason) : -1;
    if (reason >= 0) {
        put_enum(e, 10, "reason", &mesos__v1__task_status__reason__descriptor,
                 (uint32_t)reason);
    }
    uint8_t uuid[MESOS_UUID_BYTES];
    if (mesos_uuid_parse(s->uuid.s, uuid)) {
        put_uuid(e, 11, "uuid", uuid, sizeof(uuid));
    }
    if (!MU_ID_EMPTY(s->container_id)) {
        put_container(e, s, &row->context);
    }
    end_message(e, begin);
}

static void put_status(struct mesos_task_encoder *e,
                       const struct mu_task_row *row,
                       const struct mu_task_status *s)
{
    /* Up to this time, a double has all digits of the milliseconds. */
    const int64_t exact_ms = INT64_C(100000000000000);
    if (!mu_task_state_is_terminal((enum mu_task_state)s->state) && s->wall_ms >= 0 &&
        s->wall_ms < exact_ms) {
        put_live_status(e, row, s);
        return;
    }
    Mesos__V1__TaskStatus *m = mesos_status_create_shown(row->info, s, &row->context);
    if (e->is_protobuf) {
        size_t begin = begin_message(e, 8, NULL);
        (void)mesos_wire_write(e->out, &m->base);
        end_message(e, begin);
    } else {
        mesos_json_write(&e->w, &m->base);
    }
    mesos_message_destroy(&m->base);
}

static void put_statuses(struct mesos_task_encoder *e, const struct mu_task_row *row)
{
    begin_list(e, "statuses");
    for (size_t i = 0; i < row->status_count; i++) {
        put_status(e, row, &row->statuses[i]);
    }
    end_list(e);
    const struct mu_task_status *last = &row->statuses[row->status_count - 1];
    put_enum(e, 9, "status_update_state", &mesos__v1__task_state__descriptor,
             last->state);
    if (!MU_ID_EMPTY(last->uuid)) {
        uint8_t uuid[MESOS_UUID_BYTES];
        size_t len = mesos_uuid_parse(last->uuid.s, uuid) ? sizeof(uuid) : 0;
        put_uuid(e, 10, "status_update_uuid", uuid, len);
    }
}

/* ---- fields that similar tasks share ---- */

/* The descriptions of similar tasks point to the same memory (domain/task_patch.h), so it
 * is enough to compare the pointers. A difference without meaning costs only time. */
static bool is_same_memory(const void *a, const void *b, size_t size)
{
    return size == 0 || memcmp(a, b, size) == 0;
}
#define IS_SAME(member) is_same_memory(&a->member, &b->member, sizeof(a->member))
#define IS_SAME_LIST(list)                                                               \
    (a->list.count == b->list.count &&                                                   \
     is_same_memory(a->list.v, b->list.v, a->list.count * sizeof(*a->list.v)))

static bool has_same_settings(const struct mu_task_info *a, const struct mu_task_info *b)
{
    return IS_SAME_LIST(labels) && texts_equal(a->discovery_json, b->discovery_json) &&
           IS_SAME(container) && IS_SAME(externals) && IS_SAME(has_terminal) &&
           IS_SAME(terminal_rows) && IS_SAME(terminal_columns) &&
           texts_equal(a->command.user, b->command.user) && IS_SAME_LIST(checks) &&
           IS_SAME(has_kill_grace) && IS_SAME(kill_grace_ms) && IS_SAME(limits);
}

static bool has_same_resources(const struct mu_task_info *a, const struct mu_task_info *b)
{
    return IS_SAME_LIST(resources);
}

void mesos_fields_encode(ProtobufCMessage *m,
                         unsigned first,
                         unsigned last,
                         bool is_protobuf,
                         struct mu_buf *out)
{
    const ProtobufCMessageDescriptor *all = m->descriptor;
    ProtobufCMessageDescriptor some = *all;
    MU_PRE(first >= 1 && first <= last && last <= all->n_fields &&
           all->fields[first - 1].id == first);
    some.fields += first - 1;
    some.n_fields = last - first + 1;
    m->descriptor = &some;
    if (is_protobuf) {
        (void)mesos_wire_write(out, m);
    } else {
        struct mu_jw w;
        size_t begin = out->len;
        mu_jw_init(&w, out);
        mesos_json_write(&w, m);
        if (mu_buf_ok(out)) { /* remove the braces */
            out->data[begin] = ',';
            out->len -= out->len - begin == 2 ? 2 : 1;
            out->data[out->len] = '\0';
        }
    }
    m->descriptor = all;
}

static struct slot *slot_of(struct mesos_task_encoder *e, const char *name)
{
    struct slot *s = mu_map_get(&e->slots, name);
    if (s == NULL && e->slots.count == SLOTS_MAX) {
        return e->slots.first->value; /* further names share a slot */
    }
    if (s == NULL) {
        s = MU_NEW(struct slot);
        mu_buf_init(&s->resources, FIELDS_MAX);
        mu_buf_init(&s->settings, FIELDS_MAX);
        (void)mu_map_put(&e->slots, name, s);
    }
    return s;
}

static void
update_slot(struct mesos_task_encoder *e, struct slot *s, const struct mu_task_row *row)
{
    if (s->info != NULL && texts_equal(s->role, row->role) &&
        has_same_resources(s->info, row->info) && has_same_settings(s->info, row->info)) {
        return;
    }
    Mesos__V1__Task *m =
        mesos_task_row_create(row->info, row->role, row->state, NULL, 0, NULL);
    mu_buf_clear(&s->resources);
    mu_buf_clear(&s->settings);
    mesos_fields_encode(&m->base, RESOURCES_FIELD, RESOURCES_FIELD, e->is_protobuf,
                        &s->resources);
    mesos_fields_encode(&m->base, LABELS_FIELD, m->base.descriptor->n_fields,
                        e->is_protobuf, &s->settings);
    mesos_message_destroy(&m->base);
    mu_text_set(&s->role, row->role);
    const struct mu_task_info *old = s->info;
    s->info = mu_task_info_ref(row->info);
    if (old != NULL) {
        mu_task_info_unref(old);
    }
}

static void put_encoded(struct mesos_task_encoder *e, const struct mu_buf *fields)
{
    (void)mu_buf_append(e->out, mu_buf_str(fields), fields->len);
    e->out->overflow |= fields->overflow;
}

void mesos_task_encode(struct mesos_task_encoder *e,
                       const struct mu_task_row *row,
                       struct mu_buf *out)
{
    const struct mu_task_info *t = row->info;
    const char *name = t->name != NULL ? t->name : "";
    struct slot *s = slot_of(e, name);
    update_slot(e, s, row);
    e->out = out;
    if (!e->is_protobuf) {
        mu_jw_init(&e->w, out);
        mu_jw_object_begin(&e->w);
    }
    put_text(e, 1, "name", name);
    put_id(e, 2, "task_id", t->id.s);
    put_id(e, 3, "framework_id", t->framework_id.s);
    if (t->executor != NULL) {
        put_id(e, 4, "executor_id", t->executor->id.s);
    }
    put_id(e, 5, "agent_id", t->agent_id.s);
    put_enum(e, 6, "state", &mesos__v1__task_state__descriptor, row->state);
    put_encoded(e, &s->resources);
    if (row->status_count > 0) {
        put_statuses(e, row);
    }
    put_encoded(e, &s->settings);
    if (!e->is_protobuf) {
        mu_jw_object_end(&e->w);
    }
}
