/* See routes.h. */
#include "leader/routes.h"

#include <muster/time.h>

#include "kit/alloc.h"
#include "leader/coverage.h"
#include "leader/operations.h"
#include "leader/schedule.h"
#include "leader/sizes.h"
#include "rights/walls.h"
#include "targets/targets.h"

enum { WISH_BYTES_MAX = 8192 };

/* One request. */
struct call {
    struct bk_env *env;
    struct mu_http_exchange *x;
    const char *principal;
    char app[MU_APP_ID_MAX + 1]; /* absolute, and without a slash at the end */
    json_t *out;
    const json_t *lenders; /* the keys are further apps that a list shows */
};

static bool is_allowed(const struct call *c, enum mu_action action, const char *app)
{
    return c->env->host->may(c->env->host, c->principal, action, app);
}

/* `wish` is a request's body or an operation's record. */
static bool may_order(const struct call *c, const json_t *wish, const char *app)
{
    /* An accepted size lets the last backups with the data go. */
    bool replaces = bk_is(wish, "kind", "restore") || bk_is(wish, "kind", "move") ||
                    bk_flag(wish, "acceptSize");
    const char *lacking = !is_allowed(c, MU_ACTION_CHANGE_APPS, app) ? "change_apps"
                          : replaces && !is_allowed(c, MU_ACTION_RESTORE_VOLUMES, app)
                              ? "restore_volumes"
                              : NULL;
    if (lacking != NULL) {
        bk_refuse(c->env, c->x, 403, "You need the right %s for %s.", lacking, app);
        return false;
    }
    /* A backup may hold what the group wrote before the app got its way to the host. */
    struct plug_viewer viewer;
    MU_AUTO_BUF(why, 4096);
    plug_viewer_init_person(&viewer, c->env->host, c->env->core, c->principal);
    int status =
        bk_is(wish, "kind", "restore") ? plug_wall_data_refusal(&viewer, app, &why) : 0;
    if (status != 0) {
        bk_refuse(c->env, c->x, status, "%s", mu_buf_str(&why));
    }
    return status == 0;
}

static void set_app(struct call *c, const char *id)
{
    (void)snprintf(c->app, sizeof(c->app), "/%.*s", MU_APP_ID_MAX - 1,
                   id + (id[0] == '/'));
    char *last = c->app + strlen(c->app) - 1;
    if (*last == '/') {
        *last = '\0';
    }
}

/* ---- lists ---- */

static json_t *time_text(int64_t ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(ms, text);
    return ms != 0 ? json_string(text) : NULL;
}

/* Copy the public members of an operation, a result or a backup. */
static json_t *public_part(const json_t *record)
{
    static const char *const plain[] = {
        "id",      "kind",    "app",  "instance", "from",   "to",
        "state",   "note",    "ok",   "reason",   "backup", "bytes",
        "pauseMs", "pruning", "host", "checked",  "down"};
    static const char *const times[] = {"time", "began", "ended"};
    json_t *out = record != NULL ? json_object() : NULL;
    for (size_t i = 0; i < MU_COUNT_OF(plain); i++) {
        bk_set(out, plain[i], bk_share(record, plain[i]));
    }
    for (size_t i = 0; i < MU_COUNT_OF(times); i++) {
        bk_set(out, times[i], time_text(bk_number(record, times[i])));
    }
    return out;
}

static bool is_listed(const struct call *c, const json_t *object)
{
    const char *app = bk_text(object, "app");
    size_t len = strlen(c->app);
    bool is_below =
        strncmp(app, c->app, len) == 0 && (app[len] == '\0' || app[len] == '/');
    return (is_below || json_object_get(c->lenders, app) != NULL) &&
           is_allowed(c, MU_ACTION_VIEW_APPS, app);
}

/* With c, only the records that the request selects. */
static json_t *public_parts(const json_t *records, const struct call *c)
{
    json_t *out = json_array();
    for (size_t i = 0; i < json_array_size(records); i++) {
        if (c == NULL || is_listed(c, json_array_get(records, i))) {
            json_array_append_new(out, public_part(json_array_get(records, i)));
        }
    }
    return out;
}

