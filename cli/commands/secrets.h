/* `muster secret set`, `list` and `delete`. No command prints a value. The commands for
 * the key are in secure.h. */
#ifndef MU_CLI_SECRETS_H
#define MU_CLI_SECRETS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;
struct mu_buf;
struct termios;

int cli_secret_set(struct cli_session *s);
int cli_secret_list(struct cli_session *s);
int cli_secret_delete(struct cli_session *s);

/* Return a new list of the apps and jobs that use a row of `secrets`, the list of GET
 * /muster/secrets. */
json_t *cli_secret_user_ids(const json_t *row);
/* The same as text, which the caller frees. */
char *cli_secret_users(const struct cli_session *s, const json_t *row);

/* Read one line from the terminal, which has the settings `before`, without showing it.
 * Returns the exit status. */
int cli_secret_ask(struct cli_session *s,
                   const char *prompt,
                   const struct termios *before,
                   struct mu_buf *out);

/* If the value is a single line of text, remove what `echo` and editors add to it: the
 * line end, a byte-order mark, and UTF-16. All other values stay as they are. */
void cli_secret_trim(struct mu_buf *value);

enum { CLI_SECRET_MAX_KIB = 256 };
/* Read a value from a file. "-" is standard input, with a prompt at a terminal. Returns
 * the exit status. */
int cli_secret_read(struct cli_session *s,
                    const char *name,
                    const char *path,
                    struct mu_buf *out);
/* Store a value without restarting any app. Returns the exit status. */
int cli_secret_store(struct cli_session *s,
                     const char *name,
                     const char *value,
                     bool *out_has_changed);

#endif
