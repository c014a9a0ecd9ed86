/* See authority.h. */
#include "join/authority.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "tls/openssl_library.h"

enum { VALID_DAYS = 3650, NAME_MAX_LEN = 253, NAMES_MAX = 64 };

static int fail(struct mu_error *err, const char *what)
{
    unsigned long code = ERR_get_error();
    const char *reason = code != 0 ? ERR_reason_error_string(code) : NULL;
    return mu_fail(err, MU_E_INVALID, "%s: %s", what,
                   reason != NULL ? reason : "OpenSSL gives no reason");
}

static int start(struct mu_error *err)
{
    int status = openssl_library_start(err);
    if (status == 0) {
        ERR_clear_error();
    }
    return status;
}

/* ---- PEM ---- */

/* Copy what was written to a memory BIO, and free the BIO. */
static char *take_text(BIO *bio)
{
    char *data = NULL;
    long len = BIO_get_mem_data(bio, &data);
    char *text = len > 0 ? mu_xstrndup(data, (size_t)len) : NULL;
    BIO_free(bio);
    return text;
}

static BIO *open_text(const char *text)
{
    return BIO_new_mem_buf(text, -1);
}

static EVP_PKEY *read_key(const char *text, bool is_public)
{
    BIO *bio = open_text(text);
    EVP_PKEY *key = is_public ? PEM_read_bio_PUBKEY(bio, NULL, NULL, NULL)
                              : PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL);
    BIO_free(bio);
    return key;
}

static X509 *read_cert(const char *text)
{
    BIO *bio = open_text(text);
    X509 *cert = PEM_read_bio_X509(bio, NULL, NULL, NULL);
    BIO_free(bio);
    return cert;
}

int authority_make_key(char **out_key, char **out_public, struct mu_error *err)
{
    int status = start(err);
    if (status < 0) {
        return status;
    }
    /* P-256 is quick, and every TLS library of the last ten years supports it. */
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    if (key == NULL) {
        return fail(err, "cannot generate a key");
    }
    BIO *secret = BIO_new(BIO_s_mem());
    BIO *open = BIO_new(BIO_s_mem());
    bool is_written =
        PEM_write_bio_PrivateKey(secret, key, NULL, NULL, 0, NULL, NULL) == 1 &&
        PEM_write_bio_PUBKEY(open, key) == 1;
    EVP_PKEY_free(key);
    *out_key = take_text(secret);
    *out_public = take_text(open);
    return is_written ? 0 : fail(err, "the new key cannot be written");
}

/* ---- certificates ---- */

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, issuer, cert, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    bool is_added = e != NULL && X509_add_ext(cert, e, -1) == 1;
    X509_EXTENSION_free(e);
    return is_added;
}

/* Fill in the fields that all certificates have. Clocks of hosts may differ, so a
 * certificate is valid from yesterday. */
static bool fill(X509 *cert, EVP_PKEY *key, const char *subject)
{
    uint64_t serial = 0;
    X509_NAME *name = X509_get_subject_name(cert);
    return RAND_bytes((unsigned char *)&serial, sizeof(serial)) == 1 &&
           X509_set_version(cert, X509_VERSION_3) == 1 &&
           ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial >> 1) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(cert), -24L * 3600) != NULL &&
           X509_time_adj_ex(X509_getm_notAfter(cert), VALID_DAYS, 0, NULL) != NULL &&
           X509_set_pubkey(cert, key) == 1 &&
           X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
                                      (const unsigned char *)subject, -1, -1, 0) == 1;
}

static int
write_cert(X509 *cert, bool is_made, char **out, struct mu_error *err, const char *what)
{
    BIO *bio = BIO_new(BIO_s_mem());
    is_made = is_made && PEM_write_bio_X509(bio, cert) == 1;
    X509_free(cert);
    char *text = take_text(bio);
    if (!is_made) {
        free(text);
        return fail(err, what);
    }
    *out = text;
    return 0;
}

