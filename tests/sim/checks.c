/* The rules that must hold after every event, and those that must hold at the end. */
#include "sim.h"

#include <string.h>

#include "domain/resource_forms.h"
#include "jobs.h"
#include "lib/invariants.h"
#include "machine/deployments/rolling.h"
#include "records/scheduler_json.h"

/* An agent refuses older leaders until the newest one has been silent for this long. */
#define OLD_LEADER_MS 120000u
/* An agent that has been connected for this long has reported all its tasks. */
#define SETTLED_MS 60000u

/* ---- what the registry decides ---- */

static const struct container *
running_of(const struct sim *s, const char *task, size_t *i)
{
    for (*i = 0; *i < s->agent_count; (*i)++) {
        for (size_t k = 0; k < s->agents[*i].containers.count; k++) {
            const struct container *c = s->agents[*i].containers.v[k];
            struct mu_task_id instance;
            bool is_part =
                sim_instance_of(c->task.s, &instance) && strcmp(instance.s, task) == 0;
            if (c->running && (is_part || strcmp(c->task.s, task) == 0)) {
                return c;
            }
        }
    }
    return NULL;
}

/* A master may only delete the record of a running task if the task's agent has been
 * unreachable for too long. So the deletion is an error in a run without partitions. It
 * is also an error if the agent has been connected to this master for SETTLED_MS. */
static void check_forgotten(struct sim *s, size_t k, const char *task)
{
    size_t i;
    if (mu_omap_get(&s->may_stop, task) != NULL || running_of(s, task, &i) == NULL) {
        return;
    }
    const struct agent_node *n = &s->agents[i];
    bool is_there = n->conn.open && n->conn.master == k && n->silent_until == 0 &&
                    !sim_apart(s, k, SIM_AGENT(i)) &&
                    s->now.mono_ms - n->conn.opened_at >= SETTLED_MS;
    if (is_there ||
        (s->faults.partition == 0 && s->faults.pair_cut == 0 && !sim_has_drills(s))) {
        sim_fail(s, "master %zu deletes the record of task %s, which runs on agent %zu",
                 k, task, i);
    }
}

void sim_check_apps_change(struct sim *s,
                           size_t k,
                           const char *key,
                           const struct mu_buf *value)
{
    static const char prefix[] = "tasks/";
    sim_check_release_change(s, key, value);
    if (strncmp(key, "homes/", 6) == 0) {
        sim_check_home_change(s, key, value);
    }
    if (strncmp(key, prefix, sizeof(prefix) - 1) != 0) {
        return;
    }
    const char *task = key + sizeof(prefix) - 1;
    if (value->data == NULL) {
        check_forgotten(s, k, task);
        (void)mu_omap_put(&s->may_stop, task, s);
        return;
    }
    struct scheduler_record rec;
    struct mu_error err;
    if (scheduler_record_decode(key, value->data, value->len, &rec, &err) < 0) {
        sim_fail(s, "registry entry %s: %s", key, err.text);
        return;
    }
    if (rec.task->killing) {
        (void)mu_omap_put(&s->may_stop, task, s);
    }
    scheduler_record_release(&rec);
}

/* Return true if the registry allows the container to stop. For a container of a pod, the
 * record of the pod's instance decides. */
static bool may_stop(const struct sim *s, const struct container *c)
{
    struct mu_task_id instance;
    bool is_part = sim_instance_of(c->task.s, &instance);
    return mu_omap_get(&s->may_stop, is_part ? instance.s : c->task.s) != NULL;
}

/* An agent may only stop a running container if a scheduler has sent KILL for the task
 * and the registry has stored that decision. A leader must not stop a task only because
 * it does not know the task. There is one exception: when a container of a pod has
 * failed, the agent stops the other containers of that instance by itself. */
void sim_check_stop(struct sim *s, const struct container *c, const char *how)
{
    struct mu_task_id instance;
    bool is_bereft = sim_instance_of(c->task.s, &instance) &&
                     mu_omap_get(&s->bereft, instance.s) != NULL;
    if (!c->running || is_bereft) {
        return;
    }
    if (s->jobs != NULL) {
        sim_jobs_check_stop(s, c);
    } else if (mu_omap_get(&s->asked_to_stop, c->task.s) == NULL) {
        sim_fail(s, "the running container of %s gets %s, but no scheduler has sent KILL",
                 c->task.s, how);
    } else if (!may_stop(s, c)) {
        sim_fail(s,
                 "the running container of %s gets %s, but the registry has not stored a "
                 "decision to stop it",
                 c->task.s, how);
    }
}

