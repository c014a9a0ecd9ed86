/* See leader.h. */
#include "leader.h"

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "base/parse.h"
#include "interfaces/job_tasks.h"
#include "kit/alloc.h"
#include "kit/codec_channel.h"
#include "kit/no_work.h"
#include "rights/task_place.h"
#include "search.h"

/* A standby waits a minute for the leader's answer. */
enum {
    HOSTS_AT_ONCE = 32,
    LIST_MAX = 100,
    QUERY_MS = 45000,
    SILENCE_MS = (LG_SEARCH_S + 5) * 1000
};

#define NO_APP "There is no app '%s', and no logs of one."

struct host_call {
    struct lg_query *q;
    const char *id, *host; /* id is NULL if no answer is awaited */
    struct plug_channel *channel;
};

struct lg_query {
    struct lg_query **slot;
    struct mu_http_exchange *x;
    struct plug_viewer v;
    struct plug_reader *reader; /* NULL: the tasks have been read */
    struct mu_timer *timer;
    uint64_t until_ms;
    bool may_all, is_complete;
    json_t *order, *gaps, *places;
    json_t *tasks, *hosts; /* by the agent's id */
    void *next_host;
    int searched, gap_count;
    char *bad_pattern;
    struct lg_lines lines;
    struct host_call calls[HOSTS_AT_ONCE];
};

static void end_query(void *arg)
{
    struct lg_query *q = arg;
    json_t *owned[] = {q->order, q->gaps, q->places, q->tasks, q->hosts};
    for (size_t i = 0; i < HOSTS_AT_ONCE; i++) {
        plug_channel_close(q->calls[i].channel);
    }
    for (size_t i = 0; i < MU_COUNT_OF(owned); i++) {
        json_decref(owned[i]);
    }
    q->v.host->timer_cancel(q->v.host, q->timer);
    plug_read_end(q->reader);
    lg_lines_trim(&q->lines, 0);
    *q->slot = NULL;
    free(q->bad_pattern);
    free(q);
}

/* Failures come first, so that a long list of removed sandboxes cannot hide them. */
static void add_gap(struct lg_query *q, json_t *gap)
{
    bool is_failure = strcmp(plug_text(gap, "kind"), "failed") == 0;
    q->is_complete = q->is_complete && !is_failure;
    q->gap_count++;
    (void)json_array_insert_new(q->gaps, is_failure ? 0 : json_array_size(q->gaps), gap);
    (void)json_array_remove(q->gaps, LIST_MAX);
}

static void miss_host(struct lg_query *q, const char *host, const char *reason)
{
    add_gap(q,
            json_pack("{s:s,s:s,s:s}", "kind", "failed", "host", host, "reason", reason));
}

static void answer_query(struct lg_query *q)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    const char *app = plug_text(q->order, "app");
    bool is_app = json_object_get(q->order, "job") == NULL;
    if (q->bad_pattern != NULL) {
        plug_refuse(q->v.host, q->x, 400, "The pattern is not valid: %s", q->bad_pattern);
    } else if (app[0] == '\0') {
        plug_reply(q->v.host, q->x, 200, json_pack("{s:O}", "tasks", q->places));
    } else if (is_app && !q->may_all && json_object_size(q->tasks) == 0) {
        plug_refuse(q->v.host, q->x, 403, "'%s' has no task whose logs you may read.",
                    app);
    } else if (is_app && q->searched + q->gap_count == 0 &&
               plug_view(&q->v, MU_Q_APPS, app, plug_ignore_row, NULL) <= 0 &&
               plug_view(&q->v, MU_Q_PODS, app, plug_ignore_row, NULL) <= 0) {
        plug_refuse(q->v.host, q->x, 404, NO_APP, app);
    } else {
        lg_lines_trim(&q->lines, q->lines.limit);
        json_auto_t *rest =
            json_pack("{s:i,s:b,s:b,s:b,s:O,s:i}", "searched", q->searched, "cut",
                      q->lines.is_cut, "complete", q->is_complete, "restricted",
                      !q->may_all, "gaps", q->gaps, "gap_count", q->gap_count);
        mu_auto_free char *text = json_dumps(rest, JSON_COMPACT | JSON_EMBED);
        /* The lines were encoded as they came, because all at once would stall the loop.
         */
        struct mu_buf body;
        mu_buf_init(&body, LG_ANSWER_BYTES);
        (void)mu_buf_printf(&body, "{%s,\"lines\":[", text);
        for (size_t i = q->lines.all.count; i-- > 0;) {
            (void)mu_buf_puts(&body, q->lines.all.v[i].json);
            (void)mu_buf_puts(&body, i > 0 ? "," : "");
        }
        (void)mu_buf_puts(&body, "]}");
        q->v.host->http_reply(q->x, mu_buf_ok(&body) ? 200 : 502, headers, 2, body.data,
                              body.len);
        mu_buf_release(&body);
    }
    end_query(q);
}

