/* See apply.h. A request has two commands. The first is a dry run of all definitions,
 * because only the scheduler can complete them with ports, roles and versions of secrets.
 * The second has what changes. Both name the versions that the plan is based on, because
 * other plugins and the scheduler itself may change apps in between. */
#include "apply/apply.h"

#include "apply/codec_report.h"
#include "apply/passwords.h"
#include "apply/plan.h"
#include "apps/applying/guards.h"
#include "apps/compose_service.h"
#include "definitions/app_id.h"
#include "definitions/changes/codec_shown.h"
#include "endpoints/lookup.h"
#include "fields/instances.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "peers/defaults_header.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "requests/permission.h"
#include "requests/warnings.h"

static void destroy_plan(void *plan)
{
    mrt_plan_destroy(plan);
}

static void refuse_faults(struct mrt_call *c, int status)
{
    const struct mrt_plan *p = c->state;
    mrt_faults_write(&p->batch, &c->body);
    mrt_answer(c->rq.m, c->rq.x, status, &c->body);
    mrt_call_end(c);
}

static void tell_projects(const struct mrt_call *c, const struct mu_command_result *r)
{
    void *instance;
    const struct mrt_plan *p = c->state;
    const struct plug_project_calls *projects =
        plug_projects_find(c->rq.viewer.host, &instance);
    if (projects == NULL || p->is_dry) {
        return;
    }
    const struct mu_app **apps = plug_alloc_array(p->item_count + 1, sizeof(void *));
    struct plug_applied applied = {
        .principal = c->rq.http->principal, .apps = apps, .result = r};
    for (size_t i = 0; i < p->item_count; i++) {
        if (i < p->batch.app_count) {
            apps[applied.app_count++] = p->batch.apps[i].app;
        } else if (plug_may(&c->rq.viewer, MU_ACTION_CHANGE_APPS, p->items[i].id)) {
            mu_strings_add(&applied.unlisted, p->items[i].id);
        }
    }
    /* A request may name the group of other people, if it changes nothing there. */
    for (size_t i = 0; i < p->named_groups.count; i++) {
        if (plug_may(&c->rq.viewer, MU_ACTION_CHANGE_APPS, p->named_groups.v[i])) {
            mu_strings_add(&applied.groups, p->named_groups.v[i]);
        }
    }
    projects->applied(instance, &applied);
    mu_strings_release(&applied.unlisted);
    mu_strings_release(&applied.groups);
    free(apps);
}

static void answer_plan(struct mrt_call *c, const struct mu_command_result *r)
{
    const struct mrt_plan *p = c->state;
    tell_projects(c, r);
    mrt_report_write(p, &c->rq.viewer, p->is_dry ? NULL : r, &c->body);
    mrt_answer(c->rq.m, c->rq.x, 200, &c->body);
}

/* ---- the commands ---- */

/* Nobody can foresee when a plugin scales an app, so that must not fail the request. Any
 * other change in between does. */
static bool is_only_scaled(const struct mrt_call *c)
{
    const struct mrt_plan *p = c->state;
    const struct plug_viewer *v = &c->rq.viewer;
    bool is_scaled = false, is_changed = false;
    for (size_t i = 0; i < p->item_count && !is_changed; i++) {
        const struct mrt_item *item = &p->items[i];
        struct mu_app *now = NULL;
        if (item->fate == MRT_UNLISTED) {
            continue;
        }
        /* If a query fails, the app seems gone, and the conflict stands. */
        if (mrt_find_app(v, item->id, &now) == 0 && now == NULL) {
            (void)mrt_find_pod(v, item->id, &now);
        }
        if (now == NULL || item->stored == NULL) {
            is_changed = now != item->stored;
        } else if (now->version_ms != item->stored->version_ms) {
            is_scaled = true;
            is_changed = mrt_instances_steady_version(v, now) != item->token_ms;
        }
        mu_app_unref(now);
    }
    return is_scaled && !is_changed;
}