static int sign_self(const char *key_text,
                     const char *subject,
                     bool is_authority,
                     char **out_cert,
                     struct mu_error *err)
{
    int status = start(err);
    if (status < 0) {
        return status;
    }
    EVP_PKEY *key = read_key(key_text, false);
    if (key == NULL) {
        return fail(err, is_authority ? "the key of the authority" : "the key");
    }
    X509 *cert = X509_new();
    bool is_made = fill(cert, key, subject) &&
                   X509_set_issuer_name(cert, X509_get_subject_name(cert)) == 1 &&
                   add_extension(cert, cert, NID_basic_constraints,
                                 is_authority ? "critical,CA:TRUE,pathlen:0"
                                              : "critical,CA:FALSE") &&
                   add_extension(cert, cert, NID_key_usage,
                                 is_authority ? "critical,keyCertSign,cRLSign"
                                              : "critical,digitalSignature") &&
                   add_extension(cert, cert, NID_subject_key_identifier, "hash") &&
                   X509_sign(cert, key, EVP_sha256()) > 0;
    EVP_PKEY_free(key);
    return write_cert(cert, is_made, out_cert, err, "the self-signed certificate");
}

int authority_create(const char *key, char **out_cert, struct mu_error *err)
{
    return sign_self(key, "Muster cluster", true, out_cert, err);
}

int authority_sign_self(const char *key,
                        const char *subject,
                        char **out_cert,
                        struct mu_error *err)
{
    return sign_self(key, subject, false, out_cert, err);
}

static bool is_address(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 ||
           inet_pton(AF_INET6, name, &address) == 1;
}

/* Allow only these characters. Others, such as a comma, could have a special meaning in
 * the list that write_names() builds for OpenSSL. */
bool authority_is_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    size_t n = strlen(name);
    return is_address(name) || (n > 0 && n <= NAME_MAX_LEN && strspn(name, allowed) == n);
}

