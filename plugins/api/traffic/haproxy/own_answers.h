/* The answers that a gateway makes itself: their pages, the rules that count them, and
 * their metrics. Loop thread. */
#ifndef HAP_OWN_ANSWERS_H
#define HAP_OWN_ANSWERS_H

#include <muster/buf.h>
#include <muster/host.h>

#include "edge.h"

enum hap_reason {
    HAP_BAD_REQUEST,
    HAP_SLOW_CLIENT,
    HAP_INTERNAL_ERROR,
    HAP_BAD_ANSWER,
    HAP_NO_INSTANCE,
    HAP_SLOW_ANSWER,
    HAP_PAGES, /* HAProxy gives the answers above by itself, and rules give the rest */
    HAP_UNCLEAR = HAP_PAGES,
    HAP_NOT_ALLOWED,
    HAP_NO_ROUTE,
    HAP_TOO_MANY,
    HAP_LARGE_HEADERS,
    HAP_REDIRECT,
    HAP_CHALLENGE,
    HAP_UNAUTHORIZED,
    HAP_MAINTENANCE,
    HAP_OVER_LIMIT,
    HAP_REASONS
};

/* For each section "defaults". */
void hap_write_pages(struct mu_buf *out);
/* For those of the HTTP backends. */
void hap_write_failure_counts(struct mu_buf *out);
/* Sections of their own. */
void hap_write_answer_tables(struct mu_buf *out);
/* Count the requests that meet the condition. `stage` is such as "http-request". */
void hap_write_count(struct mu_buf *out,
                     const char *stage,
                     enum hap_reason reason,
                     const char *when);
/* Count them, and answer with the reason's page. */
void hap_write_refusal(struct mu_buf *out, enum hap_reason reason, const char *when);

/* Return HAP_FRONTENDS_COMMAND, and perhaps the questions about these answers. The caller
 * frees the text. */
char *hap_frontend_commands(bool with_answers);
/* A worker's counters at the last look. */
struct hap_answer_counts {
    uint64_t answers[HAP_REASONS], lost_lines;
    uint64_t untold; /* bad requests since the last warning */
    uint64_t next_warning_ms;
};
/* Take the worker's answers to those questions, if there are any. A warning about bad
 * requests names the edge's limit for headers. */
void hap_count_answers(struct hap_answer_counts *last,
                       const struct mu_host *host,
                       const struct hap_edge *edge,
                       char *answers);

#endif