/* When a leader acknowledges a command, the registry must already contain the result. */
void sim_check_acknowledged(struct sim *s, const struct app_truth *t)
{
    char key[64];
    (void)snprintf(key, sizeof(key), "apps%s", t->id);
    const struct mu_buf *value = mu_omap_get(&s->shared[1].map, key);
    if (value == NULL || !t->want_exists) {
        if ((value != NULL) != t->want_exists) {
            sim_fail(s, "app %s was acknowledged as %s, but in the registry it is %s",
                     t->id, t->want_exists ? "present" : "deleted",
                     value != NULL ? "present" : "missing");
        }
        return;
    }
    struct scheduler_record rec;
    struct mu_error err;
    if (scheduler_record_decode(key, value->data, value->len, &rec, &err) < 0) {
        sim_fail(s, "registry entry %s: %s", key, err.text);
        return;
    }
    if (rec.app->instances != t->want_instances ||
        strcmp(sim_app_cmd(rec.app), t->want_cmd) != 0) {
        sim_fail(s,
                 "app %s: %u instances of '%s' were acknowledged, but the registry has "
                 "%u of '%s'",
                 t->id, t->want_instances, t->want_cmd, rec.app->instances,
                 sim_app_cmd(rec.app));
    }
    scheduler_record_release(&rec);
}

void sim_check_leaves(struct sim *s, size_t i, uint64_t epoch)
{
    const struct agent_node *n = &s->agents[i];
    if (epoch < n->newest_epoch && s->now.mono_ms - n->newest_at < OLD_LEADER_MS) {
        sim_fail(s,
                 "agent %zu accepts a leader of epoch %llu after it has seen epoch %llu",
                 i, (unsigned long long)epoch, (unsigned long long)n->newest_epoch);
    }
}

struct bound {
    const char *id;
    size_t most;
};

/* Raise b->most to the number of instances that the definition under this key allows. */
static void raise_bound(struct sim *s, struct bound *b, const char *key)
{
    const struct mu_buf *value = mu_omap_get(&s->shared[1].map, key);
    struct scheduler_record rec;
    struct mu_error err;
    if (value == NULL ||
        scheduler_record_decode(key, value->data, value->len, &rec, &err) < 0) {
        return;
    }
    if (rec.app != NULL && strcmp(rec.app->id, b->id) == 0) {
        struct rolling_limits l;
        rolling_limits(rec.app->instances, &rec.app->upgrade, false, rec.app->instances,
                       &l);
        size_t most =
            l.max_capacity > rec.app->instances ? l.max_capacity : rec.app->instances;
        /* The canaries of a replaced release may stand in for unhealthy old instances. */
        size_t canaries = rec.app->release.canaries;
        most += canaries > 0 ? canaries + rec.app->instances : 0;
        b->most = most > b->most ? most : b->most;
    }
    scheduler_record_release(&rec);
}

size_t sim_most_instances(struct sim *s, const char *app_id)
{
    struct bound b = {.id = app_id};
    mu_omap_foreach (e, &s->shared[1].map) {
        if (strncmp(e->key, "apps/", 5) == 0 || strncmp(e->key, "versions/", 9) == 0) {
            raise_bound(s, &b, e->key);
        }
    }
    return b.most;
}

static size_t running_instances(const struct sim *s, const char *prefix, size_t len)
{
    size_t n = 0;
    for (size_t i = 0; i < s->agent_count; i++) {
        for (size_t k = 0; k < s->agents[i].containers.count; k++) {
            const struct container *c = s->agents[i].containers.v[k];
            n += c->running && strncmp(c->task.s, prefix, len) == 0 && !may_stop(s, c);
        }
    }
    return n;
}

void sim_check_room(struct sim *s, size_t i)
{
    struct mu_resources left = {0};
    int status = mu_resources_parse(s->agents[i].resources, "*", &left, NULL);
    for (size_t k = 0; status == 0 && k < s->agents[i].containers.count; k++) {
        const struct container *c = s->agents[i].containers.v[k];
        struct mu_resources needs = {0};
        resources_base(&needs, &c->needs); /* without reservations */
        status = c->running ? mu_resources_subtract(&left, &needs, NULL) : 0;
        mu_resources_release(&needs);
    }
    if (status < 0) {
        sim_fail(s, "the tasks on agent %zu use more resources than the agent has", i);
    }
    mu_resources_release(&left);
}