static void step_query(void *arg);

static void step_after(struct lg_query *q, uint64_t ms)
{
    q->v.host->timer_cancel(q->v.host, q->timer);
    q->timer = q->v.host->timer_start(q->v.host, ms, step_query, q);
}

static void on_host_line(void *arg, const json_t *given, bool is_last)
{
    struct host_call *c = arg;
    struct lg_query *q = c->q;
    struct plug_app_id app;
    json_auto_t *line = json_deep_copy(given);
    (void)json_object_set_new(line, "host", json_string(c->host));
    if (is_last) {
        q->searched += (int)(plug_number(line, "searched") & 0xfffff);
        q->lines.is_cut |= json_is_true(json_object_get(line, "cut"));
        if (json_is_true(json_object_get(line, "bad_pattern"))) {
            mu_text_set(&q->bad_pattern, plug_text(line, "reason"));
        } else if (!json_is_true(json_object_get(line, "ok"))) {
            miss_host(q, c->host, plug_text(line, "reason"));
        }
        c->id = NULL;
        step_after(q, 0);
    } else if (json_object_get(line, "text") != NULL) {
        lg_lines_add(&q->lines, line);
    } else if (json_object_get(line, "kind") != NULL) {
        add_gap(q, json_incref(line));
    } else if (plug_app_of_task(plug_text(line, "id"), &app) &&
               (!q->may_all || plug_may_read_forgotten(&q->v, app.s)) &&
               json_array_size(q->places) < LIST_MAX) {
        (void)json_object_set_new(line, "agent_id", json_string(c->id));
        (void)json_object_set(line, "framework_id",
                              json_object_get(q->order, "framework"));
        (void)json_array_append(q->places, line);
    }
}

static void call_next_host(struct lg_query *q, struct host_call *c, bool is_late)
{
    const char *id = json_object_iter_key(q->next_host), *host = plug_text(q->hosts, id);
    json_t *tasks = json_object_get(q->tasks, id);
    q->next_host = json_object_iter_next(q->hosts, q->next_host);
    (void)json_object_set(q->order, "tasks", tasks != NULL ? tasks : json_null());
    const struct plug_order order = {
        id, LG_AGENT_PATH, q->order,
        "its agent cannot search: it lacks the extension logs", SILENCE_MS};
    plug_channel_close(c->channel);
    *c = (struct host_call){
        q, id, host,
        is_late ? NULL
                : plug_channel_open(q->v.host, q->v.core, &order, on_host_line, c)};
    if (c->channel == NULL) {
        miss_host(q, host,
                  is_late ? "no time was left to ask it" : "its agent cannot be reached");
        c->id = NULL;
    }
}

static void on_known_task(void *arg, const void *row)
{
    struct lg_query *q = arg;
    const struct mu_task_row *t = row;
    const char *id = t->info->id.s, *agent = t->info->agent_id.s;
    struct plug_app_id app;
    struct plug_task_place place;
    if ((q->may_all && !t->completed) || !plug_app_of_task(id, &app) ||
        (strcmp(app.s, plug_text(q->order, "app")) != 0 &&
         strcmp(id, plug_text(q->order, "task")) != 0) ||
        (!q->may_all && plug_task_place(&q->v, id, MU_ACTION_ACCESS_SANDBOXES, &place) !=
                            PLUG_ALLOWED)) {
        return;
    }
    int64_t age_ms = plug_number(q->order, "age_ms");
    bool is_old =
        age_ms > 0 && t->status_count > 0 &&
        t->statuses[t->status_count - 1].wall_ms < q->v.host->wall_ms(q->v.host) - age_ms;
    if (t->completed && is_old && q->may_all) {
        return;
    }
    if (json_object_get(q->tasks, agent) == NULL) {
        (void)json_object_set_new(q->tasks, agent, json_object());
        /* An agent that has been removed is named by its id. */
        (void)json_object_set_new(q->hosts, agent, json_string(agent));
    }
    (void)json_object_set_new(
        json_object_get(q->tasks, agent), id,
        json_boolean(t->completed && !is_old &&
                     (t->info->executor == NULL ||
                      t->info->executor->type != MU_EXECUTOR_CUSTOM)));
}

