/* See codec_routes.h. */
#include "codec_routes.h"

#include <muster/notices.h>
#include <muster/time.h>

#include "apps/job_view.h"
#include "kit/administrator.h"
#include "kit/alloc.h"
#include "rights/harmless.h"
#include "rights/settings.h"

enum { APPROVAL_BODY_MAX = 8192 };

/* ---- rows ---- */

/* What the stored app, pod or job of an approval has. */
struct approval_use {
    const char *setting;
    bool exists, is_used;
};

static void on_used_harm(void *arg, const struct plug_harm *harm)
{
    struct approval_use *use = arg;
    if (harm->setting != NULL) {
        mu_auto_free char *wider = plug_setting_widen(harm->setting);
        use->is_used |=
            strcmp(harm->setting, use->setting) == 0 || strcmp(wider, use->setting) == 0;
    }
}

static void find_use(struct approval_use *use, const struct mu_app *app)
{
    use->exists = true;
    plug_harms_find(app, &(struct plug_harm_reader){on_used_harm, use});
}

static void on_using_app(void *arg, const void *row)
{
    find_use(arg, ((const struct mu_app_row *)row)->app);
}

static void on_using_job(void *arg, const void *row)
{
    find_use(arg, ((const struct plug_job_row *)row)->task);
}

static json_t *approval_row(const struct approvals *a, const json_t *record)
{
    const char *app = plug_get_text(record, APPROVAL.app);
    struct approval_use use = {.setting = plug_get_text(record, APPROVAL.setting)};
    mu_auto_free char *job = plug_strdup(app + (app[0] == '/'));
    for (char *c = job; (c = strchr(c, '/')) != NULL;) {
        *c = '.';
    }
    /* A cluster may lack any of these views. */
    (void)a->core->query(a->core, MU_Q_APPS, app, on_using_app, &use);
    (void)a->core->query(a->core, MU_Q_PODS, app, on_using_app, &use);
    (void)a->core->query(a->core, PLUG_Q_JOB, job, on_using_job, &use);
    char time[MU_TIME_TEXT];
    mu_time_format(plug_get_number(record, APPROVAL.time), time);
    return json_pack("{s:s,s:s,s:s*,s:s,s:s,s:b,s:b}", "app", app, "setting", use.setting,
                     "gives", plug_setting_gives(use.setting), "by",
                     plug_get_text(record, APPROVAL.by), "time", time, "exists",
                     use.exists, "needed", use.is_used);
}

static void
on_approvals(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct approvals *a = arg;
    char group[MU_APP_ID_MAX];
    int found = mu_http_query_get(req->query, "app", 0, group, sizeof(group));
    if (found != MU_E_NOT_FOUND && (found <= 0 || group[0] != '/')) {
        plug_refuse(a->host, x, 400, "The parameter 'app' must be an id such as /shop.");
        return;
    }
    size_t i, len = found > 0 ? (size_t)found - (group[found - 1] == '/') : 0;
    json_auto_t *all = apv_read_all(a);
    json_t *record, *rows = json_array();
    json_array_foreach (all, i, record) {
        const char *app = plug_get_text(record, APPROVAL.app);
        if (strncmp(app, group, len) != 0 || (app[len] != '\0' && app[len] != '/') ||
            !a->host->may(a->host, req->principal, MU_ACTION_VIEW_APPS, app)) {
            continue;
        }
        size_t at = json_array_size(rows);
        while (at > 0 &&
               strcmp(plug_text(json_array_get(rows, at - 1), "app"), app) > 0) {
            at--;
        }
        (void)json_array_insert_new(rows, at, approval_row(a, record));
    }
    plug_reply(a->host, x, 200, json_pack("{s:o}", "approvals", rows));
}

/* ---- changes ---- */

struct approval_change {
    struct approvals *a;
    struct mu_http_exchange *x;
    json_t *record;
    bool withdraws, is_dry;
};

static void on_approval_stored(void *arg, int status, const char *text)
{
    mu_auto_free struct approval_change *c = arg;
    json_auto_t *record = c->record;
    const struct mu_host *h = c->a->host;
    if (status < 0) {
        plug_refuse(h, c->x, 504, "The change may not be stored: %s. Repeat it.",
                    text != NULL ? text : mu_strerror(status));
        return;
    }
    const char *app = plug_get_text(record, APPROVAL.app);
    mu_auto_free char *news = plug_format("The approval of %s for %s was %s.",
                                          plug_get_text(record, APPROVAL.setting), app,
                                          c->withdraws ? "withdrawn" : "given");
    const struct mu_notice n = {sizeof(n), "change", news, app,
                                .principal = h->http_request_of(c->x)->principal};
    mu_notice_tell(h, &n);
    plug_reply(h, c->x, 200, approval_row(c->a, record));
}

