/* GET /muster/logs: the leader decides which tasks the person may read, asks the agents,
 * and merges their lines. Loop thread. */
#ifndef LOGS_LEADER_H
#define LOGS_LEADER_H

#include <muster/kind/api.h>

#define LG_AGENT_PATH "/muster/log-search"

enum { LG_SEARCHES_MAX = 4 };

struct lg_leader {
    const struct mu_host *host;
    const struct mu_core *core;
    struct lg_query *queries[LG_SEARCHES_MAX];
};

void lg_on_query(void *leader,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
void lg_leader_stop(struct lg_leader *l);

#endif
