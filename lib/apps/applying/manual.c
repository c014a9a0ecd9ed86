/* See manual.h. */
#include "apps/applying/manual.h"

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/backups/recovery.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "interfaces/role_check.h"
#include "kit/list.h"
#include "kit/texts.h"
#include "services/traffic/public_ports.h"

/* ---- the owners ---- */

static bool can_have_manual(const struct mu_app *app)
{
    return app->pod == NULL && plug_is_of_compose(app);
}

static char *name_of_domain(const struct mu_exposed *e)
{
    return mu_xasprintf("domain %s%s", e->host, e->path != NULL ? e->path : "");
}

static void sort_setting_names(struct mu_strings *names)
{
    if (names->count > 0) {
        qsort(names->v, names->count, sizeof(*names->v), plug_compare_texts);
    }
}

/* The sorted names of the app's settings, whoever owns them. */
static struct mu_strings list_ownable(const struct mu_app *app)
{
    struct mu_strings names = {0};
    if (!can_have_manual(app)) {
        return names;
    }
    if (app->backup_json != NULL) {
        mu_strings_add(&names, PLUG_MANUAL_BACKUP);
    }
    for (size_t i = 0; i < app->exposed_count; i++) {
        if (app->exposed[i].host != NULL) {
            mu_auto_free char *name = name_of_domain(&app->exposed[i]);
            mu_strings_add(&names, name);
        }
    }
    sort_setting_names(&names);
    return names;
}

static bool is_manual(const struct mu_app *app, const char *name)
{
    return plug_is_listed(&app->manual_settings, name);
}

void plug_manual_record(struct mu_app *next,
                        const struct mu_app *present,
                        const struct mu_app *restored)
{
    struct mu_strings has = list_ownable(next), had = list_ownable(present), manual = {0};
    for (size_t i = 0; i < has.count; i++) {
        const char *name = has.v[i];
        bool comes_as_manual =
            restored != NULL ? is_manual(restored, name) : !plug_is_listed(&had, name);
        if (comes_as_manual || is_manual(present, name)) {
            mu_strings_add(&manual, name);
        }
    }
    mu_strings_release(&next->manual_settings);
    next->manual_settings = manual;
    next->knows_owners = present->knows_owners;
    mu_strings_release(&has);
    mu_strings_release(&had);
}

bool plug_manual_is_incomplete(const struct mu_app *app)
{
    if (app->knows_owners) {
        return false;
    }
    struct mu_strings names = list_ownable(app);
    bool has_any = names.count > 0;
    mu_strings_release(&names);
    return has_any;
}

struct mu_app *plug_manual_completed(const struct mu_app *app,
                                     const struct mu_app *applied)
{
    if (applied == NULL || app->knows_owners) {
        return mu_app_ref(app);
    }
    /* All changes since the last deploy count as one edit. The second call adds what the
     * app has recorded itself since the upgrade. */
    struct mu_app *copy = mu_app_clone(app);
    plug_manual_record(copy, applied, NULL);
    plug_manual_record(copy, app, copy);
    copy->knows_owners = true;
    return copy;
}

/* ---- what fits a definition ---- */

/* The rules of mrt_backup_settle(). That file writes the JSON without blanks, and a quote
 * inside a text has a backslash before it. So the search finds only the field. */
static const char *backup_obstacle(const char *json, const struct mu_app *app)
{
    static const char key[] = ",\"path\":\"";
    const char *dump = strstr(json, key);
    if (app->disk_count == 0) {
        return "the service has no volume of its own";
    }
    if (dump == NULL) {
        return NULL;
    }
    if (app->holds_only || plug_is_retired_owner(app)) {
        return "no service is left to run its command";
    }
    if (plug_backup_follows_role(json) && !plug_has_role_check(app)) {
        return "the service has no 'roleCheck'";
    }
    dump += strlen(key);
    mu_auto_free char *volume = mu_xstrndup(dump, strcspn(dump, "/\""));
    return plug_disk_at(app, volume) == NULL ? "the volume of its dump is gone" : NULL;
}

bool plug_backup_fits(const char *json, const struct mu_app *app)
{
    return backup_obstacle(json, app) == NULL;
}

