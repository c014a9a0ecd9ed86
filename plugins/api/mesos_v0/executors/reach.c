/* See reach.h. */
#include "executors/reach.h"

#include <string.h>

#include <uv.h>

bool reach_is_local(const char *ip)
{
    /* The loopback interface lists only 127.0.0.1, but Debian gives the host's name the
     * address 127.0.1.1. */
    if (strncmp(ip, "127.", 4) == 0) {
        return true;
    }
    uv_interface_address_t *all = NULL;
    int count = 0;
    if (uv_interface_addresses(&all, &count) < 0) {
        return false;
    }
    bool is_found = false;
    for (int i = 0; i < count && !is_found; i++) {
        char text[V0_IP_MAX];
        is_found = uv_ip_name((const struct sockaddr *)&all[i].address, text,
                              sizeof(text)) == 0 &&
                   strcmp(text, ip) == 0;
    }
    uv_free_interface_addresses(all, count);
    return is_found;
}

/* With --advertise_ip, the agent's address may be on no interface. */
static bool is_own(const char *ip, const struct mu_agent_info *agent)
{
    return strcmp(ip, agent->ip) == 0 || reach_is_local(ip);
}

bool reach_allows(const struct v0_message *m, const struct agent_executor_view *executor)
{
    const char *ip = m->sender.ip;
    if (strcmp(ip, m->source) == 0 || strcmp(ip, executor->ip) == 0) {
        return true;
    }
    /* The announced address may differ from the source of the message for two reasons. A
     * host can have several addresses. And a container can announce a port of the host
     * that is mapped to the container. */
    bool is_from_here = is_own(m->source, executor->agent) ||
                        (m->source[0] != '\0' && strcmp(m->source, executor->ip) == 0);
    return is_from_here && is_own(ip, executor->agent);
}

bool reach_is_same_port(const struct v0_address *x,
                        const struct v0_address *y,
                        const struct mu_agent_info *agent)
{
    /* A program may listen on all addresses of its host. */
    return strcmp(strrchr(x->endpoint, ':'), strrchr(y->endpoint, ':')) == 0 &&
           (strcmp(x->ip, y->ip) == 0 || (is_own(x->ip, agent) && is_own(y->ip, agent)));
}
