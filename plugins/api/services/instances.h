/* Turns a task into its entry in the table: its state, its endpoints, and the facts for
 * Mesos-DNS' names. The endpoints are the ports that the task was launched with, so an
 * instance of an older version keeps its traffic during an update. */
#ifndef SVL_INSTANCES_H
#define SVL_INSTANCES_H

#include "structs.h"

/* Call this when the task, its app, its agent or its framework has changed. */
void svl_instance_publish(struct svl_catalog *c, struct svl_task *t);
void svl_instance_withdraw(struct svl_catalog *c, struct svl_task *t);
/* Return true if a port that the task has served has no instance that is up. */
bool svl_instance_was_last(const struct svl_catalog *c, const struct svl_task *t);
/* Return the lowest served_since among the tasks of t's app that get traffic, or 0. */
uint64_t svl_instance_heir(const struct svl_catalog *c, const struct svl_task *t);

/* Return an entry that is down, and has only the ids of `from`. The caller owns it. */
struct svc_instance *svl_instance_bare(const struct svc_instance *from);
/* Stop the traffic to an instance that only the hosts have (kept.h). */
void svl_instance_shun(struct svl_catalog *c, const struct svc_instance *i);
/* Call this before the catalog is moved or released. Its tasks then only go. */
void svl_instances_retire(struct svl_catalog *c);

#endif
