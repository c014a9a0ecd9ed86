/* See catalog.h. */
#include "catalog.h"

#include <muster/network.h>

#include "apps.h"
#include "base/parse.h"
#include "counts.h"
#include "instances.h"
#include "kept.h"
#include "kit/alloc.h"
#include "kit/leadership.h"
#include "kit/texts.h"
#include "nodes.h"
#include "open_ports.h"
#include "services/codec.h"
#include "services/reach.h"

/* ---- tasks ---- */

static void read_host_ports(struct svl_task *t, const struct mu_resources *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resource *r = &all->v[i];
        for (size_t k = 0; strcmp(r->name, "ports") == 0 && k < r->range_count; k++) {
            for (uint64_t port = r->ranges[k].begin > 0 ? r->ranges[k].begin : 1;
                 port <= r->ranges[k].end && port <= UINT16_MAX &&
                 t->host_port_count < SVC_LIST_MAX;
                 port++) {
                t->host_ports = mu_xrealloc_array(t->host_ports, t->host_port_count + 1,
                                                  sizeof(*t->host_ports));
                t->host_ports[t->host_port_count++] = (uint16_t)port;
            }
        }
    }
}

static void read_network_labels(struct svl_task *t, const struct mu_pairs *labels)
{
    const char *member = mu_pairs_get(labels, MU_LABEL_MEMBER);
    const char *text = mu_pairs_get(labels, MU_LABEL_NUMBER);
    uint64_t number = 0;
    t->member = member != NULL && svc_is_member(member) ? plug_strdup(member) : NULL;
    t->has_number =
        text != NULL && mu_parse_u64(text, &number, NULL) == 0 && number <= UINT32_MAX;
    t->number = t->has_number ? (uint32_t)number : 0;
    t->agent->member_count += t->member != NULL;
}

static struct svl_task *
create_task(struct svl_catalog *c, const char *id, const struct mu_task_info *info)
{
    struct svl_task *t = PLUG_NEW(struct svl_task);
    t->id = mu_map_add(&c->tasks, id, t);
    t->task_id = t->id + strlen(info->framework_id.s) + 1;
    t->agent = svl_agent_make(c, info->agent_id.s);
    t->agent->task_count++;
    mu_list_init(&t->on_agent);
    mu_list_append(&t->agent->tasks, &t->on_agent);
    t->framework = svl_framework_make(c, info->framework_id.s);
    t->framework->task_count++;
    t->name = plug_strdup(info->name);
    mu_list_init(&t->served);
    svl_discovery_read(info, &t->discovery);
    read_host_ports(t, &info->resources);
    t->private_ports = svl_private_ports_format(info);
    read_network_labels(t, &info->labels);
    return t;
}

static void destroy_task(struct svl_catalog *c, struct svl_task *t)
{
    svl_instance_withdraw(c, t);
    svl_apps_leave(c, t);
    mu_list_remove(&t->on_agent);
    t->agent->member_count -= t->member != NULL;
    t->agent->task_count--;
    svl_agent_tidy(c, t->agent);
    t->framework->task_count--;
    svl_framework_tidy(c, t->framework);
    svl_discovery_release(&t->discovery);
    mu_app_unref(t->def);
    free(t->host_ports);
    free(t->private_ports);
    free(t->name);
    free(t->ip);
    free(t->member);
    free(mu_map_remove(&c->tasks, t->id));
}

void svl_catalog_task_ended(struct svl_catalog *c, struct svl_task *t)
{
    destroy_task(c, t);
    svl_apps_settle(c);
}

struct svl_task *
svl_catalog_task(struct svl_catalog *c, const char *id, const struct mu_task_event *ev)
{
    struct svl_task *t = mu_map_get(&c->tasks, id);
    /* A task that this leader has seen start has had no traffic before its first check.
     */
    bool is_starting =
        t != NULL && t->fitness == MU_UNFIT && ev->fitness == MU_FITNESS_UNKNOWN;
    uint32_t fitness = is_starting ? MU_UNFIT : ev->fitness;
    /* A task that is doomed at first sight may have had traffic under the last leader. */
    bool is_fit = fitness == MU_FIT || fitness == MU_FITNESS_UNKNOWN ||
                  (t == NULL && fitness == MU_DOOMED);
    t = t != NULL ? t : create_task(c, id, ev->info);
    t->was_fit = t->was_fit || is_fit;
    t->was_unfit = t->was_unfit || fitness == MU_UNFIT;
    t->fitness = fitness;
    svl_apps_review(c, t);
    svl_apps_join(c, t);
    if (svl_is_usable_ip(ev->ip)) {
        mu_text_set(&t->ip, ev->ip);
    }
    /* No event says that a task runs. But it then has an address, or awaits a check. */
    t->has_run = t->has_run || t->ip != NULL || ev->fitness != MU_UNFIT;
    svl_apps_settle(c);
    svl_instance_publish(c, t);
    return t;
}

/* ---- agents and frameworks ---- */

