/* See nodes.h. */
#include "master/nodes.h"

#include <stdio.h>
#include <string.h>

#include "containers/abilities.h"
#include "definitions/json/members.h"
#include "interfaces/floating.h"
#include "interfaces/host_memory.h"
#include "interfaces/supplies.h"
#include "kit/json_members.h"
#include "master/leader.h"
#include "master/tasks.h"
#include "peers/refusal.h"
#include "requests/answers.h"
#include "views/absence.h"
#include "views/clone_view.h"
#include "views/runtimes.h"
#include "views/version_member.h"

/* A cluster whose hosts come and go can remember 100000 unreachable agents. */
#define UNREACHABLE_MAX 1000u

struct list {
    struct mst_survey survey;
    struct mst_array nodes;     /* for all nodes */
    struct mst_task_list tasks; /* for one node */
    struct mu_jw *w;            /* where the next node goes */
    size_t unreachable;         /* how many the list has */
};

static const char *status_of(const struct mu_agent_row *a)
{
    /* An operator can drain an agent that is away. The drain then happens when the agent
     * returns. Until then, the status is "away", and only the member `deactivated` shows
     * the operator's request. */
    return a->unreachable_ms != 0    ? "unreachable"
           : plug_is_away(a)         ? "away"
           : a->drain == MU_DRAINING ? "draining"
           : a->drain == MU_DRAINED  ? "drained"
           : a->deactivated          ? "deactivated"
           : a->waiting_for != NULL  ? "unwell"
                                     : "active";
}

static void
write_status(struct mu_jw *w, const struct mu_agent_row *a, const struct mst_node *n)
{
    struct mu_buf why;
    const char *status = status_of(a);
    if (a->connected && plug_is_away(a)) {
        mu_jw_kv_bool(w, "connected", true);
    }
    mu_jw_kv_string(w, "status", status);
    if (a->deactivated) {
        mu_jw_kv_bool(w, "deactivated", true);
        mst_write_time(w, "drained_since", a->drain_began_ms);
        mst_write_time(w, "drain_deadline", a->drain_deadline_ms);
    }
    if (a->unwell != NULL) {
        mu_jw_kv_bool(w, "planned_stop", true);
    }
    mst_write_time(w, "unreachable_since", a->unreachable_ms);
    mst_write_time(w, "silent_since", a->silent_since_ms);
    const char *waiting_for = mst_node_waiting_for(a);
    if (waiting_for == NULL) {
        return;
    }
    /* While the agent is away or draining, waiting_for names what has to happen, so it
     * needs the prefix "waits for". Otherwise waiting_for describes what is wrong with
     * the agent. */
    bool is_thing = plug_is_away(a) || strcmp(status, "draining") == 0;
    mu_buf_init(&why, 8192);
    (void)mu_buf_printf(&why, "%s%s", is_thing ? "waits for " : "", waiting_for);
    if (n != NULL && n->staying_app != NULL) {
        (void)mu_buf_printf(&why, ". %s waits for %s", n->staying_app, n->staying_why);
    }
    mu_jw_kv_string(w, "why", mu_buf_str(&why));
    mu_buf_release(&why);
}

/* Write the measured usage, summed up over the node's tasks. Nothing is written until the
 * agent has reported a measurement. */
static void write_used(struct mu_jw *w, const struct mst_node *n)
{
    if (n != NULL && n->is_measured) {
        plug_kv_object(w, "used");
        mu_jw_kv_milli(w, "cpus", n->used_cpus_milli);
        plug_kv_uint(w, "mem", n->used_mem_bytes);
        mu_jw_object_end(w);
    }
}

static void write_disk_use(void *w, const struct plug_disk_use *d)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "mount", d->mount);
    mu_jw_kv_string(w, "purpose", d->purpose);
    plug_kv_uint(w, "used", d->used_bytes);
    plug_kv_uint(w, "size", d->all_bytes);
    plug_kv_uint(w, "used_inodes", d->used_inodes);
    plug_kv_uint(w, "inodes", d->all_inodes);
    mu_jw_object_end(w);
}

static void write_disks(struct mu_jw *w, const struct mu_host *host, const char *agent_id)
{
    void *instance;
    const struct plug_disks_calls *disks =
        host->find_interface(host, PLUG_DISKS_INTERFACE, &instance);
    if (disks != NULL) {
        plug_kv_array(w, "disks");
        disks->each(instance, agent_id, write_disk_use, w);
        mu_jw_array_end(w);
    }
}

