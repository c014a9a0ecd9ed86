/* See routes.h. */
#include "leader/routes.h"

#include <muster/time.h>

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/compose/volumes.h"
#include "kit/administrator.h"
#include "kit/alloc.h"
#include "leader/coverage.h"
#include "leader/names.h"
#include "leader/operations.h"
#include "leader/origins.h"
#include "leader/schedule.h"
#include "leader/series.h"
#include "leader/sizes.h"
#include "peers/older/masters.h"
#include "rights/walls.h"
#include "targets/targets.h"

enum { WISH_BYTES_MAX = 8192, SHORT_ID_LEN = 8 };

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
    bool replaces = plug_has_text(wish, WISH.kind, "restore") ||
                    plug_has_text(wish, WISH.kind, "move") ||
                    plug_has_text(wish, WISH.kind, "delete") ||
                    plug_get_flag(wish, WISH.acceptSize);
    const char *lacking = !is_allowed(c, MU_ACTION_CHANGE_APPS, app) ? "change_apps"
                          : replaces && !is_allowed(c, MU_ACTION_RESTORE_VOLUMES, app)
                              ? "restore_volumes"
                              : NULL;
    if (lacking != NULL && plug_has_role(c->principal)) {
        bk_refuse(c->env, c->x, 403,
                  "You need the role %s for %s. 'muster whoami' shows your role.",
                  replaces ? "operator" : "deployer", app);
        return false;
    }
    if (lacking != NULL) {
        bk_refuse(c->env, c->x, 403, "You need the permission %s for %s.", lacking, app);
        return false;
    }
    /* A backup may hold what the group wrote before the app got its way to the host. */
    struct plug_viewer viewer;
    MU_AUTO_BUF(why, 4096);
    plug_viewer_init_person(&viewer, c->env->host, c->env->core, c->principal);
    int status = plug_has_text(wish, WISH.kind, "restore")
                     ? plug_wall_data_refusal(&viewer, app, &why)
                     : 0;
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
    const char *const plain[] = {
        OPERATION.id.key,       OPERATION.kind.key,   OPERATION.app.key,
        OPERATION.instance.key, OPERATION.from.key,   OPERATION.to.key,
        OPERATION.state.key,    OPERATION.note.key,   OUTCOME.ok.key,
        OPERATION.reason.key,   OPERATION.backup.key, OPERATION.bytes.key,
        OPERATION.pauseMs.key,  OUTCOME.pruning.key,  OUTCOME.host.key,
        OUTCOME.checked.key,    OPERATION.down.key,   OPERATION.of.key};
    const char *const times[] = {OUTCOME.time.key, OPERATION.began.key,
                                 OPERATION.ended.key};
    json_t *out = record != NULL ? json_object() : NULL;
    for (size_t i = 0; i < MU_COUNT_OF(plain); i++) {
        json_object_set(out, plain[i], json_object_get(record, plain[i]));
    }
    for (size_t i = 0; i < MU_COUNT_OF(times); i++) {
        json_object_set_new(out, times[i], time_text(plug_number(record, times[i])));
    }
    return out;
}

/* The names of the volumes in the newest backup, or NULL if they are unknown. */
static json_t *list_saved_volumes(const json_t *ledger)
{
    const char *name;
    const json_t *bytes;
    json_t *volumes = plug_get(ledger, LEDGER.volumes);
    json_t *names = volumes != NULL ? json_array() : NULL;
    json_object_foreach (volumes, name, bytes) {
        json_array_append_new(names, json_string(name));
    }
    return names;
}

static bool is_listed(const struct call *c, const json_t *object)
{
    const char *app = plug_get_text(object, INSTANCE.app);
    size_t len = strlen(c->app);
    bool is_below =
        strncmp(app, c->app, len) == 0 && (app[len] == '\0' || app[len] == '/');
    return (is_below || json_object_get(c->lenders, app) != NULL) &&
           is_allowed(c, MU_ACTION_VIEW_APPS, app);
}

static json_t *public_operation(const struct bk_env *env, const json_t *record)
{
    json_t *out = public_part(record);
    bk_names_add(env, out);
    return out;
}

