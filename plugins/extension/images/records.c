/* See records.h. The key of a record is the image's name. */
#include "records.h"

#include <inttypes.h>

#include <muster/jobs.h>

#include "containers/images/kept.h"
#include "containers/images/pins.h"
#include "interfaces/active_runs.h"
#include "interfaces/projects.h"
#include "interfaces/pushed_images.h"
#include "kit/alloc.h"
#include "kit/texts.h"

#define HOLD_KEY "~hold"
enum {
    HOLD_KEEPS = 7, /* a restore holds all for this many times --images_keep */
    STALL_MS = 60 * 1000,
    EXPIRIES_MAX = 32, /* in one round */
    PROBLEMS_MAX = 5,
    CHANGE_MS = 60 * 1000,    /* from the check of a change to its commit */
    PREVIEW_MS = 3600 * 1000, /* from a dry run to the end of its pushes */
};

/* A push that waits for copies or for its commit, or a removal. */
struct change {
    struct mu_list link;
    struct img_records *r;
    char *name;
    struct img_image image; /* count 0: a removal */
    uint64_t began_ms;
    bool is_committing;
    img_change_cb cb; /* may be NULL */
    void *arg;
};

static uint64_t now_in(const struct img_records *r)
{
    return r->env->host->now_ms(r->env->host);
}

static int64_t wall_in(const struct img_records *r)
{
    return r->env->host->wall_ms(r->env->host);
}

static bool may_remove(const struct img_records *r)
{
    return r->hold_ms != 0 && wall_in(r) >= r->hold_ms;
}

static void publish(struct img_records *r)
{
    if (!r->store.is_loaded) {
        return;
    }
    r->outlook_due_ms = 0;
    img_wanted_begin(r->copies);
    /* People wait for these, so they are fetched first. */
    mu_list_each (struct change, c, &r->changes, link) {
        if (c->image.copy_of[0] == '\0') {
            img_wanted_add(r->copies, &c->image);
        }
    }
    mu_list_each (struct change, c, &r->changes, link) {
        img_wanted_add(r->copies, &c->image);
    }
    mu_map_foreach (e, &r->by_name) {
        img_wanted_add(r->copies, &((struct img_record *)e->value)->image);
    }
    img_wanted_end(r->copies, may_remove(r));
}

/* Returns NULL for a pushed image. The caller frees the claim. */
static char *claim_of_copy(const struct img_image *image)
{
    return image->copy_of[0] != '\0' ? plug_format(PLUG_PUSHED_HOST "/%s@" IMG_SHA "%s",
                                                   image->repository, image->copy_of)
                                     : NULL;
}

static void unlink_copy(struct img_records *r, const struct img_record *record)
{
    mu_auto_free char *claim = claim_of_copy(&record->image);
    if (claim == NULL) {
        return;
    }
    struct img_record *first = mu_map_remove(&r->by_claim, claim), **link = &first;
    while (*link != record) {
        link = &(*link)->next_copy;
    }
    *link = record->next_copy;
    if (first != NULL) {
        (void)mu_map_put(&r->by_claim, claim, first);
    }
}

static void free_record(struct img_records *r, struct img_record *record)
{
    if (record != NULL) {
        unlink_copy(r, record);
        img_image_release(&record->image);
        mu_strings_release(&record->users);
        free(record->name);
        free(record);
    }
}

static void await_user(struct img_record *record, int64_t from_ms, uint64_t patience_ms)
{
    int64_t until_ms = from_ms + (int64_t)patience_ms;
    record->awaited_from_ms = from_ms;
    if (until_ms > record->awaited_until_ms) {
        record->awaited_until_ms = until_ms;
    }
}

static void put_record(struct img_records *r, const char *name, struct img_image *image)
{
    struct img_record *record = PLUG_NEW(struct img_record);
    mu_auto_free char *claim = claim_of_copy(image);
    record->name = plug_strdup(name);
    record->image = *image;
    if (claim != NULL) {
        record->next_copy = mu_map_put(&r->by_claim, claim, record);
    } else {
        await_user(record, image->pushed_ms, r->env->keep_ms + CHANGE_MS);
    }
    r->outlook_due_ms = 0;
    *image = (struct img_image){0};
    free_record(r, mu_map_put(&r->by_name, name, record));
}

