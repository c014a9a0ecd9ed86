/* Prints the master's errors in definitions, each with its file, line and column. */
#ifndef MU_CLI_APPLY_FAULTS_H
#define MU_CLI_APPLY_FAULTS_H

#include "cli/apply/sources.h"

/* `details` is that member of the master's answer. */
void cli_faults_print(struct cli_session *s,
                      const struct cli_sources *all,
                      const json_t *details);
/* Return the id of the Compose service that one of the `details` is about, or "". */
const char *cli_fault_service(const struct cli_sources *all, const json_t *detail);
/* Return words for people for one of the `details`. Marathon's API has codes for
 * programs, and the decoders are the same. The caller frees the result. */
char *cli_plain_fault(const char *member, const json_t *detail);

#endif
