/* Writes entries to the journal, and remembers what this replica must do when each entry
 * becomes durable. In this way a replica never sends a promise or a vote before the entry
 * is on its disk. This module does no I/O: ../../driver.c does the writing. */
#ifndef PAXOS_JOURNAL_H
#define PAXOS_JOURNAL_H

#include "../machine.h"

/* Append an entry to the journal. The caller fills in the returned struct, which says
 * what happens when the entry is durable. */
struct paxos_pending *paxos_journal_store(struct paxos *p,
                                          const struct paxos_entry *e,
                                          enum paxos_pending_kind kind);
/* Replace the journal by the shortest list of entries that restores this replica. `map`
 * has the entries of the current map, and is empty afterwards. If the rewrite fails, the
 * old journal remains. Set is_needed if this replica cannot continue with the old
 * journal. */
void paxos_journal_rewrite(struct paxos *p, struct paxos_entries *map, bool is_needed);
/* Begin a rewrite if most of the journal is obsolete. */
void paxos_journal_tidy(struct paxos *p);
/* Make the next step of that rewrite. The disk gets nothing of it before its last step.
 */
void paxos_journal_go_on(struct paxos *p);
/* Remove and return the oldest write that the driver has not answered. The caller frees
 * it. NULL: all are answered. */
struct paxos_pending *paxos_journal_take_pending(struct paxos *p);

#endif
