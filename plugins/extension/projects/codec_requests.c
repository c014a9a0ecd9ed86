/* See codec_requests.h. */
#include "codec_requests.h"

#include <errno.h>

#include "apps/app_secrets.h"
#include "apps/applying/guards.h"
#include "codec_answers.h"
#include "codec_maintenance.h"
#include "codec_records.h"
#include "containers/images/pins.h"
#include "definitions/app_id.h"
#include "images/users.h"
#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "notes.h"
#include "operation.h"
#include "previews/codec_preview.h"
#include "recorder.h"
#include "releases/runner.h"

enum { LISTED_IDS_MAX = 10000, PROJECTS_AT_ONCE = 64 };

static void refuse_unready(struct prj *p, struct mu_http_exchange *x, int code)
{
    if (code == -E2BIG) {
        plug_refuse(p->host, x, 422,
                    "A project has at most %d apps and jobs. Name a group inside this "
                    "one, or an app.",
                    PRJ_MEMBERS_MAX);
    } else if (code == MU_E_CORRUPT) {
        plug_refuse(p->host, x, 500,
                    "The store of the projects or of the jobs is damaged. 'muster "
                    "status' says more.");
    } else {
        plug_refuse(p->host, x, 503,
                    "The leader has not loaded the projects yet. Try again.");
    }
}

static void refuse_missing(struct prj *p, struct mu_http_exchange *x, const char *name)
{
    mu_auto_free char *text = mu_xasprintf("There is no project '%.200s'.", name);
    plug_reply(p->host, x, 404,
               json_pack("{s:o, s:b}", "message", plug_string(text), "missing", true));
}

/* A number that somebody has read must name the same release after a failover. */
static void answer_when_stored(struct prj *p,
                               struct mu_http_exchange *x,
                               uint64_t version,
                               json_t *body)
{
    plug_records_answer(&p->records, x, p->records.failure.code == 0 ? version : 0, body);
}

static bool is_plain_id(const char *id)
{
    return id[0] != '\0' &&
           id[strspn(
               id,
               "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/")] ==
               '\0';
}

static bool is_project_id(const char *id)
{
    struct mu_strings around = {0};
    mu_auto_free char *inside = mu_xasprintf("%s/any", id);
    prj_projects_around(inside, &around);
    bool is = id[1] != '\0' && is_plain_id(id) && plug_is_listed(&around, id);
    mu_strings_release(&around);
    return is;
}

/* The project may not exist. If this returns NULL, the request has been answered. */
static struct prj_project *open_project(struct prj *p,
                                        struct mu_http_exchange *x,
                                        const struct plug_viewer *v,
                                        const char *name,
                                        bool changes)
{
    char id[MU_APP_ID_MAX];
    bool is_valid =
        mrt_app_id_normalise(name, NULL, id, sizeof(id)) == 0 && is_project_id(id);
    if (is_valid && changes && !prj_may_see(v, id)) {
        plug_refuse(p->host, x, 403,
                    "You may not change %s: your role or --acls does not allow it.", id);
        return NULL;
    }
    if (!is_valid || !prj_may_see(v, id)) {
        refuse_missing(p, x, name);
        return NULL;
    }
    int rc = plug_records_check(&p->records, NULL);
    rel_runner_advance(p);
    struct prj_project *j = rc == 0 ? prj_project_get(p, id) : NULL;
    rc = j != NULL ? prj_catch_up(p, j) : rc;
    if (j != NULL && (!prj_project_exists(j) || j->book.chore != PRJ_NO_CHORE)) {
        prj_look_within(p, j, 0);
    }
    if (rc < 0) {
        refuse_unready(p, x, rc);
        return NULL;
    }
    return j;
}

/* ---- reading ---- */

static void
on_list_projects(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    struct mu_omap census = {0};
    json_auto_t *rows = json_array();
    size_t looks = 0;
    plug_viewer_init(&v, p->host, p->from.core, req);
    int rc = plug_records_check(&p->records, NULL);
    rc = rc < 0 ? rc : prj_census_take(&p->from, &v, &census);
    for (const struct mu_omap_entry *e = census.first; e != NULL && rc >= 0;
         e = e->next) {
        if (!prj_may_see(&v, e->key)) {
            continue;
        }
        struct prj_project *j = prj_project_get(p, e->key);
        bool is_behind = !j->is_read || j->due_ms != 0 || j->survey.deployments.count > 0;
        rc = is_behind && looks++ < PROJECTS_AT_ONCE ? prj_catch_up(p, j)
                                                     : prj_records_read(p, j);
        rc = rc == -E2BIG ? 0 : rc;
        json_array_append_new(rows, prj_row_answer(p, j, e->value, &v));
    }
    prj_census_release(&census);
    if (rc < 0) {
        refuse_unready(p, x, rc);
    } else {
        answer_when_stored(p, x, p->version, json_pack("{s:O}", "projects", rows));
    }
}

