/* The contract suites. main.c loads the plugin into `kit`, and calls the suites that
 * apply to it. Each returns the number of failed tests. */
#ifndef TESTS_CONTRACT_SUITES_H
#define TESTS_CONTRACT_SUITES_H

#include "contract/containers.h"

int election_suite(void);
int registry_suite(void);
int containerizer_suite(void);
int exec_suite(void);
int terminal_suite(void);

#endif