static void list_instance(void *arg, const struct bk_instance *i)
{
    const struct call *c = arg;
    if (!is_listed(c, i->home)) {
        return;
    }
    json_t *row = json_object();
    bk_set(row, "app", bk_share(i->home, "app"));
    bk_set(row, "instance", bk_share(i->home, "id"));
    bk_set(row, "number", bk_share(i->home, "number"));
    bk_set(row, "host", bk_share(i->home, "host"));
    bk_set(row, "lost", bk_share(i->home, "lost"));
    bk_set(row, "to", bk_share(i->policy, "to"));
    bk_set(row, "path", bk_share(i->policy, "path"));
    bk_set(row, "targetExists",
           json_boolean(bk_target_exists(c->env, bk_text(i->policy, "to"))));
    bk_set(row, "repository", bk_share(i->ledger, "repository"));
    bk_set(row, "next", time_text(i->next_ms));
    bk_set(row, "overdue", json_boolean(i->is_overdue));
    bk_set(row, "backups", public_parts(json_object_get(i->ledger, "backups"), NULL));
    bk_set(row, "last", public_part(json_object_get(i->ledger, "last")));
    bk_set(row, "trial", public_part(json_object_get(i->ledger, "trial")));
    mu_auto_free char *shrunk = bk_sizes_problem(i->ledger, bk_text(i->home, "app"));
    bk_set(row, "shrunk", json_string(shrunk));
    bk_set(row, "lacks", bk_coverage_gaps(c->env, bk_text(i->home, "app")));
    json_array_append_new(c->out, row);
}

static void
on_backups(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    if (!bk_is_for_me(arg, x, on_backups)) {
        return;
    }
    json_auto_t *instances = json_array(), *records = bk_operations_list(arg);
    struct call c = {arg, x, req->principal, .out = instances};
    char id[MU_APP_ID_MAX];
    int len = mu_http_query_get(req->query, "app", 0, id, sizeof(id));
    set_app(&c, len > 0 ? id : "");
    json_auto_t *policy = c.app[0] != '\0' ? bk_policy(arg, c.app) : NULL;
    json_auto_t *lenders = policy == NULL && is_allowed(&c, MU_ACTION_VIEW_APPS, c.app)
                               ? bk_coverage_lenders(arg, c.app)
                               : NULL;
    c.lenders = lenders;
    if (len < 0 && len != MU_E_NOT_FOUND) {
        bk_refuse(arg, x, 400, "The parameter 'app' is not the id of an app or a group.");
    } else if (!bk_instances_each(arg, list_instance, &c)) {
        bk_refuse(arg, x, 503, "The leader has not loaded the apps. Try again.");
    } else {
        bk_reply(arg, x, 200,
                 json_pack("{s:O,s:o}", "instances", instances, "operations",
                           public_parts(records, &c)));
    }
}

/* ---- answers that wait for the store ---- */

struct receipt {
    struct bk_env *env;
    struct mu_http_exchange *x;
    int status;
    json_t *body;
    size_t open_count;
    struct mu_error err;
};

static void on_receipt(void *arg, int status, const char *text)
{
    struct receipt *r = arg;
    if (status < 0) {
        (void)mu_fail(&r->err, status, "%s", text != NULL ? text : mu_strerror(status));
    }
    if (--r->open_count > 0) {
        return;
    }
    if (r->err.code < 0) {
        /* Clients repeat a request after 503, and this one may still take effect. */
        bk_refuse(r->env, r->x, 500,
                  "The request may not have been stored: %s. 'muster volume backups' "
                  "shows what is under way.",
                  r->err.text);
        json_decref(r->body);
    } else {
        bk_reply(r->env, r->x, r->status, r->body);
    }
    free(r);
}

static void
reply_when_stored(const struct call *c, const json_t *records, int status, json_t *body)
{
    struct receipt *r = MU_NEW(struct receipt);
    *r = (struct receipt){c->env, c->x, status, body, .open_count = 1};
    for (size_t i = 0; i < json_array_size(records); i++) {
        r->open_count +=
            bk_record_store(c->env, BK_OPERATIONS, json_array_get(records, i), on_receipt,
                            r, &r->err) == 0;
    }
    on_receipt(r, 0, NULL);
}

/* A lost cluster can use a backup only if its target also has the app and its secrets. */
static const char *save_after(const struct bk_env *env, const json_t *operation)
{
    if (!bk_is(operation, "kind", "backup") || !bk_is(operation, "state", "done")) {
        return NULL;
    }
    json_auto_t *homes = bk_homes(env, bk_text(operation, "app"));
    json_auto_t *policy = bk_policy(env, bk_text(operation, "app"));
    /* A new leader saves as soon as it has loaded the apps. */
    return homes == NULL ? "saving"
                         : bk_target_save_since(env, bk_text(policy, "to"),
                                                bk_number(operation, "ended"));
}

