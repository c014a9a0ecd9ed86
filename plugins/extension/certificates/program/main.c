/* `muster-certificate VERB` does one step for the leader. It reads JSON
 * from standard input, and prints JSON. lego runs it with `present` or `cleanup`. */
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "authority.h"
#include "base/base64.h"
#include "lego_version.h"
#include "steps.h"

#define END_LINE "-----END " PEM_STRING_X509 "-----"

enum { PEM_MAX = 15000, COORDINATE = 32 }; /* HAProxy takes a PEM in one command */

static json_t *text_of(BIO *bio)
{
    char *data = NULL;
    long len = BIO_get_mem_data(bio, &data);
    return json_stringn(data, (size_t)len);
}

/* OpenSSL skips a block in silence if it does not begin a line. But people indent blocks,
 * and join files that lack their last newline. */
static BIO *open_text(const char *pem)
{
    BIO *in = BIO_new(BIO_s_mem());
    while (*(pem += strspn(pem, " \t\r\n")) != '\0') {
        size_t len = strcspn(pem, "\r\n");
        const char *next = memmem(pem + 1, len - 1, "-----BEGIN", 10);
        len = next != NULL && pem[0] != '#' ? (size_t)(next - pem) : len;
        (void)BIO_printf(in, "%.*s\n", (int)len, pem);
        pem += len;
    }
    return in;
}

/* HAProxy refuses a chain with MD5 or SHA-1. The signature of a root does not count. */
static bool is_weak(X509 *one)
{
    int bits = 0;
    return (X509_get_extension_flags(one) & EXFLAG_SS) == 0 &&
           X509_get_signature_info(one, NULL, NULL, &bits, NULL) == 1 && bits < 112;
}

/* Return the first certificate of the text. Copy all of them to `out`. */
static X509 *read_chain(const char *pem, BIO *out, bool *out_is_weak)
{
    char no_password[] = "";
    BIO *in = open_text(pem);
    X509 *first = NULL;
    int skipped = 0; /* blocks whose first line is damaged */
    for (const char *at = pem; (at = strstr(at, END_LINE)) != NULL; at++) {
        skipped++;
    }
    for (X509 *one; (one = PEM_read_bio_X509(in, NULL, NULL, no_password)) != NULL;) {
        (void)PEM_write_bio_X509(out, one);
        *out_is_weak |= is_weak(one);
        skipped--;
        X509_free(first != NULL ? one : NULL);
        first = first != NULL ? first : one;
    }
    BIO_free(in);
    if (skipped > 0 || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
        X509_free(mu_steal(&first));
    }
    return first;
}

/* RFC 7638. `point` has one byte for its form, and then both coordinates. */
static json_t *thumbprint_of(const unsigned char *point)
{
    MU_AUTO_BUF(text, 256);
    unsigned char hash[SHA256_DIGEST_LENGTH];
    (void)mu_buf_puts(&text, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
    base64_append(&text, point + 1, COORDINATE, BASE64_URL);
    (void)mu_buf_puts(&text, "\",\"y\":\"");
    base64_append(&text, point + 1 + COORDINATE, COORDINATE, BASE64_URL);
    (void)mu_buf_puts(&text, "\"}");
    (void)SHA256((const unsigned char *)text.data, text.len, hash);
    mu_buf_clear(&text);
    base64_append(&text, hash, sizeof(hash), BASE64_URL);
    return json_string(text.data);
}

static json_t *make_account(const json_t *input, BIO *out)
{
    X509 *trusted = read_chain(plug_get_text(input, INPUT.trust), out, &(bool){false});
    struct crt_lego lego = {0};
    json_t *answer = trusted == NULL && plug_get(input, INPUT.trust) != NULL
                         ? CRT_FAILURE("'trust' must be certificates as PEM")
                         : crt_lego_find(input, &lego);
    free(lego.path);
    X509_free(trusted);
    unsigned char point[1 + 2 * COORDINATE];
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    if (answer == NULL && key != NULL && BIO_reset(out) == 1 &&
        EVP_PKEY_get_octet_string_param(key, OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY, point,
                                        sizeof(point), NULL) == 1 &&
        PEM_write_bio_PrivateKey_traditional(out, key, NULL, NULL, 0, NULL, NULL) == 1) {
        answer = json_pack("{s:o,s:o}", ANSWER.key.key, text_of(out),
                           ANSWER.thumbprint.key, thumbprint_of(point));
    }
    EVP_PKEY_free(key);
    return answer;
}

static json_int_t wall_ms_of(const ASN1_TIME *when)
{
    struct tm parts;
    return ASN1_TIME_to_tm(when, &parts) == 1 ? (json_int_t)timegm(&parts) * 1000 : 0;
}

/* Return a fault, or NULL. */
static const char *add_key(const char *name, X509 *leaf, EVP_PKEY *key, BIO *out)
{
    return leaf == NULL || key == NULL ? "the PEM text must have the certificate, its "
                                         "undamaged chain, and its key without a password"
           : X509_check_private_key(leaf, key) != 1
               ? "the key does not belong to the first certificate"
           : X509_check_host(leaf, name, 0, 0, NULL) != 1
               ? "the certificate is not for this name"
           : EVP_PKEY_get_security_bits(key) < 112 ? "the key is too short"
           : PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL) != 1 ||
                   BIO_pending(out) > PEM_MAX
               ? "chain and key have more than 15,000 bytes"
               : NULL;
}

