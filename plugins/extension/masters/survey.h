/* Collects the facts for membership.h: it asks the other masters over HTTP, this host's
 * ZooKeeper server, and this master's replicas of the logs. The questions to the masters
 * need no ZooKeeper, because a master with an old roster may not get into ZooKeeper. */
#ifndef MASTERS_SURVEY_H
#define MASTERS_SURVEY_H

#include "masters.h"

/* Connect to ZooKeeper. done_cb gets `m` at the end of each survey. */
void survey_open(struct masters *m, mu_cb done_cb);
/* Ask everybody once. No survey may be running. */
void survey_begin(struct masters *m);
/* Cancel the questions. done_cb follows once more, when all answers have arrived and the
 * session is closed. */
void survey_close(struct masters *m);

/* Combine the last answers with the present state of the logs. out_self may be NULL. */
void survey_facts(const struct masters *m,
                  struct membership_facts *out,
                  struct masters_report *out_self);
/* The last report of another master. NULL: it has not been asked yet. */
const struct masters_report *survey_report(const struct masters *m, uint32_t id);

#endif
