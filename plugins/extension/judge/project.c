/* See project.h. */
#include "project.h"

#include <stdio.h>

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "apps/task_key.h"
#include "base/map.h"
#include "kit/alloc.h"

/* ---- instances ---- */

static bool is_task_ready(const struct mu_app_task_row *t)
{
    /* An instance can get traffic while it still has ports to open. */
    bool is_ready = t->state == MU_TASK_RUNNING && !t->is_unknown && !t->awaits_ports &&
                    t->closed_port == 0;
    for (size_t i = 0; t->app != NULL && i < t->app->checks.count; i++) {
        /* A check has many retries, so its first failure is the earliest sign. */
        is_ready = is_ready && i < t->check_count && t->checks[i].is_known &&
                   t->checks[i].is_good && t->checks[i].failures == 0;
    }
    return is_ready;
}

struct ready_search {
    int64_t config_ms;
    struct jdg_ready found;
};

static void note_ready_task(void *arg, const void *row)
{
    struct ready_search *s = arg;
    const struct mu_app_task_row *t = row;
    if (!is_task_ready(t)) {
        return;
    }
    if (t->version_ms >= s->config_ms) {
        (void)snprintf(s->found.new_task, sizeof(s->found.new_task), "%s", t->id);
    } else {
        s->found.has_old = true;
    }
}

struct jdg_ready jdg_project_find_ready(const struct mu_core *core,
                                        const struct mu_app *app)
{
    struct ready_search s = {.config_ms = app->last_config_ms};
    (void)core->query(core, MU_Q_APP_TASKS, app->id, note_ready_task, &s);
    return s.found;
}

/* ---- other services ---- */

struct sibling_walk {
    const struct mu_app *app;
    size_t group_len; /* with the last slash */
    mu_row_cb cb;
    void *arg;
};

static void visit_sibling(void *arg, const void *row)
{
    const struct sibling_walk *w = arg;
    const struct mu_app *other = ((const struct mu_app_row *)row)->app;
    /* A subgroup is another project. */
    if (plug_is_compose_service(other) && strcmp(other->id, w->app->id) != 0 &&
        strchr(other->id + w->group_len, '/') == NULL) {
        w->cb(w->arg, row);
    }
}

void jdg_project_each_other(const struct mu_core *core,
                            const struct mu_app *app,
                            mu_row_cb cb,
                            void *arg)
{
    int len = (int)(strrchr(app->id, '/') - app->id);
    mu_auto_free char *group = plug_format("%.*s", len > 0 ? len : 1, app->id);
    struct sibling_walk w = {app, (size_t)len + 1, cb, arg};
    (void)core->query(core, MU_Q_APPS_BELOW, group, visit_sibling, &w);
}

static void add_dependencies(struct mu_map *ids, const struct mu_app *app)
{
    for (size_t i = 0; i < app->dependencies.count; i++) {
        (void)mu_map_put(ids, app->dependencies.v[i], ids);
    }
}

static void add_dependencies_of_row(void *arg, const void *row)
{
    add_dependencies(arg, ((const struct mu_app_row *)row)->app);
}

/* The keys are the ids of all direct and indirect dependencies. */
static void collect_dependencies(const struct mu_core *core,
                                 const struct mu_app *app,
                                 struct mu_map *ids)
{
    add_dependencies(ids, app);
    /* The loop also visits the entries that it adds. */
    mu_map_foreach (e, ids) {
        (void)core->query(core, MU_Q_APPS, e->key, add_dependencies_of_row, ids);
    }
}

bool jdg_project_depends_on(const struct mu_core *core,
                            const struct mu_app *app,
                            const char *other_id)
{
    struct mu_map ids = {0};
    collect_dependencies(core, app, &ids);
    bool depends = mu_map_get(&ids, other_id) != NULL;
    mu_map_release(&ids);
    return depends;
}

bool jdg_project_may_be_loading(const struct mu_app *app)
{
    return app->checks.count == 0 && plug_has_mount(app, plug_mount_keeps_data);
}

struct survey_walk {
    const struct mu_core *core;
    const struct mu_app *app;
    const char *deployment_id;
    int64_t deployment_ms;
    struct mu_map declared;
    struct jdg_survey *survey;
};

