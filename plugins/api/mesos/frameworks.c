/* See frameworks.h. */
#include "frameworks.h"

#include <string.h>

#include "answers.h"
#include "kit/json_members.h"
#include "objects.h"
#include "resources.h"
#include "task.h"

enum { TASKS_AT_ONCE = 64 };

/* ---- tasks ---- */

static void write_task(void *arg, const void *data)
{
    struct mso_frameworks *f = arg;
    const struct mu_task_row *row = data;
    /* Mesos lists unreachable tasks separately, because they may still run. */
    struct mu_jw *w = row->completed                      ? &f->apart[MSO_COMPLETED].w
                      : row->state == MU_TASK_UNREACHABLE ? &f->apart[MSO_UNREACHABLE].w
                                                          : f->w;
    const struct mso_task task = {row->info,         row->state, row->statuses,
                                  row->status_count, row->role,  &row->context};
    mso_write_task(w, &task);
}

static void begin_tasks(struct mso_frameworks *f, const char *id)
{
    for (int i = 0; i < MSO_APART; i++) {
        mu_buf_clear(&f->apart[i].text);
        mu_jw_init(&f->apart[i].w, &f->apart[i].text);
        mu_jw_array_begin(&f->apart[i].w);
    }
    f->tasks = plug_read_begin(f->v, MU_Q_TASKS, id);
    plug_kv_array(f->w, "tasks");
}

static void end_tasks(struct mso_frameworks *f)
{
    static const char *const keys[MSO_APART] = {"unreachable_tasks", "completed_tasks"};
    plug_read_end(f->tasks);
    f->tasks = NULL;
    mu_jw_array_end(f->w);
    for (int i = 0; i < MSO_APART; i++) {
        struct mu_buf *text = &f->apart[i].text;
        mu_jw_array_end(&f->apart[i].w);
        mu_jw_key(f->w, keys[i]);
        mu_jw_raw(f->w, mu_buf_str(text), text->len);
        /* If a list has overflowed its buffer, the whole answer must fail. Otherwise the
         * answer would silently omit tasks. */
        f->w->out->overflow |= text->overflow;
    }
}

/* ---- offers ---- */

static void write_offer(void *arg, const void *data)
{
    struct mu_jw *w = arg;
    const struct mu_offer_row *o = data;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", o->id);
    mu_jw_kv_string(w, "framework_id", o->framework_id);
    plug_kv_object(w, "allocation_info");
    mu_jw_kv_string(w, "role", o->role);
    mu_jw_object_end(w);
    mu_jw_kv_string(w, "slave_id", o->agent_id);
    mso_write_resources(w, "resources", o->resources);
    mu_jw_object_end(w);
}

/* ---- frameworks ---- */

static const char *text(const char *s)
{
    return s != NULL ? s : "";
}

/* Write what f uses, what it is offered, or the sum of both. */
static void write_total(struct mu_jw *w,
                        const char *key,
                        const struct mu_framework_row *f,
                        const struct plug_sums *ports,
                        bool with_used,
                        bool with_offered)
{
    struct mu_resources sum = {0};
    /* A part that does not fit is left out: its sum overflows, or its name is used for
     * values of different types. */
    int rc = with_used ? mu_resources_add(&sum, f->used, NULL) : 0;
    rc = with_offered ? mu_resources_add(&sum, f->offered, NULL) : rc;
    for (size_t i = 0; rc == 0 && i < ports->count; i++) {
        const struct plug_sum *s = &ports->v[i];
        if ((s->is_offered ? with_offered : with_used) && s->framework_id != NULL &&
            strcmp(s->framework_id, f->id) == 0) {
            rc = mu_resources_add(&sum, &s->resources, NULL);
        }
    }
    mso_write_resources(w, key, &sum);
    mu_resources_release(&sum);
}

void mso_write_framework_head(struct mu_jw *w,
                              const struct mu_framework_row *f,
                              const struct plug_sums *ports)
{
    mu_jw_kv_string(w, "id", f->id);
    mu_jw_kv_string(w, "name", f->name);
    write_total(w, "used_resources", f, ports, true, false);
    write_total(w, "offered_resources", f, ports, false, true);
    mso_write_strings(w, "capabilities", f->capabilities, f->capability_count);
    mu_jw_kv_string(w, "hostname", text(f->hostname));
    mu_jw_kv_string(w, "webui_url", text(f->webui_url));
    mu_jw_kv_bool(w, "active", f->active);
    mu_jw_kv_bool(w, "connected", f->connected);
    mu_jw_kv_bool(w, "recovered", f->recovered);
}

void mso_write_framework_settings(struct mu_jw *w, const struct mu_framework_row *f)
{
    mu_jw_kv_string(w, "user", text(f->user));
    mu_jw_key(w, "failover_timeout");
    /* Mesos has seconds here. The writer divides the milliseconds by 1000. */
    mu_jw_milli_double(w, (int64_t)f->failover_timeout_ms);
    mu_jw_kv_bool(w, "checkpoint", f->checkpoint);
    plug_kv_optional(w, "principal", f->principal);
    if (f->has_many_roles) {
        mso_write_strings(w, "roles", f->roles, f->role_count);
    } else {
        mu_jw_kv_string(w, "role", f->role);
    }
}

