/* Reads and writes messages in the binary form of protobuf.
 *
 * protobuf-c does the work, but trusts its input: it follows messages inside messages to
 * any depth. So mesos_wire_read() checks the bytes first. */
#ifndef MU_MESOS_WIRE_H
#define MU_MESOS_WIRE_H

#include <protobuf-c/protobuf-c.h>

#include <muster/buf.h>
#include <muster/error.h>

/* An optional enum with an unknown number counts as unset, as in Mesos. MU_E_INVALID: err
 * has the text that Mesos would answer. The caller owns *out, and frees it with
 * mesos_message_destroy() of fields.h. */
MU_NODISCARD int mesos_wire_read(const void *data,
                                 size_t len,
                                 const ProtobufCMessageDescriptor *d,
                                 ProtobufCMessage **out,
                                 struct mu_error *err);
/* Append the message. If it does not fit, the result is -E2BIG, and out has its overflow
 * flag set. */
int mesos_wire_write(struct mu_buf *out, const ProtobufCMessage *m);

#endif
