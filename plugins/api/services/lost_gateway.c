/* See lost_gateway.h. */
#include "lost_gateway.h"

#include <muster/findings.h>

#include "kit/alloc.h"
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
        g->may_return = true;
    } else if (g->host == NULL) {
        g->host = plug_strdup(a->hostname);
        g->is_shut_down = a->unwell != NULL;
    }
}

bool svl_lost_gateway_tell(struct svl_lost_gateway *g,
                           const struct svl_leader *l,
                           const struct mu_problem_reader *reader,
                           const char *app_id)
{
    if (g->leader == NULL) {
        g->leader = l;
        (void)l->core->query(l->core, MU_Q_AGENTS, NULL, note_lost_router, g);
        (void)l->core->query(l->core, MU_Q_UNREACHABLE_AGENTS, NULL, note_lost_router, g);
    }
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
