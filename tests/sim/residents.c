/* The apps whose id begins with "/db" have persistent volumes. A home is the reservation
 * and the volumes that one instance has on one agent. The rules:
 *
 * - A volume that a task has used is only destroyed after a user has deleted the app or
 *   wiped the instance. Except after a wipe, the agent is asked to keep the data.
 * - An instance that a user has restored starts with the kept data.
 * - Two tasks never use one volume, and a task never uses the volume of another instance.
 * - An app gets a new volume only while it has fewer homes than instances. So an instance
 *   that starts again gets its old volume.
 * - A new volume obeys the app's constraints UNIQUE and MAX_PER for the host name.
 * - The record of a home is not deleted before its volumes, unless the agent keeps trying
 *   to destroy the volumes by itself.
 * - In the end the scheduler knows the owner of each volume and of each reservation, and
 *   each instance that has a volume runs.
 * - In some runs, users add and drop the volume "extra", and delete it when it is
 * dropped. Only that deletion destroys it alone, and a task mounts it only if its app
 * names it.
 * - Users also change the size of these apps. In the end each task has the size of its
 *   definition, and its home has no other reservation.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "domain/reservation.h"
#include "domain/resource_forms.h"
#include "machine/homes/fit.h"
#include "records/scheduler_json.h"

bool sim_has_residents(const struct sim *s)
{
    return s->seed % SIM_RIVAL_SEEDS >= SIM_RESIDENT_SEEDS;
}

bool sim_is_resident(const char *app_id)
{
    return strncmp(app_id, "/db", 3) == 0;
}

void sim_make_resident(struct sim *s, struct mu_app *app)
{
    static const char *const paths[] = {"data", "log"};
    size_t count = s->seed % 2 + 1;
    for (size_t i = 0; i < count; i++) {
        struct mu_persistent_volume *v = mu_app_add_disk(app);
        v->container_path = mu_xstrdup(paths[i]);
        v->disk = MU_DISK_ROOT;
        v->size_milli = 50000;
        if (app->pod != NULL) {
            mu_app_add_pod_volume(app)->name = mu_xstrdup(paths[i]);
            *mu_pod_container_add_mount(&app->pod->containers[0]) = (struct mu_pod_mount){
                .volume = mu_xstrdup(paths[i]), .path = mu_xstrdup(paths[i])};
        }
    }
    app->upgrade.max_over_ppm = 0;
    app->unreachable.disabled = true;
}

#define OVERSIZED_MILLI 9000000

/* Apart from OVERSIZED_MILLI, the hosts have room for each of these sizes. In a crowded
 * cluster, that holds only for memory and disk. */
static void choose_size(struct sim *s, struct mu_app *app)
{
    app->mem_milli =
        sim_rand(s, 0, 7) == 0 ? OVERSIZED_MILLI : (int64_t)sim_rand(s, 1, 6) * 16000;
    app->disk_milli = (int64_t)sim_rand(s, 0, 2) * 1000;
    /* Now and then the user tries to shrink a volume. */
    int64_t *size = &app->disks[sim_rand(s, 0, app->disk_count - 1)].size_milli;
    *size += (int64_t)sim_rand(s, 0, *size < 56000 ? 4 : 1) * 1000 - 1000;
    if (s->crowded) {
        return;
    }
    app->cpus_milli = (int64_t)sim_rand(s, 1, 3) * 50;
    if (app->port_count > 0 && sim_rand(s, 0, 1) == 0) {
        struct mu_port_definition *last = &app->ports[--app->port_count];
        free(last->name);
        free(last->protocol);
        mu_pairs_release(&last->labels);
    } else if (app->port_count < 3) {
        mu_app_add_port(app)->protocol = mu_xstrdup("tcp");
    }
}

/* The seed decides, so that the random numbers of other runs stay the same. */
static bool has_extra_volumes(const struct sim *s)
{
    return s->seed % 3 == 2 && !s->crowded;
}

static void add_or_drop_volume(struct sim *s, struct mu_app *app)
{
    if (app->disk_count > s->seed % 2 + 1) {
        free(app->disks[--app->disk_count].container_path);
    } else {
        *mu_app_add_disk(app) =
            (struct mu_persistent_volume){.container_path = mu_xstrdup("extra"),
                                          .disk = MU_DISK_ROOT,
                                          .size_milli = 5000};
    }
}

static void take_extra(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    for (size_t i = 0; i < row->volume_count; i++) {
        if (strcmp(row->volumes[i].container_path, "extra") == 0) {
            (void)snprintf(arg, MU_ID_MAX, "%s", row->volumes[i].persistence_id);
        }
    }
}

