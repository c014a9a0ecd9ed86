/* See smtp.h. */
#include "smtp.h"

#include <netdb.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/vec.h"
#include "words.h"

enum { MAIL_LINE_BYTES = 57, HOST_BYTES = 256 };

/* libcurl tries only its favourite among the server's mechanisms, which may need Kerberos
 * or passwords that the server keeps in the clear. A login always goes through TLS. */
static const char *const mechanisms[] = {"PLAIN", "LOGIN", "CRAM-MD5", "DIGEST-MD5",
                                         "NTLM"};

/* libcurl tells the single replies only to its debug function. */
struct dialogue {
    const struct smtp_mail *mail;
    enum { AT_OTHER, AT_SENDER, AT_RECIPIENT, AT_DATA } step;
    size_t named; /* recipients so far */
    bool offers[MU_COUNT_OF(mechanisms)];
    bool refuses_content;
    struct mu_buf reply; /* to the last command, if it is a refusal */
    char *reason;        /* the last refusal */
};

static bool begins(const char *line, const char *word)
{
    return strncasecmp(line, word, strlen(word)) == 0;
}

static void hear_reply(struct dialogue *d, const char *line)
{
    /* NOLINT(banned): the text of the reply follows its code */
    long status = strtol(line, NULL, 10);
    if (begins(line, "250-AUTH") || begins(line, "250 AUTH")) {
        for (size_t i = 0; i < MU_COUNT_OF(mechanisms); i++) {
            d->offers[i] = d->offers[i] || strstr(line, mechanisms[i]) != NULL;
        }
    }
    if (status < 400) {
        return;
    }
    (void)mu_buf_puts(&d->reply, line);
    free(d->reason);
    d->reason = transfer_quote(d->mail->receiver, mu_buf_str(&d->reply));
    if (d->step == AT_RECIPIENT && d->named <= d->mail->count) {
        struct smtp_recipient *r = &d->mail->to[d->named - 1];
        free(r->reason);
        r->reason = mu_xstrdup(d->reason);
        r->status = status;
    }
    d->refuses_content = d->refuses_content || (d->step == AT_DATA && status >= 500) ||
                         (d->step == AT_SENDER && status == 552);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type */
static int on_dialogue(CURL *curl, curl_infotype type, char *data, size_t len, void *arg)
{
    struct dialogue *d = arg;
    (void)curl;
    if (type != CURLINFO_HEADER_IN && type != CURLINFO_HEADER_OUT) {
        return 0;
    }
    mu_auto_free char *line = mu_xstrndup(data, len);
    if (type == CURLINFO_HEADER_IN) {
        hear_reply(d, line);
        return 0;
    }
    mu_buf_clear(&d->reply);
    d->step = begins(line, "MAIL ")    ? AT_SENDER
              : begins(line, "RCPT ")  ? AT_RECIPIENT
              : begins(line, "DATA\r") ? AT_DATA
                                       : AT_OTHER;
    d->named += d->step == AT_RECIPIENT;
    return 0;
}

/* ---- the greeting ---- */

/* Our address towards the server, as RFC 5321, section 4.1.3, writes it. NULL: none. */
static char *address_literal(const char *server)
{
    mu_auto_free char *name = server[0] == '['
                                  ? mu_xstrndup(server + 1, strcspn(server + 1, "]"))
                                  : mu_xstrndup(server, strcspn(server, ":/?"));
    struct addrinfo *found;
    if (getaddrinfo(name, "25", &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &found) !=
        0) {
        return NULL;
    }
    struct sockaddr_storage own;
    socklen_t len = sizeof(own);
    char text[HOST_BYTES], *literal = NULL;
    int fd =
        socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0); /* it sends nothing */
    if (fd >= 0) {
        if (connect(fd, found->ai_addr, found->ai_addrlen) == 0 &&
            getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
            getnameinfo((struct sockaddr *)&own, len, text, sizeof(text), NULL, 0,
                        NI_NUMERICHOST) == 0) {
            literal =
                mu_xasprintf("[%s%.*s]", found->ai_family == AF_INET6 ? "IPv6:" : "",
                             (int)strcspn(text, "%"), text);
        }
        (void)close(fd);
    }
    freeaddrinfo(found);
    return literal;
}

/* RFC 5321, section 4.1.4: EHLO names a whole domain name, or else an address. libcurl
 * takes it from the URL's path, and without one it sends the host's first label. */
static char *url_with_greeting(const json_t *receiver)
{
    const char *url = plug_text(receiver, "url"), *server = strchr(url, '/') + 2;
    const char *path = server + strcspn(server, "/?");
    if (strlen(path) > 1) {
        return mu_xstrdup(url);
    }
    char host[HOST_BYTES] = "";
    (void)gethostname(host, sizeof(host) - 1); /* or it stays empty */
    bool is_whole = strchr(host, '.') != NULL && strchr(host, '_') == NULL &&
                    strstr(host, ".local") == NULL;
    mu_auto_free char *name = is_whole ? mu_xstrdup(host) : address_literal(server);
    return mu_xasprintf("%.*s/%s", (int)(path - url), url,
                        name != NULL ? name
                                     : strrchr(plug_text(receiver, "from"), '@') + 1);
}

