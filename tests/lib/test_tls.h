/* Many tests of connections can run a second time with TLS. They do so if the variable
 * MUSTER_TEST_TLS is set. */
#ifndef MU_TESTS_TEST_TLS_H
#define MU_TESTS_TEST_TLS_H

struct tls_context;

/* The TLS settings for both client and server. NULL: this run is without TLS. Call it
 * before you count file descriptors. */
const struct tls_context *test_tls(void);

#endif
