/* See lost_gateway.h. */
#include "lost_gateway.h"

#include <muster/findings.h>

#include "kit/alloc.h"
#include "views/absence.h"
#include "views/problem_keys.h"

static void note_lost_router(void *arg, const void *row)
{
    struct svl_lost_gateway *g = arg;
    const struct mu_agent_row *a = row;
    bool is_lost = a->seems_dead || a->silence == MU_SILENCE_NO_ANSWER ||
                   a->unreachable_ms != 0 || a->unwell != NULL;
    /* A new leader does not know what the missing hosts can do. */
    bool may_route = a->routes_traffic || (a->registered_ms == 0 && !a->connected);
    if (!may_route || mu_map_get(svl_feed_peers(g->leader->feed), a->id) != NULL) {
        return;
    }
    if (!is_lost) {
        int64_t now_ms = g->leader->host->wall_ms(g->leader->host);
        /* An agent opens its feed shortly after it has registered. */
        bool is_just_back = a->connected && a->reregistered_ms != 0 &&
                            now_ms - a->reregistered_ms < PLUG_REJOIN_MS;
        g->may_return = true;
        g->is_awaited |= is_just_back || plug_is_rejoining(a, now_ms);
    } else if (g->host == NULL) {
        g->host = plug_strdup(a->hostname);
        g->is_shut_down = a->unwell != NULL;
    }
}

static void search_routers(struct svl_lost_gateway *g, const struct svl_leader *l)
{
    if (g->leader == NULL) {
        g->leader = l;
        (void)l->core->query(l->core, MU_Q_AGENTS, NULL, note_lost_router, g);
        (void)l->core->query(l->core, MU_Q_UNREACHABLE_AGENTS, NULL, note_lost_router, g);
    }
}

bool svl_lost_gateway_is_awaited(struct svl_lost_gateway *g, const struct svl_leader *l)
{
    search_routers(g, l);
    return g->is_awaited;
}

bool svl_lost_gateway_tell(struct svl_lost_gateway *g,
                           const struct svl_leader *l,
                           const struct mu_problem_reader *reader,
                           const char *app_id)
{
    search_routers(g, l);
    if (g->host == NULL || g->may_return) {
        return false;
    }
    const struct mu_finding f = {.key = PLUG_KEY_NO_GATEWAY,
                                 .text = g->host,
                                 .app_id = app_id,
                                 .cause = g->is_shut_down ? MU_CAUSE_EXPECTED : NULL};
    reader->tell(reader->arg, &f, NULL);
    return true;
}
