/* The life of a deployment: it is planned, it goes from step to step, and it is done or
 * cancelled. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_STEPS_H
#define MU_APPS_MACHINE_DEPLOYMENTS_STEPS_H

#include "machine/deployments/deployments.h"

/* Compute the steps of d. The caller has set its changes and victims. */
void deployment_plan(struct scheduler *s, struct deployment *d);
/* Start d after deployment_plan() has computed its steps. No other deployment may be
 * changing its apps. */
void deployment_install(struct scheduler *s, struct deployment *d);
/* Begin the next step of d if the current one is done. */
void deployment_advance(struct scheduler *s, struct deployment *d);
void deployment_cancel(struct scheduler *s, struct deployment *d, const char *reason);
/* The registry has removed the record of a finished deployment. */
void deployment_ended(struct scheduler *s, const struct mu_uuid *id);
/* The registry has stored the trimmed record of the deployment (deployments.h). */
void deployment_trimmed(struct scheduler *s, const struct mu_uuid *id);

#endif
