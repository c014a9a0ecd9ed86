/* The real host services for tests, with their own libuv loop and a temporary work_dir.
 *
 *     struct test_host *th = test_host_open();
 *     ... th->host, th->loop ...
 *     assert_true(test_host_run_until(th, &done, TEST_LIMIT_MS));
 *     test_host_close(th);
 *
 * test_host_close() fails the test if the test has left something open: a handle that is
 * not closing, or a file descriptor that was not there before. It prints what is left. */
#ifndef TESTS_LIB_TEST_HOST_H
#define TESTS_LIB_TEST_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include <muster/host.h>

struct http_server;
struct rt_host;

/* The time limit of waits. Only a failing test should reach this limit. So the limit is
 * long enough for a test that runs on a busy machine, with sanitizers and at the lowest
 * priority. */
#define TEST_LIMIT_MS 120000u

struct test_host {
    uv_loop_t *loop;
    struct rt_host *rt;
    const struct mu_host *host;
    struct http_server *http;
    char *work_dir;         /* under $TMPDIR, removed at close */
    bool failed;            /* a plugin called host->failed */
    struct mu_error reason; /* the error that the plugin gave */
    int fds_before;
};

/* Warnings and errors are logged to stderr. Set MUSTER_TEST_LOG=debug, or another level,
 * in the environment to see more. */
struct test_host *test_host_open(void);
/* Run the loop until *flag is true. Return false if the time is over, or if no handle is
 * left that could set the flag. */
bool test_host_run_until(struct test_host *th, const bool *flag, uint64_t timeout_ms);
/* Run n iterations of the loop without waiting for events. */
void test_host_turn(struct test_host *th, int n);
/* Serve the named listener on a free port of 127.0.0.1. Return the port. */
uint16_t test_host_listen(struct test_host *th, const char *listener);
void test_host_close(struct test_host *th);

/* Return the number of open file descriptors of this process. */
int test_fd_count(void);
/* Whether this process may make namespaces. Root in an ordinary container may not. */
bool test_is_full_root(void);
/* Print the open file descriptors and their targets to stderr. */
void test_fd_print(void);
/* Remove a directory and its contents. Symbolic links are not followed. */
void test_remove_tree(const char *path);

#endif
