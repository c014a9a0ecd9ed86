/* See codec_report.h. */
#include "apply/codec_report.h"

#include <jansson.h>

#include <muster/json_writer.h>

#include "apply/orphans.h"
#include "apps/app_secrets.h"
#include "apps/applying/guards.h"
#include "apps/applying/owners.h"
#include "apps/compose_service.h"
#include "apps/task_key.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_digests.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_shown.h"
#include "definitions/json/members.h"
#include "fields/instances.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "requests/warnings.h"

enum { TASKS_AT_ONCE = 64 };

struct report {
    struct mu_jw w;
    const struct plug_viewer *v;
    const struct mrt_plan *plan;
    const struct mu_pairs *dropped;
    const struct mrt_item *item;
    char *failed_in; /* the running deployment in which the item has failed; NULL: none */
    uint32_t running; /* instances of the item */
    bool has_served;
};

/* ---- the details of an item ---- */

/* A new app is compared with the defaults. */
static void write_changes(struct mrt_plan *p, const struct mrt_item *item)
{
    struct mu_app *blank = mu_app_create();
    mu_text_set(&blank->id, item->id);
    json_t *before = item->stored != NULL         ? mrt_comparable_create(item->stored)
                     : item->settled->pod == NULL ? mrt_comparable_create(blank)
                                                  : json_pack("{s:s}", "id", item->id);
    json_t *after = mrt_comparable_create(item->settled);
    if (mrt_digest_changes(item->stored, item->settled)) {
        mrt_digest_add(before, item->stored);
        mrt_digest_add(after, item->settled);
    } else if (plug_is_compose_service(item->settled) &&
               (item->stored == NULL ||
                !plug_same_text(item->stored->image, item->settled->image))) {
        /* A new name that has a digest already does not get the newest image of its tag.
         */
        mrt_digest_add(after, item->settled);
    }
    mrt_shown_write(&p->w, &p->shown, before, after, item->stored == NULL);
    if (plug_is_of_compose(item->settled)) {
        mrt_service_keys_write(
            &p->w, &p->shown_keys, (struct mrt_service){item->stored, before},
            (struct mrt_service){item->settled, after}, item->stored == NULL);
    }
    json_decref(before);
    json_decref(after);
    mu_app_unref(blank);
}

