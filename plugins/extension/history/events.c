/* See events.h. */
#include "events.h"

#include <fnmatch.h>
#include <strings.h>

#include "apps/app_executor.h"
#include "apps/app_of_task.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "apps/local_volume.h"
#include "apps/project_secrets.h"
#include "definitions/changes/hiding.h"
#include "kit/alloc.h"

enum { VALUE_MIN = 4, BODY_MAX = 16 * 1024 };

/* ---- ended tasks ---- */

/* An error of a launch may quote the definition. Short values stay, or a variable with
 * the value 1 would hide an exit status. The stars go into a copy of the text, because
 * one value may be a part of another. */
static void hide_values(const char *text, const struct mu_pairs *env, char *copy)
{
    /* Three dots follow a quotation that was cut, perhaps inside a value. */
    size_t len = strlen(text), cut = len;
    while (cut > 0 && strncmp(text + cut, "...", 3) != 0) {
        cut--;
    }
    for (size_t i = 0; i < env->count; i++) {
        const char *value = env->v[i].value;
        size_t n = strnlen(value, len + 1);
        for (const char *at = text; n >= VALUE_MIN && (at = strstr(at, value)); at += n) {
            memset(copy + (at - text), '*', n);
        }
        for (n = n < cut ? n : cut; n >= VALUE_MIN; n--) {
            if (memcmp(text + cut - n, value, n) == 0) {
                memset(copy + cut - n, '*', n);
                break;
            }
        }
    }
}

static void record_end(struct hst *h,
                       struct hst_entry *e,
                       const char *title,
                       uint32_t state,
                       const char *message)
{
    struct plug_task_name name;
    mu_auto_free char *reason = mrt_text_hidden(message);
    size_t len = strlen(reason);
    while (len > 0 && strchr(". \n", reason[len - 1]) != NULL) {
        reason[--len] = '\0';
    }
    e->kind = "task";
    e->key = e->task;
    e->state = mu_task_state_name(state);
    e->is_bad = e->is_bad || (state != MU_TASK_KILLED && state != MU_TASK_FINISHED);
    hst_record(&h->worker, e, "%s%s %s on %s%s%s.", title, plug_task_name(e->task, &name),
               state == MU_TASK_KILLED                             ? "was stopped"
               : state == MU_TASK_FINISHED                         ? "has finished"
               : state == MU_TASK_FAILED || state == MU_TASK_ERROR ? "has failed"
                                                                   : "was lost",
               e->host != NULL ? e->host : "its host", len > 0 ? ": " : "", reason);
}

void hst_task_event(struct hst *h, const struct mu_event *ev)
{
    const struct mu_app_task_row *t = ev->task;
    bool is_unhealthy = ev->type == MU_EV_HEALTH_KILL;
    if (!is_unhealthy &&
        (ev->type != MU_EV_STATUS_UPDATE || !mu_task_state_is_terminal(t->state))) {
        return;
    }
    struct hst_entry e = {.app = t->app_id,
                          .host = t->host,
                          .task = t->id,
                          .at_ms = ev->wall_ms,
                          .version_ms = t->version_ms,
                          .is_bad = is_unhealthy || ev->has_crashed};
    /* A check or a custom executor may print a secret, so their words are left out. */
    if (is_unhealthy) {
        record_end(h, &e, "", MU_TASK_KILLED, "it has failed its health check");
        return;
    }
    const char *text = plug_app_has_executor(t->app) ? "" : ev->text;
    mu_auto_free char *message = mu_xstrdup(text);
    hide_values(text, &t->app->env, message);
    for (size_t i = 0; t->app->pod != NULL && i < t->app->pod->container_count; i++) {
        hide_values(text, &t->app->pod->containers[i].command.env, message);
    }
    record_end(h, &e, "", t->state, message);
}

static void keep_info(void *arg, const void *row)
{
    const struct mu_task_info **info = arg;
    mu_task_info_unref(*info);
    *info = mu_task_info_ref(((const struct mu_task_row *)row)->info);
}

