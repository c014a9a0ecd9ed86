/* See viewer.h.
 *
 * A view can have 100,000 rows. Rows of the same app, framework or user mostly follow
 * each other. So a filter caches its last permission check for an app, for a framework
 * and for a user. */
#include "rights/viewer.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "containers/docker_options.h"
#include "kit/alloc.h"
#include "rights/commands.h"
#include "rights/walls.h"
#include "views/metric_name.h"

void plug_viewer_init(struct plug_viewer *v,
                      const struct mu_host *host,
                      const struct mu_core *core,
                      const struct mu_http_request *req)
{
    plug_viewer_init_person(v, host, core, req->principal);
}

void plug_viewer_init_person(struct plug_viewer *v,
                             const struct mu_host *host,
                             const struct mu_core *core,
                             const char *principal)
{
    *v = (struct plug_viewer){.host = host, .core = core, .principal = principal};
    v->sees_apps = plug_may(v, MU_ACTION_VIEW_APPS, NULL);
    v->sees_all = v->sees_apps && plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, NULL) &&
                  plug_may(v, MU_ACTION_VIEW_TASKS, NULL) && !plug_is_walled(v);
    v->sees_reasons = v->sees_all && plug_may(v, MU_ACTION_VIEW_QUOTAS, NULL);
}

void plug_viewer_init_all(struct plug_viewer *v,
                          const struct mu_host *host,
                          const struct mu_core *core)
{
    *v = (struct plug_viewer){.host = host,
                              .core = core,
                              .is_process = true,
                              .sees_apps = true,
                              .sees_all = true,
                              .sees_reasons = true};
}

/* ---- cached permission checks ---- */

struct last_answer {
    char *object; /* NULL: nothing is cached */
    bool may;
};

struct filter {
    const struct plug_viewer *v;
    mu_row_cb cb;
    void *arg;
    int shown;
    struct last_answer app, framework, user, role;
    char *framework_user; /* the user of the framework that was checked last */
};

static bool is_last(const struct last_answer *l, const char *object)
{
    return l->object != NULL && object != NULL && strcmp(l->object, object) == 0;
}

static bool ask(const struct filter *f,
                struct last_answer *last,
                enum mu_action action,
                const char *object)
{
    if (!is_last(last, object)) {
        last->may = plug_may(f->v, action, object);
        mu_text_set(&last->object, object);
    }
    return last->may;
}

static bool sees_app(struct filter *f, const char *id)
{
    return f->v->sees_apps || ask(f, &f->app, MU_ACTION_VIEW_APPS, id);
}

static bool is_app_wanted(void *arg, const char *id)
{
    return sees_app(arg, id);
}

static void take_user(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_framework_row *)row)->user);
}

static bool sees_framework(struct filter *f, const char *id)
{
    if (!is_last(&f->framework, id)) {
        /* If the framework is unknown, so is its user. Such a framework is visible only
         * if the person may see the frameworks of all users. */
        mu_text_set(&f->framework_user, NULL);
        (void)f->v->core->query(f->v->core, MU_Q_FRAMEWORKS, id, take_user,
                                &f->framework_user);
        f->framework.may = plug_may(f->v, MU_ACTION_VIEW_FRAMEWORKS, f->framework_user) &&
                           plug_wall_admits_framework(f->v, id);
        mu_text_set(&f->framework.object, id);
    }
    return f->framework.may;
}

/* Mesos' rule: a task without a user of its own runs as the user of its executor, or else
 * of its framework. */
static const char *user_of(const struct mu_task_info *t, const char *framework_user)
{
    const char *user = t->command.user == NULL && t->executor != NULL
                           ? t->executor->command.user
                           : t->command.user;
    return user != NULL ? user : framework_user;
}

/* The ids of an app's tasks, executors and reservations begin with the app's id. Other
 * ids belong to no app. */
static bool sees_app_of(struct filter *f, const char *id)
{
    struct plug_app_id app;
    return !plug_app_of_task(id, &app) || sees_app(f, app.s);
}

