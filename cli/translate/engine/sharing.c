/* See sharing.h. */
#include "cli/translate/engine/sharing.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/translate/engine/settings.h"
#include "cli/translate/stores.h"

/* Keys that no file can have: a map with the removed keys, and the partner's name. */
#define KEY_JOINS "x-joins"
#define KEY_PARTNER "x-partner"

static const struct shared_namespace {
    const char *key, *option, *join, *share;
} shared_namespaces[] = {
    {"network_mode", "network", "join-network", "share-network"},
    {"pid", "pid", "join-pid", "share-pid"},
    {"ipc", "ipc", "join-ipc", "share-ipc"},
};

/* The service that a value such as "service:db" means, or NULL. */
static struct cmp_node *service_meant_by(const struct cmp_node *services,
                                         const char *text)
{
    if (cmp_begins(text, "service:")) {
        return cmp_member(services, text + strlen("service:"));
    }
    CMP_EACH(service, cmp_begins(text, "container:") ? services : NULL)
    {
        if (cmp_is(service, "container_name", text + strlen("container:"))) {
            return service;
        }
    }
    return NULL;
}

/* Let the key name the service that really has the namespace. */
static void follow_chain(struct cmp_run *r,
                         const struct cmp_node *services,
                         struct cmp_node *service,
                         struct cmp_node *n)
{
    const struct cmp_node *other;
    for (size_t steps = 0; (other = service_meant_by(services, n->text)) != NULL;
         steps++) {
        const char *next = cmp_text(other, n->key, "");
        if (other == service || steps == services->count) {
            cmp_error(r, n, "This '%s' forms a cycle. Remove it from one service.",
                      n->key);
            cmp_remove(service, n);
            return;
        }
        if (steps == 0 &&
            cmp_member(cmp_get(service, "depends_on"), other->key) == NULL) {
            (void)cmp_map_at(r, cmp_map_at(r, service, "depends_on"), other->key);
        }
        if (strchr(next, ':') == NULL && strcmp(next, "host") != 0) {
            n->text = mu_arena_printf(&r->arena, "service:%s", other->key);
            return;
        }
        n->text = next;
    }
    if (cmp_begins(n->text, "service:")) {
        cmp_error(r, n, "There is no service '%s', or it needs a --profile.",
                  n->text + strlen("service:"));
        cmp_remove(service, n);
    }
}

/* The engine refuses these too. */
static void
refuse_own_network(struct cmp_run *r, const struct cmp_node *service, const char *mode)
{
    static const char *const keys[] = {"ports",       "expose",     "networks",
                                       "links",       "hostname",   "dns",
                                       "extra_hosts", "mac_address"};
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        const struct cmp_node *n = cmp_get(service, keys[i]);
        if (n != NULL && (n->count > 0 || n->text[0] != '\0')) {
            cmp_error(r, n,
                      "'%s' is not possible with 'network_mode: %s'. Move it there.",
                      keys[i], mode);
        }
    }
}

/* The partner chooses the host for both. */
static void pass_constraints(struct cmp_run *r,
                             const struct cmp_node *service,
                             struct cmp_node *partner)
{
    CMP_EACH(rule, cmp_get(service, "deploy.placement.constraints"))
    {
        struct cmp_node *placement =
            cmp_map_at(r, cmp_map_at(r, partner, "deploy"), "placement");
        if (cmp_get(placement, "constraints") == NULL) {
            cmp_put(placement, "constraints", cmp_new(r, CLI_NODE_LIST, rule));
        }
        struct cmp_node *rules = cmp_get(placement, "constraints"), *same = rules->first;
        while (same != NULL && strcmp(same->text, rule->text) != 0) {
            same = same->next;
        }
        if (same == NULL && rules->count < CMP_MEMBERS_MAX && !cmp_is_full(r)) {
            cmp_append(rules, cmp_copy(r, rule));
        }
    }
}

