/* See wire.h. */
#include "mesos/wire.h"

#include <errno.h>
#include <string.h>

#include <muster/text.h>

#include "base/utf8.h"
#include "mesos/fields.h"

/* The greatest number that protobuf allows for a field. The smallest is 1. */
#define NUMBER_MAX ((1 << 29) - 1)
#define MERGES_MAX 16

struct cursor {
    const uint8_t *at, *end;
};

/* Protobuf's varint: seven bits per byte, the lowest first. The highest bit of a byte is
 * set if another byte follows. */
static bool take_varint(struct cursor *c, uint64_t *out)
{
    uint64_t v = 0;
    for (unsigned shift = 0; shift < 64 && c->at < c->end; shift += 7) {
        uint8_t byte = *c->at++;
        v |= (uint64_t)(byte & 0x7f) << shift;
        if ((byte & 0x80) == 0) {
            *out = v;
            return true;
        }
    }
    return false;
}

static bool take_bytes(struct cursor *c, uint64_t len, struct cursor *out)
{
    if (len > (uint64_t)(c->end - c->at)) {
        return false;
    }
    *out = (struct cursor){c->at, c->at + len};
    c->at += len;
    return true;
}

/* Consume the value that follows a tag. *out gets its bytes, or is empty for a varint. */
static bool take_value(struct cursor *c, unsigned type, struct cursor *out)
{
    uint64_t len;
    switch (type) {
    case MESOS_WIRE_VARINT:
        *out = (struct cursor){c->at, c->at};
        return take_varint(c, &len);
    case MESOS_WIRE_64BIT:
        return take_bytes(c, 8, out);
    case MESOS_WIRE_32BIT:
        return take_bytes(c, 4, out);
    case MESOS_WIRE_BYTES:
        return take_varint(c, &len) && take_bytes(c, len, out);
    default: /* groups, which Mesos does not use */
        return false;
    }
}

/* Check that a string field has no '\0' and is valid UTF-8. A C string ends at the first
 * '\0', so two different ids could become equal. Protobuf demands UTF-8, but its
 * libraries for C and C++ do not check it. The master sends the strings to agents as
 * JSON, where each invalid byte becomes a replacement character of three bytes. An id
 * could then be too long for the agent. */
static bool is_text(struct cursor c, const ProtobufCFieldDescriptor *f)
{
    size_t len = (size_t)(c.end - c.at);
    /* Executors may cut a status message inside a character. Accept such invalid UTF-8,
     * because otherwise the status would be lost. */
    bool is_free = strcmp(f->name, "message") == 0;
    return memchr(c.at, '\0', len) == NULL &&
           (is_free || mu_utf8_is_valid((const char *)c.at, len));
}

/* What a message has in all of its parts. As in JSON, two bytes are enough to send one of
 * them, and storing it takes up to a few hundred. So the limits of JSON apply. */
struct counts {
    size_t messages, other_fields;
};

/* Check that protobuf-c may read these bytes as a message of this type. */
static bool is_harmless(struct cursor c,
                        const ProtobufCMessageDescriptor *d,
                        int depth,
                        struct counts *counts)
{
    if (depth >= MESOS_DEPTH_MAX || ++counts->messages > MU_JSON_OBJECTS_MAX) {
        return false;
    }
    unsigned singles = 0;
    while (c.at < c.end) {
        uint64_t tag;
        struct cursor value;
        if (!take_varint(&c, &tag) || tag >> 3 == 0 || tag >> 3 > NUMBER_MAX ||
            !take_value(&c, (unsigned)(tag & 7), &value)) {
            return false;
        }
        const ProtobufCFieldDescriptor *f =
            protobuf_c_message_descriptor_get_field(d, (unsigned)(tag >> 3));
        bool is_message = f != NULL && f->type == PROTOBUF_C_TYPE_MESSAGE &&
                          (tag & 7) == MESOS_WIRE_BYTES;
        if (!is_message && ++counts->other_fields > MU_JSON_VALUES_MAX) {
            return false;
        }
        /* If a single message is given several times, protobuf-c merges the parts. Each
         * merge copies all earlier parts, so many parts would take too long. */
        if (is_message && f->label != PROTOBUF_C_LABEL_REPEATED &&
            ++singles > d->n_fields + MERGES_MAX) {
            return false;
        }
        if (f == NULL || (tag & 7) != MESOS_WIRE_BYTES) {
            continue;
        }
        if (f->type == PROTOBUF_C_TYPE_STRING && !is_text(value, f)) {
            return false;
        }
        /* Count the depth as in JSON, where a repeated field adds a list around the
         * object. */
        int levels = f->label == PROTOBUF_C_LABEL_REPEATED ? 2 : 1;
        if (is_message && !is_harmless(value, f->descriptor, depth + levels, counts)) {
            return false;
        }
    }
    return true;
}

