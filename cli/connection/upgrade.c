/* See upgrade.h. libcurl makes the connection (names, proxies, TLS). The request is
 * written here, because the libcurl of Debian 12 cannot upgrade to a protocol of our own.
 */
#include "cli/connection/upgrade.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include <curl/curl.h>
#include <jansson.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/parse.h"
#include "cli/connection/client.h"
#include "cli/fields.h"
#include "system/clock.h"
#include "system/tcp_peer.h"

enum {
    PIECE = 64 * 1024,
    HEAD_MAX = 64 * 1024,
    OUT_MAX = 1024 * 1024,
    ANSWER_TIMEOUT_MS = 60000,
    /* Without this limit, TCP would retry the user's keystrokes for a quarter of an hour
     * before it reported that the master's host is gone. */
    DEAD_AFTER_MS = 30000
};

#define IN_MAX ((size_t)4 * 1024 * 1024)

static int fail_curl(struct mu_error *err, CURLcode code)
{
    return mu_fail(err, MU_E_UNAVAILABLE, "%s", curl_easy_strerror(code));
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
        return fail_curl(err, code);
    }
    u->fd = fd;
    /* A keystroke is a single byte. By default, TCP holds back each byte until the
     * previous byte is acknowledged (Nagle's algorithm, RFC 896). */
    int one = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)); /* only speed */
    return 0;
}

/* Append the text in Base64 (RFC 4648, section 4). */
static void put_base64(const char *text, struct mu_buf *out)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                 "0123456789+/";
    size_t len = strlen(text);
    for (size_t i = 0; i < len; i += 3) {
        size_t count = len - i < 3 ? len - i : 3;
        uint32_t bits = 0;
        for (size_t k = 0; k < 3; k++) {
            bits = bits << 8 | (k < count ? (unsigned char)text[i + k] : 0);
        }
        for (size_t k = 0; k < 4; k++) {
            (void)mu_buf_putc(out, k <= count ? digits[bits >> (18 - 6 * k) & 63] : '=');
        }
    }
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
        put_base64(both, out);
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
    /* HTTP/1.1 demands the header Host (RFC 9112, section 3.2). */
    if (is_good) {
        (void)mu_buf_printf(&u->out,
                            "GET %s%s%s HTTP/1.1\r\nHost: %s:%s\r\n"
                            "User-Agent: muster/%s\r\nAccept: application/json\r\n"
                            "Connection: Upgrade\r\nUpgrade: %s\r\n",
                            path, query == NULL ? "" : "?", query == NULL ? "" : query,
                            host, port, MUSTER_VERSION, protocol);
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
        if (code == CURLE_AGAIN) {
            break;
        }
        if (code != CURLE_OK) {
            return MU_E_UNAVAILABLE;
        }
        u->in.len += got;
        u->is_over = got == 0;
    }
    return 0;
}

/* The number that a text begins with, or 0. */
static uint64_t leading_number(const char *text)
{
    mu_auto_free char *digits = mu_xstrndup(text, strspn(text, "0123456789"));
    uint64_t number;
    return mu_parse_u64(digits, &number, NULL) < 0 ? 0 : number;
}

/* Turn an answer other than 101 into an error. The body may be incomplete, because
 * find_answer() waits for at most HEAD_MAX bytes of it. Without the header
 * Content-Length, find_answer() does not wait for a body at all. */
static int refuse(const struct mu_buf *in, size_t head_len, struct mu_error *err)
{
    uint64_t status = leading_number(in->data + strlen("HTTP/1.1 "));
    json_t *json =
        json_loadb(in->data + head_len, in->len - head_len, JSON_DISABLE_EOF_CHECK, NULL);
    const char *message = cli_text(json, "message");
    int code = status == 404   ? MU_E_NOT_FOUND
               : status >= 500 ? MU_E_UNAVAILABLE
                               : MU_E_INVALID;
    if (message[0] != '\0') {
        (void)mu_fail(err, code, "%s", message);
    } else {
        (void)mu_fail(err, code, "the master answers with status %u", (unsigned)status);
    }
    json_decref(json);
    return code;
}

/* Length of the body that the head announces. */
static size_t body_len(const char *head, size_t len)
{
    static const char name[] = "\r\ncontent-length:";
    for (size_t i = 0; i + strlen(name) < len; i++) {
        if (strncasecmp(head + i, name, strlen(name)) == 0) {
            const char *value = head + i + strlen(name);
            uint64_t n = leading_number(value + strspn(value, " "));
            return n < HEAD_MAX ? (size_t)n : HEAD_MAX;
        }
    }
    return 0;
}

/* Return the length of the answer's head, or 0 if more bytes are needed. For a refusal,
 * the body must have arrived too. */
static size_t find_answer(const struct cli_upgraded *u)
{
    /* An empty line ends the head (RFC 9112, section 2.1). */
    const char *end =
        u->in.len == 0 ? NULL : memmem(u->in.data, u->in.len, "\r\n\r\n", 4);
    if (end == NULL) {
        return 0;
    }
    size_t len = (size_t)(end - u->in.data) + 4;
    /* The bytes after the head of a 101 belong to the new protocol, and are not a body
     * (RFC 9110, section 15.2.2). */
    bool is_switched = strncmp(u->in.data, "HTTP/1.1 101", 12) == 0;
    return is_switched || u->is_over || u->in.len >= len + body_len(u->in.data, len) ? len
                                                                                     : 0;
}

static int read_answer(struct cli_upgraded *u, struct mu_error *err)
{
    for (;;) {
        if (cli_upgrade_move(u) < 0) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the connection is lost");
        }
        size_t head_len = find_answer(u);
        if (head_len > 0) {
            if (strncmp(u->in.data, "HTTP/1.1 101", 12) != 0) {
                return refuse(&u->in, head_len, err);
            }
            mu_buf_consume(&u->in, head_len);
            return 0;
        }
        /* If this much data has arrived without a complete answer, the server does not
         * speak HTTP. */
        if (u->is_over || u->in.len > 2 * HEAD_MAX) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the master has closed the connection");
        }
        struct pollfd p = {.fd = u->fd,
                           .events = (short)(POLLIN | (u->out.len > 0 ? POLLOUT : 0))};
        if (poll(&p, 1, ANSWER_TIMEOUT_MS) == 0) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the master does not answer");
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
