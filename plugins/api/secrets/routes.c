/* See routes.h. */
#include "routes.h"

#include <errno.h>
#include <inttypes.h>

#include <muster/time.h>

#include "answers.h"
#include "apps/applying/guards.h"
#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "codec_variables.h"
#include "jobs.h"
#include "kit/alloc.h"
#include "kit/hops.h"
#include "kit/json_members.h"
#include "kit/no_work.h"
#include "kit/texts.h"
#include "rights/walls.h"
#include "ring.h"

enum { NAMED_JOBS_MAX = 5 };

static bool is_allowed(const struct mu_host *host,
                       const char *who,
                       enum mu_action a,
                       const char *what)
{
    return host->may(host, who, a, what);
}

/* ---- list ---- */

struct listing {
    const struct mu_host *host;
    const char *principal;
    struct mu_jw *w;
    /* The secret whose rows are being read. Its object is open if it is visible. */
    struct plug_secret_name name;
    bool is_visible;
    int64_t version_count;
    struct mu_strings apps, outdated;
    struct sec_job_users jobs;
    struct sec_variables variables;
    struct mu_map keys; /* id -> the name of a visible secret that has this key */
};

static void close_listed(struct listing *l)
{
    if (l->is_visible) {
        sec_write_texts(l->w, "apps", &l->apps);
        struct mu_strings jobs = {0};
        (void)sec_job_users_show(&l->jobs, l->name.s, l->host, l->principal, &jobs);
        sec_write_texts(l->w, "jobs", &jobs);
        mu_strings_release(&jobs);
        sec_write_texts(l->w, "outdated", &l->outdated);
        mu_jw_kv_int(l->w, "versions", l->version_count);
        mu_jw_object_end(l->w);
    }
    mu_strings_release(&l->apps);
    mu_strings_release(&l->outdated);
    l->version_count = 0;
}

static void open_listed(struct listing *l, const struct mu_secret_row *row)
{
    char time[MU_TIME_TEXT];
    struct sec_key_id key = sec_key_of_sealed(row->sealed);
    (void)snprintf(l->name.s, sizeof(l->name.s), "%s", row->name);
    mu_auto_free char *as_app = plug_format("/%s", row->name);
    l->is_visible = is_allowed(l->host, l->principal, MU_ACTION_VIEW_APPS, as_app) ||
                    is_allowed(l->host, l->principal, MU_ACTION_USE_SECRETS, row->name) ||
                    is_allowed(l->host, l->principal, MU_ACTION_SET_SECRETS, row->name);
    if (!l->is_visible) {
        return;
    }
    mu_time_format(row->set_ms, time);
    mu_jw_object_begin(l->w);
    mu_jw_kv_string(l->w, "name", row->name);
    mu_jw_kv_string(l->w, "version", row->version);
    mu_jw_kv_string(l->w, "set", time);
    mu_jw_kv_string(l->w, "key", key.s);
    sec_variables_write(&l->variables, row, l->w);
    if (mu_map_get(&l->keys, key.s) == NULL) {
        mu_map_put(&l->keys, key.s, plug_strdup(row->name));
    }
}

static void list_row(void *arg, const void *data)
{
    struct listing *l = arg;
    const struct mu_secret_row *row = data;
    if (strcmp(row->name, l->name.s) != 0) {
        close_listed(l);
        open_listed(l, row);
    }
    for (size_t i = 0; l->is_visible && i < row->users->count; i++) {
        const char *id = row->users->v[i];
        if (is_allowed(l->host, l->principal, MU_ACTION_VIEW_APPS, id)) {
            mu_strings_add(&l->apps, id);
            if (l->version_count > 0 && !plug_is_registry_secret(row->name)) {
                mu_strings_add(&l->outdated, id);
            }
        }
    }
    l->version_count++;
}

