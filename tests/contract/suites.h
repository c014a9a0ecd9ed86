/* The contract suites. main.c loads the plugin into `kit`, and calls the suites that
 * apply to it. */
#ifndef TESTS_CONTRACT_SUITES_H
#define TESTS_CONTRACT_SUITES_H

#include "contract/containers.h"
#include "contract/runner.h"

void election_suite(void);
void election_model_suite(void);
void registry_model_suite(void);
void containerizer_model_suite(void);
void registry_suite(void);
void registry_safety_suite(void); /* registry_suite() calls this */
void containerizer_suite(void);
void exec_suite(void);
void terminal_suite(void);

#endif