static void submit_plan(struct mrt_call *c, bool is_trial)
{
    const struct mrt_plan *p = c->state;
    const struct mu_app **apps = plug_alloc_array(p->item_count + 1, sizeof(void *));
    const char **ids = plug_alloc_array(p->item_count + 1, sizeof(*ids));
    struct mu_pairs expected = {0}, graces = {0};
    struct mu_strings declared = {0};
    for (size_t i = 0; i < p->batch.app_count; i++) {
        mu_strings_add(&declared, p->batch.apps[i].app->id);
    }
    bool cancels = (p->allowed & PLUG_GUARD_DEPLOYMENTS) != 0;
    struct mu_command_request cmd = {
        .type = MU_CMD_APPS_PUT,
        .apps = apps,
        .ids = ids,
        .groups = (const char *const *)p->new_groups.v,
        .group_count = p->new_groups.count,
        .enforcing_groups = (const char *const *)p->enforcing.v,
        .enforcing_group_count = p->enforcing.count,
        .lenient_groups = (const char *const *)p->lenient.v,
        .lenient_group_count = p->lenient.count,
        .expected = &expected,
        .again = (const char *const *)p->batch.again.v,
        .again_count = p->batch.again.count,
        .dry_run = is_trial || p->is_dry,
        .deployment_id = MU_ID_EMPTY(p->release) ? NULL : p->release.s,
        /* A diff names the deployments that are in the way, and does not fail. */
        .force = cancels || is_trial,
        .keeps_guards = cancels && !p->forces && !is_trial,
        .declared = (const char *const *)declared.v,
        .declared_count = declared.count,
        .accepted_hazards = MU_HAZARD_SECOND_INSTANCE,
        .kill_graces = &graces,
    };
    for (size_t i = 0; i < p->item_count; i++) {
        const struct mrt_item *item = &p->items[i];
        if (item->fate == MRT_UNLISTED) {
            continue;
        }
        char *version = plug_format(
            "%lld", item->stored != NULL ? (long long)item->stored->version_ms : 0);
        mu_pairs_add(&expected, item->id, version);
        free(version);
        if (item->fate != MRT_STAYS) {
            plug_stop_timeout_give(&p->timeout, item->id, &graces);
        }
        if (item->fate == MRT_DELETED) {
            ids[cmd.id_count++] = item->id;
        } else if (is_trial || item->fate != MRT_STAYS) {
            apps[cmd.app_count++] = p->batch.apps[i].app;
        } else if (cancels) {
            /* If a deployment of this app is cancelled, the new one finishes the work. */
            apps[cmd.app_count++] = item->stored;
        }
    }
    mrt_call_submit(c, &cmd, answer_plan);
    mu_pairs_release(&expected);
    mu_pairs_release(&graces);
    mu_strings_release(&declared);
    free(apps);
    free(ids);
}

/* The scheduler names the app that it refuses, in `apps` or else in its text. */
static const struct mrt_batch_app *find_refused(const struct mrt_batch *b,
                                                const struct mu_command_result *r)
{
    const struct mrt_batch_app *found =
        r->app_count > 0 ? mrt_batch_find(b, r->apps[0]->id) : NULL;
    for (const char *s = r->text; found == NULL && (s = strchr(s, '/')) != NULL;) {
        char id[MU_APP_ID_MAX];
        size_t len = strcspn(s, " ,'");
        (void)snprintf(id, sizeof(id), "%.*s", (int)len, s);
        found = mrt_batch_find(b, id);
        s += len;
    }
    return found;
}

/* Warn only about apps that change, so that the same files are applied quietly. But a
 * member that is not stored changes no app, so a diff may ask for its warning. */
static void drop_old_notes(const struct mrt_plan *p, struct mrt_notes *notes)
{
    struct mrt_notes kept = {0};
    for (size_t i = 0; i < notes->count; i++) {
        const struct mrt_note *note = &notes->v[i];
        const struct mrt_batch_app *a = mrt_batch_find(&p->batch, note->id);
        /* calls.c finds the warnings of stored definitions again. */
        bool is_repeated = note->kind == MRT_STORED && !p->is_dry;
        bool is_wanted = p->warns_of_all && note->kind != MRT_STORED;
        if (a != NULL && !is_repeated &&
            (is_wanted || p->items[a - p->batch.apps].fate != MRT_STAYS)) {
            mrt_notes_add(&kept, note->kind == MRT_UNENFORCED ? MRT_DROPPED : note->kind,
                          note->id, note->member, note->why);
        }
    }
    mrt_notes_release(notes);
    *notes = kept;
}

static void on_trial(struct mrt_call *c, const struct mu_command_result *r)
{
    struct mrt_plan *p = c->state;
    p->trial_status = r->status;
    mu_text_set(&p->trial_text, r->text);
    if (r->status == 0) {
        mrt_plan_settle(p, r);
        mrt_passwords_check(p, c->rq.viewer.host, &c->notes);
        mrt_report_keep_hazards(p, &c->rq.viewer, r);
    } else if (r->status == MU_E_INVALID || r->status == MU_E_EXISTS) {
        const struct mrt_batch_app *a = find_refused(&p->batch, r);
        const char *text = mrt_refusal_text(c->rq.m, c->rq.x, r);
        mrt_batch_add_fault(&p->batch, a != NULL ? a->path : "/definitions",
                            a != NULL && r->path != NULL ? r->path : "", text);
    }
}

