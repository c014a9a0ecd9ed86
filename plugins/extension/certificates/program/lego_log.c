/* See lego_log.h. */
#include "lego_log.h"

#include <errno.h>

#include <muster/time.h>

#include "authority.h"
#include "kit/files.h"
#include "steps.h"

/* Without a Retry-After, lego waits at most 30 seconds before it repeats a request. */
enum { OWN_WAIT_MAX_MS = 30 * 1000, QUOTE_MAX = 600 };

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* The text behind the first `mark`, or "". */
static const char *behind(const char *text, const char *mark)
{
    const char *at = strstr(text, mark);
    return at != NULL ? at + strlen(mark) : "";
}

/* The first URL of the CA's server in the text, or NULL. */
static const char *find_url(const char *text, const char *directory)
{
    size_t len = strlen(directory) - strlen(behind(behind(directory, "//"), "/"));
    mu_auto_free char *server = mu_xstrndup(directory, len);
    return strstr(text, server);
}

/* The whole seconds of a duration as Go prints it, such as 28h0m1.5s or 500ms. */
static int64_t duration_ms(const char *text)
{
    uint64_t seconds = 0;
    for (; *text >= '0' && *text <= '9'; text++) {
        uint64_t count = plug_scan_u64(&text);
        text += strspn(text, ".0123456789");
        if (*text == '\0' || strchr("hms", *text) == NULL || text[1] == 's') {
            break;
        }
        seconds += count * (*text == 'h' ? 3600 : *text == 'm' ? 60 : 1);
    }
    return (int64_t)(seconds < INT32_MAX ? seconds : INT32_MAX) * 1000;
}

void crt_log_add(struct crt_log *log, const char *line)
{
    enum { STAMP = sizeof("2026/01/01 00:00:00") };
    const char *wait = "";
    if (strlen(line) > STAMP && line[4] == '/') { /* version 4 */
        line += STAMP;
        bool is_debug = begins_with(line, "[DEBUG]");
        wait = is_debug ? behind(line, "retrying in ") : "";
        log->is_in_progress =
            is_debug || begins_with(line, "[INFO]") || begins_with(line, "[WARN]");
    } else if (begins_with(line, "time=")) { /* version 5 */
        line = behind(line, " level=");
        wait = behind(behind(line, "retrying request"), "timeout=");
        log->is_in_progress =
            !begins_with(line, "ERROR") && strstr(line, "Cloudflare: ") == NULL;
    }
    /* The clients of some DNS providers log their waits in the same words. */
    if (duration_ms(wait) > OWN_WAIT_MAX_MS && find_url(line, log->directory) != NULL) {
        log->wait_ms = duration_ms(wait);
    }
    /* Before lego repeats a request, only a warning has the CA's words. */
    if (!log->is_in_progress ||
        strstr(behind(line, "retry: "), "error:rateLimited") != NULL) {
        (void)mu_buf_printf(&log->errors, "%s%s", log->errors.len > 0 ? " " : "",
                            line + strspn(line, "\t"));
    }
}

bool crt_log_lacks_account(struct crt_log *log)
{
    return strstr(mu_buf_str(&log->errors), "error:accountDoesNotExist") != NULL;
}

static void hide_variables(char *text, const json_t *input)
{
    const char *name;
    const json_t *value;
    json_object_foreach (plug_get(input, INPUT.variables), name, value) {
        size_t len = json_string_length(value);
        for (char *at = text;
             len > 4 && (at = strstr(at, json_string_value(value))) != NULL; at += len) {
            memset(at, '*', len);
        }
    }
}

static const char unreachable[] = "the leader cannot reach the CA, or does not trust it";

static const char *cause_of(const char *words)
{
    /* The first match counts. The types of errors are those of RFC 8555, section 6.7. */
    static const char *const causes[][2] = {
        {"error:rateLimited", "the CA refuses: one of its rate limits is reached"},
        {"error:serverInternal", "the CA has an internal error"},
        {"HTTP status 5", "the CA has an internal error"},
        {"error:rejectedIdentifier", "the CA refuses this name"},
        {"error:caa", "the CA refuses: a CAA record of the name forbids it"},
        {"error:connection", "the CA cannot connect to the name's address"},
        {"error:dns", "the CA does not find the name's records in the DNS"},
        {"External Account Binding", "the CA needs --eab-file"},
        {"complete registration", "the CA refuses the account"},
        {"error:unauthorized", "the CA has got a wrong answer to its challenge"},
        {"acme:error:", "the CA refuses the order"},
        {"get directory", unreachable},
        {"unrecognized DNS provider", "this lego lacks the DNS provider"},
        {"credentials information", "the zone lacks a variable of its DNS provider"},
        {"error presenting token", "the DNS provider has not taken the record"},
        {"time limit exceeded", "the DNS record or the certificate has not come in time"},
        {"", "lego has failed"},
    };
    size_t i = 0;
    while (strstr(words, causes[i][0]) == NULL) {
        i++;
    }
    return causes[i][1];
}

/* Let's Encrypt repeats its Retry-After as "retry after 2026-01-02 03:04:05 UTC". Other
 * errors may quote a site or a DNS provider, so only the first error's type counts. */
static int64_t written_time_ms(const char *words)
{
    const char *error = behind(words, "acme:error:"), *at = behind(error, "retry after ");
    if (!begins_with(error, "rateLimited") || strlen(at) < 19) {
        return 0;
    }
    mu_auto_free char *text = mu_xasprintf("%.10sT%.8sZ", at, at + 11);
    int64_t at_ms;
    return mu_time_parse(text, &at_ms, &(struct mu_error){0}) == 0 ? at_ms + 1000 : 0;
}

/* lego 4.9 drops all headers of an answer, so ask the same URL for its Retry-After. */
static int64_t asked_wait_ms(const json_t *input, const char *words)
{
    const char *at = find_url(words, plug_get_text(input, INPUT.directory));
    if (at == NULL ||
        (strstr(words, " 429 ") == NULL && strstr(words, " 503 ") == NULL)) {
        return 0;
    }
    mu_auto_free char *url = mu_xstrndup(at, strcspn(at, " \"'\\"));
    return crt_busy_ms(input, url, strcasestr(words, "POST ") != NULL);
}

json_t *crt_log_explain(struct crt_log *log, const json_t *input, int end)
{
    mu_auto_free char *words = mu_xstrdup(mu_buf_str(&log->errors));
    int64_t retry_at_ms = written_time_ms(words), wait_ms = log->wait_ms;
    if (wait_ms == 0 && retry_at_ms == 0 && end >= 0) {
        wait_ms = asked_wait_ms(input, words);
    }
    const char *cause = end == -EINTR       ? "the order was interrupted"
                        : end == -ETIMEDOUT ? "the order did not finish in time"
                        : wait_ms > 0 && strstr(words, "error:rateLimited") == NULL
                            ? "the CA is busy, and has named a time for the next order"
                            : cause_of(words);
    hide_variables(words, input);
    json_t *quote =
        words[0] != '\0' ? plug_stringn(words, strnlen(words, QUOTE_MAX)) : NULL;
    return json_pack("{s:s,s:o*,s:I,s:I,s:b}", ANSWER.failure.key, cause,
                     ANSWER.quote.key, quote, ANSWER.wait.key, (json_int_t)wait_ms,
                     ANSWER.retry_at.key, (json_int_t)retry_at_ms, ANSWER.unsent.key,
                     cause == unreachable);
}