bool sim_choose_dropped(struct sim *s, size_t k, const struct mu_app *app, char *out_id)
{
    out_id[0] = '\0';
    if (has_extra_volumes(s) && app->disk_count == s->seed % 2 + 1) {
        (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_HOMES, app->id,
                              take_extra, out_id);
    }
    if (out_id[0] != '\0') {
        mu_omap_put(&s->wiped, out_id, s);
    }
    return out_id[0] != '\0';
}

void sim_resize_resident(struct sim *s, struct mu_app *app)
{
    if (has_extra_volumes(s) && app->pod == NULL) {
        add_or_drop_volume(s, app);
    }
    choose_size(s, app);
    if (app->pod == NULL) {
        return;
    }
    /* The first container gets the new size, and the pod has the sums. */
    struct mu_pod_container *first = &app->pod->containers[0];
    const struct mu_pod_container *side = &app->pod->containers[1];
    first->cpus_milli = s->crowded ? first->cpus_milli : app->cpus_milli / 2;
    first->mem_milli = app->mem_milli;
    first->disk_milli = app->disk_milli;
    first->endpoint_count = app->port_count;
    app->cpus_milli =
        first->cpus_milli + side->cpus_milli + app->pod->executor_cpus_milli;
    app->mem_milli += side->mem_milli + app->pod->executor_mem_milli;
    app->disk_milli += app->pod->executor_disk_milli;
}

static void take_size(void *arg, const void *data)
{
    *(bool *)arg = ((const struct mu_app_row *)data)->app->mem_milli >= OVERSIZED_MILLI;
}

bool sim_is_oversized(const struct sim *s, const char *app_id)
{
    bool is = false;
    size_t k = sim_ready(s);
    if (k != MASTERS_MAX) {
        (void)scheduler_query(s->masters[k].scheduler, &s->now,
                              sim_view(app_id, MU_Q_APPS), app_id, take_size, &is);
    }
    return is;
}

/* ---- the registry's view ---- */

/* The id of a volume ends with '#' and the id of its home. */
static const char *home_of(const char *volume_id)
{
    const char *hash = strrchr(volume_id, '#');
    return hash != NULL ? hash + 1 : volume_id;
}

static bool
read_record(struct sim *s, const char *kind, const char *id, struct scheduler_record *out)
{
    mu_auto_free char *key = mu_xasprintf("%s/%s", kind, id);
    const struct mu_buf *value = mu_omap_get(&s->shared[1].map, key);
    struct mu_error err;
    if (value == NULL) {
        return false;
    }
    if (scheduler_record_decode(key, value->data, value->len, out, &err) < 0) {
        sim_fail(s, "registry entry %s: %s", key, err.text);
        return false;
    }
    return true;
}

/* Return true if the home has a volume on any agent. With has_data, consider only volumes
 * that a task has used. */
static bool has_volume(const struct sim *s, const char *home, bool has_data)
{
    bool found = false;
    for (size_t i = 0; i < s->agent_count; i++) {
        mu_omap_foreach (e, &s->agents[i].volumes) {
            const struct sim_volume *v = e->value;
            found = found ||
                    (strcmp(home_of(e->key), home) == 0 && (!has_data || v->has_data));
        }
    }
    return found;
}

/* Return true if the home has a volume that will only be destroyed if the scheduler asks
 * for it. Other volumes need no record: if a DESTROY fails after the reservation was
 * released, the agent repeats the DESTROY by itself. No offer shows such a volume, so the
 * scheduler cannot wait for its removal. sim_check_homes() checks that the agent succeeds
 * in the end. */
static bool needs_record(const struct sim *s, const char *home)
{
    bool needs = false;
    for (size_t i = 0; i < s->agent_count; i++) {
        mu_omap_foreach (e, &s->agents[i].volumes) {
            const struct sim_volume *v = e->value;
            needs = needs ||
                    (strcmp(home_of(e->key), home) == 0 && MU_ID_EMPTY(v->open_destroy));
        }
    }
    return needs;
}

/* Return the number of homes that the app keeps on this host, or on all hosts if host is
 * NULL. */
static size_t count_kept(struct sim *s, const char *app_id, const char *host)
{
    size_t n = 0;
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->shared[1].map, "homes/");
         e != NULL && strncmp(e->key, "homes/", 6) == 0; e = e->next) {
        struct scheduler_record rec;
        if (read_record(s, "homes", e->key + 6, &rec)) {
            n += strcmp(rec.home->app_id, app_id) == 0 && !rec.home->is_given_up &&
                 (host == NULL || strcmp(rec.home->host, host) == 0);
            scheduler_record_release(&rec);
        }
    }
    return n;
}

