/* The gate of the HTTP server: finds out who sent a request, and refuses it if the sender
 * has not signed in or lacks the permission.
 *
 * People and programs sign in with HTTP basic authentication, with a bearer token, or
 * with the session cookie of the web page. Guesses of passwords are slowed down. Each
 * request for a change is logged, even if the gate refuses it. Loop thread only. */
#ifndef MU_ACCESS_GATE_H
#define MU_ACCESS_GATE_H

#include <muster/authenticator.h>
#include <muster/buf.h>
#include <muster/host.h>
#include <muster/http.h>

#include "access/permissions.h"
#include "http/http_gate.h"

struct credentials;
struct access_gate;
struct rate_limits;

struct access_gate_config {
    const struct mu_host *host; /* the clocks, the log and random numbers */
    /* The credentials that can sign in. users[1] may be NULL. Both lists are NULL if
     * senders can sign in only with tokens. */
    const struct credentials *users[2];
    const char *token_key; /* for bearer tokens; NULL: none */
    size_t token_key_len;
    struct permissions permissions;
    bool must_sign_in[ACCESS_REALM_COUNT];
    const char *marathon_realm; /* --http_realm */
    struct rate_limits *rates;  /* --rate_limits; NULL: none */
    struct http_server *http;   /* for access_gate_calls */
};

/* The config is copied, but the data that it points to must stay valid until the gate is
 * destroyed or changed. */
struct access_gate *access_gate_create(const struct access_gate_config *cfg);
void access_gate_destroy(struct access_gate *g); /* NULL is accepted */
/* Use new credentials, keys and rules. The old ones must be valid during the call. The
 * server's open requests and streams end if their password is gone, or if their user has
 * other rights now. */
void access_gate_change(struct access_gate *g,
                        const struct access_gate_config *cfg,
                        struct http_server *http);
/* For http_server_set_gate(). */
struct http_gate access_gate_functions(struct access_gate *g);
/* Tell the history of a change. It is `answered` of a server that checks nothing. */
void access_tell_change(void *host, const struct http_visit *v, int status);
/* Let custom executors call the operator API of this agent with their own tokens, which
 * are signed with this key. An executor may access only its own container. Its principal
 * is MU_PRINCIPAL_EXECUTOR followed by the id of the container. The key must stay valid.
 * If key is NULL, the gate accepts no executor tokens. */
void access_gate_accept_executors(struct access_gate *g, const void *key, size_t key_len);

/* The rules that are in force. NULL: none. g may be NULL. */
const struct acls *access_gate_acls(const struct access_gate *g);
/* Implements may() of struct mu_host. arg is the gate. */
bool access_gate_may(void *arg,
                     const char *principal,
                     enum mu_action action,
                     const char *object);

/* For the web page. cb runs once, perhaps inside the call. `name` must be valid until
 * then. */
void access_gate_sign_in(struct access_gate *g,
                         const char *peer,
                         const char *name,
                         const char *password,
                         mu_session_cb cb,
                         void *arg);
void access_gate_sign_out(struct access_gate *g,
                          const struct mu_http_request *r,
                          mu_session_cb cb,
                          void *arg);

/* Return whether people, agents and masters must all sign in. Only then can roles keep
 * anybody out. */
bool access_gate_is_closed(const struct access_gate *g);
extern const struct mu_gate_calls access_gate_calls; /* its instance is the gate */

/* The next six functions are for protocols that do not sign in with HTTP.
 * access_gate_must_sign_in() and access_gate_has_passwords() accept NULL for g. */
bool access_gate_must_sign_in(const struct access_gate *g, enum access_realm realm);
bool access_gate_has_passwords(const struct access_gate *g);
/* Sign in with CRAM-MD5. answer is the name, a blank, and the proof for this challenge.
 * *out_principal lives as long as the gate. Errors: MU_E_INVALID, MU_E_LIMIT. */
MU_NODISCARD int access_gate_check_answer(struct access_gate *g,
                                          const char *peer,
                                          const char *challenge,
                                          const char *answer,
                                          const char **out_principal,
                                          struct mu_error *err);
/* Return whether the password of a sign-in is gone. principal is the pointer that
 * access_gate_check_answer() has given, or NULL. */
bool access_gate_is_revoked(const struct access_gate *g, const char *principal);
/* Call cb after each access_gate_change(). There is one such callback, and NULL removes
 * it. g may be NULL. */
void access_gate_watch(struct access_gate *g, mu_cb cb, void *arg);
/* Count a request for --rate_limits and return 0, or return how many milliseconds the
 * request has to wait. principal may be NULL. */
uint64_t
access_gate_take_rate(struct access_gate *g, const char *principal, const char *peer);

/* Returns the sender of the request, even if the request needs no sign-in. NULL: the
 * sender is unknown. The name is valid until the next request. */
const char *access_gate_sender(struct access_gate *g,
                               const struct mu_http_request *request);

/* Append the value of the header Authorization for this name and secret. */
void access_authorization_append(struct mu_buf *out,
                                 const char *principal,
                                 const char *secret);

/* ---- the sender of a request ---- */

/* Reads the credentials and the sender's address from a request. It does not check the
 * credentials. Any thread. */

enum sender_form {
    SENDER_NONE,      /* no credentials */
    SENDER_PASSWORD,  /* HTTP basic authentication */
    SENDER_TOKEN,     /* a bearer token */
    SENDER_SESSION,   /* the cookie of the web page */
    SENDER_MALFORMED, /* a header that cannot be read */
};

enum { SENDER_ADDRESS_MAX = 64 };

struct sender {
    enum sender_form form;
    /* The name and the password, with a NUL byte between them, or the token. */
    struct mu_buf text;
    const char *password; /* in text */
};

/* Fill *out. The caller releases out->text. */
void sender_read(const struct mu_http_request *request, struct sender *out);

/* The peer whose failed sign-ins are counted. A gateway's visitors have counts of their
 * own, so they cannot lock out the agent and the master of its host. */
struct access_peer {
    char s[96];
};
struct access_peer access_peer_of(const struct access_gate *g,
                                  const struct mu_http_request *r);

#endif
