/* The end of a successful `compose up`: one line for each selected service, with its
 * state, hosts, URLs and volumes, and then "Done". */
#ifndef MU_CLI_COMPOSE_SUMMARY_H
#define MU_CLI_COMPOSE_SUMMARY_H

#include "cli/compose/project.h"

/* The release has succeeded, so a failed request only makes a state "unknown". */
void verb_print_summary(struct verb *v, const struct cli_applied *applied);

#endif
