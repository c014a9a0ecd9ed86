/* The registries: ordered maps that accept the batches of one leader, named by its epoch.
 * The shared registries behave as in ZooKeeper. A batch may be applied although its
 * answer is lost, but not after a later leader has taken over the store. */
#include "sim.h"

#include <errno.h>

#include "jobs.h"
#include "master/codec/master_json.h"
#include "records/job_json.h"
#include "records/scheduler_json.h"

static void commit_free(struct commit *c)
{
    for (size_t i = 0; i < c->keys.count; i++) {
        free(c->keys.v[i]);
        mu_buf_release(&c->values.v[i]);
    }
    free(c->keys.v);
    free(c->values.v);
    free(c);
}

static struct store *store_of(struct sim *s, size_t k, enum store_name name)
{
    return name == STORE_MASTER && s->own_master_store ? &s->masters[k].own
                                                       : &s->shared[name];
}

/* Apply the batch. Return false if another leader has taken over the store. */
static bool apply(struct sim *s, size_t k, struct commit *c)
{
    struct store *store = store_of(s, k, c->store);
    if (store->epoch != c->epoch) {
        s->fenced++;
        return false;
    }
    if (c->store == STORE_JOBS) {
        sim_jobs_check_commit(s, c);
    }
    for (size_t i = 0; i < c->keys.count; i++) {
        struct mu_buf *old;
        if (c->store == STORE_APPS) {
            sim_check_apps_change(s, k, c->keys.v[i], &c->values.v[i]);
        }
        if (c->values.v[i].data == NULL) {
            old = mu_omap_remove(&store->map, c->keys.v[i]);
        } else {
            struct mu_buf *value = MU_NEW(struct mu_buf);
            *value = c->values.v[i];
            c->values.v[i] = (struct mu_buf){0};
            old = mu_omap_put(&store->map, c->keys.v[i], value);
        }
        if (old != NULL) {
            mu_buf_release(old);
            free(old);
        }
    }
    return true;
}

static void tell(struct sim *s, size_t k, const struct commit *c, int status)
{
    const char *text = status == MU_E_FENCED ? "fenced" : "the registry failed";
    if (c->store == STORE_APPS) {
        struct scheduler_event ev = {.type = SCHED_EV_COMMITTED,
                                     .token = c->token,
                                     .status = status,
                                     .text = text};
        sim_scheduler_step(s, k, &ev);
    } else if (c->store == STORE_JOBS) {
        struct jobs_event ev = {
            .type = JOBS_EV_COMMITTED, .token = c->token, .status = status, .text = text};
        sim_jobs_step(s, k, &ev);
    } else {
        struct master_event ev = {.type = MASTER_EV_COMMITTED,
                                  .token = c->token,
                                  .status = status,
                                  .text = text};
        sim_master_step(s, k, &ev);
    }
}

static bool reaches(const struct sim *s, size_t k)
{
    const struct master_node *n = &s->masters[k];
    return n->cut_until <= s->now.mono_ms && n->zk_cut_until <= s->now.mono_ms;
}

static uint64_t reaches_at(const struct sim *s, size_t k)
{
    const struct master_node *n = &s->masters[k];
    return n->cut_until > n->zk_cut_until ? n->cut_until : n->zk_cut_until;
}

/* Return the place of the commit in the queue. If the commit was lost with its process or
 * leadership, return commits.count. */
static size_t place_of(const struct master_node *n, uint64_t serial)
{
    size_t i = 0;
    while (i < n->commits.count && n->commits.v[i]->serial != serial) {
        i++;
    }
    return i;
}

static void on_commit_done(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    size_t place = place_of(n, e->number);
    if (place == n->commits.count) {
        return;
    }
    if (place > 0) { /* answers come in order, so wait for the commit before this one */
        struct event *again = sim_later(s, 1, "commit", on_commit_done);
        again->master = e->master;
        again->number = e->number;
        again->gen = e->gen;
        return;
    }
    if (!reaches(s, e->master)) { /* the batch cannot reach ZooKeeper yet */
        struct event *again = sim_later(s, reaches_at(s, e->master) - s->now.mono_ms,
                                        "commit", on_commit_done);
        again->master = e->master;
        again->number = e->number;
        again->gen = e->gen;
        return;
    }
    /* sim_master_runs() may end the leadership, and then the queue is empty. */
    if (!sim_master_runs(s, e) || place_of(n, e->number) != 0 || n->commits.count == 0) {
        return;
    }
    struct commit *c = n->commits.v[0];
    MU_VEC_REMOVE(&n->commits, 0);
    n->answered_at = s->now.mono_ms;
    n->answered_in = s->now.mono_ms - c->submitted_at;
    int status = sim_chance(s, s->faults.commit_fails) ? MU_E_UNKNOWN_OUTCOME : 0;
    s->unknown += status != 0;
    bool may_refuse =
        c->store != STORE_MASTER && status == 0 && s->faults.commit_refused != 0;
    if (may_refuse && sim_chance(s, s->faults.commit_refused)) {
        n->refused_at = s->now.mono_ms;
        tell(s, e->master, c, -ENOSPC);
        commit_free(c);
        return;
    }
    /* With an unknown outcome the registry has applied the batch in half of the cases. */
    bool applied = (status == 0 || sim_chance(s, 500000)) && apply(s, e->master, c);
    if (status == 0 && !applied) {
        status = MU_E_FENCED;
    }
    if (n->leading && c->gen == n->gen && c->epoch == n->epoch) {
        tell(s, e->master, c, status);
    }
    commit_free(c);
}

