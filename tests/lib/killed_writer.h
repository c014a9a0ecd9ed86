/* Runs this test program a second time as a writer, and kills it with SIGKILL at a random
 * moment.
 *
 * The child process gets argv, which ends with NULL. argv[0] can be any text. The child
 * writes growing numbers to its storage. Whenever the storage has acknowledged a number,
 * the child writes that number to stdout as a native uint64_t. The child must not end by
 * itself. */
#ifndef TESTS_LIB_KILLED_WRITER_H
#define TESTS_LIB_KILLED_WRITER_H

#include <stdint.h>

#include "base/prng.h"

/* Return the last number that the child reported, or 0. The test fails if the child ended
 * before it was killed. */
uint64_t killed_writer_run(char *const argv[], struct mu_prng *prng);

#endif
