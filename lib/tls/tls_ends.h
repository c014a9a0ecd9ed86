/* Says how long certificates are valid. Loop thread only. */
#ifndef MU_TLS_TLS_ENDS_H
#define MU_TLS_TLS_ENDS_H

#include <muster/error.h>

struct tls_identity;
struct x509_store_st;

/* Times of the wall clock. Zeroed: there is no such certificate. */
struct tls_span {
    int64_t from_ms, until_ms;
};
struct tls_ends {
    struct tls_span own;
    /* The issuer in its chain that ends first. Other trusted CAs do not count, because a
     * bundle may keep old ones. */
    struct tls_span authority;
};

struct tls_ends tls_ends_of(const struct tls_identity *id, struct x509_store_st *trusted);
/* For a file with a certificate and its key. Zeroed if the file cannot be used. */
struct tls_span tls_span_of_file(const char *path);

#endif