static void
on_show_project(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    bool with_releases = strcmp(req->query, "releases=true") == 0;
    bool with_variables = strcmp(req->query, "variables=true") == 0;
    if (!with_releases && !with_variables && req->query[0] != '\0' &&
        strcmp(req->query, "releases=false") != 0) {
        plug_refuse(p->host, x, 400,
                    "This route takes either releases=true or variables=true.");
        return;
    }
    plug_viewer_init(&v, p->host, p->from.core, req);
    struct prj_project *j = open_project(p, x, &v, req->params[0], false);
    if (j != NULL && prj_project_exists(j)) {
        json_t *project = prj_project_answer(p, j, &v, with_releases);
        if (with_variables) {
            json_object_set_new(project, "variables", prj_variables_answer(p, j, &v));
        }
        answer_when_stored(p, x, j->version, project);
    } else if (j != NULL) {
        refuse_missing(p, x, j->id);
    }
}

/* ---- actions ---- */

/* `list` may be NULL. */
static bool read_ids(const json_t *list, struct mu_strings *out)
{
    size_t i;
    const json_t *item;
    json_array_foreach (list, i, item) {
        if (!json_is_string(item) || i >= LISTED_IDS_MAX ||
            !is_plain_id(json_string_value(item))) {
            return false;
        }
        mu_strings_add(out, json_string_value(item));
    }
    return list == NULL || json_is_array(list);
}

static bool read_allowed_guards(const json_t *list, uint32_t *allowed)
{
    size_t i;
    const json_t *name;
    json_array_foreach (list, i, name) {
        uint32_t guard =
            json_is_string(name) ? plug_guard_parse(json_string_value(name)) : 0;
        if (guard == 0) {
            return false;
        }
        *allowed |= guard;
    }
    return json_is_array(list);
}

static bool read_order_names(const json_t *list, struct mu_strings *out)
{
    size_t i;
    const json_t *item;
    json_array_foreach (list, i, item) {
        if (!json_is_string(item) || i >= LISTED_IDS_MAX) {
            return false;
        }
        mu_strings_add(out, json_string_value(item));
    }
    return json_is_array(list);
}

/* `counts` may be NULL. */
static bool read_replicas(const json_t *counts, struct prj_order *out)
{
    if (counts == NULL || out->action != PRJ_DO_STOP) {
        return counts == NULL;
    }
    for (size_t i = 0; i < out->services.count; i++) {
        json_int_t count =
            json_integer_value(json_object_get(counts, out->services.v[i]));
        if (count < 1 || count > INT32_MAX) {
            return false;
        }
        MU_VEC_PUSH(&out->replicas, (uint32_t)count);
    }
    return out->replicas.count > 0 && out->replicas.count == json_object_size(counts);
}

static bool read_stop_timeout(const json_t *value, struct prj_order *out)
{
    return value == NULL ||
           (out->action != PRJ_DO_START && out->action != PRJ_DO_ROLLBACK &&
            out->action != PRJ_DO_VARIABLES && json_is_integer(value) &&
            plug_stop_timeout_set(&out->timeout, (uint64_t)json_integer_value(value)));
}