/* An app must not have more instances than its definitions allow, including the extra
 * capacity for upgrades. The limits of older definitions also apply, because a deployment
 * may still be replacing their tasks. Tasks that the scheduler has decided to kill do not
 * count. The rule does not hold with partitions: the scheduler replaces the tasks of an
 * agent that is away for too long, while the old tasks still run. */
void sim_check_start(struct sim *s, size_t agent, const struct container *c)
{
    sim_check_room(s, agent);
    if (sim_has_drills(s)) {
        sim_silence_note_start(s, c);
        return;
    }
    struct mu_task_id instance;
    bool is_pod = sim_instance_of(c->task.s, &instance);
    const char *dot = is_pod ? strstr(c->task.s, ".instance-") : strrchr(c->task.s, '.');
    if (sim_check_daemon_start(s, agent, c) || s->faults.partition != 0 ||
        s->faults.pair_cut != 0 || dot == NULL) {
        return;
    }
    size_t len = (size_t)(dot - c->task.s);
    char id[64] = "/";
    for (size_t i = 0; i < len && i + 2 < sizeof(id); i++) {
        id[i + 1] = c->task.s[i] == '_' ? '/' : c->task.s[i];
    }
    size_t most = sim_most_instances(s, id);
    size_t n = running_instances(s, c->task.s, len + 1);
    most *= is_pod ? 2 : 1; /* each instance has two containers */
    if (most > 0 && n > most) {
        sim_fail(s, "%zu instances of %s run, and %zu are allowed at most", n, id, most);
    }
}

static void check_containers(struct sim *s, size_t i)
{
    for (size_t k = 0; k < s->agents[i].containers.count; k++) {
        const struct container *c = s->agents[i].containers.v[k];
        for (size_t j = 0; c->running && j < k; j++) {
            const struct container *other = s->agents[i].containers.v[j];
            if (other->running && strcmp(other->task.s, c->task.s) == 0) {
                sim_fail(s, "two containers of task %s run on agent %zu", c->task.s, i);
            }
        }
    }
}

struct used_total {
    bool over;
};

static void check_row(void *arg, const void *data)
{
    const struct mu_agent_row *row = data;
    struct used_total *u = arg;
    if (mu_resources_contains(row->total_detailed, row->used_detailed)) {
        return;
    }
    /* A reservation and the first task that uses it may get lost together. The master
     * then counts the reserved resources as used, although the agent's total does not
     * contain them. This lasts until the agent has answered. So compare the resources
     * again without their reservations. */
    struct mu_resources total = {0}, used = {0};
    resources_base(&total, row->total_detailed);
    resources_base(&used, row->used_detailed);
    u->over = u->over || !mu_resources_contains(&total, &used);
    mu_resources_release(&total);
    mu_resources_release(&used);
}

static void check_master(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    struct mu_error err;
    if (master_check(n->master, &err) < 0 || scheduler_check(n->scheduler, &err) < 0) {
        sim_fail(s, "invariant of master %zu: %s", k, err.text);
    }
    struct used_total u = {false};
    if (n->leading) {
        (void)master_query(n->master, MU_Q_AGENTS, NULL, check_row, &u);
    }
    if (u.over) {
        sim_fail(s,
                 "the master counts more used resources on an agent than the agent has");
    }
    n->is_changed = false;
}

/* The invariants of a machine can only break when it makes a step. */
void sim_check_always(struct sim *s)
{
    /* Leases ensure that only one master leads. They cannot do that if ZooKeeper deletes
     * a znode or ends a session too early, so a second leader is allowed in runs with one
     * of these two faults. */
    size_t leaders = 0;
    for (size_t k = 0; k < s->master_count; k++) {
        if (s->masters[k].up && s->masters[k].is_changed) {
            check_master(s, k);
        }
        leaders += sim_leads(s, k) && s->faults.wrong_depose == 0 &&
                   s->faults.session_early == 0;
    }
    if (leaders > 1) {
        sim_fail(s, "%zu masters act as the leader", leaders);
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        struct agent_node *n = &s->agents[i];
        struct mu_error err;
        if (n->up && n->is_changed && agent_check(n->a, &err) < 0) {
            sim_fail(s, "invariant of agent %zu: %s", i, err.text);
        }
        n->is_changed = false;
        check_containers(s, i);
    }
}

