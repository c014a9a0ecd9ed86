/* The TLS settings of this process: its certificate, the CA that it trusts, and the
 * allowed versions, ciphers and checks. The context also creates the TLS sessions
 * (tls_session.h).
 *
 * The files are read again when they have changed, so a new certificate needs no restart.
 * Open connections keep the old certificate. If a new file cannot be used, the old
 * content stays in use, and the log says why. Loop thread only. */
#ifndef MU_TLS_TLS_CONTEXT_H
#define MU_TLS_TLS_CONTEXT_H

#include <muster/error.h>

#include "tls/tls_session.h"

struct tls_context;

struct tls_settings {
    /* PEM or PKCS#12. key_file is NULL if cert_file holds the key too. */
    const char *cert_file, *key_file, *password;
    /* The CAs that this process trusts. If both are NULL, it uses the system's list. */
    const char *ca_file, *ca_dir;
    const char *ciphers; /* for TLS 1.2, in OpenSSL's form; NULL: safe defaults */
    bool no_tls_1_2, no_tls_1_3;
    /* As a client: refuse servers without a valid certificate for their address. */
    bool verify_server;
    /* As a server: refuse clients without a valid certificate. */
    bool require_client_cert;
    /* Also talk to peers without TLS. */
    bool allow_plain;
    void (*log)(void *arg, int level, const char *message, const char *pairs);
    void *log_arg;
};

/* The settings are copied. Errors name the file or the setting. */
MU_NODISCARD int tls_context_create(const struct tls_settings *settings,
                                    struct tls_context **out,
                                    struct mu_error *err);
/* Sessions may outlive the context. c may be NULL. */
void tls_context_destroy(struct tls_context *c);

/* Check the files for changes. Call this every few seconds. A changed file is read only
 * after two consecutive calls have seen it in the same state, so that a half-written file
 * is not used. wall_ms is the time since 1970. */
void tls_context_refresh(struct tls_context *c, int64_t wall_ms);
/* Of the certificate in use: see tls_ends.h. */
const struct tls_ends *tls_context_ends(const struct tls_context *c);

struct tls_session *tls_context_accept(const struct tls_context *c);
/* host is the host name or address of the server, without its port. */
struct tls_session *
tls_context_connect(const struct tls_context *c, const char *host, struct mu_buf *wire);
bool tls_context_allows_plain(const struct tls_context *c);
bool tls_context_verifies_server(const struct tls_context *c);
/* Apply this process's certificate, CA, TLS versions and ciphers to the client SSL_CTX of
 * another library, such as libcurl. Returns 0, or MU_E_INVALID if OpenSSL refuses these
 * settings. */
int tls_context_apply(const struct tls_context *c, struct ssl_ctx_st *client);

#endif