/* framework_user: see user_of(). */
static bool
sees_task(struct filter *f, const struct mu_task_info *t, const char *framework_user)
{
    /* A run has the variables, the files and perhaps the data of the app that it is like.
     */
    const char *like = plug_like_of_task(t);
    return ask(f, &f->user, MU_ACTION_VIEW_TASKS, user_of(t, framework_user)) &&
           sees_app_of(f, t->id.s) && (like == NULL || sees_app(f, like));
}

static void filter_release(struct filter *f)
{
    free(f->app.object);
    free(f->framework.object);
    free(f->user.object);
    free(f->role.object);
    free(f->framework_user);
}

bool plug_sees_task(const struct plug_viewer *v,
                    const struct mu_task_info *t,
                    const char *framework_user)
{
    struct filter f = {.v = v};
    bool is_visible = plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, framework_user) &&
                      plug_wall_admits_framework(v, t->framework_id.s) &&
                      sees_task(&f, t, framework_user);
    filter_release(&f);
    return is_visible;
}

static bool is_change_of_task(enum mu_action action)
{
    return action == MU_ACTION_RUN_IN_CONTAINERS ||
           action == MU_ACTION_LAUNCH_CONTAINERS ||
           action == MU_ACTION_WRITE_TO_CONTAINERS || action == MU_ACTION_KILL_CONTAINERS;
}

/* The object of an action on a task. If nothing names a user, a program in the task runs
 * as root, which is also what the rules of run_tasks assume. */
static const char *
object_of(enum mu_action action, const struct mu_task_info *t, const char *framework_user)
{
    const char *user = user_of(t, framework_user);
    bool is_program = is_change_of_task(action) || action == MU_ACTION_READ_CONTAINERS;
    return is_program && (user == NULL || user[0] == '\0') ? "root" : user;
}

/* A program in a Docker container runs as that container's user, which may not be the
 * user that the task names. */
static bool may_with_user(const struct plug_viewer *v,
                          enum mu_action action,
                          const struct mu_task_info *t,
                          const char *framework_user)
{
    const char *named = object_of(action, t, framework_user);
    const struct mu_executor_info *e = t->executor;
    bool is_custom = e != NULL && e->type == MU_EXECUTOR_CUSTOM;
    const struct mu_container_info *c = is_custom ? &e->container : &t->container;
    if (c->type != MU_CONTAINER_DOCKER || !is_change_of_task(action) ||
        action == MU_ACTION_KILL_CONTAINERS || plug_may(v, action, "root")) {
        return plug_may(v, action, named);
    }
    const char *owner =
        e != NULL && e->command.user != NULL ? e->command.user : framework_user;
    return plug_docker_root_option(&c->parameters, c->privileged) == NULL &&
           plug_may(v, action,
                    plug_docker_user(&c->parameters, is_custom ? owner : named));
}

/* A program in a container can change everything that the app does. So the person also
 * needs the right to change the app. The program can also read the task's secrets. These
 * rights do not exist in Mesos' own rules. */
static bool may_with_app(const struct plug_viewer *v,
                         enum mu_action action,
                         const struct mu_task_info *t)
{
    struct plug_app_id app;
    bool is_change = is_change_of_task(action);
    for (size_t i = 0; is_change && i < t->secret_env.count; i++) {
        if (!plug_may(v, MU_ACTION_KEEP_SECRETS, t->secret_env.v[i].value)) {
            return false;
        }
    }
    for (size_t i = 0; is_change && i < t->files.count; i++) {
        const struct mu_task_file *f = &t->files.v[i];
        if (f->kind == MU_FILE_SECRET &&
            !plug_may(v, MU_ACTION_KEEP_SECRETS, f->source)) {
            return false;
        }
    }
    const char *like = is_change ? plug_like_of_task(t) : NULL;
    if (like != NULL && !plug_may(v, MU_ACTION_CHANGE_APPS, like)) {
        return false;
    }
    return !is_change || !plug_app_of_task(t->id.s, &app) ||
           plug_may(v, MU_ACTION_CHANGE_APPS, app.s);
}

