/* Encodes rows of tasks as the message Task, in JSON or protobuf, for long lists.
 *
 * The bytes are those of the message of mesos_task_row_create(), which takes ten times as
 * long to build, write and free. The encoder writes the ids and the usual statuses
 * directly. It takes the other fields from that message, and reuses their bytes for
 * similar tasks. For this, it holds references to some descriptions. */
#ifndef MU_MESOS_OPERATOR_TASK_ENCODER_H
#define MU_MESOS_OPERATOR_TASK_ENCODER_H

#include <protobuf-c/protobuf-c.h>

#include <muster/buf.h>
#include <muster/kind/api.h>

struct mesos_task_encoder;

struct mesos_task_encoder *mesos_task_encoder_create(bool is_protobuf);
void mesos_task_encoder_destroy(struct mesos_task_encoder *e);
/* Append the task to out. The caller checks the overflow flag of out. */
void mesos_task_encode(struct mesos_task_encoder *e,
                       const struct mu_task_row *row,
                       struct mu_buf *out);

/* Append the fields of m with the numbers from `first` to `last`. In JSON, each of them
 * begins with a comma. The numbers up to `last` must have no gaps. */
void mesos_fields_encode(ProtobufCMessage *m,
                         unsigned first,
                         unsigned last,
                         bool is_protobuf,
                         struct mu_buf *out);

#endif
