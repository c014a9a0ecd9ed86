/* See works.h. Every event ends in settle_work(). */
#include "agent/works.h"

#include <dirent.h>

#include "agent/extracts.h"
#include "agent/steps.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/list.h"

/* The peer of a request that comes through agent_connect() begins with this. */
#define OWN_MASTER "master "

enum { WORK_BEAT_MS = 5000, WORK_KEEP_S = 3600, WORK_KEEP_S_MAX = 366 * 24 * 3600 };

struct bk_work {
    struct bk_work *next;
    struct bk_scratch scratch;
    struct bk_step *step;
    char step_name[16];
    json_t *waiting; /* the order that follows when `step` has ended */
    /* Gets the answer to `waiting`, or else that of `step`. May be NULL. */
    struct mu_http_exchange *x;
    struct mu_timer *timer; /* for the next empty line, or for the removal */
    uint64_t keep_ms;
};

static void settle_work(struct bk_work *w);

static const struct mu_host *host_of_work(const struct bk_work *w)
{
    return w->scratch.agent->env->host;
}

static void send_line(struct bk_work *w, const json_t *line, bool is_last)
{
    if (w->x == NULL) {
        return;
    }
    mu_auto_free char *json = json_dumps(line, JSON_COMPACT);
    mu_auto_free char *text = mu_xasprintf("%s\n", json != NULL ? json : "{}");
    /* After an error, on_master_gone() follows. */
    (void)host_of_work(w)->http_stream_write(w->x, text, strlen(text));
    if (is_last) {
        host_of_work(w)->http_stream_end(mu_steal(&w->x));
    }
}

static void cancel_work(struct bk_work *w, const char *reason)
{
    json_auto_t *line =
        json_pack("{s:b,s:s}", RESULT.ok.key, false, RESULT.reason.key, reason);
    send_line(w, line, true);
    /* A removal needs nobody to wait for it. */
    if (strcmp(plug_get_text(w->waiting, ORDER.step), "clean") != 0) {
        json_decref(mu_steal(&w->waiting));
    }
    if (w->step != NULL &&
        (strcmp(w->step_name, "clean") != 0 || w->scratch.agent->is_stopping)) {
        bk_step_stop(w->step, reason);
    }
}

static void on_master_gone(void *arg)
{
    struct bk_work *w = arg;
    w->x = NULL;
    cancel_work(w, "the master has closed the connection");
}

static void on_step_line(void *arg, const json_t *line, bool is_last)
{
    struct bk_work *w = arg;
    if (w->waiting == NULL) {
        send_line(w, line, is_last);
    }
    if (!is_last) {
        return;
    }
    if (!plug_get_flag(line, RESULT.ok)) {
        host_of_work(w)->log(host_of_work(w), MU_WARN,
                             "a step of a backup or a move has failed",
                             "step=%s work=%s reason=%s", w->step_name, w->scratch.id,
                             plug_get_text(line, RESULT.reason));
        w->step_name[0] = '\0'; /* so a removal is tried again */
    }
    w->step = NULL;
    settle_work(w);
}

static void on_work_timer(void *arg)
{
    struct bk_work *w = arg;
    w->timer = NULL;
    send_line(w, NULL, false);
    if (w->step == NULL) {
        w->waiting = json_pack("{s:s}", ORDER.step.key, "clean");
    }
    settle_work(w);
}

static void begin_waiting(struct bk_work *w, struct bk_tunnel *tunnel)
{
    json_auto_t *order = mu_steal(&w->waiting);
    (void)snprintf(w->step_name, sizeof(w->step_name), "%s",
                   plug_get_text(order, ORDER.step));
    w->step = bk_step_begin(&w->scratch, order, tunnel, on_step_line, w);
}

static void settle_work(struct bk_work *w)
{
    struct bk_agent *a = w->scratch.agent;
    const struct mu_host *host = a->env->host;
    host->timer_cancel(host, mu_steal(&w->timer));
    if (w->step == NULL && w->waiting != NULL && !a->is_stopping) {
        begin_waiting(w, NULL);
    }
    if (w->step == NULL && (a->is_stopping || strcmp(w->step_name, "clean") == 0)) {
        PLUG_UNLINK(&a->works, w);
        bk_scratch_reset(&w->scratch);
        json_decref(w->waiting);
        free(w->scratch.dir);
        free(w);
    } else {
        w->timer = host->timer_start(host, w->step != NULL ? WORK_BEAT_MS : w->keep_ms,
                                     on_work_timer, w);
    }
}

