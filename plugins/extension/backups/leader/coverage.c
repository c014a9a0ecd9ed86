/* See coverage.h. */
#include "leader/coverage.h"

#include "apps/app_borrows.h"
#include "apps/backups/gaps.h"
#include "apps/compose/volumes.h"
#include "kit/alloc.h"
#include "leader/names.h"

enum { REMARK_BYTES_MAX = 2000 };

/* ---- definitions ---- */

struct gap_list {
    const struct bk_env *env;
    const char *app_id;
    json_t *gaps;
};

static void list_gap(void *arg, const struct plug_gap *gap)
{
    const struct gap_list *l = arg;
    struct mu_app *lender = gap->lender != NULL ? bk_app(l->env, gap->lender) : NULL;
    if (!plug_saves_whole_volumes(lender)) {
        mu_auto_free char *name = bk_name_of_volume(l->env, l->app_id, gap->path);
        json_array_append_new(
            l->gaps, json_pack("{s:s,s:o}", GAP.path.key, gap->path, GAP.message.key,
                               json_sprintf("'%s' %s", name, gap->why)));
    }
    mu_app_unref(lender);
}

json_t *bk_coverage_gaps(const struct bk_env *env, const char *app_id)
{
    struct gap_list l = {env, app_id, json_array()};
    struct mu_app *app = bk_app(env, app_id);
    json_auto_t *policy = bk_policy(env, app_id);
    if (app != NULL) {
        plug_gaps_each(app, plug_get_text(policy, POLICY.path), list_gap, &l);
    }
    mu_app_unref(app);
    return l.gaps;
}

json_t *bk_coverage_lenders(const struct bk_env *env, const char *app_id)
{
    json_t *lenders = json_object();
    struct mu_app *app = app_id[0] != '\0' ? bk_app(env, app_id) : NULL;
    for (size_t i = 0; app != NULL && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        struct mu_app *lender = bk_app(env, b.lender);
        if (plug_saves_whole_volumes(lender) && !plug_volume_is_pin(lender, b.volume)) {
            json_object_set_new(
                lenders, b.lender,
                json_boolean(lender->holds_only || lender->instances == 0));
        }
        mu_app_unref(lender);
    }
    mu_app_unref(app);
    return lenders;
}

static bool is_pin_volume(const json_t *volume)
{
    return plug_sized_volume_meaning(NULL, plug_get_text(volume, VOLUME.name),
                                     plug_get_number(volume, VOLUME.sizeMilli))
               .kind == MU_COMPOSE_PIN;
}

bool bk_coverage_has_data(const json_t *volumes)
{
    bool has = false;
    for (size_t i = 0; i < json_array_size(volumes); i++) {
        has |= !is_pin_volume(json_array_get(volumes, i));
    }
    return has;
}

/* ---- remarks ---- */

void bk_remark(json_t *record, const char *fmt, ...)
{
    static const char cut[] = "and more";
    const char *before = plug_get_text(record, OPERATION.remark);
    size_t len = strlen(before);
    bool is_full = len > REMARK_BYTES_MAX;
    if (is_full && strcmp(before + len - strlen(cut), cut) == 0) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    json_auto_t *text = json_vsprintf(fmt, args);
    va_end(args);
    if (text != NULL && strstr(before, json_string_value(text)) != NULL) {
        return;
    }
    plug_set(record, OPERATION.remark,
             json_sprintf("%s%s%s", before, len > 0 ? "; " : "",
                          is_full || text == NULL ? cut : json_string_value(text)));
}

void bk_coverage_remark_gaps(const struct bk_env *env, json_t *record)
{
    json_auto_t *gaps = bk_coverage_gaps(env, plug_get_text(record, OPERATION.app));
    json_auto_t *policy = bk_policy(env, plug_get_text(record, OPERATION.app));
    const char *dump = plug_get_text(policy, POLICY.path);
    mu_auto_free char *around = mu_xstrndup(dump, strcspn(dump, "/"));
    for (size_t i = 0; i < json_array_size(gaps); i++) {
        const char *path = plug_get_text(json_array_get(gaps, i), GAP.path);
        mu_auto_free char *name =
            bk_name_of_volume(env, plug_get_text(record, OPERATION.app), path);
        if (strcmp(path, around) == 0) {
            bk_remark(record, "the backup has only '%s%s' of the volume '%s'", name,
                      dump + strlen(around), name);
        } else {
            bk_remark(record, "the backup lacks '%s'", name);
        }
    }
}

/* ---- moves ---- */

static void note_unmoved(void *arg, const struct plug_gap *gap)
{
    if (gap->kind == PLUG_GAP_HOST_PATH || gap->kind == PLUG_GAP_DOCKER_VOLUME) {
        bk_remark(arg, "'%s' is no persistent volume, so its files were not copied",
                  gap->path);
    }
}

