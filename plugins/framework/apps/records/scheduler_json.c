/* See scheduler_json.h. A master writes only the members that it knows. So during an
 * upgrade, an older leader drops newer members of the records that it changes. See
 * machine/commands/version_check.h. */
#include "records/scheduler_json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/vec.h"
#include "codec/check_json.h"
#include "records/app_json.h"
#include "records/migrate/outcomes.h"

/* A mark is the record of a group, a tombstone or a callback (a URL that receives
 * events). The key of a callback contains a hash of its URL, because the URL may be too
 * long for a key or contain bytes that keys must not have. There are at most 100
 * callbacks, so two URLs practically never have the same 64-bit hash. */
static void mark_key(const struct scheduler_mark_record *m, struct mu_buf *out)
{
    if (m->kind == MARK_GROUP) {
        mu_buf_printf(out, "groups%s", m->name);
    } else if (m->kind == MARK_ORPHANS) {
        mu_buf_puts(out, "orphans");
    } else if (m->kind == MARK_ENDED) {
        mu_buf_printf(out, "ended/%s", m->name);
    } else {
        mu_buf_printf(out, "callbacks/%016" PRIx64,
                      mu_hash64(0, m->name, strlen(m->name)));
    }
}

void scheduler_record_key(const struct scheduler_record *rec, struct mu_buf *out)
{
    switch ((enum scheduler_record_kind)rec->kind) {
    case SCHED_REC_FRAMEWORK:
        mu_buf_puts(out, "framework");
        return;
    case SCHED_REC_APP:
        /* Each app's id begins with '/', so the key needs no other separator. */
        mu_buf_printf(out, "apps%s", rec->app->id);
        return;
    case SCHED_REC_VERSION:
        /* The version is padded to 20 digits, so that the keys sort by time. */
        mu_buf_printf(out, "versions%s/%020" PRId64, rec->app->id, rec->app->version_ms);
        return;
    case SCHED_REC_DEPLOYMENT:
        mu_buf_printf(out, "deployments/%s", rec->deployment->id.s);
        return;
    case SCHED_REC_TASK:
        mu_buf_printf(out, "tasks/%s", rec->task->id.s);
        return;
    case SCHED_REC_FAILURE:
        mu_buf_printf(out, "failures%s", rec->failure->app_id);
        return;
    case SCHED_REC_DELAY:
        mu_buf_printf(out, "delays%s", rec->delay->app_id);
        return;
    case SCHED_REC_MARK:
        mark_key(rec->mark, out);
        return;
    case SCHED_REC_HOME:
        mu_buf_printf(out, "homes/%s", rec->home->id.s);
        return;
    case SCHED_REC_SECRET:
        mu_buf_printf(out, "secrets/%020" PRId64, rec->secret->version_ms);
        return;
    }
    MU_NEVER("scheduler record of an unknown kind");
}

/* Write the containers of a pod's instance. The task of an ordinary app has no such
 * list. */
