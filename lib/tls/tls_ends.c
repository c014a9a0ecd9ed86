/* See tls_ends.h. */
#include "tls/tls_ends.h"

#include <time.h>

#include "base/check.h"
#include "tls/openssl_library.h"
#include "tls/tls_identity.h"

static int64_t wall_ms_of(const ASN1_TIME *time)
{
    struct tm parts = {0};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? (int64_t)timegm(&parts) * 1000 : 0;
}

static struct tls_span span_of(const X509 *cert)
{
    return (struct tls_span){wall_ms_of(X509_get0_notBefore(cert)),
                             wall_ms_of(X509_get0_notAfter(cert))};
}

struct tls_ends tls_ends_of(const struct tls_identity *id, X509_STORE *trusted)
{
    struct tls_ends ends = {.own = span_of(id->cert)};
    X509_STORE_CTX *search = X509_STORE_CTX_new();
    MU_ASSERT(search != NULL); /* fails only without memory */
    if (X509_STORE_CTX_init(search, trusted, id->cert, id->chain) == 1) {
        (void)X509_verify_cert(
            search); /* it builds the chain also if that is not valid */
        const STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(search);
        for (int i = 1; i < sk_X509_num(chain); i++) {
            struct tls_span issuer = span_of(sk_X509_value(chain, i));
            if (i == 1 || issuer.until_ms < ends.authority.until_ms) {
                ends.authority = issuer;
            }
        }
    }
    X509_STORE_CTX_free(search);
    ERR_clear_error();
    return ends;
}

struct tls_span tls_span_of_file(const char *path)
{
    struct tls_identity id = {0};
    struct tls_span span = {0};
    struct mu_error err;
    if (tls_identity_read(path, NULL, NULL, &id, &err) == 0) {
        span = span_of(id.cert);
        tls_identity_release(&id);
    }
    return span;
}
