/* See test_tls.h. */
#include "lib/test_tls.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/certs.h"
#include "tls/tls_context.h"

const struct tls_context *test_tls(void)
{
    static struct tls_context *context;
    if (context != NULL || getenv("MUSTER_TEST_TLS") == NULL) {
        return context;
    }
    /* Ignore SIGPIPE, as the executable does, because libcurl may write to a connection
     * that has ended. */
    (void)signal(SIGPIPE, SIG_IGN);
    char dir[64], cert[128], key[128], ca[128];
    certs_make_dir(dir);
    certs_make_usual(dir);
    (void)snprintf(cert, sizeof(cert), "%s/server.pem", dir);
    (void)snprintf(key, sizeof(key), "%s/server.key", dir);
    (void)snprintf(ca, sizeof(ca), "%s/ca.pem", dir);
    const struct tls_settings settings = {
        .cert_file = cert, .key_file = key, .ca_file = ca, .verify_server = true};
    struct mu_error err;
    if (tls_context_create(&settings, &context, &err) < 0) {
        fail_msg("%s", err.text);
    }
    certs_remove_dir(dir);
    return context;
}