/* Write the members before the tasks. */
static void begin_framework(void *arg, const void *data)
{
    struct mso_frameworks *all = arg;
    struct mu_jw *w = all->w;
    const struct mu_framework_row *f = data;
    mu_jw_object_begin(w);
    mso_write_framework_head(w, f, &all->ports);
    mso_write_framework_settings(w, f);
    mso_write_time(w, "registered_time", f->registered_ms);
    mso_write_time(w, "unregistered_time", f->unregistered_ms);
    if (f->reregistered_ms != 0) {
        mso_write_time(w, "reregistered_time", f->reregistered_ms);
    }
    write_total(w, "resources", f, &all->ports, true, true);
    const char *constraints = f->offer_constraints != NULL ? f->offer_constraints : "{}";
    mu_jw_key(w, "offer_constraints");
    mu_jw_raw(w, constraints, strlen(constraints));
}

static void write_labels(void *arg, const void *data)
{
    const struct mu_framework_row *f = data;
    if (f->labels != NULL && f->labels->count > 0) {
        mso_write_labels(arg, f->labels);
    }
}

/* The executors of a framework in the answers of masters. As in Mesos, the list has no
 * entry for a task that runs a plain command. */

/* Environment variables can hold secrets, so they are left out. */
static void write_command(struct mu_jw *w, const struct mu_command *c)
{
    plug_kv_object(w, "command");
    mu_jw_kv_bool(w, "shell", c->shell);
    plug_kv_optional(w, "value", c->value);
    mso_write_strings(w, "argv", (const char *const *)c->args.v, c->args.count);
    plug_kv_array(w, "uris");
    for (size_t i = 0; i < c->uris.count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "value", c->uris.v[i].uri);
        mu_jw_kv_bool(w, "executable", c->uris.v[i].executable);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void write_executor(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_executor_row *r = row;
    const struct mu_executor_info *e = r->info;
    bool is_group = e->type == MU_EXECUTOR_GROUP;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "executor_id", e->id.s);
    mu_jw_kv_string(w, "name", e->name != NULL ? e->name : "");
    mu_jw_kv_string(w, "framework_id", e->framework_id.s);
    /* The agent itself runs task groups, so their executor has no command. */
    if (!is_group) {
        write_command(w, &e->command);
    }
    mso_write_resources(w, "resources", &e->resources);
    mu_jw_kv_string(w, "role", r->role);
    if (e->labels.count > 0) {
        mso_write_labels(w, &e->labels);
    }
    mu_jw_kv_string(w, "type", is_group ? "DEFAULT" : "CUSTOM");
    mu_jw_kv_string(w, "slave_id", r->agent_id);
    mu_jw_object_end(w);
}

/* Write the list "executors". */
static void
write_executors(const struct plug_viewer *v, struct mu_jw *w, const char *framework_id)
{
    plug_kv_array(w, "executors");
    (void)plug_view(v, MU_Q_EXECUTORS, framework_id, write_executor, w);
    mu_jw_array_end(w);
}

/* Write the members after the tasks. */
static void end_framework(struct mso_frameworks *f, const char *id)
{
    struct mu_jw *w = f->w;
    plug_kv_array(w, "offers");
    (void)plug_view(f->v, MU_Q_OFFERS, id, write_offer, w);
    mu_jw_array_end(w);
    write_executors(f->v, w, id);
    (void)plug_view(f->v, MU_Q_FRAMEWORKS, id, write_labels, w);
    mu_jw_object_end(w);
}

/* ---- the lists ---- */

static void note_id(void *arg, const void *data)
{
    struct mso_frameworks *f = arg;
    const struct mu_framework_row *row = data;
    mu_strings_add(&f->ids[row->completed], row->id);
}

void mso_frameworks_begin(struct mso_frameworks *f,
                          const struct plug_viewer *v,
                          struct mu_jw *w,
                          const char *id)
{
    *f = (struct mso_frameworks){.v = v, .w = w};
    for (int i = 0; i < MSO_APART; i++) {
        mu_buf_init(&f->apart[i].text, MSO_JSON_MAX);
    }
    /* Collect the ids first. If a framework completes while the answer is being written,
     * it stays in its original list, so the answer shows it only once. */
    (void)plug_view(v, MU_Q_FRAMEWORKS, id, note_id, f);
    plug_sums_begin(&f->ports, v, PLUG_SUM_PORTS);
}

void mso_frameworks_release(struct mso_frameworks *f)
{
    plug_read_end(f->tasks);
    plug_sums_release(&f->ports);
    for (int i = 0; i < 2; i++) {
        mu_strings_release(&f->ids[i]);
    }
    for (int i = 0; i < MSO_APART; i++) {
        mu_buf_release(&f->apart[i].text);
    }
}

int mso_frameworks_write(struct mso_frameworks *f)
{
    static const char *const keys[] = {"frameworks", "completed_frameworks"};
    if (f->v == NULL || f->list == 2) {
        return 0;
    }
    if (plug_sums_next(&f->ports)) {
        return 1;
    }
    const struct mu_strings *ids = &f->ids[f->list];
    const char *id = f->at < ids->count ? ids->v[f->at] : NULL;
    if (f->tasks != NULL) {
        int rc = plug_read_next(f->tasks, TASKS_AT_ONCE, write_task, f);
        if (rc != 0) {
            return rc;
        }
        end_tasks(f);
        end_framework(f, id);
        f->at++;
        return 1;
    }
    if (f->at == 0) {
        plug_kv_array(f->w, keys[f->list]);
    }
    if (id == NULL) {
        mu_jw_array_end(f->w);
        f->list++;
        f->at = 0;
    } else if (plug_view(f->v, MU_Q_FRAMEWORKS, id, begin_framework, f) > 0) {
        begin_tasks(f, id);
    } else {
        f->at++; /* the master has removed this framework meanwhile */
    }
    return 1;
}
