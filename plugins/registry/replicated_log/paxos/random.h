/* Random numbers from the seed of the machine. They only spread retries and choose peers
 * and rounds, so the source need not be secure. The code does no I/O. */
#ifndef PAXOS_RANDOM_H
#define PAXOS_RANDOM_H

#include <stdint.h>

struct paxos;

/* Return a number from low to high, both included. */
uint64_t paxos_random(struct paxos *p, uint64_t low, uint64_t high);

#endif
