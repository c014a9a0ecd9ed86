#include "lib/certs.h"

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

static void *read_pem(const char *dir, const char *name, const char *ending, bool is_key)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/%s.%s", dir, name, ending);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    void *out = is_key ? (void *)PEM_read_PrivateKey(f, NULL, NULL, NULL)
                       : (void *)PEM_read_X509(f, NULL, NULL, NULL);
    fclose(f);
    assert_non_null(out);
    return out;
}

/* Write a new file and rename it, as tools that renew certificates do. */
static FILE *
begin_file(const char *dir, const char *name, const char *ending, char path[256])
{
    (void)snprintf(path, 256, "%s/%s.%s", dir, name, ending);
    char fresh[300];
    (void)snprintf(fresh, sizeof(fresh), "%s.new", path);
    FILE *f = fopen(fresh, "w");
    assert_non_null(f);
    return f;
}

static void end_file(FILE *f, const char *path)
{
    char fresh[300];
    (void)snprintf(fresh, sizeof(fresh), "%s.new", path);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(rename(fresh, path), 0);
}

static void add_extension(X509 *cert, int kind, const char *value)
{
    X509V3_CTX ctx;
    X509V3_set_ctx(&ctx, cert, cert, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &ctx, kind, value);
    assert_non_null(extension);
    assert_int_equal(X509_add_ext(cert, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

void certs_make(const struct certs_ask *ask)
{
    static long serial;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = X509_new();
    assert_int_equal(X509_set_version(cert, 2), 1);
    ASN1_INTEGER_set(X509_get_serialNumber(cert), ++serial);
    /* An expired certificate ended an hour ago. */
    X509_gmtime_adj(X509_getm_notBefore(cert), -2L * 3600);
    X509_gmtime_adj(X509_getm_notAfter(cert), ask->is_expired ? -3600L : 90L * 24 * 3600);
    /* Two CAs must not have the same name, or one is taken for the other. */
    char name[128];
    (void)snprintf(name, sizeof(name), "%s%s", ask->name,
                   ask->ca == NULL ? ask->dir : "");
    X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), "CN", MBSTRING_ASC,
                               (const unsigned char *)name, -1, -1, 0);
    X509_set_pubkey(cert, key);
    add_extension(cert, NID_basic_constraints,
                  ask->ca == NULL ? "critical,CA:TRUE" : "CA:FALSE");
    if (ask->hosts != NULL) {
        add_extension(cert, NID_subject_alt_name, ask->hosts);
    }
    EVP_PKEY *signer = key;
    X509 *issuer = cert;
    if (ask->ca != NULL) {
        signer = read_pem(ask->dir, ask->ca, "key", true);
        issuer = read_pem(ask->dir, ask->ca, "pem", false);
    }
    X509_set_issuer_name(cert, X509_get_subject_name(issuer));
    assert_true(X509_sign(cert, signer, EVP_sha256()) > 0);
    char path[256];
    FILE *f = begin_file(ask->dir, ask->name, "key", path);
    assert_int_equal(PEM_write_PrivateKey(f, key, NULL, NULL, 0, NULL, NULL), 1);
    end_file(f, path);
    f = begin_file(ask->dir, ask->name, "pem", path);
    assert_int_equal(PEM_write_X509(f, cert), 1);
    end_file(f, path);
    if (ask->ca != NULL) {
        X509_free(issuer);
        EVP_PKEY_free(signer);
    }
    X509_free(cert);
    EVP_PKEY_free(key);
}

void certs_make_usual(const char *dir)
{
    certs_make(&(struct certs_ask){.dir = dir, .name = "ca"});
    certs_make(&(struct certs_ask){
        .dir = dir, .name = "server", .ca = "ca", .hosts = "DNS:localhost,IP:127.0.0.1"});
}

void certs_make_dir(char path[64])
{
    (void)snprintf(path, 64, "/tmp/muster-tls-XXXXXX");
    assert_non_null(mkdtemp(path));
}

void certs_remove_dir(const char *path)
{
    DIR *dir = opendir(path);
    assert_non_null(dir);
    const struct dirent *entry;
    while ((entry = readdir(dir)) != NULL) {
        if (entry->d_name[0] != '.') {
            assert_int_equal(unlinkat(dirfd(dir), entry->d_name, 0), 0);
        }
    }
    closedir(dir);
    assert_int_equal(rmdir(path), 0);
}
