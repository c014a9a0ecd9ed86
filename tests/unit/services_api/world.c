/* See world.h. */
#include "world.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <jansson.h>

#include <muster/network.h>

#include "../../lib/test_flag_value.h"
#include "apps/task_key.h"
#include "definitions/codec_app.h"
#include "definitions/codec_pod.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/alloc.h"
#include "report.h"

struct world w;

static void swap_quotes(char *text, char from, char to)
{
    for (; (text = strchr(text, from)) != NULL; text++) {
        *text = to;
    }
}

/* ---- the host ---- */

struct mu_timer {
    mu_cb cb;
    void *arg;
    uint64_t due_ms;
};
static struct mu_timer timers[8];
static struct mu_stream *dialing;
static struct mu_http_request request = {.peer = "10.9.9.9:4711", .principal = "p"};

static uint64_t fake_now(const struct mu_host *h)
{
    (void)h;
    return w.now_ms;
}

static int64_t fake_wall(const struct mu_host *h)
{
    return (int64_t)fake_now(h);
}

static struct mu_timer *
fake_start(const struct mu_host *h, uint64_t ms, mu_cb cb, void *arg)
{
    size_t i = 0;
    while (timers[i].cb != NULL) {
        assert_true(++i < PLUG_COUNT_OF(timers));
    }
    timers[i] = (struct mu_timer){cb, arg, fake_now(h) + ms};
    return &timers[i];
}

static void fake_cancel(const struct mu_host *h, struct mu_timer *t)
{
    (void)h;
    if (t != NULL) {
        t->cb = NULL;
    }
}

static void
fake_log(const struct mu_host *h, int level, const char *message, const char *fmt, ...)
{
    (void)h, (void)level, (void)fmt;
    (void)mu_buf_printf(&w.said, "[%s] ", message);
}

static void fake_metric(const struct mu_host *h, const char *name, double value)
{
    (void)h, (void)name, (void)value;
}

static bool fake_may(const struct mu_host *h,
                     const char *who,
                     enum mu_action action,
                     const char *object)
{
    (void)h, (void)who, (void)action;
    return w.hidden == NULL || (object != NULL && strcmp(object, w.hidden) != 0);
}

static const struct mu_http_request *fake_request(const struct mu_http_exchange *x)
{
    (void)x;
    return &request;
}

static void fake_reply(struct mu_http_exchange *x,
                       int status,
                       const struct mu_http_header *headers,
                       size_t count,
                       const void *body,
                       size_t len)
{
    (void)x, (void)status, (void)headers, (void)count;
    (void)mu_buf_append(&w.text, body, len);
}

static struct mu_stream *
fake_take(struct mu_http_exchange *x, const struct mu_stream_events *events, void *arg)
{
    (void)x;
    dialing->events = events;
    dialing->arg = arg;
    return dialing;
}

static int fake_write(struct mu_stream *s, const void *data, size_t len)
{
    assert_true(s->unread.len <= MU_STREAM_UNSENT_MAX);
    s->bytes += len;
    return mu_buf_append(&s->unread, data, len);
}

static size_t fake_unsent(const struct mu_stream *s)
{
    return s->unread.len;
}

static void fake_close(struct mu_stream *s)
{
    s->events = NULL;
    mu_buf_clear(&s->unread);
    svc_splitter_release(&s->splitter);
}

/* This host cannot send an answer in pieces, so only the slices of a reader end. */
static bool fake_has_time(const struct mu_host *h)
{
    (void)h;
    void (*between)(void) = w.between_steps;
    w.between_steps = NULL;
    if (between != NULL) {
        between();
    }
    return w.empty_parts == 0 && !w.is_busy;
}

/* ---- the store ---- */

static int store_open(void *instance,
                      const struct mu_host *host,
                      const struct mu_store_user *user,
                      struct mu_store **out,
                      struct mu_error *err)
{
    (void)instance, (void)host, (void)err;
    w.store.user = *user;
    *out = &w.store;
    return 0;
}

static void store_close(struct mu_store *s)
{
    world_store_answer(MU_E_UNKNOWN_OUTCOME, false);
    s->user = (struct mu_store_user){0};
}