/* With c, only the records that the request selects. */
static json_t *
public_operations(const struct bk_env *env, const json_t *records, const struct call *c)
{
    json_t *out = json_array();
    for (size_t i = 0; i < json_array_size(records); i++) {
        if (c == NULL || is_listed(c, json_array_get(records, i))) {
            json_array_append_new(out, public_operation(env, json_array_get(records, i)));
        }
    }
    return out;
}

static void describe_ledger(json_t *row, const json_t *ledger)
{
    size_t i;
    const json_t *backup;
    json_t *backups = json_array();
    json_array_foreach (plug_get(ledger, LEDGER.backups), i, backup) {
        json_array_append_new(backups, public_part(backup));
    }
    plug_set(row, INSTANCE_ROW.repository, plug_share(ledger, LEDGER.repository));
    plug_set(row, INSTANCE_ROW.backups, backups);
    plug_set(row, INSTANCE_ROW.volumes, list_saved_volumes(ledger));
    plug_set(row, INSTANCE_ROW.sources, plug_share(ledger, LEDGER.sources));
}

static bool is_idle_home(const struct bk_env *env, const json_t *home)
{
    if (plug_get_flag(home, HOME.wanted)) {
        return false;
    }
    /* A renamed service writes to the volumes of its former app. */
    struct mu_app *app = bk_app(env, plug_get_text(home, HOME.app));
    bool is_idle = app != NULL && !plug_is_retired_owner(app);
    mu_app_unref(app);
    return is_idle;
}

static void name_home(const struct bk_env *env, json_t *row, const json_t *home)
{
    plug_set(row, INSTANCE_ROW.app, plug_share(home, HOME.app));
    plug_set(row, INSTANCE_ROW.instance, plug_share(home, HOME.id));
    plug_set(row, INSTANCE_ROW.number, plug_share(home, HOME.number));
    plug_set(row, INSTANCE_ROW.host, plug_share(home, HOME.host));
    plug_set(row, INSTANCE_ROW.lost, plug_share(home, HOME.lost));
    plug_set(row, INSTANCE_ROW.idle, json_boolean(is_idle_home(env, home)));
}

/* Without rows, the other instances of a shared series would seem to have no backup. */
static void list_standbys(const struct call *c, json_t *row)
{
    json_auto_t *homes = bk_homes(c->env, plug_get_text(row, INSTANCE_ROW.app));
    for (size_t i = 0; i < json_array_size(homes); i++) {
        const json_t *home = json_array_get(homes, i);
        if (!plug_has_text(home, HOME.id, plug_get_text(row, INSTANCE_ROW.instance))) {
            json_t *copy = json_copy(row);
            name_home(c->env, copy, home);
            plug_set(copy, INSTANCE_ROW.standby, json_true());
            json_array_append_new(c->out, copy);
        }
    }
}

static void list_instance(void *arg, const struct bk_instance *i)
{
    const struct call *c = arg;
    if (!is_listed(c, i->home)) {
        return;
    }
    json_t *row = json_object();
    name_home(c->env, row, i->home);
    plug_set(row, INSTANCE_ROW.to, plug_share(i->policy, POLICY.to));
    plug_set(row, INSTANCE_ROW.path, plug_share(i->policy, POLICY.path));
    plug_set(row, INSTANCE_ROW.targetExists,
             json_boolean(bk_target_exists(c->env, plug_get_text(i->policy, POLICY.to))));
    describe_ledger(row, i->ledger);
    bk_names_add(c->env, row);
    plug_set(row, INSTANCE_ROW.next, time_text(i->next_ms));
    plug_set(row, INSTANCE_ROW.overdue, json_boolean(i->is_overdue));
    plug_set(row, INSTANCE_ROW.last, public_part(plug_get(i->ledger, LEDGER.last)));
    plug_set(row, INSTANCE_ROW.trial, public_part(plug_get(i->ledger, LEDGER.trial)));
    mu_auto_free char *shrunk =
        bk_sizes_problem(i->ledger, plug_get_text(i->home, HOME.app));
    plug_set(row, INSTANCE_ROW.shrunk, json_string(shrunk));
    plug_set(row, INSTANCE_ROW.lacks,
             bk_coverage_gaps(c->env, plug_get_text(i->home, HOME.app)));
    json_array_append_new(c->out, row);
    if (plug_get_flag(i->policy, POLICY.followsRole)) {
        list_standbys(c, row);
    }
}