static void write_replaced(void *w, const void *row)
{
    const struct mu_app_task_row *t = row;
    if (t->is_replaced) {
        return; /* its stand-in is in the list */
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", t->id);
    mu_jw_kv_string(w, "host", t->host);
    mu_jw_object_end(w);
}

/* Secrets that the app begins to use, and that the cluster does not store. They may be
 * files on the agents, so this is no error. */
static void write_unstored(struct mu_jw *w, const struct mrt_item *item)
{
    struct mu_strings wanted = {0}, had = {0};
    plug_app_secrets(item->settled, PLUG_SECRETS_USED, &wanted);
    if (item->stored != NULL) {
        plug_app_secrets(item->stored, PLUG_SECRETS_USED, &had);
    }
    plug_kv_array(w, "unstoredSecrets");
    for (size_t i = 0; i < wanted.count; i++) {
        if (mu_pairs_get(&item->settled->secret_versions, wanted.v[i]) == NULL &&
            !plug_secrets_have(&had, wanted.v[i])) {
            mu_jw_string(w, wanted.v[i]);
        }
    }
    mu_jw_array_end(w);
    mu_strings_release(&wanted);
    mu_strings_release(&had);
}

bool mrt_report_prepare(struct mrt_plan *p, const struct plug_viewer *v)
{
    if (p->prepared == p->batch.app_count) {
        return false;
    }
    struct mrt_item *item = &p->items[p->prepared];
    if (item->details.max == 0) { /* the item's first step */
        mrt_item_confirm(p, item);
        if (item->fate == MRT_STAYS) {
            p->prepared++;
            return true;
        }
        mu_buf_init(&item->details, MRT_DETAILS_MAX);
        mu_jw_init(&p->w, &item->details);
        mu_jw_object_begin(&p->w);
        write_changes(p, item);
        plug_kv_array(&p->w, "replaces");
        p->replaced_at = 0;
    }
    for (size_t n = 0; n < TASKS_AT_ONCE && p->replaced_at < item->replaced.len; n++) {
        struct plug_task_key key;
        const char *id = item->replaced.data + p->replaced_at;
        p->replaced_at += strlen(id) + 1;
        /* A task that has ended meanwhile has no row. */
        (void)plug_view(v,
                        item->settled->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
                        plug_task_key(id, &key), write_replaced, &p->w);
    }
    if (p->replaced_at == item->replaced.len) {
        mu_jw_array_end(&p->w);
        plug_kv_optional(&p->w, "misfit", item->misfit);
        if (item->misfit != NULL) {
            mu_jw_kv_string(&p->w, "misfitKind",
                            item->misfit_kind == MU_MISFIT_SECRETS_DIR ? "secrets_dir"
                                                                       : "other");
        }
        write_unstored(&p->w, item);
        mu_jw_object_end(&p->w);
        p->prepared++;
    }
    return true;
}

/* ---- the answer ---- */

static void write_paused(void *arg, const void *row)
{
    struct report *r = arg;
    const struct mu_deployment_row *d = row;
    if (d->phase == MU_PHASE_PAUSED && strcmp(d->id, r->failed_in) == 0) {
        mu_jw_kv_string(&r->w, "release", "paused");
    }
}

static void write_state(void *arg, const void *row)
{
    struct report *r = arg;
    struct mu_jw *w = &r->w;
    const struct mu_app_row *a = row;
    r->running = a->running;
    mrt_time_write(w, "version", a->app->version_ms);
    if (mrt_instances_deployment_yields(r->v, a)) {
        return; /* a client would wait for its end */
    }
    if (r->item->settled != NULL && r->item->settled->reruns && a->ended > 0 &&
        (a->given_up > 0 || a->ended >= a->app->instances) &&
        r->item->settled->instances > 0) {
        mu_jw_kv_bool(w, "runsAgain", true);
    }
    if (a->deployment_count > 0) {
        mu_jw_kv_string(w, "deployment", a->deployments[0]);
        mu_text_set(&r->failed_in,
                    a->release == MU_RELEASE_FAILED ? a->deployments[0] : NULL);
    } else if (a->release == MU_RELEASE_FAILED) {
        mu_jw_kv_string(w, "release", "failed");
    } else if (a->release == MU_RELEASE_CANCELLED && a->running < a->app->instances) {
        mu_jw_kv_string(w, "release", "cancelled");
    }
}

static void find_served(void *arg, const void *row)
{
    struct report *r = arg;
    const struct mu_app_row *a = row;
    const struct mu_app *next =
        r->item->gains_only_defaults ? r->item->stored : r->item->settled;
    r->has_served = r->has_served || (a->is_known_good && a->app->instances > 0 &&
                                      mu_app_same_config(a->app, next) &&
                                      !mrt_digest_changes(a->app, next));
}

/* A forecast of the scheduler's releases/before.c: the jobs run before a new
 * configuration starts, but not before a return to one that has served. */
static bool runs_jobs(struct report *r)
{
    const struct mrt_item *item = r->item;
    if (!mrt_item_changes(item) || item->settled->instances == 0 ||
        (item->replaced.len == 0 && r->running > 0)) {
        return false;
    }
    r->has_served = false;
    /* A new app has no versions. */
    (void)plug_view(r->v, MU_Q_APP_VERSIONS, item->id, find_served, r);
    return !r->has_served;
}

static void write_manual(struct report *r)
{
    const struct mrt_item *item = r->item;
    struct mu_strings dropped = {0};
    if (item->settled != NULL && item->settled->manual_settings.count > 0) {
        mrt_strings_write(&r->w, "manualSettings", &item->settled->manual_settings);
    }
    for (size_t i = 0; i < r->dropped->count; i++) {
        if (strcmp(r->dropped->v[i].key, item->id) == 0) {
            mu_strings_add(&dropped, r->dropped->v[i].value);
        }
    }
    if (dropped.count > 0) {
        mrt_strings_write(&r->w, "droppedSettings", &dropped);
    }
    mu_strings_release(&dropped);
}

/* The request has no definition for an orphan, so a client must not see an update. */
static const char *action_of(const struct mrt_plan *p, const struct mrt_item *item)
{
    static const char *const actions[] = {
        [MRT_STAYS] = "none",     [MRT_CREATED] = "create",
        [MRT_UPDATED] = "update", [MRT_REDEPLOYED] = "redeploy",
        [MRT_DELETED] = "delete", [MRT_UNLISTED] = "unlisted",
    };
    if (plug_is_listed(&p->retired, item->id)) {
        return "retire";
    }
    return plug_is_listed(&p->unexposed, item->id) ? "unexpose" : actions[item->fate];
}

static void write_item(struct report *r)
{
    const struct mrt_item *item = r->item;
    const struct mu_app *app = item->settled != NULL ? item->settled : item->stored;
    bool is_pod = app->pod != NULL;
    mu_jw_object_begin(&r->w);
    mu_jw_kv_string(&r->w, "id", item->id);
    mu_jw_kv_string(&r->w, "kind", is_pod ? "pod" : "app");
    mu_jw_kv_string(&r->w, "action", action_of(r->plan, item));
    mu_jw_kv_int(&r->w, "instances", app->instances);
    if (item->gains_only_defaults) {
        mu_jw_kv_bool(&r->w, "onlyDefaults", true);
    }
    if (app->disk_count > 0) {
        mu_jw_kv_bool(&r->w, "hasVolumes", true);
    }
    if (plug_only_owns_volumes(app)) {
        mu_jw_kv_bool(&r->w, "volumesOnly", true);
    }
    if (item->fate == MRT_UNLISTED && mrt_orphan_is_retirable(r->plan, app)) {
        mu_jw_kv_bool(&r->w, "retirable", true);
    }
    write_manual(r);
    r->running = 0;
    /* An app that does not exist has no row. */
    (void)plug_view(r->v, is_pod ? MU_Q_PODS : MU_Q_APPS, item->id, write_state, r);
    if (app->jobs_before.count > 0 && item->fate != MRT_DELETED) {
        mrt_strings_write(&r->w, "before", &app->jobs_before);
        mu_jw_kv_bool(&r->w, "runsJobs", runs_jobs(r));
    }
    if (r->failed_in != NULL) {
        (void)plug_view(r->v, MU_Q_DEPLOYMENTS, r->failed_in, write_paused, r);
        mu_text_set(&r->failed_in, NULL);
    }
    if (!mu_buf_ok(&item->details) || !mu_buf_ok(&item->replaced)) {
        r->w.out->overflow = true;
    } else if (item->details.len > 0) {
        /* The members go here without their braces. */
        (void)mu_buf_putc(r->w.out, ',');
        (void)mu_buf_append(r->w.out, item->details.data + 1, item->details.len - 2);
    }
    mu_jw_object_end(&r->w);
}

static void
write_groups(struct mu_jw *w, const struct mu_strings *ids, const char *action)
{
    for (size_t i = 0; i < ids->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", ids->v[i]);
        mu_jw_kv_string(w, "action", action);
        mu_jw_object_end(w);
    }
}

void mrt_report_keep_hazards(struct mrt_plan *p,
                             const struct plug_viewer *v,
                             const struct mu_command_result *r)
{
    struct mu_jw w;
    mu_buf_release(&p->hazards);
    mu_buf_init(&p->hazards, SIZE_MAX);
    mu_jw_init(&w, &p->hazards);
    mu_jw_array_begin(&w);
    for (size_t i = 0; i < r->hazard_count; i++) {
        const struct mu_hazard *h = &r->hazards[i];
        mu_jw_object_begin(&w);
        mu_jw_kv_string(&w, "kind", plug_hazard_of_kind(h->kind)->code);
        mu_jw_kv_string(&w, "app", h->app_id);
        mu_jw_kv_string(&w, "path", h->path);
        mu_jw_kv_string(&w, "message", mrt_hazard_text(v, h));
        mu_jw_kv_bool(&w, "needsForce", h->needs_force);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
}

void mrt_report_write(const struct mrt_plan *p,
                      const struct plug_viewer *v,
                      const struct mu_command_result *result,
                      struct mu_buf *out)
{
    struct report r = {.v = v, .plan = p, .dropped = &p->dropped};
    mu_jw_init(&r.w, out);
    mu_jw_object_begin(&r.w);
    mu_jw_kv_bool(&r.w, "changed", mrt_plan_changes(p));
    mu_jw_kv_string(&r.w, "token", p->token);
    mu_jw_kv_bool(&r.w, "knowsJobs", true); /* a client may ask POST /muster/jobs */
    if (result != NULL) {
        mrt_time_write(&r.w, "version", result->version_ms);
        plug_kv_optional(&r.w, "deploymentId", result->deployment_id);
    }
    plug_kv_array(&r.w, "apps");
    for (size_t i = 0; i < p->item_count; i++) {
        r.item = &p->items[i];
        write_item(&r);
    }
    mu_jw_array_end(&r.w);
    mu_jw_key(&r.w, "hazards");
    mu_jw_raw(&r.w, mu_buf_str(&p->hazards), p->hazards.len);
    plug_kv_array(&r.w, "groups");
    write_groups(&r.w, &p->new_groups, "create");
    write_groups(&r.w, &p->enforcing, "enforceRole");
    write_groups(&r.w, &p->lenient, "freeRole");
    mu_jw_array_end(&r.w);
    mu_jw_object_end(&r.w);
}
