#include "zone.h"

#include <stdio.h>

#include "records.h"
#include "services/reach.h"

#define KEY_ROOM (2 * NAMES_MAX + 16)

struct zone_name *zone_get(const struct zone *z, const char *name)
{
    return mu_map_get(&z->names, name);
}

static const char *parent_of(const char *name)
{
    const char *dot = strchr(name, '.');
    return dot != NULL ? dot + 1 : NULL;
}

static void use_name(struct zone *z, const char *name)
{
    for (; name != NULL; name = parent_of(name)) {
        struct zone_name *n = zone_get(z, name);
        if (n != NULL) {
            n->users++;
            return;
        }
        n = MU_NEW(struct zone_name);
        n->users = 1;
        mu_map_add(&z->names, name, n);
    }
}

static void free_name(struct zone_name *n)
{
    for (size_t k = 0; k < ZONE_TYPES; k++) {
        free(n->sets[k].v);
    }
    free(n);
}

static void leave_name(struct zone *z, const char *name)
{
    for (; name != NULL && --zone_get(z, name)->users == 0; name = parent_of(name)) {
        free_name(mu_map_remove(&z->names, name));
    }
}

static struct zone_set *
set_of(const struct zone *z, const char *name, const char *value, uint16_t port)
{
    enum zone_type address = strchr(value, ':') != NULL ? ZONE_AAAA : ZONE_A;
    return &zone_get(z, name)->sets[port != 0 ? ZONE_SRV : address];
}

static void
format_key(char out[KEY_ROOM], const char *name, const char *value, uint16_t port)
{
    (void)snprintf(out, KEY_ROOM, "%s %u %s", name, port, value);
}

static void add_record(void *arg, const char *name, const char *value, uint16_t port)
{
    struct zone *z = arg;
    char key[KEY_ROOM];
    format_key(key, name, value, port);
    struct zone_record *r = mu_map_get(&z->records, key);
    if (r == NULL) {
        use_name(z, name);
        struct zone_set *set = set_of(z, name, value, port);
        r = MU_NEW(struct zone_record);
        r->value = strrchr(mu_map_add(&z->records, key, r), ' ') + 1;
        r->port = port;
        r->place = (uint32_t)set->count;
        MU_VEC_PUSH(set, r);
    }
    r->users++;
}

static void swap_records(struct zone_set *set, size_t a, size_t b)
{
    struct zone_record *r = set->v[a];
    set->v[a] = set->v[b];
    set->v[b] = r;
    set->v[a]->place = (uint32_t)a;
    set->v[b]->place = (uint32_t)b;
}

static void drop_record(void *arg, const char *name, const char *value, uint16_t port)
{
    struct zone *z = arg;
    char key[KEY_ROOM];
    format_key(key, name, value, port);
    struct zone_record *r = mu_map_get(&z->records, key);
    MU_ASSERT(r != NULL);
    if (--r->users == 0) {
        struct zone_set *set = set_of(z, name, value, port);
        swap_records(set, r->place, set->count - 1);
        set->count--;
        free(mu_map_remove(&z->records, key));
        leave_name(z, name);
    }
}

static struct zone_record *
find_record(const struct zone *z, const char *name, const char *value, uint16_t port)
{
    char key[KEY_ROOM];
    format_key(key, name, value, port);
    struct zone_record *r = mu_map_get(&z->records, key);
    MU_ASSERT(r != NULL);
    return r;
}

static void add_dead_record(void *arg, const char *name, const char *value, uint16_t port)
{
    add_record(arg, name, value, port);
    find_record(arg, name, value, port)->dead_users++;
}

static void
drop_dead_record(void *arg, const char *name, const char *value, uint16_t port)
{
    find_record(arg, name, value, port)->dead_users--;
    drop_record(arg, name, value, port);
}

static struct records_sink sink_for(struct records_sink to, const struct svc_instance *i)
{
    if (i->seems_dead) {
        to.put = to.put == add_record ? add_dead_record : drop_dead_record;
    }
    return to;
}

bool zone_seems_dead(const struct zone_record *r)
{
    return r->dead_users == r->users;
}

const struct zone_record *zone_draw(struct zone *z, struct zone_set *set, size_t place)
{
    swap_records(set, place, place + mu_prng_below(&z->prng, set->count - place));
    return set->v[place];
}

