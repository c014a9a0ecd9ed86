/* Tells operators what a replica waits for. The code does no I/O. */
#ifndef PAXOS_EXPLAIN_H
#define PAXOS_EXPLAIN_H

#include "paxos.h"

/* Append a text for operators that says what this replica waits for. Append nothing if it
 * does not wait. */
void paxos_explain(const struct paxos *p, struct mu_buf *out);

#endif
