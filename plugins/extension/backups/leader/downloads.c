/* See downloads.h. */
#include "leader/downloads.h"

#include "kit/alloc.h"
#include "kit/codec_channel.h"
#include "kit/list.h"
#include "leader/origins.h"
#include "leader/routes.h"
#include "targets/targets.h"

enum {
    DOWNLOADS_MAX = 32,
    DOWNLOADS_OF_APP_MAX = 4,
    REQUEST_BYTES_MAX = 8192,
    UNUSED_S = 300
};

struct bk_download {
    struct bk_download *next;
    struct bk_env *env;
    json_t *row; /* a DOWNLOAD */
    char *agent_id;
    bool is_deleted;
    struct plug_channel *channel;
    struct mu_timer *timer; /* frees it */
};

static void free_download(void *arg)
{
    struct bk_download *d = arg;
    PLUG_UNLINK(&d->env->leader->downloads, d);
    plug_channel_close(d->channel);
    json_decref(d->row);
    free(d->agent_id);
    free(d);
}

static void keep_download(struct bk_download *d, uint64_t ms)
{
    const struct mu_host *host = d->env->host;
    host->timer_cancel(host, d->timer);
    d->timer = host->timer_start(host, ms, free_download, d);
}

void bk_downloads_drop(struct bk_env *env)
{
    plug_relays_stop(&env->leader->relays);
    for (struct bk_download *d = env->leader->downloads, *next; d != NULL; d = next) {
        next = d->next;
        env->host->timer_cancel(env->host, d->timer);
        free_download(d);
    }
}

/* ---- the agent's steps ---- */

static void on_download_line(void *arg, const json_t *line, bool is_last)
{
    struct bk_download *d = arg;
    if (!is_last) {
        return;
    }
    if (d->is_deleted) {
        keep_download(d, 0);
    } else if (plug_get_flag(line, RESULT.ok)) {
        plug_set(d->row, DOWNLOAD.state, json_string("done"));
        plug_set(d->row, DOWNLOAD.backup,
                 json_string(plug_get_text(line, RESULT.snapshot)));
    } else {
        plug_set(d->row, DOWNLOAD.state, json_string("failed"));
        plug_set(d->row, DOWNLOAD.reason,
                 json_string(plug_get_text(line, RESULT.reason)));
    }
}

/* The step ends the previous one. This takes the order. */
static void send_download_step(struct bk_download *d, json_t *order)
{
    plug_set(order, ORDER.work, plug_share(d->row, DOWNLOAD.id));
    plug_set(order, ORDER.keepSeconds, json_integer(UNUSED_S));
    const struct plug_order request = {
        .agent_id = d->agent_id,
        .path = "/muster/volume-steps",
        .body = order,
        .unsupported = "the agent cannot read backups: it lacks the extension backups",
        .silence_ms = 60000};
    plug_channel_close(d->channel);
    d->channel =
        plug_channel_open(d->env->host, d->env->core, &request, on_download_line, d);
    json_decref(order);
    if (d->channel == NULL) {
        json_auto_t *line =
            json_pack("{s:s}", RESULT.reason.key, "the host is not connected");
        on_download_line(d, line, true);
    }
}

/* ---- routes ---- */

static int
check_download_count(const struct bk_env *env, const char *app, struct mu_error *err)
{
    size_t all = 0, own = 0;
    for (const struct bk_download *d = env->leader->downloads; d != NULL; d = d->next) {
        all++;
        own += !d->is_deleted && plug_has_text(d->row, DOWNLOAD.app, app);
    }
    return all < DOWNLOADS_MAX && own < DOWNLOADS_OF_APP_MAX
               ? 0
               : mu_fail(err, MU_E_CONFLICT,
                         "Too many downloads are open. Try again in five minutes");
}

/* Returns NULL after a failure. `backup` is an id, or "" for the latest. */
static json_t *repository_of_backup(struct bk_env *env,
                                    const char *app,
                                    const char *backup,
                                    struct mu_error *err)
{
    json_auto_t *record =
        json_pack("{s:s,s:s}", OPERATION.of.key, app, OPERATION.named.key, backup);
    if (bk_origin_choose(env, record, err) < 0) {
        return NULL;
    }
    const json_t *ledger = bk_origin_ledger(env, record);
    json_auto_t *origin = bk_origin_of_ledger(ledger);
    return bk_target_repository(env, plug_get_text(origin, INSTANCE_ROW.to),
                                plug_get_text(ledger, LEDGER.repository), err);
}