static void
on_operation(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    if (!bk_is_for_me(arg, x, on_operation)) {
        return;
    }
    const struct call c = {arg, x, .principal = req->principal};
    json_auto_t *records = bk_operations_list(arg);
    json_t *r = bk_find(records, "id", req->params[0]);
    if (r == NULL || !is_listed(&c, r)) {
        bk_refuse(arg, x, 404, "There is no operation '%.64s'.", req->params[0]);
    } else if (strcmp(req->method, "GET") == 0 || bk_number(r, "ended") != 0) {
        json_t *out = public_part(r);
        bk_set(out, "cluster", json_string(save_after(arg, r)));
        bk_reply(arg, x, 200, out);
    } else if (bk_flag(r, "ending")) {
        /* A write of this record would replace the one with the result. */
        bk_refuse(arg, x, 503, "The operation is storing its result. Try again.");
    } else if (may_order(&c, r, bk_text(r, "app"))) {
        json_auto_t *one = json_pack("[O]", r);
        bk_set(r, "cancelled", json_string("it was cancelled"));
        bk_operations_wake(arg);
        reply_when_stored(&c, one, 200, public_part(r));
    }
}

/* ---- new operations ---- */

/* Return a member of the wish that this valid kind does not take, or NULL. */
static const char *useless_member(const json_t *wish, const char *kind)
{
    static const struct {
        const char *key, *kinds;
    } members[] = {{"backup", "verify restore"},
                   {"node", "verify restore move"},
                   {"force", "restore move"},
                   {"acceptSize", "backup"},
                   {"emptyRest", "restore"}};
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        const json_t *value = json_object_get(wish, members[i].key);
        if (value != NULL && !json_is_false(value) &&
            strstr(members[i].kinds, kind) == NULL) {
            return members[i].key;
        }
    }
    return NULL;
}

static int check_wish(json_t *wish, struct mu_error *err)
{
    const char *kind = "", *other, *backup = NULL, *node = NULL;
    int flag;
    json_error_t why;
    if (wish == NULL) {
        return mu_fail(err, MU_E_INVALID, "The body must be JSON of at most 8 KiB");
    }
    if (json_unpack_ex(wish, &why, JSON_STRICT, "{s:s,s:s,s?s,s?s,s?s,s?b,s?b,s?b}",
                       "kind", &kind, "app", &other, "instance", &other, "backup",
                       &backup, "node", &node, "force", &flag, "acceptSize", &flag,
                       "emptyRest", &flag) < 0) {
        return mu_fail(
            err, MU_E_INVALID,
            "The body needs the texts 'kind' and 'app', and may have the texts "
            "'instance', 'backup' and 'node', and the booleans 'force', 'acceptSize' and "
            "'emptyRest': %s",
            why.text);
    }
    bool reads = strcmp(kind, "restore") == 0 || strcmp(kind, "verify") == 0;
    bool saves = strcmp(kind, "backup") == 0;
    if (!reads && !saves && strcmp(kind, "move") != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'kind' must be backup, verify, restore or move");
    }
    const char *useless = useless_member(wish, kind);
    if (useless != NULL) {
        return mu_fail(err, MU_E_INVALID, "A %s takes no '%s'", kind, useless);
    }
    size_t digits = backup != NULL ? strspn(backup, "0123456789abcdef") : 0;
    return backup == NULL || strcmp(backup, "latest") == 0 ||
                   (digits >= 4 && digits <= 64 && backup[digits] == '\0')
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "'backup' must be 'latest', or an id that 'muster volume "
                         "backups' shows");
}

/* Replace a host's name in `node` with its agent's id. */
static int resolve_node(const struct call *c, json_t *wish, struct mu_error *err)
{
    if (json_object_get(wish, "node") == NULL) {
        return 0;
    }
    const char *node = bk_text(wish, "node");
    json_auto_t *agents = bk_agents(c->env, NULL);
    const json_t *found = NULL;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *a = json_array_get(agents, i);
        if (!bk_is(a, "id", node) && !bk_is(a, "host", node)) {
            continue;
        }
        if (found != NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "Several agents are on '%s'. Give an agent's id", node);
        }
        found = a;
    }
    if (found == NULL) {
        return mu_fail(err, MU_E_CONFLICT,
                       "No connected host is called '%s'. See 'muster node list'", node);
    }
    bk_set(wish, "node", bk_share(found, "id"));
    return 0;
}