static void containers_encode(struct mu_jw *w, const struct scheduler_containers *c)
{
    if (c->count == 0) {
        return;
    }
    mu_jw_key(w, "containers");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", c->v[i].name);
        mu_jw_kv_int(w, "state", c->v[i].state);
        mu_jw_kv_int(w, "since", c->v[i].since_ms);
        mu_jw_opt_text(w, "message", c->v[i].message);
        if (c->v[i].has_wait_status) {
            mu_jw_kv_int(w, "wait_status", c->v[i].wait_status);
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void containers_decode(struct mu_jr *r,
                              const struct mu_jv *o,
                              struct scheduler_containers *out)
{
    mu_jv_foreach(e, mu_jr_array(r, o, "containers"))
    {
        struct scheduler_container *c =
            containers_add(out, (struct scheduler_container){0});
        c->name = mu_jr_strdup(r, e, "name");
        c->state = (uint32_t)mu_jr_uint(r, e, "state", MU_TASK_STATE_COUNT - 1);
        c->since_ms = mu_jr_int(r, e, "since");
        c->message = mu_jr_strdup(r, e, "message");
        c->has_wait_status = mu_jv_get(e, "wait_status") != NULL;
        c->wait_status = (uint16_t)mu_jr_uint(r, e, "wait_status", UINT16_MAX);
        if (c->name == NULL) {
            mu_jr_fail(r, "name", "a container needs one");
        }
    }
}

static void
port_list_encode(struct mu_jw *w, const char *key, const uint16_t *ports, size_t count)
{
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < count; i++) {
        mu_jw_int(w, ports[i]);
    }
    mu_jw_array_end(w);
}

/* Returns NULL if the record has no ports. The caller frees the array. */
static uint16_t *port_list_decode(struct mu_jr *r,
                                  const struct mu_jv *o,
                                  const char *key,
                                  size_t *out_count)
{
    const struct mu_jv *list = mu_jr_array(r, o, key);
    /* mu_jv_count() returns 0 for NULL, so an absent list needs no check. */
    *out_count = mu_jv_count(list);
    if (*out_count == 0) {
        return NULL;
    }
    uint16_t *ports = mu_xcalloc(*out_count, sizeof(*ports)), *next = ports;
    mu_jv_foreach(e, list)
    {
        int64_t p = mu_jv_int(e);
        if (p < 0 || p > UINT16_MAX) {
            mu_jr_fail(r, key, "a port number was expected");
            break;
        }
        *next++ = (uint16_t)p;
    }
    return ports;
}

static void port_set_encode(struct mu_jw *w, const char *key, const struct port_set *set)
{
    if (set->count > 0) {
        port_list_encode(w, key, set->v, set->count);
    }
}

static void port_set_decode(struct mu_jr *r,
                            const struct mu_jv *o,
                            const char *key,
                            struct port_set *out)
{
    size_t count;
    mu_auto_free uint16_t *ports = port_list_decode(r, o, key, &count);
    for (size_t i = 0; i < count; i++) {
        port_set_add(out, ports[i]);
    }
}

/* A grace period of 0 is not the same as none, so 0 is written too. */
static void grace_encode(struct mu_jw *w, const struct scheduler_grace *grace)
{
    if (grace->is_given) {
        mu_jw_kv_int(w, "grace", (int64_t)grace->ms);
    }
}

static struct scheduler_grace grace_decode(struct mu_jr *r, const struct mu_jv *o)
{
    return (struct scheduler_grace){mu_jv_get(o, "grace") != NULL,
                                    mu_jr_uint(r, o, "grace", INT64_MAX)};
}

/* All times are wall-clock times, because monotonic times mean nothing in another
 * process. */
static void task_encode(struct mu_jw *w, const struct scheduler_task_record *t)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id.s);
    mu_jw_kv_string(w, "app", t->app_id);
    mu_jw_kv_int(w, "version", t->version_ms);
    mu_jw_kv_int(w, "staged", t->staged_ms);
    mu_jw_kv_int(w, "started", t->started_ms);
    mu_jw_opt_string(w, "agent", t->agent_id.s);
    mu_jw_opt_text(w, "host", t->host);
    mu_jw_opt_string(w, "ip", t->ip);
    mu_jw_kv_int(w, "state", t->state);
    /* This flag is stored so that a new leader continues to kill the task. */
    mu_jw_opt_true(w, "killing", t->killing);
    grace_encode(w, &t->grace);
    port_list_encode(w, "ports", t->ports, t->port_count);
    /* Constraints compare the host of an offer with the hosts of the app's other tasks.
     * So each task keeps the attributes of its agent. */
    if (t->attributes.count > 0) {
        mu_jw_key(w, "attrs");
        mu_pairs_encode(w, &t->attributes);
    }
    /* A new leader shows these results until the task's agent has registered again. */
    check_results_encode(w, "results", &t->results);
    mu_jw_opt_true(w, "awaits_ports", t->awaits_ports);
    mu_jw_opt_true(w, "serves_early", t->serves_early);
    port_set_encode(w, "known_ports", &t->known_ports);
    containers_encode(w, &t->containers);
    mu_jw_opt_string(w, "home", t->home_id.s);
    mu_jw_opt_text(w, "partner", t->partner);
    mu_jw_object_end(w);
}

static struct scheduler_task_record *task_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct scheduler_task_record *t = mu_xcalloc(1, sizeof(*t));
    MU_JR_ID(r, o, "id", &t->id);
    t->app_id = mu_jr_strdup(r, o, "app");
    t->version_ms = mu_jr_int(r, o, "version");
    t->staged_ms = mu_jr_int(r, o, "staged");
    t->started_ms = mu_jr_int(r, o, "started");
    MU_JR_ID(r, o, "agent", &t->agent_id);
    t->host = mu_jr_strdup(r, o, "host");
    mu_jr_text(r, o, "ip", t->ip, sizeof(t->ip));
    t->state = (uint32_t)mu_jr_uint(r, o, "state", MU_TASK_STATE_COUNT - 1);
    t->killing = mu_jr_bool(r, o, "killing");
    t->grace = grace_decode(r, o);
    t->ports = port_list_decode(r, o, "ports", &t->port_count);
    mu_pairs_decode(r, o, "attrs", &t->attributes);
    check_results_decode(r, o, "results", &t->results);
    t->awaits_ports = mu_jr_bool(r, o, "awaits_ports");
    t->serves_early = mu_jr_bool(r, o, "serves_early");
    port_set_decode(r, o, "known_ports", &t->known_ports);
    port_set_decode(r, o, "answered", &t->answered);
    containers_decode(r, o, &t->containers);
    MU_JR_ID(r, o, "home", &t->home_id);
    t->partner = mu_jr_strdup(r, o, "partner");
    if (MU_ID_EMPTY(t->id) || t->app_id == NULL) {
        mu_jr_fail(r, "id", "a task record needs a task and an app");
    }
    /* The caller also gets an incomplete record, and releases it after an error. */
    return t;
}