struct commit *
sim_commit_create(struct sim *s, size_t k, enum store_name name, uint64_t token)
{
    struct commit *c = MU_NEW(struct commit);
    c->store = name;
    c->token = token;
    c->gen = s->masters[k].gen;
    c->epoch = s->masters[k].epoch;
    c->serial = ++s->commit_serial;
    c->submitted_at = s->now.mono_ms;
    return c;
}

void sim_commit_add(struct commit *c, struct mu_buf *key, struct mu_buf *value)
{
    MU_VEC_PUSH(&c->keys, mu_buf_take(key));
    MU_VEC_PUSH(&c->values, *value);
}

void sim_commit_submit(struct sim *s, size_t k, struct commit *c)
{
    struct master_node *n = &s->masters[k];
    MU_VEC_PUSH(&n->commits, c);
    uint64_t delay =
        sim_chance(s, s->faults.slow_commit) ? sim_rand(s, 500, 8000) : sim_rand(s, 1, 5);
    uint64_t at = s->now.mono_ms + delay;
    n->commit_at = at > n->commit_at ? at : n->commit_at;
    sim_master_later(s, k, n->commit_at - s->now.mono_ms, "commit", on_commit_done)
        ->number = c->serial;
}

/* A master dies or stops leading while commits wait. The registry may have received some
 * of the commits. These are always the oldest, because the master sends commits in
 * order. */
void sim_commits_lost(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    size_t kept =
        n->commits.count == 0 || !reaches(s, k) ? 0 : sim_rand(s, 0, n->commits.count);
    for (size_t i = 0; i < n->commits.count; i++) {
        if (i < kept) {
            (void)apply(s, k, n->commits.v[i]);
        }
        commit_free(n->commits.v[i]);
    }
    n->commits.count = 0;
    n->commit_at = 0;
    sim_check_launches_lost(s, k);
}

void sim_store_release(struct store *store)
{
    mu_omap_foreach (e, &store->map) {
        mu_buf_release(e->value);
        free(e->value);
    }
    mu_omap_release(&store->map);
    store->epoch = 0;
}

/* ---- taking over ---- */

static bool take(struct sim *s, size_t k, enum store_name name, uint64_t epoch)
{
    struct store *store = store_of(s, k, name);
    if (epoch < store->epoch) {
        return false;
    }
    store->epoch = epoch;
    return true;
}

/* Return true if ZooKeeper can answer the master's request to read the store. While the
 * master is cut off from ZooKeeper, the request waits. The request is dropped when the
 * leadership ends. */
static bool
may_answer(struct sim *s, struct event *e, void (*run)(struct sim *, struct event *))
{
    if (!reaches(s, e->master)) {
        struct event *again =
            sim_later(s, reaches_at(s, e->master) - s->now.mono_ms, e->name, run);
        again->master = e->master;
        again->gen = e->gen;
        again->number = e->number;
        return false;
    }
    return sim_master_runs(s, e) && s->masters[e->master].leading &&
           s->masters[e->master].epoch == e->number;
}

static void on_recover(struct sim *s, struct event *e)
{
    if (!may_answer(s, e, on_recover)) {
        return;
    }
    size_t k = e->master;
    struct master_event done = {.type = MASTER_EV_RECOVERED, .epoch = e->number};
    if (!take(s, k, STORE_MASTER, e->number)) {
        done.status = MU_E_FENCED;
        done.text = "fenced";
        sim_master_step(s, k, &done);
        return;
    }
    mu_omap_foreach (entry, &store_of(s, k, STORE_MASTER)->map) {
        const struct mu_buf *value = entry->value;
        struct master_record rec;
        struct mu_error err;
        if (master_record_decode(entry->key, value->data, value->len, &rec, &err) < 0) {
            sim_fail(s, "registry entry %s: %s", entry->key, err.text);
            return;
        }
        struct master_event ev = {.type = MASTER_EV_ENTRY, .record = &rec};
        sim_master_step(s, k, &ev);
        master_record_release(&rec);
    }
    sim_master_step(s, k, &done);
    struct scheduler_event connected = {.type = SCHED_EV_CONNECTED};
    sim_scheduler_step(s, k, &connected);
    sim_link_opened(s, k);
    sim_decliner_join(s, k);
    sim_rivals_join(s, k);
    if (s->jobs != NULL) {
        sim_jobs_connect(s, k);
    }
}

/* Pass the records of tasks with this prefix to the scheduler. NULL: all other records.
 */
