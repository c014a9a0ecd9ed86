/* See primaries.h. */
#include "primaries.h"

#include <muster/notices.h>

#include "kit/alloc.h"
#include "kit/texts.h"

enum { MINUTE_MS = 60 * 1000, NOTED_MINUTES = 60 };

struct primary {
    char *host;
    char *move; /* a sentence; NULL: this leader has seen no move */
    uint64_t moved_ms;
};

/* Two instances pass for a moment during a switchover. The old one counts until it fails.
 */
static const char *
host_of_primary(const struct svl_roles *roles, const struct svl_app *a, const char *known)
{
    const char *found = NULL;
    for (const struct svl_task *t = a->tasks; t != NULL; t = t->next) {
        if (svl_roles_result(roles, a->def, t->task_id) == MU_ROLE_CHECK_PASSES &&
            (found == NULL || plug_same_text(t->agent->hostname, known))) {
            found = t->agent->hostname;
        }
    }
    return found;
}

void svl_primaries_update(struct svl_primaries *all,
                          const struct mu_host *host,
                          const struct svl_roles *roles,
                          const struct svl_app *a)
{
    if (a == NULL || a->def == NULL) {
        return;
    }
    struct primary *p = mu_map_get(&all->by_app, a->id);
    if (p == NULL) {
        p = PLUG_NEW(struct primary);
        (void)mu_map_add(&all->by_app, a->id, p);
    }
    const char *now = host_of_primary(roles, a, p->host);
    if (now == NULL || plug_same_text(now, p->host)) {
        return;
    }
    if (p->host != NULL) {
        free(p->move);
        p->move =
            plug_format("the primary of %s moved from %s to %s", a->id, p->host, now);
        p->moved_ms = host->now_ms(host);
        mu_notice_tell(host, &(struct mu_notice){.struct_size = sizeof(struct mu_notice),
                                                 .kind = "primary",
                                                 .text = p->move,
                                                 .app_id = a->id});
    }
    mu_text_set(&p->host, now);
}

char *svl_primaries_note(const struct svl_primaries *all,
                         const struct mu_host *host,
                         const char *app_id)
{
    const struct primary *p = mu_map_get(&all->by_app, app_id);
    if (p == NULL || p->move == NULL) {
        return NULL;
    }
    uint64_t minutes = (host->now_ms(host) - p->moved_ms) / MINUTE_MS;
    if (minutes == 0) {
        return plug_format("%s less than a minute ago", p->move);
    }
    return minutes < NOTED_MINUTES ? plug_format("%s %d min ago", p->move, (int)minutes)
                                   : NULL;
}

void svl_primaries_prune(struct svl_primaries *all, const struct mu_map *apps)
{
    mu_map_foreach_safe (e, &all->by_app) {
        if (apps == NULL || mu_map_get(apps, e->key) == NULL) {
            mu_auto_free struct primary *p = mu_map_remove(&all->by_app, e->key);
            free(p->host);
            free(p->move);
        }
    }
    if (all->by_app.count == 0) {
        mu_map_release(&all->by_app);
    }
}
