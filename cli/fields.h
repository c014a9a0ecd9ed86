/* Reads members of JSON objects. A member that is missing, or has another type, is read
 * as "" or 0, so that an older or newer master does not break a table. */
#ifndef MU_CLI_FIELDS_H
#define MU_CLI_FIELDS_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

const char *cli_text(const json_t *object, const char *name);
/* True if the member `name` equals `text`. */
bool cli_is(const json_t *object, const char *name, const char *text);
int64_t cli_integer(const json_t *object, const char *name);
double cli_number(const json_t *object, const char *name);
/* The item of the array whose member `name` equals `text`, or NULL. */
json_t *cli_find(const json_t *array, const char *name, const char *text);
/* The texts of the array, with commas between them. The caller frees the result. */
char *cli_joined(const json_t *array);
/* True if the absolute id is that of the group, or of something in the group. */
bool cli_is_below(const char *id, const char *group);
/* Remove the rows that do not concern the group, as a user has typed it. Each of the
 * `members` of a row may hold an id or a list of ids. NULL ends `members`. */
void cli_keep_below(json_t *rows, const char *group, const char *const *members);
/* False for a row of /muster/apps that only owns volumes. */
bool cli_row_is_service(const json_t *row);

#endif
