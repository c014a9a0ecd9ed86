/* Logs that the link to the master is lost. It logs a new reason as a warning, and a
 * repeated reason at debug level. If the agent tries several masters in turn, it warns at
 * most once a minute. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_LINK_NEWS_H
#define MU_AGENT_DRIVER_LINK_NEWS_H

#include <muster/host.h>

/* A zeroed struct is valid. */
struct link_news {
    char *told; /* the last reason in the log; NULL: the link works */
    uint64_t told_ms;
};

void link_news_down(struct link_news *n,
                    const struct mu_host *host,
                    uint64_t link,
                    const char *why,
                    bool has_several_masters);
/* The link works, so the next problem is worth a warning. Also frees the memory. */
void link_news_up(struct link_news *n);

#endif