/* Write an app's definition in one of two forms. If app is NULL, write only the version
 * `ms`, which refers to a separate record with the definition. This form is needed
 * because a deployment that changes thousands of apps must fit into one registry value.
 * If app is not NULL, write the whole definition. The decoder accepts both forms. */
static void
definition_encode(struct mu_jw *w, const char *key, const struct mu_app *app, int64_t ms)
{
    if (app != NULL) {
        mu_jw_key(w, key);
        app_encode(w, app);
    } else if (ms != 0) {
        mu_jw_kv_int(w, key, ms);
    }
}

/* The record does not contain the deployment's progress. A new leader derives the
 * progress from the state of the tasks. */
static void deployment_encode(struct mu_jw *w,
                              const struct scheduler_deployment_record *d)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", d->id.s);
    mu_jw_kv_int(w, "version", d->version_ms);
    mu_jw_key(w, "changes");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < d->change_count; i++) {
        const struct scheduler_change *c = &d->changes[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "app", c->app_id);
        mu_jw_opt_true(w, "restart", c->restart);
        definition_encode(w, "from", c->from, c->from_ms);
        definition_encode(w, "to", c->to, c->to_ms);
        mu_jw_opt_true(w, "release", c->is_release);
        definition_encode(w, "back", NULL, c->back_ms);
        mu_jw_opt_true(w, "promoted", c->is_promoted);
        mu_jw_opt_true(w, "paused", c->is_paused);
        mu_jw_opt_uint(w, "former", c->former);
        port_set_encode(w, "former_ports", &c->baseline.ports);
        mu_jw_opt_true(w, "was_broken", c->baseline.was_broken);
        mu_jw_opt_true(w, "has_served", c->baseline.has_served);
        mu_jw_opt_true(w, "fewer_ports", c->baseline.allows_fewer_ports);
        grace_encode(w, &c->grace);
        if (c->before.since_ms != 0) {
            mu_jw_kv_string(w, "jobs_origin", c->before.origin.s);
            mu_jw_kv_int(w, "jobs_since", c->before.since_ms);
            mu_jw_opt_uint(w, "jobs_tries", c->before.tries);
            mu_jw_key(w, "jobs_done");
            mu_strings_encode(w, &c->before.done);
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_key(w, "victims");
    mu_strings_encode(w, &d->victims);
    mu_jw_opt_string(w, "undoes", d->undoes.s);
    mu_jw_opt_text(w, "author", d->author);
    mu_jw_object_end(w);
}

static void definition_decode(struct mu_jr *r,
                              const struct mu_jv *e,
                              const char *key,
                              const struct mu_app **out_app,
                              int64_t *out_ms)
{
    /* An integer is a version. An object is the definition itself. */
    if (mu_jv_is(mu_jv_get(e, key), MU_JV_INT)) {
        *out_ms = mu_jr_int(r, e, key);
        return;
    }
    const struct mu_jv *app = mu_jr_object(r, e, key);
    *out_app = app == NULL ? NULL : app_decode(r, app);
}

static void
change_decode(struct mu_jr *r, const struct mu_jv *e, struct scheduler_change *c)
{
    c->app_id = mu_jr_strdup(r, e, "app");
    c->restart = mu_jr_bool(r, e, "restart");
    definition_decode(r, e, "from", &c->from, &c->from_ms);
    definition_decode(r, e, "to", &c->to, &c->to_ms);
    c->is_release = mu_jr_bool(r, e, "release");
    c->back_ms = mu_jr_int(r, e, "back");
    c->is_promoted = mu_jr_bool(r, e, "promoted");
    c->is_paused = mu_jr_bool(r, e, "paused");
    c->former = (uint32_t)mu_jr_uint(r, e, "former", FORMER_ENDED);
    port_set_decode(r, e, "former_ports", &c->baseline.ports);
    c->baseline.was_broken = mu_jr_bool(r, e, "was_broken");
    c->baseline.has_served = mu_jr_bool(r, e, "has_served");
    c->baseline.allows_fewer_ports = mu_jr_bool(r, e, "fewer_ports");
    c->grace = grace_decode(r, e);
    MU_JR_ID(r, e, "jobs_origin", &c->before.origin);
    c->before.since_ms = mu_jr_int(r, e, "jobs_since");
    c->before.tries = (uint32_t)mu_jr_uint(r, e, "jobs_tries", INT32_MAX / 2);
    mu_strings_decode(r, e, "jobs_done", &c->before.done);
    if (c->app_id == NULL) {
        mu_jr_fail(r, "app", "a change needs one");
    }
}

static struct scheduler_deployment_record *deployment_decode(struct mu_jr *r,
                                                             const struct mu_jv *o)
{
    struct scheduler_deployment_record *d = mu_xcalloc(1, sizeof(*d));
    MU_JR_ID(r, o, "id", &d->id);
    d->version_ms = mu_jr_int(r, o, "version");
    const struct mu_jv *changes = mu_jr_array(r, o, "changes");
    d->change_count = mu_jv_count(changes);
    if (d->change_count > 0) {
        /* The changes are zeroed, so the record can be released even if decoding stops
         * halfway. */
        d->changes = mu_xcalloc(d->change_count, sizeof(*d->changes));
    }
    struct scheduler_change *c = d->changes;
    mu_jv_foreach(e, changes)
    {
        change_decode(r, e, c++);
    }
    mu_strings_decode(r, o, "victims", &d->victims);
    MU_JR_ID(r, o, "undoes", &d->undoes);
    d->author = mu_jr_strdup(r, o, "author");
    return d;
}

/* Marathon's API shows this record as lastTaskFailure. */
static void failure_encode(struct mu_jw *w, const struct scheduler_failure_record *f)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "app", f->app_id);
    mu_jw_opt_text(w, "task", f->task_id);
    mu_jw_opt_text(w, "host", f->host);
    mu_jw_opt_text(w, "message", f->message);
    mu_jw_opt_string(w, "agent", f->agent_id.s);
    mu_jw_kv_int(w, "state", f->state);
    mu_jw_kv_int(w, "time", f->wall_ms);
    mu_jw_kv_int(w, "version", f->version_ms);
    mu_jw_opt_int(w, "finished", f->finished);
    mu_jw_opt_int(w, "finished_config", f->finished_config_ms);
    mu_jw_opt_uint(w, "restarts", f->restarts);
    mu_jw_opt_uint(w, "given_up", f->given_up);
    mu_jw_object_end(w);
}

