/* Runs the engine test. Only a poll starts one, and the first poll comes after the agent
 * has registered. No launch waits for the test or depends on its result.
 *
 * The names of the container and the image follow from the work directory. Each test
 * begins by removing both, which cleans up after an agent that died. Loop thread only. */
#ifndef DKR_SELF_TEST_RUN_H
#define DKR_SELF_TEST_RUN_H

#include "instance.h"
#include "interfaces/engine_test.h"

/* Their instance is the struct dkr_instance. */
extern const struct plug_engine_test_calls dkr_self_test_calls;

struct dkr_self_test *dkr_self_test_create(struct dkr_instance *in);
/* The other functions accept NULL, for a test that is switched off. */
void dkr_self_test_on_engine_change(struct dkr_self_test *t);
/* Call this whenever the engine has responded to a ping. */
void dkr_self_test_on_ping(struct dkr_self_test *t);
/* A running test gets a moment to clean up, as one of the instance's exec_jobs. */
void dkr_self_test_stop(struct dkr_self_test *t);
void dkr_self_test_destroy(struct dkr_self_test *t);

#endif
