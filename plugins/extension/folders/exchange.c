/* See exchange.h. In a record or a plan, `was` is the hash that a path has, `hash` the
 * one that it will get, and `offset` its bit S_IXUSR. */
#include "exchange.h"

#include <errno.h>
#include <sys/stat.h>

#include "base/hash.h"
#include "interfaces/folders.h"

enum { LEFT_NAMED_MAX = 10, LEFT_NAME_MAX = 200 };

struct exchange {
    struct fld_shelf *shelf;
    const char *volume;
    const char *stage; /* the directory of the new files; NULL: they are kept ones */
    struct fld_list record, goal, plan;
    struct fld_list moves; /* `was` is the path's present hash */
    struct vf_entry record_file;
};

static bool is_same_hash(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool is_directory_hash(const char *hash)
{
    return hash[0] == VF_DIRECTORY && hash[1] == '\0';
}

/* Never 0. */
static int64_t digest_of(const struct fld_list *record, bool is_before)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < record->count; i++) {
        const struct vf_entry *e = &record->v[i];
        const char *hash = is_before ? e->was : e->hash;
        if (!is_same_hash(hash, VF_ABSENT)) {
            digest = mu_siphash(digest, 0, e->path, strlen(e->path));
            digest = mu_siphash(digest, 1, hash, strlen(hash));
        }
    }
    return (int64_t)(digest >> 1 | 1);
}

static void set_current(struct fld_state *s,
                        const struct mu_pairs *labels,
                        const struct fld_list *plan)
{
    mu_pairs_release(&s->current);
    mu_pairs_copy(&s->current, labels);
    s->digest = digest_of(plan, false);
}

static void forget_left(struct fld_state *s)
{
    mu_strings_release(&s->left);
    s->left_count = 0;
}

/* ---- keeping ---- */

static struct vf_entry entry_to_keep(const struct vf_entry *e, const struct vf_entry *now)
{
    struct vf_entry kept = *now;
    if (now->kind != (is_directory_hash(e->was) ? VF_DIRECTORY : VF_FILE)) {
        bool is_open = is_directory_hash(e->was) || e->offset != 0;
        kept.mode = is_open ? 0755 : 0644;
        kept.uid = kept.gid = -1;
    }
    kept.path = e->path;
    kept.offset = e->offset;
    kept.is_extra = e->is_extra;
    kept.is_tracked = e->is_tracked;
    kept.is_listed = e->is_listed;
    kept.is_seed = e->is_seed;
    vf_set_hash(kept.was, e->was);
    /* The service has made the same change already, so no rollback takes it back. */
    vf_set_hash(kept.hash, is_same_hash(now->hash, e->hash) ? e->hash : e->was);
    return kept;
}

/* Without labels, the folder has no whole version. Older ones may need its files. */
static int shelve(struct fld_shelf *s,
                  const struct fld_list *plan,
                  const struct mu_pairs *labels,
                  struct mu_error *err)
{
    struct fld_list list = {0};
    int64_t bytes = 0;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < plan->count; i++) {
        const struct vf_entry *e = &plan->v[i];
        bool changes = !is_same_hash(e->was, e->hash);
        if (!changes && labels == NULL) {
            continue; /* neither the file nor the list is kept */
        }
        struct vf_entry now = fld_look(s->state.directory, e->path, false);
        bytes += changes && vf_is_content(e->was) ? now.size : 0;
        if (bytes > FLD_VERSION_BYTES_MAX) {
            rc = mu_fail(err, -EFBIG, "they have more than 1 GiB");
            break;
        }
        now = changes ? fld_look(s->state.directory, e->path, true) : now;
        if (changes && vf_is_content(e->was) && is_same_hash(now.hash, e->was)) {
            rc = fld_shelf_add_file(s, e->path, e->was, err);
        }
        MU_VEC_PUSH(&list, entry_to_keep(e, &now));
    }
    rc = rc < 0 || labels == NULL ? rc : fld_shelf_add_version(s, labels, &list, err);
    fld_list_release(&list);
    return rc;
}

