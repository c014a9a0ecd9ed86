/* `muster compose logs`, and the output of `up`. */
#ifndef MU_CLI_COMPOSE_LOGS_H
#define MU_CLI_COMPOSE_LOGS_H

#include "cli/compose/project.h"

struct cli_log_wish;

int verb_logs(struct verb *v);
/* Add the services and the flags of the form to the wish. The caller releases its paths.
 */
int verb_fill_log_wish(struct verb *v, struct cli_log_wish *wish);

#endif
