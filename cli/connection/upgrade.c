/* See upgrade.h. libcurl makes the connection (names, proxies, TLS). The request is
 * written here, because the libcurl of Debian 12 cannot upgrade to a protocol of our own.
 * The head of the answer is read here too, so that the program needs no parser of HTTP.
 */
#include "cli/connection/upgrade.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include <curl/curl.h>
#include <jansson.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/parse.h"
#include "cli/connection/client.h"
#include "cli/connection/proxy.h"
#include "cli/fields.h"
#include "os/beyond_posix.h"
#include "system/clock.h"
#include "system/tcp_peer.h"

enum {
    PIECE = 64 * 1024,
    HEAD_MAX = 64 * 1024,
    OUT_MAX = 1024 * 1024,
    ANSWER_TIMEOUT_MS = 60000,
    /* Less than a turn, so that each idle turn sends a keepalive. */
    IDLE_MS = CLI_UPGRADE_TURN_MS / 2,
    /* Without this limit, TCP would retry the user's keystrokes for a quarter of an hour
     * before it reported that the master's host is gone. */
    DEAD_AFTER_MS = 30000
};

#define IN_MAX ((size_t)4 * 1024 * 1024)

static int fail_curl(CURL *easy, CURLcode code, struct mu_error *err)
{
    /* An earlier request has reached the proxy, but it may forbid tunnels. */
    mu_auto_free char *of_proxy = cli_proxy_failure(easy, code, "");
    return mu_fail(err, MU_E_UNAVAILABLE, "%s",
                   of_proxy != NULL ? of_proxy : curl_easy_strerror(code));
}

static int connect_to(const struct cli_client *client,
                      const char *path,
                      struct cli_upgraded *u,
                      struct mu_error *err)
{
    CURL *easy = curl_easy_init();
    MU_ASSERT(easy != NULL);
    /* Store the handle before anything can fail, because cli_upgrade_close() releases it.
     */
    u->easy = easy;
    cli_client_prepare(client, easy, path);
    (void)curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    /* A proxy does not pass on the header Upgrade, because it concerns only one
     * connection (RFC 9110, section 7.6.1). Through a tunnel, the master gets it. */
    (void)curl_easy_setopt(easy, CURLOPT_HTTPPROXYTUNNEL, 1L);
    CURLcode code = curl_easy_perform(easy);
    curl_socket_t fd = CURL_SOCKET_BAD;
    if (code == CURLE_OK) {
        code = curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &fd);
    }
    if (code != CURLE_OK || fd == CURL_SOCKET_BAD) {
        return fail_curl(easy, code, err);
    }
    u->fd = fd;
    /* A keystroke is a single byte. By default, TCP holds back each byte until the
     * previous byte is acknowledged (Nagle's algorithm, RFC 896). */
    int one = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)); /* only speed */
    return 0;
}

/* Write the header with the user and the password of the URL (RFC 7617). libcurl does
 * this for all other requests. */
static void put_credentials(CURLU *parts, struct mu_buf *out)
{
    char *user = NULL;
    char *password = NULL;
    /* Either may be missing, and is then sent as an empty string. */
    (void)curl_url_get(parts, CURLUPART_USER, &user, CURLU_URLDECODE);
    (void)curl_url_get(parts, CURLUPART_PASSWORD, &password, CURLU_URLDECODE);
    if (user != NULL || password != NULL) {
        mu_auto_free char *both = mu_xasprintf("%s:%s", user == NULL ? "" : user,
                                               password == NULL ? "" : password);
        (void)mu_buf_puts(out, "Authorization: Basic ");
        base64_append(out, both, strlen(both), BASE64_PADDED);
        (void)mu_buf_puts(out, "\r\n");
    }
    curl_free(user);
    curl_free(password);
}