/* ---- the hold ---- */

static void on_hold_stored(void *arg, int status, const char *text)
{
    const struct img_records *r = arg;
    if (status < 0) {
        r->env->host->log(r->env->host, MU_WARN,
                          "the time for which all images are kept was not stored",
                          "reason=%s", text);
    }
}

static void hold(struct img_records *r, bool is_long)
{
    char text[24];
    struct plug_batch batch = {0};
    r->hold_ms = wall_in(r) + (is_long ? HOLD_KEEPS * (int64_t)r->env->keep_ms : 0);
    int len = snprintf(text, sizeof(text), "%" PRId64, r->hold_ms);
    plug_batch_put_bytes(&batch, HOLD_KEY, text, (size_t)len);
    plug_records_commit(&r->store, &batch, on_hold_stored, r);
}

/* ---- changes ---- */

static void end_change(struct change *c, int status, const char *text)
{
    mu_list_remove(&c->link);
    if (c->cb != NULL) {
        c->cb(c->arg, status, text);
    }
    img_image_release(&c->image);
    free(c->name);
    free(c);
}

static bool is_last_removal(const struct change *c)
{
    mu_list_each (struct change, other, &c->r->changes, link) {
        if (other != c && other->image.count == 0) {
            return false;
        }
    }
    return true;
}

static void on_committed(void *arg, int status, const char *text)
{
    struct change *c = arg;
    struct img_records *r = c->r;
    struct img_record *old = mu_map_get(&r->by_name, c->name);
    if (status == 0) {
        r->env->host->log(r->env->host, MU_INFO,
                          c->image.count > 0 ? "image stored" : "image removed",
                          "name=%s", c->name);
    }
    if (status == 0 && c->image.count > 0) {
        /* The record takes the place of the receipts. */
        for (size_t i = 0; i < c->image.count; i++) {
            char receipt[IMG_FILE_NAME_SIZE];
            img_shelf_name(c->image.blobs[i].hex, c->image.repository, "", receipt);
            img_shelf_remove(r->copies->shelf, receipt);
        }
        put_record(r, c->name, &c->image);
    } else if (status == 0) {
        free_record(r, mu_map_remove(&r->by_name, c->name));
        if (c->cb != NULL || is_last_removal(c)) {
            publish(r); /* the person may push into the free room at once */
        }
    } else if (old != NULL && c->image.count == 0) {
        old->is_leaving = false;
    }
    mu_auto_free char *why =
        status == 0 ? NULL
        : status == MU_E_LIMIT
            ? plug_strdup("The masters cannot list more images. Free "
                          "some with 'muster image delete'.")
            : plug_format("The change may not be stored: %s. Try again.", text);
    end_change(c, status == 0 ? 200 : status == MU_E_LIMIT ? 413 : 503, why);
}

static void commit(struct change *c)
{
    struct img_records *r = c->r;
    struct plug_batch batch = {0};
    struct mu_buf value;
    mu_buf_init(&value, IMG_MANIFEST_MAX);
    if (c->image.count > 0) {
        c->image.pushed_ms = wall_in(r);
        img_encode(&c->image, &value);
    }
    if (r->hold_ms == 0) {
        /* Such blobs beside an empty registry mean that the registry was lost. */
        hold(r, img_shelf_has_unknown_blobs(r->copies->shelf, &r->copies->wanted));
    }
    plug_batch_put_bytes(&batch, c->name, value.data, value.len);
    c->is_committing = true;
    plug_records_commit(&r->store, &batch, on_committed, c);
    mu_buf_release(&value);
}

static struct change *
begin_change(struct img_records *r, char *name, img_change_cb cb, void *arg)
{
    struct change *c = PLUG_NEW(struct change);
    *c = (struct change){
        .r = r, .name = name, .began_ms = now_in(r), .cb = cb, .arg = arg};
    mu_list_append(&r->changes, &c->link);
    return c;
}

void img_records_add(struct img_records *r,
                     struct img_image *image,
                     img_change_cb cb,
                     void *arg)
{
    struct change *c = begin_change(r, img_format_name(image), cb, arg);
    /* The end of an old record must not be stored behind this push. */
    struct img_record *old = mu_map_get(&r->by_name, c->name);
    if (old != NULL) {
        old->asked_ms = now_in(r);
    }
    c->image = *image;
    *image = (struct img_image){0};
    publish(r);
}