static void
write_host_memory(struct mu_jw *w, const struct mu_host *host, const char *agent_id)
{
    void *instance;
    const struct plug_host_memory_calls *calls =
        host->find_interface(host, PLUG_HOST_MEMORY_INTERFACE, &instance);
    if (calls == NULL) {
        return;
    }
    const struct plug_host_memory m = calls->of_agent(instance, agent_id);
    if (m.all_bytes > 0) {
        plug_kv_uint(w, "mem_available", m.all_bytes - m.used_bytes);
    }
}

static void write_ports(struct mu_jw *w, const struct mu_resources *total)
{
    plug_kv_array(w, "ports");
    for (size_t i = 0; total != NULL && i < total->count; i++) {
        const struct mu_resource *r = &total->v[i];
        for (size_t k = 0; k < r->range_count && strcmp(r->name, "ports") == 0; k++) {
            mu_jw_array_begin(w);
            mu_jw_uint(w, r->ranges[k].begin);
            mu_jw_uint(w, r->ranges[k].end);
            mu_jw_array_end(w);
        }
    }
    mu_jw_array_end(w);
}

/* The core calls the resources of tasks "used", as Mesos does. In this API, "used" means
 * measured. Volumes and other dynamic reservations also count while no task has them. */
static void write_reserved(struct mu_jw *w, const struct mu_agent_row *a)
{
    if (a->configured == NULL) {
        mst_write_resources(w, "reserved", a->used);
        return;
    }
    struct mu_resources sum = {0};
    mu_resources_copy(&sum, a->used);
    struct mu_resources idle = {0};
    mu_resources_copy(&idle, a->total_detailed);
    /* This fails if an agent has returned with less than its tasks use. */
    int rc = mu_resources_subtract(&idle, a->used_detailed, NULL);
    for (size_t i = 0; rc == 0 && i < idle.count; i++) {
        const struct mu_resource *r = &idle.v[i];
        if (r->type == MU_VALUE_SCALAR &&
            mu_resources_find(a->configured, r->name, r->role) == NULL) {
            rc = mu_resources_add_scalar(&sum, r->name, "*", r->scalar_milli, NULL);
        }
    }
    mst_write_resources(w, "reserved", &sum);
    mu_resources_release(&idle);
    mu_resources_release(&sum);
}

static const char *docker_tasks_of(uint32_t runtimes)
{
    if ((runtimes & MU_RUNTIME_ENGINE) != 0) {
        return "engine";
    }
    if ((runtimes & MU_RUNTIME_NATIVE) != 0) {
        return plug_is_fallback(runtimes) ? "fallback" : "native";
    }
    return "none";
}

static void write_runtimes(struct mu_jw *w, const struct mu_agent_row *a)
{
    if (a->runtimes == 0 || a->containerizers == NULL) {
        return;
    }
    plug_kv_array(w, "runtimes");
    for (const char *p = a->containerizers; *p != '\0'; p += *p == ',') {
        char name[64];
        size_t len = strcspn(p, ",");
        (void)snprintf(name, sizeof(name), "%.*s", (int)len, p);
        mu_jw_string(w, name);
        p += len;
    }
    mu_jw_array_end(w);
    mu_jw_kv_string(w, "docker_tasks", docker_tasks_of(a->runtimes));
    const uint32_t lacks = plug_docker_lacks(a->runtimes);
    plug_kv_array(w, "lacks_abilities");
    for (uint32_t bit = 1; bit <= lacks; bit <<= 1) {
        if ((lacks & bit) != 0) {
            mu_jw_string(w, plug_ability_words(bit).name);
        }
    }
    mu_jw_array_end(w);
}

static void write_members(void *arg, const void *row)
{
    struct list *l = arg;
    struct mu_jw *w = l->w;
    const struct mu_agent_row *a = row;
    const struct mst_node *n = mst_index_find(&l->survey.cluster.nodes, a->id);
    mu_jw_kv_string(w, "id", a->id);
    mu_jw_kv_string(w, "hostname", a->hostname);
    plug_kv_optional(w, "ip", a->ip);
    mu_jw_kv_int(w, "port", a->port);
    write_status(w, a, n);
    write_runtimes(w, a);
    mrt_pairs_write(w, "attributes", a->attributes);
    mst_write_resources(w, "total", a->total);
    write_ports(w, a->total);
    write_reserved(w, a);
    write_used(w, n);
    write_disks(w, l->survey.m->host, a->id);
    write_host_memory(w, l->survey.m->host, a->id);
    if (a->drain != MU_DRAIN_NONE) {
        plug_floating_write_wait(l->survey.m->host, a->id, w);
    }
    mst_write_resources(w, "offered", a->offered);
    mu_jw_kv_int(w, "tasks", n != NULL ? n->tasks : 0);
    plug_kv_version(w, "version", "build", a->version);
    mst_write_time(w, "registered", a->registered_ms);
}

