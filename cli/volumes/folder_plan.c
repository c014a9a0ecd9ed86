/* See folder_plan.h. */
#include "cli/volumes/folder_plan.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/mounts/manifest.h"
#include "apps/mounts/moves.h"
#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/volumes/owners.h"

enum { QUESTIONS_MAX = 256 };

static bool is_hash(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool is_read_only_folder(const struct cli_folder_plan *p)
{
    return json_is_true(json_object_get(p->folder, "readOnly"));
}

/* ---- the base ---- */

static int read_record(struct cli_folder_plan *p)
{
    struct cli_entries got = {0};
    struct vf_entry order = {.kind = VF_STAT, .path = CLI_SENT};
    int status = cli_end_ask(p->remote, &order, &got);
    int64_t size = status == CLI_DONE && got.v->kind == VF_FILE ? got.v->size : 0;
    memcpy(p->record_hash, status == CLI_DONE ? got.v->hash : order.hash, VF_HASH_SIZE);
    for (order.kind = VF_READ; order.offset < size && mu_buf_ok(&p->record);
         order.offset += VF_PIECE_BYTES) {
        got.count = 0;
        if ((status = cli_end_ask(p->remote, &order, &got)) != CLI_DONE) {
            break;
        }
        (void)mu_buf_append(&p->record, got.v->data, got.v->len);
    }
    MU_VEC_RELEASE(&got);
    (void)manifest_decode(&p->record, &p->sent); /* only the agent reads the version */
    for (size_t i = 0; i < p->sent.count; i++) {
        p->sent.v[i].is_seed &= !is_read_only_folder(p);
    }
    return status;
}

/* A volume is new while it has nothing, or only the empty file of make_frame(). */
static int check_whether_new(struct cli_folder_plan *p)
{
    struct cli_entries top = {0};
    if (p->sent.count > 0 || cli_end_list(p->remote, "", &top) != CLI_DONE) {
        return p->remote->status;
    }
    p->merge.is_new = top.count == 0;
    if (top.count == 1 && cli_is(p->folder, "only", top.v->path) && top.v->size == 0 &&
        cli_end_ask(p->remote, &(struct vf_entry){.kind = VF_STAT, .path = top.v->path},
                    &top) == CLI_DONE &&
        top.v[1].size == 0) {
        struct vf_entry frame = {.kind = VF_FILE, .path = top.v->path};
        vf_set_hash(frame.hash, top.v[1].hash);
        vf_set_hash(frame.was, top.v[1].hash);
        MU_VEC_PUSH(&p->sent, frame);
        p->merge.is_new = true;
    }
    MU_VEC_RELEASE(&top);
    return p->remote->status;
}

/* ---- the target ---- */

static struct merge_entries scanned_entries(const struct cli_folder_plan *p)
{
    return (struct merge_entries){.v = p->scan->entries.v,
                                  .count = p->scan->entries.count};
}

/* The rest of `path` below `directory`, or NULL if it is elsewhere. */
static const char *rest_below(const char *directory, const char *path)
{
    if (merge_path_above(&(struct merge_paths){.v = &directory, .count = 1}, path) ==
        NULL) {
        return NULL;
    }
    path += strlen(directory);
    return path + (path[0] == '/');
}

/* What a value of --overwrite names below the folder, or NULL. */
static const char *overwritten_path(struct cli_folder_plan *p, const char *value)
{
    struct cli_end *end = &p->scan->end;
    const char *mount = cli_text(p->folder, "source");
    if (value[0] == '\0') {
        return NULL; /* an unset variable of a script must not stand for everything */
    }
    if (value[0] == '/') {
        mount = cli_end_join(end, end->folder, cli_text(p->folder, "only"));
    } else if (rest_below(".", value) == NULL && rest_below("..", value) == NULL &&
               rest_below("~", value) == NULL) {
        value = cli_end_join(end, ".", value);
    }
    size_t len = strlen(value);
    value = mu_arena_memdup(&end->arena, value, len - (len > 1 && value[len - 1] == '/'));
    if (strcmp(value, mount) == 0) {
        return cli_text(p->folder,
                        "only"); /* the name of a file that is mounted by itself */
    }
    return rest_below(value, mount) != NULL ? "" : rest_below(mount, value);
}

static void read_overwrites(struct cli_folder_plan *p)
{
    for (size_t i = 0; i < p->s->args.values.count; i++) {
        const struct cli_option_value *given = &p->s->args.values.v[i];
        const char *path =
            given->option == CLI_OVERWRITE_PATH ? overwritten_path(p, given->text) : NULL;
        if (path != NULL) {
            MU_VEC_PUSH(&p->merge.overwritten, path);
        }
    }
}

static bool names_released_file(const struct merge_entries *list, const char *path)
{
    for (size_t i = 0; i < list->count; i++) {
        if (!list->v[i].is_fill && rest_below(path, list->v[i].path) != NULL) {
            return true;
        }
    }
    return false;
}

static void note_used_overwrites(struct cli_folder_plan *p)
{
    for (size_t i = 0; i < p->s->args.values.count; i++) {
        const struct cli_option_value *given = &p->s->args.values.v[i];
        const char *path =
            given->option == CLI_OVERWRITE_PATH ? overwritten_path(p, given->text) : NULL;
        if (path != NULL && names_released_file(&p->merge.target, path)) {
            (void)json_object_set_new_nocheck(p->overwrites, given->text, json_true());
        }
    }
}

/* Only untracked files count, because even a fresh clone has a placeholder. */
static bool has_file_below(const struct cli_folder_plan *p,
                           const struct merge_entries *all,
                           const char *directory)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct vf_entry *e = &all->v[i];
        if (e->kind != VF_DIRECTORY && rest_below(directory, e->path) != NULL &&
            !cli_scan_skips(p->folder, e->path) && !e->is_tracked &&
            json_object_get(p->scan->tracked, e->path) == NULL) {
            return true;
        }
    }
    return false;
}