static void
put_instance(struct zone *z, const struct records_sink *to, const struct svc_instance *i)
{
    const struct svc_service *s =
        i->service != NULL ? mu_map_get(&z->copy.table.services, i->service) : NULL;
    const struct records_sink own = sink_for(*to, i);
    if (s != NULL && s->name != NULL) {
        records_of_member(&own, i, s);
    }
    if (i->state == SVC_UP) {
        records_of_task(&own, i);
    }
}

/* `members` leads from a service's id to the ids of its instances, because a
 * service may come after its instances, or go before them. */
static void join_service(struct zone *z, const struct svc_instance *i)
{
    struct mu_map *ids = mu_map_get(&z->members, i->service);
    if (ids == NULL) {
        ids = MU_NEW(struct mu_map);
        mu_map_init(ids, z->members.seed);
        mu_map_add(&z->members, i->service, ids);
    }
    mu_map_add(ids, i->id, ids);
}

static void leave_service(struct zone *z, const struct svc_instance *i)
{
    struct mu_map *ids = mu_map_get(&z->members, i->service);
    mu_map_remove(ids, i->id);
    if (ids->count == 0) {
        mu_map_release(ids);
        free(mu_map_remove(&z->members, i->service));
    }
}

static void on_instance(void *arg,
                        const struct svc_instance *before,
                        const struct svc_instance *after)
{
    struct zone *z = arg;
    if (before != NULL) {
        put_instance(z, &(struct records_sink){drop_record, z}, before);
        if (before->service != NULL) {
            leave_service(z, before);
        }
    }
    if (after != NULL) {
        put_instance(z, &(struct records_sink){add_record, z}, after);
        if (after->service != NULL) {
            join_service(z, after);
        }
    }
}

static void put_service(struct zone *z,
                        const struct records_sink *to,
                        const struct svc_service *s,
                        bool with_members)
{
    if (s == NULL || s->name == NULL) {
        return;
    }
    records_of_service(to, s);
    const struct mu_map *ids = mu_map_get(&z->members, s->id);
    if (with_members && ids != NULL) {
        mu_map_foreach (e, ids) {
            const struct svc_instance *i = mu_map_get(&z->copy.table.instances, e->key);
            const struct records_sink own = sink_for(*to, i);
            records_of_member(&own, i, s);
        }
    }
}

static void
note_owner(struct mu_map *map, const char *name, const struct svc_service *s, bool is_new)
{
    struct zone_owners *owners = mu_map_get(map, name);
    if (owners == NULL) {
        owners = MU_NEW(struct zone_owners);
        mu_map_add(map, name, owners);
    }
    size_t at = 0;
    while (at < owners->count && owners->v[at] != s) {
        at++;
    }
    if (is_new && at == owners->count) {
        MU_VEC_PUSH(owners, s);
    } else if (!is_new && at < owners->count) {
        MU_VEC_REMOVE(owners, at);
    }
    if (owners->count == 0) {
        MU_VEC_RELEASE(owners);
        free(mu_map_remove(map, name));
    }
}

static void
note_alias(struct zone *z, const struct svc_service *s, const char *alias, bool is_new)
{
    char name[NAMES_ROOM];
    if (!records_name_in_group(name, alias, s->id, svc_group_len(s->id))) {
        return;
    }
    records_unify(name);
    note_owner(&z->aliases, name, s, is_new);
    /* An address is an alias only for the own group. */
    if (s->member != NULL && alias[strspn(alias, "0123456789.")] != '\0') {
        name[strlen(alias)] = '\0';
        note_owner(&z->bare_aliases, name, s, is_new);
    }
}

/* An alias lies in the domain of the app's own group (reach.h). */
static void note_names(struct zone *z, const struct svc_service *s, bool is_new)
{
    const char *slash = s != NULL && s->id[0] == '/' ? strrchr(s->id, '/') : NULL;
    if (slash == NULL || s->name == NULL) {
        return;
    }
    note_owner(&z->apps, s->name, s, is_new);
    if (s->member != NULL) {
        note_owner(&z->bare_apps, slash + 1, s, is_new);
    }
    /* Compose calls the first container of /shop/db "shop-db-1". */
    if (s->direct_peers && slash != s->id) {
        mu_auto_free char *container = mu_xasprintf("%s-1", s->id + 1);
        for (char *at = container; (at = strchr(at, '/')) != NULL;) {
            *at = '-';
        }
        note_alias(z, s, container, is_new);
    }
    for (size_t k = 0; k < s->aliases.count; k++) {
        note_alias(z, s, s->aliases.v[k], is_new);
    }
}