bool plug_may_with_task(const struct plug_viewer *v,
                        enum mu_action action,
                        const struct mu_task_row *t)
{
    struct filter f = {.v = v};
    if (!may_with_app(v, action, t->info) ||
        (is_change_of_task(action) && !plug_wall_admits_shell(v, t->info))) {
        return false;
    }
    if (plug_may(v, action, NULL)) {
        return true;
    }
    (void)sees_framework(&f, t->info->framework_id.s); /* finds its user */
    bool may = may_with_user(v, action, t->info, f.framework_user);
    filter_release(&f);
    return may;
}

bool plug_may_with_local_task(const struct plug_viewer *v,
                              enum mu_action action,
                              const struct mu_local_task_row *t)
{
    /* Tasks of different apps can have the same user, so the permission for that user is
     * not enough. The person must also be allowed to see this task. */
    return plug_sees_task(v, t->info, t->framework_user) &&
           may_with_app(v, action, t->info) &&
           may_with_user(v, action, t->info, t->framework_user);
}

/* ---- rows ---- */

static void show(struct filter *f, bool is_visible, const void *row)
{
    if (is_visible) {
        f->shown++;
        f->cb(f->arg, row);
    }
}

/* ---- the reasons why apps wait ---- */

static bool sees_named(struct filter *f, const struct mu_named *n)
{
    if (n->app_id == NULL && n->task_id == NULL && n->framework_id == NULL &&
        n->role == NULL) {
        return f->v->sees_apps;
    }
    return (n->app_id == NULL || sees_app(f, n->app_id)) &&
           (n->task_id == NULL || sees_app_of(f, n->task_id)) &&
           (n->framework_id == NULL || f->v->sees_all) &&
           (n->role == NULL || plug_may(f->v, MU_ACTION_VIEW_QUOTAS, n->role));
}

/* Change a text and its member `named` to what the person may read. */
static void hide_named(struct filter *f, const char **text, const struct mu_named **named)
{
    if (*named != NULL && !sees_named(f, *named)) {
        *text = (*named)->without;
        *named = NULL;
    }
}

const char *plug_view_text(const struct plug_viewer *v,
                           const char *text,
                           const struct mu_named *named)
{
    struct filter f = {.v = v};
    hide_named(&f, &text, &named);
    filter_release(&f);
    return text;
}

static void on_app(void *arg, const void *row)
{
    show(arg, sees_app(arg, ((const struct mu_app_row *)row)->app->id), row);
}

static void on_app_task(void *arg, const void *row)
{
    struct mu_app_task_row t = *(const struct mu_app_task_row *)row;
    hide_named(arg, &t.waiting_for, &t.named);
    show(arg, sees_app(arg, t.app_id), &t);
}

static void on_home(void *arg, const void *row)
{
    show(arg, sees_app(arg, ((const struct mu_home_row *)row)->app_id), row);
}

static void on_orphan(void *arg, const void *row)
{
    const struct mu_orphan_row *o = row;
    show(arg, o->app_id != NULL && sees_app(arg, o->app_id), row);
}

static void on_queued(void *arg, const void *row)
{
    struct mu_queue_row q = *(const struct mu_queue_row *)row;
    hide_named(arg, &q.waiting_for, &q.named);
    show(arg, sees_app(arg, q.app->id), &q);
}

static void on_group(void *arg, const void *row)
{
    show(arg, sees_app(arg, ((const struct mu_group_row *)row)->id), row);
}

/* The part of a deployment that concerns some of its apps. */

struct plug_deployment_part {
    struct mu_deployment_row row;
    /* Memory that the row points to. */
    const char **affected;
    struct mu_deployment_step *steps;
    struct mu_deployment_action *actions;
};

static bool deployment_part(const struct mu_deployment_row *d,
                            bool (*is_wanted)(void *arg, const char *app_id),
                            void *arg,
                            struct plug_deployment_part *out);

