/* See apps.h. */
#include "apps.h"

#include "apps/app_of_task.h"
#include "apps/app_ports.h"
#include "apps/applying/owners.h"
#include "apps/compose_service.h"
#include "apps/task_key.h"
#include "claims.h"
#include "counts.h"
#include "doors.h"
#include "instances.h"
#include "interfaces/role_check.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "kit/texts.h"
#include "maintenance.h"
#include "nodes.h"
#include "private/exemptions.h"
#include "services/reach.h"
#include "traefik/codec_labels.h"
#include "vips.h"

static struct svl_app *make_app(struct svl_catalog *c, const char *id)
{
    struct svl_app *a = mu_map_get(&c->apps, id);
    if (a == NULL) {
        a = PLUG_NEW(struct svl_app);
        a->id = mu_map_add(&c->apps, id, a);
        a->is_deleted = true;
        mu_list_init(&a->served);
    }
    return a;
}

void svl_apps_unsettle(struct svl_catalog *c, struct svl_app *a)
{
    (void)mu_map_put(&c->unsettled, a->id, a);
}

/* ---- projects with a release ---- */

/* With the last slash. The caller frees it. */
static char *project_of(const struct svl_app *a)
{
    const char *slash = strrchr(a->id, '/');
    return plug_format("%.*s", slash != NULL ? (int)(slash + 1 - a->id) : 0, a->id);
}

/* A release may show its failures only at the project's own proxy. The usual reports of
 * the hosts are too rare for its watch, so the whole project counts as being released. */
static bool is_in_releasing_project(const struct svl_catalog *c, const struct svl_app *a)
{
    if (c->releasing_projects.count == 0 || a->def == NULL ||
        !plug_is_compose_service(a->def)) {
        return false;
    }
    mu_auto_free char *project = project_of(a);
    return svl_count_get(&c->releasing_projects, project) > 0;
}

/* Let the app count for its project in `counts`, or no longer. `*does` remembers which.
 */
static void count_for_project(struct svl_catalog *c,
                              const struct svl_app *a,
                              struct mu_map *counts,
                              bool *does,
                              bool should)
{
    if (*does == should) {
        return;
    }
    *does = should;
    mu_auto_free char *project = project_of(a);
    svl_count_step(counts, project, should);
    /* Only the first and the last service change anything for the others. */
    if (svl_count_get(counts, project) != (should ? 1u : 0u)) {
        return;
    }
    size_t len = strlen(project);
    mu_map_foreach (e, &c->apps) {
        if (strncmp(e->key, project, len) == 0 && strchr(e->key + len, '/') == NULL) {
            svl_apps_unsettle(c, e->value);
        }
    }
}

static void count_release(struct svl_catalog *c, struct svl_app *a, bool counts)
{
    count_for_project(c, a, &c->releasing_projects, &a->is_releasing_project, counts);
}

/* ---- who else reaches a project ---- */

bool svl_is_on_bridge(const struct mu_app *def)
{
    return def->network_mode == MU_APP_NET_BRIDGE ||
           (def->network_mode == MU_APP_NET_CONTAINER && !def->is_private);
}

static bool is_task_on_bridge(const struct svl_task *t)
{
    return t->member == NULL && t->def != NULL && svl_is_on_bridge(t->def);
}

static void count_bridged(struct svl_catalog *c, struct svl_app *a)
{
    bool is_service = a->def != NULL && plug_is_compose_service(a->def);
    bool is_bridged = is_service && svl_is_on_bridge(a->def);
    for (struct svl_task *t = a->tasks; t != NULL && is_service && !is_bridged;
         t = t->next) {
        is_bridged = is_task_on_bridge(t);
    }
    count_for_project(c, a, &c->bridged_projects, &a->is_bridged, is_bridged);
}

static bool is_below_listed(const char *group, const struct mu_strings *list)
{
    bool is = false;
    for (size_t i = 0; i < list->count; i++) {
        size_t len = strlen(list->v[i]);
        is |= strncmp(group, list->v[i], len) == 0 && group[len] == '/';
    }
    return is;
}

