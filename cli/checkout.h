/* Asks git about the checkout from which a command deploys. git is optional, so a failure
 * prints nothing. */
#ifndef MU_CLI_CHECKOUT_H
#define MU_CLI_CHECKOUT_H

#include <stdbool.h>
#include <stddef.h>

#define CLI_GIT(...)                                                                     \
    ((const char *const[]){"git", "--literal-pathspecs", __VA_ARGS__, NULL})

/* Run a CLI_GIT() in the directory. Returns its output without the last newline, which
 * the caller frees. Returns NULL if git fails, or prints nothing or more than 64 KiB. */
char *cli_checkout_ask(const char *directory, const char *const *argv);
/* Whether git tracks the file, or the one to which this link leads. */
bool cli_checkout_tracks(const char *path);

#endif
