/* `muster-alert KIND` writes one message and sends it with libcurl.
 *
 * It reads {"receiver", "message", "now"} from standard input, and prints {} or
 * {"failure"}. A failure never quotes the URL or the server's answer, because both can
 * hold a token. The master has checked the settings, and limits the time. */
#include <signal.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include <curl/curl.h>

#include <muster/findings.h>

#include "base/base64.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"

enum {
    BODY_MAX = 4 * 1024 * 1024,
    CHAT_MAX = 3600, /* ntfy makes an attachment of more than 4,096 bytes */
    MAIL_LINE_BYTES = 57,
};

/* A missing option must not weaken the connection in silence. */
#define SET(t, option, value)                                                            \
    ((t)->code = (t)->code != CURLE_OK                                                   \
                     ? (t)->code                                                         \
                     : curl_easy_setopt((t)->curl, CURLOPT_##option, value))

struct transfer {
    CURL *curl;
    CURLcode code;
    const json_t *receiver;
    struct mu_buf title, text, body;
    struct curl_slist *list; /* headers, or the recipients of a mail */
};

/* ---- words ---- */

static const char *label_of(const json_t *alert)
{
    const char *state = plug_text(alert, "state");
    return strcmp(state, "resolved") == 0 ? "Resolved"
           : strcmp(state, "test") == 0   ? "Test"
                                          : "Problem";
}

static void put_time(struct mu_buf *out, const char *before, const char *iso)
{
    if (strlen(iso) > 19) {
        (void)mu_buf_printf(out, "%s %.10s %.8s UTC", before, iso, iso + 11);
    }
}

static void put_alert(struct mu_buf *out, const json_t *alert)
{
    int apps = (int)plug_number(alert, "affected_apps");
    (void)mu_buf_printf(out, "%s: %s\n", label_of(alert), plug_text(alert, "text"));
    if (apps > 0) {
        (void)mu_buf_printf(out, "Affected apps: %d\n", apps);
    }
    put_time(out, "Since:", plug_text(alert, "since"));
    put_time(out, ", until", plug_text(alert, "until"));
    (void)mu_buf_printf(out, "\nMore: %s\n\n", plug_text(alert, "command"));
}

static bool is_open_outage(const json_t *alerts, size_t index)
{
    const json_t *alert = json_array_get(alerts, index);
    const char *key = plug_text(alert, "key");
    bool is_open = strncmp(key, MU_KEY_OUTAGE, strlen(MU_KEY_OUTAGE)) == 0 &&
                   strcmp(plug_text(alert, "state"), "firing") == 0;
    for (size_t i = index + 1; is_open && i < json_array_size(alerts); i++) {
        is_open = strcmp(plug_text(json_array_get(alerts, i), "key"), key) != 0;
    }
    return is_open;
}

/* Append the open outages before the index `end`, as far as they fit. Returns how many.
 */
static size_t
put_outages(struct mu_buf *out, const json_t *alerts, size_t end, size_t max)
{
    size_t count = 0;
    for (size_t i = 0; i < end; i++) {
        MU_AUTO_BUF(one, BODY_MAX);
        put_alert(&one, json_array_get(alerts, i));
        if (out->len + one.len <= max && is_open_outage(alerts, i)) {
            (void)mu_buf_puts(out, mu_buf_str(&one));
            count++;
        }
    }
    return count;
}

/* A long text loses its beginning, so that it never shows a problem without its end. But
 * it keeps room for the outages that go on. */
static void write_text(struct mu_buf *out, const json_t *message, size_t max)
{
    const json_t *alerts = json_object_get(message, "alerts");
    size_t first = json_array_size(alerts);
    (void)put_outages(out, alerts, first, max);
    for (; first > 0; first--) {
        put_alert(out, json_array_get(alerts, first - 1));
        if (out->len > max) {
            break;
        }
    }
    mu_buf_clear(out);
    size_t kept = put_outages(out, alerts, first, max);
    for (size_t i = first; i < json_array_size(alerts); i++) {
        put_alert(out, json_array_get(alerts, i));
    }
    size_t missing = first - kept + (size_t)plug_number(message, "dropped");
    if (missing > 0) {
        (void)mu_buf_printf(
            out, "Earlier alerts that are left out: %zu\nMore: muster history\n",
            missing);
    }
}

/* The title goes into headers. Mail and ntfy would decode a word that begins with "=?".
 */
static void write_title(struct mu_buf *out, const json_t *message)
{
    const json_t *alerts = json_object_get(message, "alerts");
    const json_t *shown = json_array_get(alerts, 0), *one;
    size_t i, count = json_array_size(alerts);
    json_array_foreach (alerts, i, one) { /* prefer a problem that has not ended */
        if (json_object_get(shown, "until") != NULL ||
            strcmp(plug_text(one, "key"), plug_text(shown, "key")) == 0) {
            shown = one;
        }
    }
    const char *text = count > 0 ? plug_text(shown, "text") : "too many alerts";
    (void)mu_buf_printf(out, "[%s] %s: %.100s%s", plug_text(message, "cluster"),
                        label_of(shown), text, strlen(text) > 100 ? "..." : "");
    if (count > 1) {
        (void)mu_buf_printf(out, " (and %zu more)", count - 1);
    }
    for (char *c = out->data; *c != '\0'; c++) {
        if (*c < ' ' || *c > '~' || (c[0] == '=' && c[1] == '?')) {
            *c = '_';
        }
    }
}

/* ---- kinds ---- */

static size_t on_read(char *out, size_t size, size_t count, void *arg)
{
    struct mu_buf *body = arg;
    size_t len = size * count < body->len ? size * count : body->len;
    memcpy(out, body->data, len);
    mu_buf_consume(body, len);
    return len;
}

static size_t on_answer(char *data,
                        size_t size,
                        size_t count,
                        void *arg) /* NOLINT(readability-non-const-parameter) */
{
    (void)data, (void)arg;
    return size * count;
}

static void prepare_mail(struct transfer *t, int64_t wall_ms)
{
    const char *from = plug_text(t->receiver, "from"), *to = plug_text(t->receiver, "to");
    char date[64];
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %T +0000",
                   gmtime_r(&(time_t){wall_ms / 1000}, &(struct tm){0}));
    (void)mu_buf_printf(
        &t->body,
        "Date: %s\r\nFrom: %s\r\nSubject: %s\r\nMessage-ID: <%lld.%d.%s>\r\n"
        "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
        "Content-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: "
        "base64\r\nTo:",
        date, from, t->title.data, (long long)wall_ms, (int)getpid(), from);
    for (; *to != '\0'; to += *to == ',') {
        mu_auto_free char *one = mu_xstrndup(to, strcspn(to, ","));
        t->list = curl_slist_append(t->list, one);
        to += strlen(one);
        (void)mu_buf_printf(&t->body, " %s%s\r\n", one, *to == ',' ? "," : "\r\n");
    }
    /* In Base64, no line is too long or begins with a dot. */
    for (size_t at = 0; at < t->text.len; at += MAIL_LINE_BYTES) {
        base64_append(&t->body, t->text.data + at,
                      strnlen(t->text.data + at, MAIL_LINE_BYTES), BASE64_PADDED);
        (void)mu_buf_puts(&t->body, "\r\n");
    }
    /* A relay without a login gets what mail servers give each other (RFC 7435): TLS if
     * it is offered, with any certificate. */
    bool is_strict = json_object_get(t->receiver, "password") != NULL ||
                     json_object_get(t->receiver, "trust") != NULL ||
                     strncmp(plug_text(t->receiver, "url"), "smtps:", 6) == 0;
    SET(t, USE_SSL, (long)(is_strict ? CURLUSESSL_ALL : CURLUSESSL_TRY));
    SET(t, SSL_VERIFYPEER, is_strict ? 1L : 0L);
    SET(t, SSL_VERIFYHOST, is_strict ? 2L : 0L);
    SET(t, MAIL_FROM, from);
    SET(t, MAIL_RCPT, t->list);
    SET(t, UPLOAD, 1L);
    SET(t, READFUNCTION, on_read);
    SET(t, READDATA, &t->body);
}

/* Slack's links and mentions are between < and >. */
static json_t *slack_body(const struct transfer *t, const char *cluster)
{
    MU_AUTO_BUF(out, BODY_MAX);
    mu_auto_free char *text = mu_xasprintf("[%s] %s", cluster, mu_buf_str(&t->text));
    for (const char *c = text; *c != '\0'; c++) {
        const char same[] = {*c, '\0'};
        (void)mu_buf_puts(&out, *c == '<'   ? "&lt;"
                                : *c == '>' ? "&gt;"
                                : *c == '&' ? "&amp;"
                                            : same);
    }
    return json_pack("{s:s,s:b,s:b,s:s,s:b,s:b}", "text", out.data, "mrkdwn", 0,
                     "link_names", 0, "parse", "none", "unfurl_links", 0, "unfurl_media",
                     0);
}

static void prepare_post(struct transfer *t, const char *kind, json_t *message)
{
    if (strcmp(kind, "ntfy") == 0) {
        mu_auto_free char *title = mu_xasprintf("Title: %s", t->title.data);
        t->list = curl_slist_append(t->list, title);
        t->list = curl_slist_append(t->list, "Content-Type: text/plain; charset=utf-8");
        SET(t, COPYPOSTFIELDS, mu_buf_str(&t->text));
    } else {
        (void)json_object_set_new(message, "title", json_string(t->title.data));
        (void)json_object_set_new(message, "text", json_string(mu_buf_str(&t->text)));
        json_auto_t *body = strcmp(kind, "slack") == 0
                                ? slack_body(t, plug_text(message, "cluster"))
                                : json_incref(message);
        mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
        t->list = curl_slist_append(t->list, "Content-Type: application/json");
        SET(t, COPYPOSTFIELDS, text);
    }
    SET(t, HTTPHEADER, t->list);
}

static void prepare_connection(struct transfer *t)
{
    const char *password = plug_text(t->receiver, "password");
    mu_auto_free char *trust = mu_xstrdup(plug_text(t->receiver, "trust"));
    struct curl_blob blob = {trust, strlen(trust), CURL_BLOB_COPY};
    /* The master has checked the scheme, and libcurl follows no redirect by default. */
    SET(t, URL, plug_text(t->receiver, "url"));
    SET(t, USERAGENT, "Muster");
    SET(t, WRITEFUNCTION, on_answer);
    if (blob.len > 0) {
        SET(t, CAINFO_BLOB, &blob);
    }
    if (json_object_get(t->receiver, "user") != NULL) {
        SET(t, USERNAME, plug_text(t->receiver, "user"));
        SET(t, PASSWORD, password);
    } else if (password[0] != '\0') {
        SET(t, HTTPAUTH, (long)CURLAUTH_BEARER);
        SET(t, XOAUTH2_BEARER, password);
    }
}

static int report(const char *failure)
{
    json_auto_t *answer = json_pack("{s:s*}", "failure", failure);
    return json_dumpfd(answer, STDOUT_FILENO, 0) < 0 || failure != NULL;
}

int main(int argc, char **argv)
{
    /* A late message of a dead leader must not follow those of the next leader. */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    json_auto_t *order = argc == 2 ? json_loadf(stdin, 0, NULL) : NULL;
    if (order == NULL) {
        return report("only the master runs this program");
    }
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return report("libcurl does not start");
    }
    json_t *message = json_object_get(order, "message");
    bool is_mail = strcmp(argv[1], "mail") == 0;
    struct transfer t = {.curl = curl_easy_init(),
                         .receiver = json_object_get(order, "receiver")};
    t.title.max = t.text.max = t.body.max = BODY_MAX;
    write_title(&t.title, message);
    write_text(&t.text, message, is_mail ? BODY_MAX : CHAT_MAX);
    prepare_connection(&t);
    if (is_mail) {
        prepare_mail(&t, plug_number(order, "now"));
    } else if (strcmp(argv[1], "heartbeat") != 0) {
        prepare_post(&t, argv[1], message);
    }
    CURLcode code = t.code != CURLE_OK ? t.code : curl_easy_perform(t.curl);
    long status = 0;
    (void)curl_easy_getinfo(t.curl, CURLINFO_RESPONSE_CODE, &status); /* or it stays 0 */
    mu_auto_free char *refusal =
        mu_xasprintf("the server answers with the status %ld", status);
    int rc = report(code == CURLE_USE_SSL_FAILED ? "the mail server offers no TLS"
                    : code == CURLE_LOGIN_DENIED ? "the mail server refuses the login"
                    : code == CURLE_PEER_FAILED_VERIFICATION
                        ? "the server's certificate is not trusted: see --trust"
                    : code != CURLE_OK && status < 400 ? curl_easy_strerror(code)
                    : status / 100 != 2                ? refusal
                                                       : NULL);
    curl_easy_cleanup(t.curl);
    curl_slist_free_all(t.list);
    curl_global_cleanup();
    mu_buf_release(&t.title);
    mu_buf_release(&t.text);
    mu_buf_release(&t.body);
    return rc;
}