static void add_exempt_callers(const struct svl_catalog *c,
                               const struct svl_app *a,
                               struct svc_service *s)
{
    struct mu_strings groups = {0};
    mu_auto_free char *project = project_of(a);
    if (c->exemptions != NULL) {
        prl_exemptions_list(c->exemptions, a->id, &groups);
    }
    /* No host can tell the project's own containers on a bridge from their neighbours. */
    if (svl_count_get(&c->bridged_projects, project) > 0 &&
        !plug_is_listed(&groups, SVC_BRIDGES)) {
        mu_strings_add(&groups, SVC_BRIDGES);
    }
    /* A closed app was open only to the groups below its own and the listed ones. */
    for (size_t i = 0; i < groups.count; i++) {
        if (!s->is_closed || svc_is_in_group_of(groups.v[i], a->id) ||
            is_below_listed(groups.v[i], &s->reachable_from)) {
            mu_strings_add(&s->exempt_callers, groups.v[i]);
        }
    }
    mu_strings_release(&groups);
}

/* ---- orphans ---- */

struct task_record {
    int64_t config_ms;  /* of the definition that it was launched from */
    int64_t version_ms; /* a later one, if the task also fits the current definition */
    bool awaits_ports, is_unknown;
    const struct mu_app *def; /* valid until the next event; NULL: not known */
};

static void on_record(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    *(struct task_record *)arg = (struct task_record){
        row->app != NULL ? row->app->last_config_ms : 0, row->version_ms,
        row->awaits_ports, row->is_unknown, row->app};
}

/* The scheduler may have a newer definition than the catalog. */
static bool is_current(const struct svl_app *a, const struct task_record *r)
{
    return r->config_ms <= a->config_ms && r->version_ms >= a->config_ms;
}

static bool read_record(const struct svl_catalog *c,
                        const struct svl_app *a,
                        const char *task_id,
                        struct task_record *out_record)
{
    const struct mu_core *core = c->core;
    struct plug_task_key key;
    (void)plug_task_key(task_id, &key);
    bool is_pod = a->def != NULL && a->def->pod != NULL;
    return (!is_pod &&
            core->query(core, MU_Q_APP_TASKS, key.s, on_record, out_record) > 0) ||
           core->query(core, MU_Q_POD_INSTANCES, key.s, on_record, out_record) > 0;
}

bool svl_apps_has_record(const struct svl_catalog *c,
                         const struct svl_app *a,
                         const char *task_id)
{
    struct task_record r;
    return read_record(c, a, task_id, &r);
}

static void shun_orphans(struct svl_catalog *c, struct svl_app *a)
{
    if (!a->shuns_orphans && a->orphan_count + a->away.count > 0) {
        a->has_new_ports = true;
        svl_apps_unsettle(c, a);
    }
    a->shuns_orphans = true;
}

void svl_apps_review(struct svl_catalog *c, struct svl_task *t)
{
    struct svl_app *a = t->app;
    if (a == NULL) {
        return;
    }
    struct task_record r = {0};
    bool has_record =
        (!t->is_own || t->awaits_ports) && read_record(c, a, t->task_id, &r);
    if (has_record) {
        t->awaits_ports = r.awaits_ports;
        t->is_wait_stale = r.is_unknown;
        a->has_awaited_ports = a->has_awaited_ports || r.awaits_ports;
    }
    if (has_record && !t->is_own) {
        t->version = is_current(a, &r) ? a->version : (uint64_t)r.config_ms;
        mu_app_unref(t->def);
        t->def = r.def != NULL ? mu_app_ref(r.def) : NULL;
        t->is_own = true;
        a->orphan_count--;
        a->own_count++;
        if (!a->is_bridged && is_task_on_bridge(t) && plug_is_compose_service(t->def)) {
            svl_apps_unsettle(c, a);
        }
    }
    if (t->is_own && t->fitness == MU_FIT && !t->awaits_ports) {
        shun_orphans(c, a);
    }
    if (!a->is_confirmed && t->fitness != MU_DOOMED) {
        a->is_confirmed = true;
        if (a->kept != NULL) {
            svl_apps_unsettle(c, a);
        }
    }
}

