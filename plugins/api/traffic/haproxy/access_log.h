/* The gateway's access log. HAProxy prints the lines, and only the agent writes the file,
 * so it cannot grow while no agent runs. At half of the limit, the file becomes PATH.1.
 * Loop thread. The writes block, but nothing is synced. */
#ifndef HAP_ACCESS_LOG_H
#define HAP_ACCESS_LOG_H

#include <muster/buf.h>
#include <muster/host.h>

#include "edge.h"

/* Zero it, and set the first two members. */
struct hap_access_log {
    const struct mu_host *host;
    struct hap_edge edge;
    struct mu_buf lines;
    size_t line_count;
    int status; /* of the last write */
};

/* Take a line of HAProxy's output. Returns false if it is no line of the log. */
bool hap_log_take(struct hap_access_log *log, const char *line);
/* Write the lines that wait, and free their memory. */
void hap_log_flush(struct hap_access_log *log);
/* Append a sentence and a blank, if the last write has failed. */
void hap_log_problem(const struct hap_access_log *log, struct mu_buf *out);

#endif
