/* Checks the calls of operators, which have the same form for masters and agents: a call
 * has a type, and its parameters are in the member that is named like the type. Any
 * thread may call these functions. */
#ifndef MU_MESOS_OPERATOR_CALL_CHECK_H
#define MU_MESOS_OPERATOR_CALL_CHECK_H

#include <protobuf-c/protobuf-c.h>

#include <muster/error.h>

/* The name of the call's type, such as "TEARDOWN", or NULL if the type is missing or
 * unknown. */
const char *mesos_call_type(const ProtobufCMessage *call);
/* MU_E_INVALID: the type or the parameters are missing. err has the text of Mesos. */
MU_NODISCARD int mesos_call_check(const ProtobufCMessage *call, struct mu_error *err);

#endif
