/* See own_answers.h. */
#include "own_answers.h"

#include <inttypes.h>

#include "answers.h"
#include "kit/alloc.h"
#include "metrics.h"

#define SEE_FLAG " The gateway's flag for that is --gateway_header_limit."
/* Scanners send malformed requests all day. */
#define WARNING_PAUSE_MS ((uint64_t)10 * 60 * 1000)

static const struct {
    const char *name, *status, *text;
    const char *headers; /* arguments of "http-request return", or NULL */
} own_answers[HAP_REASONS] = {
    [HAP_BAD_REQUEST] =
        {"bad_request", "400",
         "The request is not valid, or its headers or cookies are too large." SEE_FLAG,
         NULL},
    [HAP_SLOW_CLIENT] = {"slow_client", "408", "The request has not arrived in time.",
                         NULL},
    [HAP_INTERNAL_ERROR] =
        {"internal_error", "500",
         "The gateway has failed. The headers may be too large." SEE_FLAG, NULL},
    [HAP_BAD_ANSWER] =
        {"bad_answer", "502",
         "The app has given no valid answer, or its headers are too large." SEE_FLAG,
         NULL},
    [HAP_NO_INSTANCE] = {"no_instance", "503", "No instance of the app is available.",
                         NULL},
    [HAP_SLOW_ANSWER] = {"slow_answer", "504", "The app has not answered in time.", NULL},
    [HAP_UNCLEAR] = {"unclear_address", "400",
                     "Servers read this address in different ways.", NULL},
    [HAP_NOT_ALLOWED] = {"not_allowed", "403", "Your network may not use this address.",
                         NULL},
    [HAP_NO_ROUTE] = {"no_route", "404", "No app has this host name and path.", NULL},
    [HAP_TOO_MANY] = {"too_many", "429", "Your address has too many open requests.",
                      NULL},
    [HAP_LARGE_HEADERS] = {"large_headers", "431",
                           "The headers or cookies are too large." SEE_FLAG, NULL},
    [HAP_REDIRECT] = {.name = "redirect"},
    [HAP_CHALLENGE] = {.name = "challenge"},
    [HAP_UNAUTHORIZED] =
        {"unauthorized", "401", "This site needs a user name and a password.",
         " hdr www-authenticate 'Basic realm=\"Restricted\", charset=\"UTF-8\"'"},
    [HAP_MAINTENANCE] = {"maintenance", "503", "This site is down for maintenance.",
                         " hdr retry-after %[var(txn.maintenance),field(3,:)] hdr "
                         "cache-control no-store"},
    [HAP_OVER_LIMIT] = {"over_limit", "429", "Your address has sent too many requests.",
                        " hdr retry-after 60 hdr cache-control no-store"},
};

/* For a request whose head it cannot read, HAProxy has only its built-in page. */
void hap_write_pages(struct mu_buf *out)
{
    for (size_t i = 0; i < HAP_PAGES; i++) {
        (void)mu_buf_printf(out,
                            "    http-error status %s content-type text/plain string "
                            "\"%s\\n\" hdr cache-control no-cache\n",
                            own_answers[i].status, own_answers[i].text);
    }
}

/* Only the client's address can be the key without tracking each request. A table keeps
 * its first character, so it has at most 17 entries. Each reason has a table, because
 * src_inc_gpc(), which takes an index, crashes HAProxy 2.6. */
void hap_write_answer_tables(struct mu_buf *out)
{
    for (size_t i = 0; i < HAP_REASONS; i++) {
        (void)mu_buf_printf(
            out,
            "backend %s from tcp\n    stick-table type string len 1 size 32 store gpc0\n",
            own_answers[i].name);
    }
}

void hap_write_count(struct mu_buf *out,
                     const char *stage,
                     enum hap_reason reason,
                     const char *when)
{
    (void)mu_buf_printf(out, "    %s set-var(txn.count) src_inc_gpc0(%s) if %s\n", stage,
                        own_answers[reason].name, when);
}

