/* Reports the health of a log in /metrics/snapshot, /registry and /state, and in the
 * messages of the core. All functions run on the loop thread. */
#ifndef RLOG_HEALTH_H
#define RLOG_HEALTH_H

#include <muster/json_writer.h>

#include "driver.h"

/* Set the gauges of the log. The gauges of the log "master" have the same names as in
 * Mesos: registrar/log/... The gauges of other logs are called registry/NAME/log/... */
void rlog_health_publish(const struct rlog_driver *d);
/* The log is being closed. Reset the gauges that say that this replica votes or leads. */
void rlog_health_retract(const struct rlog_driver *d);
/* Write the health as members of the JSON object that is open in w. */
void rlog_health_describe(const struct rlog_driver *d, struct mu_jw *w);
/* Append a text that explains why requests to the log are not answered. Append nothing if
 * no reason is known. */
void rlog_health_explain(const struct rlog_driver *d, struct mu_buf *out);

#endif