/* The backups of apps that are deleted, or that have lost their member `backup`. */
static json_t *list_former(const struct call *c)
{
    const char *name;
    json_t *ledger, *rows = json_array();
    json_object_foreach (c->env->leader->ledgers, name, ledger) {
        json_auto_t *row = bk_origin_of_ledger(ledger);
        if (json_array_size(plug_get(ledger, LEDGER.backups)) > 0 && is_listed(c, row) &&
            bk_find(c->out, INSTANCE_ROW.repository,
                    plug_get_text(ledger, LEDGER.repository)) == NULL) {
            describe_ledger(row, ledger);
            json_array_append(rows, row);
        }
    }
    return rows;
}

static void
on_backups(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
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
                 json_pack("{s:O,s:o,s:o}", "instances", instances, "former",
                           list_former(&c), "operations",
                           public_operations(arg, records, &c)));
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
        r->open_count++;
        bk_record_store(c->env, BK_OPERATIONS, json_array_get(records, i), on_receipt, r);
    }
    on_receipt(r, 0, NULL);
}

/* A lost cluster can use a backup only if its target also has the app and its secrets. */
static const char *save_after(const struct bk_env *env, const json_t *operation)
{
    if (!plug_has_text(operation, OPERATION.kind, "backup") ||
        !plug_has_text(operation, OPERATION.state, "done")) {
        return NULL;
    }
    json_auto_t *homes = bk_homes(env, plug_get_text(operation, OPERATION.app));
    json_auto_t *policy = bk_policy(env, plug_get_text(operation, OPERATION.app));
    /* A new leader saves as soon as it has loaded the apps. */
    return homes == NULL
               ? "saving"
               : bk_target_save_since(env, plug_get_text(policy, POLICY.to),
                                      plug_get_number(operation, OPERATION.ended));
}

static void
on_operation(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct call c = {arg, x, .principal = req->principal};
    json_auto_t *records = bk_operations_list(arg);
    json_t *r = bk_find(records, OPERATION.id, req->params[0]);
    if (r == NULL || !is_listed(&c, r)) {
        bk_refuse(arg, x, 404, "There is no operation '%.64s'.", req->params[0]);
    } else if (strcmp(req->method, "GET") == 0 ||
               plug_get_number(r, OPERATION.ended) != 0) {
        json_t *out = public_operation(arg, r);
        plug_set(out, OPERATION_ROW.cluster, json_string(save_after(arg, r)));
        bk_reply(arg, x, 200, out);
    } else if (plug_get_flag(r, OPERATION.ending)) {
        /* A write of this record would replace the one with the result. */
        bk_refuse(arg, x, 503, "The operation is storing its result. Try again.");
    } else if (may_order(&c, r, plug_get_text(r, OPERATION.app))) {
        json_auto_t *one = json_pack("[O]", r);
        plug_set(r, OPERATION.cancelled, json_string("it was cancelled"));
        bk_operations_wake(arg);
        reply_when_stored(&c, one, 200, public_operation(arg, r));
    }
}

/* An operation ends when its instance has started. Its client then waits for the
 * services, as after a release, and reports if they do not get ready. */
static void
on_failure(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct call c = {arg, x, .principal = req->principal};
    json_auto_t *body = json_loadb(req->body, req->body_len, 0, NULL);
    json_t *r = bk_find(c.env->leader->ended, OPERATION.id, req->params[0]);
    const char *unready = NULL;
    if (r == NULL || !is_listed(&c, r) ||
        !plug_has_text(r, OPERATION.user, c.principal != NULL ? c.principal : "") ||
        (!plug_has_text(r, OPERATION.kind, "restore") &&
         !plug_has_text(r, OPERATION.kind, "move"))) {
        bk_refuse(arg, x, 404, "There is no finished restore or move '%.64s' of yours.",
                  req->params[0]);
    } else if (json_unpack(body, "{s?s !}", WISH.app.key, &unready) < 0) {
        bk_refuse(arg, x, 400,
                  "The body must be an object. It may have the ID of an unready "
                  "service as 'app'.");
    } else {
        json_auto_t *one = json_pack("[O]", r);
        bk_operation_note_unready(arg, r, unready);
        reply_when_stored(&c, one, 200, public_operation(arg, r));
    }
}

