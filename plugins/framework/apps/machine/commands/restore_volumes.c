/* See restore_volumes.h. */
#include "machine/commands/restore_volumes.h"

#include <string.h>

#include "apps/compose/volumes.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "domain/texts.h"
#include "machine/commands/borrow_check.h"
#include "machine/emit.h"
#include "machine/homes/fit.h"
#include "machine/homes/heirs.h"
#include "machine/homes/numbers.h"
#include "machine/homes/pauses.h"
#include "machine/homes/restore.h"
#include "machine/homes/settle.h"
#include "machine/homes/sites.h"
#include "machine/homes/way_back.h"
#include "machine/machine.h"
#include "machine/releases/probation.h"
#include "machine/store/batch.h"
#include "machine/store/commits.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"

/* The positions in the command's ids. A volume's positions count from its first id. */
enum { AT_APP, AT_AGENT, AT_HOST, AT_REPLACED, AT_VOLUMES };
enum { VOLUME_PATH, VOLUME_ID, VOLUME_ROOT, VOLUME_IDS };

static bool has_path(const struct mu_app *app, const char *path)
{
    bool has = false;
    for (size_t i = 0; i < app->disk_count; i++) {
        has = has || strcmp(app->disks[i].container_path, path) == 0;
    }
    return has;
}

/* Two homes cannot both get the data. */
static int check_unclaimed(const struct scheduler *s,
                           const struct scheduler_home_record *r,
                           const char *id,
                           struct mu_error *err)
{
    mu_omap_foreach (e, &s->homes.all) {
        const struct sched_home *h = e->value;
        bool is_rival =
            h->state != HOME_GIVEN_UP && strcmp(h->agent_id.s, r->agent_id.s) == 0;
        for (size_t i = 0; is_rival && i < h->restore.count; i++) {
            if (strcmp(h->restore.v[i].value, id) == 0) {
                return mu_fail(err, MU_E_CONFLICT,
                               "The kept volume %s is already being restored for %s.", id,
                               h->app_id);
            }
        }
    }
    return 0;
}

static int read_volumes(const struct scheduler *s,
                        const struct mu_app *app,
                        const struct mu_strings *ids,
                        struct scheduler_home_record *r,
                        struct mu_error *err)
{
    int rc = 0;
    for (size_t i = AT_VOLUMES; rc == 0 && i < ids->count; i += VOLUME_IDS) {
        const char *path = ids->v[i + VOLUME_PATH], *root = ids->v[i + VOLUME_ROOT];
        if (!has_path(app, path) || mu_pairs_get(&r->restore, path) != NULL) {
            return mu_fail(err, MU_E_CONFLICT, "%s has no free persistent volume '%s'.",
                           app->id, path);
        }
        rc = check_unclaimed(s, r, ids->v[i + VOLUME_ID], err);
        mu_pairs_add(&r->restore, path, ids->v[i + VOLUME_ID]);
        if (root[0] != '\0') {
            mu_pairs_add(&r->restore_roots, path, root);
        }
    }
    return rc;
}

static int replace(const struct scheduler *s,
                   struct proposal *p,
                   const struct mu_app *app,
                   struct mu_error *err)
{
    const char *id = p->command->ids.v[AT_REPLACED], *dot = strrchr(id, '.');
    uint32_t others = 0;
    for (const struct sched_home *h = homes_first(s, app->id); h != NULL;
         h = homes_next(s, h)) {
        if (h->state == HOME_GIVEN_UP || dot == NULL || strcmp(h->id.s, dot + 1) != 0) {
            others += h->is_wanted;
            continue;
        }
        mu_strings_add(&p->given_up, h->key);
        if (h->task != NULL && h->task->phase == TASK_LAUNCHED &&
            h->task->kill != KILL_STORED) {
            MU_VEC_PUSH(&p->kills, task_id_of(h->task));
        }
    }
    /* The caller has chosen from a view, which an earlier command may have outdated. */
    bool is_outdated = id[0] != '\0' ? p->given_up.count == 0
                                     : app->instances > 0 && others >= app->instances;
    return is_outdated
               ? mu_fail(err, MU_E_CONFLICT,
                         "The instances of %s have just changed. Try again.", app->id)
               : 0;
}

