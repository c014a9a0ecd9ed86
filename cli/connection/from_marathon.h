/* Converts answers of Marathon's API to the objects ("rows") that Muster's own API
 * returns for apps and tasks. Older masters have only Marathon's API. A row lacks the
 * members for which Marathon's answer has no data. These functions do no I/O. */
#ifndef MU_CLI_FROM_MARATHON_H
#define MU_CLI_FROM_MARATHON_H

#include <jansson.h>

/* Convert an app of /v2/apps. The caller owns the result. */
json_t *cli_row_of_app(const json_t *app);
/* Convert a task of /v2/tasks. The caller owns the result. */
json_t *cli_row_of_task(const json_t *task);

#endif
