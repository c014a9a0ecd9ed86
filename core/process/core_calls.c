/* See core_calls.h. */
#include "process/core_calls.h"

#include <string.h>

#include <muster/locked/framework.h>

#include "access/acls.h"
#include "access/gate.h"
#include "agent/driver/agent_driver.h"
#include "agent/driver/disk/keeper.h"
#include "agent/driver/exec_calls.h"
#include "base/alloc.h"
#include "base/host_calls.h"
#include "election/driver/roster.h"
#include "flags/flags.h"
#include "host/host.h"
#include "http/http_crowd.h"
#include "http/http_exchange.h"
#include "http/http_server.h"
#include "loader/loader.h"
#include "master/driver/master_driver.h"
#include "process/backup_setup.h"
#include "process/framework_role.h"
#include "process/local_gate.h"
#include "process/plugin_life.h"
#include "process/roles.h"
#include "process/version.h"
#include "remote/remote_master.h"
#include "rights/principal_view.h"
#include "store/registry_store.h"
#include "store/warden.h"
#include "views/plugin_view.h"

static struct core_calls *of_core(const struct mu_core *c)
{
    return c->impl;
}

static int core_submit(const struct mu_core *c,
                       const struct mu_command_request *cmd,
                       mu_command_cb cb,
                       void *arg,
                       struct mu_error *err)
{
    const struct core_calls *calls = of_core(c);
    if (calls->apps == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "this process runs no app scheduler");
    }
    return calls->apps->submit(calls->apps_instance, cmd, cb, arg, err);
}

/* Counts the rows while flags_each() produces them. */
struct flag_rows {
    mu_row_cb cb;
    void *arg;
    int count;
};

static void on_flag(void *arg, const char *name, const char *value)
{
    struct flag_rows *rows = arg;
    const struct mu_flag_row row = {.name = name, .value = value == NULL ? "" : value};
    /* An unset flag has no row. */
    if (value != NULL) {
        rows->cb(rows->arg, &row);
        rows->count++;
    }
}

static int
query_flag(const struct core_calls *calls, const char *name, mu_row_cb cb, void *arg)
{
    struct mu_flag_value_row row;
    if (name == NULL || !flags_value(calls->runtime->flags, name, &row)) {
        return 0;
    }
    cb(arg, &row);
    return 1;
}

static int
query_process(const struct core_calls *calls, uint32_t type, mu_row_cb cb, void *arg)
{
    if (type == MU_Q_FLAGS) {
        struct flag_rows rows = {cb, arg, 0};
        flags_each(calls->runtime->flags, on_flag, &rows);
        return rows.count;
    }
    MU_AUTO_BUF(unwell, REGISTRY_WHY_MAX);
    if (calls->drivers->master != NULL) {
        master_driver_unwell(calls->drivers->master, &unwell);
    }
    if (calls->drivers->remote != NULL) {
        remote_master_unwell(calls->drivers->remote, &unwell);
    }
    framework_role_unwell(calls->drivers, &unwell);
    warden_explain(calls->drivers->warden, &unwell);
    const struct mu_process_row row = {
        .roles = calls->roles,
        .version = version_with_build(),
        .hostname = calls->runtime->options->hostname,
        .ip = calls->runtime->options->advertise_ip,
        .start_ms = calls->runtime->start_wall_ms,
        .master_port = calls->runtime->master_port,
        .marathon_port = calls->runtime->marathon_port,
        .agent_port = calls->runtime->agent_port,
        .unwell = unwell.len > 0 ? mu_buf_str(&unwell) : NULL,
    };
    cb(arg, &row);
    return 1;
}

static int
query_registry(const struct core_calls *calls, const char *key, mu_row_cb cb, void *arg)
{
    const struct role_drivers *d = calls->drivers;
    int rows = 0;
    /* Agents have no registry. */
    if (d->master == NULL && d->remote == NULL) {
        return MU_E_UNSUPPORTED;
    }
    if (d->master != NULL && (key == NULL || strcmp(key, "master") == 0)) {
        registry_row(calls->runtime->registry, "master", NULL,
                     master_driver_registry_error(d->master), cb, arg);
        rows++;
    }
    for (size_t i = 0; i < d->store_count; i++) {
        const char *store = registry_store_name(d->stores[i]);
        if (key == NULL || strcmp(key, store) == 0) {
            registry_row(calls->runtime->app_registry, store,
                         registry_store_damage(d->stores[i]), NULL, cb, arg);
            rows++;
        }
    }
    return rows;
}

struct masters_query {
    struct roster *roster;
    mu_row_cb cb;
    void *arg;
    int rows;
};

