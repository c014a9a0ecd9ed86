/* Parses a JSON text of a peer into a tree, with the error texts of Mesos. Any thread may
 * call this. */
#ifndef MU_MESOS_JSON_TEXT_H
#define MU_MESOS_JSON_TEXT_H

#include <jansson.h>

#include <muster/error.h>

/* Returns NULL on an error, which is MU_E_INVALID. If a member is given twice, the last
 * value is used. A number that jansson cannot hold becomes a string with the same
 * digits. */
json_t *mesos_json_parse(const char *text, size_t len, struct mu_error *err);

#endif