/* The answer's PEM is written anew, so that no other text reaches HAProxy. */
static json_t *inspect(const char *name, const char *pem, BIO *out)
{
    char no_password[] = "";
    bool has_weak = false;
    X509 *leaf = read_chain(pem, out, &has_weak);
    BIO *in = open_text(pem);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, no_password);
    const char *fault = has_weak ? "a certificate is signed with SHA-1 or MD5"
                                 : add_key(name, leaf, key, out);
    json_t *answer = NULL;
    if (fault == NULL) {
        MU_AUTO_BUF(version, 64);
        unsigned char hash[SHA256_DIGEST_LENGTH];
        json_t *text = text_of(out);
        (void)SHA256((const unsigned char *)json_string_value(text),
                     json_string_length(text), hash);
        for (size_t i = 0; i < 8; i++) {
            (void)mu_buf_printf(&version, "%02x", hash[i]);
        }
        answer = json_pack("{s:o,s:s,s:I,s:I}", ANSWER.pem.key, text, ANSWER.version.key,
                           version.data, ANSWER.from.key,
                           wall_ms_of(X509_get0_notBefore(leaf)), ANSWER.until.key,
                           wall_ms_of(X509_get0_notAfter(leaf)));
    }
    EVP_PKEY_free(key);
    X509_free(leaf);
    BIO_free(in);
    return fault != NULL ? CRT_FAILURE("%s", fault) : answer;
}

static json_t *order(const json_t *input, BIO *out)
{
    json_auto_t *outcome = crt_order(input);
    if (plug_get(outcome, ANSWER.pem) == NULL) {
        return json_incref(outcome);
    }
    json_t *answer = inspect(plug_get_text(input, INPUT.name),
                             plug_get_text(outcome, ANSWER.pem), out);
    (void)json_object_set(answer, ANSWER.directory.key, plug_get(input, INPUT.directory));
    return answer;
}

static json_t *advise(const json_t *input, BIO *out)
{
    X509 *leaf = read_chain(plug_get_text(input, INPUT.pem), out, &(bool){false});
    json_t *answer = crt_advice(input, leaf);
    X509_free(leaf);
    return answer;
}

int main(int argc, char **argv)
{
    if (argc == 4 && crt_variable("EXEC_PATH") != NULL) {
        return crt_cloudflare(strcmp(argv[1], "present") == 0, argv[2], argv[3]);
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM); /* an order ends with its leader */
    json_auto_t *input =
        argc == 2 && argv[1][0] != '-' ? json_loadf(stdin, 0, NULL) : NULL;
    const char *verb = input != NULL ? argv[1] : "";
    BIO *out = BIO_new(BIO_s_mem());
    json_auto_t *answer = strcmp(verb, "account") == 0    ? make_account(input, out)
                          : strcmp(verb, "check") == 0    ? crt_check(input)
                          : strcmp(verb, "order") == 0    ? order(input, out)
                          : strcmp(verb, "advice") == 0   ? advise(input, out)
                          : strcmp(verb, "provider") == 0 ? crt_provider_check(input)
                          : strcmp(verb, "inspect") == 0
                              ? inspect(plug_get_text(input, INPUT.name),
                                        plug_get_text(input, INPUT.pem), out)
                              : CRT_FAILURE("only the master runs this program");
    BIO_free(out);
    return json_dumpfd(answer, STDOUT_FILENO, 0) < 0 ||
           plug_get(answer, ANSWER.failure) != NULL;
}