/* A framework hardly ever changes, so it has no list of its tasks. */
static void publish_tasks_of(struct svl_catalog *c, const struct svl_framework *f)
{
    mu_map_foreach (e, &c->tasks) {
        struct svl_task *t = e->value;
        if (t->framework == f) {
            svl_apps_join(c, t);
            svl_apps_settle(c);
            svl_instance_publish(c, t);
        }
    }
}

void svl_catalog_agent(struct svl_catalog *c, const char *id)
{
    struct svl_agent *a = svl_agent_make(c, id);
    bool was_listed = a->is_listed, seemed_dead = a->seems_dead;
    if (svl_agent_read(c, a) || a->is_listed != was_listed ||
        a->seems_dead != seemed_dead) {
        mu_list_each (struct svl_task, t, &a->tasks, on_agent) {
            svl_instance_publish(c, t);
        }
    }
    c->agent_changed(c->arg, a);
    svl_agent_tidy(c, a);
}

void svl_catalog_publish_members(struct svl_catalog *c, const char *agent_id)
{
    const struct svl_agent *a = mu_map_get(&c->agents, agent_id);
    if (a != NULL && a->member_count > 0) {
        mu_list_each (struct svl_task, t, &a->tasks, on_agent) {
            svl_instance_publish(c, t);
        }
    }
}

void svl_catalog_agent_seen(struct svl_catalog *c, const char *id, const char *ip)
{
    struct svl_agent *a = mu_map_get(&c->agents, id);
    if (a == NULL || !svl_is_usable_ip(ip)) {
        return;
    }
    bool is_other =
        a->ip != NULL && strcmp(ip, a->ip) != 0 && strncmp(ip, "127.", 4) != 0;
    const char *source = is_other ? ip : NULL;
    if (a->ip == NULL) {
        mu_text_set(&a->seen_ip, ip);
    }
    if (a->ip == NULL || !plug_same_text(a->source_ip, source)) {
        mu_text_set(&a->source_ip, source);
        svl_catalog_agent(c, id);
    }
}

void svl_catalog_framework(struct svl_catalog *c, const char *id)
{
    struct svl_framework *f = svl_framework_make(c, id);
    if (svl_framework_read(c, f) && f->task_count > 0) {
        publish_tasks_of(c, f);
    }
    svl_framework_tidy(c, f);
}

/* ---- definitions ---- */

static void note_unread(struct svl_catalog *c, const char *id)
{
    (void)mu_map_put(&c->unread, id, c);
}

/* A change of a definition has an event with the app's id, or a deployment that names the
 * app. A cancelled deployment may also take back changes that needed no step. */
bool svl_catalog_event(struct svl_catalog *c, const struct mu_event *ev)
{
    switch (ev->type) {
    case MU_EV_API_POST:
    case MU_EV_POD_CREATED:
    case MU_EV_POD_UPDATED:
    case MU_EV_POD_DELETED:
    case MU_EV_APP_TERMINATED:
        note_unread(c, ev->app_id);
        return true;
    case MU_EV_DEPLOYMENT_INFO:
        for (size_t i = 0;
             ev->deployment->current_step <= 1 && i < ev->deployment->affected_count;
             i++) {
            note_unread(c, ev->deployment->affected[i]);
        }
        return true;
    case MU_EV_DEPLOYMENT_SUCCESS:
        for (size_t i = 0; i < ev->deployment->affected_count; i++) {
            const struct svl_app *a = mu_map_get(&c->apps, ev->deployment->affected[i]);
            if (a != NULL && a->has_release) {
                note_unread(c, a->id);
            }
        }
        return c->unread.count > 0;
    case MU_EV_INSTANCE_CHANGED: {
        /* The app may have adopted an orphan, or the instance has opened its ports. */
        const struct svl_app *a = mu_map_get(&c->apps, ev->task->app_id);
        bool matters = a != NULL && (a->orphan_count > 0 || a->has_awaited_ports);
        if (matters) {
            note_unread(c, a->id);
        }
        return matters;
    }
    case MU_EV_DEPLOYMENT_FAILED:
        c->must_read_all = true;
        return true;
    case MU_EV_SCHEDULER_REGISTERED:
        c->must_read_scheduler = true;
        return true;
    default:
        return false;
    }
}

static void on_scheduler_row(void *arg, const void *data)
{
    struct svl_catalog *c = arg;
    const struct mu_scheduler_row *row = data;
    /* The master recognizes the scheduler's former frameworks when it subscribes. Until
     * then their tasks have no app, and the hosts would stop serving them. */
    enum { SUBSCRIPTION_MS = 5000 };
    struct plug_leadership own;
    plug_leadership_note(&own, c->core);
    int64_t age_ms = c->host->wall_ms(c->host) - own.elected_ms;
    if (row->recovered && (row->connected || age_ms < 0 || age_ms >= SUBSCRIPTION_MS)) {
        mu_text_set(&c->scheduler_id, row->framework_id);
        mu_text_set(&c->scheduler_name, row->name);
        c->must_read_scheduler = false;
    }
}