/* ---- new operations ---- */

/* Return a member of the wish that this valid kind does not take, or NULL. */
static const char *useless_member(const json_t *wish, const char *kind)
{
    const struct {
        const char *key, *kinds;
    } members[] = {{WISH.backup.key, "verify restore delete"},
                   {WISH.instance.key, "backup verify restore move"},
                   {WISH.node.key, "verify restore move"},
                   {WISH.force.key, "restore move delete"},
                   {WISH.acceptSize.key, "backup"},
                   {WISH.of.key, "restore"},
                   {WISH.parts.key, "restore"},
                   {WISH.emptyRest.key, "restore"}};
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        const json_t *value = json_object_get(wish, members[i].key);
        if (value != NULL && !json_is_false(value) &&
            strstr(members[i].kinds, kind) == NULL) {
            return members[i].key;
        }
    }
    return NULL;
}

/* Each key is a volume, or the only key is a path in one. The agent checks the paths. */
static bool has_valid_parts(const json_t *wish)
{
    const char *to;
    json_t *from, *parts = plug_get(wish, WISH.parts);
    bool is_valid = parts == NULL || json_object_size(parts) > 0;
    json_object_foreach (parts, to, from) {
        is_valid &= json_string_length(from) > 0 &&
                    (strchr(to, '/') == NULL || json_object_size(parts) == 1);
    }
    return is_valid;
}

static int check_wish(json_t *wish, struct mu_error *err)
{
    const char *kind = "", *other, *backup = NULL, *node = NULL;
    int flag;
    json_t *parts;
    json_error_t why;
    if (wish == NULL) {
        return mu_fail(err, MU_E_INVALID, "The body must be JSON of at most 8 KiB");
    }
    if (json_unpack_ex(
            wish, &why, JSON_STRICT, "{s:s,s:s,s?s,s?s,s?s,s?b,s?b,s?b,s?s,s?o,s?b}",
            WISH.kind.key, &kind, WISH.app.key, &other, WISH.instance.key, &other,
            WISH.backup.key, &backup, WISH.node.key, &node, WISH.force.key, &flag,
            WISH.acceptSize.key, &flag, WISH.emptyRest.key, &flag, WISH.of.key, &other,
            WISH.parts.key, &parts, WISH.dryRun.key, &flag) < 0) {
        return mu_fail(
            err, MU_E_INVALID,
            "The body needs the texts 'kind' and 'app', and may have the texts "
            "'instance', 'backup', 'of' and 'node', the object 'parts', and the "
            "booleans 'force', 'acceptSize', 'emptyRest' and 'dryRun': %s",
            why.text);
    }
    if (!has_valid_parts(wish)) {
        return mu_fail(
            err, MU_E_INVALID,
            "'parts' must map volumes, or one path in a volume, to paths in the backup");
    }
    bool reads = strcmp(kind, "restore") == 0 || strcmp(kind, "verify") == 0;
    bool saves = strcmp(kind, "backup") == 0;
    bool deletes = strcmp(kind, "delete") == 0;
    if (!reads && !saves && !deletes && strcmp(kind, "move") != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'kind' must be backup, verify, restore, move or delete");
    }
    const char *useless = useless_member(wish, kind);
    if (useless != NULL) {
        return mu_fail(err, MU_E_INVALID, "A %s takes no '%s'", kind, useless);
    }
    size_t digits = backup != NULL ? strspn(backup, "0123456789abcdef") : 0;
    if (deletes && digits != SHORT_ID_LEN) {
        return mu_fail(err, MU_E_INVALID,
                       "'backup' must be a whole id that 'muster volume backups' shows");
    }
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
    if (plug_get(wish, WISH.node) == NULL) {
        return 0;
    }
    const char *node = plug_get_text(wish, WISH.node);
    json_auto_t *agents = bk_agents(c->env, NULL);
    const json_t *found = NULL;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *a = json_array_get(agents, i);
        if (!plug_has_text(a, AGENT.id, node) && !plug_has_text(a, AGENT.host, node)) {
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
    plug_set(wish, WISH.node, plug_share(found, AGENT.id));
    return 0;
}

static int check_app(const struct call *c, const json_t *wish, struct mu_error *err)
{
    struct mu_app *app = c->app[0] != '\0' ? bk_app(c->env, c->app) : NULL;
    if (app == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "App '%s' does not exist", c->app);
    }
    bool has_backup = app->backup_json != NULL ||
                      (plug_get(wish, WISH.of) != NULL && app->disk_count > 0);
    mu_app_unref(app);
    json_auto_t *lenders = bk_coverage_lenders(c->env, c->app);
    const char *lender = json_object_iter_key(json_object_iter(lenders));
    if (!has_backup && lender != NULL && plug_get(wish, WISH.of) != NULL) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "%s has only shared volumes. Name the two projects instead of their services",
            c->app);
    }
    if (!has_backup && lender != NULL && !plug_has_text(wish, WISH.kind, "move")) {
        return mu_fail(err, MU_E_CONFLICT,
                       "%s has no field 'backup'. Its shared volumes are saved with %s, "
                       "so name that app: muster volume %s %s",
                       c->app, lender, plug_get_text(wish, WISH.kind), lender);
    }
    if (!has_backup && plug_get(wish, WISH.of) != NULL) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "%s has no volume of its own. Name the app that 'muster volume list' shows",
            c->app);
    }
    return has_backup || plug_has_text(wish, WISH.kind, "move")
               ? 0
               : mu_fail(err, MU_E_CONFLICT,
                         "%s has no field 'backup', which names the target of its "
                         "backups. 'muster volume backups' shows the apps that have some",
                         c->app);
}

