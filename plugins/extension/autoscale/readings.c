/* See readings.h. */
#include "readings.h"

#include "base/map.h"
#include "kit/alloc.h"
#include "kit/texts.h"

struct app_search {
    struct mu_app *app;
    char *deployment_id;
    bool is_own_deployment;
};

static void on_app_row(void *arg, const void *data)
{
    struct app_search *s = arg;
    const struct mu_app_row *row = data;
    s->app = mu_app_ref(row->app);
    s->deployment_id =
        row->deployment_count > 0 ? plug_strdup(row->deployments[0]) : NULL;
}

static void on_deployment_row(void *arg, const void *data)
{
    struct app_search *s = arg;
    const struct mu_deployment_row *row = data;
    if (strcmp(row->id, s->deployment_id) == 0) {
        s->is_own_deployment = plug_same_text(row->author, ASC_AUTHOR);
    }
}

int asc_read_app(const struct mu_core *core,
                 const char *id,
                 struct mu_app **out_app,
                 struct asc_reading *r)
{
    struct app_search s = {0};
    int rc = core->query(core, MU_Q_APPS, id, on_app_row, &s);
    if (rc == 0 || rc == MU_E_NOT_FOUND) {
        rc = core->query(core, MU_Q_PODS, id, on_app_row, &s);
    }
    if (s.app == NULL) {
        return rc == MU_E_NOT_FOUND ? 0 : rc;
    }
    if (s.deployment_id != NULL) {
        (void)core->query(core, MU_Q_DEPLOYMENTS, s.deployment_id, on_deployment_row, &s);
    }
    r->version_ms = s.app->version_ms;
    r->instances = s.app->instances;
    r->is_deploying = s.deployment_id != NULL && !s.is_own_deployment;
    r->is_scaling = s.is_own_deployment;
    free(s.deployment_id);
    *out_app = s.app;
    return 1;
}

/* ---- instances ---- */

struct census {
    struct asc_reading *reading;
    struct mu_map instances;  /* id -> uint32_t: how many of its tasks lack a sample */
    struct mu_map unmeasured; /* task id -> the count of its instance */
    struct mu_map agents;     /* only the keys matter */
};

/* A program that starts may use much CPU, which more instances would not take over. */
static bool awaits_first_check(const struct mu_app_task_row *t)
{
    bool has_check = t->app != NULL && t->app->checks.count > 0 &&
                     t->app->checks.v[0].purpose == MU_CHECK_HEALTH;
    return has_check && !t->has_healthy;
}

static void on_instance_row(void *arg, const void *data)
{
    struct census *c = arg;
    const struct mu_app_task_row *t = data;
    if (t->is_replaced) {
        return;
    }
    c->reading->unwell += t->is_unknown || (t->has_healthy && !t->healthy);
    if (t->is_unknown || t->state != MU_TASK_RUNNING || awaits_first_check(t)) {
        return;
    }
    c->reading->running++;
    uint32_t *lacking = PLUG_NEW(uint32_t);
    (void)mu_map_put(&c->instances, t->id, lacking);
    (void)mu_map_put(&c->agents, t->agent_id, c);
    if (t->container_count == 0) {
        (void)mu_map_put(&c->unmeasured, t->id, lacking);
        *lacking = 1;
    }
    for (size_t i = 0; i < t->container_count; i++) {
        if (t->containers[i].state == MU_TASK_RUNNING) {
            (void)mu_map_put(&c->unmeasured, t->containers[i].task_id, lacking);
            ++*lacking;
        }
    }
}

static void on_usage_row(void *arg, const void *data)
{
    struct census *c = arg;
    struct asc_reading *r = c->reading;
    const struct mu_usage_row *u = data;
    uint32_t *lacking = u->task_id != NULL && u->sample_count > 0
                            ? mu_map_remove(&c->unmeasured, u->task_id)
                            : NULL;
    if (lacking == NULL) {
        return;
    }
    const struct mu_usage_sample *sample = &u->samples[u->sample_count - 1];
    r->cpu_milli += sample->cpu_milli;
    r->measured += --*lacking == 0;
    if (r->oldest_sample_ms == 0 || sample->wall_ms < r->oldest_sample_ms) {
        r->oldest_sample_ms = sample->wall_ms;
    }
}

void asc_read_instances(const struct mu_core *core,
                        const struct mu_app *app,
                        bool wants_cpu,
                        struct asc_reading *r)
{
    struct census c = {.reading = r};
    (void)core->query(core, app->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
                      app->id, on_instance_row, &c);
    if (wants_cpu) {
        mu_map_foreach (e, &c.agents) {
            (void)core->query(core, MU_Q_USAGE, e->key, on_usage_row, &c);
        }
    }
    mu_map_foreach (e, &c.instances) {
        free(e->value);
    }
    mu_map_release(&c.instances);
    mu_map_release(&c.unmeasured);
    mu_map_release(&c.agents);
}

/* ---- proxies ---- */

struct proxies {
    bool has_any, has_silent;
};

static void on_agent_row(void *arg, const void *data)
{
    struct proxies *p = arg;
    const struct mu_agent_row *a = data;
    p->has_any = p->has_any || a->routes_traffic;
    /* The leader may not know whether a silent host has a proxy. */
    p->has_silent = p->has_silent || !a->connected || a->silence != MU_SILENCE_NONE;
}

bool asc_hears_all_proxies(const struct mu_core *core)
{
    struct proxies p = {0};
    (void)core->query(core, MU_Q_AGENTS, NULL, on_agent_row, &p);
    return p.has_any && !p.has_silent;
}
