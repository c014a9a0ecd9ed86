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

/* ---- single fields, for messages that are too large to build in memory ---- */

enum {
    MESOS_WIRE_VARINT = 0,
    MESOS_WIRE_64BIT = 1,
    MESOS_WIRE_BYTES = 2,
    MESOS_WIRE_32BIT = 5
};
#define MESOS_WIRE_HEAD_MAX 16

/* Write a field's tag and a varint, which is the field's value or the length of its
 * bytes. Returns the number of bytes. */
size_t mesos_wire_head(char *out, unsigned number, unsigned type, uint64_t value);
void mesos_wire_write_double(struct mu_buf *out, unsigned number, double value);

#endif