void img_records_remove(struct img_records *r,
                        const char *name,
                        img_change_cb cb,
                        void *arg)
{
    ((struct img_record *)mu_map_get(&r->by_name, name))->is_leaving = true;
    commit(begin_change(r, plug_strdup(name), cb, arg));
}

void img_records_abandon(struct img_records *r, const void *arg)
{
    mu_list_each (struct change, c, &r->changes, link) {
        if (c->arg == arg && !c->is_committing) {
            end_change(c, 409, "It was given up.");
            publish(r);
            return;
        }
    }
}

bool img_records_step(struct img_records *r)
{
    const struct img_copies *copies = r->copies;
    bool any_waits = false;
    mu_list_each_safe (struct change, c, &r->changes, link) {
        if (c->is_committing) {
            continue;
        }
        size_t count = img_copies_count(copies, &c->image);
        if (count >= copies->majority) {
            commit(c);
        } else if (now_in(r) - c->began_ms > STALL_MS &&
                   now_in(r) - copies->progress_ms > STALL_MS) {
            struct mu_buf why;
            mu_buf_init(&why, 1024);
            (void)mu_buf_printf(&why, "The image is on %zu of %zu masters, and needs %zu",
                                count, copies->masters, copies->majority);
            img_copies_explain(copies, &c->image, &why);
            (void)mu_buf_putc(&why, '.');
            end_change(c, 409, mu_buf_str(&why));
            mu_buf_release(&why);
        } else {
            any_waits = true;
        }
    }
    return any_waits;
}

void img_records_each_waiting(const struct img_records *r,
                              void (*cb)(void *arg, const struct img_image *image),
                              void *arg)
{
    mu_list_each (struct change, c, &r->changes, link) {
        if (mu_map_get(&r->by_name, c->name) == NULL && c->image.count > 0) {
            cb(arg, &c->image);
        }
    }
}

void img_records_of_group(const struct img_records *r,
                          const char *repository,
                          struct mu_map *out)
{
    mu_map_foreach (e, &r->by_name) {
        struct img_image *image = &((struct img_record *)e->value)->image;
        size_t count = img_same_group(image->repository, repository) ? image->count : 0;
        for (size_t i = 0; i < count; i++) {
            (void)mu_map_put(out, image->blobs[i].hex, e->value);
        }
    }
}

void img_records_each_copy(const struct img_records *r,
                           const char *claim,
                           img_copy_cb cb,
                           void *arg)
{
    for (struct img_record *record = mu_map_get(&r->by_claim, claim); record != NULL;
         record = record->next_copy) {
        cb(arg, record->name, record);
    }
}

/* ---- users ---- */

struct walk {
    struct img_records *r;
    struct mu_map groups;     /* those with images */
    struct mu_strings ids[2]; /* their apps, and their pods */
    struct mu_strings deploying;
    struct mu_strings unknown; /* digests of images without a record */
    bool runs;
    enum img_need need;
};

static void raise_need(struct img_record *record, enum img_need need)
{
    record->need = need > record->need ? need : record->need;
}

static void note_need(struct img_record *record, enum img_need need, int64_t version_ms)
{
    raise_need(record, need);
    if (version_ms > record->named_ms) {
        record->named_ms = version_ms;
    }
    if (need == IMG_RUNNING || version_ms >= record->awaited_from_ms) {
        record->awaited_until_ms = 0;
    }
    if (need == IMG_RUNNING || version_ms >= record->previewed_until_ms - PREVIEW_MS) {
        record->previewed_until_ms = 0;
    }
}

static void
note_name(struct walk *w, const char *path, const char *name, int64_t version_ms)
{
    struct img_image parsed;
    struct img_record *record =
        plug_image_is_pushed(name) ? mu_map_get(&w->r->by_name, name) : NULL;
    if (record != NULL && !plug_is_listed(&record->users, path)) {
        mu_strings_add(&record->users, path);
    }
    if (record != NULL) {
        record->runs = record->runs || w->runs;
        note_need(record, w->need, version_ms);
    } else if (img_parse_name(name, &parsed) && w->unknown.count < PROBLEMS_MAX &&
               !plug_is_listed(&w->unknown, parsed.manifest)) {
        mu_strings_add(&w->unknown, parsed.manifest);
    }
}

