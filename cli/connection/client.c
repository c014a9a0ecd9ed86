/* See client.h. */
#include "cli/connection/client.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "cli/connection/addresses.h"
#include "cli/connection/interrupt.h"
#include "cli/connection/profile.h"
#include "cli/connection/proxy.h"
#include "cli/fields.h"
#include "os/beyond_posix.h"
#include "peers/defaults_header.h"
#include "peers/refusal.h"
#include "peers/versions.h"
#include "system/clock.h"
#include "system/curl_library.h"

enum {
    /* A host that is down does not refuse connections: it stays silent. Without this
     * limit, TCP would try for minutes before the client could try the next address. */
    CONNECT_TIMEOUT_MS = 5000,
    /* The same limit in a first round, if there are other addresses to try. */
    SILENCE_MS = 1500,
    /* Longer than the longest wait of a master for its leader or its registry. */
    TIMEOUT_MS = 90000,
    /* How long to wait for a new leader, and how often to ask. */
    READY_MS = 15000,
    READY_PAUSE_MS = 200,
    PEEK_MS = 5000,
    REASON_MAX = 2000,
    REDIRECTS_MAX = 5
};
#define ANSWER_MAX ((size_t)512 * 1024 * 1024)

struct cli_client {
    struct cli_refusal refusal; /* of the answer that is being read */
    long last_status;
    char curl_error[CURL_ERROR_SIZE];
    char *proxy_failure; /* of the last request, or NULL */
    struct cli_addresses addresses;
    size_t current; /* the address that answered last */
    bool is_hasty;  /* SILENCE_MS counts */
    bool has_met_other_name, has_failed_handshake;
    bool has_asked_version, is_leader_older;
    char *version_refusal; /* NULL: the leader's version fits, or is unknown */
    struct cli_interrupt *interrupt;
    CURL *easy;
    char *ca;         /* CA file for the masters; NULL: the system's CAs */
    bool is_ca_alone; /* secrets go to no server of the system's CAs */
    char *session;
    struct curl_slist *headers, *binary_headers;
    long timeout_ms, ready_ms;
    bool is_wait_strict;     /* ready_ms also cuts attempts short */
    uint64_t deadline_ms;    /* of such an attempt; 0: none */
    MU_VEC(char *) warnings; /* of all answers, each once */
    size_t warnings_taken;
};

/* Decide which address gets which secret. Over http, anyone on the path could read it. */
static int
add_secret(struct cli_address *a, const struct cli_profile *p, struct mu_error *err)
{
    bool has_tls = strncmp(a->url, "https://", 8) == 0;
    bool has_password = strcmp(a->url, a->shown) != 0;
    if (p->is_token_given && has_password) {
        return mu_fail(
            err, MU_E_INVALID,
            "the address has a password, and MUSTER_TOKEN is set; give only one");
    }
    if (p->is_token_given && !has_tls && !a->is_loopback) {
        return mu_fail(
            err, MU_E_INVALID,
            "MUSTER_TOKEN is not sent to %s without TLS; write https://HOST:8080",
            a->shown);
    }
    if (!p->is_token_given && (!has_tls || has_password)) {
        return 0;
    }
    /* Two clusters can have one authority, above all a public one. */
    bool is_own = cli_profile_has_address(p, a->shown);
    if (p->token != NULL && (p->is_token_given || is_own)) {
        cli_address_sign_in(a, "token", p->token);
    } else if (p->user != NULL && p->password != NULL &&
               (p->ca != NULL || (is_own && p->cluster != NULL))) {
        cli_address_sign_in(a, p->user, p->password);
    }
    /* A login sends its secrets in bodies. */
    a->is_signed_in = a->is_signed_in || (is_own && p->cluster != NULL);
    return 0;
}