/* A pipeline that has not installed its dependencies must neither delete the deployed
 * ones nor run new code on them. Docker leaves empty directories as mount points. */
static void read_listed(struct cli_folder_plan *p)
{
    const char *path;
    const json_t *unused;
    json_object_foreach (json_object_get(p->folder, "listed"), path, unused) {
        if (is_read_only_folder(p) ||
            (path[0] != '\0' && cli_scan_skips(p->folder, path))) {
            continue;
        }
        MU_VEC_PUSH(&p->merge.listed, path);
        bool exists =
            path[0] == '\0' || cli_entries_find(&p->scan->entries, path) != NULL;
        const struct merge_entries scanned = scanned_entries(p);
        if (!has_file_below(p, &scanned, path) &&
            (!exists || has_file_below(p, &p->sent, path))) {
            p->missing = path;
        }
    }
}

static bool is_listed_path(const struct cli_folder_plan *p, const char *path)
{
    return p->scan->tracked != NULL && merge_path_above(&p->merge.listed, path) != NULL &&
           !cli_scan_only_fills(p->scan, p->folder, path);
}

/* Without git, the marks of the last deploy with git stay, until the user moves on. */
static bool keeps_git_marks(const struct cli_folder_plan *p)
{
    return p->scan->tracked == NULL && !cli_has(&p->s->args, CLI_NEW_ORIGIN);
}

static void copy_git_marks(const struct cli_folder_plan *p,
                           struct vf_entry *to,
                           const struct vf_entry *from)
{
    to->is_tracked = from->is_tracked && keeps_git_marks(p);
    to->is_listed = from->is_listed && keeps_git_marks(p);
    to->is_extra = from->is_extra && keeps_git_marks(p);
}

/* Not for a script, because a shell reads it while it runs. */
static bool is_written_in_place(const struct cli_folder_plan *p, const struct vf_entry *e)
{
    const char *ending = strrchr(e->path, '.');
    return json_object_get(json_object_get(p->folder, "writtenFiles"), e->path) != NULL &&
           (e->mode & S_IXUSR) == 0 && (ending == NULL || strcmp(ending, ".sh") != 0);
}

