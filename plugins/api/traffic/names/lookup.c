#include "lookup.h"

#include <stdio.h>

#include "records.h"
#include "services/reach.h"

struct search {
    const struct zone *zone;
    const struct asker *asker; /* NULL: no task with an address of its own */
    bool is_host;
    struct lookup *out;
};

/* Returns NULL for a name that has only names below it, such as that of a group. RFC 8020
 * would have it exist. But musl ends its search at a name that exists, so the group "git"
 * would hide the host "git" of a later search domain. */
static struct zone_name *
with_records(const struct search *s, const char *name, const char *end)
{
    char key[2 * NAMES_ROOM];
    (void)snprintf(key, sizeof(key), "%s%s", name, end); /* the endings are short */
    struct zone_name *n = zone_get(s->zone, key);
    for (size_t k = 0; n != NULL && k < ZONE_TYPES; k++) {
        if (n->sets[k].count > 0) {
            return n;
        }
    }
    return NULL;
}

static bool take_name(const struct search *s, const char *name, const char *end)
{
    struct zone_name *n = with_records(s, name, end);
    if (n != NULL && s->out->count < LOOKUP_NAMES_MAX) {
        s->out->names[s->out->count++] = n;
    }
    return n != NULL;
}

/* The length of "tasks.", "0." or "_http._tcp." before the name of a service, or 0. */
static size_t prefix_len(const char *name)
{
    size_t first = strcspn(name, ".");
    if (strncmp(name, NAMES_TASKS, strlen(NAMES_TASKS)) == 0 ||
        (name[first] == '.' && strspn(name, "0123456789") == first)) {
        return first + 1;
    }
    bool is_srv = name[0] == '_' && (strncmp(name + first, "._tcp.", 6) == 0 ||
                                     strncmp(name + first, "._udp.", 6) == 0);
    return is_srv ? first + 6 : 0;
}

static const struct svc_service *app_named(const struct search *s, const char *name)
{
    const struct zone_owners *owners = mu_map_get(&s->zone->apps, name);
    return owners != NULL ? owners->v[0] : NULL;
}

static const char *app_of(const struct asker *a)
{
    return a->like != NULL ? a->like : a->app;
}

static bool is_own_service(const struct search *s, const struct svc_service *service)
{
    return s->asker != NULL && strcmp(s->asker->app, service->id) == 0;
}

/* The old instances of an app keep their segments while it gets others. */
static bool is_hidden(const struct search *s, const struct svc_service *service)
{
    return service != NULL && s->asker != NULL && !is_own_service(s, service) &&
           svc_rule_between(s->asker->member, service->member, service) ==
               SVC_RULE_OTHER_SEGMENT;
}

/* The tasks in the host's network share an address, so any of them may be the asker. */
static bool is_of_group(const struct search *s, const struct svc_service *service)
{
    const struct mu_strings *apps = &s->zone->askers.on_host;
    for (size_t k = 0; s->is_host && k < apps->count; k++) {
        if (svc_is_in_group_of(apps->v[k], service->id)) {
            return true;
        }
    }
    return s->asker != NULL && svc_is_in_group_of(app_of(s->asker), service->id);
}

/* `name` is `service`'s name behind a prefix. */
static bool take_instances(const struct search *s,
                           const char *name,
                           const struct svc_service *service)
{
    if (is_own_service(s, service)) {
        const struct svc_instance *i =
            mu_map_get(&s->zone->copy.table.instances, s->asker->instance);
        s->out->is_early = i == NULL || i->container_ip == NULL;
    }
    bool is_list = name[0] == '_' || name[0] == 't';
    if (is_list && !is_own_service(s, service) &&
        (take_name(s, name, "") || !is_of_group(s, service))) {
        return s->out->count > 0;
    }
    s->out->is_fleeting = take_name(s, name, NAMES_RUNNING_END) ||
                          (!is_list && take_name(s, name, NAMES_IDLE_END));
    return s->out->is_fleeting;
}

static bool take_service(const struct search *s, const struct svc_service *service)
{
    /* Servers bind to their own names, which needs an address of their own. */
    s->out->is_self = s->out->count == 0 && service->direct_peers &&
                      is_own_service(s, service) && s->asker->member != NULL &&
                      s->asker->like == NULL;
    bool is_winner = strncmp(service->name, NAMES_TASKS, strlen(NAMES_TASKS)) == 0;
    return take_name(s, service->name, is_winner ? NAMES_WINNER_END : "");
}