static void record_run(struct hst *h, const struct mu_task_status *s)
{
    struct plug_app_id path;
    const struct mu_task_info *info = NULL;
    mu_auto_free char *key = plug_format(MU_KEY_OF_TASK "%s", s->task_id.s);
    (void)h->core->query(h->core, MU_Q_TASKS, key, keep_info, &info);
    struct hst_entry e = {.task = s->task_id.s, .host = hst_host_of(h, s->agent_id.s)};
    mu_auto_free char *message = mu_xstrdup(info != NULL ? s->message : s->reason);
    e.app = plug_app_of_task(e.task, &path) ? path.s : NULL;
    if (info != NULL) {
        hide_values(s->message, &info->command.env, message);
        e.model = plug_like_of_task(info);
    }
    bool is_trial = info != NULL && mu_pairs_get(&info->labels, PLUG_LABEL_TRIAL) != NULL;
    record_end(h, &e, is_trial ? "The test restore's check " : "", s->state, message);
    mu_task_info_unref(info);
}

/* ---- hosts ---- */

static void keep_agent(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    *(json_t **)arg = json_pack("{s:o,s:s,s:i}", "name",
                                plug_string(a->hostname != NULL ? a->hostname : a->id),
                                "state", a->connected ? "connected" : "disconnected",
                                "routes", a->routes_traffic);
}

void hst_on_agent(void *arg, const char *agent_id)
{
    struct hst *h = arg;
    json_auto_t *now = NULL;
    if (!h->is_leading) {
        return;
    }
    if (h->core->query(h->core, MU_Q_AGENTS, agent_id, keep_agent, &now) <= 0 &&
        h->core->query(h->core, MU_Q_UNREACHABLE_AGENTS, agent_id, keep_agent, &now) >
            0) {
        json_object_set_new(now, "state", json_string("unreachable"));
    }
    const json_t *before = json_object_get(h->hosts, agent_id);
    struct hst_entry e = {.kind = "host",
                          .host = plug_text(now != NULL ? now : before, "name"),
                          .state = now != NULL ? plug_text(now, "state") : "gone"};
    /* An agent that has not found the new leader yet has not gone away. */
    bool is_news = before != NULL ? strcmp(plug_text(before, "state"), e.state) != 0
                                  : now != NULL && strcmp(e.state, "disconnected") != 0;
    e.is_bad = now != NULL && strcmp(e.state, "connected") != 0;
    if (is_news) {
        hst_record(&h->worker, &e, "The host %s is %s.", e.host, e.state);
    }
    h->proxy_count += plug_number(now, "routes") - plug_number(before, "routes");
    if (now != NULL) {
        json_object_set(h->hosts, agent_id, now);
    } else {
        json_object_del(h->hosts, agent_id);
    }
}

/* ---- requests ---- */

enum subject {
    OF_CLUSTER,
    OF_APP,
    OF_AGENT,
    OF_TASK,
    OF_TASKS,
    OF_DATA,
    OF_VOLUME,
    HAS_DRY_RUN
};

static const char the_secret[] = "The secret ";

/* The first row that matches counts. The part of the path at the first '*' stands between
 * the two texts. A row without texts changes nothing, or has a better source. */
