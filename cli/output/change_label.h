/* Names the changed fields of a definition for people. A stored variable adds three
 * fields to a definition, and is shown as one. The function is pure. */
#ifndef MU_CLI_OUTPUT_CHANGE_LABEL_H
#define MU_CLI_OUTPUT_CHANGE_LABEL_H

/* `member` is that of a change. Returns NULL if another change says the same. The caller
 * frees the result. */
char *cli_change_label(const char *member);

#endif