static void release_owners(struct mu_map *map)
{
    mu_map_foreach (e, map) {
        MU_VEC_RELEASE((struct zone_owners *)e->value);
        free(e->value);
    }
    mu_map_release(map);
}

static void
on_service(void *arg, const struct svc_service *before, const struct svc_service *after)
{
    struct zone *z = arg;
    bool keeps_name = before != NULL && after != NULL && before->name != NULL &&
                      after->name != NULL && strcmp(before->name, after->name) == 0 &&
                      (before->member == NULL) == (after->member == NULL) &&
                      !svc_has_role_check(before) && !svc_has_role_check(after);
    note_names(z, before, false);
    note_names(z, after, true);
    put_service(z, &(struct records_sink){drop_record, z}, before, !keeps_name);
    put_service(z, &(struct records_sink){add_record, z}, after, !keeps_name);
}

static int compare_addresses(const void *a, const void *b)
{
    return strverscmp(*(char *const *)a, *(char *const *)b);
}

/* The masters are sorted, so that master0 is the same master on all hosts. */
static void number_masters(struct zone *z)
{
    char name[48];
    for (size_t k = 0; k < z->masters.count; k++) {
        (void)snprintf(name, sizeof(name), "master%zu." NAMES_MESOS, k);
        drop_record(z, name, z->masters.v[k], 0);
        free(z->masters.v[k]);
    }
    MU_VEC_CLEAR(&z->masters);
    const struct zone_name *all = zone_get(z, "master." NAMES_MESOS);
    for (size_t type = ZONE_A; all != NULL && type <= ZONE_AAAA; type++) {
        for (size_t k = 0; k < all->sets[type].count; k++) {
            MU_VEC_PUSH(&z->masters, mu_xstrdup(all->sets[type].v[k]->value));
        }
    }
    if (z->masters.count > 1) {
        qsort(z->masters.v, z->masters.count, sizeof(char *), compare_addresses);
    }
    for (size_t k = 0; k < z->masters.count; k++) {
        (void)snprintf(name, sizeof(name), "master%zu." NAMES_MESOS, k);
        add_record(z, name, z->masters.v[k], 0);
    }
}

static void
on_node(void *arg, const struct svc_node *before, const struct svc_node *after)
{
    if (before != NULL) {
        records_of_node(&(struct records_sink){drop_record, arg}, before);
    }
    if (after != NULL) {
        records_of_node(&(struct records_sink){add_record, arg}, after);
    }
    number_masters(arg);
}

void zone_init(struct zone *z, const char *address, uint64_t seed)
{
    static const struct svc_table_events events = {on_service, on_instance, on_node};
    *z = (struct zone){0};
    svc_copy_init(&z->copy, &events, z);
    mu_prng_seed(&z->prng, seed);
    mu_map_init(&z->names, mu_prng_next(&z->prng));
    mu_map_init(&z->records, mu_prng_next(&z->prng));
    mu_map_init(&z->members, mu_prng_next(&z->prng));
    mu_map_init(&z->apps, mu_prng_next(&z->prng));
    mu_map_init(&z->aliases, mu_prng_next(&z->prng));
    mu_map_init(&z->bare_apps, z->apps.seed);
    mu_map_init(&z->bare_aliases, z->aliases.seed);
    add_record(z, "ns1." NAMES_MESOS, address, 0);
    use_name(z, SVC_DOMAIN);
    use_name(z, NAMES_DCOS);
}

void zone_release(struct zone *z)
{
    mu_map_foreach (e, &z->names) {
        free_name(e->value);
    }
    mu_map_foreach (e, &z->records) {
        free(e->value);
    }
    mu_map_foreach (e, &z->members) {
        mu_map_release(e->value);
        free(e->value);
    }
    for (size_t k = 0; k < z->masters.count; k++) {
        free(z->masters.v[k]);
    }
    MU_VEC_RELEASE(&z->masters);
    mu_map_release(&z->names);
    mu_map_release(&z->records);
    mu_map_release(&z->members);
    release_owners(&z->apps);
    release_owners(&z->aliases);
    release_owners(&z->bare_apps);
    release_owners(&z->bare_aliases);
    askers_release(&z->askers);
    svc_copy_release(&z->copy);
}
