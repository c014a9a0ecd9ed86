/* How services reach each other, and how users reach them.
 *
 * In Compose, a service's name leads to all ports of its container. In Muster, only the
 * ports of the app are balanced and withdrawn, and outside the private network a name
 * leads to no others. Most files do not declare them. So this module also takes ports
 * from the values of other services, and from a list of well-known images. A change of
 * ports restarts a service, so those that others mention come and go with its next
 * restart (postponed.h). Only a new port outside the private network cannot wait. */
#ifndef MU_CLI_TRANSLATE_PORTS_H
#define MU_CLI_TRANSLATE_PORTS_H

#include "cli/translate/apps.h"

/* Find the ports and further names of all apps. The apps must have their files. */
void cmp_ports_find(struct cmp_apps *all);
/* Publish ports at other numbers: as the stored apps remember, and then as the values of
 * --port say. */
void cmp_ports_move(struct cmp_apps *all, const char *const *given, size_t count);
/* Let the finished app remember its moved ports, and name its public host ports. */
void cmp_ports_label(struct cmp_app *a);
bool cmp_is_well_known(const struct cmp_app *a);
/* The name of the port mapping, such as "tcp-80". */
const char *cmp_port_name(struct cmp_run *r, const struct cmp_port *port);
/* Write the port mappings, `expose` and the further names. */
void cmp_ports_write(struct cmp_apps *all, struct cmp_app *a);
/* Whether this entry of an app's `portMappings` has a host port that is only for the
 * cluster (apps/compose/host_ports.h). */
bool cmp_is_private_host_port(const json_t *app, const json_t *mapping);

#endif
