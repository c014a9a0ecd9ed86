/* Holds the changes that a Compose file does not ask for (cli/translate/postponed.h)
 * against the masters' dry runs. `diff` is the answer for the apps, and `job_diff`, which
 * may be NULL, that for the jobs. */
#ifndef MU_CLI_APPLY_CORRECTED_H
#define MU_CLI_APPLY_CORRECTED_H

#include "cli/apply/sources.h"
#include "cli/translate/compose.h"

/* Return the services that restart while a change waits for that, as the keys of a new
 * object, or NULL. The project must then be translated again. */
json_t *cli_corrected_restarting(const struct cli_stack *stack,
                                 const json_t *diff,
                                 const json_t *job_diff);
/* A deployer may apply an administrator's service only unchanged. Give `ids` a null for
 * each service with corrections that the `details` of a 403 refuse, and warn.
 * Returns true if one is new. The project must then be translated again. */
bool cli_corrected_withhold(struct cli_session *s,
                            const struct cli_sources *all,
                            const json_t *details,
                            json_t *ids);
/* Give each app and job that changes the sentences of its "corrections". */
void cli_corrected_mark(const struct cli_stack *stack, json_t *diff, json_t *job_diff);
/* Print each of those sentences once, with its services. */
void cli_corrected_print(struct cli_session *s,
                         const json_t *diff,
                         const json_t *job_diff);

#endif