static void
add_scanned(struct cli_folder_plan *p, struct vf_entry e, const struct vf_entry *sent)
{
    bool is_file = e.kind != VF_DIRECTORY, is_listed = is_listed_path(p, e.path);
    e.is_fill =
        is_file && !e.is_tracked && cli_scan_only_fills(p->scan, p->folder, e.path);
    e.is_seed = is_file && !is_listed && !is_read_only_folder(p) &&
                json_object_get(p->scan->ignored, e.path) != NULL;
    e.is_listed = is_listed;
    if (p->scan->tracked == NULL && sent != NULL) {
        e.is_seed = sent->is_seed;
        copy_git_marks(p, &e, sent);
    }
    e.is_extra |= e.is_fill;
    e.is_in_place = is_written_in_place(p, &e);
    cli_owner_apply(p->folder, &e);
    MU_VEC_PUSH(&p->merge.target, e);
}

static void add_deletion(struct cli_folder_plan *p, struct vf_entry e)
{
    vf_set_hash(e.hash, VF_ABSENT);
    e.is_fill = false;
    MU_VEC_PUSH(&p->merge.target, e);
}

/* A running container cannot write to its directory once that is removed, even if a new
 * one takes its place. Redis would lose what it saves when it stops. */
static bool is_mounted_directory(const struct cli_folder_plan *p,
                                 const struct vf_entry *e)
{
    return e->kind == VF_DIRECTORY && !is_read_only_folder(p) &&
           json_object_get(json_object_get(p->folder, "writable"), e->path) != NULL;
}

/* A checkout may lack a file that nobody has deleted: a fresh clone has no uploads. So
 * where a service may write, only git can tell that a file has left the release. A
 * missing or empty directory deletes nothing. */
static void add_deletions(struct cli_folder_plan *p)
{
    struct cli_entries untracked = {0};
    const struct merge_entries scanned = scanned_entries(p);
    for (size_t i = 0, at = 0; p->scan->file_count > 0 && i < p->sent.count; i++) {
        const struct vf_entry *e = &p->sent.v[i];
        if (merge_find_next(&scanned, &at, e->path) != NULL ||
            cli_scan_skips(p->folder, e->path) || is_mounted_directory(p, e)) {
            continue;
        }
        bool is_here = !cli_scan_omits(p->scan, e->path);
        if (is_read_only_folder(p) ||
            (is_here && e->is_listed && is_listed_path(p, e->path))) {
            add_deletion(p, *e);
        } else if (is_here && e->is_tracked) {
            MU_VEC_PUSH(&untracked, *e);
        }
    }
    cli_scan_drop_ignored(p->scan, &untracked);
    for (size_t i = 0; i < untracked.count; i++) {
        add_deletion(p, untracked.v[i]);
    }
    MU_VEC_RELEASE(&untracked);
}

static void choose_target(struct cli_folder_plan *p)
{
    for (size_t i = 0, at = 0; p->scan->file_count > 0 && i < p->scan->entries.count;
         i++) {
        const struct vf_entry *e = &p->scan->entries.v[i];
        add_scanned(p, *e, merge_find_next(&p->sent, &at, e->path));
    }
    add_deletions(p);
    merge_sort(&p->merge.target);
    merge_add_overwritten_logs(&p->merge);
    note_used_overwrites(p);
    for (size_t i = 0, at = 0; i < p->sent.count; i++) {
        struct vf_entry e = p->sent.v[i];
        if (merge_find_next(&p->merge.target, &at, e.path) != NULL) {
            continue;
        }
        if (!cli_scan_skips(p->folder, e.path)) {
            MU_VEC_PUSH(&p->kept, e);
            continue;
        }
        /* The path has become data. Without its entry, the agent would delete it. */
        e.is_fill = e.is_extra = true;
        e.is_tracked = e.is_listed = false;
        MU_VEC_PUSH(&p->next, e);
    }
}

/* ---- the volume ---- */

