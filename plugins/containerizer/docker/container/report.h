/* Notifies the agent about a container: delivers the answers that the agent waits for,
 * and reports the container's end. Loop thread. */
#ifndef DKR_CONTAINER_REPORT_H
#define DKR_CONTAINER_REPORT_H

#include "container.h"

void dkr_report_launched(struct dkr_container *c, int status, const char *text);
/* how: NULL if the container never started. */
void dkr_report_recovered(struct dkr_container *c,
                          bool is_running,
                          const struct mu_container_exit *how);
/* Report that the recovery of all containers is over, if the agent waits for this
 * report. */
void dkr_report_recovery_over(struct dkr_instance *in, int status, const char *text);
void dkr_report_exited(struct dkr_container *c, const struct mu_container_exit *how);
void dkr_report_destroyed(struct dkr_container *c, int status, const char *text);

#endif
