/* The commands `muster master list` and `muster master remove`, and what recover.c shares
 * with them. They read GET /muster/masters, which every master answers by itself. */
#ifndef MU_CLI_MASTERS_LIST_H
#define MU_CLI_MASTERS_LIST_H

#include <jansson.h>

struct cli_session;

int cli_master_list(struct cli_session *s);
int cli_master_remove(struct cli_session *s);

/* GET a path from the master of a row, which has "address" and "port", with the password
 * of client.json. Prints nothing. Returns the status of HTTP, or 0 if nothing answers.
 * The caller owns *out, which is NULL unless the status is 200. */
long cli_master_peek(struct cli_session *s,
                     const json_t *row,
                     const char *path,
                     json_t **out);
/* Return the row with this host name, address or id, or NULL. */
json_t *cli_master_find(const json_t *rows, const char *word);

#endif