/* Write the request for the URL that libcurl has. */
static int put_request(struct cli_upgraded *u, const char *protocol, struct mu_error *err)
{
    const char *url = NULL;
    (void)curl_easy_getinfo(u->easy, CURLINFO_EFFECTIVE_URL, &url);
    /* Take the parts from libcurl's complete URL, because the master's address may itself
     * contain a path. */
    CURLU *parts = curl_url();
    char *host = NULL;
    char *port = NULL;
    char *path = NULL;
    char *query = NULL;
    bool is_good =
        curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_PATH, &path, 0) == CURLUE_OK;
    (void)curl_url_get(parts, CURLUPART_QUERY, &query, 0); /* may have none */
    if (is_good) {
        mu_auto_free char *target = mu_xasprintf("%s%s%s", path, query == NULL ? "" : "?",
                                                 query == NULL ? "" : query);
        is_good = strpbrk(target, " \r\n") == NULL && strpbrk(host, "\r\n") == NULL;
        (void)mu_buf_printf(&u->out,
                            "GET %s HTTP/1.1\r\nHost: %s:%s\r\n"
                            "User-Agent: muster/" MUSTER_VERSION "\r\n"
                            "Accept: application/json\r\n"
                            "Connection: Upgrade\r\nUpgrade: %s\r\n",
                            target, host, port, protocol);
        put_credentials(parts, &u->out);
        (void)mu_buf_puts(&u->out, "\r\n");
    }
    curl_free(host);
    curl_free(port);
    curl_free(path);
    curl_free(query);
    curl_url_cleanup(parts);
    return is_good && mu_buf_ok(&u->out)
               ? 0
               : mu_fail(err, MU_E_INVALID, "the command is too long");
}

int cli_upgrade_move(struct cli_upgraded *u)
{
    uint64_t now_ms = rt_clock_now_ms();
    if (!tcp_peer_is_silent(u->fd)) {
        u->answered_ms = now_ms;
    } else if (now_ms - u->answered_ms >= DEAD_AFTER_MS) {
        return MU_E_UNAVAILABLE;
    }
    while (u->out.len > 0) {
        size_t sent = 0;
        CURLcode code = curl_easy_send(u->easy, u->out.data, u->out.len, &sent);
        if (code == CURLE_AGAIN) {
            break;
        }
        if (code != CURLE_OK) {
            return MU_E_UNAVAILABLE;
        }
        mu_buf_consume(&u->out, sent);
        u->active_ms = now_ms;
    }
    /* Read until nothing is left, because TLS may hold bytes that poll() does not see. If
     * the caller does not take the bytes, stop at IN_MAX. TCP then slows down the master.
     */
    while (!u->is_over && u->in.len + PIECE <= IN_MAX) {
        size_t got = 0;
        char *room = mu_buf_reserve(&u->in, PIECE);
        if (room == NULL) {
            break;
        }
        CURLcode code = curl_easy_recv(u->easy, room, PIECE, &got);
        room[code == CURLE_OK ? got : 0] = '\0';
        if (code == CURLE_AGAIN) {
            break;
        }
        if (code != CURLE_OK) {
            return MU_E_UNAVAILABLE;
        }
        u->in.len += got;
        u->active_ms = now_ms;
        u->is_over = got == 0;
    }
    return 0;
}

bool cli_upgrade_needs_keepalive(const struct cli_upgraded *u)
{
    return u->out.len == 0 && rt_clock_now_ms() - u->active_ms >= IDLE_MS;
}

/* Turn an answer other than 101 into an error. `in` has its body, or a part of it. */
static int refuse(struct cli_upgraded *u, struct mu_error *err)
{
    int status = u->status;
    u->lacks_route = status == 404 && mu_buf_str(&u->in)[0] != '{';
    /* The server misses the headers that put_request() has sent. */
    if (status == 426) {
        return mu_fail(err, MU_E_INVALID,
                       "A proxy has removed the headers Upgrade and Connection. "
                       "Configure it to pass them on, as for WebSockets.");
    }
    cli_proxy_error_to_json(u->easy, status, &u->in);
    cli_refusal_to_json(status, "text/plain", &u->in); /* the headers are not kept */
    json_t *json =
        json_loadb(mu_buf_str(&u->in), u->in.len, JSON_DISABLE_EOF_CHECK, NULL);
    const char *message = cli_text(json, "message");
    int code = status == 404   ? MU_E_NOT_FOUND
               : status >= 500 ? MU_E_UNAVAILABLE
                               : MU_E_INVALID;
    if (message[0] != '\0') {
        (void)mu_fail(err, code, "%s", message);
    } else {
        (void)mu_fail(err, code, "the master responds with status %d", status);
    }
    json_decref(json);
    return code;
}