static int keep_replaced(struct fld_shelf *s,
                         const struct fld_list *record,
                         const struct mu_pairs *labels,
                         const struct mu_pairs *before,
                         struct mu_error *err)
{
    struct fld_state *state = &s->state;
    const struct mu_pairs *old = NULL;
    if (state->digest_before == 0 && state->digest == digest_of(record, true)) {
        old = &state->current;
    } else if (before->count > 0 && fld_find_version(state, before) < 0) {
        old = before;
    }
    old = old != NULL && fld_same_labels(old, labels) ? NULL : old;
    int rc = fld_shelf_make(s, err);
    rc = rc < 0 ? rc : shelve(s, record, old, err);
    if (rc < 0) {
        (void)fld_shelf_prune(s, NULL); /* it frees the files that were copied */
        return rc;
    }
    set_current(state, labels, record);
    state->digest_before = 0;
    state->has_news = false;
    forget_left(state);
    return 0;
}

int fld_keep(struct fld_shelf *s,
             const struct mu_pairs *labels,
             const struct mu_pairs *before,
             struct mu_error *err)
{
    struct fld_list record;
    fld_stage_release(&s->state.stage); /* a direct upload supersedes it */
    int rc = fld_list_read(s->state.directory, PLUG_SENT, &record, err);
    if (rc == 0) {
        rc = keep_replaced(s, &record, labels, before, err);
    }
    fld_list_release(&record);
    return rc < 0 ? rc : fld_shelf_prune(s, err);
}

int fld_keep_for_stage(struct fld_shelf *s,
                       const struct fld_list *announced,
                       struct mu_error *err)
{
    const struct fld_stage *stage = &s->state.stage;
    struct fld_list record;
    int rc = fld_list_read(s->state.directory, PLUG_SENT, &record, err);
    if (rc == 0) {
        rc = keep_replaced(s, announced, &stage->labels, &stage->before, err);
    }
    if (rc == 0) {
        s->state.digest_before = digest_of(&record, false);
    }
    fld_list_release(&record);
    return rc;
}

/* ---- the plan of an exchange ---- */

static void leave_alone(struct exchange *x, const char *path)
{
    struct fld_state *s = &x->shelf->state;
    if (s->left_count++ < LEFT_NAMED_MAX) {
        mu_auto_free char *name = mu_xasprintf("%.*s", (int)LEFT_NAME_MAX, path);
        mu_strings_add(&s->left, name);
    }
}

/* `e` is the path's entry in the plan, which the merge has written. */
static void
plan_exchange_of(struct exchange *x, struct vf_entry *e, const struct merge_step *step)
{
    const struct vf_entry sent = fld_list_get(&x->record, e->path);
    struct vf_entry goal = fld_list_get(&x->goal, e->path);
    bool writes = step->outcome == MERGE_WRITE;
    if (merge_is_edit(step, goal.hash)) {
        /* It counts as an edit of this version, so that it stops no fix of other files.
         */
        vf_set_hash(e->hash, goal.was);
        leave_alone(x, e->path);
        return;
    }
    if (writes ? vf_is_content(goal.hash) && !fld_shelf_has(x->shelf, goal.hash)
               : step->outcome != MERGE_NOTHING) {
        /* The file stays the project's, so that the next `apply` may replace it. */
        vf_set_hash(e->hash, e->was);
        leave_alone(x, e->path);
        return;
    }
    if (is_same_hash(e->hash, goal.hash)) {
        vf_set_hash(e->hash, goal.was); /* see entry_to_keep() */
    }
    if (!writes && (goal.kind != VF_FILE || goal.offset == sent.offset)) {
        return;
    }
    const struct vf_entry found =
        writes ? *step->found : fld_look(x->volume, e->path, true);
    if (writes || is_same_hash(found.hash, goal.hash)) {
        /* The merge has seen to it that the obstacle above a blocked path goes. */
        vf_set_hash(goal.was,
                    is_same_hash(found.hash, VF_BLOCKED) ? VF_ABSENT : found.hash);
        goal.is_in_place = sent.is_in_place;
        MU_VEC_PUSH(&x->moves, goal);
    }
}

