/* Chooses the address of the masters for a command. */
#ifndef MU_CLI_CONNECT_H
#define MU_CLI_CONNECT_H

struct cli_session;

/* Create the session's client, which cli_client_destroy() frees. No request is sent yet.
 * url and ca are the values of --url and --ca. NULL stands for their defaults. Prints an
 * error if the address is wrong. Returns the exit status. */
int cli_connect(struct cli_session *s, const char *url, const char *ca);

#endif
