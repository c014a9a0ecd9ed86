/* Names the command that a message recommends, in the command family that the user has
 * typed: `muster app` or `muster compose`. A `compose` command always names its project,
 * because the current directory may mean another one. The caller frees the results. */
#ifndef MU_CLI_OUTPUT_ADVICE_H
#define MU_CLI_OUTPUT_ADVICE_H

struct cli_session;

/* "muster app why shop/web", or "muster compose -p shop why web". */
char *cli_advice_for_app(const struct cli_session *s, const char *verb, const char *id);
/* "muster app versions shop", or "muster compose -p shop releases". */
char *
cli_advice_for_project(const struct cli_session *s, const char *verb, const char *id);

#endif