/* A definition names images in its containers, and then in its files. */
static size_t name_count(const struct mu_app *app)
{
    return plug_image_count(app) + app->files.count;
}

/* Returns NULL for a container without an image, and for a file that is no blob. */
static const char *name_at(const struct mu_app *app, size_t i)
{
    if (i < plug_image_count(app)) {
        return plug_image_at(app, i).name;
    }
    const struct mu_task_file *f = &app->files.v[i - plug_image_count(app)];
    return f->kind == MU_FILE_BLOB ? f->source : NULL;
}

struct copy_user {
    struct walk *w;
    const char *path;
    int64_t version_ms;
};

static void note_copy(void *arg, const char *name, struct img_record *record)
{
    const struct copy_user *user = arg;
    (void)record;
    note_name(user->w, user->path, name, user->version_ms);
}

static void note_claim(void *arg, const char *path, const struct mu_app *app)
{
    struct walk *w = arg;
    /* Older versions do not keep a copy. Their registry may still have the image. */
    mu_auto_free char *claim =
        app != NULL && w->need >= IMG_WAY_BACK ? plug_claim_of_app(path, app) : NULL;
    if (claim != NULL) {
        img_records_each_copy(w->r, claim, note_copy,
                              &(struct copy_user){w, path, app->version_ms});
    }
}

static void note_user(struct walk *w, const char *path, const struct mu_app *app)
{
    note_claim(w, path, app);
    for (size_t i = 0; app != NULL && i < name_count(app); i++) {
        note_name(w, path, name_at(app, i), app->version_ms);
    }
}

static void note_app(void *arg, const void *data)
{
    struct walk *w = arg;
    const struct mu_app_row *row = data;
    const char *id = row->app->id;
    note_user(w, id, row->app);
    if (mu_map_get_len(&w->groups, id + 1, img_group_len(id + 1)) != NULL) {
        mu_strings_add(&w->ids[row->app->pod != NULL], id);
        if (row->deployment_count > 0) {
            mu_strings_add(&w->deploying, id);
        }
    }
}

static void note_version(void *arg, const void *data)
{
    struct img_versions *all = arg;
    const struct mu_app_row *row = data;
    all->v = plug_grow(all->v, all->count, &all->cap, sizeof(*all->v));
    all->v[all->count++] = (struct img_version){.app = mu_app_ref(row->app),
                                                .images = img_hash_images(row->app),
                                                .is_good = row->is_known_good};
}

int img_versions_read(const struct mu_core *core,
                      uint32_t view,
                      const char *id,
                      struct img_versions *out)
{
    return core->query(core, view, id, note_version, out);
}

void img_versions_release(struct img_versions *all)
{
    for (size_t i = 0; i < all->count; i++) {
        mu_app_unref(all->v[i].app);
    }
    free(all->v);
    *all = (struct img_versions){0};
}

static int walk_versions(struct walk *w, uint32_t view, const char *id)
{
    struct img_versions all = {0};
    int rc = img_versions_read(w->r->env->core, view, id, &all);
    /* A deployment may go back to an earlier version by itself. */
    w->runs = plug_is_listed(&w->deploying, id);
    img_judge_versions(all.v, all.count, w->runs);
    for (size_t i = 0; i < all.count; i++) {
        w->need = all.v[i].need;
        note_user(w, id, all.v[i].app);
    }
    img_versions_release(&all);
    return rc;
}

/* A rollback brings back the apps that a deployment deletes. The list of apps lacks them,
 * so all images stay that may be theirs. */
static void note_deployment(void *arg, const void *data)
{
    const struct walk *w = arg;
    const struct mu_deployment_row *row = data;
    for (size_t i = 0; i < row->affected_count; i++) {
        const char *path = row->affected[i] + 1;
        if (mu_map_get_len(&w->groups, path, img_group_len(path)) == NULL ||
            plug_is_listed(&w->ids[0], row->affected[i]) ||
            plug_is_listed(&w->ids[1], row->affected[i])) {
            continue;
        }
        mu_map_foreach (e, &w->r->by_name) {
            struct img_record *record = e->value;
            const char *repository = record->image.repository;
            if (record->users.count == 0 ? img_same_group(repository, path)
                                         : strcmp(repository, path) == 0) {
                raise_need(record, IMG_WAY_BACK);
            }
        }
    }
}