static void
on_new_download(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    const char *app = "", *path = "", *backup = "latest";
    json_auto_t *body =
        req->body_len <= REQUEST_BYTES_MAX
            ? json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL)
            : NULL;
    if (json_unpack(body, "{s:s,s:s,s?s!}", DOWNLOAD.app.key, &app, DOWNLOAD.path.key,
                    &path, DOWNLOAD.backup.key, &backup) < 0 ||
        app[0] != '/' || backup[0] == '\0') {
        bk_refuse(env, x, 400,
                  "The body needs the texts 'app', which begins with a slash, and "
                  "'path', and may have the text 'backup'.");
        return;
    }
    if (!bk_may_read_backups(env, x, req->principal, app)) {
        return;
    }
    struct mu_error err = {.code = MU_E_CONFLICT, .text = "No host takes tasks"};
    json_auto_t *agents = bk_agents(env, NULL);
    const json_t *agent = bk_origin_agent(env, app, agents);
    json_t *repository =
        agent != NULL && check_download_count(env, app, &err) == 0
            ? repository_of_backup(env, app, strcmp(backup, "latest") == 0 ? "" : backup,
                                   &err)
            : NULL;
    if (repository == NULL) {
        bk_refuse(env, x, err.code == MU_E_NOT_FOUND ? 404 : 409, "%s.", err.text);
        return;
    }
    struct bk_download *d = MU_NEW(struct bk_download);
    *d = (struct bk_download){.next = env->leader->downloads,
                              .env = env,
                              .row = json_pack("{s:o,s:s,s:s,s:s,s:s}", DOWNLOAD.id.key,
                                               bk_new_id(env), DOWNLOAD.app.key, app,
                                               DOWNLOAD.path.key, path, DOWNLOAD.host.key,
                                               plug_get_text(agent, AGENT.host),
                                               DOWNLOAD.state.key, "downloading"),
                              .agent_id = mu_xstrdup(plug_get_text(agent, AGENT.id))};
    env->leader->downloads = d;
    keep_download(d, UNUSED_S * UINT64_C(1000));
    send_download_step(d, json_pack("{s:s,s:s,s:s,s:o}", ORDER.step.key, "extract",
                                    ORDER.path.key, path, ORDER.snapshot.key, backup,
                                    ORDER.repository.key, repository));
    bk_reply(env, x, 202, json_incref(d->row));
}

/* Return the request's download, or refuse the request. */
static struct bk_download *find_download(struct bk_env *env,
                                         struct mu_http_exchange *x,
                                         const struct mu_http_request *req)
{
    struct bk_download *d = env->leader->downloads;
    while (d != NULL &&
           (d->is_deleted || !plug_has_text(d->row, DOWNLOAD.id, req->params[0]))) {
        d = d->next;
    }
    if (d == NULL) {
        bk_refuse(env, x, 404,
                  "There is no such download. It has expired, or the leader has changed. "
                  "Start it again.");
        return NULL;
    }
    if (!bk_may_read_backups(env, x, req->principal,
                             plug_get_text(d->row, DOWNLOAD.app))) {
        return NULL;
    }
    keep_download(d, UNUSED_S * UINT64_C(1000));
    return d;
}

static void
on_download(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_download *d = find_download(arg, x, req);
    if (d == NULL) {
        return;
    }
    if (strcmp(req->method, "DELETE") == 0) {
        d->is_deleted = true;
        send_download_step(d, json_pack("{s:s}", ORDER.step.key, "clean"));
    }
    bk_reply(arg, x, 200, json_incref(d->row));
}

static void
on_download_refused(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    bk_refuse(arg, x, status, "The agent has not responded: %s.", text);
}

static void on_download_files(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    static const struct plug_relay_end relay_end = {.refused = on_download_refused};
    struct bk_env *env = arg;
    const struct bk_download *d = find_download(env, x, req);
    if (d == NULL) {
        return;
    }
    struct mu_stream *target;
    struct mu_error err = {.text = "no reason given"};
    /* An agent is less trusted than the master, so a browser must not run its response.
     */
    env->leader->relays.answer_head = "Connection: close\r\nContent-Security-Policy: "
                                      "sandbox\r\nX-Content-Type-Options: nosniff\r\n";
    env->leader->relays.host = env->host;
    env->leader->relays.self = env->host->master_address(env->host);
    struct plug_relay *r = plug_relay_begin(&env->leader->relays, x, &relay_end, env);
    mu_auto_free char *path =
        mu_xasprintf(BK_EXTRACTS_PATH "/%s", plug_get_text(d->row, DOWNLOAD.id));
    if (env->core->agent_connect(env->core, d->agent_id, &plug_relay_target, r, &target,
                                 &err) < 0) {
        plug_relay_refuse(r, 503, err.text);
    } else {
        plug_relay_send(r, target, path, "");
    }
}

int bk_download_routes_add(struct bk_env *env, struct mu_error *err)
{
    static const char one[] = BK_PATH "/downloads/{id}";
    static const struct plug_route rows[] = {
        {"POST", BK_PATH "/downloads", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_new_download},
        {"GET", one, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_download},
        {"DELETE", one, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_download},
        {"POST", BK_PATH "/downloads/{id}/files", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_download_files},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = env,
                                           .admit = bk_admit};
    return plug_routes_add(&env->routes, &table, err);
}