static void on_known_host(void *arg, const void *row)
{
    struct lg_query *q = arg;
    const struct mu_agent_row *a = row;
    if (q->may_all || json_object_get(q->tasks, a->id) != NULL) {
        (void)json_object_set_new(q->hosts, a->id,
                                  plug_string(a->hostname != NULL ? a->hostname : a->id));
    }
}

/* Read a part of the tasks, and after the last part the hosts. Returns as read_next(). */
static int read_cluster(struct lg_query *q)
{
    int rc = plug_read_next(q->reader, 1000, on_known_task, q);
    if (rc == 0) {
        plug_read_end(mu_steal(&q->reader));
        (void)q->v.core->query(q->v.core, MU_Q_AGENTS, NULL, on_known_host, q);
        (void)q->v.core->query(q->v.core, MU_Q_UNREACHABLE_AGENTS, NULL, on_known_host,
                               q);
        q->next_host = json_object_iter(q->hosts);
    }
    return rc;
}

static void give_up(struct lg_query *q)
{
    plug_refuse(q->v.host, q->x, 503, "This master has stopped leading. Try again.");
    end_query(q);
}

static void step_query(void *arg)
{
    struct lg_query *q = arg;
    uint64_t now_ms = q->v.host->now_ms(q->v.host);
    bool is_late = now_ms >= q->until_ms, is_waiting = false;
    q->timer = NULL;
    if (q->reader != NULL) {
        step_after(q, 0);
        if (read_cluster(q) < 0) {
            give_up(q);
        }
        return;
    }
    for (struct host_call *c = q->calls; c < q->calls + HOSTS_AT_ONCE; c++) {
        if (is_late && c->id != NULL) {
            miss_host(q, c->host, "the agent has not responded in time");
            c->id = NULL;
        }
        while (c->id == NULL && q->next_host != NULL) {
            call_next_host(q, c, is_late);
        }
        is_waiting = is_waiting || c->id != NULL;
    }
    /* Only one host has the task with a given id. */
    bool is_found = json_equal(json_object_get(json_array_get(q->places, 0), "id"),
                               json_object_get(q->order, "task"));
    if (is_waiting && !is_found && q->bad_pattern == NULL) {
        step_after(q, q->until_ms - now_ms);
    } else {
        answer_query(q);
    }
}

/* Returns what is wrong with the query, or NULL. */
static const char *parse_order(const char *query, json_t *order)
{
    static const char *const names[] = {"app",    "job",   "task",    "grep",
                                        "stream", "since", "context", "limit"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        char text[1024];
        int len = mu_http_query_get(query, names[i], 0, text, sizeof(text));
        if (len != MU_E_NOT_FOUND &&
            (len < 0 || json_object_set_new(order, names[i], json_string(text)) < 0)) {
            return "The pattern and the other parameters must be UTF-8, of at most 1,023 "
                   "bytes.";
        }
    }
    uint64_t age_ms = 0, context = 0, limit = LG_LINES_MAX;
    const char *text = plug_text(order, "stream");
    bool has_subject = json_object_get(order, "job") != NULL
                           ? json_object_get(order, "app") == NULL
                           : plug_text(order, "app")[0] == '/';
    if (plug_text(order, "task")[0] != '\0' ? json_object_size(order) > 1
                                            : !has_subject) {
        return "Give 'app', such as /shop/web, or 'job', such as shop.tidy, or only "
               "'task'.";
    }
    if (*text != '\0' && strcmp(text, "stdout") != 0 && strcmp(text, "stderr") != 0) {
        return "'stream' must be stdout or stderr.";
    }
    if (*(text = plug_text(order, "since")) != '\0' &&
        (mu_duration_parse(text, &age_ms, NULL) < 0 || age_ms == 0 ||
         age_ms > INT64_MAX)) {
        return "'since' must be a time above 0, such as 2h.";
    }
    if (*(text = plug_text(order, "context")) != '\0' &&
        (mu_parse_u64(text, &context, NULL) < 0 || context > 100)) {
        return "'context' must be from 0 to 100.";
    }
    if (*(text = plug_text(order, "limit")) != '\0' &&
        (mu_parse_u64(text, &limit, NULL) < 0 || limit == 0 || limit > LG_LINES_MAX)) {
        return "'limit' (--tail) must be from 1 to 1000 in a search.";
    }
    (void)json_object_update_new(order,
                                 json_pack("{s:I,s:i,s:i}", "age_ms", (json_int_t)age_ms,
                                           "context", (int)context, "limit", (int)limit));
    return NULL;
}