static struct bk_work *find_work(const struct bk_agent *a, const char *id)
{
    struct bk_work *w = a->works;
    while (w != NULL && strcmp(w->scratch.id, id) != 0) {
        w = w->next;
    }
    return w;
}

/* Returns NULL if the id is not valid. */
static struct bk_work *need_work(struct bk_agent *a, const char *id)
{
    struct bk_work *w = find_work(a, id);
    if (w == NULL && strspn(id, "0123456789abcdef") == BK_WORK_DIGITS &&
        id[BK_WORK_DIGITS] == '\0') {
        w = PLUG_NEW(struct bk_work);
        *w = (struct bk_work){
            .next = a->works,
            .scratch = {.agent = a, .dir = mu_xasprintf("%s/%s", a->root, id)},
            .keep_ms = WORK_KEEP_S * UINT64_C(1000)};
        memcpy(w->scratch.id, id, BK_WORK_DIGITS);
        a->works = w;
    }
    return w;
}

/* ---- routes ---- */

static void
on_step_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    /* A person's request has the same peer, if the master has passed it on. */
    if (strncmp(req->peer, OWN_MASTER, strlen(OWN_MASTER)) != 0 ||
        plug_hops_was_passed(req)) {
        bk_refuse(env, x, 403,
                  "Only the leading master sends steps. Use 'muster volume'.");
        return;
    }
    if (env->agent->is_stopping) {
        bk_refuse(env, x, 503, "The agent stops.");
        return;
    }
    json_auto_t *order = json_loadb(req->body, req->body_len, 0, NULL);
    struct bk_work *w = need_work(env->agent, plug_get_text(order, ORDER.work));
    if (w == NULL) {
        bk_refuse(env, x, 400, "The member 'work' must have 32 hexadecimal digits.");
        return;
    }
    cancel_work(w, "a later step has ended this one");
    int64_t keep_s = plug_get_number(order, ORDER.keepSeconds);
    if (keep_s > 0) {
        w->keep_ms =
            (uint64_t)(keep_s < WORK_KEEP_S_MAX ? keep_s : WORK_KEEP_S_MAX) * 1000;
    }
    json_decref(w->waiting);
    w->waiting = mu_steal(&order);
    w->x = x;
    static const struct mu_http_header type = {"Content-Type", "application/x-ndjson"};
    env->host->http_stream_begin(x, 200, &type, 1, false);
    env->host->http_on_close(x, on_master_gone, w);
    settle_work(w);
}

static void on_extract_request(void *arg,
                               struct mu_http_exchange *x,
                               const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    struct bk_work *w = find_work(env->agent, req->params[0]);
    /* Only the leader knows the app of the files, and checks the user's permissions. */
    if (strncmp(req->peer, OWN_MASTER, strlen(OWN_MASTER)) != 0) {
        bk_refuse(env, x, 403, "Ask a master. Use 'muster volume copy --backup'.");
    } else if (w == NULL || w->step != NULL || strcmp(w->step_name, "extract") != 0) {
        bk_refuse(env, x, 409,
                  "The agent does not have the files. It may have restarted.");
    } else {
        mu_auto_free char *directory = mu_xasprintf("%s/" BK_EXTRACTED, w->scratch.dir);
        bk_extract_serve(env, x, directory);
        settle_work(w); /* the time until the removal starts again */
    }
}

static const char *header_text(const struct mu_http_request *req, const char *name)
{
    const char *value = mu_http_header_get(req->headers, req->header_count, name);
    return value != NULL ? value : "";
}

/* The time does not tell how much of the ticket is right. */
static bool is_same_ticket(const char *ticket, const char *given)
{
    if (ticket == NULL || strlen(ticket) != strlen(given)) {
        return false;
    }
    volatile int difference = 0;
    for (size_t i = 0; ticket[i] != '\0'; i++) {
        difference |= ticket[i] ^ given[i];
    }
    return difference == 0;
}