static int write_names(const char *const *names,
                       size_t count,
                       struct mu_buf *out,
                       struct mu_error *err)
{
    if (count == 0 || count > NAMES_MAX) {
        return mu_fail(err, MU_E_INVALID, "a certificate needs 1 to %d names",
                       (int)NAMES_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        if (!authority_is_name(names[i])) {
            return mu_fail(err, MU_E_INVALID, "'%.253s' is not a host name or IP address",
                           names[i]);
        }
        (void)mu_buf_printf(out, "%s%s:%s", i > 0 ? "," : "",
                            is_address(names[i]) ? "IP" : "DNS", names[i]);
    }
    return 0;
}

int authority_issue(const char *ca_cert,
                    const char *ca_key,
                    const char *public_key,
                    const char *const *names,
                    size_t name_count,
                    char **out_cert,
                    struct mu_error *err)
{
    struct mu_buf list;
    mu_buf_init(&list, (size_t)NAMES_MAX * (NAME_MAX_LEN + 8));
    int status = start(err);
    status = status < 0 ? status : write_names(names, name_count, &list, err);
    if (status < 0) {
        mu_buf_release(&list);
        return status;
    }
    X509 *issuer = read_cert(ca_cert);
    EVP_PKEY *issuer_key = read_key(ca_key, false);
    EVP_PKEY *key = read_key(public_key, true);
    X509 *cert = X509_new();
    /* The subject can have at most 64 characters (RFC 5280, appendix A). A longer name
     * may be cut here, because clients check the alternative names. */
    char subject[65];
    (void)snprintf(subject, sizeof(subject), "%s", names[0]);
    bool is_made =
        issuer != NULL && issuer_key != NULL && key != NULL && fill(cert, key, subject) &&
        X509_set_issuer_name(cert, X509_get_subject_name(issuer)) == 1 &&
        add_extension(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
        add_extension(cert, issuer, NID_key_usage, "critical,digitalSignature") &&
        add_extension(cert, issuer, NID_ext_key_usage, "serverAuth,clientAuth") &&
        add_extension(cert, issuer, NID_authority_key_identifier, "keyid") &&
        add_extension(cert, issuer, NID_subject_alt_name, mu_buf_str(&list)) &&
        X509_sign(cert, issuer_key, EVP_sha256()) > 0;
    /* While the authority is being replaced, one of its two files may still be old. */
    bool is_mixed = is_made && X509_check_private_key(issuer, issuer_key) != 1;
    X509_free(issuer);
    EVP_PKEY_free(issuer_key);
    EVP_PKEY_free(key);
    mu_buf_release(&list);
    if (is_mixed) {
        X509_free(cert);
        ERR_clear_error();
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the master's ca.key does not belong to the first certificate in "
                       "its ca.pem; finish the change of the CA, and make a new token");
    }
    return write_cert(cert, is_made, out_cert, err, "the host's certificate");
}

/* Returns the name as text, or NULL for a kind that authority_issue() does not write. */
static char *format_name(const GENERAL_NAME *name)
{
    char text[INET6_ADDRSTRLEN];
    if (name->type == GEN_DNS) {
        return mu_xstrndup((const char *)ASN1_STRING_get0_data(name->d.dNSName),
                           (size_t)ASN1_STRING_length(name->d.dNSName));
    }
    int len = name->type == GEN_IPADD ? ASN1_STRING_length(name->d.iPAddress) : 0;
    return (len == 4 || len == 16) && inet_ntop(len == 4 ? AF_INET : AF_INET6,
                                                ASN1_STRING_get0_data(name->d.iPAddress),
                                                text, sizeof(text)) != NULL
               ? mu_xstrdup(text)
               : NULL;
}

static char *public_key_of(const char *key_text)
{
    EVP_PKEY *key = read_key(key_text, false);
    BIO *bio = BIO_new(BIO_s_mem());
    if (key != NULL) {
        (void)PEM_write_bio_PUBKEY(bio, key); /* after an error, there is no text */
    }
    EVP_PKEY_free(key);
    return take_text(bio);
}

int authority_add_name(const char *ca_cert,
                       const char *ca_key,
                       const char *cert_text,
                       const char *key,
                       const char *name,
                       char **out_cert,
                       struct mu_error *err)
{
    int status = start(err);
    if (status < 0) {
        return status;
    }
    mu_auto_free char *public_key = public_key_of(key);
    X509 *cert = public_key != NULL ? read_cert(cert_text) : NULL;
    if (cert == NULL) {
        return fail(err, "the host's key or certificate");
    }
    GENERAL_NAMES *old = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    char *names[NAMES_MAX + 1];
    size_t count = 0;
    for (int i = 0; i < sk_GENERAL_NAME_num(old) && count < NAMES_MAX; i++) {
        names[count] = format_name(sk_GENERAL_NAME_value(old, i));
        count += names[count] != NULL;
    }
    GENERAL_NAMES_free(old);
    X509_free(cert);
    names[count++] = mu_xstrdup(name);
    status = authority_issue(ca_cert, ca_key, public_key, (const char *const *)names,
                             count, out_cert, err);
    while (count > 0) {
        free(names[--count]);
    }
    return status;
}

bool authority_has_name(const char *cert_text, const char *name)
{
    X509 *cert = start(NULL) == 0 ? read_cert(cert_text) : NULL;
    bool has_name =
        cert != NULL && (is_address(name) ? X509_check_ip_asc(cert, name, 0)
                                          : X509_check_host(cert, name, 0, 0, NULL)) == 1;
    X509_free(cert);
    return has_name;
}

int authority_first_cert(const char *text, char **out_cert, struct mu_error *err)
{
    int status = start(err);
    if (status < 0) {
        return status;
    }
    X509 *cert = read_cert(text);
    return write_cert(cert, cert != NULL, out_cert, err, "the certificate");
}

int authority_fingerprint(const char *cert_text,
                          char out[AUTHORITY_FINGERPRINT_SIZE],
                          struct mu_error *err)
{
    int status = start(err);
    if (status < 0) {
        return status;
    }
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    X509 *cert = read_cert(cert_text);
    bool is_done = cert != NULL && X509_digest(cert, EVP_sha256(), digest, &len) == 1;
    X509_free(cert);
    if (!is_done || len != (AUTHORITY_FINGERPRINT_SIZE - 1) / 2) {
        return fail(err, "the certificate");
    }
    for (unsigned i = 0; i < len; i++) {
        (void)snprintf(out + (size_t)i * 2, 3, "%02x", digest[i]);
    }
    return 0;
}