/* Check the app's constraints for the new home h, which is not in the registry yet. */
static void check_constraints(struct sim *s, const struct scheduler_home_record *h)
{
    struct scheduler_record rec;
    if (!read_record(s, "apps", h->app_id + 1, &rec)) {
        return;
    }
    for (size_t i = 0; i < rec.app->constraint_count; i++) {
        const struct mu_constraint *c = &rec.app->constraints[i];
        size_t most = c->op == MU_OP_UNIQUE    ? 1
                      : c->op == MU_OP_MAX_PER ? strtoul(c->value, NULL, 10)
                                               : SIZE_MAX;
        if (strcmp(c->field, "hostname") == 0 &&
            count_kept(s, h->app_id, h->host) >= most) {
            sim_fail(s,
                     "%s gets a new home on %s, but its constraint allows only %zu there",
                     h->app_id, h->host, most);
        }
    }
    scheduler_record_release(&rec);
}

static void check_home(struct sim *s, const struct scheduler_home_record *h, bool is_new)
{
    mu_auto_free char *app = mu_xasprintf("apps%s", h->app_id);
    bool is_deleted = mu_omap_get(&s->shared[1].map, app) == NULL;
    bool is_wiped = mu_omap_get(&s->wiped, h->id.s) != NULL;
    if (h->is_given_up && (is_deleted || is_wiped)) {
        mu_omap_put(&s->may_go, h->id.s, s);
    } else if (h->is_given_up && mu_omap_get(&s->may_go, h->id.s) == NULL &&
               has_volume(s, h->id.s, true)) {
        sim_fail(s,
                 "%s gives up the data of home %s, but no user has deleted the app or "
                 "wiped the instance",
                 h->app_id, h->id.s);
    }
    /* A home whose first record has data was adopted (disaster.c). */
    if (is_new && !h->is_given_up && !is_deleted && h->restore.count == 0 &&
        !h->has_data) {
        size_t kept = count_kept(s, h->app_id, NULL),
               most = sim_most_instances(s, h->app_id);
        if (kept >= most) {
            sim_fail(s, "%s gets a new home, but has %zu already for %zu instances",
                     h->app_id, kept, most);
        }
        check_constraints(s, h);
    }
}

void sim_check_home_change(struct sim *s, const char *key, const struct mu_buf *value)
{
    const char *home = strchr(key, '/') + 1;
    if (value->data == NULL) {
        if (needs_record(s, home)) {
            sim_fail(s,
                     "the record of home %s is deleted before its volumes are destroyed",
                     home);
        }
        return;
    }
    struct scheduler_record rec;
    struct mu_error err;
    if (scheduler_record_decode(key, value->data, value->len, &rec, &err) < 0) {
        sim_fail(s, "registry entry %s: %s", key, err.text);
        return;
    }
    check_home(s, rec.home, mu_omap_get(&s->shared[1].map, key) == NULL);
    scheduler_record_release(&rec);
}

/* ---- the agents' disks ---- */

void sim_check_destroyed(struct sim *s,
                         const char *volume_id,
                         const struct sim_volume *v,
                         bool keeps)
{
    if (mu_omap_get(&s->wiped, volume_id) != NULL) {
        return; /* a user has deleted this one volume */
    }
    if (v->has_data && !keeps && mu_omap_get(&s->wiped, home_of(volume_id)) == NULL) {
        sim_fail(s, "the data of volume %s is not kept, but no user has wiped it",
                 volume_id);
    }
    if (v->has_data && mu_omap_get(&s->may_go, home_of(volume_id)) == NULL) {
        sim_fail(s,
                 "volume %s is destroyed, but no user has deleted the app or wiped the "
                 "instance",
                 volume_id);
    }
}

