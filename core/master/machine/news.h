/* Notifications ("news") about new, changed and removed agents, frameworks and tasks, for
 * clients that subscribe to events. The driver gets each notification as MASTER_FX_NEWS.
 * These functions do nothing unless master_listen() has turned the notifications on. */
#ifndef MU_MASTER_MACHINE_NEWS_H
#define MU_MASTER_MACHINE_NEWS_H

#include "master/machine/master.h"
#include "master/machine/structs.h"

/* type: AGENT_ADDED or AGENT_REMOVED */
void master_tell_agent(struct master *m,
                       enum master_news_type type,
                       const struct master_agent *a);
/* type: FRAMEWORK_ADDED, FRAMEWORK_UPDATED or FRAMEWORK_REMOVED */
void master_tell_framework(struct master *m,
                           enum master_news_type type,
                           const struct master_framework *f);
void master_tell_task(struct master *m, const struct master_task *t);
/* The task has got this status. */
void master_tell_status(struct master *m,
                        const struct master_task *t,
                        const struct mu_task_status *s);

#endif