static void on_master(void *arg, const void *data)
{
    struct masters_query *q = arg;
    const struct mu_master_row *row = data;
    q->rows = roster_query(q->roster, row->leader, q->cb, q->arg);
}

static int query_masters(const struct core_calls *calls, mu_row_cb cb, void *arg)
{
    struct masters_query q = {.roster = calls->drivers->roster, .cb = cb, .arg = arg};
    /* The election can name this master before it leads. Only the master's state machine
     * knows which master really leads. */
    const struct role_drivers *d = calls->drivers;
    int rc = d->remote != NULL
                 ? remote_master_query(d->remote, on_master, &q)
                 : master_driver_query(d->master, MU_Q_MASTER, NULL, on_master, &q);
    return rc < 0 ? rc : q.rows;
}

static int query_plugins(const struct runtime *rt, mu_row_cb cb, void *arg)
{
    for (size_t i = 0; i < rt->plugin_count; i++) {
        const struct mu_plugin *p = rt->plugins[i].plugin;
        cb(arg, &(struct plug_plugin_row){loader_kind_name(p->kind), p->name, p->version,
                                          p->summary, p->abi_major, p->abi_minor,
                                          loader_needs(p), rt->plugins[i].flag,
                                          rt->plugins[i].is_default});
    }
    return (int)rt->plugin_count;
}

static int core_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct core_calls *calls = of_core(c);
    if (type == MU_Q_FLAGS || type == MU_Q_PROCESS) {
        return query_process(calls, type, cb, arg);
    }
    if (type == MU_Q_FLAG_VALUE) {
        return query_flag(calls, key, cb, arg);
    }
    if (type == PLUG_Q_PLUGINS) {
        return query_plugins(calls->runtime, cb, arg);
    }
    if (type == PLUG_Q_PRINCIPALS) {
        return acls_principals(access_gate_acls(calls->runtime->gate), cb, arg);
    }
    if (type == MU_Q_REGISTRY) {
        return query_registry(calls, key, cb, arg);
    }
    if (type == MU_Q_LOCAL_KEPT && calls->drivers->agent != NULL) {
        return keeper_query(agent_driver_keeper(calls->drivers->agent), key, cb, arg);
    }
    /* The types are numbered by role: first the app scheduler's, then the master's, then
     * the agent's. The types with still higher numbers were handled above. */
    if (type >= MU_Q_LOCAL_AGENT) {
        return calls->drivers->agent == NULL
                   ? MU_E_UNSUPPORTED
                   : agent_driver_query(calls->drivers->agent, type, key, cb, arg);
    }
    if (type == MU_Q_MASTERS && calls->drivers->roster != NULL) {
        return query_masters(calls, cb, arg);
    }
    if (type == MU_Q_MASTER && calls->drivers->remote != NULL) {
        return remote_master_query(calls->drivers->remote, cb, arg);
    }
    if (type >= MU_Q_MASTER && calls->drivers->master != NULL) {
        return master_driver_query(calls->drivers->master, type, key, cb, arg);
    }
    return calls->apps == NULL
               ? MU_E_UNSUPPORTED
               : calls->apps->query(calls->apps_instance, type, key, cb, arg);
}

/* A reader holds no pointers into the machines, so it stays valid when they change. */
struct mu_reader {
    const struct mu_core *core;
    uint32_t type;
    char *key;
    struct master_task_reader *tasks; /* of one framework; NULL: another view */
    void *place;                      /* of the app scheduler */
    struct mu_strings agents;         /* ids; empty: another view */
    size_t agents_read;
};

static struct mu_reader *
core_read_begin(const struct mu_core *c, uint32_t type, const char *key)
{
    const struct master_driver *master = of_core(c)->drivers->master;
    struct mu_reader *r = MU_NEW(struct mu_reader);
    bool is_all_agents = type == MU_Q_AGENTS && key != NULL && key[0] == '\0';
    *r = (struct mu_reader){
        .core = c, .type = type, .key = is_all_agents ? NULL : mu_xstrdup(key)};
    if (type == MU_Q_TASKS && key != NULL && master != NULL) {
        r->tasks = master_task_reader_create(master_driver_machine(master), key);
    }
    if (is_all_agents && master != NULL) {
        master_agent_ids(master_driver_machine(master), &r->agents);
    }
    return r;
}

