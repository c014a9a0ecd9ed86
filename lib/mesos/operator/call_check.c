/* See call_check.h. */
#include "mesos/operator/call_check.h"

#include <ctype.h>
#include <string.h>

#include "mesos/fields.h"

const char *mesos_call_type(const ProtobufCMessage *call)
{
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(call->descriptor, "type");
    if (!mesos_field_is_set(call, f)) {
        return NULL;
    }
    int number;
    memcpy(&number, mesos_field_at(call, f), sizeof(number));
    const ProtobufCEnumValue *v =
        protobuf_c_enum_descriptor_get_value(f->descriptor, number);
    return v != NULL ? v->name : NULL;
}

int mesos_call_check(const ProtobufCMessage *call, struct mu_error *err)
{
    const char *type = mesos_call_type(call);
    if (type == NULL) {
        return mu_fail(err, MU_E_INVALID, "Expecting 'type' to be present");
    }
    char name[64] = "";
    for (size_t i = 0; type[i] != '\0' && i + 1 < sizeof(name); i++) {
        name[i] = (char)tolower((unsigned char)type[i]);
    }
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(call->descriptor, name);
    if (f != NULL && !mesos_field_is_set(call, f)) {
        return mu_fail(err, MU_E_INVALID, "Expecting '%s' to be present", name);
    }
    return 0;
}
