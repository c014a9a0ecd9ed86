/* Copies and frees whole maps, in steps of a limited size (PAXOS_EV_WORK).
 *
 * A snapshot is the map as a list of MAP entries. journal.c needs one to rewrite the
 * journal, and fetch.c needs one for a replica that is far behind. Values are chosen
 * between the steps, so a snapshot belongs to the position at which its last step was
 * made. The code does no I/O. */
#ifndef PAXOS_SNAPSHOT_H
#define PAXOS_SNAPSHOT_H

#include "../machine.h"

void snapshot_add_entry(struct paxos_entries *list, const struct paxos_entry *e);

/* Drop the contents of s, and begin to copy the map. */
void snapshot_begin(struct paxos *p, struct paxos_snapshot *s);
/* Copy more of the map, if s is being made. Return true if this step completes s. */
bool snapshot_step(struct paxos *p, struct paxos_snapshot *s);
/* This batch was just applied to the map. Add it to the snapshots that are being made. */
void snapshot_follow(struct paxos *p, const struct paxos_value *batch);

/* These two empty their argument at once. snapshot_sweep() frees the contents later. */
void snapshot_drop(struct paxos *p, struct paxos_snapshot *s);
void snapshot_drop_state(struct paxos *p, struct rlog_state *state);
/* Free some of the dropped data. */
void snapshot_sweep(struct paxos *p);

/* Return true if a snapshot is being made, or if dropped data is left. */
bool snapshot_has_work(const struct paxos *p);
/* Free all snapshots and all dropped data. */
void snapshot_release_all(struct paxos *p);

#endif
