/* See way_back.h. */
#include "machine/homes/way_back.h"

#include <string.h>

#include "apps/moves.h"
#include "base/alloc.h"
#include "machine/homes/rows.h"
#include "machine/machine.h"

const struct sched_home *
way_back_former(const struct scheduler *s, const struct sched_home *h, const char *id)
{
    const char *dot = strrchr(id, '.');
    for (const struct sched_home *o = homes_first(s, h->app_id); o != NULL && dot != NULL;
         o = homes_next(s, o)) {
        if (strcmp(o->id.s, dot + 1) == 0 && o->state == HOME_GIVEN_UP && o->keeps_data &&
            o->number == h->number && strcmp(o->agent_id.s, h->agent_id.s) != 0) {
            return o;
        }
    }
    return NULL;
}

struct former_search {
    const struct sched_home *home;
    bool has_resources, is_whole;
};

static void on_former_agent(void *arg, const void *row)
{
    struct former_search *x = arg;
    const struct mu_agent_row *a = row;
    if (strcmp(a->id, x->home->agent_id.s) == 0) {
        x->has_resources = !mu_resources_empty(a->total_detailed);
        x->is_whole = mu_resources_contains(a->total_detailed, &x->home->resources);
    }
}

const char *way_back_obstacle(const struct scheduler *s,
                              const struct sched_home *h,
                              const struct sched_home *former)
{
    static const char released[] = "the old host has released its volumes";
    if (!h->is_switched || h->has_data) {
        return "a process may have run on the new host";
    }
    if (former == NULL || former->is_clearing || former->is_missing ||
        s->cfg.query_master == NULL) {
        return released;
    }
    const struct known_host *host = mu_omap_get(&s->hosts.all, former->agent_id.s);
    if (host == NULL || (host->state & MU_HOST_IS_CONNECTED) == 0) {
        return "the old host is not connected";
    }
    /* An earlier leader may have cleared the home, which its record does not show. */
    struct former_search x = {.home = former};
    (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENTS, former->agent_id.s,
                              on_former_agent, &x);
    if (!x.has_resources || !leaving_takes_tasks(s, host)) {
        return "the old host takes no tasks";
    }
    return x.is_whole ? NULL : released;
}

void way_back_note_failure(struct sched_home *h, const char *message)
{
    if (h != NULL && h->is_switched) {
        h->start_failures++;
        mu_text_set(&h->start_failure, message);
    }
}

int way_back_query(const struct scheduler *s,
                   const char *former_id,
                   mu_row_cb cb,
                   void *arg)
{
    int rows = 0;
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        if (!h->is_switched || h->state == HOME_GIVEN_UP) {
            continue;
        }
        struct home_row r;
        home_row_make(h, &r);
        const struct plug_start_row row = {
            .home = r.row,
            .failures = h->start_failures,
            .failure = h->start_failure,
            .obstacle = way_back_obstacle(s, h, way_back_former(s, h, former_id))};
        cb(arg, &row);
        home_row_release(&r);
        rows++;
    }
    return rows;
}
