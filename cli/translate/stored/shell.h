/* Keeps a stored value from being read as shell code. In the script of `sh -c` or
 * CMD-SHELL, each reference becomes a quoted environment variable, which the shell
 * expands after it has parsed the script. */
#ifndef MU_CLI_TRANSLATE_STORED_SHELL_H
#define MU_CLI_TRANSLATE_STORED_SHELL_H

#include "cli/translate/tree.h"

/* Rewrite the scripts in the service's entrypoint, command and health check. */
void cmp_shell_protect(struct cmp_run *r, const struct cmp_node *service);

#endif
