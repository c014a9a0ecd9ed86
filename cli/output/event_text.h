/* Tells people what an event of Marathon's API means. The function does no I/O. */
#ifndef MU_CLI_EVENT_TEXT_H
#define MU_CLI_EVENT_TEXT_H

#include <stdbool.h>

#include <jansson.h>

#include <muster/buf.h>

/* Append one line, without a time stamp and without a newline. Some events only repeat
 * other events. For these, the function appends nothing and returns false. */
bool cli_event_text(json_t *event, struct mu_buf *out);

#endif