static int core_read_next(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg)
{
    const struct core_calls *calls = of_core(r->core);
    if (r->tasks != NULL) {
        return master_task_reader_next(master_driver_machine(calls->drivers->master),
                                       r->tasks, max, cb, arg);
    }
    if (r->agents.count > 0) {
        for (; max > 0 && r->agents_read < r->agents.count; max--) {
            /* An agent that has gone has no row. */
            (void)core_query(r->core, r->type, r->agents.v[r->agents_read++], cb, arg);
        }
        return r->agents_read < r->agents.count;
    }
    if ((r->type == MU_Q_APP_TASKS || r->type == MU_Q_POD_INSTANCES) &&
        calls->apps != NULL) {
        return calls->apps->read_tasks(calls->apps_instance, r->type, r->key, &r->place,
                                       max, cb, arg);
    }
    int rc = core_query(r->core, r->type, r->key, cb, arg);
    return rc < 0 ? rc : 0;
}

static void core_read_end(struct mu_reader *r)
{
    if (r != NULL) {
        master_task_reader_destroy(r->tasks);
        mu_strings_release(&r->agents);
        free(r->place);
        free(r->key);
        free(r);
    }
}

static struct mu_watch *core_watch(const struct mu_core *c, mu_event_cb cb, void *arg)
{
    const struct core_calls *calls = of_core(c);
    return calls->apps == NULL ? NULL : calls->apps->watch(calls->apps_instance, cb, arg);
}

static void unwatch_nothing(struct mu_watch *w)
{
    (void)w; /* without an app scheduler, watch() gives only NULL */
}

static int core_agent_connect(const struct mu_core *c,
                              const char *agent_id,
                              const struct mu_stream_events *events,
                              void *arg,
                              struct mu_stream **out,
                              struct mu_error *err)
{
    const struct core_calls *calls = of_core(c);
    if (calls->drivers->master == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "this process runs no master");
    }
    return master_driver_agent_connect(calls->drivers->master, agent_id, events, arg, out,
                                       err);
}

static bool core_report_tasks(const struct mu_core *c,
                              const struct mu_task_watcher *w,
                              struct mu_report_place *place)
{
    struct master_driver *master = of_core(c)->drivers->master;
    return master != NULL && master_driver_replay(master, w, place);
}

static int core_watch_tasks(const struct mu_core *c, const struct mu_task_watcher *w)
{
    struct core_calls *calls = of_core(c);
    if ((calls->roles & MU_ROLE_MASTER) == 0 || !watchers_add(&calls->watchers, w)) {
        return MU_E_UNSUPPORTED;
    }
    for (struct mu_report_place place = {0}; core_report_tasks(c, w, &place);) {
    }
    return 0;
}

static void core_hold_kill(const struct mu_core *c,
                           const struct mu_task_watcher *w,
                           const char *framework_id,
                           const char *task_id,
                           const char *waiting_for)
{
    struct master_driver *master = of_core(c)->drivers->master;
    if (master != NULL) {
        master_driver_hold_kill(master, w, framework_id, task_id, waiting_for);
    }
}

/* The ABI gives the parameters.
 * NOLINTNEXTLINE(readability-function-size) */
static int core_operate(const struct mu_core *c,
                        uint32_t role,
                        const char *principal,
                        const char *json,
                        size_t len,
                        mu_operator_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    /* The roles do not exist yet during attach(), and neither do the plugin's sides. */
    const struct role_drivers *drivers = of_core(c)->drivers;
    if (!(role == MU_ROLE_MASTER && drivers->master != NULL) &&
        !(role == MU_ROLE_AGENT && drivers->agent != NULL)) {
        return mu_fail(err, MU_E_UNSUPPORTED, "this process does not have this role");
    }
    const struct runtime *rt = of_core(c)->runtime;
    for (size_t i = 0; i < rt->options->plugins.api_count; i++) {
        const struct mu_locked_api_ops *ops = plugins_locked_api(rt->apis[i]->plugin);
        if (ops->operate != NULL) {
            ops->operate(rt->apis[i]->instance, role, principal, json, len, cb, arg);
            return 0;
        }
    }
    return mu_fail(err, MU_E_UNSUPPORTED,
                   "this needs the operator API: start the %s with --mesos_v1",
                   role == MU_ROLE_MASTER ? "master" : "agent");
}

static int core_kept_delete(const struct mu_core *c, const char *id, struct mu_error *err)
{
    const struct agent_driver *agent = of_core(c)->drivers->agent;
    return agent == NULL ? mu_fail(err, MU_E_UNSUPPORTED, "this process runs no agent")
                         : keeper_delete(agent_driver_keeper(agent), id, err);
}

static bool core_measure(const struct mu_core *c, mu_cb cb, void *arg)
{
    return agent_driver_measure(of_core(c)->drivers->agent, cb, arg);
}

