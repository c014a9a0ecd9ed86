/* Writes any message of Mesos' v1 APIs as JSON, as Mesos does: names as in the .proto
 * files, enums as their names, bytes in base64, maps as objects. An unset field is left
 * out, unless it has a default. An unset field that is deprecated is always left out.
 * Doubles always have a point or an exponent. Infinity is written as a string, because
 * JSON has no number for it. */
#ifndef MU_MESOS_JSON_WRITE_H
#define MU_MESOS_JSON_WRITE_H

#include <protobuf-c/protobuf-c.h>

#include <muster/json_writer.h>

void mesos_json_write(struct mu_jw *w, const ProtobufCMessage *m);

#endif
