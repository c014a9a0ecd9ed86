/* This master's own znode: creating it, leading with it, and deleting it. machine.h
 * describes the states and the lease. */
#ifndef ZKE_CANDIDACY_H
#define ZKE_CANDIDACY_H

#include "machine_data.h"

/* Change the state. Aborts if `next` may not follow the present state. */
void zke_candidacy_enter(struct zke_machine *m, enum zke_candidacy next);
/* Record that this master has no znode. */
void zke_candidacy_forget(struct zke_machine *m);

/* The events of machine.h. */
void zke_on_created(struct zke_machine *m, const struct zke_event *ev);
void zke_on_left(struct zke_machine *m, const struct zke_event *ev);
void zke_on_owner(struct zke_machine *m, const struct zke_event *ev);
void zke_on_asked(struct zke_machine *m, const struct zke_event *ev);
void zke_on_contend(struct zke_machine *m);
void zke_on_withdraw(struct zke_machine *m, uint64_t now_ms);

/* Return true if this master must renew its lease. Only the candidate with the smallest
 * number needs a lease. */
bool zke_renews_lease(const struct zke_machine *m);
/* Tell the core if this master begins or ceases to lead. */
void zke_settle_leadership(struct zke_machine *m, uint64_t now_ms);
/* Create, look up or delete the znode, and renew the lease. */
void zke_settle_candidacy(struct zke_machine *m, uint64_t now_ms);

#endif
