/* zk:// URLs: which are accepted, and which are refused with which error text. No error
 * text may show a password. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "zk/flags.h"

static const struct taken {
    const char *text, *hosts, *path, *auth;
} taken[] = {
    {"zk://h1:2181/mesos", "h1:2181", "/mesos", NULL},
    {"zk://h1:2181,h2:2182,h3:2183/mesos", "h1:2181,h2:2182,h3:2183", "/mesos", NULL},
    {"zk://h1,h2:2182,h3/a/b/c", "h1:2181,h2:2182,h3:2181", "/a/b/c", NULL},
    {"zk://u:p@h1:2181/mesos", "h1:2181", "/mesos", "u:p"},
    {"zk://u:p@ss:word@h1,h2/mesos", "h1:2181,h2:2181", "/mesos", "u:p@ss:word"},
    {"zk://u:@h1/mesos", "h1:2181", "/mesos", "u:"},
    {"zk://h1/mesos/", "h1:2181", "/mesos", NULL},
    {"zk://h1/a@b", "h1:2181", "/a@b", NULL},
    {"zk://h1/...", "h1:2181", "/...", NULL},
    {" \t zk://h1:1/mesos \r\n", "h1:1", "/mesos", NULL},
    {"zk://h1:65535/m\xc3\xbcster", "h1:65535", "/m\xc3\xbcster", NULL},
    /* The parser removes the brackets of IPv6 addresses, because the client needs the
     * addresses without them. */
    {"zk://[::1]:2181/mesos", "::1:2181", "/mesos", NULL},
    {"zk://[fe80::1],10.0.0.1/mesos", "fe80::1:2181,10.0.0.1:2181", "/mesos", NULL},
};

static void valid_urls_are_parsed_into_hosts_path_and_credentials(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(taken) / sizeof(taken[0]); i++) {
        const struct taken *t = &taken[i];
        struct zks_url url;
        struct mu_error err;
        if (zks_url_parse(t->text, &url, &err) < 0) {
            fail_msg("'%s': %s", t->text, err.text);
        }
        assert_string_equal(url.hosts, t->hosts);
        assert_string_equal(url.path, t->path);
        assert_true((url.auth == NULL) == (t->auth == NULL));
        if (t->auth != NULL) {
            assert_string_equal(url.auth, t->auth);
        }
        zks_url_release(&url);
    }
}

static const struct refused {
    const char *text, *says;
} refused[] = {
    {"", "does not begin with zk://"},
    {"h1:2181/mesos", "does not begin with zk://"},
    {"zk:/h1:2181/mesos", "does not begin with zk://"},
    {"zk://", "names no server"},
    {"zk:///mesos", "names no server"},
    {"zk://h1,,h2/mesos", "names no server"},
    {"zk://h1,/mesos", "names no server"},
    {"zk://:2181/mesos", "names no server"},
    {"zk://[::1/mesos", "names no server"},
    {"zk://[::1]2181/mesos", "names no server"},
    {"zk://[]:2181/mesos", "names no server"},
    {"zk://h 1/mesos", "names no server"},
    {"zk://h1:/mesos", "port of 'h1:'"},
    {"zk://h1:0/mesos", "port of 'h1:0'"},
    {"zk://h1:65536/mesos", "port of 'h1:65536'"},
    {"zk://h1:21x1/mesos", "port of 'h1:21x1'"},
    {"zk://h1:-1/mesos", "port of 'h1:-1'"},
    {"zk://h1:000002181/mesos", "port of"},
    {"zk://::1:2181/mesos", "names no server"}, /* brackets are missing */
    {"zk://h1:2181", "the path is missing"},
    {"zk://h1:2181/", "the path is missing"},
    {"zk://h1:2181///", "the path is missing"},
    {"zk://h1/a//b", "is not a path of nodes"},
    {"zk://h1/a b", "is not a path of nodes"},
    {"zk://h1/a/./b", "is not a path of nodes"},
    {"zk://h1/a/..", "is not a path of nodes"},
    {"zk://h1/a\nb", "is not a path of nodes"},
    {"zk://secret@h1/mesos", "USER:PASSWORD"},
    {"zk://:secret@h1/mesos", "USER:PASSWORD"},
    {"zk://u:secret@/mesos", "names no server"},
    {"zk://u:secret@h1:x/mesos", "port of 'h1:x'"},
    {"zk://u:secret@h1", "the path is missing"},
    {"zk://u:secret/x@h1/mesos", "comes after the first '/'"},
};