/* Check that container c may use the volume `id`, which is among its resources. */
static void check_use(struct sim *s, size_t i, const struct container *c, const char *id)
{
    struct sim_volume *v = mu_omap_get(&s->agents[i].volumes, id);
    if (v == NULL) {
        sim_fail(s, "task %s starts without its volume %s", c->task.s, id);
        return;
    }
    for (size_t k = 0; k < s->agents[i].containers.count; k++) {
        const struct container *other = s->agents[i].containers.v[k];
        for (size_t r = 0; other != c && other->running && r < other->needs.count; r++) {
            if (strstr(other->needs.v[r].role, id) != NULL) {
                sim_fail(s, "tasks %s and %s use volume %s at the same time", c->task.s,
                         other->task.s, id);
            }
        }
    }
    struct scheduler_record rec;
    if (!v->has_data && read_record(s, "homes", home_of(id), &rec)) {
        if (rec.home->restore.count > 0 && strstr(id, "#extra#") == NULL) {
            sim_fail(s, "task %s starts with an empty volume instead of the kept one",
                     c->task.s);
        }
        scheduler_record_release(&rec);
    }
    v->has_data = true;
    struct mu_task_id instance;
    bool is_pod = sim_instance_of(c->task.s, &instance);
    if (read_record(s, "tasks", is_pod ? instance.s : c->task.s, &rec)) {
        if (strcmp(rec.task->home_id.s, home_of(id)) != 0) {
            sim_fail(s,
                     "task %s of home %s uses volume %s, which belongs to another home",
                     c->task.s, rec.task->home_id.s, id);
        }
        scheduler_record_release(&rec);
    }
}

void sim_add_shared_volumes(const struct mu_task_info *t, struct mu_resources *needs)
{
    const struct mu_executor_info *e = t->executor;
    for (size_t i = 0;
         e != NULL && t->container.volumes.count > 0 && i < e->resources.count; i++) {
        const struct mu_resources one = {.v = &e->resources.v[i], .count = 1, .cap = 1};
        int rc =
            reservation_is_volume(one.v->role) ? mu_resources_add(needs, &one, NULL) : 0;
        MU_ASSERT(rc == 0);
    }
}

void sim_check_volumes(struct sim *s, size_t i, const struct container *c)
{
    size_t volumes = 0;
    for (size_t k = 0; k < c->needs.count; k++) {
        struct resource_details d = {0};
        if (resource_details_parse(c->needs.v[k].role, &d, NULL) == 0 &&
            d.volume_id != NULL) {
            volumes += strcmp(d.container_path, "extra") != 0;
            check_use(s, i, c, d.volume_id);
        }
        resource_details_release(&d);
    }
    bool has_volumes =
        strncmp(c->task.s, "db0.", 4) == 0 ||
        (strncmp(c->task.s, "dbpod0.", 7) == 0 && strstr(c->task.s, ".main") != NULL);
    if (has_volumes && volumes != s->seed % 2 + 1) {
        sim_fail(s, "task %s starts with the wrong number of volumes: %zu", c->task.s,
                 volumes);
    }
}

/* ---- the end ---- */

struct owners {
    struct sim *s;
    size_t homes;
};

static void take_home(void *arg, const void *data)
{
    struct owners *o = arg;
    const struct mu_home_row *row = data;
    o->homes++;
    if (row->is_wanted && row->task_id == NULL && !sim_is_oversized(o->s, row->app_id) &&
        !sim_owes_jobs(o->s, row->app_id)) {
        sim_fail(o->s, "the instance of home %s on %s does not run", row->id, row->host);
    }
    /* A restore goes on only when the app wants the instance. */
    if (!has_volume(o->s, row->uuid, false) && row->restore->count == 0) {
        sim_fail(o->s, "home %s on %s has no volume", row->id, row->host);
    }
}

/* Return true if `role` contains the id of a home that has a record in the registry. */
static bool has_owner(struct sim *s, const char *role)
{
    bool found = false;
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->shared[1].map, "homes/");
         e != NULL && strncmp(e->key, "homes/", 6) == 0; e = e->next) {
        found = found || strstr(role, e->key + 6) != NULL;
    }
    return found;
}

static void take_agent(void *arg, const void *data)
{
    struct owners *o = arg;
    const struct mu_agent_row *row = data;
    for (size_t i = 0; i < row->total_detailed->count; i++) {
        const char *role = row->total_detailed->v[i].role;
        if (reservation_is_dynamic(role) && !has_owner(o->s, role)) {
            sim_fail(o->s, "%s still has a reservation that belongs to no home: '%.300s'",
                     row->hostname, role);
        }
    }
}

struct sizes {
    struct sim *s;
    size_t leader;
    const struct mu_app_task_row *task;
};

static void
of_home(const struct mu_resources *all, const char *home, struct mu_resources *out)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resources one = {.v = &all->v[i], .count = 1, .cap = 1};
        int rc =
            strstr(all->v[i].role, home) != NULL ? mu_resources_add(out, &one, NULL) : 0;
        MU_ASSERT(rc == 0);
    }
}

