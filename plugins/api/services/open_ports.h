/* Reports the private host ports (apps/compose/host_ports.h) that no agent filters. Loop
 * thread only. */
#ifndef SVL_OPEN_PORTS_H
#define SVL_OPEN_PORTS_H

#include <muster/problems.h>

#include "feed.h"
#include "structs.h"

/* Return the task's private host ports as "31082/tcp, 31083/tcp", or NULL. The caller
 * frees the text. */
char *svl_private_ports_format(const struct mu_task_info *task);
bool svl_filters_ports(const struct svl_feed *feed, const char *agent_id);
void svl_open_ports_tell(const struct svl_app *a,
                         const struct svl_feed *feed,
                         const struct mu_problem_reader *reader);

#endif
