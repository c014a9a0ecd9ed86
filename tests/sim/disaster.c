/* After a run has come to rest, all masters die and their registries are lost. Either the
 * new masters start empty and the user defines the apps again, or they get a copy that is
 * older than some of the tasks. The leader dies again at a random moment. The rule: no
 * container stops, none starts, and the checks of the run's end hold once more. */
#include "sim.h"

#include <string.h>

#define REST_MS (5u * 60 * 1000)

struct definitions {
    const struct mu_app *v[APPS_MAX + 1]; /* with the app of placement.c */
    uint32_t running[APPS_MAX + 1];
    size_t count;
    bool is_restless;       /* an app lacks instances, or is being deployed */
    bool has_outdated_home; /* an app has changed its volumes while this home was idle */
};

static void take_app(void *arg, const void *data)
{
    struct definitions *d = arg;
    const struct mu_app_row *row = data;
    d->running[d->count] = row->running;
    d->v[d->count++] = mu_app_ref(row->app);
    d->is_restless = d->is_restless || row->deployment_count > 0 ||
                     row->running != row->app->instances;
}

static void take_idle_home(void *arg, const void *data)
{
    struct definitions *d = arg;
    const struct mu_home_row *row = data;
    for (size_t i = 0; !row->is_wanted && i < d->count; i++) {
        const struct mu_app *app = d->v[i];
        if (strcmp(app->id, row->app_id) != 0) {
            continue;
        }
        bool differs = app->disk_count != row->volume_count;
        for (size_t k = 0; !differs && k < app->disk_count; k++) {
            differs = app->disks[k].size_milli != row->volumes[k].size_milli;
        }
        d->has_outdated_home = d->has_outdated_home || differs;
    }
}

static void release_definitions(struct definitions *d)
{
    for (size_t i = 0; i < d->count; i++) {
        mu_app_unref(d->v[i]);
    }
    *d = (struct definitions){0};
}

static void read_definitions(struct sim *s, struct definitions *out)
{
    release_definitions(out);
    const struct scheduler *scheduler = s->masters[sim_ready(s)].scheduler;
    (void)scheduler_query(scheduler, &s->now, MU_Q_APPS, NULL, take_app, out);
    (void)scheduler_query(scheduler, &s->now, MU_Q_PODS, NULL, take_app, out);
    (void)scheduler_query(scheduler, &s->now, MU_Q_HOMES, NULL, take_idle_home, out);
}

static size_t await_leader(struct sim *s)
{
    uint64_t end_ms = s->now.mono_ms + REST_MS;
    while (!s->failed && sim_ready(s) == MASTERS_MAX && s->now.mono_ms < end_ms) {
        sim_run_until(s, s->now.mono_ms + 1);
    }
    return sim_ready(s);
}

static void import(struct sim *s, const struct definitions *d)
{
    size_t k = await_leader(s);
    const struct mu_command_request put = {.struct_size = sizeof(put),
                                           .type = MU_CMD_APPS_PUT,
                                           .apps = d->v,
                                           .app_count = d->count,
                                           .force = true};
    if (k != MASTERS_MAX) {
        sim_command(s, k, &put, ++s->command_token);
    }
}

/* Bring the apps to rest. An app that lacks room keeps the instances that it has. A
 * deployment that the user has stopped begins again. */
static void calm_down(struct sim *s)
{
    struct definitions d = {0};
    read_definitions(s, &d);
    for (size_t i = 0; i < s->app_count; i++) {
        s->apps[i].stopped = s->apps[i].unsure = s->apps[i].exists = false;
        for (size_t k = 0; k < d.count; k++) {
            if (strcmp(s->apps[i].id, d.v[k]->id) != 0) {
                continue;
            }
            struct mu_app *app = mu_app_clone(d.v[k]);
            app->instances = d.running[k];
            s->apps[i].exists = true;
            s->apps[i].instances = app->instances;
            (void)snprintf(s->apps[i].cmd, sizeof(s->apps[i].cmd), "%s",
                           sim_app_cmd(app));
            mu_app_unref(d.v[k]);
            d.v[k] = app;
        }
    }
    import(s, &d);
    release_definitions(&d);
    sim_run_until(s, s->now.mono_ms + REST_MS);
}

static void copy_store(struct store *dst, const struct store *src)
{
    sim_store_release(dst);
    mu_omap_foreach (e, &src->map) {
        const struct mu_buf *value = e->value;
        struct mu_buf *copy = MU_NEW(struct mu_buf);
        mu_buf_init(copy, value->len + 1);
        (void)mu_buf_append(copy, value->data, value->len);
        mu_omap_put(&dst->map, e->key, copy);
    }
}

static void take_task(void *arg, const void *row)
{
    mu_strings_add(arg, ((const struct mu_app_task_row *)row)->id);
}

static void kill_task(struct sim *s, size_t k, const char *id)
{
    const struct mu_command_request kill = {.struct_size = sizeof(kill),
                                            .type = MU_CMD_TASKS_KILL,
                                            .ids = &id,
                                            .id_count = 1};
    (void)mu_omap_put(&s->may_stop, id, s); /* even if it is needed for health */
    sim_command(s, k, &kill, ++s->command_token);
}

