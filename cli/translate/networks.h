/* The network of each service.
 *
 * A project has one of two forms. In the private form, its services are in the cluster's
 * private network, and Compose's `networks` become segments of it. In the bridge form,
 * they are on Docker's default bridge, and each known port has a port on its host
 * (apps/compose/host_ports.h). */
#ifndef MU_CLI_TRANSLATE_NETWORKS_H
#define MU_CLI_TRANSLATE_NETWORKS_H

#include "apps/compose/conventions.h"
#include "cli/translate/apps.h"

/* The apps and jobs of the private form have this label. It stores the form. */
#define CMP_LABEL_PRIVATE PLUG_LABEL_PRIVATE

/* Whether the service has a network namespace with an address. */
bool cmp_has_address(const struct cmp_app *a);
/* Whether all networks of the service are internal. */
bool cmp_is_internal(const struct cmp_apps *all, const struct cmp_app *a);
/* Set `is_private` of each app. */
void cmp_networks_begin(struct cmp_apps *all, bool is_private);
/* Write `networks` and `segments`. */
void cmp_networks_write(struct cmp_apps *all, struct cmp_app *a);
/* Label the finished definition, so that `x-muster` cannot remove the label. */
void cmp_networks_label(const struct cmp_apps *all, struct cmp_app *a);

#endif
