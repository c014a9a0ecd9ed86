/* Writes JSON as YAML that people can edit, and that cli/documents reads as the same
 * JSON. The text is safe for a terminal. */
#ifndef MU_CLI_YAML_TEXT_H
#define MU_CLI_YAML_TEXT_H

#include <jansson.h>

#include <muster/buf.h>

/* Append the members of the object. */
void cli_yaml_text(json_t *object, struct mu_buf *out);

#endif
