/* Commands of others: `muster NAME` runs the program muster-NAME of PATH, unless Muster
 * has such a command itself. The program replaces this process, so it gets the
 * environment, the standard streams and the signals, and chooses the exit status. */
#ifndef MU_CLI_EXTERNAL_H
#define MU_CLI_EXTERNAL_H

/* Return the program's path, which the caller frees, or NULL. A file that cannot be
 * executed counts only if PATH has no better one. */
char *cli_external_find(const char *name);
/* Run the program with argv, which ends with NULL, but without the name at the index
 * `at`. This returns only after an error, with the exit status. */
int cli_external_run(char *path, char **argv, int at);

#endif