static void
the_error_for_an_invalid_url_names_the_fault_and_hides_the_password(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        struct zks_url url;
        struct mu_error err;
        if (zks_url_parse(refused[i].text, &url, &err) == 0) {
            fail_msg("the invalid URL '%s' was accepted", refused[i].text);
        }
        if (strstr(err.text, refused[i].says) == NULL ||
            strstr(err.text, "secret") != NULL) {
            fail_msg("'%s': %s", refused[i].text, err.text);
        }
        assert_null(url.hosts);
        assert_null(url.path);
        assert_null(url.auth);
    }
}

static void a_path_may_have_255_bytes(void **state)
{
    (void)state;
    char text[400] = "zk://h1/";
    size_t at = strlen(text);
    memset(text + at, 'a', 254);
    struct zks_url url;
    struct mu_error err;
    assert_int_equal(zks_url_parse(text, &url, NULL), 0);
    assert_int_equal(strlen(url.path), 255);
    zks_url_release(&url);
    text[at + 254] = 'a';
    assert_true(zks_url_parse(text, &url, &err) < 0);
    assert_non_null(strstr(err.text, "256 bytes, 255 are allowed"));
}

/* This file is built twice: for a library with TLS and SASL, and for one without. */
static void tls_and_sasl_are_accepted_only_if_they_can_work(void **state)
{
    (void)state;
    static const struct {
        const char *tls, *sasl, *error;
    } cases[] = {
        {NULL, "", NULL},
        {"a,b,c", "GSSAPI", "Give only one"},
#ifdef HAVE_OPENSSL_H
        {"/dev/null,/dev/null,/dev/null", NULL, NULL},
        {"/dev/null,/dev/null,/none", NULL, "the file /none cannot be read"},
        {"/dev/null,/dev/null", NULL, "give CA_FILE,CERT_FILE,KEY_FILE"},
        {"/dev/null,,/dev/null", NULL, "give CA_FILE,CERT_FILE,KEY_FILE"},
        {"/dev/null,/dev/null,/dev/null,", NULL, "give CA_FILE,CERT_FILE,KEY_FILE"},
        {NULL, "GSSAPI", NULL},
        {NULL, "DIGEST-MD5,me,/dev/null", NULL},
        {NULL, "DIGEST-MD5,me,/none", "the file /none cannot be read"},
        {NULL, "DIGEST-MD5", "give GSSAPI, or"},
        {NULL, "PLAIN,me,/dev/null", "give GSSAPI, or"},
#else
        {"/dev/null,/dev/null,/dev/null", NULL, "a libzookeeper_mt that has no TLS"},
        {NULL, "GSSAPI", "a libzookeeper_mt that has no SASL"},
#endif
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct zks_url url = {0};
        struct mu_error err;
        int rc = zks_flags_secure(&url, cases[i].tls, cases[i].sasl, &err);
        assert_int_equal(rc < 0, cases[i].error != NULL);
        assert_true(rc == 0 || strstr(err.text, cases[i].error) != NULL);
        zks_url_release(&url);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(valid_urls_are_parsed_into_hosts_path_and_credentials),
        cmocka_unit_test(
            the_error_for_an_invalid_url_names_the_fault_and_hides_the_password),
        cmocka_unit_test(a_path_may_have_255_bytes),
        cmocka_unit_test(tls_and_sasl_are_accepted_only_if_they_can_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