static int
store_get(struct mu_store *s, const char *key, struct mu_slice *out, struct mu_error *err)
{
    const char *text = mu_map_get(&s->entries, key);
    if (s->is_damaged || !s->is_loaded) {
        return mu_fail(err, s->is_damaged ? MU_E_CORRUPT : MU_E_UNAVAILABLE, "no store");
    }
    *out = (struct mu_slice){text, text != NULL ? strlen(text) : 0};
    return text != NULL;
}

static int store_list(struct mu_store *s,
                      const char *prefix,
                      mu_registry_entry_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    (void)err;
    mu_map_foreach (e, &s->entries) {
        if (strncmp(e->key, prefix, strlen(prefix)) == 0) {
            cb(arg, e->key, e->value, strlen(e->value));
        }
    }
    return 0;
}

static int store_commit(struct mu_store *s,
                        const struct mu_registry_op *ops,
                        size_t count,
                        mu_registry_done_cb cb,
                        void *arg,
                        struct mu_error *err)
{
    (void)err;
    assert_true(s->is_loaded && !s->is_damaged && s->done == NULL);
    for (size_t i = 0; i < count; i++) {
        mu_pairs_add(&s->commit, ops[i].key, ops[i].value != NULL ? ops[i].value : "");
    }
    s->done = cb;
    s->arg = arg;
    return 0;
}

static void store_damage(struct mu_store *s, const char *why)
{
    (void)why;
    s->is_damaged = true;
}

static const void *fake_find(const struct mu_host *h, const char *name, void **out)
{
    static const struct mu_store_calls calls = {sizeof(calls), store_open, store_close,
                                                store_get,     store_list, store_commit,
                                                store_damage,  NULL};
    (void)h;
    *out = NULL;
    if (strcmp(name, "https") == 0) {
        return w.https;
    }
    if (strcmp(name, "jobs") == 0) {
        return w.jobs;
    }
    if (strcmp(name, "identities") == 0) {
        return w.identities;
    }
    return strcmp(name, MU_STORE_INTERFACE) == 0 ? &calls : NULL;
}

void world_store_answer(int status, bool is_stored)
{
    struct mu_store *s = &w.store;
    for (size_t i = 0; is_stored && i < s->commit.count; i++) {
        free(mu_map_remove(&s->entries, s->commit.v[i].key));
        if (s->commit.v[i].value[0] != '\0') {
            (void)mu_map_add(&s->entries, s->commit.v[i].key,
                             plug_strdup(s->commit.v[i].value));
        }
    }
    mu_pairs_release(&s->commit);
    mu_registry_done_cb done = s->done;
    s->done = NULL;
    if (done != NULL) {
        done(s->arg, status, status != 0 ? "the disk is full" : NULL);
    }
}

void world_store_copy(struct mu_map *to, const struct mu_map *from)
{
    mu_map_foreach (e, to) {
        free(e->value);
    }
    mu_map_release(to);
    for (struct mu_map_entry *e = from != NULL ? from->first : NULL; e != NULL;
         e = e->next) {
        (void)mu_map_add(to, e->key, plug_strdup(e->value));
    }
}

void world_store_load(bool is_restored)
{
    if (!w.store.is_loaded) {
        w.store.is_loaded = true;
        w.store.user.loaded(w.store.user.arg, is_restored);
    }
}

void world_network(const char *range)
{
    struct prl_network *n = &w.leader.network;
    struct mu_error err;
    n->is_enabled = true;
    assert_int_equal(prl_parse_range(range, &n->flag_range, &err), 0);
    assert_int_equal(n->part == NULL ? prl_network_start(n, &err) : 0, 0);
}

static const struct mu_host fake_host = {.find_interface = fake_find,
                                         .struct_size = sizeof(fake_host),
                                         .log = fake_log,
                                         .now_ms = fake_now,
                                         .wall_ms = fake_wall,
                                         .timer_start = fake_start,
                                         .timer_cancel = fake_cancel,
                                         .counter_add = fake_metric,
                                         .gauge_set = fake_metric,
                                         .may = fake_may,
                                         .has_time = fake_has_time,
                                         .http_request_of = fake_request,
                                         .http_reply = fake_reply,
                                         .http_take = fake_take,
                                         .stream_write = fake_write,
                                         .stream_unsent = fake_unsent,
                                         .stream_close = fake_close};