static void
on_peer_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    struct bk_work *w = find_work(env->agent, header_text(req, BK_TUNNEL_WORK));
    if (w == NULL ||
        !is_same_ticket(w->scratch.ticket, header_text(req, BK_TUNNEL_TICKET))) {
        bk_refuse(env, x, 403, "The ticket is not known. The agent may have restarted.");
    } else if (strcmp(header_text(req, "Upgrade"), BK_TUNNEL_PROTOCOL) != 0) {
        bk_refuse(env, x, 400, "The protocol must be " BK_TUNNEL_PROTOCOL ".");
    } else if (w->step != NULL) {
        bk_refuse(env, x, 409, "Another step of this move still runs.");
    } else {
        w->waiting = json_pack("{s:s}", ORDER.step.key, "accept");
        begin_waiting(w, bk_tunnel_take(env, x));
        settle_work(w);
    }
}

/* ---- the agent's tasks ---- */

static void on_task_starts(void *arg, const struct mu_task_info *task)
{
    for (struct bk_work *w = ((struct bk_agent *)arg)->works; w != NULL; w = w->next) {
        if (w->step != NULL) {
            bk_step_task_starts(w->step, task);
        }
    }
}

static void on_container_ends(void *arg, const char *container_id)
{
    for (struct bk_work *w = ((struct bk_agent *)arg)->works; w != NULL; w = w->next) {
        if (w->step != NULL) {
            bk_step_container_ends(w->step, container_id);
        }
    }
}

static bool was_frozen(void *arg, const char *container_id, uint64_t ago_ms)
{
    const struct bk_agent *a = arg;
    uint64_t end_ms = (uint64_t)plug_number(a->frozen, container_id);
    return end_ms != 0 && end_ms + ago_ms >= a->env->host->now_ms(a->env->host);
}

/* ---- life ---- */

/* Thaw and remove what the previous agent has left. */
static void clean_leftovers(struct bk_agent *a)
{
    DIR *d = opendir(a->root);
    if (d == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        struct bk_work *w = need_work(a, e->d_name);
        if (w != NULL) {
            on_work_timer(w);
        }
    }
    (void)closedir(d);
}

static void take_root(void *arg, const void *row)
{
    ((struct bk_agent *)arg)->root =
        mu_xasprintf("%s/volume-work", ((const struct mu_agent_row *)row)->work_dir);
}

static int start_works(struct bk_env *env, struct mu_error *err)
{
    static const struct mu_volume_watcher watcher = {sizeof(watcher), on_task_starts,
                                                     on_container_ends, was_frozen};
    struct bk_agent *a = env->agent = PLUG_NEW(struct bk_agent);
    a->env = env;
    a->frozen = json_object();
    a->local =
        env->host->find_interface(env->host, MU_LOCAL_VOLUMES_INTERFACE, &a->instance);
    (void)env->core->query(env->core, MU_Q_LOCAL_AGENT, NULL, take_root, a);
    if (a->root == NULL || a->local->watch(a->instance, &watcher, a) < 0) {
        a->local = NULL;
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "another plugin watches the interface '" MU_LOCAL_VOLUMES_INTERFACE
                       "'. Add --no-backups");
    }
    clean_leftovers(a);
    static const struct plug_route rows[] = {
        {"POST", "/muster/volume-steps", MU_ACTION_CHANGE, PLUG_AT_AGENT,
         on_step_request},
        {"POST", BK_EXTRACTS_PATH "/{work}", MU_ACTION_CHANGE_APPS, PLUG_AT_AGENT,
         on_extract_request},
        /* Agents do not know each other's passwords. The ticket lets a peer in. */
        {"GET", BK_TUNNEL_PATH, MU_ACTION_OPEN, PLUG_AT_AGENT, on_peer_request},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = env};
    return plug_routes_add(&env->routes, &table, err);
}

static void stop_works(struct bk_env *env)
{
    struct bk_agent *a = env->agent;
    a->is_stopping = true;
    if (a->local != NULL) {
        (void)a->local->watch(a->instance, NULL, NULL);
    }
    for (struct bk_work *w = a->works, *next; w != NULL; w = next) {
        next = w->next;
        cancel_work(w, "the agent stops");
        settle_work(w);
    }
}

static void destroy_works(struct bk_env *env)
{
    json_decref(env->agent->frozen);
    free(env->agent->root);
    free(env->agent);
}

const struct bk_part bk_agent_part = {.roles = MU_ROLE_AGENT,
                                      .start = start_works,
                                      .stop = stop_works,
                                      .destroy = destroy_works};
