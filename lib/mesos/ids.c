/* See ids.h. */
#include "mesos/ids.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "mesos/fields.h"

void *mesos_id_create(const ProtobufCMessageDescriptor *d, const char *value)
{
    ProtobufCMessage *m = mesos_message_create(d);
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(d, "value");
    *(char **)mesos_field_at(m, f) = mu_xstrdup(value);
    return m;
}

/* Is there a hyphen before byte i of the text form? */
static bool has_hyphen(size_t i)
{
    return i == 4 || i == 6 || i == 8 || i == 10;
}

int mesos_uuid_decode(const ProtobufCBinaryData *bytes,
                      struct mu_uuid *out,
                      struct mu_error *err)
{
    if (bytes->len != MESOS_UUID_BYTES) {
        return mu_fail(err, MU_E_INVALID, "Not a valid UUID");
    }
    char *at = out->s;
    for (size_t i = 0; i < MESOS_UUID_BYTES; i++) {
        at += snprintf(at, 4, "%s%02x", has_hyphen(i) ? "-" : "", bytes->data[i]);
    }
    return 0;
}

/* The value of a hexadecimal digit, or -1. */
static int hex_value(char c)
{
    /* A table, because a processor cannot predict branches on random digits. */
    static const uint8_t one_more[256] = {
        ['0'] = 1, 2,  3,  4,  5,  6,          7,  8,  9,  10, ['A'] = 11,
        12,        13, 14, 15, 16, ['a'] = 11, 12, 13, 14, 15, 16};
    return one_more[(uint8_t)c] - 1;
}

bool mesos_uuid_parse(const char *text, uint8_t *out)
{
    for (size_t i = 0; i < MESOS_UUID_BYTES; i++) {
        if (has_hyphen(i) && *text++ != '-') {
            return false;
        }
        int high = hex_value(text[0]);
        int low = high >= 0 ? hex_value(text[1]) : -1;
        if (low < 0) {
            return false;
        }
        out[i] = (uint8_t)(high << 4 | low);
        text += 2;
    }
    return *text == '\0';
}

void mesos_uuid_encode(const struct mu_uuid *uuid, ProtobufCBinaryData *out)
{
    uint8_t bytes[MESOS_UUID_BYTES];
    *out = (ProtobufCBinaryData){0};
    if (mesos_uuid_parse(uuid->s, bytes)) {
        out->data = mu_xmemdup(bytes, sizeof(bytes));
        out->len = sizeof(bytes);
    }
}

Mesos__V1__UUID *mesos_uuid_create(const struct mu_uuid *uuid)
{
    Mesos__V1__UUID *m = mesos_message_create(&mesos__v1__uuid__descriptor);
    mesos_uuid_encode(uuid, &m->value);
    return m;
}
