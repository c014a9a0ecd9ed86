/* See routes.h. No answer repeats a value of a receiver's secret settings. */
#include "routes.h"

#include "kit/administrator.h"
#include "kit/no_work.h"
#include "kit/texts.h"
#include "teams.h"

#define RECEIVER "/muster/alerts/receivers/{name}"
#define MUTE "/muster/alerts/mutes/{id...}"
#define SMALL "abcdefghijklmnopqrstuvwxyz0123456789-"
#define LETTERS SMALL "ABCDEFGHIJKLMNOPQRSTUVWXYZ._"

enum { BODY_MAX = 16 * 1024, NAME_MAX_BYTES = 63, MUTE_MAX_S = 30 * 24 * 3600 };

static bool
has_book(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct alerts *a = arg;
    (void)req;
    if (!a->records.is_loaded) {
        plug_refuse(a->host, x, 503, "The leader has not loaded the alerts. Try again.");
    }
    return a->records.is_loaded;
}

static bool
admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct alerts *a = arg;
    if (!has_book(arg, x, req)) {
        return false;
    }
    if (!plug_administers(a->host, req->principal) && !plug_has_role(req->principal)) {
        plug_refuse(a->host, x, 403,
                    "Receivers are only for administrators: your role or --acls does not "
                    "allow it.");
        return false;
    }
    return true;
}

static void answer_when_stored(struct alerts *a, struct mu_http_exchange *x, json_t *body)
{
    plug_records_answer(&a->records, x, ++a->book.version, body);
    al_settle(a);
}

/* NULL finds a free slot. Returns AL_RECEIVERS_MAX if there is none. */
static unsigned slot_of(const struct alerts *a, const char *name)
{
    unsigned slot = 0;
    while (slot < AL_RECEIVERS_MAX &&
           !plug_same_text(a->book.receivers[slot].name, name)) {
        slot++;
    }
    return slot;
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct alerts *a = arg;
    const char *who = req->principal;
    const struct al_book *b = al_book_now(a);
    json_t *receivers = json_array(), *alerts = json_array(), *mutes = json_array();
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        const struct al_receiver *r = &b->receivers[slot];
        const struct al_line *line = &a->lines[slot];
        if (r->name == NULL || !al_may_with_apps(a, who, MU_ACTION_VIEW_APPS, r->apps)) {
            continue;
        }
        int waiting = 0;
        for (size_t i = 0; i < b->news.count; i++) {
            waiting += (b->news.v[i]->receivers >> slot & 1) != 0;
        }
        json_t *row =
            json_pack("{s:s,s:s,s:s,s:i,s:o*,s:s*}", "name", r->name, "kind", r->kind,
                      "apps", r->apps, "waiting", waiting, "sent",
                      al_time_json(line->sent_wall_ms), "problem", line->failure);
        if (line->reason != NULL && plug_administers(a->host, req->principal)) {
            (void)json_object_set_new(row, "answer", json_string(line->reason));
        }
        (void)json_array_append_new(receivers, row);
    }
    size_t outages = 0; /* they come first */
    mu_map_foreach (e, &b->alerts) {
        const struct al_item *item = e->value;
        if ((item->is_present || item->state == AL_FIRING) &&
            al_may_with_apps(a, who, MU_ACTION_VIEW_APPS, item->app)) {
            size_t at = al_is_outage(item) ? outages++ : json_array_size(alerts);
            (void)json_array_insert_new(alerts, at, al_item_json(item));
        }
    }
    for (size_t i = 0; i < b->mutes.count; i++) {
        const struct al_mark *m = &b->mutes.v[i];
        if (m->wall_ms > b->wall_ms &&
            al_may_with_apps(a, who, MU_ACTION_VIEW_APPS, m->app)) {
            (void)json_array_append_new(
                mutes,
                json_pack("{s:s,s:o}", "app", m->app, "until", al_time_json(m->wall_ms)));
        }
    }
    plug_reply(a->host, x, 200,
               json_pack("{s:o,s:o,s:o}", "receivers", receivers, "alerts", alerts,
                         "mutes", mutes));
}

/* ---- receivers ---- */

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Check a list of ids, or of mail addresses, with commas between them. */
static bool is_list(const char *text, bool of_ids)
{
    for (;; text++) {
        size_t len = strspn(text, of_ids ? SMALL "./" : LETTERS "@+='");
        bool is_good = of_ids ? text[0] == '/' && (len == 1 || text[len - 1] != '/')
                              : len > 2 && memchr(text + 1, '@', len - 2) != NULL;
        text += len;
        if (!is_good || *text != ',') {
            return is_good && *text == '\0';
        }
    }
}