static int check_app(const struct call *c, const json_t *wish, struct mu_error *err)
{
    struct mu_app *app = c->app[0] != '\0' ? bk_app(c->env, c->app) : NULL;
    if (app == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "App '%s' does not exist", c->app);
    }
    bool has_backup = app->backup_json != NULL;
    mu_app_unref(app);
    json_auto_t *lenders = bk_coverage_lenders(c->env, c->app);
    const char *lender = json_object_iter_key(json_object_iter(lenders));
    if (!has_backup && lender != NULL && !bk_is(wish, "kind", "move")) {
        return mu_fail(err, MU_E_CONFLICT,
                       "%s has no member 'backup'. The volumes that it borrows are saved "
                       "with %s, so name that app",
                       c->app, lender);
    }
    return has_backup || bk_is(wish, "kind", "move")
               ? 0
               : mu_fail(
                     err, MU_E_CONFLICT,
                     "%s has no member 'backup', which names the target of its backups",
                     c->app);
}

/* Remove the homes that the wish does not mean. */
static int choose_homes(const struct call *c,
                        const json_t *wish,
                        json_t *homes,
                        struct mu_error *err)
{
    const char *named = bk_text(wish, "instance");
    bool restores = bk_is(wish, "kind", "restore");
    size_t count = json_array_size(homes);
    if (count == 0 && restores && named[0] == '\0') {
        return json_array_append_new(homes, json_pack("{s:s}", "app", c->app));
    }
    /* A backup's id belongs to one instance. */
    bool has_id = !bk_is(wish, "backup", "") && !bk_is(wish, "backup", "latest");
    bool takes_many = !has_id && !bk_is(wish, "kind", "move");
    for (size_t i = count; i-- > 0;) {
        const json_t *h = json_array_get(homes, i);
        bool is_meant =
            named[0] != '\0'
                ? bk_is(h, "id", named) ||
                      bk_find(json_object_get(h, "volumes"), "id", named) != NULL
                : count == 1 || (takes_many && (!restores || bk_flag(h, "lost")));
        if (!is_meant) {
            json_array_remove(homes, i);
        }
    }
    if (json_array_size(homes) > 0) {
        return 0;
    }
    return count > 1 && named[0] == '\0'
               ? mu_fail(err, MU_E_CONFLICT,
                         "%s has %zu instances. Name a volume that 'muster volume list' "
                         "shows",
                         c->app, count)
               : mu_fail(err, MU_E_NOT_FOUND, "%s has no %s volume", c->app,
                         count > 0 ? "such" : "persistent");
}

/* A backup of an app also saves the holders from which it borrows. Return their homes. */
static json_t *homes_of_holders(const struct call *c, const json_t *wish)
{
    bool is_whole = bk_is(wish, "kind", "backup") && bk_is(wish, "instance", "") &&
                    !bk_flag(wish, "acceptSize");
    json_auto_t *lenders = is_whole ? bk_coverage_lenders(c->env, c->app) : NULL;
    const char *id;
    json_t *is_holder, *all = json_array();
    json_object_foreach (lenders, id, is_holder) {
        if (json_is_true(is_holder) && is_allowed(c, MU_ACTION_CHANGE_APPS, id)) {
            json_auto_t *homes = bk_homes(c->env, id);
            json_array_extend(all, homes);
        }
    }
    return all;
}

/* Turn the app's homes into those that get an operation. */
static int
resolve_wish(const struct call *c, json_t *wish, json_t *homes, struct mu_error *err)
{
    json_auto_t *held = homes_of_holders(c, wish);
    int rc = check_app(c, wish, err);
    /* An app with volumes of its own must not look saved when only its holder is. */
    bool has_own = json_array_size(held) == 0 || rc == 0;
    for (size_t i = 0; i < json_array_size(homes); i++) {
        has_own |=
            bk_coverage_has_data(json_object_get(json_array_get(homes, i), "volumes"));
    }
    if (has_own) {
        rc = rc < 0 ? rc : resolve_node(c, wish, err);
        rc = rc < 0 ? rc : choose_homes(c, wish, homes, err);
    } else {
        rc = json_array_clear(homes);
    }
    return rc < 0 ? rc : json_array_extend(homes, held);
}