/* Copy d without the apps that is_wanted refuses. The steps keep their numbers, so a step
 * may become empty. The strings are borrowed from d. Returns false if no app is left.
 * The caller must release *out in either case. */
static bool deployment_part(const struct mu_deployment_row *d,
                            bool (*is_wanted)(void *arg, const char *app_id),
                            void *arg,
                            struct plug_deployment_part *out)
{
    size_t actions = 0;
    for (size_t i = 0; i < d->step_count; i++) {
        actions += d->steps[i].count;
    }
    *out = (struct plug_deployment_part){
        .row = *d,
        .affected = plug_alloc_array(d->affected_count, sizeof(*out->affected)),
        .steps = plug_alloc_array(d->step_count, sizeof(*out->steps)),
        .actions = plug_alloc_array(actions, sizeof(*out->actions)),
    };
    out->row.affected = out->affected;
    out->row.steps = out->steps;
    out->row.affected_count = 0;
    for (size_t i = 0; i < d->affected_count; i++) {
        if (is_wanted(arg, d->affected[i])) {
            out->affected[out->row.affected_count++] = d->affected[i];
        }
    }
    struct mu_deployment_action *at = out->actions;
    for (size_t i = 0; i < d->step_count; i++) {
        out->steps[i].actions = at;
        for (size_t k = 0; k < d->steps[i].count; k++) {
            if (is_wanted(arg, d->steps[i].actions[k].app_id)) {
                *at++ = d->steps[i].actions[k];
            }
        }
        out->steps[i].count = (size_t)(at - out->steps[i].actions);
    }
    if (d->awaited_app != NULL && !is_wanted(arg, d->awaited_app)) {
        out->row.waiting_for = "other apps of this deployment";
        out->row.wait = MU_WAIT_OTHER;
        out->row.awaited_app = NULL;
        out->row.has_canaries = false;
    }
    return out->row.affected_count > 0;
}

static void deployment_part_release(struct plug_deployment_part *p)
{
    free(p->affected);
    free(p->steps);
    free(p->actions);
}

static void on_deployment(void *arg, const void *row)
{
    struct plug_deployment_part part;
    bool is_visible = deployment_part(row, is_app_wanted, arg, &part);
    if (part.row.waiting_for != ((const struct mu_deployment_row *)row)->waiting_for) {
        part.row.named = NULL; /* both of its texts are about a hidden app */
    }
    hide_named(arg, &part.row.waiting_for, &part.row.named);
    show(arg, is_visible, &part.row);
    deployment_part_release(&part);
}

static void on_framework(void *arg, const void *row)
{
    const struct filter *f = arg;
    const struct mu_framework_row *r = row;
    show(arg,
         plug_may(f->v, MU_ACTION_VIEW_FRAMEWORKS, r->user) &&
             plug_wall_admits_framework(f->v, r->id),
         row);
}

/* ---- reservations ---- */

/* May the person see this resource of an agent? r->role contains the role, followed by
 * the details of the reservation (see struct mu_resource). If the reservation belongs to
 * an app, it has a label whose value has the form of a task id. */
static bool sees_resource(struct filter *f, const struct mu_resource *r)
{
    static const char label[] = ",marathon_task_id=";
    size_t role_len = strcspn(r->role, " ");
    const char *owner = strstr(r->role, label);
    char *role = plug_copy(r->role, role_len);
    bool is_visible =
        strcmp(role, "*") == 0 || ask(f, &f->role, MU_ACTION_VIEW_ROLES, role);
    free(role);
    /* A role has no rights to the roles of resources, but to the volumes of its apps. */
    if (owner != NULL && (is_visible || plug_is_walled(f->v))) {
        owner += sizeof(label) - 1;
        char *id = plug_copy(owner, strcspn(owner, ", "));
        struct plug_app_id app;
        is_visible = plug_app_of_task(id, &app) ? sees_app(f, app.s) : is_visible;
        free(id);
    }
    return is_visible;
}