/* `compose down --volumes` deletes only some volumes of a home. When they are restored,
 * the others pass from the replaced home to the new one. */
static int inherit_volumes(const struct scheduler *s,
                           const struct proposal *p,
                           const struct mu_app *app,
                           struct mu_error *err)
{
    struct scheduler_home_record *r = p->restored.home;
    const struct sched_home *old =
        p->given_up.count > 0 ? home_get(s, p->given_up.v[0]) : NULL;
    if (old == NULL || old->is_missing || !home_may_have_data(old) ||
        !home_is_of_compose(app)) {
        return 0;
    }
    bool is_near = strcmp(old->agent_id.s, r->agent_id.s) == 0;
    struct mu_pairs ids = {0}, roots = {0};
    heirs_list_kept_ids(old, &ids);
    mu_pairs_copy(&roots, &old->restore_roots);
    home_list_roots(&old->resources, &roots);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < ids.count; i++) {
        const char *path = ids.v[i].key, *root = mu_pairs_get(&roots, path);
        if (mu_pairs_get(&r->restore, path) != NULL || plug_volume_is_pin(app, path)) {
            continue;
        }
        if (old->restore.count > 0 && !restore_needs_room(old)) {
            /* The data may still be under its former id, or already in the home. */
            rc = mu_fail(
                err, MU_E_CONFLICT,
                "An earlier restore of '%s' is not complete. Start the service first.",
                path);
        } else if (is_near && has_path(app, path)) {
            mu_pairs_add(&r->restore, path, ids.v[i].value);
            if (root != NULL && root[0] != '\0') {
                mu_pairs_add(&r->restore_roots, path, root);
            }
            /* Live data must not expire while the service is stopped. */
            r->is_switched = true;
            r->is_kept = app->instances == 0;
            r->is_hidden = old->is_hidden;
        } else if (plug_compose_is_bind(plug_volume_meaning(app, path).kind)) {
            rc = mu_fail(err, MU_E_CONFLICT,
                         "The restore would lose the bind mount '%s'. %s", path,
                         is_near ? "Mount it again, or delete it first."
                                 : "Move it to the host of the kept volume first.");
        }
    }
    mu_pairs_release(&ids);
    mu_pairs_release(&roots);
    return rc;
}

struct kept_search {
    const char *id;
    uint32_t number;
};

static void on_kept_volume(void *arg, const void *row)
{
    struct kept_search *k = arg;
    const struct mu_volume_row *v = row;
    if (v->role == NULL && v->home_id != NULL && strcmp(v->id, k->id) == 0) {
        k->number = ids_number(v->home_id);
    }
}

/* The new home gets the number that its data had. If that is not known, it gets the
 * number of the home that it replaces, or else a free one at its first launch. */
static int choose_id(struct scheduler *s,
                     const struct proposal *p,
                     const struct mu_app *app,
                     struct mu_error *err)
{
    struct scheduler_home_record *r = p->restored.home;
    struct kept_search kept = {r->restore.v[0].value, HOME_NO_NUMBER};
    if (s->cfg.query_master != NULL) {
        (void)s->cfg.query_master(s->cfg.explain_arg, MU_Q_VOLUMES, r->agent_id.s,
                                  on_kept_volume, &kept);
    }
    const struct sched_home *replaced =
        p->given_up.count > 0 ? home_get(s, p->given_up.v[0]) : NULL;
    for (const struct sched_home *h = homes_first(s, app->id);
         h != NULL && kept.number != HOME_NO_NUMBER; h = homes_next(s, h)) {
        if (h == replaced || h->state == HOME_GIVEN_UP || h->number != kept.number) {
            continue;
        }
        /* There, the number is a name, which the data of a database may contain. */
        if (app->is_private) {
            return mu_fail(err, MU_E_CONFLICT,
                           "The kept volume %s belongs to instance %u of %s, which has "
                           "another volume on %s. Its id ends in %s. Name that one with "
                           "--instead-of, or delete it first.",
                           kept.id, (unsigned)kept.number, app->id, h->host, h->id.s);
        }
        kept.number = HOME_NO_NUMBER;
    }
    ids_draw(s,
             kept.number == HOME_NO_NUMBER && replaced != NULL ? replaced->number
                                                               : kept.number,
             &r->id);
    return 0;
}

