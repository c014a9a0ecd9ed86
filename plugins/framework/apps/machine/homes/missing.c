/* See missing.h. */
#include "machine/homes/missing.h"

#include <string.h>

#include "base/alloc.h"
#include "launch/task_info.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/homes/resources.h"
#include "machine/homes/settle.h"
#include "machine/machine.h"

void missing_begin(struct scheduler *s)
{
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        /* The other homes may not have been made yet. */
        if (h->state == HOME_MADE && h->has_data && h->restore.count == 0) {
            mu_auto_free char *key = mu_xasprintf("%s %s", h->agent_id.s, h->key);
            mu_omap_put(&s->homes.unreported, key, s);
        }
    }
}

void missing_on_report(struct scheduler *s, const struct mu_agent_info *agent)
{
    /* An agent whose disk is full reports no resources at all. */
    if (mu_resources_empty(&agent->resources)) {
        return;
    }
    mu_auto_free char *prefix = mu_xasprintf("%s ", agent->id.s);
    size_t len = strlen(prefix);
    const struct mu_omap_entry *e;
    while ((e = mu_omap_lower_bound(&s->homes.unreported, prefix)) != NULL &&
           strncmp(e->key, prefix, len) == 0) {
        struct sched_home *h = home_get(s, e->key + len);
        (void)mu_omap_remove(&s->homes.unreported, e->key);
        if (h == NULL || h->state != HOME_MADE ||
            strcmp(h->agent_id.s, agent->id.s) != 0 ||
            home_is_in(&agent->resources, h->id.s)) {
            continue;
        }
        emit_log(s, MU_WARN,
                 "the registry has persistent volumes that their agent does not have any "
                 "more: app=%s host=%s home=%s",
                 h->app_id, h->host, h->id.s);
        h->is_missing = true;
        struct sched_app *a = app_get(s, h->app_id);
        if (a != NULL) {
            app_mark_dirty(s, a);
        }
    }
}

void missing_settle(struct scheduler *s, const char *app_id, uint32_t count)
{
    uint32_t present = 0, missing = 0;
    for (const struct sched_home *h = homes_first(s, app_id); h != NULL;
         h = homes_next(s, h)) {
        present += h->state != HOME_GIVEN_UP && !h->is_missing;
        missing += h->state != HOME_GIVEN_UP && h->is_missing;
    }
    /* Without any home, an app that is scaled to 0 and back would start empty unasked. */
    uint32_t needed = count > 0 ? count : 1;
    for (struct sched_home *h = homes_first(s, app_id), *next;
         h != NULL && missing > 0 && present + missing > needed; h = next) {
        next = homes_next(s, h);
        if (h->is_missing && h->state == HOME_MADE && h->task == NULL &&
            !h->is_being_given_up) {
            missing--;
            home_forget(s, h);
            s->demand.new_work = true; /* another home may get its instance */
        }
    }
}

void missing_put_waiting(const struct sched_home *h, struct mu_buf *out)
{
    mu_auto_free char *path = app_id_safe_path(h->app_id);
    (void)mu_buf_printf(
        out,
        "the instance waits for a decision, because its volumes are not on %s "
        "any more ('muster volume restore %s' brings kept data back, and "
        "'muster volume delete %s.%s' starts it with empty volumes)",
        h->host, h->app_id, path, h->id.s);
}
