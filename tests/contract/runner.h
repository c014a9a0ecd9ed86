/* Runs each test in a process of its own, and prints its report (report.h). So a plugin
 * that crashes, blocks or keeps a pointer fails only one test. */
#ifndef TESTS_CONTRACT_RUNNER_H
#define TESTS_CONTRACT_RUNNER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct contract_test {
    const char *name;
    const char *rule; /* a sentence; NULL: the name says it */
    void (*run)(void **state);
    int (*setup)(void **state), (*teardown)(void **state); /* may be NULL */
    size_t steps; /* of a test with random operations (sequences.h); else 0 */
};

#define TEST_WITH(name, rule, setup, teardown)                                           \
    {                                                                                    \
#name, rule, name, setup, teardown, 0                                            \
    }

/* Run the tests that the arguments choose. */
void runner_run(const struct contract_test *tests, size_t count);
/* Run a test without output, and return true if it passes. */
bool runner_probe(const struct contract_test *test);
/* The last line names an ability that the plugin does not claim. */
void runner_note_unclaimed(const char *ability);
/* Print the last line. Return the exit status. */
int runner_finish(void);

/* ---- for tests ---- */

/* Start a second process, as fork() does. It ends with the test. Call this before
 * kit_host_open(), while there are no threads. The process sends numbers through *out_fd.
 */
pid_t helper_start(int *out_fd);
void helper_send(int fd, unsigned long long number);
/* Fail the test if the helper has ended without a number. */
unsigned long long helper_receive(int fd);
/* Kill the helper. Return its last number, or `last` if none was left to receive. */
unsigned long long helper_kill(pid_t pid, int fd, unsigned long long last);

/* Fail the test, because a process has ended with this wait status. This returns. */
void runner_explain_end(int status);

/* Run the commands of pause= and resume=. The runner resumes the server after a failure.
 */
void server_pause(void);
void server_resume(void);

#endif
