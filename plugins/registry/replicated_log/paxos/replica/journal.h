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
/* Replace the journal by the entries of paxos_snapshot(). If that fails, the old journal
 * remains. Set is_needed if this replica cannot continue with the old journal. */
void paxos_journal_rewrite(struct paxos *p, bool is_needed);
/* Rewrite the journal if most of it is obsolete. */
void paxos_journal_tidy(struct paxos *p);
/* Remove and return the oldest write that the driver has not answered. The caller frees
 * it. NULL: all are answered. */
struct paxos_pending *paxos_journal_take_pending(struct paxos *p);

#endif
