/* What the leader knows of apps, tasks, agents and frameworks, and the table of services
 * that follows from it.
 *
 * The owner passes on the core's events, and learns the results from the events of
 * `table`. The catalog reads the core's views, and changes nothing outside itself. Its
 * parts are apps.h, kept.h, claims.h, vips.h, instances.h and nodes.h. Loop thread only.
 */
#ifndef SVL_CATALOG_H
#define SVL_CATALOG_H

#include <muster/kind/api.h>
#include <muster/traffic.h>

#include "structs.h"

/* Set the members from `host` to `arg` of a zeroed catalog first. Reads the masters and
 * the first agents. The first svl_catalog_settle() reads the apps. */
void svl_catalog_open(struct svl_catalog *c);
/* Read more agents, and after the last the frameworks. Call it while `agent_reader` is
 * not NULL. */
void svl_catalog_read_agents(struct svl_catalog *c);
/* Release a part, without events and without queries. Returns true when nothing is left.
 * The struct may have been moved. */
bool svl_catalog_release_some(struct svl_catalog *c);

/* For all events but MU_ENDED. `id` is that of the task's instance in the table. */
struct svl_task *
svl_catalog_task(struct svl_catalog *c, const char *id, const struct mu_task_event *ev);
void svl_catalog_task_ended(struct svl_catalog *c, struct svl_task *t);
void svl_catalog_agent(struct svl_catalog *c, const char *id);
/* The result of `place` may have changed for the agent's tasks. */
void svl_catalog_publish_members(struct svl_catalog *c, const char *agent_id);
void svl_catalog_framework(struct svl_catalog *c, const char *id);
/* The agent's feed comes from this address. It serves if the agent advertises none,
 * and as its SVC_SOURCE otherwise. */
void svl_catalog_agent_seen(struct svl_catalog *c, const char *id, const char *ip);
/* Only notes what to read. Returns true if svl_catalog_settle() has work now. */
bool svl_catalog_event(struct svl_catalog *c, const struct mu_event *ev);
/* Read the definitions that have changed. Call it again and again while `has_apps` is
 * false. Returns true if the next call has more to read at once. */
bool svl_catalog_settle(struct svl_catalog *c);

#endif