/* `services`, `volumes` and `variables`, which each suit only some actions. */
static int read_selection(const json_t *body, struct prj_order *out, struct mu_error *err)
{
    const json_t *services = json_object_get(body, "services"),
                 *volumes = json_object_get(body, "volumes"),
                 *variables = json_object_get(body, "variables");
    bool takes_all = out->action == PRJ_DO_DELETE || out->action == PRJ_DO_ROLLBACK ||
                     out->action == PRJ_DO_VARIABLES;
    if (services != NULL &&
        (takes_all || !read_ids(services, &out->services) ||
         (out->services.count == 0 && out->action != PRJ_DO_REMOVE))) {
        return mu_fail(err, MU_E_INVALID,
                       "'services' must list ids such as /shop/web. 'delete', "
                       "'rollback' and 'variables' always take the whole project.");
    }
    if (volumes != NULL &&
        (out->action != PRJ_DO_REMOVE || !read_order_names(volumes, &out->volumes))) {
        return mu_fail(
            err, MU_E_INVALID,
            "'volumes' must list the names of the volumes that 'remove' may delete.");
    }
    if (variables != NULL &&
        (out->action != PRJ_DO_VARIABLES ||
         !read_order_names(variables, &out->variables) || out->variables.count == 0)) {
        return mu_fail(err, MU_E_INVALID,
                       "'variables' must list the names that the action 'variables' "
                       "deploys. Leave it out to deploy all.");
    }
    out->has_services = services != NULL;
    return 0;
}

/* A misspelt dryRun must not remove a project, so each unknown member is refused. */
static int read_order(const struct mu_http_request *req,
                      struct prj_order *out,
                      json_int_t *out_expected,
                      struct mu_error *err)
{
    static const char *const actions[PRJ_ACTION_COUNT] = {
        "stop", "start", "restart", "down", "delete", "rollback", "remove", "variables"};
    json_error_t fault;
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, &fault);
    json_t *selection = NULL, *allow = NULL, *replicas = NULL, *timeout = NULL;
    const char *action = "";
    json_int_t release = 0;
    int is_dry = 0, forces = 0, keeps_images = 0, keeps_dependents = 0;
    if (req->query[0] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "This route has no parameters. Put them into the body.");
    }
    if (body == NULL ||
        json_unpack_ex(
            body, &fault, JSON_STRICT,
            "{s:s, s?o, s?I, s?I, s?b, s?b, s?b, s?b, s?o, s?o, s?o, s?o, s?o}", "action",
            &action, "services", &selection, "release", &release, "expect", out_expected,
            "dryRun", &is_dry, "force", &forces, "keepImages", &keeps_images,
            "keepDependents", &keeps_dependents, "volumes", &selection, "variables",
            &selection, "allow", &allow, "replicas", &replicas, "stopTimeout",
            &timeout) < 0) {
        return mu_fail(
            err, MU_E_INVALID,
            "The body needs 'action', and may have 'services', 'release', "
            "'volumes', 'expect', 'keepImages', 'keepDependents', 'dryRun', "
            "'replicas', 'variables', 'stopTimeout', 'allow' and 'force': %.100s",
            fault.text);
    }
    while (out->action < PRJ_ACTION_COUNT && strcmp(action, actions[out->action]) != 0) {
        out->action++;
    }
    if (out->action == PRJ_ACTION_COUNT) {
        return mu_fail(
            err, MU_E_INVALID,
            "'action' must be stop, start, restart, down, remove, delete, rollback "
            "or variables.");
    }
    if (read_selection(body, out, err) < 0) {
        return MU_E_INVALID;
    }
    if (json_object_get(body, "release") != NULL &&
        (out->action != PRJ_DO_ROLLBACK || release < 1 || release > UINT32_MAX)) {
        return mu_fail(err, MU_E_INVALID,
                       "'release' must be the number of the release to roll back to.");
    }
    if (!read_replicas(replicas, out)) {
        return mu_fail(err, MU_E_INVALID,
                       "'replicas' is only for 'stop', and must give each of 'services' "
                       "a positive number.");
    }
    if (!read_stop_timeout(timeout, out)) {
        return mu_fail(err, MU_E_INVALID,
                       "%s It is not for 'start', 'rollback' and 'variables'.",
                       PLUG_STOP_TIMEOUT_RULE);
    }
    if ((keeps_images || keeps_dependents) && out->action != PRJ_DO_RESTART) {
        return mu_fail(err, MU_E_INVALID, "'%s' is only for a restart.",
                       keeps_images ? "keepImages" : "keepDependents");
    }
    out->keeps_images = keeps_images;
    out->keeps_dependents = keeps_dependents;
    out->release = (uint32_t)release;
    out->is_dry = is_dry;
    out->forces = forces;
    out->allowed = forces ? PLUG_GUARDS_ALL : 0;
    if (allow != NULL && !read_allowed_guards(allow, &out->allowed)) {
        return mu_fail(err, MU_E_INVALID, "'allow' must list guards such as data-loss.");
    }
    return 0;
}