static const char *fault_of(json_t *body)
{
    static const char *const kinds[] = {"webhook", "slack",        "discord",  "ntfy",
                                        "mail",    "alertmanager", "heartbeat"};
    const char *kind, *url, *apps = NULL, *from = NULL, *to = NULL, *user = NULL,
                            *password = NULL, *trust = NULL;
    if (json_unpack(body, "{s:s,s:s,s?s,s?s,s?s,s?s,s?s,s?s!}", "kind", &kind, "url",
                    &url, "apps", &apps, "from", &from, "to", &to, "user", &user,
                    "password", &password, "trust", &trust) < 0) {
        return "The body must be JSON of at most 16 KB, with the texts 'kind' and 'url', "
               "and perhaps 'apps', 'from', 'to', 'user', 'password' and 'trust'.";
    }
    if (!plug_is_among(kind, kinds, MU_COUNT_OF(kinds))) {
        return "'kind' must be webhook, slack, discord, ntfy, mail, alertmanager or "
               "heartbeat.";
    }
    bool is_mail = strcmp(kind, "mail") == 0, is_clear = begins(url, "http://");
    if (is_mail ? !begins(url, "smtp://") && !begins(url, "smtps://")
                : !is_clear && !begins(url, "https://")) {
        return is_mail ? "The URL must begin with smtp:// or smtps://."
                       : "The URL must begin with https:// or http://.";
    }
    const char *server = strchr(url, '/') + 2;
    size_t len = strspn(server, LETTERS ":[]");
    if (len == 0 || strchr("/?", server[len]) == NULL ||
        url[strspn(url, LETTERS "~:/?[]@!$&'()*+,;=%")] != '\0') {
        return "The URL must be one line with a server, and without spaces or "
               "credentials. Give credentials as 'user' and 'password'.";
    }
    if (is_mail ? from == NULL || to == NULL || !is_list(from, false) ||
                      strchr(from, ',') != NULL || !is_list(to, false)
                : from != NULL || to != NULL) {
        return "Mail needs 'from' and 'to', as plain addresses such as ops@example.com. "
               "Other kinds take neither.";
    }
    if (password == NULL ? user != NULL
                         : password[0] == '\0' || strpbrk(password, "\r\n") != NULL ||
                               (is_mail && user == NULL)) {
        return "'user' needs a 'password' of one line, and the password for mail needs a "
               "'user'.";
    }
    if (is_clear && (password != NULL || trust != NULL)) {
        return "'password' and 'trust' need a URL with https://.";
    }
    if (apps != NULL && (!is_list(apps, true) || strcmp(kind, "heartbeat") == 0)) {
        return "'apps' must be ids or groups, such as /shop,/blog/web. A heartbeat takes "
               "none.";
    }
    return NULL;
}

static void drop_matched(void *arg, const void *row)
{
    const char *app = ((const struct mu_app_row *)row)->app->id;
    for (size_t i = json_array_size(arg); i-- > 0;) {
        if (al_covers(json_string_value(json_array_get(arg, i)), app)) {
            (void)json_array_remove(arg, i);
        }
    }
}

/* Such an entry is no error, because a receiver may be older than its apps. */
static json_t *unmatched_of(const struct mu_core *core, const char *apps)
{
    json_t *ids = json_array();
    for (; *apps != '\0'; apps += *apps == ',') {
        size_t len = strcspn(apps, ",");
        (void)json_array_append_new(ids, json_stringn(apps, len));
        apps += len;
    }
    (void)core->query(core, MU_Q_APPS, NULL, drop_matched, ids);
    (void)core->query(core, MU_Q_PODS, NULL, drop_matched, ids);
    return ids;
}

static void
on_put(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct alerts *a = arg;
    const char *name = req->params[0];
    json_auto_t *body = req->body_len <= BODY_MAX ? json_loads(req->body, 0, NULL) : NULL;
    bool exists = slot_of(a, name) < AL_RECEIVERS_MAX;
    unsigned slot = slot_of(a, exists ? name : NULL);
    size_t len = strspn(name, SMALL);
    const char *fault =
        len == 0 || len > NAME_MAX_BYTES || name[len] != '\0' || name[0] == '-'
            ? "A receiver's name has up to 63 small letters, digits and hyphens."
        : slot == AL_RECEIVERS_MAX ? "A cluster has at most 16 receivers."
                                   : fault_of(body);
    const char *obstacle =
        fault == NULL ? al_team_put_obstacle(a, req->principal, &a->book.receivers[slot],
                                             plug_text(body, "apps"))
                      : NULL;
    if (obstacle != NULL) {
        plug_refuse(a->host, x, 403, "%s", obstacle);
        return;
    }
    if (al_is_of_team(a, req->principal)) {
        (void)json_object_set_new(body, AL_PUBLIC_ONLY, json_true());
    }
    mu_auto_free char *settings = json_dumps(body, JSON_COMPACT);
    struct mu_error err = {0, "Receivers need 'muster' and 'secrets' in --api."};
    char *sealed = fault == NULL && a->records.sealing != NULL && a->findings != NULL
                       ? al_seal(a, name, settings, &err)
                       : NULL;
    if (sealed == NULL) {
        plug_refuse(a->host, x, fault != NULL ? 400 : 409, "%s",
                    fault != NULL ? fault : err.text);
        return;
    }
    struct al_book *b = al_book_now(a);
    struct al_receiver *r = &b->receivers[slot];
    const char *kind = plug_text(body, "kind"), *apps = plug_text(body, "apps");
    if (!al_has_listeners(b)) {
        al_raise_floor(b, b->wall_ms);
    }
    al_hang_up(a, slot);
    /* A corrected URL or login gets the news that has waited. */
    if (!plug_same_text(r->kind, kind) || !plug_same_text(r->apps, apps)) {
        al_receiver_remove(b, slot);
        *r = (struct al_receiver){.name = mu_xstrdup(name),
                                  .kind = mu_xstrdup(kind),
                                  .apps = mu_xstrdup(apps),
                                  .id = (int64_t)(a->host->random(a->host) >> 1)};
    }
    free(r->sealed);
    r->sealed = sealed;
    r->due_ms = r->failures = 0;
    answer_when_stored(a, x,
                       json_pack("{s:s,s:o}", exists ? "replaced" : "added", name,
                                 "unmatched", unmatched_of(a->core, apps)));
}

