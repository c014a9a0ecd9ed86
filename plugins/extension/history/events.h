/* Makes entries of ended tasks, hosts, notices and requests that change something. Only
 * the leader records them. Loop thread only. `arg` is the struct hst. */
#ifndef HST_EVENTS_H
#define HST_EVENTS_H

#include <muster/notices.h>

#include "instance.h"

void hst_task_event(struct hst *h, const struct mu_event *ev);
void hst_on_agent(void *arg, const char *agent_id);
void hst_on_notice(void *arg, const struct mu_notice *n);

#endif
