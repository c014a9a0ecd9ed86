/* See gate.h.
 *
 * on_check() decides about a request in this order:
 *
 *   1. Does the action need a sign-in? If not, the credentials are ignored, as in Mesos.
 *   2. Are the credentials valid? If not, 401. After too many failed attempts, 429.
 *   3. Does the sender send too many requests? If so, 429.
 *   4. May the principal perform the action on at least one object? If not, 403. The
 *      handler then checks the permission for each object.
 *
 * An authenticator (authenticator.h) answers 2 and 4 for its own tokens.
 * The extension `identities` answers 2 for hosts, which may only act as agents.
 *
 * Two kinds of requests skip these steps: requests of custom executors, and requests that
 * the leading master sends on a channel (see `leader` below). */
#include "access/gate.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <muster/fields.h>
#include <muster/notices.h>
#include <muster/visitors.h>

#include "access/acls.h"
#include "access/rate_limits.h"
#include "access/throttle.h"
#include "access/token.h"
#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/vec.h"
#include "credentials/credentials.h"
#include "credentials/digest.h"
#include "http/http_share.h"
#include "interfaces/identities.h"

/* This goes before the `sub` of a JSON web token that looks like a principal of another
 * source. The rules of --acls apply to the name without it. */
#define OF_JWT "jwt:"

/* So many passwords from one address can wait for the authenticator. */
#define FORMS_PER_ADDRESS 4

/* No endpoint has a longer path. */
#define ENDPOINT_MAX 256

/* The principal of all requests that the leading master sends on a channel, which is a
 * connection that this agent has opened to the master. The master has already checked the
 * user's permissions. No user has this name, because it contains a colon. */
static const char leader[] = "leader:channel";

/* A sign-in through another protocol than HTTP. It outlives the credentials. */
struct pass {
    char *principal;
    uint64_t ticket;
};

struct access_gate {
    struct access_gate_config cfg;
    /* The lists of cfg.users, and their other secrets. Each may be NULL. */
    const struct credentials *lists[4];
    /* The ticket of the request that is being checked. A ticket is a number that stands
     * for the password or the key with which the sender has signed in. 0: none. */
    uint64_t ticket;
    uint64_t token_ticket;
    MU_VEC(struct pass) passes;
    const struct acls *old_acls; /* only during access_gate_change() */
    mu_cb changed_cb;
    void *changed_arg;
    const void *executor_key; /* NULL: executors cannot sign in here */
    size_t executor_key_len;
    struct throttle *throttle;
    const struct mu_authenticator_calls *people; /* see people_of() */
    void *people_instance;
    struct plug_identities hosts; /* see hosts_of() */
    MU_VEC(struct form *) forms;
    struct mu_buf principal; /* of the request that is being checked */
    char text[320];
    char challenge[160];
    char retry_after[24];
    /* The current answer refuses a request that exceeds its rate limit. */
    bool refuses_rate;
    /* The current answer refuses a sender that has signed in as `principal`. */
    bool refuses_principal;
};

/* One attempt to sign in, as the throttle (throttle.h) counts it. */
struct attempt {
    char address[SENDER_ADDRESS_MAX];
    const char *name; /* as claimed */
    struct digest digest;
    uint64_t now_ms;
};

/* A name and a password of the web page, which the authenticator checks. */
struct form {
    struct access_gate *g;
    struct attempt attempt;
    mu_session_cb cb;
    void *arg;
};

