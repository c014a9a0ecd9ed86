/* See plan.h. */
#include "apply/plan.h"

#include <inttypes.h>

#include "apply/delays.h"
#include "apply/manual_settings.h"
#include "apply/orphans.h"
#include "apps/app_fields.h"
#include "apps/app_secrets.h"
#include "apps/applying/guards.h"
#include "apps/applying/pruning.h"
#include "apps/compose/derive.h"
#include "apps/compose_service.h"
#include "definitions/app_id.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_digests.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_shown.h"
#include "definitions/changes/codec_source.h"
#include "endpoints/lookup.h"
#include "fields/instances.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "requests/defaults.h"
#include "rights/walls.h"

static struct mrt_item *add_item(struct mrt_plan *p, const char *id, enum mrt_fate fate)
{
    p->items = plug_grow(p->items, p->item_count, &p->item_cap, sizeof(*p->items));
    p->items[p->item_count] = (struct mrt_item){.id = id, .fate = fate};
    return &p->items[p->item_count++];
}

static int find_given(struct mrt_plan *p, const struct plug_viewer *v)
{
    bool has_own_master = mrt_has_own_master(v->core);
    bool has_defaults = p->wants_defaults && has_own_master;
    int rc = 0;
    for (size_t i = 0; i < p->batch.app_count && rc == 0; i++) {
        const struct mu_app *app = p->batch.apps[i].app;
        struct mrt_item *item = add_item(p, app->id, MRT_STAYS);
        rc = mrt_find_app(v, app->id, &item->stored);
        if (rc == 0 && item->stored == NULL) {
            rc = mrt_find_pod(v, app->id, &item->stored);
        }
        mrt_defaults_add(p->batch.apps[i].defaults, has_defaults, item->stored,
                         p->batch.apps[i].app);
        item->gains_defaults = item->stored != NULL &&
                               mrt_defaults_are_new(p->batch.apps[i].defaults,
                                                    item->stored, p->batch.apps[i].app);
        p->batch.apps[i].app->instances = plug_instances_after(item->stored, app);
        /* Mesos makes no early attempts. Its second one would come an interval later. */
        if (has_own_master) {
            mrt_delays_choose(&p->batch.apps[i], item->stored);
        }
    }
    return rc;
}

static void sort_texts(struct mu_strings *texts)
{
    if (texts->count > 0) {
        qsort(texts->v, texts->count, sizeof(*texts->v), plug_compare_texts);
    }
}

/* Add the groups around this id, and perhaps some that are listed already. */
static void add_parents(const char *id, struct mu_strings *out)
{
    char group[MU_APP_ID_MAX];
    (void)snprintf(group, sizeof(group), "%s", id);
    for (char *slash; (slash = strrchr(group, '/')) != NULL && slash != group;) {
        *slash = '\0';
        mu_strings_add(out, group);
    }
}

/* Return a group that contains all named groups, of which there is at least one. */
static const char *group_around_named(const struct mrt_plan *p)
{
    const struct mu_strings *sorted = &p->named_groups;
    for (size_t i = 1; i < sorted->count; i++) {
        if (!mrt_is_below(sorted->v[i], sorted->v[0])) {
            return "/";
        }
    }
    return sorted->v[0];
}

/* `existing` gets the groups that exist through their apps. */
static int find_unlisted(struct mrt_plan *p,
                         const struct plug_viewer *v,
                         struct mu_strings *existing)
{
    struct mrt_apps all = {0};
    int rc = p->named_groups.count > 0
                 ? mrt_find_apps_below(v, group_around_named(p), &all)
                 : 0;
    for (size_t i = 0; i < all.count; i++) {
        const struct mu_app *app = all.v[i];
        if (!plug_is_in_named_group(&p->named_groups, &p->batch.kept, app->id)) {
            continue;
        }
        add_parents(app->id, existing);
        if (mrt_batch_find(&p->batch, app->id) == NULL &&
            !plug_texts_have(&p->batch.kept, app->id)) {
            /* The deletion of an app may destroy its persistent volumes, and a line that
             * is missing from a file must not do that. */
            bool goes = p->prunes && app->disk_count == 0;
            add_item(p, app->id, goes ? MRT_DELETED : MRT_UNLISTED)->stored =
                mu_app_ref(app);
            for (size_t k = 0; goes && k < app->manual_settings.count; k++) {
                mu_pairs_add(&p->dropped, app->id, app->manual_settings.v[k]);
            }
        }
    }
    mrt_apps_release(&all);
    return rc;
}