static int core_route_traffic(const struct mu_core *c, const struct mu_traffic_host *t)
{
    struct core_calls *calls = of_core(c);
    /* The agent reads this when it is created, which is after attach(). */
    if ((calls->roles & MU_ROLE_AGENT) == 0 || calls->drivers->agent != NULL) {
        return MU_E_UNSUPPORTED;
    }
    if (calls->traffic != NULL) {
        return MU_E_EXISTS;
    }
    calls->traffic = t;
    return 0;
}

static int core_provide_secrets(const struct mu_core *c, const struct mu_secret_source *s)
{
    struct core_calls *calls = of_core(c);
    if ((calls->roles & MU_ROLE_AGENT) == 0 || calls->drivers->agent != NULL) {
        return MU_E_UNSUPPORTED;
    }
    if (calls->secret_source != NULL) {
        return MU_E_EXISTS;
    }
    calls->secret_source = s;
    return 0;
}

/* ---- programs in containers ---- */

static int core_exec(const struct mu_core *c,
                     const char *task_id,
                     const struct mu_exec_spec *spec,
                     const struct mu_exec_events *events,
                     void *arg,
                     struct mu_exec_call **out,
                     struct mu_error *err)
{
    struct agent_driver *agent = of_core(c)->drivers->agent;
    return agent == NULL ? mu_fail(err, MU_E_UNSUPPORTED, "this process runs no agent")
                         : agent_driver_exec(agent, task_id, spec, events, arg, out, err);
}

/* ---- files ---- */

/* What a struct mu_file is while no plugin offers the interface "file_access". */
struct refused_file {
    const struct mu_host *host;
    struct mu_timer *timer;
    mu_file_cb cb;
    void *arg;
};

static void on_file_refused(void *arg)
{
    static const struct mu_file_part part = {
        .struct_size = sizeof(part),
        .status = 501,
        .text = "This process shows no files, because its extension file_access is "
                "switched off or not installed.\n"};
    struct refused_file *f = arg;
    f->timer = NULL;
    f->cb(f->arg, &part);
}

static int refused_file_next(struct mu_file *file)
{
    (void)file;
    return MU_E_UNSUPPORTED;
}

static void refused_file_close(struct mu_file *file)
{
    struct refused_file *f = (void *)file;
    host_timer_stop(f->host, &f->timer);
    free(f);
}

static struct mu_file *core_file_open(const struct mu_core *c,
                                      const struct mu_file_ask *ask,
                                      mu_file_cb cb,
                                      void *arg)
{
    const struct core_calls *calls = of_core(c);
    if (calls->files != NULL) {
        return calls->files->open(calls->files_instance, ask, cb, arg);
    }
    const struct mu_host *h = calls->runtime->host;
    struct refused_file *f = MU_NEW(struct refused_file);
    *f = (struct refused_file){h, h->timer_start(h, 0, on_file_refused, f), cb, arg};
    return (void *)f;
}

static void core_file_roots(const struct mu_core *c,
                            uint32_t role,
                            const char *principal,
                            mu_file_root_cb cb,
                            void *arg)
{
    const struct core_calls *calls = of_core(c);
    if (calls->files != NULL) {
        calls->files->roots(calls->files_instance, role, principal, cb, arg);
    }
}

/* ---- backups ---- */

static int core_backup_save(const struct mu_core *c,
                            mu_backup_cb cb,
                            void *arg,
                            struct mu_error *err)
{
    struct warden *warden = of_core(c)->drivers->warden;
    return warden == NULL ? mu_fail(err, MU_E_UNSUPPORTED, "this process has no registry")
                          : warden_save(warden, cb, arg, err);
}

static int core_backup_restore(const struct mu_core *c,
                               struct mu_slice file,
                               bool may_replace,
                               mu_backup_cb cb,
                               void *arg,
                               struct mu_error *err)
{
    struct warden *warden = of_core(c)->drivers->warden;
    return warden == NULL ? mu_fail(err, MU_E_UNSUPPORTED, "this process has no registry")
                          : warden_restore(warden, file, may_replace, cb, arg, err);
}

/* ---- life ---- */

void core_calls_stop(struct core_calls *calls)
{
    calls->watchers.count = 0;
    agent_driver_end_programs(calls->drivers->agent);
    const struct runtime *rt = calls->runtime;
    for (size_t i = 0; i < rt->options->plugins.api_count; i++) {
        const struct mu_locked_api_ops *ops = plugins_locked_api(rt->apis[i]->plugin);
        if (ops->end_calls != NULL) {
            ops->end_calls(rt->apis[i]->instance);
        }
    }
}