/* ---- the end ---- */

size_t sim_running_containers(const struct sim *s, size_t i)
{
    size_t n = 0;
    for (size_t k = 0; k < s->agents[i].containers.count; k++) {
        n += s->agents[i].containers.v[k]->running;
    }
    return n;
}

struct ending {
    const struct sim *s;
    const char *id; /* of the app */
    bool found;
    uint32_t instances, running, staged, healthy, ended;
    bool is_checked, is_deploying;
    char cmd[32], deployment[64], waiting[160];
    size_t rows;
};

static void take_app(void *arg, const void *data)
{
    struct ending *e = arg;
    const struct mu_app_row *row = data;
    e->found = true;
    e->instances = row->app->instances;
    e->running = row->running;
    e->staged = row->staged;
    e->healthy = row->healthy;
    e->ended = row->ended;
    e->is_checked = row->app->checks.count > 0 &&
                    row->app->when_unhealthy == MU_UNHEALTHY_AS_MARATHON;
    e->is_deploying = row->deployment_count > 0;
    (void)snprintf(e->cmd, sizeof(e->cmd), "%s", sim_app_cmd(row->app));
}

static void take_deployment(void *arg, const void *data)
{
    struct ending *e = arg;
    const struct mu_deployment_row *row = data;
    for (size_t i = 0; i < row->affected_count; i++) {
        if (sim_lacks_room(e->s, row->affected[i]) ||
            sim_is_oversized(e->s, row->affected[i])) {
            return; /* the deployment may stay open, because it waits for resources */
        }
    }
    (void)snprintf(e->deployment, sizeof(e->deployment), "%s", row->id);
    (void)snprintf(e->waiting, sizeof(e->waiting), "%s",
                   row->waiting_for == NULL ? "" : row->waiting_for);
    e->rows++;
}

static void take_reason(void *arg, const void *data)
{
    struct ending *e = arg;
    const struct mu_queue_row *row = data;
    if (strcmp(row->app->id, e->id) == 0 && row->waiting_for != NULL) {
        (void)snprintf(e->waiting, sizeof(e->waiting), "%s", row->waiting_for);
    }
}

static void
check_app(struct sim *s, const struct scheduler *scheduler, const struct app_truth *t)
{
    struct ending e = {.id = t->id};
    (void)scheduler_query(scheduler, &s->now, sim_view(t->id, MU_Q_APPS), t->id, take_app,
                          &e);
    bool as_told =
        e.found == t->exists &&
        (!e.found || (e.instances == t->instances && strcmp(e.cmd, t->cmd) == 0));
    bool as_maybe = t->unsure && e.found == t->maybe_exists &&
                    (!e.found || (e.instances == t->maybe_instances &&
                                  strcmp(e.cmd, t->maybe_cmd) == 0));
    if (!as_told && !as_maybe) {
        sim_fail(s,
                 "app %s is %s with %u instances of '%s', but was acknowledged as %s "
                 "with %u of '%s'",
                 t->id, e.found ? "there" : "gone", e.instances, e.cmd,
                 t->exists ? "there" : "gone", t->instances, t->cmd);
    }
    bool is_complete =
        e.running + (e.ended < e.instances ? e.ended : e.instances) == e.instances ||
        sim_lacks_room(s, t->id) || sim_is_oversized(s, t->id) || sim_owes_jobs(s, t->id);
    if (e.found && (!is_complete || e.staged != 0)) {
        (void)scheduler_query(scheduler, &s->now, MU_Q_QUEUE, NULL, take_reason, &e);
        sim_fail(s,
                 "app %s: %u instances are wanted, %u run, %u are staged; the app waits "
                 "for: %s",
                 t->id, e.instances, e.running, e.staged, e.waiting);
    }
    if (e.found && e.is_checked && e.healthy != e.running) {
        sim_fail(s, "app %s: %u instances run, and %u are healthy", t->id, e.running,
                 e.healthy);
    }
}

struct versions {
    struct sim *s;
    const char *cmd;
};

static void check_version(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    struct versions *v = arg;
    if (strcmp(sim_app_cmd(row->app), v->cmd) != 0) {
        sim_fail(v->s, "task %s runs '%s', but its app was deployed with '%s'", row->id,
                 sim_app_cmd(row->app), v->cmd);
    }
}

