/* The certificates that the cluster's own certificate authority issues. A TLS client and
 * a TLS server check them in a handshake. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "join/authority.h"
#include "lib/test_host.h"
#include "system/file.h"
#include "tls/tls_context.h"

struct kit {
    char *ca_key, *ca, *key, *public_key;
    struct mu_error err;
};

static struct kit *kit_open(void)
{
    struct kit *k = MU_NEW(struct kit);
    char *unused;
    assert_int_equal(authority_make_key(&k->ca_key, &unused, &k->err), 0);
    free(unused);
    assert_int_equal(authority_create(k->ca_key, &k->ca, &k->err), 0);
    assert_int_equal(authority_make_key(&k->key, &k->public_key, &k->err), 0);
    return k;
}

static void kit_close(struct kit *k)
{
    free(k->ca_key);
    free(k->ca);
    free(k->key);
    free(k->public_key);
    free(k);
}

/* Do a handshake in memory, with a client that expects the server's name to be `host`. */
static bool can_connect(const struct kit *k, const char *cert, const char *host)
{
    char dir[] = "/tmp/muster-test-XXXXXX";
    assert_non_null(mkdtemp(dir));
    mu_auto_free char *ca_file = mu_xasprintf("%s/ca", dir);
    mu_auto_free char *cert_file = mu_xasprintf("%s/cert", dir);
    mu_auto_free char *key_file = mu_xasprintf("%s/key", dir);
    struct mu_error err;
    assert_int_equal(file_write_text(ca_file, k->ca, 0644, &err), 0);
    assert_int_equal(file_write_text(cert_file, cert, 0644, &err), 0);
    assert_int_equal(file_write_text(key_file, k->key, 0600, &err), 0);
    const struct tls_settings settings = {.cert_file = cert_file,
                                          .key_file = key_file,
                                          .ca_file = ca_file,
                                          .verify_server = true,
                                          .require_client_cert = true};
    struct tls_context *context;
    assert_int_equal(tls_context_create(&settings, &context, &err), 0);
    struct mu_buf up, down, text;
    mu_buf_init(&up, 1 << 20);
    mu_buf_init(&down, 1 << 20);
    mu_buf_init(&text, 1 << 20);
    struct tls_session *client = tls_context_connect(context, host, &up);
    struct tls_session *server = tls_context_accept(context);
    for (int i = 0; i < 10; i++) {
        (void)tls_session_receive(server, up.data, up.len, &text, &down);
        mu_buf_clear(&up);
        (void)tls_session_receive(client, down.data, down.len, &text, &up);
        mu_buf_clear(&down);
    }
    bool is_connected =
        tls_session_state(client) == TLS_OPEN && tls_session_state(server) == TLS_OPEN;
    tls_session_destroy(client);
    tls_session_destroy(server);
    tls_context_destroy(context);
    mu_buf_release(&up);
    mu_buf_release(&down);
    mu_buf_release(&text);
    (void)unlink(ca_file);
    (void)unlink(cert_file);
    (void)unlink(key_file);
    (void)rmdir(dir);
    return is_connected;
}

static void host_is_trusted_under_its_names_only(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    const char *const names[] = {"m1.example.org", "10.0.0.1", "::1"};
    char *cert;
    assert_int_equal(
        authority_issue(k->ca, k->ca_key, k->public_key, names, 3, &cert, &k->err), 0);
    assert_true(can_connect(k, cert, "m1.example.org"));
    assert_true(can_connect(k, cert, "10.0.0.1"));
    assert_true(can_connect(k, cert, "::1"));
    assert_false(can_connect(k, cert, "m2.example.org"));
    assert_false(can_connect(k, cert, "10.0.0.2"));
    free(cert);
    kit_close(k);
}

static void host_names_with_separators_or_wildcards_are_refused(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    static const char *const bad[] = {"a,DNS:m1", "a b", "", "*", "a\nb", "dir:x", "a:1"};
    for (size_t i = 0; i < MU_COUNT_OF(bad); i++) {
        char *cert;
        assert_int_equal(
            authority_issue(k->ca, k->ca_key, k->public_key, &bad[i], 1, &cert, &k->err),
            MU_E_INVALID);
    }
    kit_close(k);
}

static void a_malformed_public_key_is_refused(void **state)
{
    (void)state;
    struct kit *k = kit_open();
    const char *name = "m1";
    char *cert;
    assert_int_equal(authority_issue(k->ca, k->ca_key, "x", &name, 1, &cert, &k->err),
                     MU_E_INVALID);
    assert_non_null(strstr(k->err.text, "the host's certificate"));
    kit_close(k);
}

static void a_key_of_another_authority_signs_nothing(void **state)
{
    static const char *const names[] = {"a1"};
    struct kit *k = kit_open();
    char *cert = NULL;
    (void)state;
    assert_int_equal(
        authority_issue(k->ca, k->key, k->public_key, names, 1, &cert, &k->err),
        MU_E_UNAVAILABLE);
    assert_null(cert);
    kit_close(k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(host_is_trusted_under_its_names_only),
        cmocka_unit_test(host_names_with_separators_or_wildcards_are_refused),
        cmocka_unit_test(a_malformed_public_key_is_refused),
        cmocka_unit_test(a_key_of_another_authority_signs_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