static void on_project_action(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    struct prj_order order = {0};
    struct prj_project *j = NULL;
    struct mu_error err;
    json_int_t expected = -1;
    plug_viewer_init(&v, p->host, p->from.core, req);
    if (read_order(req, &order, &expected, &err) < 0) {
        plug_refuse(p->host, x, 400, "%s", err.text);
    } else {
        j = open_project(p, x, &v, req->params[0], true);
    }
    if (j == NULL) {
        /* The request has its answer. */
    } else if (!prj_project_exists(j) && order.action != PRJ_DO_DOWN &&
               !prj_action_deletes(order.action)) {
        refuse_missing(p, x, j->id);
    } else if (expected != -1 && expected != j->book.last_number) {
        plug_refuse(p->host, x, 409,
                    "Nothing is changed, because %s has release %u by now.", j->id,
                    j->book.last_number);
    } else {
        prj_operation_begin(p, j, x, &order);
    }
    mu_strings_release(&order.services);
    mu_strings_release(&order.volumes);
    mu_strings_release(&order.variables);
    MU_VEC_RELEASE(&order.replicas);
}

static void
on_put_preview(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    plug_viewer_init(&v, p->host, p->from.core, req);
    struct prj_project *j = open_project(p, x, &v, req->params[0], true);
    if (j != NULL) {
        prj_preview_put(p, j, x, &v);
    }
}

static void
on_maintenance(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    plug_viewer_init(&v, p->host, p->from.core, req);
    struct prj_project *j = open_project(p, x, &v, req->params[0], true);
    if (j != NULL && prj_project_exists(j)) {
        prj_maintenance_change(p, j, x, &v);
    } else if (j != NULL) {
        refuse_missing(p, x, j->id);
    }
}

/* ---- pulled images ---- */

static bool read_pulled(const struct mu_http_request *req, struct mu_pairs *out)
{
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    json_t *images, *digest;
    const char *name;
    if (req->query[0] != '\0' || json_unpack(body, "{s:o !}", "pulled", &images) < 0 ||
        !json_is_object(images) || json_object_size(images) > PRJ_MEMBERS_MAX) {
        return false;
    }
    json_object_foreach (images, name, digest) {
        if (!plug_is_digest(json_string_value(digest))) {
            return false;
        }
        mu_pairs_add(out, name, json_string_value(digest));
    }
    return true;
}

static void store_pulled(struct prj *p,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req,
                         const struct mu_pairs *images)
{
    struct plug_viewer v;
    plug_viewer_init(&v, p->host, p->from.core, req);
    struct prj_project *j = open_project(p, x, &v, req->params[0], true);
    if (j == NULL) {
        return;
    }
    if (!prj_project_exists(j)) {
        refuse_missing(p, x, j->id);
        return;
    }
    struct mu_strings refused = {0};
    json_auto_t *ids = json_array();
    prj_images_pull(p, j, &v, images, &refused);
    prj_records_write(p, j, NULL);
    for (size_t i = 0; i < refused.count; i++) {
        json_array_append_new(ids, json_string(refused.v[i]));
    }
    mu_strings_release(&refused);
    if (j->lacks_room) {
        plug_refuse(p->host, x, 507,
                    "The state store has no space for the pulled digests of %s.", j->id);
        return;
    }
    plug_records_answer(&p->records, x, j->version, json_pack("{s:O}", "refused", ids));
}

static void
on_pulled(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct mu_pairs images = {0};
    if (read_pulled(req, &images)) {
        store_pulled(p, x, req, &images);
    } else {
        plug_refuse(p->host, x, 400,
                    "The body needs 'pulled', which maps image names to sha256 digests. "
                    "There are no other fields or parameters.");
    }
    mu_pairs_release(&images);
}

/* ---- the announcement of an apply ---- */

static int announce_to(struct prj *p,
                       struct prj_project *j,
                       const char *author,
                       const char *commit,
                       const struct mu_strings *ids)
{
    int rc = prj_catch_up(p, j);
    if (rc < 0) {
        return rc == -E2BIG ? 0 : rc;
    }
    struct prj_book *b = &j->book;
    int64_t now_ms = p->host->wall_ms(p->host);
    prj_book_announce(b, PRJ_APPLY, author, commit, now_ms);
    b->since_ms = b->since_ms != 0 ? b->since_ms : now_ms;
    b->intent.has_only_jobs = true;
    for (size_t i = 0; i < ids->count; i++) {
        struct prj_member *m = prj_book_member(b, ids->v[i]);
        b->intent.has_only_jobs &= !mrt_is_below(ids->v[i], j->id);
        if (m != NULL && prj_is_job(m->id)) {
            m->applied_ms = m->version_ms;
        }
    }
    prj_records_write(p, j, NULL);
    prj_look_within(p, j, PRJ_ANNOUNCED_MS);
    return 0;
}