static void note_app_row(void *arg, const void *row)
{
    note_unread(arg, ((const struct mu_app_row *)row)->app->id);
}

static int note_all_unread(struct svl_catalog *c)
{
    mu_map_foreach (e, &c->apps) {
        note_unread(c, e->key); /* finds the deleted ones */
    }
    int rc = c->core->query(c->core, MU_Q_APPS, NULL, note_app_row, c);
    return rc < 0 ? rc : c->core->query(c->core, MU_Q_PODS, NULL, note_app_row, c);
}

bool svl_catalog_settle(struct svl_catalog *c)
{
    enum { FIRST_APPS_AT_ONCE = 64 };
    if (c->must_read_scheduler) {
        int rc = c->core->query(c->core, MU_Q_SCHEDULER, NULL, on_scheduler_row, c);
        if (rc == MU_E_UNSUPPORTED) {
            c->has_apps = true;
            c->must_read_scheduler = c->must_read_all = false;
        }
        if (c->must_read_scheduler) {
            return false;
        }
        if (c->scheduler_id != NULL) {
            svl_catalog_framework(c, c->scheduler_id);
        }
        mu_map_foreach_safe (e, &c->frameworks) {
            svl_catalog_framework(c, e->key);
        }
    }
    if (c->must_read_all && note_all_unread(c) >= 0) {
        c->must_read_all = false;
    }
    /* Nobody sees the table before it has all apps, so the first reading may pause. Later
     * changes settle together, so that no claim has a winner that loses next. */
    size_t left = c->has_apps ? SIZE_MAX : FIRST_APPS_AT_ONCE;
    for (; c->unread.first != NULL && left > 0; left--) {
        /* The scheduler answers from the time it has loaded until the leadership ends. */
        (void)svl_apps_read(c, c->unread.first->key);
        (void)mu_map_remove(&c->unread, c->unread.first->key);
    }
    c->has_apps = c->has_apps || (!c->must_read_all && c->unread.first == NULL);
    svl_apps_settle(c);
    return c->unread.first != NULL;
}

/* ---- life cycle ---- */

static void note_agent_id(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_agent_row *)row)->id);
}

static void note_framework_id(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_framework_row *)row)->id);
}

static void note_own_ports(void *arg, const void *data)
{
    struct svl_catalog *c = arg;
    const struct mu_process_row *row = data;
    c->master_port = row->master_port;
    c->marathon_port = row->marathon_port;
}

void svl_catalog_open(struct svl_catalog *c)
{
    c->must_read_all = c->must_read_scheduler = true;
    (void)c->core->query(c->core, MU_Q_PROCESS, NULL, note_own_ports, c);
    svl_masters_read(c);
    c->agent_reader = c->core->read_begin(c->core, MU_Q_AGENTS, "");
    svl_catalog_read_agents(c);
}

void svl_catalog_read_agents(struct svl_catalog *c)
{
    enum { AGENTS_AT_ONCE = 128 };
    struct mu_strings ids = {0};
    int rc = c->core->read_next(c->agent_reader, AGENTS_AT_ONCE, note_agent_id, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        svl_catalog_agent(c, ids.v[i]);
    }
    mu_strings_release(&ids);
    if (rc == 1) {
        return;
    }
    c->core->read_end(c->agent_reader);
    c->agent_reader = NULL;
    /* The agents tell the addresses of the frameworks. */
    (void)c->core->query(c->core, MU_Q_FRAMEWORKS, NULL, note_framework_id, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        svl_catalog_framework(c, ids.v[i]);
    }
    mu_strings_release(&ids);
}

bool svl_catalog_release_some(struct svl_catalog *c)
{
    static const struct svc_table_events silence;
    c->table.events = &silence;
    if (c->tasks.first != NULL) {
        for (size_t i = 0; i < 64 && c->tasks.first != NULL; i++) {
            destroy_task(c, c->tasks.first->value);
        }
        return false;
    }
    if (c->agent_reader != NULL) {
        c->core->read_end(c->agent_reader);
    }
    svl_kept_release(c);
    svl_apps_release(c);
    mu_map_foreach_safe (e, &c->agents) {
        ((struct svl_agent *)e->value)->is_listed = false;
        svl_agent_tidy(c, e->value);
    }
    mu_map_foreach_safe (e, &c->frameworks) {
        ((struct svl_framework *)e->value)->is_listed = false;
        svl_framework_tidy(c, e->value);
    }
    svc_table_release(&c->table);
    svl_counts_release(&c->own_ips);
    svl_counts_release(&c->ports_up);
    struct mu_map *const maps[] = {&c->agents,  &c->frameworks, &c->tasks, &c->vips,
                                   &c->masters, &c->unread,     &c->sites};
    for (size_t i = 0; i < PLUG_COUNT_OF(maps); i++) {
        mu_map_release(maps[i]);
    }
    free(c->scheduler_id);
    free(c->scheduler_name);
    *c = (struct svl_catalog){0};
    return true;
}
