/* Turns the current worker's counters into counts of requests for each instance.
 * plugins/extension/history/README.md says what counts, and why.
 *
 * The counters of a server tell most of it. The rules of config.c note the rest in a
 * stick table. Only the growth since the last look is reported, through the model's
 * `counted`. The work is in proportion to the pools that have had traffic. No I/O. */
#ifndef HAP_REQUESTS_H
#define HAP_REQUESTS_H

#include <muster/buf.h>

#include "model.h"

#define HAP_NOTES "notes"
#define HAP_NOTES_COMMAND "show table " HAP_NOTES

/* Tell of a backend's sessions: all so far, and the open ones. */
void hap_requests_notice(struct hap_pool *p, uint64_t sessions, uint64_t open);
/* Write the questions about the pools that have had sessions, or about those with a
 * release or recent failures. There may be none. */
void hap_requests_ask(const struct hap_model *m, bool only_urgent, struct mu_buf *out);
/* Take the answer to one of those questions, or to any "show stat". */
void hap_requests_take(struct hap_model *m, char *answer);
/* A new worker counts from zero. */
void hap_requests_reset(struct hap_model *m);

#endif
