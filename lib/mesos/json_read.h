/* Reads a JSON text into any message of Mesos' v1 APIs, by the rules of Mesos: unknown
 * members are ignored, null counts as unset, numbers and booleans may be given as
 * strings, and an optional enum with an unknown name counts as unset. */
#ifndef MU_MESOS_JSON_READ_H
#define MU_MESOS_JSON_READ_H

#include <protobuf-c/protobuf-c.h>

#include <muster/error.h>

/* MU_E_INVALID: err has the text that Mesos would answer. The caller owns *out, and frees
 * it with mesos_message_destroy() of fields.h. */
MU_NODISCARD int mesos_json_read(const void *text,
                                 size_t len,
                                 const ProtobufCMessageDescriptor *d,
                                 ProtobufCMessage **out,
                                 struct mu_error *err);

#endif