/* Remove the homes that the wish does not mean. */
static int choose_homes(const struct call *c,
                        const json_t *wish,
                        json_t *homes,
                        struct mu_error *err)
{
    const char *named = plug_get_text(wish, WISH.instance);
    bool restores = plug_has_text(wish, WISH.kind, "restore");
    size_t count = json_array_size(homes);
    if (count == 0 && restores && named[0] == '\0') {
        return json_array_append_new(homes, json_pack("{s:s}", HOME.app.key, c->app));
    }
    bool is_series =
        !plug_has_text(wish, WISH.kind, "move") && bk_series_is_shared(c->env, c->app);
    if (is_series && count > 0 && named[0] == '\0') {
        bk_series_choose(c->env, wish, homes);
        return 0;
    }
    if (is_series && count > 0 && plug_has_text(wish, WISH.kind, "backup")) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "The backup of %s follows the role, so name the app, and no volume", c->app);
    }
    /* A backup's id belongs to one instance. */
    bool has_id = !plug_has_text(wish, WISH.backup, "") &&
                  !plug_has_text(wish, WISH.backup, "latest");
    bool takes_many = !has_id && !plug_has_text(wish, WISH.kind, "move");
    for (size_t i = count; i-- > 0;) {
        const json_t *h = json_array_get(homes, i);
        bool is_meant =
            named[0] != '\0'
                ? plug_has_text(h, HOME.id, named) ||
                      bk_find(plug_get(h, HOME.volumes), VOLUME.id, named) != NULL
                : count == 1 ||
                      (takes_many && (!restores || plug_get_flag(h, HOME.lost)));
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
    bool is_whole = plug_has_text(wish, WISH.kind, "backup") &&
                    plug_has_text(wish, WISH.instance, "") &&
                    !plug_get_flag(wish, WISH.acceptSize);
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

/* The app's homes would also show the volumes that it has dropped. */
static bool has_own_data(const struct call *c)
{
    bool has = false;
    struct mu_app *app = bk_app(c->env, c->app);
    for (size_t i = 0; app != NULL && i < app->disk_count; i++) {
        has |= !plug_volume_is_pin(app, app->disks[i].container_path);
    }
    mu_app_unref(app);
    return has;
}

/* Turn the app's homes into those that get an operation. */
static int
resolve_wish(const struct call *c, json_t *wish, json_t *homes, struct mu_error *err)
{
    if (plug_get(wish, WISH.parts) != NULL &&
        plug_has_older_master(c->env->core, "0.7.0")) {
        return mu_fail(err, MU_E_CONFLICT,
                       "The volumes have other names than in the backup. Upgrade all "
                       "masters to version 0.7.0 first");
    }
    json_auto_t *held = homes_of_holders(c, wish);
    int rc = check_app(c, wish, err);
    /* An app with volumes of its own must not look saved when only its holder is. */
    if (json_array_size(held) == 0 || rc == 0 || has_own_data(c)) {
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
                plug_get_text(o->record, OPERATION.kind), plug_get_text(h, HOME.app),
                plug_get_text(o->record, OPERATION.id));
        }
        if (plug_has_text(wish, WISH.kind, "move")
                ? plug_has_text(h, HOME.agent, plug_get_text(wish, WISH.node))
                : plug_get_number(h, HOME.number) == UINT32_MAX) {
            return mu_fail(err, MU_E_CONFLICT,
                           plug_has_text(wish, WISH.kind, "move")
                               ? "The instance is on %s already"
                               : "The volumes on %s are not ready yet",
                           plug_get_text(h, HOME.host));
        }
    }
    /* One app must not fill the queue of all. */
    mu_list_each (struct bk_operation, o, &c->env->leader->operations, link) {
        own += bk_find(homes, HOME.app, plug_get_text(o->record, OPERATION.app)) != NULL;
    }
    return own >= BK_OPERATIONS_MAX / 4 + 8 ||
                   c->env->leader->operation_count + count > BK_OPERATIONS_MAX
               ? mu_fail(err, MU_E_CONFLICT,
                         "Too many operations would wait. Try again later, or name one "
                         "instance")
               : 0;
}