static void note_run(void *arg, const char *path, const struct mu_app *task)
{
    note_user(arg, path, task);
}

static void note_promises(struct img_records *r)
{
    mu_map_foreach (e, &r->by_name) {
        struct img_record *record = e->value;
        if (wall_in(r) < record->awaited_until_ms) {
            raise_need(record, IMG_AWAITED);
        } else if (wall_in(r) < record->previewed_until_ms) {
            raise_need(record, IMG_PREVIEWED);
        }
    }
    mu_list_each (struct change, c, &r->changes, link) {
        struct img_record *old = mu_map_get(&r->by_name, c->name);
        if (old != NULL && c->image.count > 0) {
            raise_need(old, IMG_AWAITED);
        }
    }
}

static void note_task(void *arg, const void *data)
{
    const struct mu_app_task_row *row = data;
    note_user(arg, row->app_id, mu_task_state_is_terminal(row->state) ? NULL : row->app);
}

static void note_job(void *arg, const struct mu_job_row *row)
{
    note_user(arg, row->path, !row->is_once || row->active_count > 0 ? row->task : NULL);
}

static void walk_release(struct walk *w)
{
    mu_map_release(&w->groups);
    mu_strings_release(&w->ids[0]);
    mu_strings_release(&w->ids[1]);
    mu_strings_release(&w->deploying);
    mu_strings_release(&w->unknown);
}

/* Find the users among the present definitions. */
static int walk_definitions(struct img_records *r, struct walk *w)
{
    const struct mu_core *core = r->env->core;
    void *instance;
    const struct mu_jobs_interface *jobs =
        r->env->host->find_interface(r->env->host, "jobs", &instance);
    *w = (struct walk){.r = r, .runs = true, .need = IMG_RUNNING};
    mu_map_foreach (e, &r->by_name) {
        struct img_record *record = e->value;
        const char *repository = record->image.repository;
        mu_auto_free char *group = plug_copy(repository, img_group_len(repository));
        (void)mu_map_put(&w->groups, group, record);
        mu_strings_release(&record->users);
        record->runs = false;
        record->need = IMG_SPARE;
        record->named_ms = record->image.pushed_ms;
    }
    int rc = core->query(core, MU_Q_APPS, NULL, note_app, w);
    rc = rc < 0 ? rc : core->query(core, MU_Q_PODS, NULL, note_app, w);
    return rc < 0 || jobs == NULL ? rc : jobs->each(instance, note_job, w);
}

int img_find_users(struct img_records *r)
{
    static const uint32_t tasks[] = {MU_Q_APP_TASKS, MU_Q_POD_INSTANCES};
    static const uint32_t versions[] = {MU_Q_APP_VERSIONS, MU_Q_POD_VERSIONS};
    const struct mu_core *core = r->env->core;
    struct walk w;
    void *instance;
    const struct plug_runs_calls *runs =
        r->env->host->find_interface(r->env->host, PLUG_RUNS_INTERFACE, &instance);
    int rc = walk_definitions(r, &w);
    rc = rc < 0 || runs == NULL ? rc : runs->each(instance, note_run, &w);
    for (size_t k = 0; k < 2; k++) {
        for (size_t i = 0; rc >= 0 && i < w.ids[k].count; i++) {
            const char *id = w.ids[k].v[i];
            w.runs = true;
            w.need = IMG_RUNNING;
            rc = core->query(core, tasks[k], id, note_task, &w);
            rc = rc < 0 ? rc : walk_versions(&w, versions[k], id);
        }
    }
    rc = rc < 0 ? rc : core->query(core, MU_Q_DEPLOYMENTS, NULL, note_deployment, &w);
    const struct plug_project_calls *projects =
        plug_projects_find(r->env->host, &instance);
    if (projects != NULL && r->by_name.count > 0) {
        w.runs = false;
        w.need = IMG_OLD;
        projects->each_copy(instance, note_run, &w);
        w.need = IMG_WAY_BACK;
        projects->each_former_job_image(instance, note_claim, &w);
    }
    note_promises(r);
    mu_map_foreach (e, &r->by_name) {
        struct img_record *record = e->value;
        if (record->image.copy_of[0] != '\0') {
            record->need = img_need_of_copy(record->runs ? IMG_RUNNING : record->need);
        }
    }
    walk_release(&w);
    return rc < 0 ? rc : 0;
}

