/* The part of the election's machine (machine.h) that lists the znodes of all candidates
 * and finds out which master leads. */
#ifndef ZKE_CANDIDATES_H
#define ZKE_CANDIDATES_H

#include "machine_data.h"

/* The events of machine.h. */
void zke_on_listed(struct zke_machine *m, const struct zke_event *ev);
void zke_on_data(struct zke_machine *m, const struct zke_event *ev);
void zke_on_whose(struct zke_machine *m, const struct zke_event *ev);

/* Return true if this master needs to know the candidates. */
bool zke_lists_candidates(const struct zke_machine *m);
/* Return true if the leader's znode must be read again, because ZooKeeper refused the
 * last read or the data could not be decoded. */
bool zke_waits_for_data(const struct zke_machine *m);
/* List the candidates if the last list may be out of date. */
void zke_settle_list(struct zke_machine *m, uint64_t now_ms);
/* Find out which master has the smallest number, and tell the core. The last leader
 * remains valid until a new list shows another leader, or until the session ends. */
void zke_settle_leader(struct zke_machine *m, uint64_t now_ms);

#endif
