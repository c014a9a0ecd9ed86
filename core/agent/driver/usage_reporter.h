/* Sends the usage of all tasks to the master, as long as the master wants it. Use this
 * module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_USAGE_REPORTER_H
#define MU_AGENT_DRIVER_USAGE_REPORTER_H

#include <stdint.h>

struct link_client;
struct mu_host;
struct usage_reporter;
struct usage_sampler;

/* All arguments are borrowed. */
struct usage_reporter *usage_reporter_create(const struct mu_host *host,
                                             struct link_client *link,
                                             const struct usage_sampler *sampler);
/* Handle a WANT_USAGE from the master: send reports on this link for the next for_ms. The
 * first report is sent at once. */
void usage_reporter_want(struct usage_reporter *r, uint64_t link, uint64_t for_ms);
void usage_reporter_stop(struct usage_reporter *r);
/* r may be NULL. */
void usage_reporter_destroy(struct usage_reporter *r);

#endif