static const struct wording {
    const char *method, *path, *before, *after;
    enum subject subject;
} wordings[] = {
    {"DELETE", "/v2/apps/*/tasks", "Tasks of ", " were killed", OF_APP},
    {"DELETE", "/v2/apps/*/tasks/*", "A task of ", " was killed", OF_APP},
    {"DELETE", "/v2/pods/*::instances*", "Instances of ", " were killed", OF_APP},
    {"POST", "/v2/tasks/delete", "Many tasks", " were killed", OF_TASKS},
    {"DELETE", "/v2/queue/*/delay", "The launch delay of ", " was reset", OF_APP},
    {"DELETE", "/v2/deployments/*", "The deployment ", " was cancelled", OF_CLUSTER},
    {"POST", "/muster/deployments/*/promote", "The deployment ", " was promoted",
     OF_CLUSTER},
    {"POST", "/muster/deployments/*/allow-fewer-ports", "The deployment ",
     " was allowed to close ports", OF_CLUSTER},
    {"PUT", "/muster/secrets/*", the_secret, " was set", HAS_DRY_RUN},
    {"DELETE", "/muster/secrets/*", the_secret, " was deleted", OF_CLUSTER},
    {"PUT", "/muster/addresses/*", "The floating IP ", " was added", OF_CLUSTER},
    {"DELETE", "/muster/addresses/*", "The floating IP ", " was removed", OF_CLUSTER},
    {"POST", "/muster/quotas/*", "The quota of ", " was changed", OF_CLUSTER},
    {"POST", "/muster/rebalance", "Rebalancing", " was begun", HAS_DRY_RUN},
    {"POST", "/muster/nodes/*/vacate", "The host ", " was told to vacate", OF_AGENT},
    {"POST", "/muster/nodes/*/reboot", "The host ", " was told to reboot", OF_AGENT},
    {"*", "/muster/tasks/*/exec", "A command in ", " was asked for", OF_TASK},
    {"*", "/muster/tasks/*/enter", "A command in ", " was asked for", OF_TASK},
    {"*", "/muster/tasks/*/copy", "Files of ", " were read or written", OF_TASK},
    {"GET", "/ui/exec/*", "A terminal in ", " was asked for", OF_TASK},
    {"POST", "/muster/network/close", "Closing a project to others", " was asked for",
     OF_CLUSTER},
    {"PUT", "/muster/maintenance/*", "Maintenance mode of ", " was turned on", OF_APP},
    {"DELETE", "/muster/maintenance/*", "Maintenance mode of ", " was turned off",
     OF_APP},
    {"PUT", "/muster/alerts/mutes/*", "The alerts of ", " were muted", OF_APP},
    {"DELETE", "/muster/alerts/mutes/*", "The alerts of ", " were unmuted", OF_APP},
    {"PUT", "/muster/alerts/receivers/*", "The alert receiver ", " was set", OF_CLUSTER},
    {"DELETE", "/muster/alerts/receivers/*", "The alert receiver ", " was removed",
     OF_CLUSTER},
    {"POST", "/muster/alerts/receivers/*/test", "The alert receiver ", " was tested",
     OF_CLUSTER},
    {"PUT", "/muster/backups/targets/*", "The backup target ", " was set", OF_CLUSTER},
    {"DELETE", "/muster/backups/targets/*", "The backup target ", " was removed",
     OF_CLUSTER},
    {"POST", "/muster/backups/operations", "Work on volumes", " was asked for", OF_DATA},
    {"DELETE", "/muster/backups/operations/*", "The backup, restore or move ",
     " was cancelled", OF_CLUSTER},
    {"POST", "/muster/backups/downloads", "Files of a backup", " were fetched",
     OF_CLUSTER},
    {"POST", "/muster/backups/recovery", "A backup of the cluster", " was fetched",
     OF_CLUSTER},
    {"POST", "/muster/backup", "A backup of the cluster", " was restored", OF_CLUSTER},
    {"POST", "/muster/volumes/*/restore", "The kept volume ", " was restored",
     OF_CLUSTER},
    {"POST", "/muster/volumes/*/files", "Files of the volume ", " were read or written",
     OF_VOLUME},
    {"POST", "/muster/volumes/*/replace", "The content of the volume ", " was replaced",
     OF_VOLUME},
    {"DELETE", "/muster/volumes/*", "The volume ", " was destroyed", OF_VOLUME},
    {"DELETE", "/muster/orphans/*", "The orphan ", " was deleted", OF_CLUSTER},
    {"PUT", "/muster/https", "HTTPS", " was enabled", OF_CLUSTER},
    {"DELETE", "/muster/https", "HTTPS", " was disabled", OF_CLUSTER},
    {"PUT", "/muster/https/zones/*", "The DNS provider of ", " was set", OF_CLUSTER},
    {"DELETE", "/muster/https/zones/*", "The DNS provider of ", " was removed",
     OF_CLUSTER},
    {"PUT", "/muster/https/console/*", "The console's name ", " was set", OF_CLUSTER},
    {"DELETE", "/muster/https/console/*", "The console's name ", " was removed",
     OF_CLUSTER},
    {"PUT", "/muster/certificates/*", "The certificate of ", " was set", OF_CLUSTER},
    {"DELETE", "/muster/certificates/*", "The certificate of ", " was removed",
     OF_CLUSTER},
    {"POST", "/muster/certificates/*/renew", "A new certificate for ", " was asked for",
     OF_CLUSTER},
    {"POST", "/muster/credentials/end-shared", "The hosts' shared credential",
     " was ended", OF_CLUSTER},
    {"DELETE", "/muster/credentials/hosts/*", "The credential of the host ",
     " was revoked", OF_CLUSTER},
    {"POST", "/muster/images", "An image", " was pushed", OF_CLUSTER},
    {"DELETE", "/muster/images", "An image", " was deleted", OF_CLUSTER},
    {"PUT", "/muster/masters/*", "The master ", " was given an address for clients",
     OF_CLUSTER},
    {"DELETE", "/muster/masters/*", "The master ", " was told to leave", OF_CLUSTER},
    {"POST", "/muster/secrets-key/rotate", "The key of the secrets", " was rotated",
     OF_CLUSTER},
    {"POST", "/muster/store/*/wipe", "The stored data of the plugin ", " was wiped",
     OF_CLUSTER},
    {"DELETE", "/v2/leader", "The leader", " was told to step down", OF_CLUSTER},
    {"POST", "/v2/eventSubscriptions", "A subscriber of events", " was added",
     OF_CLUSTER},
    {"DELETE", "/v2/eventSubscriptions", "A subscriber of events", " was removed",
     OF_CLUSTER},
    {"DELETE", "/quota/*", "The quota of the role ", " was removed", OF_CLUSTER},
    {"DELETE", "/master/quota/*", "The quota of the role ", " was removed", OF_CLUSTER},
    {.method = "*", .path = "/v[12]/@(apps|groups|pods|jobs)*"},
    {.method = "*", .path = "/@(v0/scheduled-jobs|ui/|muster/jobs|muster/images/)*"},
    {.method = "*", .path = "/muster/@(apply|turns|folders|image-facts|network/check)"},
    {.method = "*", .path = "/muster/releases*"},
    {.method = "*", .path = "/muster/backups/downloads/*"},
    {.method = "*", .path = "/muster/@(approvals|users|tokens|people/|projects)*"},
    {.method = "@(GET|OPTIONS)", .path = "*"},
};