static void on_delete_or_test(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    struct alerts *a = arg;
    const char *name = req->params[0];
    unsigned slot = slot_of(a, name);
    const char *obstacle =
        slot < AL_RECEIVERS_MAX
            ? al_team_obstacle(a, req->principal, &a->book.receivers[slot])
            : NULL;
    if (slot == AL_RECEIVERS_MAX) {
        plug_refuse(a->host, x, 404, "There is no receiver '%s'.", name);
    } else if (obstacle != NULL) {
        plug_refuse(a->host, x, 403, "%s", obstacle);
    } else if (strcmp(req->method, "DELETE") == 0) {
        al_hang_up(a, slot);
        al_receiver_remove(&a->book, slot);
        answer_when_stored(a, x, json_pack("{s:s}", "removed", name));
    } else if (a->lines[slot].test != NULL) {
        plug_refuse(a->host, x, 409, "A test of '%s' is under way.", name);
    } else {
        al_test(a, slot, x, plug_administers(a->host, req->principal));
    }
}

/* ---- mutes ---- */

/* A group cannot be muted, because the rules may give its apps to different people. */
static void
on_mute(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct alerts *a = arg;
    const struct mu_host *h = a->host;
    struct al_book *b = al_book_now(a);
    bool mutes = strcmp(req->method, "PUT") == 0;
    mu_auto_free char *id = mu_xasprintf("/%s", req->params[0]);
    json_auto_t *body = req->body_len <= BODY_MAX ? json_loads(req->body, 0, NULL) : NULL;
    int64_t seconds = plug_number(body, "seconds");
    int found = a->core->query(a->core, MU_Q_APPS, id, plug_ignore_row, NULL);
    found = found != 0 ? found
                       : a->core->query(a->core, MU_Q_PODS, id, plug_ignore_row, NULL);
    if (!h->may(h, req->principal, MU_ACTION_CHANGE_APPS, id)) {
        plug_refuse(
            h, x, 403,
            "You may not change this app: your role or --acls does not allow it.");
    } else if (mutes &&
               (json_object_size(body) != 1 || seconds < 1 || seconds > MUTE_MAX_S)) {
        plug_refuse(h, x, 400,
                    "A mute needs only 'seconds', from one second to 30 days.");
    } else if (found < 0) {
        plug_refuse(h, x, 503, "The leader has not loaded the apps. Try again.");
    } else if (found == 0 && !al_is_muted(b, id)) {
        plug_refuse(h, x, 404, "There is no app or pod '%s'.", id);
    } else if (!al_mute(b, id, mutes ? b->wall_ms + seconds * 1000 : 0)) {
        plug_refuse(h, x, 409, "At most 100 apps can be muted at a time.");
    } else {
        json_t *until = al_time_json(mutes ? b->wall_ms + seconds * 1000 : 0);
        answer_when_stored(a, x, json_pack("{s:s,s:o*}", "app", id, "until", until));
    }
}

int al_routes_add(struct alerts *a, struct mu_error *err)
{
    static const struct plug_route receivers[] = {
        {"GET", "/muster/alerts", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_list},
        {"PUT", RECEIVER, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_put},
        {"DELETE", RECEIVER, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_delete_or_test},
        {"POST", RECEIVER "/test", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_delete_or_test},
    };
    static const struct plug_route mutes[] = {
        {"PUT", MUTE, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_mute},
        {"DELETE", MUTE, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_mute},
    };
    const struct plug_route_table tables[] = {
        {PLUG_ROWS(receivers), .arg = a, .admit = admit},
        {PLUG_ROWS(mutes), .arg = a, .admit = has_book},
    };
    return plug_routes_add_all(&a->routes, tables, MU_COUNT_OF(tables), err);
}
