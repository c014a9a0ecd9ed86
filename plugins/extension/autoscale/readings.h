/* Reads what the machine must know from the leader's views. A view that fails looks like
 * missing data. Loop thread. */
#ifndef ASC_READINGS_H
#define ASC_READINGS_H

#include <muster/fields.h>
#include <muster/kind/api.h>

#include "machine.h"

#define ASC_AUTHOR MU_FIELD_AUTHOR "autoscale"

/* Fill the members about the definition and its deployment. Returns the number of apps
 * and pods with this id, or a negative code. With 1, *out_app gets a reference. */
int asc_read_app(const struct mu_core *core,
                 const char *id,
                 struct mu_app **out_app,
                 struct asc_reading *r);
/* Fill the members about the instances. Agents report only while somebody wants_cpu. */
void asc_read_instances(const struct mu_core *core,
                        const struct mu_app *app,
                        bool wants_cpu,
                        struct asc_reading *r);
/* Has the cluster a host with a proxy, and do all such hosts answer? */
bool asc_hears_all_proxies(const struct mu_core *core);

#endif