static void find_adopted(struct svl_catalog *c, struct svl_app *a)
{
    size_t own_count = a->own_count;
    for (struct svl_task *t = a->tasks; t != NULL && a->orphan_count > 0; t = t->next) {
        svl_apps_review(c, t);
    }
    if (a->own_count != own_count) {
        a->has_new_ports = true;
        svl_apps_unsettle(c, a);
    }
}

static void find_listening(struct svl_catalog *c, struct svl_app *a)
{
    for (struct svl_task *t = a->tasks; t != NULL && a->has_awaited_ports; t = t->next) {
        if (!t->awaits_ports) {
            continue;
        }
        svl_apps_review(c, t);
        if (!t->awaits_ports) {
            a->has_new_ports = true;
            svl_apps_unsettle(c, a);
        }
    }
}

/* ---- definitions ---- */

/* A rollback gives the old configuration a new time, and keeps the tasks that run it. The
 * app then takes their version, because visitors have it in their cookies. */
static void choose_version(struct svl_catalog *c, struct svl_app *a)
{
    if (a->def == NULL || a->config_ms == a->def->last_config_ms) {
        return;
    }
    a->config_ms = a->def->last_config_ms;
    a->version = 0;
    for (struct svl_task *t = a->tasks; t != NULL; t = t->next) {
        struct task_record r = {0};
        if (t->is_own && read_record(c, a, t->task_id, &r) && is_current(a, &r)) {
            a->version = a->version != 0 ? a->version : t->version;
            a->has_new_ports |= t->version != a->version;
            t->version = a->version;
        }
    }
    a->version = a->version != 0 ? a->version : (uint64_t)a->config_ms;
}

/* Return true if tasks get the same endpoints under both definitions. Scaling an app then
 * does not visit its tasks. */
static bool has_same_ports(const struct mu_app *a, const struct mu_app *b)
{
    if (a == NULL || plug_port_count(a) != plug_port_count(b) ||
        a->is_private != b->is_private || a->when_unhealthy != b->when_unhealthy ||
        a->has_reachable_from != b->has_reachable_from) {
        return false;
    }
    if (plug_has_role_check(a) || plug_has_role_check(b)) {
        return false;
    }
    if (a->pod != NULL || b->pod != NULL) {
        return mu_app_same_config(a, b);
    }
    for (size_t i = 0; i < plug_port_count(a); i++) {
        struct plug_port p = plug_port_at(a, i);
        struct plug_port q = plug_port_at(b, i);
        if (p.has_tcp != q.has_tcp || svl_port_has_udp(a, i) != svl_port_has_udp(b, i) ||
            !plug_same_text(p.name, q.name)) {
            return false;
        }
    }
    return true;
}

static void define_app(struct svl_catalog *c, const struct mu_app *def, bool is_deleted)
{
    struct svl_app *a = make_app(c, def->id);
    if (a->def == def && a->is_deleted == is_deleted) {
        return;
    }
    const struct mu_app *old = a->def;
    a->has_new_ports = a->has_new_ports || !has_same_ports(old, def);
    a->def = mu_app_ref(def);
    a->is_deleted = is_deleted;
    mu_app_unref(old);
    svc_service_destroy(mu_steal(&a->kept));
    if (is_deleted) {
        count_release(c, a, false);
        shun_orphans(c, a);
    }
    svl_apps_unsettle(c, a);
}

static void note_release(struct svl_catalog *c, const struct mu_app_row *row)
{
    struct svl_app *a = make_app(c, row->app->id);
    bool has_release = row->release == MU_RELEASE_RUNNING && row->number > 1;
    if (a->has_release != has_release) {
        a->has_release = has_release;
        svl_apps_unsettle(c, a);
    }
    count_release(c, a, has_release && plug_is_compose_service(row->app));
}

static void on_definition(void *arg, const void *row)
{
    struct svl_catalog *c = arg;
    const struct mu_app *def = ((const struct mu_app_row *)row)->app;
    if (!def->holds_only && !plug_is_retired_owner(def)) {
        define_app(c, def, false);
        note_release(c, row);
        return;
    }
    /* An app that only owns volumes is no service, so its name is free for an alias. The
     * service that has had its id ends like a deleted app. */
    const struct svl_app *a = mu_map_get(&c->apps, def->id);
    if (a != NULL && a->def != NULL) {
        define_app(c, a->def, true);
    }
}