/* The scheduler refuses this only when the operation has its turn. */
static int
check_not_dropped(const struct call *c, const json_t *homes, struct mu_error *err)
{
    size_t i, k;
    const json_t *home, *volume;
    int rc = 0;
    struct mu_app *app = bk_app(c->env, c->app);
    json_array_foreach (homes, i, home) {
        json_array_foreach (plug_get(home, HOME.volumes), k, volume) {
            const char *path = plug_get_text(volume, VOLUME.name);
            if (rc == 0 && !plug_get_flag(home, HOME.lost) &&
                plug_disk_at(app, path) == NULL) {
                mu_auto_free char *name = bk_name_of_volume(c->env, c->app, path);
                rc = mu_fail(err, MU_E_CONFLICT,
                             "The instance would lose its dropped volume '%s'. Mount it "
                             "again, or run \"muster volume delete '%s'\"",
                             name, plug_get_text(volume, VOLUME.id));
            }
        }
    }
    mu_app_unref(app);
    return rc;
}

/* Returns NULL after a failure. */
static json_t *make_records(const struct call *c,
                            const json_t *wish,
                            const json_t *homes,
                            struct mu_error *err)
{
    json_auto_t *records = json_array();
    for (size_t i = 0; i < json_array_size(homes); i++) {
        json_t *r = bk_operation_record(c->env, plug_get_text(wish, WISH.kind),
                                        json_array_get(homes, i));
        plug_set(r, OPERATION.backup,
                 plug_has_text(wish, WISH.backup, "latest")
                     ? NULL
                     : plug_share(wish, WISH.backup));
        plug_set(r, OPERATION.named, plug_share(r, OPERATION.backup));
        if (plug_has_text(wish, WISH.kind, "restore")) {
            plug_set(r, OPERATION.lost, plug_share(json_array_get(homes, i), HOME.lost));
        }
        plug_set(r, OPERATION.node, plug_share(wish, WISH.node));
        plug_set(r, OPERATION.force, plug_share(wish, WISH.force));
        plug_set(r, OPERATION.acceptSize, plug_share(wish, WISH.acceptSize));
        plug_set(r, OPERATION.emptyRest, plug_share(wish, WISH.emptyRest));
        plug_set(r, OPERATION.parts, plug_share(wish, WISH.parts));
        plug_set(r, OPERATION.user, json_string(c->principal));
        plug_set(r, OPERATION.of, plug_share(wish, WISH.of));
        json_array_append_new(records, r);
        if (plug_get(wish, WISH.of) != NULL && bk_origin_choose(c->env, r, err) < 0) {
            return NULL;
        }
    }
    return json_incref(records);
}