int cli_client_create(const char *urls,
                      const struct cli_profile *profile,
                      struct cli_interrupt *interrupt,
                      struct cli_client **out,
                      struct mu_error *err)
{
    struct cli_client *c = MU_NEW(struct cli_client);
    c->interrupt = interrupt;
    c->timeout_ms = TIMEOUT_MS;
    c->ready_ms = READY_MS;
    int status = cli_addresses_parse(urls, &c->addresses, err);
    for (size_t i = 0; status == 0 && profile != NULL && i < c->addresses.items.count;
         i++) {
        status = add_secret(&c->addresses.items.v[i], profile, err);
    }
    if (status < 0) {
        cli_client_destroy(c);
        return status;
    }
    if (profile != NULL && profile->ca != NULL) {
        c->ca = mu_xstrdup(profile->ca);
        /* MUSTER_TOKEN may be for a console, about which the profile's authority says
         * nothing. */
        c->is_ca_alone = !profile->is_token_given || profile->has_other_ca ||
                         cli_profile_has_address(profile, c->addresses.items.v[0].shown);
    }
    status = curl_library_start(err);
    if (status < 0) {
        cli_client_destroy(c);
        return status;
    }
    c->easy = curl_easy_init();
    MU_ASSERT(c->easy != NULL);
    c->headers = curl_slist_append(NULL, "Content-Type: application/json");
    c->headers = curl_slist_append(c->headers, "Accept: application/json");
    c->headers = curl_slist_append(c->headers, PLUG_DEFAULTS_HEADER ": true");
    /* libcurl would send large bodies only after the answer "100 Continue" (RFC 9110,
     * section 10.1.1), and wait a second for it. */
    c->headers = curl_slist_append(c->headers, "Expect:"); /* saves a second */
    c->binary_headers = curl_slist_append(NULL, "Content-Type: application/octet-stream");
    c->binary_headers = curl_slist_append(c->binary_headers, "Expect:");
    *out = c;
    return 0;
}

void cli_client_destroy(struct cli_client *c)
{
    if (c == NULL) {
        return;
    }
    cli_addresses_release(&c->addresses);
    free(c->proxy_failure);
    free(c->ca);
    free(c->session);
    free(c->version_refusal);
    for (size_t i = 0; i < c->warnings.count; i++) {
        free(c->warnings.v[i]);
    }
    MU_VEC_RELEASE(&c->warnings);
    /* If there is no easy handle, libcurl may never have been loaded, so do not call
     * it. */
    if (c->easy != NULL) {
        curl_slist_free_all(c->headers);
        curl_slist_free_all(c->binary_headers);
        curl_easy_cleanup(c->easy);
    }
    free(c);
}

void cli_client_set_patience(struct cli_client *c, long ms)
{
    c->timeout_ms = ms;
    c->ready_ms = ms;
}

void cli_client_limit_leader_wait(struct cli_client *c, long ms)
{
    c->ready_ms = ms;
    c->is_wait_strict = true;
}

void cli_client_reset_patience(struct cli_client *c)
{
    c->is_wait_strict = false;
    c->timeout_ms = TIMEOUT_MS;
    c->ready_ms = READY_MS;
}

const char *cli_client_shown_url(const struct cli_client *c)
{
    return c->addresses.items.v[c->current].shown;
}

long cli_client_last_status(const struct cli_client *c)
{
    return c->last_status;
}

const char *cli_client_ca(const struct cli_client *c)
{
    return c->ca;
}

const char *cli_client_session(const struct cli_client *c)
{
    return c->session != NULL ? c->session : "";
}

bool cli_client_has_proxy_failure(const struct cli_client *c)
{
    return c->proxy_failure != NULL;
}

bool cli_client_has_moved(const struct cli_client *c)
{
    return c->current != 0;
}