static void on_volume(void *arg, const void *row)
{
    const struct mu_volume_row *v = row;
    char *role = plug_strdup(v->role);
    show(arg,
         role != NULL ? sees_resource(arg, &(struct mu_resource){.role = role})
                      : sees_app(arg, v->app_id),
         row);
    free(role);
}

/* Put the visible resources into *out, which borrows their content from `all`. */
static const struct mu_resources *
visible_part(struct filter *f, const struct mu_resources *all, struct mu_resources *out)
{
    if (all == NULL) {
        return NULL;
    }
    out->v = plug_alloc_array(all->count + 1, sizeof(*out->v));
    for (size_t i = 0; i < all->count; i++) {
        if (sees_resource(f, &all->v[i])) {
            out->v[out->count++] = all->v[i];
        }
    }
    return out;
}

void plug_view_resources(const struct plug_viewer *v,
                         const struct mu_resources *all,
                         struct mu_resources *out)
{
    struct filter f = {.v = v};
    *out = (struct mu_resources){0};
    (void)visible_part(&f, all, out);
    filter_release(&f);
}

bool plug_sees_resources(const struct plug_viewer *v, const struct mu_resources *all)
{
    struct mu_resources visible;
    plug_view_resources(v, all, &visible);
    free(visible.v);
    return visible.count == all->count;
}

/* Everybody may see the totals of an agent's resources. But the details of its
 * reservations name roles and apps, so filter those details. */
static void on_agent(void *arg, const void *row)
{
    struct filter *f = arg;
    struct mu_agent_row visible = *(const struct mu_agent_row *)row;
    struct mu_resources parts[4] = {0};
    visible.total_detailed = visible_part(f, visible.total_detailed, &parts[0]);
    visible.used_detailed = visible_part(f, visible.used_detailed, &parts[1]);
    visible.offered_detailed = visible_part(f, visible.offered_detailed, &parts[2]);
    visible.configured = visible_part(f, visible.configured, &parts[3]);
    hide_named(f, &visible.waiting_for, &visible.named);
    show(f, true, &visible);
    for (size_t i = 0; i < PLUG_COUNT_OF(parts); i++) {
        free(parts[i].v);
    }
}

/* The row counts for the agent's totals even if its framework or its role is hidden. */
static void on_allocation(void *arg, const void *row)
{
    struct filter *f = arg;
    struct mu_allocation_row visible = *(const struct mu_allocation_row *)row;
    struct mu_resources part = {0};
    visible.resources = visible_part(f, visible.resources, &part);
    if (!sees_framework(f, visible.framework_id)) {
        visible.framework_id = NULL;
    }
    if (strcmp(visible.role, "*") != 0 &&
        !ask(f, &f->role, MU_ACTION_VIEW_ROLES, visible.role)) {
        visible.role = NULL;
    }
    show(f, true, &visible);
    free(part.v);
}

static void on_offer(void *arg, const void *row)
{
    show(arg, sees_framework(arg, ((const struct mu_offer_row *)row)->framework_id), row);
}

static void on_task(void *arg, const void *row)
{
    struct filter *f = arg;
    const struct mu_task_info *t = ((const struct mu_task_row *)row)->info;
    show(f, sees_framework(f, t->framework_id.s) && sees_task(f, t, f->framework_user),
         row);
}

static void on_executor(void *arg, const void *row)
{
    struct filter *f = arg;
    const struct mu_executor_info *e = ((const struct mu_executor_row *)row)->info;
    show(f,
         sees_framework(f, e->framework_id.s) && sees_app_of(f, e->id.s) &&
             plug_may(f->v, MU_ACTION_VIEW_EXECUTORS,
                      e->command.user != NULL ? e->command.user : f->framework_user),
         row);
}

static void on_role(void *arg, const void *row)
{
    struct filter *f = arg;
    struct mu_role_row visible = *(const struct mu_role_row *)row;
    if (!plug_may(f->v, MU_ACTION_VIEW_ROLES, visible.name)) {
        return;
    }
    const char *const *all = visible.frameworks;
    const char **some = plug_alloc_array(visible.framework_count, sizeof(*some));
    size_t count = 0;
    for (size_t i = 0; i < visible.framework_count; i++) {
        if (sees_framework(f, all[i])) {
            some[count++] = all[i];
        }
    }
    visible.frameworks = some;
    visible.framework_count = count;
    show(f, true, &visible);
    free(some);
}