/* Each answer of an instance sets txn.took. */
void hap_write_failure_counts(struct mu_buf *out)
{
    for (enum hap_reason i = HAP_SLOW_CLIENT; i < HAP_PAGES; i++) {
        mu_auto_free char *when = plug_format("{ status %s } !{ var(txn.took) -m found }",
                                              own_answers[i].status);
        hap_write_count(out, "http-after-response", i, when);
    }
}

void hap_write_refusal(struct mu_buf *out, enum hap_reason reason, const char *when)
{
    const char *headers = own_answers[reason].headers;
    hap_write_count(out, "http-request", reason, when);
    (void)mu_buf_printf(out,
                        "    http-request return status %s content-type text/plain "
                        "string \"%s\\n\"%s if %s\n",
                        own_answers[reason].status, own_answers[reason].text,
                        headers != NULL ? headers : "", when);
}

static void
raise_counter(const struct mu_host *host, const char *name, uint64_t now, uint64_t *last)
{
    host->counter_add(host, name, (double)(now > *last ? now - *last : 0));
    *last = now;
}

/* HAProxy's own page cannot name the flag, and its counter does not tell the cause. */
static void warn_of_bad_requests(struct hap_answer_counts *last,
                                 const struct mu_host *host,
                                 uint32_t header_bytes,
                                 uint64_t count)
{
    uint64_t now_ms = host->now_ms(host);
    uint64_t known = last->answers[HAP_BAD_REQUEST] + last->answers[HAP_LARGE_HEADERS];
    last->untold += count > known ? count - known : 0;
    if (last->untold > 0 && now_ms >= last->next_warning_ms) {
        host->log(host, MU_WARN,
                  "the gateway has refused requests that were malformed or had too large "
                  "headers",
                  "count=%" PRIu64 " limit_bytes=%" PRIu32 " flag=--gateway_header_limit",
                  last->untold, header_bytes);
        last->untold = 0;
        last->next_warning_ms = now_ms + WARNING_PAUSE_MS;
    }
}

char *hap_frontend_commands(bool with_answers)
{
    MU_AUTO_BUF(lines, 4096);
    (void)mu_buf_puts(&lines, HAP_FRONTENDS_COMMAND "\n");
    for (size_t i = 0; with_answers && i < HAP_REASONS; i++) {
        (void)mu_buf_printf(&lines, "show table %s\n", own_answers[i].name);
    }
    (void)mu_buf_puts(&lines, with_answers ? HAP_FRONTENDS_COMMAND "\nshow info\n" : "");
    return mu_buf_take(&lines);
}

void hap_count_answers(struct hap_answer_counts *last,
                       const struct mu_host *host,
                       const struct hap_edge *edge,
                       char *answers)
{
    enum { REQUEST_ERRORS = 12, FIELDS };
    uint64_t sums[HAP_REASONS] = {0};
    /* A line is "0x55d0: key=1 use=0 exp=0 gpc0=7". */
    for (size_t i = 0; i < HAP_REASONS; i++) {
        const char *at = hap_next_answer(&answers);
        while (at != NULL && (at = strstr(at, " gpc0=")) != NULL) {
            at += strlen(" gpc0=");
            sums[i] += hap_number(at);
        }
    }
    char *frontends = hap_next_answer(&answers);
    const char *lost = strstr(answers, "\nDroppedLogs: ");
    if (frontends == NULL || lost == NULL) {
        return;
    }
    /* No rule runs for a request that HAProxy cannot read. */
    for (char *line; (line = hap_next_line(&frontends)) != NULL;) {
        char *f[FIELDS];
        if (hap_split(line, ',', f, FIELDS) == FIELDS) {
            sums[HAP_BAD_REQUEST] += hap_number(f[REQUEST_ERRORS]);
        }
    }
    warn_of_bad_requests(last, host, edge->header_bytes,
                         sums[HAP_BAD_REQUEST] + sums[HAP_LARGE_HEADERS]);
    for (size_t i = 0; i < HAP_REASONS; i++) {
        mu_auto_free char *name =
            plug_format("traffic/gateway/%s/answers_total", own_answers[i].name);
        raise_counter(host, name, sums[i], &last->answers[i]);
    }
    raise_counter(host, "traffic/gateway/log_lines_lost_total",
                  hap_number(strchr(lost, ' ') + 1), &last->lost_lines);
}