static void on_task_of_deleted(void *arg, const void *row)
{
    struct svl_catalog *c = arg;
    const struct mu_app_task_row *t = row;
    const struct svl_app *a = mu_map_get(&c->apps, t->app_id);
    if (a != NULL && a->def == NULL && t->app != NULL) {
        define_app(c, t->app, true);
    }
}

int svl_apps_read(struct svl_catalog *c, const char *id)
{
    const struct mu_core *core = c->core;
    int rows = core->query(core, MU_Q_APPS, id, on_definition, c);
    rows = rows != 0 ? rows : core->query(core, MU_Q_PODS, id, on_definition, c);
    struct svl_app *a = mu_map_get(&c->apps, id);
    if (a != NULL) {
        choose_version(c, a);
        find_adopted(c, a);
        find_listening(c, a);
    }
    if (rows != 0 || a == NULL) {
        return rows;
    }
    if (a->def != NULL) {
        define_app(c, a->def, true);
        return 0;
    }
    /* The app was deleted before this catalog began. Its tasks still have a version. */
    rows = core->query(core, MU_Q_APP_TASKS, id, on_task_of_deleted, c);
    return rows != 0 ? rows
                     : core->query(core, MU_Q_POD_INSTANCES, id, on_task_of_deleted, c);
}

struct svl_app *svl_apps_meet(struct svl_catalog *c, const char *id)
{
    struct svl_app *a = mu_map_get(&c->apps, id);
    if (a == NULL) {
        a = make_app(c, id);
        (void)svl_apps_read(c, id); /* if it fails, all apps are read later */
    }
    return a;
}

/* ---- tasks ---- */

void svl_apps_join(struct svl_catalog *c, struct svl_task *t)
{
    struct plug_app_id id;
    if (t->app != NULL || !t->framework->runs_apps ||
        !plug_app_of_task(t->task_id, &id)) {
        return;
    }
    t->app = svl_apps_meet(c, id.s);
    t->app->orphan_count++;
    t->prev = NULL;
    t->joined = ++c->joins;
    PLUG_DLIST_ADD(&t->app->tasks, t);
    svl_apps_review(c, t);
}

void svl_apps_leave(struct svl_catalog *c, struct svl_task *t)
{
    struct svl_app *a = t->app;
    if (a != NULL) {
        PLUG_DLIST_REMOVE(&a->tasks, t);
        mu_list_remove(&t->served);
        t->app = NULL;
        a->own_count -= t->is_own;
        a->orphan_count -= !t->is_own;
        if ((a->is_deleted && a->own_count == 0) ||
            (a->is_bridged && !svl_is_on_bridge(a->def))) {
            svl_apps_unsettle(c, a);
        }
    }
}

/* ---- services ---- */

struct app_vip_reader {
    struct svl_catalog *c;
    struct svl_app *a;
    enum svl_vote vote;
    bool is_excluded, has_role_check;
};

static void on_app_vip(void *arg, const struct plug_vip *label)
{
    const struct app_vip_reader *r = arg;
    if (r->is_excluded) {
        svl_problem(
            &r->a->problems,
            "Its VIP labels have no effect, because a VIP is open to everybody, and "
            "the app is closed or in segments. Remove the labels, and use its name "
            "or aliases.");
    } else if (r->has_role_check) {
        svl_problem(&r->a->problems,
                    "Its VIP labels have no effect, because they would be a way around "
                    "its roleCheck. Remove the labels, and use its name or aliases.");
    } else if (svl_vips_use(r->c, &r->a->vips, label, r->vote) == NULL) {
        svl_problem(&r->a->problems, "Only the first %d VIP labels are served.",
                    SVL_PORTS_MAX);
    }
}