static bool has_flag(const struct mu_http_request *r, const char *name)
{
    char value[8];
    int len = mu_http_query_get(r->query, name, 0, value, sizeof(value));
    return len == 0 ||
           (len > 0 && (strcasecmp(value, "true") == 0 || strcmp(value, "1") == 0));
}

/* The caller frees `title`. It stays NULL unless the subject is of a Compose project. */
struct naming {
    struct hst *h;
    const char *volume_id; /* NULL: the subject is an app */
    const char *path;      /* of that volume */
    char *title;
};

static void name_by_app(void *arg, const void *row)
{
    struct naming *n = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    int len = plug_project_len(app) - 1;
    if (len > 0 && n->volume_id != NULL) {
        mu_auto_free char *name = plug_volume_name(app, n->path);
        n->title = plug_format("%.*s:%s", len, app->id + 1, name);
    } else if (len > 0) {
        n->title = mu_xstrdup(plug_owner_title(app).s);
    }
}

static void name_by_home(void *arg, const void *row)
{
    struct naming *n = arg;
    const struct mu_home_row *home = row;
    for (size_t i = 0; i < home->volume_count && n->title == NULL; i++) {
        if (strcmp(home->volumes[i].persistence_id, n->volume_id) == 0) {
            n->path = home->volumes[i].container_path;
            (void)n->h->core->query(n->h->core, MU_Q_APPS, home->app_id, name_by_app, n);
        }
    }
}

