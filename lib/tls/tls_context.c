/* See tls_context.h. */
#include "tls/tls_context.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "base/check.h"
#include "tls/openssl_library.h"
#include "tls/tls_ends.h"
#include "tls/tls_identity.h"
#include "tls/tls_words.h"

#define DAY_MS (INT64_C(24) * 60 * 60 * 1000)
/* Warn this many days before a certificate expires. Automatic renewal often starts 30
 * days before the expiry, so by this time the renewal must have failed several times. */
#define WARN_DAYS 14

/* Forward secrecy and authenticated encryption, as RFC 9325, section 4.2 recommends. */
#define DEFAULT_CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20"

/* The attributes of a file that show whether it has changed. */
struct stamp {
    dev_t device;
    ino_t inode;
    off_t size;
    struct timespec modified, changed;
};

enum { WATCHED = 4 };

/* Everything that is built from the files. A reload replaces the whole struct. */
struct material {
    struct tls_identity identity;
    X509_STORE *trusted;
    SSL_CTX *server, *client;
    struct tls_ends ends;
};

struct tls_context {
    struct tls_settings settings; /* the strings are copies */
    struct material now;
    struct stamp used[WATCHED]; /* the files as they were last read */
    struct stamp seen[WATCHED]; /* the files at the last refresh */
    int64_t warned_ms;
};

static void material_release(struct material *m)
{
    tls_identity_release(&m->identity);
    X509_STORE_free(m->trusted); /* these functions accept NULL */
    SSL_CTX_free(m->server);
    SSL_CTX_free(m->client);
    *m = (struct material){0};
}

/* ---- the files ---- */

static void look_at_files(const struct tls_settings *s, struct stamp out[WATCHED])
{
    const char *const paths[WATCHED] = {s->cert_file, s->key_file, s->ca_file, s->ca_dir};
    for (size_t i = 0; i < WATCHED; i++) {
        struct stat st;
        /* Clear the padding too, because the stamps are compared with memcmp(). */
        memset(&out[i], 0, sizeof(out[i]));
        if (paths[i] != NULL && stat(paths[i], &st) == 0) {
            out[i].device = st.st_dev;
            out[i].inode = st.st_ino;
            out[i].size = st.st_size;
            out[i].modified = st.st_mtim;
            out[i].changed = st.st_ctim;
        }
    }
}

static int
read_trusted(const struct tls_settings *s, X509_STORE **out, struct mu_error *err)
{
    X509_STORE *store = X509_STORE_new();
    MU_ASSERT(store != NULL); /* fails only without memory */
    bool done = true;
    const char *path = "the system's list";
    if (s->ca_file == NULL && s->ca_dir == NULL) {
        done = X509_STORE_set_default_paths(store) == 1;
    }
    if (s->ca_file != NULL) {
        path = s->ca_file;
        done = X509_STORE_load_file(store, path) == 1;
    }
    if (done && s->ca_dir != NULL) {
        /* OpenSSL reads the directory only when it needs a certificate, and would not
         * notice a wrong path now. So check the path here. */
        struct stat st;
        path = s->ca_dir;
        done = stat(path, &st) == 0 && S_ISDIR(st.st_mode) &&
               X509_STORE_load_path(store, path) == 1;
    }
    if (!done) {
        X509_STORE_free(store);
        ERR_clear_error();
        return mu_fail(err, MU_E_INVALID, "'%s' holds no certificates of a CA", path);
    }
    *out = store;
    return 0;
}

/* ---- the rules ---- */

static int set_rules(const struct tls_settings *s, SSL_CTX *ctx, struct mu_error *err)
{
    uint64_t off = SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION;
    off |= s->no_tls_1_2 ? SSL_OP_NO_TLSv1_2 : 0;
    off |= s->no_tls_1_3 ? SSL_OP_NO_TLSv1_3 : 0;
    (void)SSL_CTX_set_options(ctx, off);
    (void)SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION); /* it is a known version */
    /* This mode frees the buffers of idle connections. The saving matters, because a
     * master has a connection for each agent. */
    (void)SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
    if (SSL_CTX_set_cipher_list(ctx, s->ciphers != NULL ? s->ciphers : DEFAULT_CIPHERS) !=
        1) {
        ERR_clear_error();
        return mu_fail(err, MU_E_INVALID, "none of the ciphers '%s' is known",
                       s->ciphers);
    }
    return 0;
}