static void on_agent(void *arg, const void *row)
{
    struct list *l = arg;
    mu_jw_object_begin(l->w);
    write_members(l, row);
    mu_jw_object_end(l->w);
}

static void on_unreachable(void *arg, const void *row)
{
    struct list *l = arg;
    if (l->unreachable++ < UNREACHABLE_MAX) {
        on_agent(l, row);
    }
}

static void write_clone(void *w, const void *row)
{
    const struct plug_clone_row *c = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", c->agent_id);
    mu_jw_kv_string(w, "hostname", c->hostname);
    mu_jw_kv_string(w, "ip", c->ip);
    mu_jw_kv_string(w, "original", c->original_hostname);
    mu_jw_object_end(w);
}

static void release(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    mst_array_drop(&l->nodes);
    mst_array_drop(&l->tasks.json);
}

static struct list *
begin(struct mst *m, struct mu_http_exchange *x, mu_http_handler_cb handler)
{
    struct list *l = mst_survey_create(m, x, handler, sizeof(*l));
    struct mst_cluster *c = &l->survey.cluster;
    l->survey.release = release;
    mst_cluster_plan_nodes(c);
    mst_cluster_plan_counts(c, NULL);
    mst_cluster_plan_usage(c);
    mst_cluster_plan_drains(c);
    return l;
}

static enum mst_progress answer_all(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    struct mst_object o;
    mst_object_begin(&o);
    l->w = &o.w;
    mst_array_write(&l->nodes, &o.w, "nodes");
    /* A list of its own, because clients add up the resources of `nodes`. */
    plug_kv_array(&o.w, "unreachable");
    (void)plug_view(&s->cluster.viewer, MU_Q_UNREACHABLE_AGENTS, NULL, on_unreachable, l);
    mu_jw_array_end(&o.w);
    mu_jw_kv_int(&o.w, "unreachable_count", (int64_t)l->unreachable);
    plug_kv_array(&o.w, "clones");
    (void)s->m->core->query(s->m->core, PLUG_Q_CLONES, NULL, write_clone, &o.w);
    mu_jw_array_end(&o.w);
    mst_object_reply(&o, s->m, s->x);
    return MST_ANSWERED;
}

void mst_on_nodes(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    (void)req;
    if (!mst_lead(arg, x, mst_on_nodes)) {
        return;
    }
    struct list *l = begin(arg, x, mst_on_nodes);
    struct mst_cluster *c = &l->survey.cluster;
    mst_array_begin(&l->nodes);
    l->w = &l->nodes.w;
    l->survey.answer = answer_all;
    mst_cluster_plan(c, MU_Q_AGENTS, NULL, on_agent, l);
    mst_survey_run(&l->survey);
}

static enum mst_progress answer_one(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    const char *id = l->tasks.filter.node;
    struct mst_object o;
    mst_object_begin(&o);
    l->w = &o.w;
    if (plug_view(&s->cluster.viewer, MU_Q_AGENTS, id, write_members, l) > 0) {
        /* Only the answer about a single agent lists tasks. The list of all agents would
         * become too long. */
        mst_array_write(&l->tasks.json, &o.w, "task_list");
        mst_object_reply(&o, s->m, s->x);
    } else {
        mst_object_drop(&o);
        mst_refuse_as(s->m, s->x, 404, PLUG_NO_AGENT,
                      "No agent with the id '%.64s' is registered.", id);
    }
    return MST_ANSWERED;
}

void mst_on_node(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct mst_page page;
    if (!mst_lead(arg, x, mst_on_node) || !mst_get_page(arg, x, MST_TASKS_MAX, &page)) {
        return;
    }
    struct list *l = begin(arg, x, mst_on_node);
    l->tasks.filter.node = req->params[0];
    l->tasks.page = page;
    l->survey.answer = answer_one;
    mst_task_list_plan(&l->tasks, &l->survey.cluster);
    mst_survey_run(&l->survey);
}