static void skip_row(void *arg, const void *data)
{
    (void)arg, (void)data;
}

const char *img_records_blindness(const struct img_records *r)
{
    const struct mu_core *core = r->env->core;
    void *unused;
    /* Orphans are tasks whose definitions were lost, so their images are not known.
     * Neither are those of stored jobs while the job scheduler is off. */
    int orphans = core->query(core, MU_Q_ORPHANS, NULL, skip_row, NULL);
    if (orphans == MU_E_UNSUPPORTED ||
        r->env->host->find_interface(r->env->host, "jobs", &unused) == NULL) {
        return "no image gives way while --frameworks lacks apps or jobs";
    }
    return orphans > 0 ? "no image gives way while there are orphans" : NULL;
}

void img_records_tidy(struct img_records *r)
{
    bool can_judge = r->store.is_loaded && r->by_name.count > 0 && may_remove(r) &&
                     img_records_blindness(r) == NULL && img_find_users(r) == 0;
    size_t left = can_judge ? EXPIRIES_MAX : 0;
    for (struct mu_map_entry *e = r->by_name.first; e != NULL && left > 0; e = e->next) {
        const struct img_record *record = e->value;
        if (record->users.count == 0 && record->need < IMG_WAY_BACK &&
            !record->is_leaving &&
            wall_in(r) - record->image.pushed_ms > (int64_t)r->env->keep_ms &&
            (record->asked_ms == 0 || now_in(r) - record->asked_ms > r->env->keep_ms)) {
            img_records_remove(r, e->key, NULL, NULL);
            left--;
        }
    }
    publish(r);
}

/* The sentences name no app, because their readers may not see all apps. */
void img_records_problems(struct img_records *r, const struct mu_problem_reader *reader)
{
    if (!r->store.is_loaded || r->hold_ms == 0 || !img_copies_are_known(r->copies)) {
        return;
    }
    struct walk w;
    struct mu_buf text;
    size_t left = walk_definitions(r, &w) < 0 ? 0 : PROBLEMS_MAX;
    struct mu_finding f = {.key = "images/missing", .command = "muster image list"};
    mu_buf_init(&text, 4096);
    for (size_t i = 0; i < w.unknown.count && left > 0; i++, left--) {
        mu_auto_free char *line = plug_format(
            "the image " IMG_SHA "%.12s is in use, but the masters do not have it: push "
            "it again, for example with 'muster apply'",
            w.unknown.v[i]);
        f.text = line;
        reader->tell(reader->arg, &f, NULL);
    }
    f.key = "images/copies";
    f.cause = MU_A_LOST_MASTER;
    struct mu_strings told = {0}; /* several names may have one digest */
    for (struct mu_map_entry *e = r->by_name.first; e != NULL && left > 0; e = e->next) {
        const struct img_record *record = e->value;
        size_t count = record->runs ? img_copies_count(r->copies, &record->image) : 0;
        if (!record->runs || count >= r->copies->masters ||
            plug_is_listed(&told, record->image.manifest)) {
            continue;
        }
        mu_strings_add(&told, record->image.manifest);
        mu_buf_clear(&text);
        (void)mu_buf_printf(
            &text, "the image " IMG_SHA "%.12s is in use, and on %zu of %zu masters",
            record->image.manifest, count, r->copies->masters);
        img_copies_explain(r->copies, &record->image, &text);
        if (!img_copies_suffice(r->copies, &record->image) &&
            record->image.copy_of[0] == '\0') {
            (void)mu_buf_puts(&text, ". Push it again, for example with 'muster apply'");
        }
        f.text = mu_buf_str(&text);
        reader->tell(reader->arg, &f, NULL);
        left--;
    }
    mu_strings_release(&told);
    mu_buf_release(&text);
    walk_release(&w);
}