static int
plan_groups(struct mrt_plan *p, const struct plug_viewer *v, struct mu_strings *existing)
{
    struct mrt_groups marks = {0};
    struct mu_strings implied = {0}, enforcing = {0};
    int rc = p->batch.group_count > 0 ? mrt_find_groups(v, "/", &marks) : 0;
    for (size_t i = 0; i < marks.count; i++) {
        mu_strings_add(existing, marks.v[i].id);
        add_parents(marks.v[i].id, existing);
        if (marks.v[i].enforces_role) {
            mu_strings_add(&enforcing, marks.v[i].id);
        }
    }
    for (size_t i = 0; i < p->batch.app_count && p->batch.group_count > 0; i++) {
        add_parents(p->batch.apps[i].app->id, &implied);
    }
    sort_texts(existing);
    sort_texts(&implied);
    for (size_t i = 0; i < p->batch.group_count; i++) {
        const struct mrt_batch_group *g = &p->batch.groups[i];
        bool is_new = !plug_texts_have(existing, g->id);
        if (is_new && !plug_texts_have(&implied, g->id)) {
            mu_strings_add(&p->new_groups, g->id);
        }
        /* For a new group, false overrides --new_group_enforce_role. */
        if (g->has_enforce_role &&
            (g->enforces_role != plug_texts_have(&enforcing, g->id) ||
             (is_new && plug_may(v, MU_ACTION_CHANGE_APPS, g->id)))) {
            mu_strings_add(g->enforces_role ? &p->enforcing : &p->lenient, g->id);
        }
    }
    mu_strings_release(&implied);
    mu_strings_release(&enforcing);
    mrt_groups_release(&marks);
    return rc;
}

#define TOKEN_TIME "%011" PRIx64

/* The token begins with the newest version, so that a refusal can name an app. */
static void make_token(struct mrt_plan *p, const struct plug_viewer *v)
{
    uint64_t hash = MRT_TOKEN_SEED, newest_ms = 0;
    for (size_t i = 0; i < p->item_count; i++) {
        struct mrt_item *item = &p->items[i];
        if (item->stored != NULL) {
            item->token_ms = mrt_instances_steady_version(v, item->stored);
        }
        uint64_t ms = (uint64_t)item->token_ms;
        if (item->fate != MRT_UNLISTED) {
            char *text = plug_format("%s %" PRIu64 "\n", item->id, ms);
            hash = mrt_token_add(hash, text);
            newest_ms = ms > newest_ms ? ms : newest_ms;
            free(text);
        }
    }
    (void)snprintf(p->token, sizeof(p->token), TOKEN_TIME "-%012" PRIx64, newest_ms,
                   hash >> 16);
}

const char *mrt_plan_newer_than(const struct mrt_plan *p, const char *token)
{
    for (size_t i = 0; i < p->item_count; i++) {
        const struct mrt_item *item = &p->items[i];
        char time[MRT_TOKEN_TEXT];
        if (item->stored == NULL || item->fate == MRT_UNLISTED) {
            continue;
        }
        int len = snprintf(time, sizeof(time), TOKEN_TIME, (uint64_t)item->token_ms);
        if (strcspn(token, "-") == (size_t)len && strncmp(time, token, (size_t)len) > 0) {
            return item->id;
        }
    }
    return NULL;
}

static int plan_orphans(struct mrt_plan *p, const struct plug_viewer *v)
{
    struct mrt_apps all = {0};
    int rc = p->named_groups.count > 0
                 ? mrt_find_apps_below(v, group_around_named(p), &all)
                 : 0;
    for (size_t i = 0; i < all.count; i++) {
        mrt_orphan_plan(p, all.v[i]);
    }
    mrt_apps_release(&all);
    return rc;
}