static void plan_exchange(struct exchange *x)
{
    for (size_t i = 0; i < x->record.count; i++) {
        if (!is_same_hash(x->record.v[i].hash, VF_ABSENT) ||
            !is_same_hash(x->record.v[i].was, VF_ABSENT)) {
            MU_VEC_PUSH(&x->plan, x->record.v[i]);
        }
    }
    for (size_t i = 0; i < x->goal.count; i++) {
        struct vf_entry e = fld_list_get(&x->record, x->goal.v[i].path);
        e.is_extra = x->goal.v[i].is_extra;
        e.is_tracked = x->goal.v[i].is_tracked;
        e.is_listed = x->goal.v[i].is_listed;
        e.is_seed = x->goal.v[i].is_seed;
        if (is_same_hash(e.hash, VF_ABSENT) && is_same_hash(e.was, VF_ABSENT)) {
            MU_VEC_PUSH(&x->plan, e);
        }
    }
    fld_list_sort(&x->plan);
    forget_left(&x->shelf->state);
    for (size_t i = 0; i < x->plan.count; i++) {
        struct vf_entry *e = &x->plan.v[i];
        const struct vf_entry goal = fld_list_get(&x->goal, e->path);
        bool is_recorded =
            is_same_hash(e->hash, goal.was) && is_same_hash(e->was, goal.was);
        vf_set_hash(e->hash, is_recorded ? goal.was : goal.hash);
    }
    struct merge m = {.base = {.v = x->record.v, .count = x->record.count},
                      .target = {.v = x->plan.v, .count = x->plan.count}};
    fld_merge(x->volume, &m);
    for (size_t i = 0; i < x->plan.count; i++) {
        plan_exchange_of(x, &x->plan.v[i], &m.steps[i]);
    }
    merge_release(&m);
}

/* ---- carrying it out ---- */

/* These errors mean that the service has put something of its own in the way. */
static int tolerate_service(struct exchange *x, const char *path, int rc)
{
    /* A rollback restores what it can, but a release must be complete. */
    if (x->stage != NULL) {
        return rc;
    }
    if (rc == -ESTALE || rc == -ENOTDIR || rc == -EMLINK || rc == -EXDEV) {
        leave_alone(x, path);
        return 0;
    }
    return rc;
}

static int put_back(struct exchange *x, struct vf_entry e, struct mu_error *err)
{
    if (is_directory_hash(e.hash)) {
        e.kind = VF_DIRECTORY;
        return fld_change(x->volume, &e, err);
    }
    if (!vf_is_content(e.hash)) {
        return 0;
    }
    if (is_same_hash(e.hash, e.was)) { /* only the mode changes */
        return fld_copy(x->volume, e.path, x->volume, e, err);
    }
    return fld_copy(x->stage != NULL ? x->stage : x->shelf->path, e.hash, x->volume, e,
                    err);
}

static int make_moves(struct exchange *x, struct mu_error *err)
{
    int rc = 0;
    /* Backwards, so that a directory goes after its files. With files of the service in
     * it, it stays. */
    for (size_t i = x->moves.count; rc == 0 && i-- > 0;) {
        struct vf_entry *e = &x->moves.v[i], removal = *e;
        removal.kind = VF_REMOVE;
        if (!is_same_hash(e->was, VF_ABSENT) && !is_same_hash(e->was, e->hash) &&
            !(vf_is_content(e->was) && vf_is_content(e->hash))) {
            rc = tolerate_service(x, e->path, fld_change(x->volume, &removal, err));
            vf_set_hash(e->was, VF_ABSENT);
        }
    }
    for (size_t i = 0; rc == 0 && i < x->moves.count; i++) {
        rc = tolerate_service(x, x->moves.v[i].path, put_back(x, x->moves.v[i], err));
    }
    return rc;
}