bool plug_has_domain(const struct mu_app *app, const char *host, const char *path)
{
    char name[PLUG_HOST_MAX + 1];
    for (size_t i = 0; i < app->exposed_count; i++) {
        if (!plug_same_text(app->exposed[i].path, path)) {
            continue;
        }
        for (size_t n = 0; plug_site_name(app, i, n, name); n++) {
            if (strcmp(name, host) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* One manual entry of `expose` on its way into the next definition. */
struct manual_domain {
    const struct plug_manual_change *change;
    struct mu_app *next;
    const struct mu_exposed *entry;
    size_t index; /* of `entry` in the present definition */
    int port;     /* in `next`; -1: it is gone */
};

/* A name identifies the port, because a new port in the file shifts the indexes, and the
 * domain would then publish another port. */
static int port_in_next(const struct manual_domain *d, int present_port)
{
    if (present_port < 0) {
        return -1;
    }
    struct plug_port was = plug_port_at(d->change->present, (size_t)present_port);
    for (size_t i = 0; i < plug_port_count(d->next); i++) {
        struct plug_port is = plug_port_at(d->next, i);
        if (plug_same_text(is.name, was.name) && is.has_tcp &&
            (is.name != NULL || (int)i == present_port) &&
            (is.has_host_port || d->next->is_private)) {
            return (int)i;
        }
    }
    return -1;
}

/* The web UI adds a port "domain-NUMBER" for a domain if the file does not declare it.
 * Returns NULL for all other ports. */
static const struct mu_app_port_mapping *added_port(const struct mu_app *app, int port)
{
    if (port < 0 || (size_t)port >= app->mapping_count) {
        return NULL;
    }
    const struct mu_app_port_mapping *m = &app->mappings[port];
    mu_auto_free char *name = mu_xasprintf("domain-%u", m->container_port);
    return plug_same_text(m->name, name) ? m : NULL;
}

/* A port that came with the domain stays with it. Returns its index in `next`, or -1. */
static int keep_added_port(const struct manual_domain *d, int present_port)
{
    const struct mu_app_port_mapping *was = added_port(d->change->present, present_port);
    if (was == NULL || plug_is_volume_owner(d->next) ||
        (!d->next->is_private && d->next->network_mode != MU_APP_NET_BRIDGE)) {
        return -1;
    }
    /* The file may have declared the port since. */
    for (size_t i = 0; i < d->next->mapping_count; i++) {
        struct plug_port is = plug_port_at(d->next, i);
        if (is.container_port == was->container_port && is.has_tcp) {
            return (int)i;
        }
    }
    struct mu_app_port_mapping *m = mu_app_add_mapping(d->next);
    m->container_port = was->container_port;
    m->service_port = was->service_port;
    m->has_host_port = !d->next->is_private;
    mu_text_set(&m->protocol, was->protocol);
    mu_text_set(&m->name, was->name);
    return (int)d->next->mapping_count - 1;
}

static bool is_on_port(const struct manual_domain *d, const struct mu_exposed *e)
{
    return !plug_exposes_udp(e) && plug_exposed_port(d->next, e) == d->port;
}

static bool is_host_claimed(const struct manual_domain *d, char *host)
{
    const struct plug_manual_change *c = d->change;
    struct mu_exposed route = {.path = d->entry->path};
    route.host = host;
    return plug_has_domain(d->next, host, route.path) ||
           (c->is_taken != NULL && c->is_taken(c->arg, &route));
}

/* All entries of a port must agree on the protocol, and the file decides it. */
static char *protocol_in_next(const struct manual_domain *d)
{
    for (size_t i = 0; i < d->next->exposed_count; i++) {
        const struct mu_exposed *e = &d->next->exposed[i];
        if (is_on_port(d, e) && e->protocol != NULL) {
            return e->protocol;
        }
    }
    return d->entry->protocol;
}

static bool is_plain_tcp(const struct manual_domain *d)
{
    for (size_t i = 0; i < d->next->exposed_count; i++) {
        const struct mu_exposed *e = &d->next->exposed[i];
        if (is_on_port(d, e) &&
            (e->public_port != 0 || plug_site_get(d->next, i, "proxyProtocol") != NULL)) {
            return plug_same_text(protocol_in_next(d), "tcp");
        }
    }
    return false;
}

static bool role_check_fits(const struct manual_domain *d)
{
    struct plug_role_check own, other;
    if (!plug_role_check_at(d->change->present, d->index, &own)) {
        return true;
    }
    int port = port_in_next(d, own.port);
    const char *written = plug_site_get(d->change->present, d->index, "port");
    bool is_index = written != NULL && written[0] != '"';
    if (port < 0 || (is_index && port != own.port)) {
        return false;
    }
    return !plug_role_check_of(d->next, d->port, &other) ||
           (other.port == port && strcmp(other.path, own.path) == 0);
}

/* The rules of mrt_expose_settle() that another definition can break. */
static const char *domain_obstacle(const struct manual_domain *d)
{
    char name[PLUG_HOST_MAX + 1];
    if (d->port < 0) {
        return "its port is gone";
    }
    if (is_plain_tcp(d)) {
        return "its port is published as plain TCP";
    }
    if (!role_check_fits(d)) {
        return "its 'roleCheck' does not fit the service's ports";
    }
    for (size_t n = 1; plug_site_name(d->change->present, d->index, n, name); n++) {
        if (is_host_claimed(d, name)) {
            return "another entry has a name of its 'redirectFrom'";
        }
    }
    return d->next->exposed_count < PLUG_EXPOSED_MAX ? NULL
                                                     : "'expose' has too many entries";
}

/* ---- editing `expose` ---- */

/* Give the entry `at` these options, which may be NULL. The later entries have moved by
 * `shift` positions. The list keeps the order of the entries, because definitions are
 * compared in order. */
static void put_options(struct mu_app *app, size_t at, const char *json, int shift)
{
    struct mu_pairs all = {0};
    for (size_t i = 0; i < app->exposed_count; i++) {
        size_t former = i > at ? (size_t)((int)i - shift) : i;
        const char *value = i == at ? json : plug_site_json(app, former);
        if (value != NULL) {
            mu_auto_free char *key = mu_xasprintf("%zu", i);
            mu_pairs_add(&all, key, value);
        }
    }
    mu_pairs_release(&app->exposed_options);
    app->exposed_options = all;
}

static void write_domain(const struct manual_domain *d, struct mu_exposed *e)
{
    mu_auto_free char *protocol = mu_xstrdup(protocol_in_next(d));
    mu_text_set(&e->port_name, d->entry->port_name != NULL
                                   ? plug_port_at(d->next, (size_t)d->port).name
                                   : NULL);
    e->port_index = e->port_name == NULL ? (uint32_t)d->port : 0;
    mu_text_set(&e->host, d->entry->host);
    mu_text_set(&e->path, d->entry->path);
    if (d->entry->protocol != NULL) {
        mu_text_set(&e->protocol, protocol);
    }
    put_options(d->next, (size_t)(e - d->next->exposed),
                plug_site_json(d->change->present, d->index), 0);
}

/* A user may have added `host` to an entry of the file. Return that entry of `next`,
 * unless the domain's options would replace the file's, or affect its public port. */
static struct mu_exposed *find_shared_entry(const struct manual_domain *d)
{
    const char *options = plug_site_json(d->change->present, d->index);
    if (d->entry->as == 0 && d->entry->public_port == 0) {
        return NULL;
    }
    for (size_t i = 0; i < d->next->exposed_count; i++) {
        struct mu_exposed *e = &d->next->exposed[i];
        const char *own = plug_site_json(d->next, i);
        if (e->host == NULL && is_on_port(d, e) && e->as == d->entry->as &&
            e->public_port == d->entry->public_port &&
            (plug_same_text(own, options) || (own == NULL && e->public_port == 0))) {
            return e;
        }
    }
    return NULL;
}

/* The entry keeps its position, so that an unchanged file changes nothing. */
static struct mu_exposed *insert_entry(struct mu_app *app, size_t wanted)
{
    size_t count = app->exposed_count, at = wanted < count ? wanted : count;
    (void)mu_app_add_exposed(app);
    memmove(&app->exposed[at + 1], &app->exposed[at],
            (count - at) * sizeof(*app->exposed));
    app->exposed[at] = (struct mu_exposed){0};
    put_options(app, at, NULL, 1);
    return &app->exposed[at];
}

/* An entry that also has an inner or a public port stays, without the domain. */
static void remove_domain(struct mu_app *app, size_t at)
{
    struct mu_exposed *e = &app->exposed[at];
    mu_text_set(&e->host, NULL);
    mu_text_set(&e->path, NULL);
    if (e->as != 0 || e->public_port != 0) {
        return;
    }
    free(e->port_name);
    free(e->protocol);
    app->exposed_count--;
    memmove(e, e + 1, (app->exposed_count - at) * sizeof(*e));
    put_options(app, at, plug_site_json(app, at + 1), -1);
}

/* Added ports are the last ones, so no index changes. */
static void remove_unused_added_ports(struct mu_app *app)
{
    for (int port = (int)app->mapping_count - 1; added_port(app, port) != NULL; port--) {
        for (size_t i = 0; i < app->exposed_count; i++) {
            if (plug_exposed_port(app, &app->exposed[i]) == port) {
                return;
            }
        }
        struct mu_app_port_mapping *m = &app->mappings[--app->mapping_count];
        free(m->protocol);
        free(m->name);
        mu_pairs_release(&m->labels);
        mu_strings_release(&m->network_names);
    }
}

struct mu_app *plug_manual_removed(const struct mu_app *app)
{
    struct mu_app *copy = mu_app_clone(app);
    if (is_manual(app, PLUG_MANUAL_BACKUP)) {
        mu_text_set(&copy->backup_json, NULL);
    }
    for (size_t i = app->exposed_count; i-- > 0;) {
        const struct mu_exposed *e = &app->exposed[i];
        mu_auto_free char *name = e->host != NULL ? name_of_domain(e) : NULL;
        if (name != NULL && is_manual(app, name)) {
            remove_domain(copy, i);
        }
    }
    if (copy->exposed_count < app->exposed_count) {
        remove_unused_added_ports(copy);
    }
    mu_strings_release(&copy->manual_settings);
    return copy;
}

/* An earlier version has the domain too, perhaps with another port or other options. */
static void refresh_domain(const struct manual_domain *d)
{
    for (size_t i = 0; i < d->next->exposed_count; i++) {
        struct mu_exposed *e = &d->next->exposed[i];
        if (e->as != 0 || e->public_port != 0 ||
            !plug_same_text(e->host, d->entry->host) ||
            !plug_same_text(e->path, d->entry->path)) {
            continue;
        }
        /* The entry's own names must not count as an obstacle. */
        char *host = mu_steal(&e->host);
        bool fits = domain_obstacle(d) == NULL;
        e->host = host;
        if (fits) {
            mu_text_set(&e->protocol, NULL);
            write_domain(d, e);
        }
    }
}

/* ---- the rule ---- */

static void note_lost(struct mu_pairs *out_lost, const char *name, const char *reason)
{
    if (out_lost != NULL) {
        mu_pairs_add(out_lost, name, reason);
    }
}

static void keep_manual_domain(struct manual_domain *d, struct mu_pairs *out_lost)
{
    mu_auto_free char *name = name_of_domain(d->entry);
    if (!is_manual(d->change->present, name)) {
        return;
    }
    int present_port = plug_exposed_port(d->change->present, d->entry);
    d->port = port_in_next(d, present_port);
    if (is_host_claimed(d, d->entry->host)) {
        if (d->change->is_rollback) {
            refresh_domain(d);
        }
        return;
    }
    if (d->port < 0) {
        d->port = keep_added_port(d, present_port);
    }
    const char *obstacle = domain_obstacle(d);
    if (obstacle != NULL) {
        note_lost(out_lost, name, obstacle);
        return;
    }
    struct mu_exposed *shared = find_shared_entry(d);
    write_domain(d, shared != NULL ? shared : insert_entry(d->next, d->index));
    mu_strings_add(&d->next->manual_settings, name);
}

static void keep_manual_backup(struct mu_app *next,
                               const struct plug_manual_change *c,
                               struct mu_pairs *out_lost)
{
    const char *json = c->present->backup_json;
    if (json == NULL || !is_manual(c->present, PLUG_MANUAL_BACKUP) ||
        (next->backup_json != NULL && !c->is_rollback)) {
        return;
    }
    const char *obstacle = backup_obstacle(json, next);
    if (obstacle != NULL) {
        note_lost(out_lost, PLUG_MANUAL_BACKUP, obstacle);
        return;
    }
    mu_text_set(&next->backup_json, json);
    mu_strings_add(&next->manual_settings, PLUG_MANUAL_BACKUP);
}

void plug_manual_keep(struct mu_app *next,
                      const struct plug_manual_change *c,
                      struct mu_pairs *out_lost)
{
    if (!c->is_rollback) {
        mu_strings_release(&next->manual_settings);
        next->knows_owners = can_have_manual(next);
    }
    if (c->present == NULL || !can_have_manual(next)) {
        return;
    }
    /* Domains come first, because a backup may need the `roleCheck` of one. */
    for (size_t i = 0; i < c->present->exposed_count; i++) {
        struct manual_domain d = {
            .change = c, .next = next, .entry = &c->present->exposed[i], .index = i};
        if (d.entry->host != NULL) {
            keep_manual_domain(&d, out_lost);
        }
    }
    keep_manual_backup(next, c, out_lost);
    if (c->is_rollback) {
        plug_manual_record(next, c->present, next);
    } else {
        sort_setting_names(&next->manual_settings);
    }
}