static int choose_images(struct mrt_plan *p, const struct plug_viewer *v)
{
    void *instance;
    const struct plug_project_calls *projects = plug_projects_find(v->host, &instance);
    for (size_t i = 0; projects != NULL && i < p->batch.app_count; i++) {
        const struct mrt_batch_app *given = &p->batch.apps[i];
        if (!plug_is_compose_service(given->app)) {
            continue;
        }
        PLUG_AUTO_APP *stored = NULL;
        MU_AUTO_BUF(why, 4096);
        const struct plug_image_question q = {v, plug_guards_are_forced(p->allowed),
                                              &why};
        int rc = mrt_find_app(v, given->app->id, &stored);
        rc = rc < 0 ? rc : projects->choose_app_image(instance, &q, given->app, stored);
        if (rc == MU_E_INVALID) {
            mrt_batch_add_fault(&p->batch, given->path, "/container/docker/image",
                                mu_buf_str(&why));
        } else if (rc < 0) {
            return rc;
        }
    }
    return 0;
}

int mrt_plan_complete(struct mrt_plan *p, const struct plug_viewer *v)
{
    for (size_t i = 0; i < p->batch.group_count; i++) {
        mu_strings_add(&p->named_groups, p->batch.groups[i].id);
    }
    sort_texts(&p->named_groups);
    sort_texts(&p->batch.kept);
    int rc = choose_images(p, v);
    rc = rc < 0 ? rc : plan_orphans(p, v);
    if (rc < 0) {
        return rc;
    }
    return mrt_manual_keep(&p->batch, v, (p->allowed & PLUG_GUARD_MANUAL_SETTINGS) != 0,
                           p->prunes, &p->dropped);
}

int mrt_plan_begin(struct mrt_plan *p, const struct plug_viewer *v)
{
    struct mu_strings existing = {0};
    int rc = find_given(p, v);
    rc = rc < 0 ? rc : find_unlisted(p, v, &existing);
    rc = rc < 0 ? rc : plan_groups(p, v, &existing);
    make_token(p, v);
    mu_strings_release(&existing);
    return rc;
}

/* The scheduler also sees a change in what no user can see, such as the order of the
 * variables, or a detail that an older version did not store. */
static bool looks_the_same(const struct mu_app *a, const struct mu_app *b)
{
    /* While no host matches, such an app looks suspended. */
    if (b->every_host && b->instances == 0) {
        return false;
    }
    if (mrt_digest_changes(a, b)) {
        return false;
    }
    struct json_t *x = mrt_comparable_create(a), *y = mrt_comparable_create(b);
    bool is_same = mrt_configuration_equal(x, y);
    mrt_configuration_destroy(x);
    mrt_configuration_destroy(y);
    return is_same;
}

/* A release whose job has failed leaves a definition without instances. The scheduler
 * plans a step for it, although the definition stays and no task is outdated. The same
 * holds for `dependsOn`, for `again`, and for a service that was kept for its data. */
static bool runs_again(const struct mu_app *app, const struct mu_command_result *r)
{
    bool can = app->jobs_before.count + app->depends_on_count > 0 || app->may_finish ||
               plug_is_compose_service(app);
    for (size_t i = 0; i < r->step_count && can; i++) {
        for (size_t k = 0; k < r->steps[i].count; k++) {
            if (strcmp(r->steps[i].actions[k].app_id, app->id) == 0) {
                return true;
            }
        }
    }
    return false;
}

void mrt_plan_settle(struct mrt_plan *p, const struct mu_command_result *r)
{
    for (size_t i = 0; i < p->batch.app_count && i < r->app_count; i++) {
        struct mrt_item *item = &p->items[i];
        item->settled = mu_app_ref(r->apps[i]);
        bool replaces = r->replaced != NULL && r->replaced[i].count > 0;
        if (item->stored == NULL) {
            item->fate = MRT_CREATED;
        } else if (item->stored->version_ms != item->settled->version_ms) {
            item->fate = MRT_UPDATED;
        } else if (replaces || runs_again(item->stored, r)) {
            item->fate = MRT_REDEPLOYED;
        }
        /* One block for all ids, because an app may have 50,000. */
        mu_buf_init(&item->replaced, MRT_DETAILS_MAX);
        for (size_t k = 0; replaces && k < r->replaced[i].count; k++) {
            const char *id = r->replaced[i].v[k];
            (void)mu_buf_append(&item->replaced, id, strlen(id) + 1);
        }
        if (r->misfits != NULL) {
            mu_text_set(&item->misfit, r->misfits[i]);
            item->misfit_kind = r->misfit_kinds[i];
        }
    }
}