/* With `group_only`, an alias counts only for the tasks of its service's own group. */
static bool take_aliases(const struct search *s, const char *name, bool group_only)
{
    const struct zone_owners *owners = mu_map_get(&s->zone->aliases, name);
    for (size_t k = 0; owners != NULL && k < owners->count; k++) {
        const struct svc_service *service = owners->v[k];
        if ((!group_only || is_of_group(s, service)) && !is_hidden(s, service)) {
            take_service(s, service);
        }
    }
    return s->out->count > 0;
}

/* A whole name below "muster". An app has it before the instances of another app, and
 * these before any alias. */
static bool take_whole(const struct search *s, const char *asked)
{
    char name[NAMES_ROOM];
    (void)snprintf(name, sizeof(name), "%s", asked); /* see NAMES_ROOM */
    size_t prefix = prefix_len(name);
    /* The name of a port keeps its '_'. */
    records_unify(name + prefix);
    bool is_of_tasks = strncmp(name, NAMES_TASKS, strlen(NAMES_TASKS)) == 0;
    const struct svc_service *service = app_named(s, name);
    if (service != NULL && !is_hidden(s, service)) {
        return take_service(s, service);
    }
    const struct svc_service *above = prefix > 0 ? app_named(s, name + prefix) : NULL;
    if (above != NULL) {
        if (is_hidden(s, above) || take_instances(s, name, above) || is_of_tasks) {
            return s->out->count > 0;
        }
        records_unify(name);
        if (name[0] == '_' && take_instances(s, name, above)) {
            return true;
        }
    } else if (service == NULL && take_name(s, name, "")) {
        return true;
    }
    return take_aliases(s, name, false) || take_name(s, name, NAMES_ALIAS_END);
}

/* Try the name in the groups of an app, from the innermost. Only an alias may have dots
 * of its own. Otherwise the app /dev/web would hide the outside name web.dev. */
static bool take_in_groups(const struct search *s, const char *name, const char *app)
{
    bool is_bare = strchr(name + prefix_len(name), '.') == NULL;
    char whole[NAMES_ROOM];
    /* An app directly below "/" is the group of its aliases. */
    size_t len = strlen(app);
    for (bool is_app = true; len > 0; is_app = false) {
        bool is_valid = records_name_in_group(whole, name, app, len);
        if (is_valid && is_bare && !is_app && take_whole(s, whole)) {
            return true;
        }
        records_unify(whole);
        if (is_valid && take_aliases(s, whole, true)) {
            return true;
        }
        const char *slash = memrchr(app, '/', len);
        len = slash != NULL ? (size_t)(slash - app) : 0;
    }
    return false;
}

/* Take the services of other groups with this bare name that share a network with the
 * asker. */
static bool
take_shared(const struct search *s, const struct mu_map *names, const char *asked)
{
    char name[NAMES_ROOM];
    (void)snprintf(name, sizeof(name), "%s", asked); /* see NAMES_ROOM */
    records_unify(name);
    const struct zone_owners *owners = mu_map_get(names, name);
    for (size_t k = 0; owners != NULL && k < owners->count; k++) {
        const struct svc_service *service = owners->v[k];
        if (svc_rule_between(s->asker->member, service->member, service) ==
            SVC_RULE_SHARED) {
            take_service(s, service);
        }
    }
    return s->out->count > 0;
}

void lookup_name(const struct zone *z,
                 const char *name,
                 const char *from,
                 struct lookup *out)
{
    const struct asker *a = mu_map_get(&z->askers.by_address, from);
    a = a != NULL && a->app != NULL ? a : NULL;
    const struct search s = {z, a, from[0] == '\0', out};
    const char *domain = records_domain_of(name);
    *out = (struct lookup){0};
    if (domain != NULL && (strcmp(domain, SVC_DOMAIN) == 0 ? take_whole(&s, name)
                                                           : take_name(&s, name, ""))) {
        return;
    }
    /* A run has the variables of the app that it is like, so that app's groups count
     * first, as in the search list. */
    if (a == NULL || (a->like != NULL && take_in_groups(&s, name, a->like)) ||
        take_in_groups(&s, name, a->app) || take_shared(&s, &z->bare_apps, name) ||
        take_shared(&s, &z->bare_aliases, name)) {
        return;
    }
    char whole[NAMES_ROOM];
    if (strchr(name + prefix_len(name), '.') == NULL &&
        records_name_in_group(whole, name, "", 0)) {
        take_whole(&s, whole);
    }
}