/* The digits at the start of the text, or 0. */
static uint64_t number_at(const char *text)
{
    uint64_t number = 0;
    mu_auto_free char *digits = mu_xstrndup(text, strspn(text, "0123456789"));
    return mu_parse_u64(digits, &number, NULL) == 0 ? number : 0;
}

/* If `in` begins with a whole head, remove it and set the status. Interim answers other
 * than 101 are skipped (RFC 9110, section 15.2). Masters give each refusal a length, so
 * any other body counts as empty. */
static void take_head(struct cli_upgraded *u, size_t *out_body_len)
{
    static const char version[] = "HTTP/1.1 ", length[] = "\r\nContent-Length:";
    for (const char *end;
         u->status == 0 && (end = strstr(mu_buf_str(&u->in), "\r\n\r\n")) != NULL;) {
        size_t len = (size_t)(end - mu_buf_str(&u->in));
        mu_auto_free char *head = mu_xstrndup(mu_buf_str(&u->in), len);
        if (len < strlen(version) || strncmp(head, version, strlen("HTTP/1.")) != 0) {
            return;
        }
        uint64_t status = number_at(head + strlen(version));
        const char *value = os_find_caseless(head, length);
        value = value != NULL ? value + strlen(length) : "";
        uint64_t body_len = number_at(value + strspn(value, " \t"));
        mu_buf_consume(&u->in, len + strlen("\r\n\r\n"));
        if (status == 101 || (status >= 200 && status <= 999)) {
            u->status = (int)status;
            *out_body_len = body_len < HEAD_MAX ? (size_t)body_len : HEAD_MAX;
        }
    }
}

static int read_answer(struct cli_upgraded *u, struct mu_error *err)
{
    size_t body_len = 0;
    for (;;) {
        bool is_lost = cli_upgrade_move(u) < 0;
        take_head(u, &body_len);
        if (u->status == 101) {
            return 0;
        }
        if (u->status != 0 && (u->in.len >= body_len || u->is_over || is_lost)) {
            u->in.len = u->in.len < body_len ? u->in.len : body_len;
            u->in.data[u->in.len] = '\0';
            return refuse(u, err);
        }
        if (is_lost || u->is_over) {
            return mu_fail(err, MU_E_UNAVAILABLE, "%s",
                           is_lost ? "the connection is lost"
                                   : "the master has closed the connection");
        }
        if (u->in.len > HEAD_MAX) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the answer is not HTTP");
        }
        struct pollfd p = {.fd = u->fd,
                           .events = (short)(POLLIN | (u->out.len > 0 ? POLLOUT : 0))};
        if (poll(&p, 1, ANSWER_TIMEOUT_MS) == 0) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the master does not respond");
        }
    }
}

int cli_upgrade_open(const struct cli_client *client,
                     const char *path,
                     const char *protocol,
                     struct cli_upgraded *out,
                     struct mu_error *err)
{
    *out = (struct cli_upgraded){.fd = -1};
    mu_buf_init(&out->in, IN_MAX + PIECE);
    mu_buf_init(&out->out, OUT_MAX);
    /* OpenSSL repeats a write that has blocked only from the same address. */
    (void)mu_buf_reserve(&out->out, OUT_MAX);
    int status = connect_to(client, path, out, err);
    if (status == 0) {
        status = put_request(out, protocol, err);
    }
    return status < 0 ? status : read_answer(out, err);
}

void cli_upgrade_close(struct cli_upgraded *u)
{
    if (u->out.len > 0) {
        /* The master is not reading. Drop the unsent bytes, so that the master notices at
         * once that the connection has ended. */
        tcp_peer_drop_unsent(u->fd);
    }
    curl_easy_cleanup(u->easy);
    mu_buf_release(&u->in);
    mu_buf_release(&u->out);
}