static struct scheduler_failure_record *failure_decode(struct mu_jr *r,
                                                       const struct mu_jv *o)
{
    struct scheduler_failure_record *f = mu_xcalloc(1, sizeof(*f));
    f->app_id = mu_jr_strdup(r, o, "app");
    f->task_id = mu_jr_strdup(r, o, "task");
    f->host = mu_jr_strdup(r, o, "host");
    f->message = mu_jr_strdup(r, o, "message");
    MU_JR_ID(r, o, "agent", &f->agent_id);
    f->state = (uint32_t)mu_jr_uint(r, o, "state", MU_TASK_STATE_COUNT - 1);
    f->wall_ms = mu_jr_int(r, o, "time");
    f->version_ms = mu_jr_int(r, o, "version");
    f->finished = (uint32_t)mu_jr_uint(r, o, "finished", UINT32_MAX);
    f->finished_config_ms = mu_jr_int(r, o, "finished_config");
    f->restarts = (uint32_t)mu_jr_uint(r, o, "restarts", UINT32_MAX);
    f->given_up = (uint32_t)mu_jr_uint(r, o, "given_up", UINT32_MAX);
    if (f->app_id == NULL) {
        mu_jr_fail(r, "app", "a failure needs one");
    }
    return f;
}

/* The delay is stored, so that a new leader does not start a failing app again at once.
 */
static void delay_encode(struct mu_jw *w, const struct scheduler_delay_record *d)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "app", d->app_id);
    mu_jw_kv_int(w, "config", d->config_ms);
    mu_jw_kv_int(w, "failed", d->failed_ms);
    mu_jw_opt_uint(w, "delay", d->delay_ms);
    mu_jw_object_end(w);
}

static struct scheduler_delay_record *delay_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct scheduler_delay_record *d = mu_xcalloc(1, sizeof(*d));
    d->app_id = mu_jr_strdup(r, o, "app");
    d->config_ms = mu_jr_int(r, o, "config");
    d->failed_ms = mu_jr_int(r, o, "failed");
    d->delay_ms = mu_jr_uint(r, o, "delay", INT64_MAX);
    if (d->app_id == NULL) {
        mu_jr_fail(r, "app", "a delay needs one");
    }
    return d;
}