/* ---- the core ---- */

struct fake_task {
    struct mu_task_info *info;
    uint32_t fitness;
    const char *ip;
};
static mu_event_cb event_cb;

static int rows_of_agents(const char *key, mu_row_cb cb, void *arg)
{
    int rows = 0;
    for (int n = 0; n < WORLD_AGENTS; n++) {
        char id[16], name[16], ip[24];
        (void)snprintf(id, sizeof(id), "a%d", n);
        (void)snprintf(name, sizeof(name), "host%d", n);
        (void)snprintf(ip, sizeof(ip), n > 0 ? "10.0.0.%d" : "0.0.0.%d", n);
        bool is_back = w.agents[n] >= AGENT_PLAIN;
        bool is_dead = w.agents[n] == AGENT_DEAD || (!is_back && w.are_awaited_dead);
        if (w.agents[n] != AGENT_ABSENT && (key == NULL || strcmp(key, id) == 0)) {
            cb(arg,
               &(struct mu_agent_row){.id = id,
                                      .hostname = name,
                                      .ip = ip,

                                      .connected = is_back,
                                      .registered_ms = is_back,
                                      .silence = is_dead ? MU_SILENCE_NO_ANSWER : 0,
                                      .seems_dead = is_dead,
                                      .routes_traffic = w.agents[n] >= AGENT_ROUTING});
            rows++;
        }
    }
    return rows;
}

static int rows_of_apps(uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    bool wants_pods = type == MU_Q_PODS || type == MU_Q_POD_VERSIONS;
    struct mu_map seen = {0};
    int rows = 0;
    for (size_t i = WORLD_VERSIONS; i-- > 0;) {
        struct mu_app *app = w.versions[i];
        if (app != NULL && (app->pod != NULL) == wants_pods &&
            (key == NULL || strcmp(key, app->id) == 0) &&
            (mu_map_put(&seen, app->id, app) == NULL || type == MU_Q_APP_VERSIONS ||
             type == MU_Q_POD_VERSIONS)) {
            cb(arg,
               &(struct mu_app_row){.app = app,
                                    .number = 2,
                                    .release = w.has_releases ? MU_RELEASE_RUNNING
                                                              : MU_RELEASE_SUCCEEDED});
            rows++;
        }
    }
    mu_map_release(&seen);
    return rows;
}

static int fake_query(
    const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    (void)c;
    w.queries++;
    switch (type) {
    case MU_Q_MASTER:
        cb(arg, &(struct mu_master_row){.ip = "10.0.1.1",
                                        .port = 5050,
                                        .leading = true,
                                        .recovered = true,
                                        .elected_ms = w.elected_ms});
        return 1;
    case MU_Q_FLAG_VALUE:
        return test_flag_value(w.flags, key, cb, arg);
    case MU_Q_PROCESS:
        cb(arg, &(struct mu_process_row){
                    .ip = "10.0.1.1", .master_port = 5050, .marathon_port = 8080});
        return 1;
    case MU_Q_SCHEDULER:
        cb(arg, &(struct mu_scheduler_row){.framework_id = "F",
                                           .name = "marathon",
                                           .recovered = !w.is_loading,
                                           .connected = !w.is_unsubscribed});
        return 1;
    case MU_Q_AGENTS:
        return rows_of_agents(key, cb, arg);
    case MU_Q_UNREACHABLE_AGENTS:
        return key != NULL && w.unreachable != NULL && strstr(w.unreachable, key) != NULL;
    case MU_Q_FRAMEWORKS:
        if (key != NULL && strcmp(key, "OLD") == 0) {
            cb(arg, &(struct mu_framework_row){
                        .id = key, .name = "marathon", .is_former = !w.is_unsubscribed});
        }
        if (key != NULL ? strcmp(key, "K") == 0 : w.other_tasks > 0) {
            cb(arg, &(struct mu_framework_row){.id = "K",
                                               .task_count = w.other_tasks,
                                               .name = "kafka",
                                               .hostname = "host1"});
        }
        return 0;
    case MU_Q_POD_INSTANCES:
    case MU_Q_APP_TASKS:
        if (plug_task_of_key(key) != NULL) {
            if (w.record != NULL) {
                cb(arg, w.record);
            }
            return w.orphans == NULL || strstr(w.orphans, plug_task_of_key(key)) == NULL;
        }
        if (key == NULL && w.stranger != NULL) {
            cb(arg, &(struct mu_app_task_row){.agent_id = w.stranger,
                                              .state = MU_TASK_RUNNING});
        }
        return 0;
    case MU_Q_APPS:
    case MU_Q_PODS:
    case MU_Q_APP_VERSIONS:
    case MU_Q_POD_VERSIONS:
        return w.is_loading ? MU_E_UNAVAILABLE : rows_of_apps(type, key, cb, arg);
    default:
        return 0;
    }
}

