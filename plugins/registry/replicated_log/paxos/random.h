/* Random numbers from the seed of the machine. The machine uses them only to vary the
 * delays of retries, and to choose peers and the rounds of ballots. So the numbers need
 * not be cryptographically secure. The code does no I/O. */
#ifndef PAXOS_RANDOM_H
#define PAXOS_RANDOM_H

#include <stdint.h>

struct paxos;

/* Return a number from low to high, both included. */
uint64_t paxos_random(struct paxos *p, uint64_t low, uint64_t high);

#endif
