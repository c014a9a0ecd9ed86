/* Keeps the traffic of apps that the registry has lost.
 *
 * After a loss or a restore of the registry, only the hosts know the services of such
 * apps, and the agents that the registry lacks. Each host tells every leader of the
 * entries that it would have to drop (feed.h), so the masters store nothing of this.
 *
 * A kept service stays in the table until its last task has ended, or its app is defined.
 * An instance on an awaited agent stays only in the tables of the hosts. The catalog
 * remembers it if it is an orphan, so that it can take the instance out of service. */
#ifndef SVL_KEPT_H
#define SVL_KEPT_H

#include "structs.h"

/* A host has this instance of an app, and the catalog lacks it. Returns true if it is an
 * orphan. The caller must then await its agent, and call svl_kept_settle_agent(). */
bool svl_kept_instance(struct svl_catalog *c, const struct svc_instance *i);
/* A host has this service, and the table lacked it. Tell of its instances first. */
void svl_kept_service(struct svl_catalog *c, const struct svc_service *s);
/* The agent has returned with its tasks, or the wait for it is over. */
void svl_kept_settle_agent(struct svl_catalog *c, const char *agent_id);
void svl_kept_release(struct svl_catalog *c);

#endif
