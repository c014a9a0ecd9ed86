/* See room.h. */
#include "machine/hosts/room.h"

#include <string.h>

#include "launch/matcher.h"
#include "machine/hosts/hosts.h"
#include "machine/hosts/request.h"
#include "machine/machine.h"
#include "machine/moves/leaving.h"

bool room_depends_on_others(const struct mu_app *app)
{
    bool yes = false;
    for (size_t i = 0; i < app->constraint_count; i++) {
        uint32_t op = app->constraints[i].op;
        yes = yes || (op != MU_OP_LIKE && op != MU_OP_UNLIKE && op != MU_OP_IS);
    }
    return yes && !app->every_host;
}

struct host_room {
    const char *agent_id;
    struct mu_resources free;
};

static void find_room(void *arg, const void *row)
{
    struct host_room *room = arg;
    const struct mu_agent_row *agent = row;
    if (strcmp(agent->id, room->agent_id) != 0) {
        return;
    }
    mu_resources_copy(&room->free, agent->total_detailed);
    if (mu_resources_subtract(&room->free, agent->used_detailed, NULL) < 0) {
        mu_resources_release(&room->free);
    }
}

bool room_is_on(const struct scheduler *s,
                const struct known_host *h,
                const struct mu_app *def,
                const struct constraint_place *placed,
                size_t placed_count)
{
    if (h == NULL || s->cfg.query_master == NULL || !leaving_takes_tasks(s, h) ||
        (h->state & MU_HOST_IS_CONNECTED) == 0) {
        return false;
    }
    struct host_room room = {.agent_id = h->all.agent_id.s};
    /* Without a row, the host has no room. */
    (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, room.agent_id, find_room,
                              &room);
    struct mu_app whole = *def;
    for (size_t i = 0; i < def->disk_count; i++) {
        whole.disk_milli +=
            def->disks[i].disk == MU_DISK_ROOT ? def->disks[i].size_milli : 0;
    }
    struct match_request in = hosts_request(s, &whole, &h->all);
    in.placed = placed;
    in.placed_count = placed_count;
    in.free = &room.free;
    struct mu_prng prng;
    mu_prng_seed(&prng, 1); /* it only picks ports */
    struct match_result m;
    match_offer(&in, &prng, &m);
    bool is_match = m.matched;
    match_result_release(&m);
    mu_resources_release(&room.free);
    return is_match;
}

bool room_is_low_for_volumes(const struct scheduler *s,
                             const struct mu_app *def,
                             const char *agent_id)
{
    for (size_t i = 0; s->cfg.is_low_on_space != NULL && i < def->disk_count; i++) {
        if (def->disks[i].disk == MU_DISK_ROOT) {
            return s->cfg.is_low_on_space(s->cfg.explain_arg, agent_id);
        }
    }
    return false;
}
