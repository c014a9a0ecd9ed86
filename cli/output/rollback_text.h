/* Says what a rollback takes back, and what it keeps. The lines name members and no
 * values, because they end up in the logs of pipelines. No I/O. */
#ifndef MU_CLI_ROLLBACK_TEXT_H
#define MU_CLI_ROLLBACK_TEXT_H

#include <jansson.h>

#include <muster/app.h>

/* Append the lines for an object of GET /muster/versions/ID that has `changes`, `kept`
 * and `warnings`. It may be NULL. */
void cli_rollback_lines(const json_t *rollback,
                        bool uses_compose_keys,
                        struct mu_strings *out);

#endif