/* Write the record of a group or callback. Only a group that must exist even without
 * apps, or has enforceRole or a quota, has a record. Other groups are derived from the
 * ids of their apps. */
static void mark_encode(struct mu_jw *w, const struct scheduler_mark_record *m)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "kind", m->kind);
    /* The name is stored, because the key of a callback has only a hash of the URL. */
    mu_jw_kv_string(w, "name", m->name);
    mu_jw_kv_int(w, "version", m->version_ms);
    mu_jw_opt_true(w, "enforce_role", m->enforces_role);
    mu_jw_opt_int(w, "quota_cpus", m->quota.milli[GROUP_QUOTA_CPUS]);
    mu_jw_opt_int(w, "quota_mem", m->quota.milli[GROUP_QUOTA_MEM]);
    mu_jw_opt_int(w, "quota_disk", m->quota.milli[GROUP_QUOTA_DISK]);
    mu_jw_object_end(w);
}

static struct scheduler_mark_record *mark_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct scheduler_mark_record *m = mu_xcalloc(1, sizeof(*m));
    m->kind = (uint32_t)mu_jr_uint(r, o, "kind", MARK_ORPHANS);
    m->name = mu_jr_strdup(r, o, "name");
    m->version_ms = mu_jr_int(r, o, "version");
    m->enforces_role = mu_jr_bool(r, o, "enforce_role");
    m->quota.milli[GROUP_QUOTA_CPUS] = mu_jr_int(r, o, "quota_cpus");
    m->quota.milli[GROUP_QUOTA_MEM] = mu_jr_int(r, o, "quota_mem");
    m->quota.milli[GROUP_QUOTA_DISK] = mu_jr_int(r, o, "quota_disk");
    if (m->kind == 0 || m->name == NULL) {
        mu_jr_fail(r, "name", "a mark needs a kind and a name");
    }
    return m;
}

static void home_state_encode(struct mu_jw *w, const struct scheduler_home_record *h)
{
    mu_jw_opt_text(w, "app", h->app_id);
    mu_jw_opt_true(w, "made", h->has_data);
    mu_jw_opt_true(w, "given_up", h->is_given_up);
    mu_jw_opt_true(w, "kept", h->is_kept);
    mu_jw_opt_true(w, "behind", h->is_behind);
}

static void home_encode(struct mu_jw *w, const struct scheduler_home_record *h)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", h->id.s);
    mu_jw_opt_string(w, "agent", h->agent_id.s);
    mu_jw_opt_text(w, "host", h->host);
    mu_jw_key(w, "attrs");
    mu_pairs_encode(w, &h->attributes);
    mu_jw_key(w, "res");
    mu_resources_encode(w, &h->resources);
    port_list_encode(w, "ports", h->ports, h->port_count);
    if (h->has_number) {
        mu_jw_kv_int(w, "number", h->number);
    }
    mu_jw_opt_true(w, "lost", h->is_lost);
    mu_jw_opt_true(w, "switched", h->is_switched);
    if (h->added.count + h->doomed.count > 0) {
        mu_jw_key(w, "added");
        mu_strings_encode(w, &h->added);
        mu_jw_key(w, "doomed");
        mu_strings_encode(w, &h->doomed);
    }
    if (h->retained.count > 0) {
        mu_jw_key(w, "doomed_kept");
        mu_strings_encode(w, &h->retained);
    }
    if (!h->keeps_data && h->restore.count == 0 && !h->is_hidden) {
        home_state_encode(w, h);
        mu_jw_object_end(w);
        return;
    }
    /* The state of such a home is in an object of its own. */
    mu_jw_key(w, h->is_hidden ? "hidden" : "retained");
    mu_jw_object_begin(w);
    home_state_encode(w, h);
    mu_jw_opt_true(w, "keeps_data", h->keeps_data);
    mu_jw_key(w, "restore");
    mu_pairs_encode(w, &h->restore);
    mu_jw_key(w, "roots");
    mu_pairs_encode(w, &h->restore_roots);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

