/* See refusal_metrics.h. */
#include "process/refusal_metrics.h"

#include "host/host.h"
#include "http/http_server.h"

void refusal_metrics(struct http_server *http, struct rt_host *services)
{
    static const char *const names[HTTP_RESOURCE_COUNT] = {
        [HTTP_RESOURCE_CONNECTIONS] = "http/refused/connections",
        [HTTP_RESOURCE_STREAMS] = "http/refused/streams",
        [HTTP_RESOURCE_BODIES] = "http/refused/bodies",
        [HTTP_RESOURCE_ANSWERS] = "http/refused/answers",
    };
    struct http_server_stats stats;
    http_server_stats(http, &stats);
    for (size_t i = 0; i < HTTP_RESOURCE_COUNT; i++) {
        rt_host_gauge(services, names[i], (double)stats.refused[i]);
    }
}