static json_t *make_deletion(const struct call *c, json_t *wish, struct mu_error *err)
{
    /* After a failover, such a master would take the record for a backup. */
    if (plug_has_older_master(c->env->core, "0.7.0")) {
        (void)mu_fail(err, MU_E_CONFLICT, "Upgrade all masters to version 0.7.0 first");
        return NULL;
    }
    /* The app may be deleted, so the ledger stands for its home. */
    json_auto_t *homes = json_pack("[{s:s}]", HOME.app.key, c->app);
    plug_set(wish, WISH.of, bk_string(c->app));
    json_auto_t *records = make_records(c, wish, homes, err);
    if (records == NULL) {
        return NULL;
    }
    json_t *r = json_array_get(records, 0);
    plug_set(r, OPERATION.number, json_integer(bk_origin_number(r)));
    plug_set(json_array_get(homes, 0), HOME.number, plug_share(r, OPERATION.number));
    return check_queue(c, wish, homes, err) == 0 ? json_incref(records) : NULL;
}

static json_t *
make_operations(const struct call *c, json_t *wish, json_t *homes, struct mu_error *err)
{
    int rc = resolve_wish(c, wish, homes, err);
    rc = rc < 0 ? rc : check_queue(c, wish, homes, err);
    if (rc == 0 && plug_get_flag(wish, WISH.dryRun) &&
        plug_has_text(wish, WISH.kind, "restore")) {
        rc = check_not_dropped(c, homes, err);
    }
    return rc == 0 ? make_records(c, wish, homes, err) : NULL;
}

/* The person gets the origin's data, and so needs the same rights there. */
static bool may_take_origin(const struct call *c, json_t *wish)
{
    if (plug_get(wish, WISH.of) == NULL) {
        return true;
    }
    struct call origin = *c;
    set_app(&origin, plug_get_text(wish, WISH.of));
    plug_set(wish, WISH.of, bk_string(origin.app));
    if (!is_allowed(c, MU_ACTION_VIEW_APPS, origin.app)) {
        bk_refuse(c->env, c->x, 403,
                  "You may not see %s. A restore into another app needs the same "
                  "permissions for both.",
                  origin.app);
        return false;
    }
    return may_order(c, wish, origin.app);
}

bool bk_may_read_backups(struct bk_env *env,
                         struct mu_http_exchange *x,
                         const char *principal,
                         const char *app)
{
    const struct call c = {env, x, .principal = principal};
    if (!is_allowed(&c, MU_ACTION_VIEW_APPS, app)) {
        bk_refuse(env, x, 403, "You may not see %.1024s.", app);
        return false;
    }
    json_auto_t *wish = json_pack("{s:s}", WISH.kind.key, "restore");
    return may_order(&c, wish, app);
}

static void
on_new_operation(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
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
    set_app(&c, plug_get_text(wish, WISH.app));
    if (!may_order(&c, wish, c.app) || !may_take_origin(&c, wish)) {
        return;
    }
    json_auto_t *homes = bk_homes(arg, c.app);
    /* The ledgers must know their instances before an operation uses them. */
    if (homes == NULL || !bk_instances_each(arg, NULL, NULL)) {
        bk_refuse(arg, x, 503, "The leader has not loaded the apps. Try again.");
        return;
    }
    json_auto_t *records = plug_has_text(wish, WISH.kind, "delete")
                               ? make_deletion(&c, wish, &err)
                               : make_operations(&c, wish, homes, &err);
    if (records == NULL) {
        bk_refuse(arg, x, err.code == MU_E_NOT_FOUND ? 404 : 409, "%s.", err.text);
        return;
    }
    if (plug_get_flag(wish, WISH.dryRun)) {
        json_array_clear(records);
    }
    for (size_t i = 0; i < json_array_size(records); i++) {
        bk_operations_add(arg, json_array_get(records, i), true);
    }
    reply_when_stored(
        &c, records, 202,
        json_pack("{s:o}", "operations", public_operations(arg, records, NULL)));
}

int bk_operation_routes_add(struct bk_env *env, struct mu_error *err)
{
    static const char all[] = BK_PATH "/operations", one[] = BK_PATH "/operations/{id}";
    static const struct plug_route rows[] = {
        {"GET", BK_PATH, MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_backups},
        {"POST", all, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_new_operation},
        {"GET", one, MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_operation},
        {"DELETE", one, MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_operation},
        {"POST", BK_PATH "/operations/{id}/failure", MU_ACTION_CHANGE_APPS,
         PLUG_AT_LEADER, on_failure},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = env,
                                           .admit = bk_admit};
    return plug_routes_add(&env->routes, &table, err);
}