/* The tasks of apps come after w.empty_parts parts without rows. */
struct mu_reader {
    uint32_t type;
};

static struct mu_reader *
fake_begin(const struct mu_core *c, uint32_t type, const char *key)
{
    (void)c, (void)key;
    struct mu_reader *r = PLUG_NEW(struct mu_reader);
    r->type = type;
    return r;
}

static int fake_next(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg)
{
    (void)max;
    int *empty = r->type == MU_Q_AGENTS ? &w.empty_agent_parts : &w.empty_parts;
    if (*empty > 0) {
        --*empty;
        return 1;
    }
    (void)fake_query(NULL, r->type, NULL, cb, arg);
    return 0;
}

static void fake_end(struct mu_reader *r)
{
    free(r);
}

static struct mu_watch *fake_watch(const struct mu_core *c, mu_event_cb cb, void *arg)
{
    (void)c, (void)arg;
    event_cb = cb;
    return NULL;
}

static void fake_unwatch(struct mu_watch *watch)
{
    (void)watch;
}

static bool tell_task(const struct fake_task *t)
{
    const struct mu_task_watcher *watcher = &w.leader.watcher;
    const struct mu_task_event ev = {sizeof(ev), t->fitness, t->info, t->ip};
    return watcher->task != NULL && watcher->task(watcher->arg, &ev);
}

static int fake_watch_tasks(const struct mu_core *c,
                            const struct mu_task_watcher *watcher)
{
    (void)c, (void)watcher;
    return 0;
}

/* The place is a number of tasks. */
static bool fake_report_tasks(const struct mu_core *c,
                              const struct mu_task_watcher *watcher,
                              struct mu_report_place *place)
{
    (void)c, (void)watcher;
    size_t first = place->task, at = 0;
    mu_map_foreach (e, &w.tasks) {
        if (at >= first && at < first + 500) {
            (void)tell_task(e->value);
        }
        at++;
    }
    place->task = first + 500;
    return first + 500 < at;
}

static void fake_hold(const struct mu_core *c,
                      const struct mu_task_watcher *watcher,
                      const char *framework,
                      const char *task,
                      const char *waiting_for)
{
    (void)c, (void)watcher, (void)framework;
    (void)mu_buf_printf(&w.said, "%s: %s; ", task + strlen(task) - 1,
                        waiting_for != NULL ? waiting_for : "go");
}

static const struct mu_core fake_core = {.struct_size = sizeof(fake_core),
                                         .query = fake_query,
                                         .read_begin = fake_begin,
                                         .read_next = fake_next,
                                         .read_end = fake_end,
                                         .watch = fake_watch,
                                         .unwatch = fake_unwatch,
                                         .watch_tasks = fake_watch_tasks,
                                         .report_tasks = fake_report_tasks,
                                         .hold_kill = fake_hold};

void world_agent(int n, enum world_agent state)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "a%d", n);
    w.agents[n] = state;
    w.leader.watcher.agent(&w.leader, id);
}