/* With --external_log_file, the log file is written by another program, such as journald
 * or a shell. */
static const char *log_file_of(const struct options *o)
{
    const char *external = mu_flags_string(o->flags, "external_log_file");
    return external != NULL ? external : o->log_file;
}

static int core_log_level(const struct mu_locked_core *c, int level)
{
    struct rt_host *services = of_core(&c->core)->runtime->services;
    int previous = rt_host_log_level(services);
    if (level != 0) {
        rt_host_set_log_level(services, level);
    }
    return previous;
}

static const void *
core_framework(const struct mu_locked_core *c, const char *name, void **out_instance)
{
    const struct runtime *rt = of_core(&c->core)->runtime;
    for (size_t i = 0; i < rt->options->plugins.framework_count; i++) {
        const struct runtime_plugin *p = rt->frameworks[i];
        if (strcmp(p->plugin->name, name) == 0) {
            *out_instance = p->instance;
            return ((const struct mu_framework_ops *)p->plugin->ops)->calls;
        }
    }
    return NULL;
}

static int core_listen(const struct mu_locked_core *c,
                       const char *listener,
                       const char *flag,
                       uint16_t port,
                       struct mu_error *err)
{
    const struct runtime *rt = of_core(&c->core)->runtime;
    return rt->listen(rt, listener, flag, port, err);
}

static void core_subrequest(const struct mu_locked_core *c,
                            const char *principal,
                            const char *peer,
                            struct mu_slice request,
                            void (*sink)(void *arg, const char *data, size_t len),
                            void *arg)
{
    http_server_subrequest(of_core(&c->core)->runtime->http, principal, peer, request,
                           sink, arg);
}

void core_calls_init(struct core_calls *calls,
                     const struct runtime *runtime,
                     uint32_t roles,
                     const struct role_drivers *drivers)
{
    *calls = (struct core_calls){.runtime = runtime, .roles = roles, .drivers = drivers};
    for (size_t i = 0; i < runtime->options->plugins.framework_count; i++) {
        const struct mu_framework_ops *ops = runtime->frameworks[i]->plugin->ops;
        if (ops->apps != NULL) {
            calls->apps = ops->apps;
            calls->apps_instance = runtime->frameworks[i]->instance;
        }
    }
    const struct mu_host *h = runtime->host;
    calls->files = h->find_interface(h, "file_access", &calls->files_instance);
    if (calls->files != NULL) {
        calls->files->set_log_file(calls->files_instance, log_file_of(runtime->options));
    }
    calls->table = (struct mu_locked_core){
        .host = runtime->host,
        .flags = runtime->options->flags,
        .sign_in = {.gate = runtime->gate,
                    .checks_local_users = runtime->options->serves_own_machine,
                    .has_passwords = access_gate_has_passwords,
                    .check_answer = access_gate_check_answer,
                    .is_revoked = access_gate_is_revoked,
                    .take_rate = access_gate_take_rate},
        .log_level = core_log_level,
        .framework = core_framework,
        .keep = http_crowd_keep,
        .watch_kept = http_crowd_watch,
        .keeps_another = http_crowd_keeps_another,
        .path_key = http_exchange_path_key,
        .task_user = local_gate_task_user,
        .subrequest = core_subrequest,
        .listen = core_listen,
        .plugin_of = rt_host_plugin,
    };
    calls->table.core = (struct mu_core){
        .struct_size = sizeof(calls->table.core),
        .impl = calls,
        .submit = core_submit,
        .query = core_query,
        .watch = core_watch,
        .unwatch = calls->apps != NULL ? calls->apps->unwatch : unwatch_nothing,
        .agent_connect = core_agent_connect,
        .route_traffic = core_route_traffic,
        .provide_secrets = core_provide_secrets,
        .exec = core_exec,
        .exec_write = exec_call_write,
        .exec_kill = exec_call_kill,
        .exec_pause = exec_call_pause,
        .exec_resize = exec_call_resize,
        .operate = core_operate,
        .file_open = core_file_open,
        .file_next = calls->files != NULL ? calls->files->next : refused_file_next,
        .file_close = calls->files != NULL ? calls->files->close : refused_file_close,
        .file_roots = core_file_roots,
        .read_begin = core_read_begin,
        .read_next = core_read_next,
        .read_end = core_read_end,
        .kept_delete = core_kept_delete,
        .measure = core_measure,
        .watch_tasks = core_watch_tasks,
        .report_tasks = core_report_tasks,
        .hold_kill = core_hold_kill,
        .backup_save = core_backup_save,
        .backup_restore = core_backup_restore,
    };
}