void cli_client_prepare(const struct cli_client *c, CURL *easy, const char *path)
{
    const struct cli_address *a = &c->addresses.items.v[c->current];
    mu_auto_free char *url = mu_xasprintf("%s%s", a->url, path);
    CLI_SET_OPTION(easy, CURLOPT_URL, url);
    /* Bypass the environment's proxy, because "localhost" would mean the proxy's own
     * host. */
    if (a->is_loopback) {
        CLI_SET_OPTION(easy, CURLOPT_PROXY, "");
    }
    if (c->ca != NULL) {
        CLI_SET_OPTION(easy, CURLOPT_CAINFO, c->ca);
    }
    /* Otherwise libcurl also trusts the public authorities of the system. */
    if (a->is_signed_in && c->is_ca_alone) {
        CLI_SET_OPTION(easy, CURLOPT_CAPATH, NULL);
    }
    /* By default, libcurl would also follow a redirect to FTP. These options are
     * deprecated since 7.85.0, but the program must also run with a libcurl that lacks
     * the newer ones. */
    CLI_SET_OPTION(easy, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
    CLI_SET_OPTION(easy, CURLOPT_REDIR_PROTOCOLS,
                   (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
    CLI_SET_OPTION(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    CLI_SET_OPTION(easy, CURLOPT_NOSIGNAL, 1L);
    /* A stream can be silent for hours. These probes tell whether the server's host is
     * still up. */
    CLI_SET_OPTION(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    CLI_SET_OPTION(easy, CURLOPT_USERAGENT, "muster/" MUSTER_VERSION);
    CLI_SET_OPTION(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_TIMEOUT_MS);
}

static size_t on_data(char *data, size_t size, size_t count, void *arg)
{
    struct mu_buf *body = arg;
    /* libcurl ends the request if the result is not the number of bytes that it has
     * passed. */
    return mu_buf_append(body, data, size * count) < 0 ? 0 : size * count;
}

void cli_refusal_read(struct cli_refusal *r, const char *line, size_t len)
{
    static const char name[] = PLUG_REFUSAL ":";
    if (len > strlen(name) && strncasecmp(line, name, strlen(name)) == 0) {
        mu_auto_free char *value = mu_xstrndup(line + strlen(name), len - strlen(name));
        const char *code = value + strspn(value, " \t");
        (void)snprintf(r->s, sizeof(r->s), "%.*s", (int)strcspn(code, " \t\r\n"), code);
    }
}

void cli_refusal_complete(struct cli_refusal *r, const char *message)
{
    static const char *const rows[][2] = {{"URI not found", PLUG_NO_ROUTE},
                                          {"Object is not valid", PLUG_NOT_VALID},
                                          {"Invalid JSON", PLUG_NOT_READABLE}};
    for (size_t i = 0; i < MU_COUNT_OF(rows) && r->s[0] == '\0'; i++) {
        if (strncmp(message, rows[i][0], strlen(rows[i][0])) == 0) {
            (void)snprintf(r->s, sizeof(r->s), "%s", rows[i][1]);
        }
    }
}

void cli_refusal_to_json(long status, const char *type, struct mu_buf *body)
{
    static const char plain[] = "text/plain";
    const char *text = mu_buf_str(body);
    if (status < 400 || status == 404 || type == NULL ||
        strncasecmp(type, plain, strlen(plain)) != 0 || text[0] == '{') {
        return;
    }
    /* The server writes "403 Forbidden: " before the reason. */
    const char *colon = strstr(text, ": ");
    mu_auto_free char *number = mu_xasprintf("%ld ", status);
    if (colon != NULL && strncmp(text, number, strlen(number)) == 0) {
        text = colon + 2;
    }
    size_t len = strnlen(text, REASON_MAX);
    while (len > 0 && isspace((unsigned char)text[len - 1])) {
        len--;
    }
    mu_auto_free char *message = mu_xstrndup(text, len);
    struct mu_jw w;
    mu_buf_clear(body);
    mu_jw_init(&w, body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", message);
    mu_jw_object_end(&w);
}

/* Keep a master's warning or cookie. libcurl passes one whole line, without a NUL. */
static size_t on_header(char *line, size_t size, size_t count, void *arg)
{
    static const char prefix[] = "Warning: 299 muster \"";
    static const char cookie[] = "Set-Cookie:", name[] = "muster_session=";
    struct cli_client *c = arg;
    size_t len = size * count, skipped = strlen(prefix);
    cli_refusal_read(&c->refusal, line, len);
    const char *value = memmem(line, len, name, strlen(name));
    if (value != NULL && strncasecmp(line, cookie, strlen(cookie)) == 0) {
        value += strlen(name);
        free(c->session);
        c->session = mu_xstrndup(value, len - (size_t)(value - line));
        c->session[strcspn(c->session, ";\r\n")] = '\0';
    }
    if (len <= skipped || strncasecmp(line, prefix, skipped) != 0) {
        return len;
    }
    mu_auto_free char *text = mu_xstrndup(line + skipped, len - skipped);
    text[strcspn(text, "\"\r\n")] = '\0';
    /* An import sends its definitions twice, first as a dry run. */
    for (size_t i = 0; i < c->warnings.count; i++) {
        if (strcmp(c->warnings.v[i], text) == 0) {
            return len;
        }
    }
    MU_VEC_PUSH(&c->warnings, mu_xstrdup(text));
    return len;
}

const char *cli_client_next_warning(struct cli_client *c)
{
    return c->warnings_taken < c->warnings.count ? c->warnings.v[c->warnings_taken++]
                                                 : NULL;
}

/* libcurl calls this at least once per second. A result other than 0 ends the request. */
static int on_progress(
    void *arg, curl_off_t total_in, curl_off_t in, curl_off_t total_out, curl_off_t sent)
{
    struct cli_interrupt *interrupt = arg;
    (void)total_in;
    (void)in;
    (void)total_out;
    (void)sent;
    (void)cli_interrupt_take(interrupt);
    return interrupt->caught != 0;
}

static int on_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    (void)arg;
    (void)purpose;
    /* Without this option, the request only waits longer. */
    (void)os_tcp_limit_silence(fd, SILENCE_MS);
    return CURL_SOCKOPT_OK;
}

/* A host can also fall silent while a connection is open. A request that reads gives up
 * when the host stops acknowledging. A change must not be given up once it is sent, so it
 * gets a new connection, which shows that the host is up. */
static void set_haste(struct cli_client *c, bool only_reads)
{
    if (c->is_hasty) {
        CLI_SET_OPTION(c->easy, CURLOPT_CONNECTTIMEOUT_MS, (long)SILENCE_MS);
    }
    if (c->is_hasty && only_reads) {
        CLI_SET_OPTION(c->easy, CURLOPT_SOCKOPTFUNCTION, on_socket);
        CLI_SET_OPTION(c->easy, CURLOPT_TCP_KEEPIDLE, 1L);
        CLI_SET_OPTION(c->easy, CURLOPT_TCP_KEEPINTVL, 1L);
    } else if (c->addresses.items.count > 1) {
        CLI_SET_OPTION(c->easy, CURLOPT_FRESH_CONNECT, 1L);
        CLI_SET_OPTION(c->easy, CURLOPT_FORBID_REUSE, 1L);
        /* If the host dies before its answer, nine lost probes end the wait. */
        CLI_SET_OPTION(c->easy, CURLOPT_TCP_KEEPIDLE, 5L);
        CLI_SET_OPTION(c->easy, CURLOPT_TCP_KEEPINTVL, 2L);
    }
}

static long time_limit_ms(const struct cli_client *c)
{
    if (c->deadline_ms == 0) {
        return c->timeout_ms;
    }
    uint64_t now_ms = rt_clock_now_ms();
    return c->deadline_ms > now_ms ? (long)(c->deadline_ms - now_ms)
                                   : 1; /* 0: no limit */
}

static CURLcode send_request(struct cli_client *c,
                             const char *method,
                             const char *path,
                             const struct cli_body *body,
                             struct cli_answer *out)
{
    curl_easy_reset(c->easy); /* the connection stays open */
    cli_client_prepare(c, c->easy, path);
    set_haste(c, strcmp(method, "GET") == 0);
    CLI_SET_OPTION(c->easy, CURLOPT_HTTPHEADER,
                   body != NULL && body->is_binary ? c->binary_headers : c->headers);
    /* "" stands for all encodings that libcurl can decode. */
    CLI_SET_OPTION(c->easy, CURLOPT_ACCEPT_ENCODING, "");
    CLI_SET_OPTION(c->easy, CURLOPT_TIMEOUT_MS, time_limit_ms(c));
    CLI_SET_OPTION(c->easy, CURLOPT_WRITEFUNCTION, on_data);
    CLI_SET_OPTION(c->easy, CURLOPT_WRITEDATA, &out->body);
    CLI_SET_OPTION(c->easy, CURLOPT_HEADERFUNCTION, on_header);
    CLI_SET_OPTION(c->easy, CURLOPT_HEADERDATA, c);
    CLI_SET_OPTION(c->easy, CURLOPT_NOPROGRESS, 0L);
    CLI_SET_OPTION(c->easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    CLI_SET_OPTION(c->easy, CURLOPT_XFERINFODATA, c->interrupt);
    if (body != NULL) {
        CLI_SET_OPTION(c->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body->len);
        CLI_SET_OPTION(c->easy, CURLOPT_POSTFIELDS, body->data);
    } else {
        /* A change must never be repeated at another address, so follow redirects only
         * for GET. */
        CLI_SET_OPTION(c->easy, CURLOPT_FOLLOWLOCATION,
                       strcmp(method, "GET") == 0 ? 1L : 0L);
        CLI_SET_OPTION(c->easy, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    }
    /* The options for the body have made this a POST, so name the method last. */
    CLI_SET_OPTION(c->easy, CURLOPT_CUSTOMREQUEST, method);
    c->refusal = (struct cli_refusal){0};
    CLI_SET_OPTION(c->easy, CURLOPT_ERRORBUFFER, c->curl_error);
    CURLcode code = curl_easy_perform(c->easy);
    free(mu_steal(&c->proxy_failure));
    if (code != CURLE_OK && !c->addresses.items.v[c->current].is_loopback) {
        c->proxy_failure = cli_proxy_failure(c->easy, code, c->curl_error);
    }
    out->refusal = c->refusal;
    (void)curl_easy_getinfo(c->easy, CURLINFO_RESPONSE_CODE, &out->status);
    c->last_status = out->status;
    const char *type = NULL;
    (void)curl_easy_getinfo(c->easy, CURLINFO_CONTENT_TYPE, &type);
    cli_proxy_error_to_json(c->easy, out->status, &out->body);
    cli_refusal_to_json(out->status, type, &out->body);
    return code;
}

/* True if the server cannot have seen the request. */
static bool is_unsent(struct cli_client *c, CURLcode code)
{
    if (c->proxy_failure != NULL || code == CURLE_COULDNT_CONNECT ||
        code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_RESOLVE_PROXY ||
        code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION ||
        code == CURLE_SSL_CACERT_BADFILE) {
        return true;
    }
    long sent_bytes = 0;
    (void)curl_easy_getinfo(c->easy, CURLINFO_REQUEST_SIZE, &sent_bytes);
    return code == CURLE_OPERATION_TIMEDOUT && sent_bytes == 0;
}

static bool is_silence(struct cli_client *c, CURLcode code)
{
    long number = 0;
    (void)curl_easy_getinfo(c->easy, CURLINFO_OS_ERRNO, &number);
    return number == ETIMEDOUT ||
           (code == CURLE_OPERATION_TIMEDOUT && is_unsent(c, code));
}

/* libcurl has one code for both failures. It compares the names only after the chain has
 * passed. */
static bool is_for_other_name(const struct cli_client *c, CURLcode code)
{
    return code == CURLE_PEER_FAILED_VERIFICATION &&
           strstr(c->curl_error, "subject name") != NULL;
}

/* A reason for people: errno's text says more than libcurl's "Couldn't connect". */
static const char *reason(struct cli_client *c, CURLcode code)
{
    if (c->proxy_failure != NULL) {
        return c->proxy_failure;
    }
    if (is_for_other_name(c, code)) {
        return "it responds, but its certificate is for other names";
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        return c->ca == NULL
                   ? "its certificate is not trusted: name the CA with --ca, or use "
                     "'muster login'"
                   : "its certificate is not from this CA, or has expired";
    }
    if (code == CURLE_SSL_CACERT_BADFILE) {
        return "the file of --ca or MUSTER_CA holds no certificate";
    }
    long number = 0;
    (void)curl_easy_getinfo(c->easy, CURLINFO_OS_ERRNO, &number);
    return code == CURLE_COULDNT_CONNECT && number > 0 ? mu_strerror(-(int)number)
                                                       : curl_easy_strerror(code);
}

/* Try each address once. If all fail and one was silent, the network may just be slow, so
 * try them again with more patience. */
static int call_once(struct cli_client *c,
                     const char *method,
                     const char *path,
                     const struct cli_body *body,
                     struct cli_answer *out,
                     struct mu_error *err)
{
    /* The master may have applied a change that it did not answer, so only requests that
     * read are sent again. */
    bool only_reads = strcmp(method, "GET") == 0;
    struct mu_buf failures;
    mu_buf_init(&failures, 4096);
    int status = MU_E_UNAVAILABLE;
    size_t count = c->addresses.items.count;
    bool was_silent = false;
    c->has_met_other_name = c->has_failed_handshake = false;
    for (size_t tried = 0;
         tried < (was_silent ? 2 * count : count) && status == MU_E_UNAVAILABLE;
         tried++) {
        c->is_hasty = count > 1 && tried < count;
        if (tried == count) {
            mu_buf_clear(&failures);
        }
        /* The previous address may have sent a part of its answer, so start with an empty
         * body. */
        mu_buf_release(&out->body);
        mu_buf_init(&out->body, ANSWER_MAX);
        CURLcode code = send_request(c, method, path, body, out);
        if (code == CURLE_OK) {
            status = 0;
        } else if (code == CURLE_ABORTED_BY_CALLBACK) {
            status = mu_fail(err, -ECANCELED, "interrupted");
        } else if (!only_reads && !is_unsent(c, code)) {
            status = mu_fail(err, MU_E_UNKNOWN_OUTCOME, "%s: %s", cli_client_shown_url(c),
                             reason(c, code));
        } else {
            (void)mu_buf_printf(&failures, "%s%s (%s)", failures.len == 0 ? "" : " or ",
                                cli_client_shown_url(c), reason(c, code));
            c->has_met_other_name |= is_for_other_name(c, code);
            c->has_failed_handshake |= code == CURLE_SSL_CONNECT_ERROR;
            was_silent = was_silent || (c->is_hasty && is_silence(c, code));
            /* Later requests begin with the address that answered, and do not wait for
             * the dead one again. */
            c->current = (c->current + 1) % count;
        }
    }
    if (status == MU_E_UNAVAILABLE) {
        (void)mu_fail(err, status, "%s", mu_buf_str(&failures));
    }
    mu_buf_release(&failures);
    return status;
}

int cli_client_call(struct cli_client *c,
                    const char *method,
                    const char *path,
                    const char *body,
                    struct cli_answer *out,
                    struct mu_error *err)
{
    const struct cli_body json = {body, body != NULL ? strlen(body) : 0, false};
    return cli_client_send(c, method, path, body != NULL ? &json : NULL, out, err);
}

int cli_client_peek(struct cli_client *c,
                    const char *path,
                    struct cli_answer *out,
                    struct mu_error *err)
{
    long timeout_ms = c->timeout_ms;
    c->timeout_ms = PEEK_MS;
    int status = call_once(c, "GET", path, NULL, out, err);
    c->timeout_ms = timeout_ms;
    return status;
}

const char *cli_client_version_refusal(struct cli_client *c)
{
    static const char own[] = "muster-";
    if (c->has_asked_version) {
        return c->version_refusal;
    }
    c->has_asked_version = true;
    struct cli_answer answer = {0};
    struct mu_error err;
    /* All versions have this route, and the leader serves it. A failure stops nothing,
     * because some commands must work without a leader. */
    if (cli_client_peek(c, "/v2/info", &answer, &err) == 0) {
        json_auto_t *info = json_loads(mu_buf_str(&answer.body), 0, NULL);
        const char *build = cli_text(info, "buildref");
        char reason[PLUG_VERSION_REFUSAL_MAX];
        const char *version =
            strncmp(build, own, strlen(own)) == 0 ? build + strlen(own) : NULL;
        struct plug_version theirs, ours;
        c->is_leader_older = plug_version_parse(version, &theirs) &&
                             plug_version_parse(MUSTER_VERSION, &ours) &&
                             theirs.major == ours.major && theirs.minor < ours.minor;
        if (plug_versions_refuse("the CLI", MUSTER_VERSION, "the cluster", version,
                                 reason)) {
            c->version_refusal = mu_xasprintf(
                "%s, or download the cluster's own CLI at /muster/client", reason);
        }
    }
    mu_buf_release(&answer.body);
    return c->version_refusal;
}

bool cli_client_is_leader_older(struct cli_client *c)
{
    (void)cli_client_version_refusal(c); /* it asks the leader */
    return c->is_leader_older;
}

/* Repeat a GET. If no master responds in time, `out` keeps the earlier response. */
static int repeat_until(struct cli_client *c,
                        const char *path,
                        uint64_t until_ms,
                        struct cli_answer *out,
                        struct mu_error *err)
{
    struct cli_answer next = {0};
    c->deadline_ms = until_ms;
    int status = call_once(c, "GET", path, NULL, &next, err);
    c->deadline_ms = 0;
    if (status < 0) {
        mu_buf_release(&next.body);
        return status == MU_E_UNAVAILABLE ? 0 : status;
    }
    mu_buf_release(&out->body);
    *out = next;
    return 0;
}

int cli_client_send(struct cli_client *c,
                    const char *method,
                    const char *path,
                    const struct cli_body *body,
                    struct cli_answer *out,
                    struct mu_error *err)
{
    const char *refusal =
        strcmp(method, "GET") != 0 ? cli_client_version_refusal(c) : NULL;
    if (refusal != NULL) {
        /* Callers get the response that a leader with this check would send. */
        mu_buf_release(&out->body);
        *out = (struct cli_answer){.status = 400};
        mu_buf_init(&out->body, ANSWER_MAX);
        (void)mu_buf_puts(&out->body, refusal);
        cli_refusal_to_json(out->status, "text/plain", &out->body);
        return 0;
    }
    uint64_t until_ms = rt_clock_now_ms() + (uint64_t)c->ready_ms;
    int status = call_once(c, method, path, body, out, err);
    for (;;) {
        /* While a new master takes over, others answer 503 for a moment. A change is not
         * sent again, because 503 can also mean that the master may have applied the
         * change. */
        if (status < 0 || out->status != 503 || strcmp(method, "GET") != 0 ||
            rt_clock_now_ms() >= until_ms ||
            strcmp(out->refusal.s, PLUG_NEEDS_OPERATOR) == 0) {
            return status;
        }
        if (cli_interrupt_wait(c->interrupt, READY_PAUSE_MS)) {
            return mu_fail(err, -ECANCELED, "interrupted");
        }
        /* This master may be cut off from the others. */
        c->current = (c->current + 1) % c->addresses.items.count;
        status = c->is_wait_strict ? repeat_until(c, path, until_ms, out, err)
                                   : call_once(c, method, path, body, out, err);
    }
}

bool cli_client_has_met_other_name(const struct cli_client *c)
{
    return c->has_met_other_name;
}

bool cli_client_has_failed_handshake(const struct cli_client *c)
{
    return c->has_failed_handshake;
}

bool cli_client_await_name(struct cli_client *c)
{
    enum { ROUNDS = 40, PAUSE_MS = 500 };
    for (int round = 0;; round++) {
        struct cli_answer answer = {0};
        struct mu_error err;
        int status = cli_client_peek(c, "/health", &answer, &err);
        mu_buf_release(&answer.body);
        if (status == 0 || !c->has_met_other_name || round == ROUNDS) {
            return status == 0;
        }
        (void)cli_interrupt_wait(c->interrupt,
                                 PAUSE_MS); /* the next request fails after Ctrl-C */
    }
}