static enum jdg_needs state_of_need(const struct survey_walk *w,
                                    const struct mu_app_row *r)
{
    bool is_declared = mu_map_get(&w->declared, r->app->id) != NULL;
    bool is_deploying = r->deployment_count > 0;
    /* A project may have services that nobody needs, and that were stopped long ago. */
    if (r->app->instances == 0) {
        bool is_missed = is_declared || r->app->version_ms > w->deployment_ms;
        return is_missed ? JDG_NEEDS_DOWN : JDG_NEEDS_UP;
    }
    /* A one-off service has done its work. A database that was shut down looks the same,
     * but it ends in the middle of a release that does not change it. */
    if (r->ended >= r->app->instances) {
        bool has_just_ended = !is_deploying && r->last_failure != NULL &&
                              r->last_failure->wall_ms > w->deployment_ms;
        bool is_missed = has_just_ended || (is_declared && r->given_up > 0);
        return is_missed ? JDG_NEEDS_DOWN : JDG_NEEDS_UP;
    }
    if (is_deploying && jdg_project_may_be_loading(r->app)) {
        return JDG_NEEDS_DOWN;
    }
    const struct jdg_ready ready = jdg_project_find_ready(w->core, r->app);
    if (ready.has_old || ready.new_task[0] != '\0') {
        return JDG_NEEDS_UP;
    }
    return is_deploying ? JDG_NEEDS_STARTING : JDG_NEEDS_DOWN;
}

static void survey_need(void *arg, const void *row)
{
    const struct survey_walk *w = arg;
    const struct mu_app_row *r = row;
    if (r->app->holds_only || plug_is_volume_owner(r->app)) {
        return;
    }
    enum jdg_needs needs = state_of_need(w, r);
    w->survey->needs = needs > w->survey->needs ? needs : w->survey->needs;
    if (r->deployment_count > 0 && strcmp(r->deployments[0], w->deployment_id) == 0) {
        (void)snprintf(w->survey->changed, sizeof(w->survey->changed), "%s", r->app->id);
    }
}

static void survey_undeclared(void *arg, const void *row)
{
    const struct survey_walk *w = arg;
    const struct mu_app *other = ((const struct mu_app_row *)row)->app;
    if (mu_map_get(&w->declared, other->id) == NULL &&
        (plug_port_count(other) > 0 || plug_has_mount(other, plug_mount_keeps_data)) &&
        !jdg_project_depends_on(w->core, other, w->app->id)) {
        survey_need(arg, row);
    }
}

void jdg_project_survey(const struct mu_core *core,
                        const struct mu_app *app,
                        const char *deployment_id,
                        int64_t deployment_ms,
                        struct jdg_survey *survey)
{
    struct survey_walk w = {.core = core,
                            .app = app,
                            .deployment_id = deployment_id,
                            .deployment_ms = deployment_ms,
                            .survey = survey};
    collect_dependencies(core, app, &w.declared);
    jdg_project_each_other(core, app, survey_undeclared, &w);
    mu_map_foreach (e, &w.declared) {
        (void)core->query(core, MU_Q_APPS, e->key, survey_need, &w);
    }
    mu_map_release(&w.declared);
}

/* ---- versions ---- */

struct proof_search {
    bool is_compose, is_proven;
    int64_t task_ms; /* the version of the task; 0: the task has ended */
};

static void note_task_version(void *arg, const void *row)
{
    ((struct proof_search *)arg)->task_ms =
        ((const struct mu_app_task_row *)row)->version_ms;
}

/* Each scaling is a version, so several versions can have the task's configuration. */
static void note_proof(void *arg, const void *row)
{
    struct proof_search *s = arg;
    const struct mu_app_row *r = row;
    bool is_meant =
        r->app->last_config_ms <= s->task_ms && s->task_ms <= r->app->version_ms;
    s->is_compose = s->is_compose || plug_is_compose_service(r->app);
    s->is_proven = s->is_proven || (is_meant && (r->is_known_good || r->is_undo));
}

bool jdg_project_is_unproven(const struct mu_core *core,
                             const char *app_id,
                             const char *task_id)
{
    struct proof_search s = {0};
    struct plug_task_key key;
    (void)core->query(core, MU_Q_APP_TASKS, plug_task_key(task_id, &key),
                      note_task_version, &s);
    /* The current version nearly always decides, and it is much cheaper to read. */
    (void)core->query(core, MU_Q_APPS, app_id, note_proof, &s);
    if (s.is_compose && !s.is_proven) {
        (void)core->query(core, MU_Q_APP_VERSIONS, app_id, note_proof, &s);
    }
    return s.is_compose && !s.is_proven;
}

struct predecessor_search {
    int64_t version_ms;
    bool is_done;
    struct jdg_predecessor found;
};

/* The rows begin with the newest version. */
static void note_predecessor(void *arg, const void *row)
{
    struct predecessor_search *s = arg;
    const struct mu_app_row *r = row;
    if (s->is_done || r->app->version_ms >= s->version_ms) {
        return;
    }
    if (r->is_known_good || r->is_undo) {
        s->is_done = true;
        return;
    }
    s->found.is_unfinished = true;
    if (r->evidence != NULL) {
        s->found.evidence = *r->evidence;
        s->is_done = true;
    }
}

struct jdg_predecessor jdg_project_find_predecessor(const struct mu_core *core,
                                                    const struct mu_app *app)
{
    struct predecessor_search s = {.version_ms = app->version_ms};
    (void)core->query(core, MU_Q_APP_VERSIONS, app->id, note_predecessor, &s);
    return s.found;
}