/* With `quiet`, the kept volumes are the successors of the replaced ones. */
static int propose_switch(struct scheduler *s,
                          const struct proposal *p,
                          const struct mu_app *app,
                          struct mu_error *err)
{
    const struct queued_command *c = p->command;
    struct scheduler_home_record *r = p->restored.home;
    const struct sched_home *old = home_of_row(s, app->id, c->ids.v[AT_REPLACED]);
    /* An app that has never run gets its first home, and had nothing to hold. */
    if (old != NULL ? pauses_quiet(s, old) != c->quiet
                    : numbers_find_free(s, app->id) != 0) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "The instance of %s may have run since its data was copied. Try again.",
            app->id);
    }
    /* A backup may be older than a volume, but a move takes all of them. */
    for (size_t i = 0; old != NULL && c->create_only && i < app->disk_count; i++) {
        const char *path = app->disks[i].container_path;
        if (home_find_volume(&old->resources, path) != NULL &&
            mu_pairs_get(&r->restore, path) == NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "The volume '%s' of %s was not copied. Try again.", path,
                           app->id);
        }
    }
    const struct site_request in = {
        app->id,           r->agent_id.s,  c->ids.v[AT_REPLACED],
        &r->restore_roots, c->create_only, c->force};
    struct scheduler_reply site = {0};
    MU_AUTO_BUF(why, 8192);
    int rc = sites_choose(s, &in, &site, &why);
    scheduler_reply_release(&site);
    if (rc < 0) {
        return mu_fail(err, MU_E_CONFLICT, "%s", mu_buf_str(&why));
    }
    r->is_switched = true;
    r->is_kept = old != NULL ? !old->is_wanted : app->instances == 0;
    r->is_behind = old != NULL && c->create_only && old->is_behind;
    r->is_hidden = old != NULL ? old->is_hidden : home_must_hide(app);
    ids_draw(s, old != NULL ? old->number : 0, &r->id);
    return 0;
}

/* ---- the way back ---- */

static bool goes_back(const struct proposal *p)
{
    return p->command->ids.count == AT_VOLUMES + 1 && p->command->quiet != 0;
}

/* Add the record that the former home had before the switch. */
static void record_former(const struct scheduler *s,
                          const struct proposal *p,
                          struct record_list *out)
{
    const struct sched_home *h = home_get(s, p->given_up.v[0]);
    record_home(out, way_back_former(s, h, p->command->ids.v[AT_VOLUMES]));
    struct scheduler_home_record *r = out->v[out->count - 1].home;
    r->is_given_up = r->keeps_data = false;
    r->is_kept = !h->is_wanted;
}

static int propose_way_back(struct scheduler *s, struct proposal *p, struct mu_error *err)
{
    const struct mu_strings *ids = &p->command->ids;
    const struct sched_home *h = home_of_row(s, ids->v[AT_APP], ids->v[AT_REPLACED]);
    if (h == NULL || app_definition(s, h->app_id) == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "the instance was removed");
    }
    const struct sched_home *former = way_back_former(s, h, ids->v[AT_VOLUMES]);
    const char *obstacle = way_back_obstacle(s, h, former);
    if (obstacle != NULL) {
        return mu_fail(err, MU_E_CONFLICT, "%s", obstacle);
    }
    if (pauses_quiet(s, h) != p->command->quiet) {
        return mu_fail(err, MU_E_CONFLICT, "the instance did not stay stopped");
    }
    /* The late answer to that write would allow the clearing of a home that is in use. */
    if (!former->may_clear) {
        return mu_fail(err, MU_E_UNAVAILABLE, "the switch is still being stored");
    }
    struct record_list one = {0};
    mu_strings_add(&p->given_up, h->key);
    record_former(s, p, &one);
    p->restored = one.v[0];
    free(one.v);
    return 0;
}