static void on_local_task(void *arg, const void *row)
{
    struct filter *f = arg;
    const struct mu_local_task_row *t = row;
    show(f,
         plug_may(f->v, MU_ACTION_VIEW_FRAMEWORKS, t->framework_user) &&
             sees_task(f, t->info, t->framework_user),
         row);
}

/* A usage row contains only the ids of its task. So search the visible tasks for these
 * ids. */
struct search {
    const char *framework_id;
    bool is_found;
};

static void find_task(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_local_task_row *t = row;
    s->is_found = s->is_found || strcmp(t->info->framework_id.s, s->framework_id) == 0;
}

static void on_local_usage(void *arg, const void *row)
{
    const struct filter *f = arg;
    const struct mu_usage_row *u = row;
    struct search s = {.framework_id = u->framework_id};
    if (u->task_id != NULL) {
        (void)plug_view(f->v, MU_Q_LOCAL_TASKS, u->task_id, find_task, &s);
    }
    /* The row without a task describes the whole host. */
    show(arg, u->task_id == NULL || s.is_found, row);
}

/* Return the function that decides about the rows of a view. *out_is_open becomes true if
 * all rows are visible. NULL means that the view cannot be filtered by rows. */
static mu_row_cb decider_of(const struct plug_viewer *v, uint32_t type, bool *out_is_open)
{
    *out_is_open = v->sees_all;
    switch ((enum mu_query_type)type) {
    case MU_Q_APPS:
    case MU_Q_APPS_BELOW:
    case MU_Q_APP_VERSIONS:
    case MU_Q_PODS:
    case MU_Q_POD_VERSIONS:
        *out_is_open = v->sees_apps;
        return on_app;
    case MU_Q_APP_TASKS:
    case MU_Q_POD_INSTANCES:
        *out_is_open = v->sees_reasons;
        return on_app_task;
    case MU_Q_HOMES:
    case MU_Q_ORPHANS:
        *out_is_open = v->sees_apps;
        return type == MU_Q_HOMES ? on_home : on_orphan;
    case MU_Q_DEPLOYMENTS:
        *out_is_open = v->sees_reasons;
        return on_deployment;
    case MU_Q_QUEUE:
        *out_is_open = v->sees_reasons;
        return on_queued;
    case MU_Q_GROUPS:
        *out_is_open = v->sees_apps;
        return on_group;
    case MU_Q_AGENTS:
    case MU_Q_UNREACHABLE_AGENTS:
    case MU_Q_LOCAL_AGENT:
    case MU_Q_ALLOCATIONS:
        *out_is_open = v->sees_all && plug_may(v, MU_ACTION_VIEW_ROLES, NULL);
        return type == MU_Q_ALLOCATIONS ? on_allocation : on_agent;
    case MU_Q_VOLUMES:
    case MU_Q_LOCAL_KEPT:
        *out_is_open = false;
        return on_volume;
    case MU_Q_FRAMEWORKS:
        return on_framework;
    case MU_Q_OFFERS:
        return on_offer;
    case MU_Q_TASKS:
    case MU_Q_AGENT_TASKS:
        return on_task;
    case MU_Q_EXECUTORS:
        *out_is_open = v->sees_all && plug_may(v, MU_ACTION_VIEW_EXECUTORS, NULL);
        return on_executor;
    case MU_Q_ROLES:
        *out_is_open = v->sees_all && plug_may(v, MU_ACTION_VIEW_ROLES, NULL);
        return on_role;
    case MU_Q_LOCAL_TASKS:
        return on_local_task;
    case MU_Q_LOCAL_USAGE:
        return on_local_usage;
    /* The callback URLs receive the events of all apps. */
    case MU_Q_CALLBACKS:
        *out_is_open = v->sees_apps && !plug_is_walled(v);
        return NULL;
    case MU_Q_FLAGS:
    case MU_Q_FLAG_VALUE:
        *out_is_open = plug_may(v, MU_ACTION_VIEW_FLAGS, NULL);
        return NULL;
    /* These views describe only masters and agents, so everybody may see them. */
    case MU_Q_SCHEDULER:
    case MU_Q_MASTER:
    case MU_Q_RETENTION:
    case MU_Q_MASTERS:
    case MU_Q_PROCESS:
    case MU_Q_REGISTRY:
        *out_is_open = true;
        return NULL;
    /* These views are only for people who may see everything. */
    case MU_Q_SECRETS:
    case MU_Q_MOVES:
    case MU_Q_USAGE:
        break;
    }
    return NULL;
}

