/* Guesses the command that a user has meant by words that name none. The result lacks
 * "muster", and may end with arguments. The caller frees it. NULL: there is no good
 * guess. These functions do no I/O. */
#ifndef MU_CLI_MEANT_H
#define MU_CLI_MEANT_H

/* For an unknown first word: "logs" gives "app logs". */
char *cli_meant_by_word(const char *word);
/* For an unknown second word: "agent list" gives "node list". */
char *cli_meant_in_group(const char *group, const char *verb);

#endif