/* The merge itself reads only what the release changes. */
static void add_own_questions(struct cli_folder_plan *p)
{
    moves_ask(&p->merge);
    for (size_t i = 0; p->reads_all && i < p->merge.target.count; i++) {
        const struct vf_entry *e = &p->merge.target.v[i];
        if (!e->is_fill && merge_find(&p->sent, e->path) != NULL) {
            merge_ask(&p->merge, e->path);
        }
    }
    for (size_t i = 0; i < p->kept.count; i++) {
        const struct vf_entry *e = &p->kept.v[i];
        if (!e->is_extra || e->is_tracked || is_listed_path(p, e->path)) {
            merge_ask(&p->merge, e->path);
        }
    }
}

/* In one request, a look at the top directory marks the end of each listing. */
static int
ask_volume(struct cli_folder_plan *p, const struct vf_entry *questions, size_t count)
{
    struct cli_entries got = {0};
    for (size_t i = 0; i < count; i++) {
        cli_end_queue(p->remote, &questions[i]);
        if (questions[i].kind == VF_LIST) {
            cli_end_queue(p->remote, &(struct vf_entry){.kind = VF_STAT});
        }
    }
    int status = cli_end_collect(p->remote, &got);
    size_t done = 0;
    for (size_t i = 0; i < got.count && done < count; i++) {
        if (got.v[i].path[0] != '\0' || questions[done].kind == VF_STAT) {
            merge_learn(&p->merge, &questions[done], got.v[i]);
        }
        done += got.v[i].path[0] == '\0' || questions[done].kind == VF_STAT;
    }
    MU_VEC_RELEASE(&got);
    if (status == CLI_DONE && done < count) {
        cli_error(p->s, "The agent's response is incomplete.");
        return CLI_FAILED;
    }
    return status;
}

static int run_merge(struct cli_folder_plan *p)
{
    const struct merge_entries *questions = &p->merge.questions;
    bool is_empty = p->merge.is_new && p->sent.count == 0;
    int status = CLI_DONE;
    while (status == CLI_DONE && !merge_decide(&p->merge)) {
        for (size_t i = 0; is_empty && i < questions->count; i++) {
            merge_learn(&p->merge, &questions->v[i],
                        (struct vf_entry){.kind = VF_OTHER, .hash = VF_ABSENT});
        }
        for (size_t i = 0; !is_empty && status == CLI_DONE && i < questions->count;
             i += QUESTIONS_MAX) {
            size_t left = questions->count - i;
            status = ask_volume(p, questions->v + i,
                                left < QUESTIONS_MAX ? left : QUESTIONS_MAX);
        }
    }
    return status;
}

/* ---- owners, modes and moves ---- */

static bool is_checkout_noise(const void *arg,
                              const struct vf_entry *wanted,
                              const struct vf_entry *found)
{
    const struct stat *checkout = arg;
    return wanted->uid == checkout->st_uid && wanted->gid == checkout->st_gid &&
           cli_mode_may_stay(found->mode, wanted->mode);
}

/* The entry stays, so that the checkout that has the file can still update it, or can
 * see that it has filled the volume with it. */
static void plan_kept(struct cli_folder_plan *p, struct vf_entry *e)
{
    const struct vf_entry *v = merge_find(&p->merge.found, e->path);
    bool is_gone =
        v != NULL && (is_hash(v->hash, VF_ABSENT) || is_hash(v->hash, VF_BLOCKED));
    /* An interrupted deploy leaves two versions in the entry. */
    if (v != NULL && is_hash(v->hash, e->hash)) {
        memcpy(e->was, e->hash, VF_HASH_SIZE);
    }
    /* The entry of an ignored file keeps an upload from returning after the service has
     * deleted it. */
    vf_set_hash(e->hash, is_gone && (!e->is_extra || e->is_tracked) ? VF_ABSENT : e->was);
    /* Nobody expects a file to go that only filled the volume. */
    bool was_released =
        p->scan->tracked != NULL ? e->is_seed && !e->is_extra : !e->is_seed;
    bool is_expected = e->is_tracked || is_listed_path(p, e->path) ||
                       (was_released && p->scan->file_count > 0);
    /* No note may invite the deletion of what the service uses. */
    if (is_expected && v != NULL && is_hash(v->hash, e->was) && !v->is_open &&
        v->kind != VF_DIRECTORY) {
        MU_VEC_PUSH(&p->leftovers, *e);
    }
    if (p->scan->tracked == NULL) {
        copy_git_marks(p, e, e);
    } else if (!cli_scan_omits(p->scan, e->path)) {
        /* The path is ignored now, or no longer listed, and so it is the service's. */
        e->is_extra |= e->is_tracked || e->is_listed;
        e->is_tracked = e->is_listed = false;
    }
    e->is_fill = !e->is_tracked && !e->is_listed && !is_read_only_folder(p);
}

