/* Prints an answer of POST /muster/apply for people. */
#ifndef MU_CLI_APPLY_DIFF_TEXT_H
#define MU_CLI_APPLY_DIFF_TEXT_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* Print each change: with its values, or in one line if is_brief is true. */
void cli_diff_print(struct cli_session *s, const json_t *diff, bool is_brief);
/* Return a secret that this app of the diff cannot get on any host, or NULL. */
const char *cli_diff_missing_secret(const json_t *app);
/* Name the apps that the files lack and that stay, on standard error. */
void cli_diff_print_unlisted(struct cli_session *s, const json_t *diff);

#endif