void sec_on_list(void *routes,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req)
{
    struct sec_routes *r = routes;
    struct sec_answer a;
    struct sec_key_id own = sec_ring_present(r->keys->key_path);
    struct listing l = {.host = r->host, .principal = req->principal, .w = &a.w};
    sec_keys_survey(r->keys);
    sec_answer_begin(&a);
    plug_kv_nonempty(&a.w, "key", own.s);
    plug_kv_array(&a.w, "secrets");
    int rc = sec_job_users_read(r->host, &l.jobs);
    bool lacks_jobs = rc == MU_E_CORRUPT;
    l.variables = (struct sec_variables){
        .keys = r->keys, .principal = req->principal, .jobs = &l.jobs};
    if (rc == 0 || lacks_jobs) {
        sec_variables_read(&l.variables);
        rc = r->core->query(r->core, MU_Q_SECRETS, NULL, list_row, &l);
    }
    close_listed(&l);
    sec_variables_release(&l.variables);
    sec_job_users_release(&l.jobs);
    mu_jw_array_end(&a.w);
    plug_kv_array(&a.w, "problems");
    sec_keys_write_problems(r->keys, &a.w);
    if (lacks_jobs) {
        mu_jw_string(&a.w,
                     "The store of the jobs cannot be read, so the list names no jobs.");
    }
    mu_map_foreach (e, &l.keys) {
        bool opens = plug_is_listed(&r->keys->own, e->key);
        if (r->keys->rotation == NULL &&
            strcmp(e->key, opens ? own.s : r->keys->wanted.s) != 0) {
            mu_auto_free char *text = plug_format(
                "Secrets such as '%s' are still sealed with the former key %s. %s",
                (const char *)e->value, e->key,
                opens ? "'muster secret key rotate' seals them again."
                      : "Set them again.");
            mu_jw_string(&a.w, text);
        }
        free(e->value);
    }
    mu_map_release(&l.keys);
    mu_jw_array_end(&a.w);
    if (rc < 0) {
        mu_buf_release(&a.body);
        sec_refuse_code(r->host, x, rc);
    } else {
        sec_answer_send(&a, r->host, x, 200);
    }
}

/* ---- changes ---- */

/* A request whose command the app scheduler has not answered. */
struct change {
    struct sec_routes *routes;
    struct mu_http_exchange *x;
    const struct mu_http_request *req;
    struct plug_secret_name name;
    struct mu_buf sealed; /* empty: the value is the newest one */
    bool is_deletion, force, may_lose_data, dry_run, rolls, has_new_key, stages;
    bool is_trial; /* a dry run that finds out which apps a forced change would roll */
};

static void free_change(struct change *c)
{
    plug_jobs_end(&c->routes->changes);
    mu_buf_release(&c->sealed);
    free(c);
}

static bool may_for_change(const struct change *c, enum mu_action a, const char *object)
{
    return is_allowed(c->routes->host, c->req->principal, a, object);
}

static void refuse_change(const struct change *c, const struct mu_command_result *result)
{
    const char *text = result->text != NULL ? result->text : mu_strerror(result->status);
    int code = result->status;
    if (result->conflict_count > 0) {
        text = "A deployment is changing an app that uses the secret, so the secret was "
               "not set. Wait for the deployment, or replace it with force.";
    } else if (code == MU_E_CONFLICT && !may_for_change(c, MU_ACTION_VIEW_APPS, NULL)) {
        text = "The secret is in use. 'muster secret list' names the apps that you may "
               "see.";
    }
    struct sec_answer a;
    sec_answer_begin(&a);
    mu_jw_kv_string(&a.w, "message", text);
    if (result->conflict_count > 0) {
        plug_kv_array(&a.w, "deployments");
        for (size_t i = 0; i < result->conflict_count; i++) {
            mu_jw_object_begin(&a.w);
            mu_jw_kv_string(&a.w, "id", result->conflicts[i]);
            mu_jw_object_end(&a.w);
        }
        mu_jw_array_end(&a.w);
    }
    sec_answer_send(&a, c->routes->host, c->x,
                    code == MU_E_NOT_FOUND                        ? 404
                    : code == MU_E_INVALID                        ? 422
                    : code == MU_E_CONFLICT || code == MU_E_LIMIT ? 409
                                                                  : 503);
}

static void write_newest_version(void *arg, const void *data)
{
    struct mu_jw **w = arg;
    if (*w != NULL) {
        mu_jw_kv_string(*w, "version", ((const struct mu_secret_row *)data)->version);
        *w = NULL;
    }
}