int fld_move_staged(struct fld_shelf *s,
                    const char *stage,
                    struct fld_list *moves,
                    struct mu_error *err)
{
    struct exchange x = {
        .shelf = s, .volume = s->state.directory, .stage = stage, .moves = *moves};
    return make_moves(&x, err);
}

/* The write fails if an `apply` has written the record meanwhile. */
static int record_plan(struct exchange *x, bool is_done, struct mu_error *err)
{
    for (size_t i = 0; is_done && i < x->plan.count; i++) {
        struct vf_entry *e = &x->plan.v[i];
        const struct vf_entry goal = fld_list_get(&x->goal, e->path);
        memcpy(e->was, e->hash, VF_HASH_SIZE);
        if (fld_list_get(&x->moves, e->path).kind != VF_OTHER) {
            e->mode = goal.mode; /* the path has the mode of that version again */
        }
        e->kind = goal.kind;
        e->offset = goal.offset;
    }
    int rc = fld_list_write(x->volume, PLUG_SENT, x->record_file.hash, &x->plan, err);
    x->record_file = fld_look(x->volume, PLUG_SENT, true);
    return rc;
}

static int
exchange_for(struct exchange *x, size_t index, bool is_whole, struct mu_error *err)
{
    struct fld_state *state = &x->shelf->state;
    struct mu_pairs labels = {0};
    int rc = fld_shelf_read_version(x->shelf, index, &x->goal, err);
    if (rc < 0) {
        return rc;
    }
    mu_pairs_copy(&labels, &state->kept.v[index].labels);
    fld_stage_release(&state->stage); /* its plan is for the version that goes */
    plan_exchange(x);
    /* The way back matters more than a later way forward. */
    (void)shelve(x->shelf, &x->plan, is_whole ? &state->current : NULL, NULL);
    set_current(state, &labels, &x->plan);
    mu_pairs_release(&labels);
    state->digest_before = digest_of(&x->record, false);
    rc = fld_shelf_save(x->shelf, err);
    rc = rc < 0 ? rc : record_plan(x, false, err);
    rc = rc < 0 ? rc : make_moves(x, err);
    rc = rc < 0 ? rc : record_plan(x, true, err);
    if (rc < 0) {
        return rc;
    }
    state->digest_before = 0;
    state->has_news = true;
    rc = fld_shelf_prune(x->shelf, err);
    return rc < 0 ? rc : FLD_MATCHES;
}

static int follow_record(struct exchange *x, struct mu_error *err)
{
    const struct fld_state *state = &x->shelf->state;
    int64_t digest = digest_of(&x->record, false);
    /* An older `muster apply` or a restore has been at work. */
    if (digest != state->digest && digest != state->digest_before) {
        return FLD_UNKNOWN;
    }
    bool is_whole = state->digest_before == 0 && digest == digest_of(&x->record, true);
    int choice = fld_choose(state);
    if (choice == FLD_CURRENT && is_whole) {
        return FLD_MATCHES;
    }
    choice = choice == FLD_CURRENT ? fld_find_version(state, &state->current) : choice;
    return choice == FLD_NOT_KEPT ? FLD_LACKS
                                  : exchange_for(x, (size_t)choice, is_whole, err);
}

int fld_follow(struct fld_shelf *s, struct mu_error *err)
{
    struct exchange x = {.shelf = s, .volume = s->state.directory};
    const struct vf_entry file = fld_look(x.volume, PLUG_SENT, false);
    if (file.kind != VF_FILE || file.size > FLD_LIST_BYTES_MAX) {
        return FLD_UNKNOWN;
    }
    x.record_file = fld_look(x.volume, PLUG_SENT, true);
    int rc = fld_list_read(x.volume, PLUG_SENT, &x.record, err);
    rc = rc < 0 ? rc : follow_record(&x, err);
    fld_list_release(&x.record);
    fld_list_release(&x.goal);
    fld_list_release(&x.plan);
    fld_list_release(&x.moves);
    return rc;
}