int plug_view(
    const struct plug_viewer *v, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    bool is_open;
    mu_row_cb decide = decider_of(v, type, &is_open);
    if (is_open) {
        return v->core->query(v->core, type, key, cb, arg);
    }
    if (decide == NULL) {
        return MU_E_UNSUPPORTED;
    }
    struct filter f = {.v = v, .cb = cb, .arg = arg};
    int rc = v->core->query(v->core, type, key, decide, &f);
    filter_release(&f);
    return rc < 0 ? rc : f.shown;
}

/* ---- in parts ---- */

struct plug_reader {
    struct mu_reader *rows; /* NULL: the person may not see the view */
    mu_row_cb decide;       /* NULL: all rows are visible */
    struct filter f;
};

struct plug_reader *
plug_read_begin(const struct plug_viewer *v, uint32_t type, const char *key)
{
    struct plug_reader *r = PLUG_NEW(struct plug_reader);
    bool is_open;
    mu_row_cb decide = decider_of(v, type, &is_open);
    r->f.v = v;
    r->decide = is_open ? NULL : decide;
    key = type == MU_Q_AGENTS && key == NULL ? "" : key; /* all of them, in parts */
    r->rows = is_open || decide != NULL ? v->core->read_begin(v->core, type, key) : NULL;
    return r;
}

int plug_read_next(struct plug_reader *r, size_t max, mu_row_cb cb, void *arg)
{
    const struct mu_core *core = r->f.v->core;
    if (r->rows == NULL) {
        return MU_E_UNSUPPORTED;
    }
    if (r->decide == NULL) {
        return core->read_next(r->rows, max, cb, arg);
    }
    r->f.cb = cb;
    r->f.arg = arg;
    return core->read_next(r->rows, max, r->decide, &r->f);
}

void plug_read_end(struct plug_reader *r)
{
    if (r != NULL) {
        if (r->rows != NULL) {
            r->f.v->core->read_end(r->rows);
        }
        filter_release(&r->f);
        free(r);
    }
}

/* ---- events ---- */

static bool sees_event(struct filter *f, const struct mu_event *ev)
{
    struct plug_app_id app;
    if (ev->type == MU_EV_SCHEDULER_REGISTERED || ev->type == MU_EV_LEADERSHIP_LOST) {
        return true;
    }
    if (ev->type == MU_EV_UNKNOWN_TERMINATED) {
        return ev->text != NULL && plug_app_of_task(ev->text, &app) && sees_app(f, app.s);
    }
    const char *id = ev->app != NULL    ? ev->app->id
                     : ev->task != NULL ? ev->task->app_id
                                        : ev->app_id;
    /* An event that names no app, such as the change of a group, may concern any app. */
    return id != NULL && sees_app(f, id);
}