/* The given definition may differ in details that no user sees, and that would restart
 * the instances. So submit the stored one with the new owners and description. */
static void submit_only_owners(struct mrt_batch_app *given, struct mrt_item *item)
{
    struct mu_app *app = mu_app_clone(item->stored);
    mu_strings_copy(&app->manual_settings, &item->settled->manual_settings);
    mu_pairs_copy(&app->secret_versions, &given->app->secret_versions); /* its wishes */
    app->knows_owners = app->sets_owners = true;
    mu_app_set_compose(app, mu_compose_ref(item->settled->compose));
    mu_app_unref(given->app);
    given->app = app;
    item->id = app->id;
    mu_buf_clear(&item->replaced);
}

/* The scheduler completes a definition, so the seal is that of its dry run. */
static void seal_source(const struct mu_app *given, const struct mrt_item *item)
{
    if (!mrt_source_awaits_seal(given)) {
        return;
    }
    struct json_t *comparable = mrt_comparable_create(item->settled);
    uint64_t hash = mrt_service_hash(comparable);
    mrt_configuration_destroy(comparable);
    mrt_source_seal(given, hash);
    if (item->fate == MRT_CREATED || item->fate == MRT_UPDATED) {
        mrt_source_seal(item->settled, hash);
    }
}

void mrt_item_confirm(struct mrt_plan *p, struct mrt_item *item)
{
    seal_source(p->batch.apps[item - p->items].app, item);
    if (item->fate == MRT_UPDATED && looks_the_same(item->stored, item->settled)) {
        /* A new owner or description is no difference, but it must be stored. */
        if (mu_strings_equal(&item->stored->manual_settings,
                             &item->settled->manual_settings) &&
            !plug_compose_is_news(item->settled, item->stored)) {
            item->fate = MRT_STAYS;
        } else {
            /* An equal configuration replaces instances only to finish a deployment. */
            if (!mu_app_same_config(item->stored, item->settled)) {
                submit_only_owners(&p->batch.apps[item - p->items], item);
            }
            item->gains_only_defaults = item->replaced.len == 0;
        }
    }
    if (item->fate == MRT_UPDATED && item->gains_defaults && item->replaced.len == 0) {
        struct mu_app *copy = mu_app_clone(item->settled);
        mrt_defaults_ignore(copy, item->stored);
        item->gains_only_defaults = looks_the_same(item->stored, copy);
        mu_app_unref(copy);
    }
}

bool mrt_item_changes(const struct mrt_item *item)
{
    return item->fate != MRT_STAYS && item->fate != MRT_UNLISTED;
}

bool mrt_plan_changes(const struct mrt_plan *p)
{
    bool changes = p->new_groups.count + p->enforcing.count + p->lenient.count > 0;
    for (size_t i = 0; i < p->item_count; i++) {
        changes = changes || mrt_item_changes(&p->items[i]);
    }
    return changes;
}

void mrt_plan_destroy(struct mrt_plan *p)
{
    for (size_t i = 0; i < p->item_count; i++) {
        mu_app_unref(p->items[i].stored);
        mu_app_unref(p->items[i].settled);
        mu_buf_release(&p->items[i].replaced);
        mu_buf_release(&p->items[i].details);
        free(p->items[i].misfit);
    }
    free(p->items);
    mrt_batch_end(p->reader);
    mrt_body_free(p->body);
    mrt_batch_release(&p->batch);
    mu_strings_release(&p->named_groups);
    mu_strings_release(&p->new_groups);
    mu_strings_release(&p->enforcing);
    mu_strings_release(&p->lenient);
    mu_strings_release(&p->retired);
    mu_strings_release(&p->unexposed);
    mu_pairs_release(&p->dropped);
    free(p->trial_text);
    mu_buf_release(&p->hazards);
    free(p);
}