static int check_queue(const struct call *c,
                       const json_t *wish,
                       const json_t *homes,
                       struct mu_error *err)
{
    size_t own = 0, count = json_array_size(homes);
    for (size_t i = 0; i < count; i++) {
        const json_t *h = json_array_get(homes, i);
        const struct bk_operation *o = bk_operation_of(c->env, h, "restore");
        o = o != NULL ? o : bk_operation_of(c->env, h, "move");
        if (o != NULL) {
            return mu_fail(
                err, MU_E_CONFLICT,
                "A %s of %s is under way. Wait, or run 'muster volume cancel %s'",
                bk_text(o->record, "kind"), bk_text(h, "app"), bk_text(o->record, "id"));
        }
        if (bk_is(wish, "kind", "move") ? bk_is(h, "agent", bk_text(wish, "node"))
                                        : bk_number(h, "number") == UINT32_MAX) {
            return mu_fail(err, MU_E_CONFLICT,
                           bk_is(wish, "kind", "move")
                               ? "The instance is on %s already"
                               : "The volumes on %s are not ready yet",
                           bk_text(h, "host"));
        }
    }
    /* One app must not fill the queue of all. */
    mu_list_each (struct bk_operation, o, &c->env->leader->operations, link) {
        own += bk_find(homes, "app", bk_text(o->record, "app")) != NULL;
    }
    return own >= BK_OPERATIONS_MAX / 4 + 8 ||
                   c->env->leader->operation_count + count > BK_OPERATIONS_MAX
               ? mu_fail(err, MU_E_CONFLICT,
                         "Too many operations would wait. Try again later, or name one "
                         "instance")
               : 0;
}

static void
on_new_operation(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    if (!bk_is_for_me(arg, x, on_new_operation)) {
        return;
    }
    struct call c = {arg, x, .principal = req->principal};
    struct mu_error err;
    json_auto_t *wish =
        req->body_len <= WISH_BYTES_MAX
            ? json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL)
            : NULL;
    if (check_wish(wish, &err) < 0) {
        bk_refuse(arg, x, 400, "%s.", err.text);
        return;
    }
    set_app(&c, bk_text(wish, "app"));
    if (!may_order(&c, wish, c.app)) {
        return;
    }
    json_auto_t *homes = bk_homes(arg, c.app), *records = json_array();
    /* The ledgers must know their instances before an operation uses them. */
    if (homes == NULL || !bk_instances_each(arg, NULL, NULL)) {
        bk_refuse(arg, x, 503, "The leader has not loaded the apps. Try again.");
        return;
    }
    int rc = resolve_wish(&c, wish, homes, &err);
    rc = rc < 0 ? rc : check_queue(&c, wish, homes, &err);
    if (rc < 0) {
        bk_refuse(arg, x, rc == MU_E_NOT_FOUND ? 404 : 409, "%s.", err.text);
        return;
    }
    for (size_t i = 0; i < json_array_size(homes); i++) {
        json_t *r =
            bk_operation_record(arg, bk_text(wish, "kind"), json_array_get(homes, i));
        bk_set(r, "backup",
               bk_is(wish, "backup", "latest") ? NULL : bk_share(wish, "backup"));
        bk_set(r, "named", bk_share(r, "backup"));
        if (bk_is(wish, "kind", "restore")) {
            bk_set(r, "lost", bk_share(json_array_get(homes, i), "lost"));
        }
        bk_set(r, "node", bk_share(wish, "node"));
        bk_set(r, "force", bk_share(wish, "force"));
        bk_set(r, "acceptSize", bk_share(wish, "acceptSize"));
        bk_set(r, "emptyRest", bk_share(wish, "emptyRest"));
        bk_set(r, "user", json_string(req->principal));
        bk_operations_add(arg, r, true);
        json_array_append_new(records, r);
    }
    reply_when_stored(&c, records, 202,
                      json_pack("{s:o}", "operations", public_parts(records, NULL)));
}

int bk_operation_routes_add(struct bk_env *env, struct mu_error *err)
{
    static const char all[] = BK_PATH "/operations", one[] = BK_PATH "/operations/{id}";
    int rc = bk_serve(env, "GET", BK_PATH, MU_ACTION_VIEW_APPS, on_backups, err);
    rc = rc < 0
             ? rc
             : bk_serve(env, "POST", all, MU_ACTION_CHANGE_APPS, on_new_operation, err);
    rc = rc < 0 ? rc : bk_serve(env, "GET", one, MU_ACTION_VIEW_APPS, on_operation, err);
    return rc < 0
               ? rc
               : bk_serve(env, "DELETE", one, MU_ACTION_CHANGE_APPS, on_operation, err);
}