void plug_view_event(const struct plug_viewer *v,
                     const struct mu_event *ev,
                     mu_event_cb cb,
                     void *arg)
{
    struct filter f = {.v = v};
    PLUG_AUTO_APP *app = NULL;
    PLUG_AUTO_APP *app_of_task = NULL;
    struct mu_event shown = *ev;
    struct mu_app_task_row task;
    if (ev->task != NULL && ev->task->app != NULL &&
        !plug_sees_app_commands(v, ev->task->app)) {
        task = *ev->task;
        task.app = app_of_task = plug_app_shown(v, task.app);
        shown.task = &task;
        ev = &shown;
    }
    if (ev->app != NULL && !plug_sees_variables(v, ev->app->id)) {
        shown.app = app = plug_app_shown(v, ev->app);
        ev = &shown;
    }
    if (v->sees_apps) {
        cb(arg, ev);
    } else if (ev->deployment != NULL) {
        struct plug_deployment_part part;
        if (deployment_part(ev->deployment, is_app_wanted, &f, &part) &&
            (ev->type != MU_EV_RELEASE_FAILED || sees_app(&f, ev->app_id))) {
            struct mu_event visible = *ev;
            visible.deployment = &part.row;
            cb(arg, &visible);
        }
        deployment_part_release(&part);
    } else if (sees_event(&f, ev)) {
        cb(arg, ev);
    }
    filter_release(&f);
}

/* ---- metrics ---- */

struct metric_filter {
    struct filter f;
    struct last_answer role;
    bool sees_frameworks; /* all of them */
    void (*cb)(void *arg, const char *name, double value);
    void *arg;
};

static bool sees_metric(struct metric_filter *m, const char *name)
{
    struct plug_metric_name parsed;
    if (!plug_metric_parse(name, &parsed)) {
        /* Hide a framework's metric that the parser does not know, to keep its name
         * secret. */
        return strncmp(name, "master/frameworks/", strlen("master/frameworks/")) != 0;
    }
    const struct plug_metric_part *id = plug_metric_part(&parsed, "framework_id");
    const struct plug_metric_part *role = plug_metric_part(&parsed, "role");
    bool is_visible =
        m->sees_frameworks || plug_metric_part(&parsed, "principal") == NULL;
    if (is_visible && id != NULL) {
        char *text = plug_copy(id->value, id->len);
        is_visible = sees_framework(&m->f, text);
        free(text);
    }
    if (is_visible && role != NULL) {
        char *text = plug_copy(role->value, role->len);
        is_visible = ask(&m->f, &m->role, MU_ACTION_VIEW_ROLES, text);
        free(text);
    }
    const struct plug_metric_part *app = plug_metric_part(&parsed, "app");
    if (app != NULL && !m->f.v->sees_apps) {
        /* A VIP label's service may span apps, and its name is not an app's id. */
        char *text = plug_copy(app->value, app->len);
        is_visible = text[0] == '/' && plug_may(m->f.v, MU_ACTION_VIEW_APPS, text);
        free(text);
    }
    const struct plug_metric_part *job = plug_metric_part(&parsed, "job_id");
    if (job != NULL && !m->f.v->sees_apps) {
        /* The rules for /shop/backup apply to the job shop.backup. */
        char *path = plug_format("/%.*s", (int)job->len, job->value);
        for (char *dot = strchr(path, '.'); dot != NULL; dot = strchr(dot, '.')) {
            *dot = '/';
        }
        is_visible = plug_may(m->f.v, MU_ACTION_VIEW_APPS, path);
        free(path);
    }
    return is_visible;
}

static void on_metric(void *arg, const char *name, double value)
{
    struct metric_filter *m = arg;
    if (sees_metric(m, name)) {
        m->cb(m->arg, name, value);
    }
}

void plug_view_metrics(const struct plug_viewer *v,
                       void (*cb)(void *arg, const char *name, double value),
                       void *arg)
{
    struct metric_filter m = {.f = {.v = v},
                              .sees_frameworks =
                                  plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, NULL) &&
                                  !plug_is_walled(v),
                              .cb = cb,
                              .arg = arg};
    if (m.sees_frameworks && v->sees_apps && plug_may(v, MU_ACTION_VIEW_ROLES, NULL)) {
        v->host->metrics_each(v->host, cb, arg);
        return;
    }
    v->host->metrics_each(v->host, on_metric, &m);
    filter_release(&m.f);
    free(m.role.object);
}
