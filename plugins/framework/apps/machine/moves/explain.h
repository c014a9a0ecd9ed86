/* Builds the message that explains to users what a task waits for before it can leave its
 * agent. This changes no state. */
#ifndef MU_APPS_MACHINE_MOVES_EXPLAIN_H
#define MU_APPS_MACHINE_MOVES_EXPLAIN_H

#include <muster/buf.h>

struct sched_task;
struct scheduler;

/* Append a message such as "its replacement on another host: no offer yet", and return
 * true. Returns false and appends nothing if t does not have to leave, or waits for
 * something else first. */
bool moves_explain(const struct scheduler *s,
                   const struct sched_task *t,
                   uint64_t now_ms,
                   struct mu_buf *out);

#endif
