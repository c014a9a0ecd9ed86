/* Detects rival logs: several masters have run side by side with --quorum=1, and each has
 * written its own log. In that case no master may lead with a larger quorum until an
 * operator has chosen one of the logs. The code does no I/O. */
#ifndef PAXOS_RIVAL_LOGS_H
#define PAXOS_RIVAL_LOGS_H

#include "../machine.h"

/* Return true if this master may lead its log. Otherwise ask the other masters which log
 * they have. */
bool rival_logs_allow_leading(struct paxos *p);
/* Append a text that explains why rival_logs_allow_leading() returns false. */
void rival_logs_explain(const struct paxos *p, struct mu_buf *out);

#endif