int bk_coverage_check_move(const struct bk_env *env,
                           json_t *record,
                           const json_t *volumes,
                           struct mu_error *err)
{
    for (size_t i = 0;
         !plug_get_flag(record, OPERATION.force) && i < json_array_size(volumes); i++) {
        const json_t *v = json_array_get(volumes, i);
        if (is_pin_volume(v)) {
            return mu_fail(err, MU_E_CONFLICT,
                           "'%s' stands for a path of the host, which no move copies. "
                           "Once the new host has the files that the service needs, run "
                           "'muster volume move "
                           "%s --to=HOST --force'",
                           plug_get_text(v, VOLUME.name),
                           plug_get_text(record, OPERATION.app));
        }
    }
    struct mu_app *app = bk_app(env, plug_get_text(record, OPERATION.app));
    if (app != NULL) {
        plug_gaps_each(app, "", note_unmoved, record);
    }
    mu_app_unref(app);
    return 0;
}

/* ---- restores ---- */

static bool may_have_data(const json_t *home)
{
    return !plug_get_flag(home, HOME.lost) &&
           (plug_get_flag(home, HOME.made) || plug_get_flag(home, HOME.restoring));
}

struct outside {
    const struct bk_env *env;
    json_t *record;
    char *on_host; /* a mount whose data no other host has, or NULL */
};

static void note_outside(void *arg, const struct plug_gap *gap)
{
    struct outside *o = arg;
    if (gap->kind == PLUG_GAP_BORROWED) {
        mu_auto_free char *name =
            bk_name_of_volume(o->env, plug_get_text(o->record, OPERATION.app), gap->path);
        bk_remark(o->record, "this step leaves the shared volume '%s' as it is", name);
    } else {
        bk_remark(o->record, "the backup lacks '%s', which is not restored", gap->path);
    }
    if (gap->kind == PLUG_GAP_HOST_PATH || gap->kind == PLUG_GAP_DOCKER_VOLUME) {
        mu_text_set(&o->on_host, gap->path);
    }
}

/* Remark on the mounts that are no volumes of the app. Return the name of one that lies
 * on the instance's host, or NULL. The caller frees it. */
static char *look_outside(const struct bk_env *env, const struct bk_restore *r)
{
    struct outside o = {.env = env, .record = r->record};
    /* The pin of a holder stands for a path of its borrowers. */
    for (size_t i = 0; i < json_array_size(r->volumes); i++) {
        if (is_pin_volume(json_array_get(r->volumes, i))) {
            mu_text_set(&o.on_host,
                        plug_get_text(json_array_get(r->volumes, i), VOLUME.name));
        }
    }
    struct mu_app *app = bk_app(env, plug_get_text(r->record, OPERATION.app));
    if (app != NULL) {
        plug_gaps_each(app, "", note_outside, &o);
    }
    mu_app_unref(app);
    return o.on_host;
}

/* Does the restore bring only one path inside a volume, because the request says so? */
static bool is_insertion(const struct bk_restore *r)
{
    const char *first =
        json_object_iter_key(json_object_iter(plug_get(r->record, OPERATION.parts)));
    return first != NULL && strchr(first, '/') != NULL;
}

/* Return one of the backup's volumes that the app lacks, or NULL. */
static const char *remark_on_unused(const struct bk_restore *r)
{
    const char *name, *unused = NULL;
    const json_t *bytes;
    json_object_foreach (plug_get(r->download, RESULT.volumes), name, bytes) {
        if (json_integer_value(bytes) > 0 &&
            bk_find(r->volumes, VOLUME.name, name) == NULL) {
            bk_remark(r->record,
                      "the backup's volume '%s' is not restored into this app, which "
                      "has none of that name",
                      name);
            unused = name;
        }
    }
    return unused;
}

/* A backup has a Compose volume under its first key, and a new project under the present
 * one. Only a volume with a `name` can have changed its key. */
static int check_renamed(const struct bk_env *env,
                         const struct bk_restore *r,
                         const char *unused,
                         struct mu_error *err)
{
    if (unused == NULL || plug_get_flag(r->record, OPERATION.force)) {
        return 0;
    }
    int rc = 0;
    struct mu_app *app = bk_app(env, plug_get_text(r->record, OPERATION.app));
    for (size_t i = 0; rc == 0 && app != NULL && i < app->disk_count; i++) {
        const char *name = app->disks[i].container_path;
        if (plug_volume_has_recorded_key(app, name) &&
            plug_text(plug_get(r->download, RESULT.directories), name)[0] == '\0') {
            rc = mu_fail(err, MU_E_CONFLICT,
                         "the backup has the volume '%s', but not '%s'. Restore into a "
                         "new project with the former key, and rename it afterwards. "
                         "--force restores only the other volumes",
                         unused, name);
        }
    }
    mu_app_unref(app);
    return rc;
}