/* ---- the mail ---- */

static void write_mail(struct mu_buf *out, const struct smtp_mail *m)
{
    const char *from = plug_text(m->receiver, "from");
    MU_AUTO_BUF(title, BODY_MAX);
    MU_AUTO_BUF(text, BODY_MAX);
    write_title(&title, m->message);
    write_text(&text, m->message, BODY_MAX);
    char date[64];
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %T +0000",
                   gmtime_r(&(time_t){m->wall_ms / 1000}, &(struct tm){0}));
    (void)mu_buf_printf(
        out,
        "Date: %s\r\nFrom: %s\r\nSubject: %s\r\nMessage-ID: <%lld.%d.%s>\r\n"
        "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
        "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: "
        "base64\r\nTo:",
        date, from, title.data, (long long)m->wall_ms, (int)getpid(), from);
    for (size_t i = 0; i < m->count; i++) {
        (void)mu_buf_printf(out, " %s%s\r\n", m->to[i].address,
                            i + 1 < m->count ? "," : "\r\n");
    }
    /* In Base64, no line is too long or begins with a dot. */
    for (size_t at = 0; at < text.len; at += MAIL_LINE_BYTES) {
        base64_append(out, text.data + at, strnlen(text.data + at, MAIL_LINE_BYTES),
                      BASE64_PADDED);
        (void)mu_buf_puts(out, "\r\n");
    }
}

static size_t on_read(char *out, size_t size, size_t count, void *arg)
{
    struct mu_buf *body = arg;
    size_t len = size * count < body->len ? size * count : body->len;
    memcpy(out, body->data, len);
    mu_buf_consume(body, len);
    return len;
}

static void
prepare_mail(struct transfer *t, const struct smtp_mail *m, struct mu_buf *body)
{
    for (size_t i = 0; i < m->count; i++) {
        t->list = curl_slist_append(t->list, m->to[i].address);
    }
    /* A relay without a login gets what mail servers give each other (RFC 7435): TLS if
     * it is offered, with any certificate. */
    bool is_strict = json_object_get(t->receiver, "password") != NULL ||
                     json_object_get(t->receiver, "trust") != NULL ||
                     strncmp(plug_text(t->receiver, "url"), "smtps:", 6) == 0;
    SET(t, USE_SSL, (long)(is_strict ? CURLUSESSL_ALL : CURLUSESSL_TRY));
    SET(t, SSL_VERIFYPEER, is_strict ? 1L : 0L);
    SET(t, SSL_VERIFYHOST, is_strict ? 2L : 0L);
    SET(t, MAIL_FROM, plug_text(m->receiver, "from"));
    SET(t, MAIL_RCPT, t->list);
    SET(t, MAIL_RCPT_ALLLOWFAILS, 1L); /* libcurl before 8.2 knows only this spelling */
    SET(t, UPLOAD, 1L);
    SET(t, INFILESIZE, (long)body->len);
    SET(t, READFUNCTION, on_read);
    SET(t, READDATA, body);
    SET(t, TIMEOUT_MS, m->limit_ms);
}

void smtp_send(struct transfer *t, const struct smtp_mail *m, struct outcome *out)
{
    struct dialogue d = {.mail = m, .offers = {true}, .reply.max = BODY_MAX};
    mu_auto_free char *url = url_with_greeting(m->receiver);
    MU_AUTO_BUF(body, BODY_MAX);
    write_mail(&body, m);
    bool needs_login = true;
    for (size_t i = 0; needs_login && i < MU_COUNT_OF(mechanisms); i++) {
        if (!d.offers[i]) {
            continue;
        }
        mu_auto_free char *option = mu_xasprintf("AUTH=%s", mechanisms[i]);
        transfer_close(t);
        transfer_open(t, m->receiver);
        prepare_mail(t, m, &body);
        SET(t, URL, url);
        SET(t, LOGIN_OPTIONS, option);
        SET(t, DEBUGFUNCTION, on_dialogue);
        SET(t, DEBUGDATA, &d);
        SET(t, VERBOSE, 1L);
        free(out->failure);
        out->failure = transfer_perform(t);
        (void)curl_easy_setopt(t->curl, CURLOPT_VERBOSE, 0L); /* t outlives d */
        needs_login = t->code == CURLE_LOGIN_DENIED;
    }
    out->is_taken = out->failure == NULL;
    out->is_refused = d.refuses_content;
    out->reason = out->is_taken ? NULL : mu_steal(&d.reason);
    free(d.reason);
    mu_buf_release(&d.reply);
}