static bool begins(const char *text, const char *prefix)
{
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_of_people(const char *principal)
{
    return begins(principal, MU_PRINCIPAL_USER) || begins(principal, MU_PRINCIPAL_TOKEN);
}

static const char *name_in_rules(const char *principal)
{
    if (plug_is_host(principal)) {
        return PLUG_SHARED_NAME;
    }
    return begins(principal, OF_JWT) ? principal + strlen(OF_JWT) : principal;
}

bool access_gate_is_closed(const struct access_gate *g)
{
    const bool *must = g->cfg.must_sign_in;
    return must[ACCESS_READ] && must[ACCESS_CHANGE] && must[ACCESS_MEMBERS] &&
           g->cfg.users[0] != NULL;
}

/* Return the authenticator, or NULL. The gate is older than the plugins. */
static const struct mu_authenticator_calls *people_of(struct access_gate *g)
{
    const struct mu_host *h = g->cfg.host;
    if (g->people == NULL && access_gate_is_closed(g) && h->find_interface != NULL) {
        g->people = h->find_interface(h, MU_AUTHENTICATOR_INTERFACE, &g->people_instance);
    }
    return g->people;
}

static const struct plug_identity_calls *hosts_of(struct access_gate *g)
{
    if (g->hosts.calls == NULL) {
        g->hosts = plug_identities_find(g->cfg.host);
    }
    return g->hosts.calls;
}

/* Return why a host's credential, or the shared one, is not valid any more, or NULL. */
static const char *revocation_of(struct access_gate *g, const char *principal)
{
    return hosts_of(g) != NULL ? g->hosts.calls->revocation(g->hosts.instance, principal)
                               : NULL;
}

static uint64_t ticket_of(const struct digest *d)
{
    uint64_t ticket;
    memcpy(&ticket, d->bytes, sizeof(ticket));
    return ticket | 1;
}

static uint64_t ticket_in(const struct credentials *list, const char *name)
{
    struct digest key;
    return list != NULL && credentials_session_key(list, name, &key) != NULL
               ? ticket_of(&key)
               : 0;
}

static void configure(struct access_gate *g, const struct access_gate_config *cfg)
{
    struct digest key;
    g->cfg = *cfg;
    for (size_t i = 0; i < MU_COUNT_OF(cfg->users); i++) {
        g->lists[2 * i] = cfg->users[i];
        g->lists[2 * i + 1] = credentials_others(cfg->users[i]);
    }
    if (cfg->token_key != NULL) {
        digest_of(cfg->token_key, cfg->token_key_len, &key);
        g->token_ticket = ticket_of(&key);
    }
}

struct access_gate *access_gate_create(const struct access_gate_config *cfg)
{
    struct access_gate *g = MU_NEW(struct access_gate);
    configure(g, cfg);
    g->throttle = throttle_create(cfg->host->random(cfg->host));
    mu_buf_init(&g->principal, TOKEN_TEXT_MAX);
    if (cfg->rates != NULL) {
        /* Create the counter now, so that the metrics list it before any refusal. */
        cfg->host->counter_add(cfg->host, "http/refused/rate", 0);
    }
    return g;
}

void access_gate_destroy(struct access_gate *g)
{
    if (g != NULL) {
        for (size_t i = 0; i < g->passes.count; i++) {
            free(g->passes.v[i].principal);
        }
        MU_VEC_RELEASE(&g->passes);
        MU_VEC_RELEASE(&g->forms);
        throttle_destroy(g->throttle);
        mu_buf_release(&g->principal);
        free(g);
    }
}

static int64_t now_seconds(const struct access_gate *g)
{
    return g->cfg.host->wall_ms(g->cfg.host) / 1000;
}

/* ---- who is it? ---- */

static const char *
check_password(struct access_gate *g, const char *name, const char *password)
{
    const char *found = NULL;
    for (size_t i = 0; i < MU_COUNT_OF(g->lists); i++) {
        const char *one =
            g->lists[i] != NULL ? credentials_check(g->lists[i], name, password) : NULL;
        found = one != NULL ? one : found;
        g->ticket = one != NULL ? ticket_in(g->lists[i], name) : g->ticket;
    }
    return found;
}

/* Returns whether the token is valid. *out_is_forged is true if its signature is wrong,
 * and false if the token is only outside its period of validity. */
static bool
check_bearer(struct access_gate *g, const struct token *t, bool *out_is_forged)
{
    g->ticket = g->token_ticket;
    *out_is_forged = true;
    return g->cfg.token_key != NULL &&
           token_check(t, g->cfg.token_key, g->cfg.token_key_len, now_seconds(g),
                       out_is_forged, NULL) == 0;
}

static bool
check_session(struct access_gate *g, const struct token *t, bool *out_is_forged)
{
    bool is_good = false;
    *out_is_forged = true;
    for (size_t i = 0; i < MU_COUNT_OF(g->lists); i++) {
        struct digest key;
        bool is_forged = true;
        if (g->lists[i] == NULL) {
            continue;
        }
        const char *known =
            credentials_session_key(g->lists[i], t->claims.principal, &key);
        if (token_check(t, key.bytes, DIGEST_SIZE, now_seconds(g), &is_forged, NULL) ==
                0 &&
            known != NULL) {
            is_good = true;
            g->ticket = ticket_of(&key);
        }
        *out_is_forged = *out_is_forged && is_forged;
    }
    return is_good;
}

/* Count a wrong password or a forged token, and log a warning. */
static void count_failure(struct access_gate *g, const struct attempt *a)
{
    const struct mu_host *h = g->cfg.host;
    if (throttle_failed(g->throttle, a->address, a->name, &a->digest, a->now_ms)) {
        /* People give a token as the name by mistake. Log no more than its id. */
        const char *token = strstr(a->name, MU_TOKEN_PREFIX);
        h->log(h, MU_WARN, "sign-in refused", "principal=%.*s from=%s",
               token != NULL && strlen(token) >= 64 ? 11 : 100, a->name, a->address);
    }
}

/* Set the value of the header Retry-After for status 429. Returns the seconds. */
static uint64_t set_retry_after(struct access_gate *g, uint64_t wait_ms)
{
    uint64_t seconds = (wait_ms + 999) / 1000;
    (void)snprintf(g->retry_after, sizeof(g->retry_after), "%" PRIu64, seconds);
    return seconds;
}

/* Returns whether the sender has to wait, and if so writes the error message to
 * g->text. */
static bool is_throttled(struct access_gate *g, const struct attempt *a)
{
    uint64_t wait_ms = throttle_wait_ms(g->throttle, a->address, a->name, a->now_ms);
    if (wait_ms > 0) {
        (void)snprintf(g->text, sizeof(g->text),
                       "too many failed attempts to sign in, try again in %" PRIu64 " s",
                       set_retry_after(g, wait_ms));
    }
    return wait_ms > 0;
}

static void begin_attempt(const struct access_gate *g,
                          const char *peer,
                          const char *name,
                          const char *secret,
                          struct attempt *out)
{
    http_share_address(peer, out->address);
    /* The throttle reserves the empty name for the entry that counts a whole address. */
    out->name = name[0] != '\0' ? name : "-";
    out->now_ms = g->cfg.host->now_ms(g->cfg.host);
    digest_of(secret, strlen(secret), &out->digest);
}

/* Returns 0 and fills g->principal, or returns the HTTP status. */
static int check_token(struct access_gate *g, const char *peer, const struct sender *s)
{
    struct token t;
    struct mu_error err;
    const char *text = mu_buf_str(&s->text);
    if (token_read(text, &t, &err) < 0) {
        (void)snprintf(g->text, sizeof(g->text), "%s", err.text);
        return 401;
    }
    struct attempt a;
    const char *name = t.claims.principal != NULL ? t.claims.principal : "";
    bool is_forged = false;
    int status = 401;
    begin_attempt(g, peer, name, text, &a);
    if (is_throttled(g, &a)) {
        status = 429;
    } else if (name[0] == '\0') {
        (void)snprintf(g->text, sizeof(g->text),
                       "the token has no principal (claim 'sub')");
    } else if (s->form == SENDER_TOKEN ? check_bearer(g, &t, &is_forged)
                                       : check_session(g, &t, &is_forged)) {
        bool is_taken = is_of_people(name) || plug_is_host(name) ||
                        begins(name, OF_JWT) || begins(name, leader) ||
                        begins(name, MU_FIELD_AUTHOR);
        (void)mu_buf_printf(&g->principal, "%s%s", is_taken ? OF_JWT : "", name);
        status = 0;
    } else {
        (void)snprintf(g->text, sizeof(g->text), "the %s is wrong or has expired",
                       s->form == SENDER_TOKEN ? "token" : "session");
    }
    if (is_forged) {
        count_failure(g, &a);
    }
    token_release(&t);
    return status;
}

static int
sign_in(struct access_gate *g, const char *peer, const char *name, const char *password)
{
    struct attempt a;
    begin_attempt(g, peer, name, password, &a);
    if (is_throttled(g, &a)) {
        return 429;
    }
    const char *principal = check_password(g, name, password);
    if (principal == NULL) {
        count_failure(g, &a);
        (void)snprintf(g->text, sizeof(g->text), "the name or the password is wrong");
        return 401;
    }
    throttle_passed(g->throttle, a.address, a.name);
    (void)mu_buf_puts(&g->principal, principal);
    return 0;
}

struct access_peer access_peer_of(const struct access_gate *g,
                                  const struct mu_http_request *r)
{
    struct access_peer peer;
    (void)snprintf(peer.s, sizeof(peer.s), "%s", r->peer);
    const char *pass = mu_http_header_get(r->headers, r->header_count, MU_VISITOR_HEADER);
    if (pass == NULL) {
        return peer;
    }
    void *instance;
    const struct mu_visitor_calls *calls =
        g->cfg.host->find_interface(g->cfg.host, MU_VISITORS_INTERFACE, &instance);
    const char *ip = mu_http_header_get(r->headers, r->header_count, "X-Forwarded-For");
    if (ip != NULL && calls != NULL && calls->is_pass(instance, pass)) {
        (void)snprintf(peer.s, sizeof(peer.s), "[%.45s]:0", ip);
    }
    char address[SENDER_ADDRESS_MAX];
    http_share_address(peer.s, address);
    (void)snprintf(peer.s, sizeof(peer.s), "visitor@%s:0", address);
    return peer;
}

/* Return the sender's token if it is one for the authenticator, or else NULL. */
static const char *own_token(struct access_gate *g, const struct sender *s)
{
    const char *text = s->form == SENDER_PASSWORD ? s->password : mu_buf_str(&s->text);
    bool is_one = s->form != SENDER_MALFORMED && begins(text, MU_TOKEN_PREFIX) &&
                  strlen(text) >= 64;
    return is_one && people_of(g) != NULL ? text : NULL;
}

/* Nobody can guess so long a secret, so a right one never waits. Wrong ones have counts
 * of their own, and cannot lock out the passwords of their address. */
static int
identify(struct access_gate *g, const struct mu_http_request *r, const struct sender *s)
{
    struct mu_identity who = {0};
    struct mu_error err;
    int rc = g->people->identify(g->people_instance, own_token(g, s), &who, &err);
    g->ticket = who.ticket;
    if (rc < 0) { /* a password of --credentials may look like a token */
        who.principal = s->form == SENDER_PASSWORD
                            ? check_password(g, s->text.data, s->password)
                            : NULL;
    }
    if (who.principal != NULL) {
        (void)mu_buf_puts(&g->principal, who.principal);
        return 0;
    }
    (void)snprintf(g->text, sizeof(g->text), "%s", err.text);
    if (rc == -EAGAIN) {
        return 503;
    }
    struct attempt a;
    begin_attempt(g, access_peer_of(g, r).s, MU_PRINCIPAL_TOKEN, own_token(g, s), &a);
    size_t len = strnlen(a.address, sizeof(a.address) - sizeof("/token"));
    memcpy(a.address + len, "/token", sizeof("/token"));
    if (is_throttled(g, &a)) {
        /* Keep the reason. The page shows its form only after a 401. */
        (void)snprintf(g->text, sizeof(g->text), "%s", err.text);
        return s->form == SENDER_SESSION ? 401 : 429;
    }
    count_failure(g, &a);
    return 401;
}

/* Returns whether the sender has a host's secret, and fills g->principal. As with tokens,
 * a right one never waits. */
static bool is_from_host(struct access_gate *g, const struct sender *s)
{
    if (s->form != SENDER_PASSWORD || strcmp(s->text.data, PLUG_SHARED_NAME) != 0 ||
        hosts_of(g) == NULL) {
        return false;
    }
    const char *principal = g->hosts.calls->identify(g->hosts.instance, s->password);
    return principal != NULL && mu_buf_puts(&g->principal, principal) == 0;
}

/* Returns 0 or the HTTP status. */
static int check_revocation(struct access_gate *g, const struct mu_http_request *r)
{
    const char *why = revocation_of(g, mu_buf_str(&g->principal));
    /* link/link_guard.c refuses there, and lets a removed agent learn that it is gone. */
    if (why == NULL || strcmp(r->path, "/api/v1/agent-link") == 0) {
        return 0;
    }
    (void)snprintf(g->text, sizeof(g->text), "%s", why);
    return 401;
}

static void sender_release(struct sender *s)
{
    if (s->text.data != NULL) {
        explicit_bzero(s->text.data, s->text.len);
    }
    mu_buf_release(&s->text);
}

/* Returns 0, the HTTP status, or -EAGAIN if it has kept `holdable`. */
static int authenticate(struct access_gate *g,
                        const struct mu_http_request *r,
                        struct mu_http_exchange *holdable)
{
    __attribute__((cleanup(sender_release))) struct sender s;
    int status = 401;
    sender_read(r, &s);
    if (is_from_host(g, &s)) {
        return check_revocation(g, r);
    }
    if (own_token(g, &s) != NULL && strcmp(r->listener, "agent") != 0) {
        status = identify(g, r, &s);
        if (status != 503 || holdable == NULL) {
            return status;
        }
        g->people->learn(g->people_instance, own_token(g, &s), http_exchange_check_again,
                         holdable);
        return -EAGAIN;
    }
    switch (s.form) {
    case SENDER_NONE:
        (void)snprintf(g->text, sizeof(g->text), "please sign in");
        break;
    case SENDER_MALFORMED:
        (void)snprintf(g->text, sizeof(g->text),
                       "the Authorization header must use the scheme Basic or Bearer");
        break;
    case SENDER_PASSWORD:
        status = sign_in(g, access_peer_of(g, r).s, mu_buf_str(&s.text), s.password);
        break;
    case SENDER_TOKEN:
    case SENDER_SESSION:
        status = check_token(g, access_peer_of(g, r).s, &s);
        break;
    }
    return status != 0 ? status : check_revocation(g, r);
}

/* ---- the answers ---- */

/* Returns whether a script of a web page has sent the request. Scripts mark their
 * requests with X-Requested-With. They cannot add headers to the handshake of a
 * WebSocket, so every such handshake is treated as a script's request. */
static bool is_from_script(const struct mu_http_request *r)
{
    const char *mark =
        mu_http_header_get(r->headers, r->header_count, "X-Requested-With");
    return (mark != NULL && strcmp(mark, "XMLHttpRequest") == 0) ||
           mu_http_header_get(r->headers, r->header_count, "Sec-WebSocket-Key") != NULL;
}

/* Return the value of WWW-Authenticate, or NULL to send none. The realms have the names
 * that Mesos and Marathon give them. */
static const char *make_challenge(struct access_gate *g, const struct http_visit *v)
{
    const struct mu_http_request *r = v->request;
    enum access_realm kind = permissions_realm(v->action);
    char realm[100];
    /* Send no challenge to a script, because a challenge makes the browser open a
     * password dialog. The web page has its own sign-in form. */
    if (is_from_script(r)) {
        return NULL;
    }
    if (strcmp(r->listener, "master") != 0 && strcmp(r->listener, "agent") != 0) {
        (void)snprintf(realm, sizeof(realm), "%s", g->cfg.marathon_realm);
    } else {
        (void)snprintf(realm, sizeof(realm), "mesos-%s-%s", r->listener,
                       kind == ACCESS_READ         ? "readonly"
                       : kind == ACCESS_FRAMEWORKS ? "scheduler"
                                                   : "readwrite");
    }
    (void)snprintf(g->challenge, sizeof(g->challenge), "Basic realm=\"%s\"", realm);
    return g->challenge;
}

/* Return the path of an endpoint as the rules of `get_endpoints` name it. The server also
 * accepts a path with percent escapes, a slash at the end, or the prefix "/master" or
 * "/slave(1)", so remove these differences. */
static const char *endpoint_of(const char *path, char text[ENDPOINT_MAX])
{
    static const char *const processes[] = {"/master", "/slave(1)"};
    if (mu_http_decode(path, strlen(path), false, text, ENDPOINT_MAX) < 0) {
        return path; /* no endpoint has such a path */
    }
    size_t len = strlen(text);
    if (len > 1 && text[len - 1] == '/') {
        text[len - 1] = '\0';
    }
    for (size_t i = 0; i < MU_COUNT_OF(processes); i++) {
        size_t n = strlen(processes[i]);
        if (strncmp(text, processes[i], n) == 0 && text[n] == '/') {
            return text + n;
        }
    }
    return text;
}

static bool is_allowed(struct access_gate *g, const struct http_visit *v, const char *who)
{
    char endpoint[ENDPOINT_MAX];
    const struct permissions *p = &g->cfg.permissions;
    if (is_of_people(who)) {
        bool is_path = v->action == MU_ACTION_GET_ENDPOINTS;
        const char *path = is_path ? endpoint_of(v->request->path, endpoint) : NULL;
        if (g->people->may(g->people_instance, who, v->action, path, !is_path)) {
            return true;
        }
        (void)snprintf(g->text, sizeof(g->text),
                       "you may not do this: the role of %.100s does not allow it. See "
                       "'muster whoami'",
                       who);
        return false;
    }
    if (plug_is_host(who) && v->action != MU_ACTION_REGISTER_AGENTS) {
        (void)snprintf(
            g->text, sizeof(g->text),
            "you may not do this: the credential of a host is only for its agent");
        return false;
    }
    who = name_in_rules(who);
    /* The master itself checks the rules for the roles of a framework, and answers as
     * Mesos does. If a framework need not sign in, the master takes the principal from
     * the framework's call. */
    if (permissions_realm(v->action) == ACCESS_FRAMEWORKS) {
        return true;
    }
    /* For `get_endpoints`, the object is the path of the request. So the gate checks the
     * object here, and the handlers need not check it. */
    bool may =
        v->action == MU_ACTION_GET_ENDPOINTS
            ? permissions_may(p, who, v->action, endpoint_of(v->request->path, endpoint))
            : permissions_may_some(p, who, v->action);
    if (!may) {
        (void)snprintf(g->text, sizeof(g->text),
                       "you may not do this: --acls does not allow '%s' to %.100s",
                       permissions_key(v->action),
                       who != NULL ? who : "people who have not signed in");
    }
    return may;
}

/* Returns whether the sender sends too many requests. who may be NULL. */
static bool
is_over_rate(struct access_gate *g, const struct http_visit *v, const char *who)
{
    const struct mu_host *h = g->cfg.host;
    const char *member = g->cfg.permissions.member;
    enum access_realm realm = permissions_realm(v->action);
    /* Health checks, agents and masters are exempt. They must never be refused because
     * users have sent too many requests. */
    if (g->cfg.rates == NULL || realm == ACCESS_OPEN || realm == ACCESS_MEMBERS ||
        (who != NULL && member != NULL && strcmp(who, member) == 0)) {
        return false;
    }
    struct rate_answer rate = rate_limits_take(g->cfg.rates, who, h->now_ms(h));
    if (rate.wait_ms == 0) {
        return false;
    }
    (void)snprintf(
        g->text, sizeof(g->text),
        "too many requests: --rate_limits allows %.100s %g per second, try again in "
        "%" PRIu64 " s",
        rate.is_shared ? "all people without a limit of their own" : who, rate.qps,
        set_retry_after(g, rate.wait_ms));
    if (rate.is_news) {
        h->log(h, MU_WARN, "too many requests: some are refused because of --rate_limits",
               "principal=%.100s from=%s qps=%g", who != NULL ? who : "-",
               v->request->peer, rate.qps);
    }
    h->counter_add(h, "http/refused/rate", 1);
    g->refuses_rate = true;
    return true;
}

/* Returns whether a custom executor has sent the request, and fills g->principal. */
static bool is_executor(struct access_gate *g, const struct http_visit *v)
{
    struct sender s;
    struct token t;
    bool is_forged, is_good = false;
    if (g->executor_key == NULL || v->action != MU_ACTION_OPERATE ||
        strcmp(v->request->listener, "agent") != 0) {
        return false;
    }
    sender_read(v->request, &s);
    if (s.form == SENDER_TOKEN && token_read(mu_buf_str(&s.text), &t, NULL) == 0) {
        is_good = t.claims.container_id != NULL &&
                  token_check(&t, g->executor_key, g->executor_key_len, now_seconds(g),
                              &is_forged, NULL) == 0;
        if (is_good) {
            (void)mu_buf_printf(&g->principal, MU_PRINCIPAL_EXECUTOR "%s",
                                t.claims.container_id);
        }
        token_release(&t);
    }
    mu_buf_release(&s.text);
    return is_good;
}

static bool on_check(void *arg,
                     const struct http_visit *v,
                     const char **out_principal,
                     struct http_refusal *out_refusal)
{
    struct access_gate *g = arg;
    const char *who = NULL;
    g->ticket = 0;
    if (v->is_adopted) {
        *out_principal = leader;
        return true;
    }
    mu_buf_clear(&g->principal);
    if (is_executor(g, v)) {
        *out_principal = mu_buf_str(&g->principal);
        return true;
    }
    if (v->acts_for != NULL && v->acts_for[0] != '\0') {
        (void)mu_buf_puts(&g->principal, v->acts_for);
        who = mu_buf_str(&g->principal);
    } else if (g->cfg.must_sign_in[permissions_realm(v->action)]) {
        int status = authenticate(g, v->request, v->holdable);
        if (status != 0) {
            *out_refusal = (struct http_refusal){
                .status = status > 0 ? status : 0,
                .text = g->text,
                .challenge = status == 401 ? make_challenge(g, v) : NULL,
                .retry_after = status == 429 ? g->retry_after : NULL};
            return false;
        }
        who = mu_buf_str(&g->principal);
    }
    if (v->acts_for == NULL && is_over_rate(g, v, name_in_rules(who))) {
        *out_refusal = (struct http_refusal){
            .status = 429, .text = g->text, .retry_after = g->retry_after};
        return false;
    }
    if (!is_allowed(g, v, who)) {
        g->refuses_principal = who != NULL;
        *out_refusal = (struct http_refusal){.status = 403, .text = g->text};
        return false;
    }
    *out_principal = who;
    return true;
}

void access_tell_change(void *host, const struct http_visit *v, int status)
{
    /* Most calls of the operator API only read, so that API tells its changes itself. */
    if (status < 300 && permissions_realm(v->action) == ACCESS_CHANGE &&
        v->action != MU_ACTION_OPERATE) {
        const struct mu_notice n = {sizeof(n), "change", "", .request = v->request};
        mu_notice_tell(host, &n);
    }
}

/* Write the audit line. Agents and frameworks call their master all the time, so their
 * requests are logged only if they were refused. */
static void on_answered(void *arg, const struct http_visit *v, int status)
{
    struct access_gate *g = arg;
    const struct mu_host *h = g->cfg.host;
    const struct mu_http_request *r = v->request;
    enum access_realm realm = permissions_realm(v->action);
    /* Do not log a request that the rate limit refused, because one client could fill the
     * log with such lines. g->refuses_rate always refers to this request, because the
     * server answers a refused request before it checks the next request. */
    if (g->refuses_rate) {
        g->refuses_rate = false;
        return;
    }
    /* r->principal is set only for requests that reach a handler. For a refused request,
     * the name is in g->principal. */
    const char *who = g->refuses_principal   ? mu_buf_str(&g->principal)
                      : r->principal != NULL ? r->principal
                                             : "-";
    g->refuses_principal = false;
    bool is_refusal = status == 401 || status == 403 || status == 429;
    if (realm == ACCESS_CHANGE ||
        (realm != ACCESS_READ && realm != ACCESS_OPEN && is_refusal)) {
        h->log(h, is_refusal ? MU_WARN : MU_INFO, "audit",
               "principal=%s method=%s path=%.500s from=%s status=%d", who, r->method,
               r->path, r->peer, status);
    }
    access_tell_change((void *)(uintptr_t)h, v, status);
}

/* ---- new credentials and rules ---- */

static uint64_t on_ticket(void *arg)
{
    return ((const struct access_gate *)arg)->ticket;
}

static bool is_valid(const struct access_gate *g, const char *name, uint64_t ticket)
{
    bool is_found = ticket == 0 || ticket == g->token_ticket;
    for (size_t i = 0; i < MU_COUNT_OF(g->lists) && !is_found; i++) {
        is_found = ticket_in(g->lists[i], name) == ticket;
    }
    return is_found;
}

static bool has_password(void *arg, const char *name)
{
    const struct access_gate *g = arg;
    return ticket_in(g->cfg.users[0], name) != 0 || ticket_in(g->cfg.users[1], name) != 0;
}

static bool must_end(void *arg, const struct http_admission *a)
{
    const struct access_gate *g = arg;
    enum access_realm realm = permissions_realm(a->action);
    const char *who = a->principal;
    /* The files say nothing about these principals. */
    if (realm == ACCESS_OPEN || is_of_people(who) || begins(who, leader) ||
        begins(who, MU_PRINCIPAL_EXECUTOR)) {
        return false;
    }
    who = name_in_rules(who);
    bool is_revoked = who != NULL && !is_valid(g, who, a->ticket);
    if (realm == ACCESS_MEMBERS) {
        /* An agent or master signs in again with each message of its link. So its link
         * lasts only if it has the new password, and then nothing is interrupted. */
        is_revoked = is_revoked && !has_password(arg, who);
    }
    /* A stream has asked for the rights only at its start. But the master asks at each
     * call of an agent or framework, and a framework may lose its tasks with its link. */
    bool has_new_rights = (realm == ACCESS_READ || realm == ACCESS_CHANGE) &&
                          g->old_acls != g->cfg.permissions.acls &&
                          acls_differ_for(g->old_acls, g->cfg.permissions.acls, who);
    if (is_revoked || has_new_rights) {
        g->cfg.host->log(
            g->cfg.host, MU_INFO,
            is_revoked ? "connection ended, because its password is not valid any more"
                       : "connection ended, because the rights of its user have changed",
            "principal=%.100s", who != NULL ? who : "-");
    }
    return is_revoked || has_new_rights;
}

void access_gate_change(struct access_gate *g,
                        const struct access_gate_config *cfg,
                        struct http_server *http)
{
    MU_PRE((g->cfg.permissions.acls == NULL) == (cfg->permissions.acls == NULL));
    g->old_acls = g->cfg.permissions.acls;
    configure(g, cfg);
    http_server_end_admitted(http, must_end, g);
    g->old_acls = NULL;
    if (g->changed_cb != NULL) {
        g->changed_cb(g->changed_arg);
    }
}

static bool has_lost_token(void *arg, const struct http_admission *a)
{
    struct access_gate *g = arg;
    return is_of_people(a->principal)
               ? !g->people->is_valid(g->people_instance, a->ticket)
               : revocation_of(g, a->principal) != NULL;
}

static void recheck(void *arg)
{
    http_server_end_admitted(((struct access_gate *)arg)->cfg.http, has_lost_token, arg);
}

const struct mu_gate_calls access_gate_calls = {sizeof(access_gate_calls), recheck,
                                                has_password};

void access_gate_watch(struct access_gate *g, mu_cb cb, void *arg)
{
    if (g != NULL) {
        g->changed_cb = cb;
        g->changed_arg = arg;
    }
}

/* Return a copy of the name that lives as long as the gate. There is one copy for each
 * password of the name, so the address of the copy stands for the password. */
static const char *make_pass(struct access_gate *g, const char *name)
{
    for (size_t i = 0; i < g->passes.count; i++) {
        const struct pass *p = &g->passes.v[i];
        if (p->ticket == g->ticket && strcmp(p->principal, name) == 0) {
            return p->principal;
        }
    }
    MU_VEC_PUSH(&g->passes, ((struct pass){mu_xstrdup(name), g->ticket}));
    return g->passes.v[g->passes.count - 1].principal;
}

bool access_gate_is_revoked(const struct access_gate *g, const char *principal)
{
    for (size_t i = 0; principal != NULL && i < g->passes.count; i++) {
        if (g->passes.v[i].principal == principal) {
            return !is_valid(g, principal, g->passes.v[i].ticket);
        }
    }
    return false;
}

void access_gate_accept_executors(struct access_gate *g, const void *key, size_t key_len)
{
    g->executor_key = key;
    g->executor_key_len = key_len;
}

struct http_gate access_gate_functions(struct access_gate *g)
{
    return (struct http_gate){
        .check = on_check, .answered = on_answered, .ticket = on_ticket, .arg = g};
}

const struct acls *access_gate_acls(const struct access_gate *g)
{
    return g != NULL ? g->cfg.permissions.acls : NULL;
}

bool access_gate_may(void *arg,
                     const char *principal,
                     enum mu_action action,
                     const char *object)
{
    struct access_gate *g = arg;
    if (plug_is_host(principal) && action != MU_ACTION_REGISTER_AGENTS) {
        return false;
    }
    if (is_of_people(principal)) {
        return people_of(g) != NULL &&
               g->people->may(g->people_instance, principal, action, object, false);
    }
    /* Compare the text, because the caller may pass a copy of `leader`. */
    return (principal != NULL && strcmp(principal, leader) == 0) ||
           action == MU_ACTION_REACH_HOSTS || action == MU_ACTION_VIEW_VARIABLES ||
           permissions_may(&g->cfg.permissions, name_in_rules(principal), action, object);
}

/* ---- for the web page and other protocols ---- */

static void on_form_checked(void *arg, int status, const char *text)
{
    mu_auto_free struct form *f = arg;
    struct access_gate *g = f->g;
    size_t at = 0;
    while (g->forms.v[at] != f) {
        at++;
    }
    MU_VEC_REMOVE_SWAP(&g->forms, at);
    if (status == 0) {
        throttle_passed(g->throttle, f->attempt.address, f->attempt.name);
    } else {
        /* Every failure counts, because it tells that the files lack this password. A
         * repetition counts too, because it costs a slow hash. */
        uint64_t other = g->cfg.host->random(g->cfg.host);
        memcpy(f->attempt.digest.bytes, &other, sizeof(other));
        f->attempt.now_ms = g->cfg.host->now_ms(g->cfg.host);
        count_failure(g, &f->attempt);
    }
    f->cb(f->arg, status, text[0] == '\0' ? "the name or the password is wrong" : text);
}

void access_gate_sign_out(struct access_gate *g,
                          const struct mu_http_request *r,
                          mu_session_cb cb,
                          void *arg)
{
    __attribute__((cleanup(sender_release))) struct sender s;
    sender_read(r, &s);
    if (own_token(g, &s) != NULL) {
        g->people->sign_out(g->people_instance, own_token(g, &s), cb, arg);
    } else {
        cb(arg, 0, "");
    }
}

void access_gate_sign_in(struct access_gate *g,
                         const char *peer,
                         const char *name,
                         const char *password,
                         mu_session_cb cb,
                         void *arg)
{
    struct form f = {.g = g, .cb = cb, .arg = arg};
    size_t waiting = 0;
    begin_attempt(g, peer, name, password, &f.attempt);
    for (size_t i = 0; i < g->forms.count; i++) {
        waiting += strcmp(g->forms.v[i]->attempt.address, f.attempt.address) == 0;
    }
    if (waiting >= FORMS_PER_ADDRESS) {
        cb(arg, MU_E_LIMIT, "too many attempts to sign in at once, try again");
        return;
    }
    /* All wrong passwords take this way, so the time does not tell who has an account. */
    if (people_of(g) != NULL && !is_throttled(g, &f.attempt) &&
        check_password(g, name, password) == NULL) {
        struct form *kept = mu_xmemdup(&f, sizeof(f));
        MU_VEC_PUSH(&g->forms, kept);
        g->people->sign_in(g->people_instance, name, password, on_form_checked, kept);
        return;
    }
    mu_buf_clear(&g->principal);
    int status = sign_in(g, peer, name, password);
    if (status != 0) {
        cb(arg, status == 429 ? MU_E_LIMIT : MU_E_INVALID, g->text);
        return;
    }
    struct digest key;
    const char *known = NULL;
    for (size_t i = 0; i < MU_COUNT_OF(g->lists) && known == NULL; i++) {
        if (g->lists[i] != NULL &&
            credentials_check(g->lists[i], name, password) != NULL) {
            known = credentials_session_key(g->lists[i], name, &key);
        }
    }
    MU_ASSERT(known != NULL); /* sign_in() has found it */
    int64_t now = now_seconds(g);
    const struct token_claims claims = {.principal = g->principal.data,
                                        .issued_at = now,
                                        .expires_at = now + MU_SESSION_SECONDS};
    MU_AUTO_BUF(session, TOKEN_TEXT_MAX);
    token_append(&session, &claims, key.bytes, DIGEST_SIZE);
    cb(arg, 0, mu_buf_str(&session));
}

bool access_gate_must_sign_in(const struct access_gate *g, enum access_realm realm)
{
    return g != NULL && g->cfg.must_sign_in[realm];
}

bool access_gate_has_passwords(const struct access_gate *g)
{
    return g != NULL && (g->cfg.users[0] != NULL || g->cfg.users[1] != NULL);
}

int access_gate_check_answer(struct access_gate *g,
                             const char *peer,
                             const char *challenge,
                             const char *answer,
                             const char **out_principal,
                             struct mu_error *err)
{
    /* RFC 2195, section 2: the proof follows the last blank. */
    const char *blank = strrchr(answer, ' ');
    const char *proof = blank != NULL ? blank + 1 : "";
    mu_auto_free char *name =
        mu_xstrndup(answer, blank != NULL ? (size_t)(blank - answer) : 0);
    struct attempt a;
    /* The same wrong proof counts as a new guess if the challenge differs. */
    begin_attempt(g, peer, name, challenge, &a);
    if (is_throttled(g, &a)) {
        return mu_fail(err, MU_E_LIMIT, "%s", g->text);
    }
    const char *found = NULL;
    for (size_t i = 0; i < MU_COUNT_OF(g->lists); i++) {
        const char *one = g->lists[i] != NULL ? credentials_check_proof(g->lists[i], name,
                                                                        challenge, proof)
                                              : NULL;
        found = one != NULL ? one : found;
        g->ticket = one != NULL ? ticket_in(g->lists[i], name) : g->ticket;
    }
    if (found == NULL) {
        count_failure(g, &a);
        return mu_fail(err, MU_E_INVALID, "the name or the password is wrong");
    }
    throttle_passed(g->throttle, a.address, a.name);
    *out_principal = make_pass(g, found);
    return 0;
}

uint64_t
access_gate_take_rate(struct access_gate *g, const char *principal, const char *peer)
{
    const struct mu_host *h = g->cfg.host;
    if (g->cfg.rates == NULL) {
        return 0;
    }
    struct rate_answer rate = rate_limits_take(g->cfg.rates, principal, h->now_ms(h));
    if (rate.wait_ms > 0 && rate.is_news) {
        h->log(h, MU_WARN, "too many requests: some are delayed because of --rate_limits",
               "principal=%.100s from=%s qps=%g", principal != NULL ? principal : "-",
               peer, rate.qps);
    }
    return rate.wait_ms;
}

const char *access_gate_sender(struct access_gate *g,
                               const struct mu_http_request *request)
{
    mu_buf_clear(&g->principal);
    return authenticate(g, request, NULL) == 0 ? mu_buf_str(&g->principal) : NULL;
}

void access_authorization_append(struct mu_buf *out,
                                 const char *principal,
                                 const char *secret)
{
    MU_AUTO_BUF(pair, 64 * 1024);
    (void)mu_buf_printf(&pair, "%s:%s", principal, secret);
    (void)mu_buf_puts(out, "Basic ");
    base64_append(out, pair.data, pair.len, BASE64_PADDED);
    explicit_bzero(pair.data, pair.len);
}

/* ---- the sender of a request ---- */

/* Return the text after "SCHEME ", or NULL if the header has another scheme. */
static const char *after_scheme(const char *header, const char *scheme)
{
    size_t len = strlen(scheme);
    if (strncasecmp(header, scheme, len) != 0 || header[len] != ' ') {
        return NULL;
    }
    return header + len + strspn(header + len, " ");
}

static void read_password(const char *encoded, struct sender *out)
{
    out->form = SENDER_MALFORMED;
    /* A NUL byte would hide the rest of the text from the comparison. */
    if (base64_decode(encoded, strlen(encoded), BASE64_PADDED, &out->text) < 0 ||
        strlen(mu_buf_str(&out->text)) != out->text.len) {
        return;
    }
    char *colon = strchr(mu_buf_str(&out->text), ':');
    if (colon != NULL) {
        *colon = '\0';
        out->password = colon + 1;
        out->form = SENDER_PASSWORD;
    }
}

/* Find the session in "a=1; muster_session=TOKEN; b=2". */
static void read_cookie(const char *cookies, struct sender *out)
{
    static const char name[] = MU_SESSION_COOKIE "=";
    while (cookies != NULL && *cookies != '\0') {
        cookies += strspn(cookies, "; ");
        size_t len = strcspn(cookies, ";");
        if (strncmp(cookies, name, sizeof(name) - 1) == 0) {
            (void)mu_buf_append(&out->text, cookies + sizeof(name) - 1,
                                len - (sizeof(name) - 1));
            out->form = SENDER_SESSION;
            return;
        }
        cookies += len;
    }
}

void sender_read(const struct mu_http_request *request, struct sender *out)
{
    const char *header =
        mu_http_header_get(request->headers, request->header_count, "Authorization");
    *out = (struct sender){.form = SENDER_NONE};
    mu_buf_init(&out->text, TOKEN_TEXT_MAX);
    if (header == NULL) {
        read_cookie(mu_http_header_get(request->headers, request->header_count, "Cookie"),
                    out);
        return;
    }
    const char *basic = after_scheme(header, "Basic");
    const char *bearer = after_scheme(header, "Bearer");
    if (basic != NULL) {
        read_password(basic, out);
    } else if (bearer != NULL) {
        out->form =
            mu_buf_puts(&out->text, bearer) == 0 ? SENDER_TOKEN : SENDER_MALFORMED;
    } else {
        out->form = SENDER_MALFORMED;
    }
}