static void
read_app_vips(struct svl_catalog *c, struct svl_app *a, const struct svc_service *s)
{
    struct svl_vip_uses old = a->vips;
    struct mu_strings found = {0};
    a->vips = (struct svl_vip_uses){0};
    for (size_t i = 0; i < plug_port_count(a->def) && i < SVL_PORTS_MAX; i++) {
        struct svl_port_id id;
        const struct svc_port *p =
            svl_port_id(a->def, i, &id) ? svl_port_get(s, id.s) : NULL;
        struct app_vip_reader r = {
            c, a, p != NULL && svc_is_http_inside(p) ? SVL_FOR_HTTP : SVL_FOR_TCP,
            svl_vips_exclude(s->member, s), svc_has_role_check(s)};
        plug_vips_read(a->def, i, c->scheduler_name, on_app_vip, &r, &found);
    }
    for (size_t i = 0; i < found.count; i++) {
        svl_problem(&a->problems, "%s", found.v[i]);
    }
    mu_strings_release(&found);
    svl_vips_drop(c, &old);
}

static void count_private(struct svl_catalog *c, struct svl_app *a, bool is_private)
{
    c->private_count = c->private_count - a->is_private + is_private;
    a->is_private = is_private;
}

static void end_service(struct svl_catalog *c, struct svl_app *a)
{
    count_private(c, a, false);
    svl_claims_enter(c, a, NULL);
    svl_vips_drop(c, &a->vips);
    svc_table_remove_service(&c->table, a->id);
    traefik_part_destroy(mu_steal(&a->traefik));
    mu_strings_release(&a->problems);
    mu_app_unref(a->def);
    a->def = NULL;
    svc_service_destroy(mu_steal(&a->kept));
}

static void destroy_app(struct svl_catalog *c, struct svl_app *a)
{
    end_service(c, a);
    mu_map_release(&a->bids);
    mu_map_release(&a->away);
    free(mu_map_remove(&c->apps, a->id));
}

/* A gateway on a master's host would take such a port while that master restarts, and
 * keep it. It knows its host only by a master's IPv4 address. Without one, no gateway
 * gets the port. Only gateways that an operator has given groups serve the doors of
 * labels. */
static void
spare_masters(const struct svl_catalog *c, struct svl_app *a, struct svc_service *s)
{
    const struct svc_node *leader = mu_map_get(&c->table.nodes, "leader");
    if (leader != NULL && leader->ip != NULL && strchr(leader->ip, ':') == NULL &&
        svl_is_usable_ip(leader->ip)) {
        return;
    }
    for (size_t i = 0; i < s->port_count; i++) {
        struct svc_port *p = &s->ports[i];
        for (size_t k = p->door_count; k-- > 0;) {
            const struct svc_door *d = &p->doors[k];
            if ((d->kind == SVC_PUBLIC || d->kind == SVC_LOOPBACK) &&
                d->groups.count == 0 &&
                (d->port == c->master_port || d->port == c->marathon_port)) {
                svl_problem(&a->problems,
                            "The public port %u stays closed, because the masters "
                            "listen on it. Choose another one.",
                            d->port);
                svl_door_remove(p, k);
            }
        }
    }
}

static void
spare_console(const struct svl_catalog *c, struct svl_app *a, struct svc_service *s)
{
    for (size_t i = 0; i < s->port_count; i++) {
        for (size_t k = s->ports[i].door_count; k-- > 0;) {
            const char *host = s->ports[i].doors[k].host;
            const struct svc_node *n =
                host != NULL ? svc_table_get_site(&c->table, host) : NULL;
            if (n != NULL && n->is_console) {
                svl_problem(&a->problems,
                            "%s does not get the host name %s, because Muster's own page "
                            "has it. Choose another one.",
                            a->id, host);
                svl_door_remove(&s->ports[i], k);
            }
        }
    }
}

/* The caller owns the result. NULL: the app has no service. */
static struct svc_service *wanted_service(const struct svl_app *a,
                                          struct mu_strings *problems)
{
    return a->def != NULL    ? svl_service_of(a->def, problems)
           : a->kept != NULL ? svc_service_clone(a->kept)
                             : NULL;
}

/* The host that told of this service may have missed the deletion of the app. So no other
 * host gets it yet, and those that have it keep it (services/copy.c). But they must give
 * up what a definition has won. Takes `s`. */
static void
withhold_service(struct svl_catalog *c, struct svl_app *a, struct svc_service *s)
{
    /* Hosts keep a service for the endpoints of its instances, so not one without ports.
     */
    if (a->problems.count == 0 && s->port_count > 0) {
        svc_service_destroy(s);
        return;
    }
    for (size_t i = 0; i < s->port_count; i++) {
        for (size_t k = s->ports[i].door_count; k-- > 0;) {
            if (s->ports[i].doors[k].kind != SVC_INNER) {
                svl_door_remove(&s->ports[i], k);
            }
        }
    }
    svc_table_put_service(&c->table, s);
}