static int
use_identity_and_trust(const struct material *m, SSL_CTX *ctx, struct mu_error *err)
{
    if (m->identity.cert != NULL &&
        SSL_CTX_use_cert_and_key(ctx, m->identity.cert, m->identity.key,
                                 m->identity.chain, 1) != 1) {
        char why[200];
        tls_words_failure(why, sizeof(why));
        return mu_fail(err, MU_E_INVALID, "the certificate cannot be used: %s", why);
    }
    SSL_CTX_set1_cert_store(ctx, m->trusted);
    return 0;
}

static int
make_server(const struct tls_settings *s, struct material *m, struct mu_error *err)
{
    static const unsigned char name[] = "muster";
    m->server = SSL_CTX_new(TLS_server_method());
    MU_ASSERT(m->server != NULL); /* fails only without memory */
    int status = set_rules(s, m->server, err);
    if (status == 0) {
        status = use_identity_and_trust(m, m->server, err);
    }
    /* Clients can resume sessions with tickets, which need no memory in this process. */
    (void)SSL_CTX_set_session_cache_mode(m->server, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_num_tickets(m->server, 1);
    /* OpenSSL needs a name to resume sessions of clients with certificates. */
    (void)SSL_CTX_set_session_id_context(m->server, name, sizeof(name) - 1);
    if (s->require_client_cert) {
        SSL_CTX_set_verify(m->server, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                           NULL);
    }
    return status;
}

static int
make_client(const struct tls_settings *s, struct material *m, struct mu_error *err)
{
    m->client = SSL_CTX_new(TLS_client_method());
    MU_ASSERT(m->client != NULL); /* fails only without memory */
    int status = set_rules(s, m->client, err);
    if (status == 0) {
        status = use_identity_and_trust(m, m->client, err);
    }
    SSL_CTX_set_verify(m->client, s->verify_server ? SSL_VERIFY_PEER : SSL_VERIFY_NONE,
                       NULL);
    return status;
}

static int load(const struct tls_settings *s, struct material *out, struct mu_error *err)
{
    struct material m = {0};
    /* This also loads OpenSSL. */
    int status =
        tls_identity_read(s->cert_file, s->key_file, s->password, &m.identity, err);
    if (status == 0) {
        status = read_trusted(s, &m.trusted, err);
    }
    if (status == 0) {
        status = make_server(s, &m, err);
    }
    if (status == 0) {
        status = make_client(s, &m, err);
    }
    if (status < 0) {
        material_release(&m);
        return status;
    }
    m.ends = tls_ends_of(&m.identity, m.trusted);
    *out = m;
    return 0;
}

/* ---- create, refresh, destroy ---- */

static void
say(const struct tls_context *c, int level, const char *message, const char *pairs)
{
    if (c->settings.log != NULL) {
        c->settings.log(c->settings.log_arg, level, message, pairs);
    }
}

int tls_context_create(const struct tls_settings *settings,
                       struct tls_context **out,
                       struct mu_error *err)
{
    struct tls_context *c = MU_NEW(struct tls_context);
    look_at_files(settings, c->used);
    memcpy(c->seen, c->used, sizeof(c->seen));
    int status = load(settings, &c->now, err);
    if (status < 0) {
        free(c);
        return status;
    }
    c->settings = *settings;
    c->settings.cert_file = mu_xstrdup(settings->cert_file);
    c->settings.key_file = mu_xstrdup(settings->key_file);
    c->settings.password = mu_xstrdup(settings->password);
    c->settings.ca_file = mu_xstrdup(settings->ca_file);
    c->settings.ca_dir = mu_xstrdup(settings->ca_dir);
    c->settings.ciphers = mu_xstrdup(settings->ciphers);
    *out = c;
    return 0;
}

static void free_text(const char *text)
{
    union {
        const char *in;
        void *out;
    } p = {.in = text};
    free(p.out);
}

void tls_context_destroy(struct tls_context *c)
{
    if (c == NULL) {
        return;
    }
    material_release(&c->now);
    free_text(c->settings.cert_file);
    free_text(c->settings.key_file);
    free_text(c->settings.password);
    free_text(c->settings.ca_file);
    free_text(c->settings.ca_dir);
    free_text(c->settings.ciphers);
    free(c);
}

/* Once a day, log a warning if the certificate has expired or will expire soon. */
static void check_end(struct tls_context *c, int64_t wall_ms)
{
    if (c->warned_ms != 0 && wall_ms - c->warned_ms < DAY_MS) {
        return;
    }
    const ASN1_TIME *end = X509_get0_notAfter(c->now.identity.cert);
    time_t soon = (time_t)((wall_ms + WARN_DAYS * DAY_MS) / 1000);
    time_t now = (time_t)(wall_ms / 1000);
    if (X509_cmp_time(end, &soon) >= 0) {
        return;
    }
    c->warned_ms = wall_ms;
    char pairs[400];
    (void)snprintf(pairs, sizeof(pairs), "file=%.300s", c->settings.cert_file);
    say(c, MU_WARN,
        X509_cmp_time(end, &now) < 0 ? "the TLS certificate has expired"
                                     : "the TLS certificate expires in less than 14 days",
        pairs);
}

void tls_context_refresh(struct tls_context *c, int64_t wall_ms)
{
    struct stamp stamps[WATCHED];
    look_at_files(&c->settings, stamps);
    bool is_quiet = memcmp(stamps, c->seen, sizeof(stamps)) == 0;
    memcpy(c->seen, stamps, sizeof(stamps));
    if (is_quiet && memcmp(stamps, c->used, sizeof(stamps)) != 0) {
        struct mu_error err = {0};
        struct material m;
        char pairs[600];
        /* A broken file is not read again until it changes. */
        memcpy(c->used, stamps, sizeof(stamps));
        if (load(&c->settings, &m, &err) < 0) {
            (void)snprintf(pairs, sizeof(pairs), "reason=%s", err.text);
            say(c, MU_ERROR, "the new TLS files cannot be used, keeping the old ones",
                pairs);
        } else {
            material_release(&c->now); /* open connections keep what they need */
            c->now = m;
            c->warned_ms = 0;
            (void)snprintf(pairs, sizeof(pairs), "file=%.300s", c->settings.cert_file);
            say(c, MU_INFO, "the new TLS files are in use", pairs);
        }
    }
    check_end(c, wall_ms);
}

const struct tls_ends *tls_context_ends(const struct tls_context *c)
{
    return &c->now.ends;
}

/* ---- sessions ---- */

struct tls_session *tls_context_accept(const struct tls_context *c)
{
    return tls_session_accept(c->now.server);
}

struct tls_session *
tls_context_connect(const struct tls_context *c, const char *host, struct mu_buf *wire)
{
    return tls_session_connect(c->now.client, host, wire);
}

bool tls_context_allows_plain(const struct tls_context *c)
{
    return c->settings.allow_plain;
}

bool tls_context_verifies_server(const struct tls_context *c)
{
    return c->settings.verify_server;
}

int tls_context_apply(const struct tls_context *c, SSL_CTX *client)
{
    int status = set_rules(&c->settings, client, NULL);
    /* A process that dies sends no close_notify, so do not treat a missing close_notify
     * as a TLS error. HTTP itself shows whether an answer is complete, and libcurl then
     * reports the same error as without TLS. */
    (void)SSL_CTX_set_options(client, SSL_OP_IGNORE_UNEXPECTED_EOF);
    return status < 0 ? status : use_identity_and_trust(&c->now, client, NULL);
}
