/* The commands `muster master list` and `muster master remove`, and what recover.c shares
 * with them. They read GET /muster/masters, which every master answers by itself. */
#ifndef MU_CLI_MASTERS_LIST_H
#define MU_CLI_MASTERS_LIST_H

#include <jansson.h>

struct cli_local;
struct cli_session;

int cli_master_list(struct cli_session *s);
int cli_master_remove(struct cli_session *s);

/* GET a path from the master of a row, which has "address" and "port", with this host's
 * credential. NULL: no good answer. The caller releases the result. */
json_t *cli_master_peek(const struct cli_local *h, const json_t *row, const char *path);
/* Return the row with this host name, address or id, or NULL. */
json_t *cli_master_find(const json_t *rows, const char *word);

#endif
