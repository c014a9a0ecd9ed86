/* `muster-container engine-test`: the process in the container with which an agent tests
 * its Docker engine. It is part of this binary because a static one needs no base image.
 */
#ifndef NAT_HELPER_ENGINE_TEST_H
#define NAT_HELPER_ENGINE_TEST_H

#include "interfaces/engine_test.h"

/* Check that the file holds the token, that the agent finds this process, and that the
 * server responds, unless it is NULL. Returns the exit code. */
int nat_engine_test(const char *file, const char *token, const char *server);

#endif