static struct scheduler_home_record *home_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct scheduler_home_record *h = mu_xcalloc(1, sizeof(*h));
    MU_JR_ID(r, o, "id", &h->id);
    MU_JR_ID(r, o, "agent", &h->agent_id);
    h->host = mu_jr_strdup(r, o, "host");
    mu_pairs_decode(r, o, "attrs", &h->attributes);
    mu_resources_decode(r, o, "res", &h->resources);
    migrate_home_resources(&h->resources);
    h->ports = port_list_decode(r, o, "ports", &h->port_count);
    h->has_number = mu_jv_get(o, "number") != NULL;
    h->number = (uint32_t)mu_jr_uint(r, o, "number", UINT32_MAX);
    mu_strings_decode(r, o, "added", &h->added);
    mu_strings_decode(r, o, "doomed", &h->doomed);
    mu_strings_decode(r, o, "doomed_kept", &h->retained);
    h->is_lost = mu_jr_bool(r, o, "lost");
    h->is_switched = mu_jr_bool(r, o, "switched");
    h->is_hidden = mu_jv_get(o, "hidden") != NULL;
    const struct mu_jv *retained =
        mu_jr_object(r, o, h->is_hidden ? "hidden" : "retained");
    o = retained != NULL ? retained : o;
    h->app_id = mu_jr_strdup(r, o, "app");
    h->keeps_data = mu_jr_bool(r, o, "keeps_data");
    mu_pairs_decode(r, o, "restore", &h->restore);
    mu_pairs_decode(r, o, "roots", &h->restore_roots);
    h->has_data = mu_jr_bool(r, o, "made");
    h->is_given_up = mu_jr_bool(r, o, "given_up");
    h->is_kept = mu_jr_bool(r, o, "kept");
    h->is_behind = mu_jr_bool(r, o, "behind");
    if (MU_ID_EMPTY(h->id) || h->app_id == NULL) {
        mu_jr_fail(r, "id", "the home of an instance needs an id and an app");
    }
    return h;
}

static void secret_encode(struct mu_jw *w, const struct scheduler_secret_record *secret)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", secret->name);
    mu_jw_kv_int(w, "version", secret->version_ms);
    mu_jw_opt_uint(w, "selected", (uint64_t)secret->selected_ms);
    mu_jw_opt_text(w, "sealed", secret->sealed);
    mu_jw_object_end(w);
}

static struct scheduler_secret_record *secret_decode(struct mu_jr *r,
                                                     const struct mu_jv *o)
{
    struct scheduler_secret_record *secret = mu_xcalloc(1, sizeof(*secret));
    secret->name = mu_jr_strdup(r, o, "name");
    secret->version_ms = (int64_t)mu_jr_uint(r, o, "version", INT64_MAX - 1);
    secret->selected_ms = (int64_t)mu_jr_uint(r, o, "selected", INT64_MAX - 1);
    secret->sealed = mu_jr_strdup(r, o, "sealed");
    if (secret->name == NULL || secret->sealed == NULL) {
        mu_jr_fail(r, "name", "a secret needs a name and a sealed value");
    }
    return secret;
}

static void release_failure_encode(struct mu_jw *w,
                                   const struct scheduler_release_failure *f)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "reason", f->reason);
    mu_jw_opt_text(w, "task", f->task_id);
    mu_jw_opt_string(w, "agent", f->agent_id.s);
    mu_jw_opt_text(w, "host", f->host);
    mu_jw_opt_text(w, "output", f->output);
    mu_jw_kv_int(w, "time", f->wall_ms);
    mu_jw_opt_string(w, "rollback", f->rollback_id.s);
    mu_jw_opt_uint(w, "rollback_by", f->rollback);
    mu_jw_object_end(w);
}

static struct scheduler_release_failure *release_failure_decode(struct mu_jr *r,
                                                                const struct mu_jv *o)
{
    struct scheduler_release_failure *f = mu_xcalloc(1, sizeof(*f));
    f->reason = mu_jr_strdup(r, o, "reason");
    f->task_id = mu_jr_strdup(r, o, "task");
    MU_JR_ID(r, o, "agent", &f->agent_id);
    f->host = mu_jr_strdup(r, o, "host");
    f->output = mu_jr_strdup(r, o, "output");
    f->wall_ms = mu_jr_int(r, o, "time");
    MU_JR_ID(r, o, "rollback", &f->rollback_id);
    f->rollback = (uint32_t)mu_jr_uint(r, o, "rollback_by", UINT32_MAX);
    if (f->reason == NULL) {
        mu_jr_fail(r, "reason", "the failure of a release needs one");
    }
    return f;
}

static void evidence_encode(struct mu_jw *w, const struct mu_evidence *e)
{
    mu_jw_key(w, "evidence");
    mu_jw_object_begin(w);
    mu_jw_opt_uint(w, "verdict", e->verdict);
    mu_jw_opt_uint(w, "new_requests", e->new_requests & INT64_MAX);
    mu_jw_opt_uint(w, "new_bad", e->new_bad & INT64_MAX);
    mu_jw_opt_uint(w, "new_slow", e->new_slow & INT64_MAX);
    mu_jw_opt_uint(w, "old_requests", e->old_requests & INT64_MAX);
    mu_jw_opt_uint(w, "old_bad", e->old_bad & INT64_MAX);
    mu_jw_opt_uint(w, "old_slow", e->old_slow & INT64_MAX);
    mu_jw_object_end(w);
}