static void take_join(struct cmp_run *r,
                      const struct cmp_node *services,
                      struct cmp_node *service,
                      struct cmp_node *n)
{
    struct cmp_node *partner = service_meant_by(services, n->text);
    if (partner == NULL && !cmp_begins(n->text, "container:")) {
        return;
    }
    if (partner != NULL) {
        const char *earlier = cmp_text(service, KEY_PARTNER, partner->key);
        if (strcmp(earlier, partner->key) != 0) {
            cmp_error(r, n,
                      "A service can share with only one other. Name '%s' or '%s' in all "
                      "its keys.",
                      earlier, partner->key);
        }
        if (cmp_is(service, "deploy.mode", "global") &&
            !cmp_is(partner, "deploy.mode", "global")) {
            cmp_error(r, n,
                      "'%s' does not run on all hosts. Make both global, or neither.",
                      partner->key);
        }
        cmp_put_text(r, service, KEY_PARTNER, partner->key);
        pass_constraints(r, service, partner);
    }
    cmp_put(cmp_map_at(r, service, KEY_JOINS), n->key, cmp_copy(r, n));
    if (strcmp(n->key, "network_mode") == 0) {
        refuse_own_network(r, service, n->text);
        n->text = "none";
    } else {
        cmp_remove(service, n);
    }
}

void cmp_sharing_expand(struct cmp_apps *all)
{
    const struct cmp_node *services = cmp_get(all->root, "services");
    for (size_t i = 0; i < MU_COUNT_OF(shared_namespaces); i++) {
        const char *key = shared_namespaces[i].key;
        CMP_EACH(service, services)
        {
            if (cmp_get(service, key) != NULL) {
                follow_chain(all->r, services, service, cmp_get(service, key));
            }
        }
        CMP_EACH(service, services)
        {
            if (cmp_get(service, key) != NULL) {
                take_join(all->r, services, service, cmp_get(service, key));
            }
        }
    }
}

static struct cmp_app *partner_of(const struct cmp_apps *all, const struct cmp_app *a)
{
    return cmp_app_find(all, cmp_text(a->service, KEY_PARTNER, ""));
}

void cmp_sharing_plan(struct cmp_apps *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i], *partner = partner_of(all, a);
        /* The scheduler of jobs knows no partners, but it follows volumes. */
        bool is_bound = a->is_job;
        for (const struct cmp_store *store = all->stores; store != NULL;
             store = store->next) {
            is_bound |= store->users[i];
        }
        if (partner == NULL || !is_bound || cmp_is_global(partner)) {
            continue;
        }
        struct cmp_store *pin =
            cmp_store_get(all, cmp_store_name(all->r, "host", partner->name),
                          partner->name, a->service);
        pin->kind = MU_COMPOSE_PIN;
        pin->users[i] = pin->users[partner - all->v] = true;
    }
}

static void
write_join(struct cmp_apps *all, struct cmp_app *a, const struct shared_namespace *kind)
{
    const struct cmp_node *n = cmp_get(cmp_get(a->service, KEY_JOINS), kind->key);
    if (n == NULL) {
        return;
    }
    struct cmp_app *partner = cmp_begins(n->text, "service:") ? partner_of(all, a) : NULL;
    cmp_settings_require(all, n);
    /* Two instances would compete for ports or shared memory. */
    a->must_stop_first |= strcmp(kind->key, "pid") != 0;
    if (partner == NULL) {
        cmp_app_parameter(a, kind->option, n->text);
        if (all->cluster->host_count > 1) {
            cmp_warn(all->r, n,
                     "'%s' starts only on a host that has this container. Name that host "
                     "in 'deploy.placement'.",
                     a->service->key);
        }
    } else if (partner->is_job) {
        cmp_error(all->r, n,
                  "'%s' runs once and exits, so it has nothing to share. Name a service "
                  "that keeps running.",
                  partner->service->key);
    } else {
        cmp_app_parameter(a, kind->join, partner->name);
        cmp_app_parameter(partner, kind->share, a->name);
    }
}

void cmp_sharing_write(struct cmp_apps *all)
{
    for (size_t i = 0; i < all->count; i++) {
        for (size_t k = 0; k < MU_COUNT_OF(shared_namespaces); k++) {
            write_join(all, &all->v[i], &shared_namespaces[k]);
        }
    }
}