static void answer_change(const struct change *c, const struct mu_command_result *result)
{
    const struct sec_routes *r = c->routes;
    struct sec_answer a;
    struct mu_jw *w = &a.w;
    sec_answer_begin(&a);
    mu_jw_kv_string(&a.w, "name", c->name.s);
    if (!c->is_deletion) {
        (void)r->core->query(r->core, MU_Q_SECRETS, c->name.s, write_newest_version, &w);
        mu_jw_kv_bool(&a.w, "changed", c->sealed.len > 0);
        if (c->stages && c->sealed.len > 0 && !c->dry_run) {
            mu_auto_free char *staged = plug_format("%" PRId64, result->version_ms);
            mu_jw_kv_string(&a.w, "staged", staged);
        }
        plug_kv_array(&a.w, "apps");
        for (size_t i = 0; i < result->app_count; i++) {
            if (may_for_change(c, MU_ACTION_VIEW_APPS, result->apps[i]->id)) {
                mu_jw_string(&a.w, result->apps[i]->id);
            }
        }
        mu_jw_array_end(&a.w);
        plug_kv_optional(&a.w, "deploymentId",
                         result->app_count > 0 && !c->dry_run ? result->deployment_id
                                                              : NULL);
    }
    if (!c->dry_run && (c->is_deletion || c->sealed.len > 0)) {
        r->host->log(r->host, MU_INFO, c->is_deletion ? "secret deleted" : "secret set",
                     "secret=%s principal=%s apps=%zu", c->name.s,
                     c->req->principal != NULL ? c->req->principal : "-",
                     result->app_count);
    }
    sec_answer_send(&a, r->host, c->x, 200);
}

static void submit_change(struct change *c);

static void on_change_result(void *arg, const struct mu_command_result *result)
{
    struct change *c = arg;
    if (result->status < 0) {
        refuse_change(c, result);
    } else if (!c->is_trial) {
        answer_change(c, result);
    } else {
        size_t i = 0;
        while (i < result->app_count &&
               may_for_change(c, MU_ACTION_CHANGE_APPS, result->apps[i]->id)) {
            i++;
        }
        if (i == result->app_count) {
            c->is_trial = false;
            submit_change(c);
            return;
        }
        plug_refuse(c->routes->host, c->x, 403,
                    "You may not change all apps that use the secret, so you may not "
                    "cancel their deployments. Set it without force.");
    }
    free_change(c);
}

/* Returns false after a refusal. */
static bool check_wall(const struct change *c)
{
    struct plug_viewer viewer;
    MU_AUTO_BUF(why, 4096);
    plug_viewer_init(&viewer, c->routes->host, c->routes->core, c->req);
    int status = plug_wall_secret_refusal(&viewer, c->name.s, &why);
    if (status != 0) {
        plug_refuse(c->routes->host, c->x, status, "%s", mu_buf_str(&why));
    }
    return status == 0;
}

/* With the stored value, such a request changes nothing. A deployer sends it to apply an
 * app of the administrators unchanged, and may use the secret anyway. */
static bool only_stores(const struct change *c)
{
    return !c->is_deletion && !c->rolls && !c->force && !c->has_new_key;
}

static void submit_change(struct change *c)
{
    if (only_stores(c) && c->sealed.len > 0 && !check_wall(c)) {
        free_change(c);
        return;
    }
    const struct mu_core *core = c->routes->core;
    const char *ids[] = {c->name.s, mu_buf_str(&c->sealed)};
    char ip[64];
    plug_hops_peer_ip(c->req->peer, ip, sizeof(ip));
    uint32_t storing = c->stages ? MU_CMD_SECRET_STAGE : MU_CMD_SECRET_SET;
    const struct mu_command_request command = {
        .struct_size = sizeof(command),
        .type = c->is_deletion ? MU_CMD_SECRET_DELETE : storing,
        .ids = ids,
        .id_count = c->is_deletion ? 1 : 2,
        .force = c->force,
        .accepted_hazards =
            plug_guards_hazards(c->may_lose_data ? PLUG_GUARD_DATA_LOSS : 0),
        .create_only = !c->rolls,
        .dry_run = c->dry_run || c->is_trial,
        .client_ip = ip,
        .uri = c->req->path,
        .principal = c->req->principal,
    };
    struct mu_error err;
    int rc = core->submit(core, &command, on_change_result, c, &err);
    if (rc < 0) {
        sec_refuse_code(c->routes->host, c->x, rc);
        free_change(c);
    }
}