static void write_next(struct cli_folder_plan *p)
{
    const struct merge_entries scanned = scanned_entries(p);
    for (size_t i = 0, at = 0; i < p->merge.target.count; i++) {
        struct vf_entry e = p->merge.target.v[i];
        e.is_seed &= !is_read_only_folder(p);
        /* This is a deletion that the merge has spared. */
        e.is_fill |= merge_find_next(&scanned, &at, e.path) == NULL;
        e.time_s = 0;
        MU_VEC_PUSH(&p->next, e);
    }
    for (size_t i = 0; i < p->kept.count; i++) {
        MU_VEC_PUSH(&p->next, p->kept.v[i]);
    }
    merge_sort(&p->next);
    json_t *listed = json_array();
    for (size_t i = 0; i < p->merge.listed.count; i++) {
        (void)json_array_append_new(listed, json_string(p->merge.listed.v[i]));
    }
    p->about =
        json_pack("{s:O*, s:o, s:b}", "labels", json_object_get(p->folder, "labels"),
                  "listed", listed, "readOnly", is_read_only_folder(p));
}

int cli_folder_plan_make(struct cli_folder_plan *p)
{
    p->record.max = VF_ANSWER_MAX;
    p->merge.is_new = p->remote->volume == NULL;
    int status = p->merge.is_new ? CLI_DONE : read_record(p);
    if (status == CLI_DONE && !p->merge.is_new && p->scan->file_count > 0) {
        status = check_whether_new(p);
    }
    read_overwrites(p);
    if (status != CLI_DONE) {
        return status;
    }
    p->merge.base = p->sent;
    read_listed(p);
    choose_target(p);
    add_own_questions(p);
    status = run_merge(p);
    if (status != CLI_DONE) {
        return status;
    }
    struct stat checkout = {0};
    (void)stat(cli_text(p->folder, "project"), &checkout); /* or else it is root's */
    moves_plan(
        &p->merge,
        &(struct moves_rules){is_read_only_folder(p), is_checkout_noise, &checkout},
        &p->moves);
    for (size_t i = 0; i < p->kept.count; i++) {
        plan_kept(p, &p->kept.v[i]);
    }
    for (size_t i = 0; keeps_git_marks(p) && !is_read_only_folder(p) && i < p->sent.count;
         i++) {
        const struct vf_entry *e = &p->sent.v[i];
        p->lacks_git |= (e->is_tracked || e->is_listed || e->is_extra) &&
                        p->moves.count > 0 && !cli_scan_skips(p->folder, e->path);
    }
    write_next(p);
    return CLI_DONE;
}

char *cli_folder_plan_about(const struct cli_folder_plan *p, bool is_direct)
{
    json_auto_t *about = json_copy(p->about);
    if (is_direct) {
        (void)json_object_set_new(about, "direct", json_true());
    }
    return json_dumps(about, JSON_COMPACT | JSON_SORT_KEYS);
}

void cli_folder_plan_release(struct cli_folder_plan *p)
{
    merge_release(&p->merge);
    MU_VEC_RELEASE(&p->merge.target);
    MU_VEC_RELEASE(&p->merge.listed);
    MU_VEC_RELEASE(&p->merge.overwritten);
    MU_VEC_RELEASE(&p->sent);
    MU_VEC_RELEASE(&p->kept);
    MU_VEC_RELEASE(&p->leftovers);
    MU_VEC_RELEASE(&p->moves);
    MU_VEC_RELEASE(&p->next);
    json_decref(p->about);
    mu_buf_release(&p->record);
}