static void on_scheduler(void *order, const void *row)
{
    const struct mu_scheduler_row *s = row;
    (void)json_object_set_new(order, "framework", json_string(s->framework_id));
}

/* The tasks of a job are named like those of an app at the job's path, but belong to the
 * job scheduler's framework. If this returns false, the request has been answered. */
static bool
aim_at_job(const struct plug_viewer *v, struct mu_http_exchange *x, json_t *order)
{
    void *instance;
    struct plug_job_tasks tasks;
    const char *job = plug_text(order, "job");
    const struct plug_job_tasks_calls *calls =
        v->host->find_interface(v->host, PLUG_JOB_TASKS_INTERFACE, &instance);
    int rc = calls != NULL ? calls->find(instance, job, &tasks) : MU_E_NOT_FOUND;
    if (rc < 0 && rc != MU_E_NOT_FOUND) {
        plug_refuse(v->host, x, 503, "The jobs are not loaded. Try again.");
        return false;
    }
    if (rc < 0 || !plug_may(v, MU_ACTION_VIEW_APPS, tasks.path)) {
        plug_refuse(v->host, x, 404, "There is no job '%s'.", job);
        return false;
    }
    (void)json_object_set_new(order, "app", json_string(tasks.path));
    (void)json_object_set_new(order, "framework", json_string(tasks.framework_id.s));
    return true;
}

/* A run may be `like` an app that the viewer may not see, and only the leader's record of
 * the task tells that. */
static bool may_search_forgotten(const struct plug_viewer *v, const json_t *order)
{
    return plug_may_read_forgotten(v, plug_text(order, "app")) &&
           (json_object_get(order, "job") == NULL ||
            plug_may(v, MU_ACTION_VIEW_APPS, NULL));
}

void lg_on_query(void *leader,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req)
{
    struct lg_leader *l = leader;
    struct plug_viewer v;
    json_auto_t *order = json_object();
    const char *wrong = parse_order(req->query, order);
    size_t slot = 0;
    while (slot < LG_SEARCHES_MAX && l->queries[slot] != NULL) {
        slot++;
    }
    plug_viewer_init(&v, l->host, l->core, req);
    (void)v.core->query(v.core, MU_Q_SCHEDULER, NULL, on_scheduler, order);
    if (wrong == NULL && json_object_get(order, "job") != NULL &&
        !aim_at_job(&v, x, order)) {
        return;
    }
    const char *app = plug_text(order, "app");
    if (wrong != NULL) {
        plug_refuse(v.host, x, 400, "%s", wrong);
    } else if (app[0] != '\0' && !plug_may(&v, MU_ACTION_VIEW_APPS, app)) {
        plug_refuse(v.host, x, 404, NO_APP, app);
    } else if (json_object_get(order, "framework") == NULL) {
        plug_refuse(
            v.host, x, 409,
            "The app scheduler does not run in this master, or has not registered yet.");
    } else if (slot == LG_SEARCHES_MAX) {
        plug_refuse(v.host, x, 429, "%d searches are running. Try again.",
                    LG_SEARCHES_MAX);
    } else {
        struct lg_query *q = l->queries[slot] = MU_NEW(struct lg_query);
        *q = (struct lg_query){.slot = &l->queries[slot],
                               .x = x,
                               .v = v,
                               .until_ms = v.host->now_ms(v.host) + QUERY_MS,
                               .may_all = may_search_forgotten(&v, order),
                               .is_complete = true,
                               .order = json_incref(order),
                               .gaps = json_array(),
                               .places = json_array(),
                               .tasks = json_object(),
                               .hosts = json_object(),
                               .lines.limit = (size_t)plug_number(order, "limit")};
        (void)json_object_set_new(order, "all", json_boolean(q->may_all));
        q->reader = plug_read_begin(&q->v, MU_Q_TASKS, plug_text(order, "framework"));
        v.host->http_on_close(x, end_query, q);
        step_after(q, 0);
    }
}

void lg_leader_stop(struct lg_leader *l)
{
    for (size_t i = 0; i < LG_SEARCHES_MAX; i++) {
        if (l->queries[i] != NULL) {
            give_up(l->queries[i]);
        }
    }
}
