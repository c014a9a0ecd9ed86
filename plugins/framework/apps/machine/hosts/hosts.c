/* See hosts.h. */
#include "machine/hosts/hosts.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "machine/apps/apps.h"
#include "machine/hosts/slots.h"
#include "machine/machine.h"

static void tell_apps(struct scheduler *s, const char *id, const struct known_host *h)
{
    mu_omap_foreach (e, &s->hosts.apps) {
        slots_take_host(s, e->value, id, h);
        app_mark_dirty(s, e->value);
    }
}

void hosts_on_message(struct scheduler *s, const struct mu_msg *m)
{
    const struct mu_offer *o = m->offers;
    if (m->offer_count == 0) {
        s->hosts.is_complete = true;
        mu_omap_foreach (e, &s->hosts.apps) {
            app_mark_dirty(s, e->value);
        }
    }
    if (m->offer_count != 1 || o->hostname == NULL) {
        return;
    }
    struct known_host *h = mu_omap_get(&s->hosts.all, o->agent_id.s);
    if (h == NULL) {
        h = MU_NEW(struct known_host);
        mu_omap_put(&s->hosts.all, o->agent_id.s, h);
    }
    mu_offer_release(&h->all);
    mu_offer_copy(&h->all, o);
    h->state = m->latest_state;
    h->subscription = s->subscriptions;
    tell_apps(s, o->agent_id.s, h);
}

void hosts_forget(struct scheduler *s, const char *agent_id)
{
    struct known_host *h = mu_omap_get(&s->hosts.all, agent_id);
    if (h != NULL) {
        tell_apps(s, agent_id, NULL);
        (void)mu_omap_remove(&s->hosts.all, h->all.agent_id.s);
        mu_offer_release(&h->all);
        free(h);
    }
}

void hosts_forget_stale(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->hosts.all) {
        const struct known_host *h = e->value;
        if (h->subscription != s->subscriptions) {
            hosts_forget(s, e->key);
        }
    }
}

void hosts_clear(struct scheduler *s)
{
    mu_omap_foreach_safe (e, &s->hosts.all) {
        hosts_forget(s, e->key);
    }
    mu_omap_release(&s->hosts.all);
    mu_omap_release(&s->hosts.apps);
}