int img_records_refusal(struct img_records *r,
                        const char *path,
                        const char *image,
                        bool is_dry_run,
                        struct mu_buf *out)
{
    struct img_image parsed;
    struct img_record *record = mu_map_get(&r->by_name, image);
    if (!img_parse_name(image, &parsed)) {
        (void)mu_buf_printf(
            out,
            "The image '%s' of '%s' must have the form " PLUG_PUSHED_HOST
            "/REPOSITORY@sha256:DIGEST, as 'muster image push' prints it.",
            image, path);
        return 422;
    }
    /* This comes first, so that the answer tells nothing about other groups' images. */
    if (!img_same_group(parsed.repository, path + 1)) {
        (void)mu_buf_printf(out,
                            "'%s' cannot use the image '%s', which belongs to another "
                            "group. Push the image for '%s'.",
                            path, image, path);
        return 403;
    }
    if (is_dry_run) {
        if (record != NULL) {
            record->previewed_until_ms = wall_in(r) + PREVIEW_MS;
        }
        return 0;
    }
    if (!r->store.is_loaded) {
        (void)mu_buf_puts(out,
                          "The leader has not loaded the list of images. Try again.");
        return 503;
    }
    if (record == NULL || record->is_leaving) {
        (void)mu_buf_printf(
            out,
            "The masters do not have the image '%s' of '%s'. It was removed, or never "
            "pushed. The images of old versions are evicted when the masters need disk "
            "space. Push it again, or choose a version whose image 'muster image list' "
            "shows. For a registry of your own on that port, name a tag.",
            image, path);
        return 422;
    }
    if (img_copies_are_known(r->copies) &&
        !img_copies_suffice(r->copies, &record->image)) {
        (void)mu_buf_printf(
            out,
            "No reachable master has the files of the image '%s' of '%s'. Push it again.",
            image, path);
        return 422;
    }
    record->asked_ms = now_in(r);
    await_user(record, wall_in(r), CHANGE_MS);
    return 0;
}

const char *img_records_only_copy(const struct img_records *r, const char *address)
{
    mu_map_foreach (e, &r->by_name) {
        if (img_copies_need(r->copies, &((struct img_record *)e->value)->image,
                            address)) {
            return e->key;
        }
    }
    return NULL;
}

/* ---- the store ---- */

static bool load_entry(void *arg, const char *key, const char *value, size_t len)
{
    bool is_good = true;
    struct img_records *r = arg;
    struct img_image image = {0};
    if (strcmp(key, HOLD_KEY) == 0) {
        r->hold_ms = (int64_t)img_scan(&value);
    } else if (!plug_image_is_pushed(key)) {
        return true; /* of a newer version */
    } else if (img_decode_record(value, len, &image) == 0 && image.count > 0) {
        put_record(r, key, &image);
    } else {
        is_good = false;
    }
    img_image_release(&image);
    return is_good;
}

static void on_store_loaded(void *arg, bool is_restored)
{
    struct img_records *r = arg;
    if (plug_records_load(&r->store, "", load_entry, r,
                          "the record of an image cannot be read") &&
        (r->hold_ms != 0 ? is_restored : r->by_name.count > 0)) {
        hold(r, true); /* no backup has the hold */
    }
    if (is_restored) {
        /* `muster backup recover` has brought the blobs. */
        img_shelf_scan(r->copies->shelf, NULL, NULL);
    }
    publish(r);
}

static void on_store_lost(void *arg)
{
    struct img_records *r = arg;
    r->copies->leads = r->copies->may_sweep = false;
    r->hold_ms = 0;
    mu_list_each_safe (struct change, c, &r->changes, link) {
        end_change(c, 503, "This master does not lead any more. Try again.");
    }
    mu_map_foreach (e, &r->by_name) {
        free_record(r, e->value);
    }
    mu_map_release(&r->by_claim);
    mu_map_release(&r->by_name);
}

int img_records_open(struct img_records *r, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {
        {HOLD_KEY, NULL}, {"", PLUG_FIELDS(IMG_STORED)}, {0}};
    const struct plug_records_user user = {
        kinds, IMG_RECORDS_BYTES_MAX, .loaded = on_store_loaded, .lost = on_store_lost};
    return plug_records_open(&r->store, r->env->host, &user, r, err);
}

void img_records_close(struct img_records *r)
{
    plug_records_close(&r->store);
}