/* Return the request's change, or NULL if the request has been refused. */
static struct change *begin_change(struct sec_routes *r,
                                   struct mu_http_exchange *x,
                                   const struct mu_http_request *req)
{
    struct change c = {.routes = r, .x = x, .req = req, .rolls = true};
    c.is_deletion = strcmp(req->method, "DELETE") == 0;
    const struct {
        const char *name;
        bool *value;
    } options[] = {{"force", &c.force},    {"allowDataLoss", &c.may_lose_data},
                   {"dryRun", &c.dry_run}, {"roll", &c.rolls},
                   {"stage", &c.stages},   {"newKey", &c.has_new_key}};
    size_t known = 0, given = req->query[0] != '\0';
    for (const char *at = strchr(req->query, '&'); at != NULL; at = strchr(at + 1, '&')) {
        given++;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(options) && !c.is_deletion; i++) {
        char text[8];
        if (mu_http_query_get(req->query, options[i].name, 0, text, sizeof(text)) >= 0) {
            *options[i].value = strcmp(text, "true") == 0;
            known += *options[i].value || strcmp(text, "false") == 0;
        }
    }
    struct plug_viewer viewer;
    plug_viewer_init(&viewer, r->host, r->core, req);
    if (!plug_secret_name(req->params[0], &c.name)) {
        plug_refuse(r->host, x, 400, PLUG_SECRET_NAME_RULE);
    } else if (known != given) {
        plug_refuse(
            r->host, x, 400, "%s",
            c.is_deletion
                ? "The deletion of a secret takes no parameters."
                : "The parameters are force, allowDataLoss, dryRun, roll and newKey, "
                  "and each is true or false.");
    } else if (!may_for_change(&c, MU_ACTION_SET_SECRETS, c.name.s)) {
        plug_refuse(
            r->host, x, 403,
            "You may not set or delete the secret '%s'. An administrator can "
            "allow it with %s.",
            c.name.s,
            plug_remedy(&viewer, "a rule for 'set_secrets' in --acls", "your --apps"));
    } else if (only_stores(&c) || check_wall(&c)) {
        mu_buf_init(&c.sealed, SEC_SEALED_MAX);
        plug_jobs_begin(&r->changes);
        return plug_copy(&c, sizeof(c));
    }
    return NULL;
}

/* The app scheduler does not know the jobs. Returns false after a refusal. */
static bool check_no_job_uses(const struct change *c)
{
    const struct sec_routes *r = c->routes;
    /* A job may name a file of --secrets_dir. Then there is nothing to delete. */
    if (r->core->query(r->core, MU_Q_SECRETS, c->name.s, plug_ignore_row, NULL) == 0) {
        return true;
    }
    struct sec_job_users users;
    struct mu_strings seen = {0};
    int rc = sec_job_users_read(r->host, &users);
    size_t count =
        sec_job_users_show(&users, c->name.s, r->host, c->req->principal, &seen);
    MU_AUTO_BUF(names, 2048);
    for (size_t i = 0; i < seen.count && i < NAMED_JOBS_MAX; i++) {
        (void)mu_buf_printf(&names, "%s%s", i > 0 ? ", " : ", such as ", seen.v[i]);
    }
    if (rc < 0) {
        sec_refuse_code(r->host, c->x, rc);
    } else if (count == 1 && seen.count == 1) {
        plug_refuse(r->host, c->x, 409,
                    "The job %s uses the secret '%s'. Remove it from that job first.",
                    seen.v[0], c->name.s);
    } else if (count > 0) {
        plug_refuse(r->host, c->x, 409,
                    "Jobs use the secret '%s'%s. Remove it from these jobs first.",
                    c->name.s, mu_buf_str(&names));
    }
    mu_strings_release(&seen);
    sec_job_users_release(&users);
    return rc == 0 && count == 0;
}

void sec_on_delete(void *routes,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    struct sec_routes *r = routes;
    struct change *c = begin_change(r, x, req);
    if (c != NULL && check_no_job_uses(c)) {
        submit_change(c);
    } else if (c != NULL) {
        free_change(c);
    }
}

/* ---- set ---- */

/* What the newest values of all secrets say about a new value. */
struct comparison {
    const struct change *change;
    const char *key_path;
    struct plug_secret_name previous; /* the name in the previous row */
    struct sec_key_id other_key;      /* of a value; empty: none has another key */
    bool is_key_in_use, is_same_value;
};