/* A newer master may store other verdicts. */
static void
evidence_decode(struct mu_jr *r, const struct mu_jv *o, struct scheduler_evidence *out)
{
    out->v.verdict = (uint32_t)mu_jr_uint(r, o, "verdict", UINT32_MAX);
    out->is_set = out->v.verdict <= MU_VERDICT_WORSE;
    out->v.new_requests = mu_jr_uint(r, o, "new_requests", INT64_MAX);
    out->v.new_bad = mu_jr_uint(r, o, "new_bad", INT64_MAX);
    out->v.new_slow = mu_jr_uint(r, o, "new_slow", INT64_MAX);
    out->v.old_requests = mu_jr_uint(r, o, "old_requests", INT64_MAX);
    out->v.old_bad = mu_jr_uint(r, o, "old_bad", INT64_MAX);
    out->v.old_slow = mu_jr_uint(r, o, "old_slow", INT64_MAX);
}

static void version_encode(struct mu_jw *w, const struct scheduler_record *rec)
{
    mu_jw_object_begin(w);
    app_encode_members(w, rec->app);
    mu_jw_opt_uint(w, "number", rec->note.number);
    mu_jw_opt_uint(w, "stopped", rec->note.stopped);
    if (rec->note.before != MU_RELEASE_UNKNOWN) {
        mu_jw_kv_int(w, "before", rec->note.before_ms);
        mu_jw_kv_int(w, "before_result", rec->note.before);
    }
    mu_jw_opt_string(w, "made_by", rec->note.made_by.s);
    mu_jw_opt_true(w, "undo", rec->note.is_undo);
    mu_jw_opt_true(w, "earlier_image", rec->note.has_earlier_image);
    mu_jw_opt_true(w, "owes_jobs", rec->note.owes_jobs);
    mu_jw_opt_uint(w, "standing", rec->note.marks.standing);
    mu_jw_opt_true(w, "used_data", rec->note.marks.has_used_data);
    mu_jw_opt_true(w, "was_server", rec->note.marks.was_server);
    mu_jw_opt_true(w, "ended_unready", rec->note.marks.ended_unready);
    mu_jw_opt_uint(w, "dropped_port", rec->note.marks.dropped_port);
    mu_jw_opt_text(w, "author", rec->note.author);
    if (rec->note.evidence.is_set) {
        evidence_encode(w, &rec->note.evidence.v);
    }
    if (rec->note.failure != NULL) {
        mu_jw_key(w, "failure");
        release_failure_encode(w, rec->note.failure);
    }
    mu_jw_object_end(w);
}

/* A newer master may store other results. They must not make the version unreadable. */
static uint32_t result_decode(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    uint64_t result = mu_jr_uint(r, o, key, UINT32_MAX);
    return result <= MU_RELEASE_CANCELLED ? (uint32_t)result : MU_RELEASE_FAILED;
}

static void
note_decode(struct mu_jr *r, const struct mu_jv *o, struct scheduler_version_note *out)
{
    out->number = (uint32_t)mu_jr_uint(r, o, "number", UINT32_MAX);
    out->stopped = result_decode(r, o, "stopped");
    out->before_ms = mu_jr_int(r, o, "before");
    out->before = result_decode(r, o, "before_result");
    MU_JR_ID(r, o, "made_by", &out->made_by);
    out->is_undo = mu_jr_bool(r, o, "undo");
    out->has_earlier_image = mu_jr_bool(r, o, "earlier_image");
    out->owes_jobs = mu_jr_bool(r, o, "owes_jobs");
    out->marks.standing = (uint32_t)mu_jr_uint(r, o, "standing", UINT32_MAX);
    out->marks.has_used_data = mu_jr_bool(r, o, "used_data");
    out->marks.was_server = mu_jr_bool(r, o, "was_server");
    out->marks.ended_unready = mu_jr_bool(r, o, "ended_unready");
    out->marks.dropped_port = (uint16_t)mu_jr_uint(r, o, "dropped_port", UINT16_MAX);
    out->author = mu_jr_strdup(r, o, "author");
    const struct mu_jv *evidence = mu_jr_object(r, o, "evidence");
    if (evidence != NULL) {
        evidence_decode(r, evidence, &out->evidence);
    }
    const struct mu_jv *failure = mu_jr_object(r, o, "failure");
    out->failure = failure != NULL ? release_failure_decode(r, failure) : NULL;
}

