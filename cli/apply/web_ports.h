/* Keeps a Compose project from closing port 80 or 443 by accident.
 *
 * The gateways give these ports either to all domains or to one service that publishes
 * them, and domains win. So the first domain of a cluster would take a running proxy
 * off the internet, and a proxy that comes later would never get its port. */
#ifndef MU_CLI_APPLY_WEB_PORTS_H
#define MU_CLI_APPLY_WEB_PORTS_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

/* Print each such conflict that the deploy of `group` would have, as a warning or as an
 * error, and return whether there is one. `diff` is the leader's plan. A leader that
 * cannot tell causes no conflict. */
bool cli_web_ports_report_conflicts(struct cli_session *s,
                                    const json_t *group,
                                    const json_t *diff,
                                    bool warns);

#endif