static void publish_app(struct svl_catalog *c, struct svl_app *a)
{
    mu_strings_release(&a->problems);
    struct svc_service *s = wanted_service(a, &a->problems);
    if (s != NULL) {
        count_private(c, a, s->member != NULL);
        s->is_closed = s->is_closed || (s->member != NULL && c->isolates_groups);
        if (a->def != NULL && s->is_of_project) {
            add_exempt_callers(c, a, s);
        }
        s->has_release = a->has_release || is_in_releasing_project(c, a);
        s->version = a->def != NULL ? a->version : s->version;
        svl_maintenance_apply(c, s);
        svl_claims_apply(a, s);
        spare_masters(c, a, s);
        spare_console(c, a, s);
        if (a->def != NULL) {
            read_app_vips(c, a, s);
            if (svc_has_role_check(s) && traefik_has_labels(a->def)) {
                svl_problem(&a->problems, "Traefik gets no instances for a port with a "
                                          "roleCheck. Use a gateway of Muster.");
            }
            traefik_part_destroy(a->traefik);
            a->traefik = traefik_part_create(a->def, &a->problems);
        }
        if (a->def != NULL || a->is_confirmed) {
            svc_table_put_service(&c->table, s);
        } else {
            withhold_service(c, a, s);
        }
    }
    if (a->shuns_orphans && a->has_new_ports) {
        mu_map_foreach (e, &a->away) {
            svl_instance_shun(c, e->value);
        }
    }
    for (struct svl_task *t = a->tasks; t != NULL && a->has_new_ports; t = t->next) {
        svl_instance_publish(c, t);
    }
    a->has_new_ports = false;
}

void svl_apps_settle(struct svl_catalog *c)
{
    /* All claims come first, so that the table never has a winner that loses next. An app
     * that this loop adds to the map is visited too. */
    for (struct mu_map_entry *e = c->unsettled.first, *next; e != NULL; e = next) {
        struct svl_app *a = e->value;
        bool is_over = a->is_deleted && a->tasks == NULL && a->away.count == 0;
        if (is_over || (a->is_deleted && a->def != NULL && a->own_count == 0)) {
            end_service(c, a);
        }
        count_bridged(c, a);
        struct svc_service *s = wanted_service(a, NULL);
        svl_claims_enter(c, a, s);
        svc_service_destroy(s);
        next = e->next;
        if (is_over) {
            (void)mu_map_remove(&c->unsettled, a->id);
            destroy_app(c, a);
        }
    }
    mu_map_foreach (e, &c->unsettled) {
        publish_app(c, e->value);
    }
    mu_map_release(&c->unsettled);
}

void svl_apps_isolate(struct svl_catalog *c, bool isolates_groups)
{
    if (c->isolates_groups == isolates_groups) {
        return;
    }
    c->isolates_groups = isolates_groups;
    mu_map_foreach (e, &c->apps) {
        struct svl_app *a = e->value;
        a->has_new_ports = true; /* see svl_vips_exclude() */
        svl_apps_unsettle(c, a);
    }
    svl_apps_settle(c);
}

void svl_apps_exempt(struct svl_catalog *c, const struct prl_exemptions *exemptions)
{
    c->exemptions = exemptions;
    mu_map_foreach (e, &c->apps) {
        struct svl_app *a = e->value;
        if (a->def != NULL && a->def->is_private && plug_is_compose_service(a->def)) {
            svl_apps_unsettle(c, a);
        }
    }
    svl_apps_settle(c);
}

void svl_apps_release(struct svl_catalog *c)
{
    while (c->apps.first != NULL) {
        destroy_app(c, c->apps.first->value);
    }
    mu_map_release(&c->apps);
    mu_map_release(&c->claims);
    svl_counts_release(&c->releasing_projects);
    svl_counts_release(&c->bridged_projects);
    svl_maintenance_release(&c->maintenance);
    mu_map_release(&c->unsettled);
}