static void refuse_stale(struct mrt_call *c, const char *token)
{
    const char *id = mrt_plan_newer_than(c->state, token);
    if (id != NULL) {
        mrt_call_refuse(c, 409, "Somebody has changed %s since the diff.", id);
    } else {
        mrt_call_refuse(
            c, 409,
            "Somebody has deleted an app since the diff, or the token is that of "
            "a diff with other apps or options.");
    }
}

static void after_trial(struct mrt_call *c)
{
    struct mrt_plan *p = c->state;
    while (p->trial_status == 0 && mrt_report_prepare(p, &c->rq.viewer)) {
        if (mrt_call_pauses(c)) {
            return;
        }
    }
    if (p->trial_status == 0) {
        drop_old_notes(p, &c->notes);
    }
    char token[MRT_TOKEN_TEXT] = "";
    bool has_token = mu_http_query_get(c->rq.http->query, "expect", 0, token,
                                       sizeof(token)) != MU_E_NOT_FOUND;
    c->on_trial = NULL;
    if (p->batch.fault_count > 0) {
        refuse_faults(c, 422);
    } else if (p->trial_status != 0) {
        const struct mu_command_result failed = {.struct_size = sizeof(failed),
                                                 .status = p->trial_status,
                                                 .text = p->trial_text};
        mrt_answer_failure(c->rq.m, c->rq.x, &failed);
        mrt_call_end(c);
    } else if (has_token && strcmp(token, p->token) != 0 && mrt_plan_changes(p)) {
        /* Without changes nothing is overwritten. So a client may repeat a request whose
         * answer was lost. */
        token[sizeof(token) - 1] = '\0';
        refuse_stale(c, token);
    } else if ((p->is_dry && !p->rehearses) || !mrt_plan_changes(p)) {
        mrt_warn_in_headers(&c->rq, &c->notes);
        answer_plan(c, NULL);
        mrt_call_end(c);
    } else {
        submit_plan(c, false);
    }
}

/* ---- reading the request ---- */

/* mrt_call_submit() checks the same rights, but stops at the first refusal, and does not
 * say where the definition stands. */
static void check_rights(struct mrt_call *c, struct mrt_batch *b)
{
    struct mu_buf why;
    mu_buf_init(&why, 4096);
    for (size_t i = 0; i < b->app_count && !plug_is_administrator(&c->rq.viewer); i++) {
        const struct mu_app *app = b->apps[i].app;
        const struct mu_command_request cmd = {
            .type = MU_CMD_APPS_PUT, .apps = &app, .app_count = 1, .dry_run = true};
        mu_buf_clear(&why);
        struct mu_pairs settings = {0};
        struct plug_viewer viewer = c->rq.viewer;
        viewer.refused = &settings;
        int status = mrt_refusal(&viewer, &cmd, &why);
        /* 503 is no fault of the file. mrt_call_submit() answers with it. */
        if (status != 0 && status != 503) {
            mrt_batch_add_refusal(b, b->apps[i].path, mu_buf_str(&why), &settings);
        }
        mu_pairs_release(&settings);
    }
    mu_buf_release(&why);
}

/* Only the leader itself may choose the id of a deployment. */
static bool
read_release(const struct mrt_call *c, const char *parameter, struct mu_uuid *out)
{
    static const char name[] = "release=";
    void *instance;
    const struct plug_project_calls *projects =
        plug_projects_find(c->rq.viewer.host, &instance);
    if (projects == NULL || strncmp(parameter, name, strlen(name)) != 0 ||
        !projects->is_changing_apps(instance, parameter + strlen(name),
                                    c->rq.http->principal)) {
        return false;
    }
    (void)snprintf(out->s, sizeof(out->s), "%.36s", parameter + strlen(name));
    return true;
}

/* A misspelled dryRun must not change the cluster. If this returns false, the call has
 * been answered. */