static void record_worded(struct hst *h,
                          const struct mu_http_request *r,
                          const struct wording *w,
                          const char *name)
{
    struct plug_app_id app;
    struct plug_task_name task;
    struct hst_entry e = {.kind = "change", .user = r->principal};
    const struct plug_project_secret secret = plug_project_secret_parse(name);
    if (w->before == the_secret && (secret.kind == PLUG_SECRET_VARIABLE ||
                                    secret.kind == PLUG_SECRET_VARIABLE_COPY)) {
        hst_record(&h->worker, &e, "The %svariable %s of the project %.*s%s.",
                   secret.is_internal ? "deployed value of the " : "", secret.key,
                   secret.project_len, name, w->after);
        return;
    }
    mu_auto_free char *id = plug_format("/%s", name + strspn(name, "/"));
    struct naming naming = {.h = h};
    if (w->subject == OF_APP) {
        name = e.app = id;
        (void)h->core->query(h->core, MU_Q_APPS, id, name_by_app, &naming);
    } else if (w->subject == OF_VOLUME) {
        naming.volume_id = name;
        (void)h->core->query(h->core, MU_Q_HOMES, MU_HOMES_ALL, name_by_home, &naming);
    } else if (w->subject == OF_AGENT && hst_host_of(h, name) != NULL) {
        name = e.host = hst_host_of(h, name);
    } else if (w->subject == OF_TASK && plug_app_of_task(name, &app)) {
        /* A request may name tasks of other people, which the handler has ignored. */
        e.app =
            h->host->may(h->host, e.user, MU_ACTION_CHANGE_APPS, app.s) ? app.s : NULL;
        name = plug_task_name(name, &task);
    }
    hst_record(&h->worker, &e, "%s%s%s%s.", w->before,
               naming.title != NULL ? naming.title : name, w->after,
               has_flag(r, "wipe") ? ", with wipe" : "");
    free(naming.title);
}

/* Only the body says what happens to the volumes of which app. Returns false if this
 * plugin does not know the kind. */
static bool record_operation(struct hst *h, const struct mu_http_request *r)
{
    static const char *const kinds[][2] = {{"backup", "A backup of "},
                                           {"verify", "A test restore of "},
                                           {"restore", "A restore of "},
                                           {"move", "A move of "}};
    json_auto_t *body =
        r->body_len < BODY_MAX ? json_loadb(r->body, r->body_len, 0, NULL) : NULL;
    for (size_t i = 0; i < MU_COUNT_OF(kinds); i++) {
        if (strcmp(plug_text(body, "kind"), kinds[i][0]) == 0) {
            const struct wording w = {
                .before = kinds[i][1], .after = " was asked for", .subject = OF_APP};
            record_worded(h, r, &w, plug_text(body, "app"));
            return true;
        }
    }
    return false;
}

/* The path has the task and the port, also if it names the agent first. */
static bool
record_forward(struct hst *h, const struct mu_http_request *r, const char *path)
{
    static const char tasks[] = "/muster/tasks/";
    const char *task = strstr(path, tasks);
    if (task == NULL || fnmatch("/muster/tasks/*/forward/*", task, FNM_PATHNAME) != 0) {
        return false;
    }
    task += strlen(tasks);
    mu_auto_free char *id = plug_format("%.*s", (int)strcspn(task, "/"), task);
    mu_auto_free char *before =
        plug_format("A way to port %.5s of ", strrchr(path, '/') + 1);
    const struct wording w = {
        .before = before, .after = " was asked for", .subject = OF_TASK};
    record_worded(h, r, &w, id);
    return true;
}

