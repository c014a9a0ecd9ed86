/* Decides which requests a user may send to agents through this master.
 *
 * An agent trusts its master and does not know who sent the request. So the master
 * decides here, before it opens a channel. */
#ifndef MST_AGENT_REQUESTS_H
#define MST_AGENT_REQUESTS_H

#include "common/task_place.h"

/* Decide on a request about one task, and store the task's agent in `out`. `what` is the
 * part of the path after the task id, such as "output" or "exec". */
enum plug_permission mst_may_ask_task(const struct plug_viewer *v,
                                      const char *task_id,
                                      const char *what,
                                      struct plug_task_place *out);
/* Decide on any request to an agent. `path` is the path on the agent, without the leading
 * slash. */
enum plug_permission
mst_may_ask_agent(const struct plug_viewer *v, const char *agent_id, const char *path);

#endif