static void apply_way_back(struct scheduler *s, const struct scheduler_home_record *r)
{
    emit_log(s, MU_WARN, "an instance goes back to its former volumes: app=%s host=%s",
             r->app_id, r->host);
    /* A given-up home has no way to another state, so it is loaded anew. */
    struct sched_home *former = home_find(s, r->app_id, &r->id);
    if (former != NULL) {
        home_free(s, former);
    }
    homes_load(s, r);
    /* The loss of its agent may have removed the record during the commit. */
    store_home(s, home_find(s, r->app_id, &r->id));
}

/* ---- the command ---- */

void restore_propose(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct mu_strings *ids = &p->command->ids;
    if (goes_back(p)) {
        o->status = propose_way_back(s, p, &o->err);
        return;
    }
    if (ids->count <= AT_VOLUMES || (ids->count - AT_VOLUMES) % VOLUME_IDS != 0) {
        o->status = mu_fail(&o->err, MU_E_INVALID, "the command names no whole volume");
        return;
    }
    const struct mu_app *app = app_definition(s, ids->v[AT_APP]);
    if (app == NULL) {
        o->status =
            mu_fail(&o->err, MU_E_NOT_FOUND, "App '%s' does not exist", ids->v[AT_APP]);
        return;
    }
    struct scheduler_home_record *r = MU_NEW(struct scheduler_home_record);
    p->restored = (struct scheduler_record){.kind = SCHED_REC_HOME, .home = r};
    r->app_id = mu_xstrdup(app->id);
    r->host = mu_xstrdup(ids->v[AT_HOST]);
    int rc = MU_ID_SET(&r->agent_id, "agent id", ids->v[AT_AGENT], &o->err);
    rc = rc < 0 ? rc : read_volumes(s, app, ids, r, &o->err);
    rc = rc < 0 ? rc : replace(s, p, app, &o->err);
    if (rc == 0 && p->command->quiet != 0) {
        o->status = propose_switch(s, p, app, &o->err);
        return;
    }
    rc = rc < 0 ? rc : borrow_check_given_up(s, p, o);
    rc = rc < 0 ? rc : inherit_volumes(s, p, app, &o->err);
    o->status = rc < 0 ? rc : choose_id(s, p, app, &o->err);
}

void restore_record(const struct scheduler *s,
                    const struct proposal *p,
                    struct record_list *out)
{
    const struct scheduler_home_record *r = p->restored.home;
    /* The next leader must not find more homes than the app has instances. */
    store_record_ended_homes(s, r->app_id, out);
    if (goes_back(p)) {
        record_former(s, p, out);
        return;
    }
    /* This home borrows from r, and only serves to copy the record. */
    const struct sched_home h = {.id = r->id,
                                 .number = ids_number(r->id.s),
                                 .app_id = r->app_id,
                                 .agent_id = r->agent_id,
                                 .host = r->host,
                                 .is_wanted = !r->is_kept,
                                 .is_switched = r->is_switched,
                                 .is_hidden = r->is_hidden,
                                 .restore = r->restore,
                                 .restore_roots = r->restore_roots};
    record_home(out, &h);
}

void restore_apply(struct scheduler *s, const struct proposal *p)
{
    const struct scheduler_home_record *r = p->restored.home;
    if (goes_back(p)) {
        apply_way_back(s, r);
    } else {
        emit_log(s, MU_INFO, "a kept volume will be restored: app=%s host=%s volume=%s",
                 r->app_id, r->host, r->restore.v[0].value);
        homes_load(s, r);
        home_find(s, r->app_id, &r->id)->is_from_backup =
            r->is_switched && !p->command->create_only;
        /* With create_only, the command moves the data and does not change it. */
        if (!p->command->create_only) {
            probation_note_restore(s, r->app_id);
        }
    }
    homes_set_timer(s);
    app_mark_dirty(s, app_make(s, r->app_id));
    /* The replaced data or its host may have been the reason for a launch delay. */
    if (r->is_switched || goes_back(p)) {
        queue_reset(s, app_get(s, r->app_id));
    }
    s->demand.new_work = true;
}