/* Only the agent knows what such a request does, so the entry keeps its path. */
static bool
record_passed_on(struct hst *h, const struct mu_http_request *r, const char *path)
{
    static const char nodes[] = "/muster/nodes/";
    if (fnmatch("/muster/nodes/*/agent/*", path, FNM_PATHNAME | FNM_LEADING_DIR) != 0) {
        return false;
    }
    const char *node = path + strlen(nodes), *rest = strchr(node, '/');
    mu_auto_free char *id = plug_format("%.*s", (int)(rest - node), node);
    mu_auto_free char *after = plug_format(" was called at %s", rest + strlen("/agent"));
    const struct wording w = {
        .before = "The agent of the host ", .after = after, .subject = OF_AGENT};
    record_worded(h, r, &w, id);
    return true;
}

/* The query and the body may hold secrets, so an entry has neither. */
static void record_request(struct hst *h, const struct mu_http_request *r)
{
    static const struct wording kill = {
        .before = "The task ", .after = " was killed", .subject = OF_TASK};
    char path[2 * MU_APP_ID_MAX + MU_ID_MAX];
    if (mu_http_decode(r->path, strlen(r->path), false, path, sizeof(path)) < 0) {
        path[0] = '\0';
    }
    for (size_t len = strlen(path); len > 0 && path[len - 1] == '/';) {
        path[--len] = '\0';
    }
    if (strcmp(r->method, "GET") == 0 && record_forward(h, r, path)) {
        return;
    }
    for (const struct wording *w = wordings; w < wordings + MU_COUNT_OF(wordings); w++) {
        if (fnmatch(w->method, r->method, FNM_EXTMATCH) != 0 ||
            fnmatch(w->path, path, FNM_EXTMATCH) != 0) {
            continue;
        }
        if (w->before == NULL || (w->subject == HAS_DRY_RUN && has_flag(r, "dryRun"))) {
            return;
        }
        if (w->subject == OF_DATA && record_operation(h, r)) {
            return;
        }
        json_auto_t *body = w->subject == OF_TASKS && r->body_len < BODY_MAX
                                ? json_loadb(r->body, r->body_len, 0, NULL)
                                : NULL;
        size_t i, star = strcspn(w->path, "*"), end = star;
        const json_t *id;
        json_array_foreach (json_object_get(body, "ids"), i, id) {
            record_worded(h, r, &kill, json_is_string(id) ? json_string_value(id) : "");
        }
        while (path[end] != '\0' && fnmatch(w->path + star + 1, path + end, 0) != 0) {
            end++;
        }
        path[end] = '\0';
        if (body == NULL) {
            record_worded(h, r, w, path + star);
        }
        return;
    }
    if (record_passed_on(h, r, path)) {
        return;
    }
    hst_record(&h->worker, &(struct hst_entry){.kind = "change", .user = r->principal},
               "The request %s %.500s was accepted.", r->method, r->path);
}

void hst_on_notice(void *arg, const struct mu_notice *n)
{
    struct hst *h = arg;
    if (n->request != NULL) {
        /* A standby only passes the request on. */
        if (h->is_leading && strcmp(n->request->listener, "agent") != 0) {
            record_request(h, n->request);
        }
    } else if (h->is_started && n->ended != NULL) {
        record_run(h, n->ended);
    } else if (h->is_started) {
        const char *agent = n->agent_id;
        const struct hst_entry e = {.kind = n->kind,
                                    .app = n->app_id,
                                    .user = n->principal,
                                    .host = hst_host_of(h, agent),
                                    .is_bad = n->is_urgent};
        mu_auto_free char *where =
            agent != NULL
                ? plug_format(" The host is %s.", e.host != NULL ? e.host : agent)
                : NULL;
        hst_record(&h->worker, &e, "%s%s", n->text, where != NULL ? where : "");
    }
}
