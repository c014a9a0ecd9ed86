/* Random numbers from a seed, for simulations, random delays and shuffling. The same seed
 * gives the same numbers on every machine. Do not use these numbers for secrets.
 *
 * The generator is xoshiro256**, and splitmix64 fills its state from the seed.
 */
#ifndef MU_BASE_PRNG_H
#define MU_BASE_PRNG_H

#include <stdbool.h>
#include <stdint.h>

struct mu_prng {
    uint64_t s[4];
};

/* One step of splitmix64. *state may have any value. */
uint64_t mu_splitmix64(uint64_t *state);

void mu_prng_seed(struct mu_prng *p, uint64_t seed);
uint64_t mu_prng_next(struct mu_prng *p);
/* A number from 0 to n - 1, all equally likely. n must be greater than 0. */
uint64_t mu_prng_below(struct mu_prng *p, uint64_t n);
/* A number from low to high, both included, all equally likely. */
uint64_t mu_prng_range(struct mu_prng *p, uint64_t low, uint64_t high);
/* True with a probability of ppm / 1000000. */
bool mu_prng_chance(struct mu_prng *p, uint32_t ppm);

#endif