/* Return true if the instance's present files must stay in this volume. */
static bool plan_volume(const struct bk_env *env,
                        const struct bk_restore *r,
                        const char *name,
                        bool has_files)
{
    if (is_insertion(r)) {
        return has_files;
    }
    size_t len = strlen(name);
    mu_auto_free char *shown =
        bk_name_of_volume(env, plug_get_text(r->record, OPERATION.app), name);
    if (plug_text(plug_get(r->download, RESULT.directories), name)[0] == '\0') {
        bk_remark(r->record, "the backup has no volume '%s', which %s", shown,
                  has_files ? "stays as it is" : "begins empty");
        return has_files;
    }
    if (strncmp(r->dump, name, len) == 0 && r->dump[len] == '/') {
        bk_remark(
            r->record,
            "only the dump '%s%s' is restored, and the database must load it. The rest "
            "of its volume %s",
            shown, r->dump + len,
            has_files
                ? "stays as it is, so the instance starts with its present data. If it "
                  "loads a dump only into an empty volume, remove its files, or "
                  "restore with --empty-rest, which empties all else"
                : "is empty");
        return has_files;
    }
    return false;
}

/* A backup of 0.3.0 does not tell its method. If it is a whole volume, newer files that
 * stay beside it can corrupt a database. So the restore must not guess that it is a dump.
 */
static int check_unknown_method(const struct bk_env *env,
                                const struct bk_restore *r,
                                struct mu_error *err)
{
    const char *only = plug_get_text(r->download, RESULT.maybeDump);
    if (only[0] == '\0') {
        return 0;
    }
    json_auto_t *policy = bk_policy(env, plug_get_text(r->record, OPERATION.app));
    if (plug_has_text(policy, POLICY.method, "command")) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "this backup has only '%s', and may be a dump of another 'path'. Give "
            "'backup' the method and path of that time, or add --empty-rest",
            only);
    }
    bk_remark(r->record,
              "this backup has only '%s', so the rest of that volume is empty. 'muster "
              "volume list' shows the replaced data",
              only);
    return 0;
}

json_t *bk_coverage_plan_restore(const struct bk_env *env,
                                 const struct bk_restore *r,
                                 struct mu_error *err)
{
    bool keeps = may_have_data(r->home) && !plug_get_flag(r->record, OPERATION.emptyRest);
    bool is_waiting = plug_get_flag(r->home, HOME.restoring);
    if (keeps && check_unknown_method(env, r, err) < 0) {
        return NULL;
    }
    json_auto_t *carried = json_array();
    size_t i;
    const json_t *volume;
    json_array_foreach (r->volumes, i, volume) {
        const char *name = plug_get_text(volume, VOLUME.name);
        json_t *present = bk_find(plug_get(r->home, HOME.volumes), VOLUME.name, name);
        if (is_pin_volume(volume) ||
            !plan_volume(env, r, name, keeps && (present != NULL || is_waiting))) {
            continue;
        }
        if (present == NULL) {
            (void)mu_fail(err, MU_E_CONFLICT,
                          "the backup lacks data of '%s', for which an earlier restore "
                          "still waits. "
                          "Wait for it, or add --empty-rest",
                          name);
            return NULL;
        }
        json_array_append(carried, present);
    }
    /* A request with `parts` is one of several, and its client knows what the others
     * restore. */
    if (plug_get(r->record, OPERATION.parts) == NULL &&
        check_renamed(env, r, remark_on_unused(r), err) < 0) {
        return NULL;
    }
    mu_auto_free char *on_host = look_outside(env, r);
    bool carries = json_array_size(carried) > 0;
    bool strands =
        carries || (on_host != NULL && !plug_get_flag(r->record, OPERATION.force));
    if (keeps && strands &&
        !plug_has_text(r->home, HOME.agent, plug_get_text(r->record, OPERATION.target))) {
        const char *host = plug_get_text(r->home, HOME.host);
        (void)mu_fail(
            err, MU_E_CONFLICT,
            "the backup lacks data of '%s', which would stay behind. Restore with "
            "--node=%s, or add %s to start without that data",
            carries ? plug_get_text(json_array_get(carried, 0), VOLUME.name) : on_host,
            host, carries ? "--empty-rest" : "--force");
        return NULL;
    }
    return json_incref(carried);
}

const char *bk_coverage_emptied(const json_t *home, const json_t *kept)
{
    size_t i;
    const json_t *volume;
    json_array_foreach (plug_get(home, HOME.volumes), i, volume) {
        const char *name = plug_get_text(volume, VOLUME.name);
        if (may_have_data(home) && !is_pin_volume(volume) &&
            plug_text(kept, name)[0] == '\0') {
            return name;
        }
    }
    return NULL;
}
