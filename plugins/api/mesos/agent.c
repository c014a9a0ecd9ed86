/* The agent's /state. Muster runs most tasks without an executor process. Clients of
 * Mesos expect an executor, so the container of such a task is shown as an executor, like
 * the command executor of Mesos. A task that runs in an executor of its framework is
 * listed inside that executor. */
#include "agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "answers.h"
#include "frameworks.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "objects.h"
#include "resources.h"
#include "slaves.h"
#include "task.h"

/* The lists in which Mesos shows the tasks of an executor. */
enum place { PLACE_TASKS, PLACE_QUEUED, PLACE_COMPLETED, PLACES };

/* JSON that is written apart, and becomes part of the answer later. */
struct fragment {
    struct mu_buf text;
    struct mu_jw w;
};

/* One run of an executor. */
struct executor {
    struct fragment json; /* an open object */
    struct fragment tasks[PLACES];
    char *directory;
    struct mu_resources resources; /* its own, and those of tasks that have not ended */
    bool is_own;                   /* the framework has described it */
    bool is_live;
};

struct framework {
    char *id;
    struct fragment json; /* an open object */
    int64_t accepted_ms;  /* of the task that the members in `json` come from */
    struct executor **executors;
    size_t count, cap;
    bool is_live;
};

/* The core lists tasks, and Mesos lists frameworks with executors with tasks. */
struct frameworks {
    struct framework **v;
    size_t count, cap;
};

static void fragment_begin(struct fragment *f)
{
    mu_buf_init(&f->text, MSO_JSON_MAX);
    mu_jw_init(&f->w, &f->text);
}

static void fragment_move(struct fragment *f, struct mu_jw *to)
{
    mu_jw_raw(to, mu_buf_str(&f->text), f->text.len);
    to->out->overflow |= f->text.overflow;
    mu_buf_release(&f->text);
}

/* ---- collecting ---- */

/* Mesos lists a task as queued until its executor has received the task. */
static enum place place_of(const struct mu_local_task_row *t)
{
    return mu_task_state_is_terminal((enum mu_task_state)t->state) ? PLACE_COMPLETED
           : t->state == MU_TASK_STAGING                           ? PLACE_QUEUED
                                                                   : PLACE_TASKS;
}

static struct framework *framework_of(struct frameworks *all,
                                      const struct mu_local_task_row *t)
{
    struct framework *f = NULL;
    for (size_t i = 0; f == NULL && i < all->count; i++) {
        f = strcmp(all->v[i]->id, t->info->framework_id.s) == 0 ? all->v[i] : NULL;
    }
    if (f == NULL) {
        f = PLUG_NEW(struct framework);
        f->id = plug_strdup(t->info->framework_id.s);
        all->v = plug_grow(all->v, all->count, &all->cap, sizeof(struct framework *));
        all->v[all->count++] = f;
    } else if (t->accepted_ms <= f->accepted_ms) {
        return f;
    }
    /* A framework can change its settings. Its newest task has the newest ones. */
    const struct mu_framework_row *row = t->framework;
    struct mu_jw *w = &f->json.w;
    f->accepted_ms = t->accepted_ms;
    mu_buf_release(&f->json.text);
    fragment_begin(&f->json);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", f->id);
    mu_jw_kv_string(w, "name", row->name == NULL ? "" : row->name);
    mu_jw_kv_string(w, "hostname", row->hostname == NULL ? "" : row->hostname);
    mso_write_framework_settings(w, row);
    return f;
}

static void write_identity(struct mu_jw *w, const struct mu_task_info *t)
{
    const struct mu_executor_info *e = t->executor;
    if (e == NULL) {
        /* Mesos uses the task's id as the id and the source of a command executor. */
        mu_jw_kv_string(w, "id", t->id.s);
        mso_write_executor_name(w, "name", t);
        mu_jw_kv_string(w, "source", t->id.s);
    } else {
        mu_jw_kv_string(w, "id", e->id.s);
        mu_jw_kv_string(w, "name", e->name == NULL ? "" : e->name);
        mu_jw_kv_string(w, "source", e->source == NULL ? "" : e->source);
        mu_jw_kv_string(w, "type", e->type == MU_EXECUTOR_GROUP ? "DEFAULT" : "CUSTOM");
    }
    const struct mu_pairs *labels = e == NULL ? &t->labels : &e->labels;
    if (labels->count > 0) {
        mso_write_labels(w, labels);
    }
}

