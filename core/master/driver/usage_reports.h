/* Collects, on the leading master, the reports of agents about the CPU and memory usage
 * of their tasks.
 *
 * Agents report only on demand. Each query makes the agents report for one more minute. A
 * minute after the last query, this module forgets all reports. So the reports cost
 * nothing while no client reads them. Use this module only on the event loop's thread. */
#ifndef MU_MASTER_DRIVER_USAGE_REPORTS_H
#define MU_MASTER_DRIVER_USAGE_REPORTS_H

#include <muster/kind/api.h>

struct link_server;
struct master;
struct mu_msg;
struct usage_reports;

struct usage_reports_config { /* all borrowed */
    const struct mu_host *host;
    const struct master *machine;
    struct link_server *links;
};

struct usage_reports *usage_reports_create(const struct usage_reports_config *cfg);
/* Store a USAGE message that arrived on this link. */
void usage_reports_take(struct usage_reports *u, uint64_t link, const struct mu_msg *msg);
/* Answer MU_Q_USAGE. The caller checks that this master leads. */
int usage_reports_query(struct usage_reports *u,
                        const char *agent_id,
                        mu_row_cb cb,
                        void *arg);
/* Forget all reports, because this master does not lead any more. */
void usage_reports_clear(struct usage_reports *u);
/* Call this after usage_reports_clear(). u may be NULL. */
void usage_reports_destroy(struct usage_reports *u);

#endif