static void tell_app(uint32_t type, const char *id)
{
    if (event_cb != NULL) {
        event_cb(&w.leader, &(struct mu_event){.type = type, .app_id = id});
    }
}

void world_adopt(const char *app, const char *other_orphans)
{
    w.orphans = other_orphans;
    event_cb(&w.leader,
             &(struct mu_event){.type = MU_EV_INSTANCE_CHANGED,
                                .task = &(struct mu_app_task_row){.app_id = app}});
}

void world_put(const char *json)
{
    char *text = plug_strdup(json);
    swap_quotes(text, '\'', '"');
    json_t *body = json_loads(text, 0, NULL);
    assert_non_null(body);
    bool is_pod = json_object_get(body, "containers") != NULL;
    if (!is_pod) {
        json_object_set_new(body, "cmd", json_string("true"));
    }
    struct mrt_problems problems = {0};
    struct mu_app *app = (is_pod ? mrt_pod_decode : mrt_app_decode)(
        &(struct mrt_at){&problems, ""}, body, &(struct mrt_app_source){0});
    mrt_own_decode(&(struct mrt_at){&problems, ""}, body, NULL, &(struct mrt_stored){0},
                   app);
    if (mrt_problems_any(&problems)) {
        fail_msg("%s: %s %s", json, problems.v[0].path, problems.v[0].text);
    }
    mrt_problems_release(&problems);
    json_decref(body);
    free(text);
    size_t at = WORLD_VERSIONS;
    while (at > 0 && w.versions[at - 1] == NULL) {
        at--;
    }
    assert_true(at < WORLD_VERSIONS);
    app->version_ms = (int64_t)at + 1;
    w.versions[at] = app;
    tell_app(MU_EV_API_POST, app->id);
}

void world_end_release(const char *id)
{
    const struct mu_deployment_row row = {.affected = &id, .affected_count = 1};
    w.has_releases = false;
    event_cb(&w.leader,
             &(struct mu_event){.type = MU_EV_DEPLOYMENT_SUCCESS, .deployment = &row});
}

void world_delete(const char *id)
{
    for (size_t i = 0; i < WORLD_VERSIONS; i++) {
        if (w.versions[i] != NULL && (id == NULL || strcmp(w.versions[i]->id, id) == 0)) {
            mu_app_unref(w.versions[i]);
            w.versions[i] = NULL;
        }
    }
    if (id != NULL) {
        tell_app(MU_EV_APP_TERMINATED, id);
    }
}

static void forget_task(const char *id)
{
    struct fake_task *t = mu_map_remove(&w.tasks, id);
    if (t != NULL) {
        mu_task_info_unref(t->info);
        free(t);
    }
}

bool world_task(
    const char *framework, const char *id, int agent, const char *ports, uint32_t fitness)
{
    forget_task(id);
    struct fake_task *t = PLUG_NEW(struct fake_task);
    *t = (struct fake_task){mu_task_info_create(), fitness,
                            w.ip != NULL ? w.ip : "172.17.0.2"};
    if (w.member != NULL) {
        mu_pairs_add(&t->info->labels, MU_LABEL_MEMBER, w.member);
        mu_pairs_add(&t->info->labels, MU_LABEL_NUMBER, "7");
        (void)mu_port_mappings_add(&t->info->container.ports, 31000, 80, "tcp");
    }
    (void)snprintf(t->info->id.s, MU_ID_MAX, "%s", id);
    (void)snprintf(t->info->framework_id.s, MU_ID_MAX, "%s", framework);
    (void)snprintf(t->info->agent_id.s, sizeof(t->info->agent_id.s), "a%d", agent);
    t->info->discovery_json = plug_format("{'name':'n','ports':{'ports':[%s]}}", ports);
    swap_quotes(t->info->discovery_json, '\'', '"');
    (void)mu_map_add(&w.tasks, id, t);
    bool is_held = tell_task(t);
    if (fitness == MU_ENDED) {
        forget_task(id);
    }
    return is_held;
}

/* ---- the hosts ---- */