static void compare_sizes(void *arg, const void *data)
{
    const struct sizes *z = arg;
    const struct mu_agent_row *agent = data;
    const struct mu_app *app = z->task->app;
    struct mu_resources reserved = {0}, used = {0};
    of_home(agent->total_detailed, z->task->home->uuid, &reserved);
    of_home(agent->used_detailed, z->task->home->uuid, &used);
    bool names_extra = app->disk_count > z->s->seed % 2 + 1;
    if (app->pod == NULL && names_extra != (home_find_volume(&used, "extra") != NULL)) {
        sim_fail(z->s, "task %s has other volumes than its definition", z->task->id);
    }
    struct mu_resources mounted = {0};
    home_select_mounted(&reserved, app, &mounted);
    mu_resources_copy(&reserved, &mounted);
    mu_resources_release(&mounted);
    int64_t disk_milli = app->disk_milli;
    for (size_t i = 0; i < app->disk_count; i++) {
        disk_milli += app->disks[i].size_milli;
    }
    if (mu_resources_scalar(&used, "cpus") != app->cpus_milli ||
        mu_resources_scalar(&used, "mem") != app->mem_milli ||
        mu_resources_scalar(&used, "disk") < disk_milli ||
        z->task->port_count != app->port_count) {
        sim_fail(z->s, "task %s does not have the size of its definition", z->task->id);
    }
    if (!mu_resources_equal(&reserved, &used) && !sim_is_oversized(z->s, app->id) &&
        !sim_lacks_room(z->s, app->id)) {
        sim_fail(z->s, "the home of task %s has other resources than the task",
                 z->task->id);
    }
    mu_resources_release(&reserved);
    mu_resources_release(&used);
}

static void take_tenant(void *arg, const void *data)
{
    struct sizes *z = arg;
    z->task = data;
    /* A container of a pod that has finished uses nothing. */
    bool is_whole = true;
    for (size_t i = 0; i < z->task->container_count; i++) {
        is_whole = is_whole && !mu_task_state_is_terminal(z->task->containers[i].state);
    }
    if (z->task->home != NULL && is_whole) {
        (void)master_query(z->s->masters[z->leader].master, MU_Q_AGENTS,
                           z->task->agent_id, compare_sizes, z);
    }
}

static bool is_id_in_use(const struct sim *s, const struct mu_agent_id *id)
{
    bool is_used = false;
    for (size_t i = 0; i < s->agent_count; i++) {
        struct mu_agent_id own = sim_agent_id(s, i);
        is_used = is_used || strcmp(own.s, id->s) == 0;
    }
    return is_used;
}

/* Return true if the home is given up, but its record must stay. This happens if a master
 * has admitted an agent under an id that the agent never learned. The scheduler cannot
 * know that this id never returns. So it keeps the record if the master lists the id as
 * unreachable, or if the home may have data. */
static bool waits_for_its_agent(struct sim *s, size_t k, const char *home_id)
{
    struct scheduler_record rec;
    if (!read_record(s, "homes", home_id, &rec)) {
        return false;
    }
    const struct scheduler_home_record *h = rec.home;
    bool waits = h->is_given_up && !has_volume(s, home_id, false) &&
                 !is_id_in_use(s, &h->agent_id) &&
                 (h->has_data || sim_is_unreachable(s, k, &h->agent_id));
    scheduler_record_release(&rec);
    return waits;
}

void sim_check_homes(struct sim *s, size_t k)
{
    struct owners o = {.s = s};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_HOMES, NULL, take_home,
                          &o);
    (void)master_query(s->masters[k].master, MU_Q_AGENTS, NULL, take_agent, &o);
    struct sizes z = {.s = s, .leader = k};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APP_TASKS, NULL,
                          take_tenant, &z);
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_POD_INSTANCES, NULL,
                          take_tenant, &z);
    size_t records = 0;
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->shared[1].map, "homes/");
         e != NULL && strncmp(e->key, "homes/", 6) == 0; e = e->next) {
        records += !waits_for_its_agent(s, k, e->key + 6);
    }
    if (records != o.homes) {
        sim_fail(s, "the registry has %zu homes, and the scheduler knows %zu", records,
                 o.homes);
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        mu_omap_foreach (e, &s->agents[i].volumes) {
            if (!has_owner(s, home_of(e->key))) {
                sim_fail(s, "agent %zu still has volume %s, which belongs to no home", i,
                         e->key);
            }
        }
    }
}
