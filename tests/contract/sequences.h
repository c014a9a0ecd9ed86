/* Tests with random operations. Such a test gets a sequence of steps, applies each to the
 * plugin and to a simple model, and compares the two.
 *
 * A step is only a seed, from which the test derives an operation that fits the model's
 * state. So each part of a sequence is a valid sequence too, and the runner shortens a
 * failing one by leaving out steps. */
#ifndef TESTS_CONTRACT_SEQUENCES_H
#define TESTS_CONTRACT_SEQUENCES_H

#include "base/prng.h"
#include "contract/runner.h"

enum { SEQUENCE_STEPS_MAX = 64 };

struct sequence {
    uint64_t steps[SEQUENCE_STEPS_MAX];
    size_t count;
};
/* The runner sets it before each process of a test. */
extern struct sequence sequence;

#define RANDOM_TEST(name, rule, steps)                                                   \
    {                                                                                    \
#name, rule, name, NULL, NULL, steps                                             \
    }

/* ---- for the runner ---- */

/* Run sequences with `run_once` until one does not pass, or the time of random= is over.
 * Afterwards the report is that of the shortest failing sequence. */
void sequences_search(const struct contract_test *t,
                      void (*run_once)(const struct contract_test *t));

/* ---- for tests ---- */

/* Zeroed memory that the test's processes share, and that outlives a killed one. */
void *sequence_share(size_t size);
/* Run `live` in a new process. Returns true if that has ended by sequence_die_soon(), and
 * false if it has returned, failed or skipped the test. */
bool sequence_live(void (*live)(void));
/* End this process with SIGKILL within `ms`, whatever it does then. */
void sequence_die_soon(struct mu_prng *dice, uint64_t ms);
/* End the test if another of its processes has failed or skipped it. */
void sequence_follow_outcome(void);

#endif