static bool read_query(struct mrt_call *c, struct mrt_plan *p)
{
    const struct mu_http_request *req = c->rq.http;
    for (const char *s = req->query; *s != '\0'; s += strspn(s, "&")) {
        size_t len = strcspn(s, "&");
        char text[3 * MU_APP_ID_MAX], id[MU_APP_ID_MAX];
        if (mu_http_decode(s, len, true, text, sizeof(text)) < 0) {
            text[0] = '\0';
        }
        char *flag = plug_format(" %s ", text);
        uint32_t guard = plug_guard_parse_parameter(text);
        p->allowed |= guard;
        bool is_known =
            strncmp(text, "expect=", 7) == 0 || guard != 0 || len == 0 ||
            strcmp(text, "rehearse=true") == 0 || read_release(c, text, &p->release) ||
            plug_stop_timeout_parse(text, &p->timeout) ||
            (strchr(text, ' ') == NULL && strstr(" dryRun=true dryRun=false prune=true "
                                                 "prune=false force=true force=false "
                                                 "allWarnings=true allWarnings=false ",
                                                 flag) != NULL);
        free(flag);
        /* Neither the name of a folder, such as ".", nor empty variables in a script may
         * name the root. */
        if (strncmp(text, "group=", 6) == 0 &&
            mrt_app_id_normalise(text + 6, NULL, id, sizeof(id)) == 0 &&
            (strcmp(id, "/") != 0 || strcmp(text, "group=/") == 0)) {
            mu_strings_add(&p->named_groups, id);
        } else if (!is_known) {
            mrt_call_refuse(
                c, 400,
                "The parameter '%.*s' is not valid. There are dryRun=true, prune=true, "
                "force=true, allow=GUARD, allWarnings=true, stopTimeout=SECONDS, "
                "expect=TOKEN and group=ID.",
                len < 100 ? (int)len : 100, s);
            return false;
        }
        s += len;
    }
    p->rehearses = mrt_query_flag(req, "rehearse", false);
    p->is_dry = p->rehearses || mrt_query_flag(req, "dryRun", false);
    p->prunes = mrt_query_flag(req, "prune", false);
    p->forces = mrt_query_flag(req, "force", false);
    p->allowed |= p->forces ? PLUG_GUARDS_ALL : 0;
    p->warns_of_all = mrt_query_flag(req, "allWarnings", false);
    const char *wish =
        mu_http_header_get(req->headers, req->header_count, PLUG_DEFAULTS_HEADER);
    p->wants_defaults = wish != NULL && strcmp(wish, "true") == 0;
    return true;
}

static void begin_trial(struct mrt_call *c, struct mrt_plan *p)
{
    check_rights(c, &p->batch);
    if (p->batch.fault_count > 0) {
        refuse_faults(c, 403);
        return;
    }
    int rc = mrt_plan_begin(p, &c->rq.viewer);
    if (rc < 0) {
        mrt_call_not_ready(c, rc);
    } else if (p->prunes && p->named_groups.count == 0) {
        mrt_call_refuse(
            c, 422,
            "The definitions name no group, so there is nothing to prune. Name one "
            "with --group. '--group /' stands for all apps of the cluster.");
    } else {
        c->notes = p->batch.notes;
        p->batch.notes = (struct mrt_notes){0};
        c->on_trial = on_trial;
        submit_plan(c, true);
    }
}

void mrt_apply(struct mrt_call *c)
{
    struct mrt_plan *p = c->state;
    if (p == NULL) {
        c->state = p = PLUG_NEW(struct mrt_plan);
        c->destroy_state = destroy_plan;
        c->may_repeat = is_only_scaled;
        c->reports_hazards = true;
        struct mrt_body *b = read_query(c, p) ? mrt_call_body(c) : NULL;
        if (b == NULL) {
            return;
        }
        p->body = b;
        p->reader = mrt_batch_begin(b, c->rq.m->role, mrt_nothing_kept(c), &p->batch);
    } else if (p->reader == NULL) {
        after_trial(c);
        return;
    }
    while (mrt_batch_step(p->reader)) {
        if (mrt_call_pauses(c)) {
            return;
        }
    }
    mrt_batch_end(p->reader);
    mrt_body_free(p->body);
    p->reader = NULL;
    p->body = NULL;
    if (p->batch.imagines_secrets && !p->is_dry) {
        mrt_batch_add_fault(&p->batch, "/changedSecrets", "", "This needs dryRun=true.");
    }
    int rc = p->batch.fault_count == 0 ? mrt_plan_complete(p, &c->rq.viewer) : 0;
    if (rc < 0) {
        mrt_call_not_ready(c, rc);
    } else if (p->batch.fault_count > 0) {
        refuse_faults(c, 422);
    } else {
        begin_trial(c, p);
    }
}