static void compare_row(void *arg, const void *data)
{
    struct comparison *k = arg;
    const struct mu_secret_row *row = data;
    if (strcmp(row->name, k->previous.s) == 0) {
        return;
    }
    (void)snprintf(k->previous.s, sizeof(k->previous.s), "%s", row->name);
    struct sec_key_id id = sec_key_of_sealed(row->sealed);
    struct sec_key key;
    if (k->is_key_in_use || sec_ring_find(k->key_path, id.s, &key)) {
        k->is_key_in_use = true;
    } else if (id.s[0] != '\0') {
        k->other_key = id;
    }
    sec_key_release(&key);
    if (strcmp(row->name, k->change->name.s) == 0) {
        const struct mu_http_request *req = k->change->req;
        struct mu_buf value;
        mu_buf_init(&value, SEC_SEALED_MAX);
        k->is_same_value =
            sec_ring_open(k->key_path, row->name, row->sealed, &value, NULL) >= 0 &&
            sec_same_bytes(value.data, value.len, req->body, req->body_len);
        sec_wipe(&value);
    }
}

static void refuse_without_key(const struct change *c, const struct mu_error *err)
{
    const struct sec_routes *r = c->routes;
    sec_keys_survey(r->keys);
    plug_refuse(r->host, c->x, 409, "The leading master %s has no key for secrets. %s %s",
                r->host->master_address(r->host), err->text,
                r->keys->wanted.s[0] != '\0'
                    ? "Give it the key that 'muster secret key export' prints on another "
                      "master."
                    : "Make a key with 'muster secret key create', and give it to "
                      "every master with 'muster secret key import'.");
}

/* Fill c->sealed unless the value is stored already. Returns false after a refusal. */
static bool seal_change(struct change *c, const struct sec_key *key)
{
    const struct sec_routes *r = c->routes;
    struct comparison k = {.change = c, .key_path = r->keys->key_path};
    struct mu_error err;
    int rc = r->core->query(r->core, MU_Q_SECRETS, NULL, compare_row, &k);
    if (rc < 0) {
        sec_refuse_code(r->host, c->x, rc);
        return false;
    }
    if (k.other_key.s[0] != '\0' && !k.is_key_in_use &&
        !(c->has_new_key && may_for_change(c, MU_ACTION_CHANGE, NULL))) {
        plug_refuse(
            r->host, c->x, 409,
            "The leading master %s has the key %s, but the stored secrets are "
            "sealed with the key %s. Give it that key. If that key is lost, an "
            "administrator can go on with the new one: add --new-key (in the API, "
            "newKey=true), and set all secrets again.",
            r->host->master_address(r->host), key->id.s, k.other_key.s);
        return false;
    }
    const struct mu_slice value = {c->req->body, c->req->body_len};
    rc = k.is_same_value ? 0 : sec_seal(key, c->name.s, value, &c->sealed, &err);
    if (rc < 0) {
        plug_refuse(r->host, c->x, rc == -E2BIG ? 413 : 500, "%s", err.text);
    }
    return rc == 0;
}

void sec_on_set(void *routes,
                struct mu_http_exchange *x,
                const struct mu_http_request *req)
{
    struct sec_routes *r = routes;
    struct change *c = begin_change(r, x, req);
    if (c == NULL) {
        return;
    }
    struct sec_key key;
    struct mu_error err;
    bool has_key = sec_key_read(r->keys->key_path, &key, &err) == 0;
    if (!has_key) {
        refuse_without_key(c, &err);
    }
    if (has_key && seal_change(c, &key)) {
        c->is_trial = c->force && !may_for_change(c, MU_ACTION_CHANGE_APPS, NULL);
        submit_change(c);
    } else {
        free_change(c);
    }
    sec_key_release(&key);
}

/* ---- life cycle ---- */

void sec_routes_init(struct sec_routes *r, struct sec_keys *keys)
{
    *r = (struct sec_routes){.host = keys->host,
                             .core = keys->core,
                             .keys = keys,
                             .changes = {.host = keys->host}};
}

void sec_routes_stop(struct sec_routes *r, mu_cb cb, void *arg)
{
    plug_jobs_wait(&r->changes, cb, arg);
}