static bool is_known_enum(const ProtobufCFieldDescriptor *f, const void *at)
{
    int number;
    memcpy(&number, at, sizeof(number));
    return protobuf_c_enum_descriptor_get_value(f->descriptor, number) != NULL;
}

/* Remove unknown numbers from an enum field. Returns false if a required field has an
 * unknown number. */
static bool settle_enum(ProtobufCMessage *m, const ProtobufCFieldDescriptor *f)
{
    void *at = mesos_field_at(m, f);
    if (f->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t *count = mesos_field_count(m, f);
        size_t kept = 0;
        int *items = *(int **)at;
        for (size_t i = 0; i < *count; i++) {
            if (is_known_enum(f, &items[i])) {
                items[kept++] = items[i];
            }
        }
        *count = kept;
        return true;
    }
    if (is_known_enum(f, at)) {
        return true;
    }
    if (f->label == PROTOBUF_C_LABEL_REQUIRED) {
        return false;
    }
    *mesos_field_mark(m, f) = 0;
    const ProtobufCEnumDescriptor *e = f->descriptor;
    int unset =
        f->default_value != NULL ? *(const int *)f->default_value : e->values[0].value;
    memcpy(at, &unset, sizeof(unset));
    return true;
}

static bool settle_enums(ProtobufCMessage *m)
{
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
        if (!mesos_field_is_set(m, f)) {
            continue;
        }
        if (f->type == PROTOBUF_C_TYPE_ENUM && !settle_enum(m, f)) {
            return false;
        }
        if (f->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        bool is_list = f->label == PROTOBUF_C_LABEL_REPEATED;
        ProtobufCMessage **items = mesos_field_at(m, f);
        items = is_list ? *(ProtobufCMessage ***)(void *)items : items;
        for (size_t k = 0; k < (is_list ? *mesos_field_count(m, f) : 1); k++) {
            if (!settle_enums(items[k])) {
                return false;
            }
        }
    }
    return true;
}

int mesos_wire_read(const void *data,
                    size_t len,
                    const ProtobufCMessageDescriptor *d,
                    ProtobufCMessage **out,
                    struct mu_error *err)
{
    const uint8_t *bytes = data;
    struct counts counts = {0};
    ProtobufCMessage *m = NULL;
    if (is_harmless((struct cursor){bytes, bytes + len}, d, 0, &counts)) {
        m = protobuf_c_message_unpack(d, NULL, len, bytes);
    }
    if (counts.messages > MU_JSON_OBJECTS_MAX ||
        counts.other_fields > MU_JSON_VALUES_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "Failed to parse body into %s protobuf: more than %d messages or "
                       "%d other fields",
                       d->short_name, MU_JSON_OBJECTS_MAX, MU_JSON_VALUES_MAX);
    }
    if (m == NULL || !settle_enums(m)) {
        mesos_message_destroy(m);
        return mu_fail(err, MU_E_INVALID, "Failed to parse body into %s protobuf",
                       d->short_name);
    }
    *out = m;
    return 0;
}

int mesos_wire_write(struct mu_buf *out, const ProtobufCMessage *m)
{
    size_t len = protobuf_c_message_get_packed_size(m);
    char *at = mu_buf_reserve(out, len);
    if (at == NULL) {
        return -E2BIG;
    }
    out->len += protobuf_c_message_pack(m, (uint8_t *)at);
    return 0;
}

static size_t put_varint(char *out, uint64_t v)
{
    size_t len = 0;
    for (; v >= 0x80; v >>= 7) {
        out[len++] = (char)(v | 0x80);
    }
    out[len++] = (char)v;
    return len;
}

size_t mesos_wire_head(char *out, unsigned number, unsigned type, uint64_t value)
{
    size_t len = put_varint(out, (uint64_t)number << 3 | type);
    return len + put_varint(out + len, value);
}

void mesos_wire_write_double(struct mu_buf *out, unsigned number, double value)
{
    char field[MESOS_WIRE_HEAD_MAX];
    uint64_t bits;
    memcpy(&bits, &value, sizeof(bits));
    size_t len = put_varint(field, (uint64_t)number << 3 | MESOS_WIRE_64BIT);
    for (unsigned shift = 0; shift < 64; shift += 8) {
        field[len++] = (char)(bits >> shift);
    }
    (void)mu_buf_append(out, field, len); /* the caller checks the overflow flag */
}