static void load_apps(struct sim *s, size_t k, const char *prefix)
{
    const char *text = prefix != NULL ? prefix : SCHED_TASK_KEYS;
    mu_omap_foreach (entry, &s->shared[STORE_APPS].map) {
        const struct mu_buf *value = entry->value;
        struct scheduler_record rec;
        struct mu_error err;
        if ((strncmp(entry->key, text, strlen(text)) == 0) != (prefix != NULL)) {
            continue;
        }
        if (scheduler_record_decode(entry->key, value->data, value->len, &rec, &err) <
            0) {
            sim_fail(s, "registry entry %s: %s", entry->key, err.text);
            return;
        }
        struct scheduler_event ev = {.type = SCHED_EV_ENTRY, .record = &rec};
        sim_scheduler_step(s, k, &ev);
        scheduler_record_release(&rec);
    }
}

bool sim_loads_slowly(const struct sim *s)
{
    return s->seed / 1000 % 10 == SIM_SLOW_LOAD_THOUSAND || s->links != NULL;
}

/* In some seeds the tasks take a while, and the user changes apps meanwhile. */
static void on_load_tasks(struct sim *s, struct event *e)
{
    size_t k = e->master;
    if (!may_answer(s, e, on_load_tasks) || s->shared[STORE_APPS].epoch != e->number) {
        return;
    }
    if (!sim_loads_slowly(s) || s->user_off || s->app_count == 0 ||
        sim_rand(s, 0, 4) == 0) {
        load_apps(s, k, SCHED_TASK_KEYS);
        sim_link_note_loading(s, k, false);
        sim_scheduler_step(s, k, &(struct scheduler_event){.type = SCHED_EV_LOADED});
        return;
    }
    struct app_truth *t = &s->apps[sim_rand(s, 0, s->app_count - 1)];
    mu_auto_free char *prefix = scheduler_task_prefix(t->id);
    load_apps(s, k, prefix);
    sim_link_note_loading(s, k, true);
    sim_scheduler_step(
        s, k, &(struct scheduler_event){.type = SCHED_EV_APP_LOADED, .text = t->id});
    if (sim_takes(s, k, t->id)) {
        sim_user_act(s, k, t);
    }
    sim_master_later(s, k, sim_rand(s, 0, 300), "load", on_load_tasks)->number =
        e->number;
}

static void on_load(struct sim *s, struct event *e)
{
    if (!may_answer(s, e, on_load)) {
        return;
    }
    size_t k = e->master;
    struct scheduler_event done = {.type = SCHED_EV_LOADED};
    if (!take(s, k, STORE_APPS, e->number)) {
        done.status = MU_E_FENCED;
        done.text = "fenced";
        sim_scheduler_step(s, k, &done);
        return;
    }
    load_apps(s, k, NULL);
    on_load_tasks(s, e);
}

static void on_load_jobs(struct sim *s, struct event *e)
{
    if (!may_answer(s, e, on_load_jobs)) {
        return;
    }
    struct jobs_event done = {.type = JOBS_EV_LOADED};
    if (!take(s, e->master, STORE_JOBS, e->number)) {
        done.status = MU_E_FENCED;
        done.text = "fenced";
        sim_jobs_step(s, e->master, &done);
        return;
    }
    mu_omap_foreach (entry, &s->shared[STORE_JOBS].map) {
        const struct mu_buf *value = entry->value;
        struct jobs_record rec;
        struct mu_error err;
        if (jobs_record_decode(entry->key, value->data, value->len, &rec, &err) < 0) {
            sim_fail(s, "registry entry %s: %s", entry->key, err.text);
            return;
        }
        sim_jobs_step(s, e->master,
                      &(struct jobs_event){.type = JOBS_EV_ENTRY, .record = &rec});
        jobs_record_release(&rec);
    }
    sim_jobs_step(s, e->master, &done);
}

bool sim_is_unreachable(struct sim *s, size_t k, const struct mu_agent_id *id)
{
    mu_auto_free char *key = mu_xasprintf("agents/%s", id->s);
    const struct mu_buf *value = mu_omap_get(&store_of(s, k, STORE_MASTER)->map, key);
    struct master_record rec;
    struct mu_error err;
    if (value == NULL ||
        master_record_decode(key, value->data, value->len, &rec, &err) < 0) {
        return false;
    }
    bool is_unreachable = rec.state == MASTER_AGENT_UNREACHABLE;
    master_record_release(&rec);
    return is_unreachable;
}

void sim_recover(struct sim *s, size_t k, uint64_t epoch)
{
    sim_master_later(s, k, sim_rand(s, 1, 100), "recover", on_recover)->number = epoch;
}

void sim_load(struct sim *s, size_t k, uint64_t epoch)
{
    sim_master_later(s, k, sim_rand(s, 1, 100), "load", on_load)->number = epoch;
}

void sim_load_jobs(struct sim *s, size_t k, uint64_t epoch)
{
    sim_master_later(s, k, sim_rand(s, 1, 100), "load", on_load_jobs)->number = epoch;
}