void world_say(int n, const char *text)
{
    char *line = plug_format("%s\n", text);
    swap_quotes(line, '\'', '"');
    w.hosts[n].events->data(w.hosts[n].arg, line, strlen(line));
    free(line);
}

static void say_line(struct mu_stream *s, const struct svc_line *line)
{
    struct mu_buf out;
    mu_buf_init(&out, 1024);
    svc_encode_line(&out, line);
    s->events->data(s->arg, out.data, out.len);
    mu_buf_release(&out);
}

void world_connect(int n)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "a%d", n);
    dialing = &w.hosts[n];
    dialing->confirmed = dialing->copy.number = 0;
    assert_null(svl_leader_feed(&w.leader, NULL));
    mu_buf_clear(&dialing->unread); /* the head of the answer */
    say_line(dialing, &(struct svc_line){.type = SVC_LINE_HELLO,
                                         .id = id,
                                         .has_names = true,
                                         .remembers = dialing->copy.is_complete,
                                         .is_gateway = true,
                                         .checks_passwords = true,
                                         .http_port = 8080,
                                         .text = "ext"});
}

void world_hang_up(int n)
{
    w.hosts[n].events->closed(w.hosts[n].arg, 0, "");
    fake_close(&w.hosts[n]);
}

static bool on_line(void *arg, const char *text, size_t len)
{
    struct mu_stream *s = arg;
    struct svc_line line;
    struct mu_error err;
    assert_int_equal(svc_decode_line(text, len, &line, &err), 0);
    s->snapshots += line.type == SVC_LINE_END;
    if (line.type == SVC_LINE_ASK) {
        MU_AUTO_BUF(told, 1 << 24);
        svc_copy_tell(&s->copy, line.wants_all, &told);
        s->events->data(s->arg, told.data, told.len);
    }
    svc_copy_apply(&s->copy, &line);
    svc_line_release(&line);
    return true;
}

static void serve_host(struct mu_stream *s)
{
    size_t len = s->unread.len;
    if (s->events == NULL || len == 0) {
        return;
    }
    if (!s->is_stalled) {
        assert_true(svc_split(&s->splitter, s->unread.data, len, on_line, s));
        mu_buf_clear(&s->unread);
        if (len > MU_STREAM_LOW_BYTES) {
            s->events->room(s->arg);
        }
    }
    bool confirms = !s->is_mute && s->copy.number != s->confirmed;
    s->confirmed = confirms ? s->copy.number : s->confirmed;
    say_line(s, &(struct svc_line){.type = confirms ? SVC_LINE_APPLIED : SVC_LINE_PING,
                                   .number = s->confirmed});
}

/* ---- time ---- */

static struct mu_timer *next_timer(void)
{
    struct mu_timer *first = NULL;
    for (size_t i = 0; i < PLUG_COUNT_OF(timers); i++) {
        if (timers[i].cb != NULL && (first == NULL || timers[i].due_ms < first->due_ms)) {
            first = &timers[i];
        }
    }
    return first;
}

void world_turn(void)
{
    struct mu_timer *t = next_timer();
    if (t != NULL && t->due_ms <= w.now_ms) {
        struct mu_timer fired = *t;
        t->cb = NULL;
        fired.cb(fired.arg);
    }
    if (!w.store.is_slow) {
        world_store_answer(0, true);
    }
    for (int n = 0; n < WORLD_HOSTS; n++) {
        serve_host(&w.hosts[n]);
    }
}

void world_run(uint64_t ms)
{
    uint64_t end_ms = w.now_ms + ms;
    world_turn();
    for (struct mu_timer *t; (t = next_timer()) != NULL && t->due_ms <= end_ms;) {
        w.now_ms = t->due_ms > w.now_ms ? t->due_ms : w.now_ms;
        world_turn();
    }
    w.now_ms = end_ms;
}

static void forget_tasks(void)
{
    while (w.tasks.first != NULL) {
        forget_task(w.tasks.first->key);
    }
}