static struct executor *executor_of(struct framework *f,
                                    const struct mu_local_task_row *t)
{
    const struct mu_executor_info *info = t->info->executor;
    /* The sandbox of a task in a task group is <executor's sandbox>/tasks/<task id>.
     * Remove that suffix to get the executor's directory. */
    size_t len = strlen(t->sandbox);
    size_t below = strlen("/tasks/") + strlen(t->info->id.s);
    len -= info != NULL && info->type == MU_EXECUTOR_GROUP && len > below ? below : 0;
    /* Each run has a directory of its own, although the id stays the same. */
    for (size_t i = f->count; info != NULL && i-- > 0;) {
        struct executor *e = f->executors[i];
        if (e->is_own && strncmp(e->directory, t->sandbox, len) == 0 &&
            e->directory[len] == '\0') {
            return e;
        }
    }
    struct executor *e = PLUG_NEW(struct executor);
    f->executors = plug_grow(f->executors, f->count, &f->cap, sizeof(struct executor *));
    f->executors[f->count++] = e;
    e->directory = plug_copy(t->sandbox, len);
    e->is_own = info != NULL;
    mu_resources_copy(&e->resources, e->is_own ? &info->resources : &t->info->resources);
    for (int i = 0; i < PLACES; i++) {
        fragment_begin(&e->tasks[i]);
        mu_jw_array_begin(&e->tasks[i].w);
    }
    struct mu_jw *w = &e->json.w;
    fragment_begin(&e->json);
    mu_jw_object_begin(w);
    write_identity(w, t->info);
    bool is_nested = !MU_ID_EMPTY(t->context.parent);
    mu_jw_kv_string(w, "container", is_nested ? t->context.parent.s : t->container->s);
    mu_jw_kv_string(w, "directory", e->directory);
    mu_jw_kv_string(w, "role", t->role);
    return e;
}

static void collect_task(void *arg, const void *data)
{
    const struct mu_local_task_row *t = data;
    struct framework *f = framework_of(arg, t);
    struct executor *e = executor_of(f, t);
    e->is_live = e->is_live || !t->completed || t->executor_runs;
    f->is_live = f->is_live || e->is_live;
    enum place place = place_of(t);
    if (e->is_own && place != PLACE_COMPLETED) {
        /* This cannot fail, because both parts are resources of one agent. */
        int rc = mu_resources_add(&e->resources, &t->info->resources, NULL);
        (void)rc;
    }
    const struct mso_task task = {t->info,         t->state, t->statuses,
                                  t->status_count, t->role,  &t->context};
    mso_write_task(&e->tasks[place].w, &task);
}

/* ---- writing ---- */

static void finish_executor(struct executor *e, struct mu_jw *to)
{
    static const char *const keys[PLACES] = {"tasks", "queued_tasks", "completed_tasks"};
    struct mu_jw *w = &e->json.w;
    mso_write_resources(w, "resources", &e->resources);
    for (int i = 0; i < PLACES; i++) {
        mu_jw_array_end(&e->tasks[i].w);
        mu_jw_key(w, keys[i]);
        fragment_move(&e->tasks[i], w);
    }
    mu_jw_object_end(w);
    fragment_move(&e->json, to);
}

static void finish_framework(struct framework *f, struct mu_jw *to)
{
    struct mu_jw *w = &f->json.w;
    for (int is_live = 1; is_live >= 0; is_live--) {
        plug_kv_array(w, is_live ? "executors" : "completed_executors");
        for (size_t i = 0; i < f->count; i++) {
            if (f->executors[i]->is_live == is_live) {
                finish_executor(f->executors[i], w);
            }
        }
        mu_jw_array_end(w);
    }
    mu_jw_object_end(w);
    fragment_move(&f->json, to);
}

