/* Converts ids between messages and our own structs. Any thread may call these functions.
 *
 * Each kind of id is a message with the string field `value`. For each kind there is a
 * function such as mesos_agent_id_create(text). To read an id, use MU_ID_SET() on
 * `value`. */
#ifndef MU_MESOS_IDS_H
#define MU_MESOS_IDS_H

#include <muster/ids.h>

#include "mesos/values.pb-c.h"

/* Create a message of a type whose only required field is the string `value`. */
void *mesos_id_create(const ProtobufCMessageDescriptor *d, const char *value);

#define MESOS_ID_KINDS(X)                                                                \
    X(FrameworkID, framework_id)                                                         \
    X(OfferID, offer_id)                                                                 \
    X(AgentID, agent_id)                                                                 \
    X(TaskID, task_id)                                                                   \
    X(ExecutorID, executor_id)                                                           \
    X(OperationID, operation_id)                                                         \
    X(ContainerID, container_id)
#define MESOS_ID_CREATE(type, name)                                                      \
    static inline Mesos__V1__##type *mesos_##name##_create(const char *value)            \
    {                                                                                    \
        return (Mesos__V1__##type *)mesos_id_create(&mesos__v1__##name##__descriptor,    \
                                                    value);                              \
    }
MESOS_ID_KINDS(MESOS_ID_CREATE)
#undef MESOS_ID_CREATE

/* A UUID is 16 bytes in messages and a string in our own structs. If the length is wrong,
 * the result is MU_E_INVALID, and err has Mesos' error text. */
MU_NODISCARD int mesos_uuid_decode(const ProtobufCBinaryData *bytes,
                                   struct mu_uuid *out,
                                   struct mu_error *err);
/* The caller owns out->data. If the string is not a valid UUID, the result is empty. */
void mesos_uuid_encode(const struct mu_uuid *uuid, ProtobufCBinaryData *out);
/* Create the message UUID, which operations use in place of plain bytes. */
Mesos__V1__UUID *mesos_uuid_create(const struct mu_uuid *uuid);

#define MESOS_UUID_BYTES 16
/* Write the bytes of a UUID to out. Returns false if the text is not a UUID. */
bool mesos_uuid_parse(const char *text, uint8_t *out);

#endif