static bool is_service_id(const char *id)
{
    size_t len = strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789-./");
    return id[0] == '/' && id[len] == '\0' && len < MU_APP_ID_MAX && id[len - 1] != '/' &&
           strstr(id, "//") == NULL && strstr(id, "/.") == NULL;
}

struct group_search {
    const char *id;
    bool is_found;
};

static void on_group_member(void *arg, const void *row)
{
    struct group_search *s = arg;
    const char *id = ((const struct mu_app_row *)row)->app->id;
    s->is_found |= strncmp(id, s->id, strlen(s->id)) == 0 && id[strlen(s->id)] == '/';
}

/* People may copy "cap_add: NET_ADMIN" from the file. The caller frees the result. */
static char *parse_setting(const char *text)
{
    size_t len = strcspn(text, "=:");
    mu_auto_free char *key = plug_copy(text, len);
    const char *value = text + len + (text[len] != '\0');
    return plug_setting_format(
        key, strcmp(text, "privileged") == 0 ? "true" : value + strspn(value, " "));
}

/* Set c->record, or refuse the request. */
static void read_change(struct approval_change *c, const struct mu_http_request *req)
{
    const struct mu_host *h = c->a->host;
    json_auto_t *body =
        req->body_len <= APPROVAL_BODY_MAX
            ? json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL)
            : NULL;
    const char *app = "", *given = "";
    int is_dry = 0;
    if (req->query[0] != '\0' ||
        json_unpack(body, "{s:s,s:s,s?b!}", "app", &app, "setting", &given, "dryRun",
                    &is_dry) < 0 ||
        !is_service_id(app)) {
        plug_refuse(h, c->x, 400,
                    "The request takes only a body with 'app', which is an id such as "
                    "/shop/web, with 'setting', and perhaps with 'dryRun'.");
        return;
    }
    c->is_dry = is_dry != 0;
    mu_auto_free char *setting = parse_setting(given);
    struct group_search group = {.id = app};
    /* Without the view, a group counts as a service that does not exist yet. */
    (void)c->a->core->query(c->a->core, MU_Q_APPS, NULL, on_group_member, &group);
    c->record = apv_read(c->a, app, setting);
    if (c->record != NULL) {
        return;
    }
    if (c->withdraws) {
        plug_refuse(h, c->x, 404, "%s has no such approval. See 'muster approval list'.",
                    app);
    } else if (plug_setting_gives(setting) == NULL) {
        plug_refuse(h, c->x, 400,
                    "This is no setting that can be approved. Write it as the deployer's "
                    "refusal does, such as cap_add=NET_ADMIN or volumes=/srv/media:ro. "
                    "For 'ports', give the user or the token --ports.");
    } else if (group.is_found) {
        plug_refuse(h, c->x, 400, "%s is a group. Name one service, such as %s/web.", app,
                    app);
    } else {
        c->record = json_object();
        plug_set(c->record, APPROVAL.app, json_string(app));
        plug_set(c->record, APPROVAL.setting, json_string(setting));
        plug_set(c->record, APPROVAL.by,
                 plug_string(req->principal != NULL ? req->principal : ""));
        plug_set(c->record, APPROVAL.time, json_integer(h->wall_ms(h)));
    }
}

static void change_approval(struct approval_change c, const struct mu_http_request *req)
{
    if (!plug_administers(c.a->host, req->principal)) {
        plug_refuse(c.a->host, c.x, 403,
                    "Only an administrator may give or withdraw an approval.");
        return;
    }
    read_change(&c, req);
    if (c.record != NULL && c.is_dry) {
        plug_reply(c.a->host, c.x, 200, approval_row(c.a, c.record));
        json_decref(c.record);
    } else if (c.record != NULL) {
        mu_auto_free char *key = apv_key(plug_get_text(c.record, APPROVAL.app),
                                         plug_get_text(c.record, APPROVAL.setting));
        plug_records_put(&c.a->records, key, c.withdraws ? NULL : c.record,
                         on_approval_stored, mu_xmemdup(&c, sizeof(c)));
    }
}

static void
on_approve(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    change_approval((struct approval_change){.a = arg, .x = x}, req);
}

static void
on_withdraw(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    change_approval((struct approval_change){.a = arg, .x = x, .withdraws = true}, req);
}

static bool
has_approvals(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct approvals *a = arg;
    (void)req;
    int rc = plug_records_check(&a->records, NULL);
    if (rc < 0) {
        plug_refuse(a->host, x, 503,
                    "The leader has not loaded the approvals. Try again.");
    }
    return rc == 0;
}

int apv_routes_add(struct approvals *a, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/approvals", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_approvals},
        {"POST", "/muster/approvals", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_approve},
        {"POST", "/muster/approvals/withdraw", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_withdraw},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = a,
                                           .admit = has_approvals};
    return plug_routes_add(&a->routes, &table, err);
}
