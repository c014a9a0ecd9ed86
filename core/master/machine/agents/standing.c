/* See standing.h. */
#include "master/machine/agents/standing.h"

#include "master/machine/agents/addresses.h"
#include "master/machine/structs.h"

struct plug_standing master_agent_standing(const void *master, const char *agent_id)
{
    const struct master *m = master;
    const struct master_agent *a =
        m->leadership != NULL ? mu_map_get(&m->leadership->agents, agent_id) : NULL;
    if (a == NULL) {
        return (struct plug_standing){PLUG_AGENT_UNKNOWN, "", 0};
    }
    return (struct plug_standing){
        .presence = a->state == AGENT_GONE     ? PLUG_AGENT_GONE
                    : a->state == AGENT_ACTIVE ? PLUG_AGENT_CONNECTED
                                               : PLUG_AGENT_AWAY,
        .hostname = a->info.hostname != NULL ? a->info.hostname : "",
        .port = a->info.port,
    };
}

struct plug_agent_claim master_agent_claim(const void *master, const struct mu_msg *msg)
{
    const struct master *m = master;
    struct plug_agent_claim claim = {"", "", 0, msg->type == MU_MSG_REGISTER};
    if (msg->agent == NULL || msg->agent->hostname == NULL || m->leadership == NULL) {
        return claim; /* the machine refuses the message */
    }
    claim.hostname = msg->agent->hostname;
    claim.port = msg->agent->port;
    if (claim.is_new) {
        const struct master_agent *old = master_address_find(m, msg->agent);
        claim.agent_id = old != NULL && old->state != AGENT_GONE ? old->info.id.s : "";
    } else {
        claim.agent_id = msg->agent->id.s;
    }
    return claim;
}