void world_fail_over(void)
{
    w.leader.watcher.leading(&w.leader, false);
    world_store_answer(MU_E_UNKNOWN_OUTCOME, false);
    if (w.store.is_loaded) {
        w.store.is_loaded = w.store.is_damaged = false;
        w.store.user.lost(w.store.user.arg);
    }
    forget_tasks();
    for (int n = 0; n < WORLD_AGENTS; n++) {
        w.agents[n] = w.agents[n] != AGENT_ABSENT ? AGENT_AWAITED : AGENT_ABSENT;
    }
    w.elected_ms = (int64_t)w.now_ms;
}

int world_setup(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    w.leader =
        (struct svl_leader){.host = &fake_host, .core = &fake_core, .drain_ms = 30000};
    w.leader.network.flag_range = (struct prl_range){0x0a380000, 13};
    w.agents[1] = w.agents[2] = AGENT_PLAIN;
    w.now_ms = 1000000;
    event_cb = NULL;
    mu_buf_init(&w.said, 1 << 20);
    mu_buf_init(&w.text, 1 << 20);
    for (int n = 0; n < WORLD_HOSTS; n++) {
        mu_buf_init(&w.hosts[n].unread, 1 << 20);
        svc_copy_init(&w.hosts[n].copy, NULL, NULL);
    }
    return svl_leader_attach(&w.leader);
}

int world_teardown(void **state)
{
    (void)state;
    svl_leader_stop(&w.leader);
    forget_tasks();
    mu_map_release(&w.tasks);
    world_delete(NULL);
    world_store_copy(&w.store.entries, NULL);
    mu_buf_release(&w.said);
    mu_buf_release(&w.text);
    for (int n = 0; n < WORLD_HOSTS; n++) {
        mu_buf_release(&w.hosts[n].unread);
        svc_copy_release(&w.hosts[n].copy);
    }
    return next_timer() != NULL;
}

/* ---- what the tests look at ---- */

static void put_door(const struct svc_door *d)
{
    if (d->kind == SVC_ROUTE) {
        (void)mu_buf_printf(&w.text, " %s%s%s", d->wants_https ? "https:" : "", d->host,
                            d->path != NULL ? d->path : "");
    } else {
        (void)mu_buf_printf(&w.text, " %s%u", d->kind == SVC_PUBLIC ? ":" : "", d->port);
    }
    (void)mu_buf_puts(&w.text, d->groups.count > 0 ? "@" : "");
}

const char *world_service(const struct svc_table *t, const char *id)
{
    const struct svc_service *s = mu_map_get(&t->services, id);
    if (s == NULL) {
        return "none";
    }
    mu_buf_clear(&w.text);
    (void)mu_buf_puts(&w.text, s->name != NULL      ? s->name
                               : s->address != NULL ? s->address
                                                    : "-");
    for (size_t i = 0; i < s->port_count; i++) {
        const struct svc_port *p = &s->ports[i];
        (void)mu_buf_printf(&w.text, ", %s %s%s", p->id,
                            p->is_tcp_inside ? "tcp/http"
                            : p->is_http     ? "http"
                                             : "tcp",
                            p->is_sticky ? " sticky" : "");
        for (size_t k = 0; k < p->door_count; k++) {
            put_door(&p->doors[k]);
        }
    }
    return w.text.data;
}

const char *world_instance(const struct svc_table *t, const char *id)
{
    static const char *const states[] = {"unknown", "up", "down", "leaving"};
    const struct svc_instance *i = mu_map_get(&t->instances, id);
    if (i == NULL) {
        return "none";
    }
    mu_buf_clear(&w.text);
    (void)mu_buf_puts(&w.text, states[i->state]);
    for (size_t k = 0; k < i->endpoint_count; k++) {
        const struct svc_endpoint *e = &i->endpoints[k];
        (void)mu_buf_printf(&w.text, " %s=%s:%u", e->port_id, e->ip, e->port);
    }
    return w.text.data;
}

const char *world_report(const char *query)
{
    struct plug_pieces *answers = NULL;
    mu_buf_clear(&w.text);
    request.query = query;
    assert_true(svl_leader_wake(&w.leader));
    svl_report(&w.leader, &answers, NULL, &request);
    swap_quotes(w.text.data, '"', '\'');
    return w.text.data;
}