/* After a deployment, every task must run the app's current command. */
static void check_versions(struct sim *s,
                           const struct scheduler *scheduler,
                           const struct app_truth *t)
{
    struct ending e = {0};
    (void)scheduler_query(scheduler, &s->now, sim_view(t->id, MU_Q_APPS), t->id, take_app,
                          &e);
    struct versions v = {s, e.cmd};
    if (e.found && !e.is_deploying && !t->stopped && !t->has_given_up) {
        (void)scheduler_query(scheduler, &s->now, sim_view(t->id, MU_Q_APP_TASKS), t->id,
                              check_version, &v);
    }
}

struct live {
    struct sim *s;
    size_t agent, tasks;
};

static void take_local_task(void *arg, const void *data)
{
    struct live *l = arg;
    const struct mu_local_task_row *row = data;
    if (!row->completed) {
        l->tasks++;
        if (row->state != MU_TASK_RUNNING) {
            sim_fail(l->s, "task %s on agent %zu is still %s at the end of the run",
                     row->info->id.s, l->agent,
                     mu_task_state_name((enum mu_task_state)row->state));
        }
    }
}

static void take_pending(void *arg, const char *name, double value)
{
    double *pending = arg;
    if (strcmp(name, "slave/status_updates_pending") == 0) {
        *pending = value;
    }
}

double sim_pending_updates(const struct sim *s, size_t i)
{
    double pending = 0;
    agent_metrics(s->agents[i].a, take_pending, &pending);
    return pending;
}

static void take_task_row(void *arg, const void *data)
{
    (void)data;
    size_t *n = arg;
    (*n)++;
}

struct pods {
    size_t instances, containers; /* only those that have not ended */
};

static void take_instance(void *arg, const void *data)
{
    struct pods *p = arg;
    const struct mu_app_task_row *row = data;
    p->instances++;
    for (size_t i = 0; i < row->container_count; i++) {
        p->containers +=
            !mu_task_state_is_terminal((enum mu_task_state)row->containers[i].state);
    }
}

void sim_check_end(struct sim *s)
{
    size_t k = sim_ready(s);
    if (k == MASTERS_MAX) {
        sim_fail(s, "no leader accepts commands at the end of the run");
        return;
    }
    const struct scheduler *scheduler = s->masters[k].scheduler;
    struct ending e = {.s = s};
    (void)scheduler_query(scheduler, &s->now, MU_Q_DEPLOYMENTS, NULL, take_deployment,
                          &e);
    if (e.rows > 0) {
        sim_fail(s, "%zu deployments are open; %s waits for: %s", e.rows, e.deployment,
                 e.waiting);
    }
    for (size_t i = 0; i < s->app_count; i++) {
        check_app(s, scheduler, &s->apps[i]);
        check_versions(s, scheduler, &s->apps[i]);
    }
    sim_check_homes(s, k);
    size_t known = 0, running = 0;
    (void)scheduler_query(scheduler, &s->now, MU_Q_APP_TASKS, NULL, take_task_row,
                          &known);
    struct pods pods = {0};
    (void)scheduler_query(scheduler, &s->now, MU_Q_POD_INSTANCES, NULL, take_instance,
                          &pods);
    known += pods.containers;
    for (size_t i = 0; i < s->agent_count; i++) {
        struct live l = {s, i, 0};
        double pending = sim_pending_updates(s, i);
        (void)agent_query(s->agents[i].a, MU_Q_LOCAL_TASKS, NULL, take_local_task, &l);
        running += sim_running_containers(s, i);
        if (l.tasks != sim_running_containers(s, i)) {
            sim_fail(s, "agent %zu has %zu tasks and %zu running containers", i, l.tasks,
                     sim_running_containers(s, i));
        }
        if (pending != 0) {
            sim_fail(s, "agent %zu has %.0f updates that are not acknowledged", i,
                     pending);
        }
    }
    size_t executors = 0; /* only pods count: the other frameworks were torn down */
    (void)master_query(s->masters[k].master, MU_Q_EXECUTORS, NULL, take_task_row,
                       &executors);
    if (executors != pods.instances) {
        sim_fail(s, "the master knows %zu executors, and there are %zu instances of pods",
                 executors, pods.instances);
    }
    if (known != running) {
        sim_fail(s, "the scheduler knows %zu tasks, %zu containers run", known, running);
    }
}