static void
version_decode(struct mu_jr *r, const struct mu_jv *o, struct scheduler_record *out)
{
    out->app = app_decode(r, o);
    note_decode(r, o, &out->note);
    struct scheduler_release_failure *f = out->note.failure;
    if (r->status == 0 && f != NULL && !MU_ID_EMPTY(f->rollback_id) &&
        f->rollback == MU_ROLLBACK_UNKNOWN) {
        f->rollback = migrate_rollback(out->app, f->reason);
    }
}

void scheduler_record_encode(struct mu_buf *out, const struct scheduler_record *rec)
{
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    switch ((enum scheduler_record_kind)rec->kind) {
    case SCHED_REC_FRAMEWORK:
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", rec->framework_id.s);
        mu_jw_object_end(w);
        return;
    case SCHED_REC_APP:
        app_encode(w, rec->app);
        return;
    case SCHED_REC_VERSION:
        version_encode(w, rec);
        return;
    case SCHED_REC_DEPLOYMENT:
        deployment_encode(w, rec->deployment);
        return;
    case SCHED_REC_TASK:
        task_encode(w, rec->task);
        return;
    case SCHED_REC_FAILURE:
        failure_encode(w, rec->failure);
        return;
    case SCHED_REC_DELAY:
        delay_encode(w, rec->delay);
        return;
    case SCHED_REC_MARK:
        mark_encode(w, rec->mark);
        return;
    case SCHED_REC_HOME:
        home_encode(w, rec->home);
        return;
    case SCHED_REC_SECRET:
        secret_encode(w, rec->secret);
        return;
    }
    MU_NEVER("scheduler record of an unknown kind");
}

/* Return the kind of a record, or 0 for an unknown key. The kind must come from the key,
 * because an app's version and its current definition may have the same JSON. */
static uint32_t kind_of_key(const char *key)
{
    /* These are the prefixes that scheduler_record_key() writes. */
    static const struct {
        const char *prefix;
        uint32_t kind;
    } kinds[] = {
        /* A key without a slash names a single record. */
        {"framework", SCHED_REC_FRAMEWORK}, {"apps/", SCHED_REC_APP},
        {"versions/", SCHED_REC_VERSION},   {"deployments/", SCHED_REC_DEPLOYMENT},
        {"tasks/", SCHED_REC_TASK},         {"failures/", SCHED_REC_FAILURE},
        {"delays/", SCHED_REC_DELAY},       {"groups/", SCHED_REC_MARK},
        {"callbacks/", SCHED_REC_MARK},     {"homes/", SCHED_REC_HOME},
        {"ended/", SCHED_REC_MARK},         {"orphans", SCHED_REC_MARK},
        {"secrets/", SCHED_REC_SECRET},
    };
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strncmp(key, kinds[i].prefix, strlen(kinds[i].prefix)) == 0) {
            return kinds[i].kind;
        }
    }
    return 0;
}

int scheduler_record_decode(const char *key,
                            const void *data,
                            size_t len,
                            struct scheduler_record *out,
                            struct mu_error *err)
{
    struct scheduler_record rec = {.kind = kind_of_key(key)};
    if (rec.kind == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "registry key '%s' does not belong to the app scheduler", key);
    }
    struct mu_jr reader = {.err = err}, *r = &reader;
    mu_auto_jv struct mu_jv *o = mu_jr_load(r, data, len, MU_REGISTRY_VALUE_MAX);
    if (o == NULL) {
        /* Name the key, so that an operator can find the damaged record. */
        return mu_wrap(err, r->status, "registry key '%s'", key);
    }
    switch ((enum scheduler_record_kind)rec.kind) {
    case SCHED_REC_FRAMEWORK:
        MU_JR_ID(r, o, "id", &rec.framework_id);
        break;
    case SCHED_REC_APP:
        rec.app = app_decode(r, o);
        break;
    case SCHED_REC_VERSION:
        version_decode(r, o, &rec);
        break;
    case SCHED_REC_DEPLOYMENT:
        rec.deployment = deployment_decode(r, o);
        break;
    case SCHED_REC_TASK:
        rec.task = task_decode(r, o);
        break;
    case SCHED_REC_FAILURE:
        rec.failure = failure_decode(r, o);
        break;
    case SCHED_REC_DELAY:
        rec.delay = delay_decode(r, o);
        break;
    case SCHED_REC_MARK:
        rec.mark = mark_decode(r, o);
        break;
    case SCHED_REC_HOME:
        rec.home = home_decode(r, o);
        break;
    case SCHED_REC_SECRET:
        rec.secret = secret_decode(r, o);
        break;
    }
    if (r->status < 0) {
        scheduler_record_release(&rec);
        return mu_wrap(err, r->status, "registry key '%s'", key);
    }
    *out = rec;
    return 0;
}