static void destroy_framework(struct framework *f)
{
    for (size_t i = 0; i < f->count; i++) {
        free(f->executors[i]->directory);
        mu_resources_release(&f->executors[i]->resources);
        free(f->executors[i]);
    }
    free(f->executors);
    free(f->id);
    free(f);
}

/* As in Mesos, a framework is completed on an agent as soon as its last executor there is
 * completed, even if the framework goes on elsewhere. */
static void write_frameworks(const struct plug_viewer *v, struct mu_jw *w)
{
    struct frameworks all = {0};
    (void)plug_view(v, MU_Q_LOCAL_TASKS, NULL, collect_task, &all);
    for (int is_live = 1; is_live >= 0; is_live--) {
        plug_kv_array(w, is_live ? "frameworks" : "completed_frameworks");
        for (size_t i = 0; i < all.count; i++) {
            if (all.v[i]->is_live == is_live) {
                finish_framework(all.v[i], w);
            }
        }
        mu_jw_array_end(w);
    }
    for (size_t i = 0; i < all.count; i++) {
        destroy_framework(all.v[i]);
    }
    free(all.v);
}

/* Write the host from "host:port" or "[address]:port". */
static void write_master(struct mu_jw *w, const char *address)
{
    char host[256];
    const char *from = address[0] == '[' ? address + 1 : address;
    const char *end = address[0] == '[' ? strchr(from, ']') : strrchr(from, ':');
    size_t len = end != NULL ? (size_t)(end - from) : strlen(from);
    (void)snprintf(host, sizeof(host), "%.*s", (int)len, from);
    mu_jw_kv_string(w, "master_hostname", host);
}

static void write_agent(void *arg, const void *data)
{
    struct mu_jw *w = arg;
    const struct mu_agent_row *a = data;
    char pid[320];
    /* In Mesos, `pid` is the name and address of the agent's libprocess actor. */
    (void)snprintf(pid, sizeof(pid), "slave(1)@%s:%u", a->ip, a->port);
    mso_write_time(w, "start_time", a->start_ms);
    mu_jw_kv_string(w, "id", a->id);
    mu_jw_kv_string(w, "pid", pid);
    mu_jw_kv_string(w, "hostname", a->hostname);
    mso_write_strings(w, "capabilities", a->capabilities, a->capability_count);
    mso_write_resources(w, "resources", a->total);
    mso_write_reserved(w, "reserved_resources", a->total);
    mso_write_unreserved(w, "unreserved_resources", a->total);
    mso_write_reserved_full(w, "reserved_resources_full", a->total_detailed);
    mso_write_unreserved_full(w, "unreserved_resources_full", a->total_detailed);
    mso_write_reserved(w, "reserved_resources_allocated", a->used_detailed);
    mso_write_unreserved(w, "unreserved_resources_allocated", a->used);
    plug_kv_array(w, "resource_providers");
    mu_jw_array_end(w);
    mso_write_attributes(w, a->attributes);
    if (a->drain == MU_DRAINING) {
        mu_jw_key(w, "drain_config");
        mso_write_drain_config(w, a);
        mu_jw_kv_int(w, "estimated_drain_start_time_seconds", a->drain_began_ms / 1000);
    }
    /* An agent that has not found a master yet leaves the member out. */
    if (a->master != NULL) {
        write_master(w, a->master);
    }
    plug_kv_optional(w, "waiting_for", a->waiting_for);
}

void mso_on_agent_state(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer viewer;
    struct mso_object o;
    mso_viewer_init(r, req, &viewer);
    mso_object_begin(&o);
    mso_write_build(r->mso->core, &o.w);
    (void)plug_view(&viewer, MU_Q_LOCAL_AGENT, NULL, write_agent, &o.w);
    mso_write_flags(&viewer, &o.w);
    write_frameworks(&viewer, &o.w);
    mso_object_reply(&o, r->mso, x);
}
