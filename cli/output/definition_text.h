/* Shows definitions of apps, and their differences, to people. These functions do no I/O,
 * and also show the fields of a newer master. They hide passwords as `muster diff` does.
 */
#ifndef MU_CLI_DEFINITION_TEXT_H
#define MU_CLI_DEFINITION_TEXT_H

#include <jansson.h>

#include <muster/buf.h>

/* Append a line for each variable, port, check and so on of one member of a definition.
 * A member that is empty, false or 0 gets no line. */
void cli_member_text(const char *name, json_t *value, struct mu_buf *out);
/* Append the lines of a `compose_summary`, and the fields that the user wrote in the
 * definition of that app, or in the `run` of that job. */
void cli_compose_text(json_t *summary, const json_t *definition, struct mu_buf *out);
/* Append what has changed in an item of GET /muster/versions/ID, such as
 * "mem 128 -> 256, env.OLD removed". */
void cli_changes_text(const json_t *version, struct mu_buf *out);

#endif
