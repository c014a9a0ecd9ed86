/* muster service list, and what other commands say about services. Those commands also
 * work with a master that has no services, and then say nothing about them. */
#ifndef MU_CLI_SERVICES_H
#define MU_CLI_SERVICES_H

#include <jansson.h>

struct cli_session;

/* Returns the exit status. */
int cli_service_list(struct cli_session *s);

/* Add the member `services` to the row of an app, and `traffic` to each of its tasks. */
void cli_add_services(struct cli_session *s, json_t *row);
/* Print that member, which may be NULL, among the facts of `app show`. */
void cli_say_services(struct cli_session *s, const json_t *services);
/* Add the member `advice` to a cluster's status: sentences about facts that are no
 * faults. */
void cli_add_advice(struct cli_session *s, json_t *status);
/* After a change, name the hosts that route traffic and have not got it. */
void cli_warn_of_hosts_behind(struct cli_session *s);
/* Print a list of sentences, with the title before the first. */
void cli_say_titled(struct cli_session *s, const char *title, const json_t *texts);

#endif