/* Kill about half of the tasks. Their replacements are newer than the copy. */
static void replace_some_tasks(struct sim *s)
{
    size_t k = sim_ready(s);
    struct mu_strings ids = {0};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APP_TASKS, NULL,
                          take_task, &ids);
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_POD_INSTANCES, NULL,
                          take_task, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        if (sim_rand(s, 0, 1) == 0) {
            kill_task(s, k, ids.v[i]);
        }
    }
    mu_strings_release(&ids);
    sim_run_until(s, s->now.mono_ms + REST_MS);
}

static void take_partly_finished(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    for (size_t i = 0; i < row->container_count; i++) {
        if (row->containers[i].state == MU_TASK_FINISHED) {
            mu_strings_add(arg, row->id);
            return;
        }
    }
}

/* An empty registry replaces a pod's instance in which a container has finished: see the
 * limits in docs/reference/failures.md. So replace such instances before the disaster. */
static void replace_partly_finished(struct sim *s)
{
    size_t k = sim_ready(s);
    struct mu_strings ids = {0};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_POD_INSTANCES, NULL,
                          take_partly_finished, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        kill_task(s, k, ids.v[i]);
    }
    if (ids.count > 0) {
        sim_run_until(s, s->now.mono_ms + REST_MS);
    }
    mu_strings_release(&ids);
}

struct census {
    size_t starts, running, volumes;
};

static struct census count(const struct sim *s)
{
    struct census c = {0};
    for (size_t i = 0; i < s->agent_count; i++) {
        c.starts += s->agents[i].total_starts;
        c.running += sim_running_containers(s, i);
        c.volumes += s->agents[i].volumes.count;
    }
    return c;
}

static void take_orphan(void *arg, const void *data)
{
    const struct mu_orphan_row *row = data;
    sim_fail(arg, "%s is still an orphan: %s", row->id, row->why);
}

static bool has_apps(struct sim *s)
{
    struct definitions d = {0};
    read_definitions(s, &d);
    bool has = d.count > 0;
    release_definitions(&d);
    return has;
}

static void strike(struct sim *s, const struct definitions *d, const struct store *copies)
{
    const struct census before = count(s);
    s->has_had_disaster = true;
    sim_note(s, "disaster: the registries are %s", copies != NULL ? "older" : "lost");
    for (size_t k = 0; k < s->master_count; k++) {
        sim_master_crash(s, k);
    }
    for (size_t i = 0; i < MU_COUNT_OF(s->shared); i++) {
        copy_store(&s->shared[i], copies != NULL ? &copies[i] : &(struct store){0});
    }
    for (size_t k = 0; k < s->master_count; k++) {
        sim_master_start(s, k);
    }
    (void)await_leader(s);
    /* The agents come back before or after this moment. */
    sim_run_until(s,
                  s->now.mono_ms + (sim_rand(s, 0, 1) == 0 ? 0 : sim_rand(s, 0, 60000)));
    if (copies == NULL) {
        import(s, d);
    }
    /* With a private registry, the next leader can tell that agents are missing only if
     * one has returned to the first leader. */
    bool is_late = s->own_master_store || sim_rand(s, 0, 1) == 0;
    sim_run_until(s, s->now.mono_ms + (is_late ? 20000 : 0) + sim_rand(s, 0, 20));
    size_t k = sim_ready(s);
    if (k != MASTERS_MAX && sim_rand(s, 0, 1) == 0) {
        sim_master_crash(s, k);
        sim_master_start(s, k);
        if (copies == NULL && await_leader(s) != MASTERS_MAX && !has_apps(s)) {
            import(s, d); /* the first import was lost */
        }
    }
    sim_run_until(s, s->now.mono_ms + 3 * REST_MS);
    const struct census after = count(s);
    if (memcmp(&before, &after, sizeof(before)) != 0) {
        sim_fail(
            s,
            "after the disaster, %zu containers have started, %zu run instead of %zu, "
            "and there are %zu volumes instead of %zu",
            after.starts - before.starts, after.running, before.running, after.volumes,
            before.volumes);
    }
    /* An orphan comes first, because its row tells the cause of other failures. */
    if (!s->failed && sim_ready(s) != MASTERS_MAX) {
        (void)scheduler_query(s->masters[sim_ready(s)].scheduler, &s->now, MU_Q_ORPHANS,
                              NULL, take_orphan, s);
    }
    sim_check_end(s);
}

void sim_disaster(struct sim *s)
{
    struct definitions d = {0};
    struct store copies[MU_COUNT_OF(s->shared)] = {0};
    bool has_copy = sim_rand(s, 0, 1) == 0;
    calm_down(s);
    read_definitions(s, &d);
    if (has_copy && !d.is_restless) {
        for (size_t i = 0; i < MU_COUNT_OF(copies); i++) {
            copy_store(&copies[i], &s->shared[i]);
        }
        replace_some_tasks(s);
    } else if (!d.is_restless) {
        replace_partly_finished(s);
    }
    if (!s->failed && await_leader(s) != MASTERS_MAX && !d.is_restless) {
        read_definitions(s, &d);
    }
    /* An imported app adopts no volumes that differ from its definition. */
    if (!s->failed && !d.is_restless && (has_copy || !d.has_outdated_home)) {
        strike(s, &d, has_copy ? copies : NULL);
    }
    release_definitions(&d);
    for (size_t i = 0; i < MU_COUNT_OF(copies); i++) {
        sim_store_release(&copies[i]);
    }
}