static int announce_to_all(struct prj *p,
                           const char *author,
                           const char *commit,
                           const struct mu_strings *ids)
{
    struct mu_strings projects = {0};
    int rc = 0;
    for (size_t i = 0; i < ids->count; i++) {
        struct mu_strings around = {0};
        prj_projects_around(ids->v[i], &around);
        for (size_t k = 0; k < around.count; k++) {
            mu_strings_add(&projects, around.v[k]);
        }
        mu_strings_release(&around);
    }
    plug_texts_sort(&projects);
    for (size_t i = 0; i < projects.count && i < PROJECTS_AT_ONCE && rc == 0; i++) {
        rc = announce_to(p, prj_project_get(p, projects.v[i]), author, commit, ids);
    }
    mu_strings_release(&projects);
    return rc;
}

static bool may_announce(const struct plug_viewer *v,
                         const struct mu_strings *ids,
                         const struct mu_strings *secrets)
{
    bool may = true;
    for (size_t i = 0; i < ids->count && may; i++) {
        may = prj_may_change(v, ids->v[i]);
    }
    for (size_t i = 0; i < secrets->count && may; i++) {
        may = plug_may(v, MU_ACTION_SET_SECRETS, secrets->v[i]);
    }
    return may;
}

static void
on_announcement(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    struct plug_viewer v;
    struct mu_strings ids = {0}, secrets = {0};
    json_auto_t *body = json_loadb(req->body, req->body_len, 0, NULL);
    json_t *id_list = NULL, *secret_list = NULL;
    const char *commit = NULL;
    int has_changes = 0;
    plug_viewer_init(&v, p->host, p->from.core, req);
    if (json_unpack(body, "{s:o, s?o, s?s, s:b !}", "ids", &id_list, "secrets",
                    &secret_list, "commit", &commit, "changed", &has_changes) < 0 ||
        !read_ids(id_list, &ids) || !read_ids(secret_list, &secrets) ||
        (commit != NULL && !prj_is_commit(commit))) {
        plug_refuse(p->host, x, 400,
                    "The body needs 'ids' of apps and jobs, and 'changed'. It may have "
                    "'secrets', and a 'commit' of up to 80 letters and digits.");
    } else if (!may_announce(&v, &ids, &secrets)) {
        plug_refuse(p->host, x, 403,
                    "You may not change all of these apps, jobs and secrets: your role "
                    "or --acls does not allow it.");
    } else {
        int rc = plug_records_check(&p->records, NULL);
        rel_runner_spare(p, &ids);
        if (rc == 0 && has_changes) {
            rc = announce_to_all(p, req->principal, commit, &ids);
        } else if (rc == 0) {
            prj_on_unchanged(p, PRJ_NOTE_CLOSING, req->principal, &ids, &secrets);
        }
        if (rc == 0) {
            answer_when_stored(p, x, has_changes ? p->version : 0, json_object());
        } else if (rc == MU_E_UNAVAILABLE) {
            /* Clients would repeat a 503, and a release must not wait for its record. */
            plug_refuse(p->host, x, 409, "The leader has not loaded the projects yet.");
        } else {
            refuse_unready(p, x, rc);
        }
    }
    mu_strings_release(&ids);
    mu_strings_release(&secrets);
}

int prj_routes_add(struct prj *p, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/projects", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER,
         on_list_projects},
        {"POST", "/muster/projects", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_announcement},
        {"GET", "/muster/projects/{id...}", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER,
         on_show_project},
        {"POST", "/muster/projects/{id...}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_project_action},
        {"PUT", "/muster/projects/{id...}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_put_preview},
        {"PATCH", "/muster/projects/{id...}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_pulled},
        {"PUT", "/muster/maintenance/{id...}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_maintenance},
        {"DELETE", "/muster/maintenance/{id...}", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_maintenance},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = p};
    return plug_routes_add(&p->routes, &table, err);
}
