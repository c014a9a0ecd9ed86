/* See folders.h. In the record, `was` is the version that was sent last, and `hash` the
 * one that is on its way. They are equal when an apply is done. `mode`, `uid` and `gid`
 * are those that were sent last. Version 0.3.0 writes 0 there. */
#include "cli/volumes/folders.h"

#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"
#include "cli/volumes/replaced.h"
#include "cli/volumes/scan.h"

enum { NAMED_MAX = 10, STATS_MAX = 256 };

struct folder_sync {
    struct cli_session *s;
    const json_t *folder;
    const struct cli_scans *earlier_scans;
    struct cli_scan *scan;
    struct cli_end remote;
    struct cli_stage stage;
    struct mu_buf record; /* as the volume has it */
    char record_hash[VF_HASH_SIZE];
    struct cli_entries sent;  /* of the record */
    struct cli_entries there; /* the volume's version of the unsettled paths */
    struct cli_entries plan;  /* the next record. VF_ABSENT in `hash`: the path goes */
    struct cli_entries moves; /* the orders for the paths that change */
    /* Of the sent paths that the checkout lacks: */
    struct cli_entries deletable, leftovers;
    json_t *repaired; /* see cli_folders_check() */
    size_t conflict_count, foreign_log_count;
    struct stat checkout; /* the project's folder */
};

static bool is_hash(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static int read_record(struct folder_sync *y)
{
    struct cli_entries got = {0};
    struct vf_entry order = {.kind = VF_STAT, .path = CLI_SENT};
    int status = cli_end_ask(&y->remote, &order, &got);
    int64_t size = status == CLI_DONE && got.v->kind == VF_FILE ? got.v->size : 0;
    memcpy(y->record_hash, status == CLI_DONE ? got.v->hash : order.hash, VF_HASH_SIZE);
    for (order.kind = VF_READ; order.offset < size && mu_buf_ok(&y->record);
         order.offset += VF_PIECE_BYTES) {
        got.count = 0;
        if ((status = cli_end_ask(&y->remote, &order, &got)) != CLI_DONE) {
            break;
        }
        (void)mu_buf_append(&y->record, got.v->data, got.v->len);
    }
    MU_VEC_RELEASE(&got);
    /* A damaged record is safe: a file without an entry is never overwritten. */
    const char *at = mu_buf_str(&y->record), *end = at + y->record.len;
    for (struct vf_entry e; vf_decode(&at, end, &e);) {
        if (!cli_scan_skips(y->folder, e.path)) {
            MU_VEC_PUSH(&y->sent, e);
        }
    }
    cli_entries_sort(&y->sent);
    return status;
}

static bool is_frame(const json_t *folder)
{
    return json_is_true(json_object_get(folder, "onlyFrame"));
}

/* A missing or empty folder deletes nothing. */
static bool is_empty_here(const struct folder_sync *y)
{
    return y->scan->file_count == 0 && !is_frame(y->folder);
}

/* A checkout may lack a file that nobody has deleted: a fresh clone has no uploads. So
 * where a service may write, only git can tell that a file has left the project. */
static void find_deletable(struct folder_sync *y)
{
    bool is_read_only = json_is_true(json_object_get(y->folder, "readOnly"));
    for (size_t i = 0; i < y->sent.count; i++) {
        const struct vf_entry *e = &y->sent.v[i];
        if ((is_read_only || (e->is_tracked && !cli_scan_omits(y->scan, e->path))) &&
            cli_entries_find(&y->scan->entries, e->path) == NULL) {
            MU_VEC_PUSH(&y->deletable, *e);
        }
    }
    if (!is_read_only) {
        cli_scan_drop_ignored(y->scan, &y->deletable);
    }
}

static bool is_tracked_file(const struct folder_sync *y, const struct vf_entry *e)
{
    if (y->scan->tracked != NULL) {
        return json_object_get(y->scan->tracked, e->path) != NULL;
    }
    /* A deploy without git does not resend an unchanged file, so its mark stays true. */
    const struct vf_entry *sent = cli_entries_find(&y->sent, e->path);
    return sent != NULL && sent->is_tracked && is_hash(sent->hash, e->hash);
}

static void list_planned_paths(struct folder_sync *y)
{
    for (size_t i = 0; i < y->scan->entries.count; i++) {
        struct vf_entry e = y->scan->entries.v[i];
        e.is_seed = e.kind != VF_DIRECTORY &&
                    json_object_get(y->scan->ignored, e.path) != NULL &&
                    !json_is_true(json_object_get(y->folder, "readOnly"));
        /* The file stays the service's until the project changes it. A deploy without git
         * cannot tell what is ignored. */
        const struct vf_entry *sent = cli_entries_find(&y->sent, e.path);
        e.is_seed |= sent != NULL && sent->is_seed &&
                     (y->scan->tracked == NULL || is_hash(sent->hash, e.hash));
        e.is_tracked = !e.is_seed && is_tracked_file(y, &e);
        MU_VEC_PUSH(&y->plan, e);
    }
    for (size_t i = 0; i < y->sent.count; i++) {
        struct vf_entry gone = y->sent.v[i];
        vf_set_hash(gone.hash, VF_ABSENT);
        if (cli_entries_find(&y->scan->entries, gone.path) == NULL) {
            MU_VEC_PUSH(&y->plan, gone);
        }
    }
    cli_entries_sort(&y->plan);
}

/* Whether a finished deploy has sent exactly this version. plan_path() then leaves the
 * path alone, whatever a service has done to it, so the agent need not read it. */
static bool is_settled_path(const struct folder_sync *y, const struct vf_entry *e)
{
    const struct vf_entry *sent = cli_entries_find(&y->sent, e->path);
    return sent != NULL && !is_hash(e->hash, VF_ABSENT) && is_hash(sent->hash, e->hash) &&
           is_hash(sent->was, e->hash) && sent->mode == e->mode && sent->uid == e->uid &&
           sent->gid == e->gid && sent->offset == (e->mode & S_IXUSR);
}

/* Fill `there`, in the order of `plan`. */
static int look_at_volume(struct folder_sync *y)
{
    size_t count = 0;
    for (size_t i = 0; i < y->plan.count; i++) {
        if (is_settled_path(y, &y->plan.v[i])) {
            continue;
        }
        const struct vf_entry order = {
            .kind = VF_STAT, .hash = VF_ABSENT, .path = y->plan.v[i].path};
        count++;
        if (y->remote.volume == NULL) {
            MU_VEC_PUSH(&y->there, order);
        } else if (count % STATS_MAX != 0) {
            cli_end_queue(&y->remote, &order);
        } else {
            (void)cli_end_ask(&y->remote, &order, &y->there);
        }
    }
    int status = cli_end_collect(&y->remote, &y->there);
    return status == CLI_DONE && y->there.count != count ? CLI_FAILED : status;
}

/* Whether a directory takes the place of what blocks the path. */
static bool gets_unblocked(const struct folder_sync *y, const char *path)
{
    mu_auto_free char *above = mu_xstrndup(path, (size_t)(strrchr(path, '/') - path));
    return cli_entries_find(&y->moves, above) != NULL;
}

/* Whether the volume's directory has something that this deploy may not delete. */
static bool has_foreign_files(struct folder_sync *y, const char *path)
{
    struct cli_entries all = {0};
    bool has = false;
    (void)cli_end_list(&y->remote, path, &all);
    for (size_t i = 0; i < all.count && !has; i++) {
        has = cli_entries_find(&y->deletable, all.v[i].path) == NULL;
        if (all.v[i].kind == VF_DIRECTORY) {
            (void)cli_end_list(&y->remote, all.v[i].path, &all);
        }
    }
    MU_VEC_RELEASE(&all);
    return has;
}

static bool has_same_rights(const struct vf_entry *a, const struct vf_entry *b)
{
    return ((a->mode ^ b->mode) & 0777) == 0 && a->uid == b->uid && a->gid == b->gid;
}

static void copy_rights(struct vf_entry *to, const struct vf_entry *from)
{
    to->mode = from->mode;
    to->uid = from->uid;
    to->gid = from->gid;
}

/* Whether the project has changed the path's owner or mode, and no service has. What
 * differs between two checkouts of one commit does not count. */
static bool has_new_rights(const struct folder_sync *y,
                           const struct vf_entry *e,
                           const struct vf_entry *sent,
                           const struct vf_entry *v)
{
    bool is_read_only = json_is_true(json_object_get(y->folder, "readOnly"));
    if (sent == NULL || (sent->mode == 0 && !is_read_only) || e->kind == VF_LINK ||
        v->kind != e->kind || has_same_rights(e, sent) || has_same_rights(e, v)) {
        return false;
    }
    bool is_of_checkout = e->uid == y->checkout.st_uid && e->gid == y->checkout.st_gid;
    bool is_untouched = has_same_rights(v, sent) || is_read_only;
    return is_untouched && !(is_of_checkout && cli_mode_may_stay(v->mode, e->mode));
}

/* make_frame() leaves an empty file. It may be replaced until a service writes to it. */
static const char *unrecorded_version(const struct folder_sync *y,
                                      const struct vf_entry *v)
{
    return v->kind == VF_FILE && v->size == 0 && cli_is(y->folder, "only", v->path)
               ? v->hash
               : VF_ABSENT;
}

static const struct vf_entry *recorded_rights(const struct vf_entry *sent,
                                              const struct vf_entry *if_absent)
{
    return sent != NULL && sent->mode != 0 ? sent : if_absent;
}

/* Not for a script, because a shell reads it while it runs. */
static bool is_written_in_place(const struct folder_sync *y, const struct vf_entry *e)
{
    const char *ending = strrchr(e->path, '.');
    return json_object_get(json_object_get(y->folder, "writtenFiles"), e->path) != NULL &&
           (e->mode & S_IXUSR) == 0 && (ending == NULL || strcmp(ending, ".sh") != 0);
}

/* SQLite applies any log that it finds beside a database. So a log may only join the
 * project's version of its database. A -shm file is only an index, which SQLite rebuilds.
 */
static bool is_log_of_other_database(struct folder_sync *y, const struct vf_entry *e)
{
    mu_auto_free char *path = cli_database_of_log(e->path);
    if (path == NULL || e->kind != VF_FILE || e->size == 0 || y->remote.volume == NULL ||
        strcmp(e->path + strlen(path), "-shm") == 0 ||
        cli_entries_find(&y->moves, path) != NULL) {
        return false;
    }
    struct cli_entries got = {0};
    const struct vf_entry order = {.kind = VF_STAT, .hash = VF_ABSENT, .path = path};
    const struct vf_entry *own = cli_entries_find(&y->scan->entries, path);
    /* After a failed request, make_plan() fails. */
    bool is_other = cli_end_ask(&y->remote, &order, &got) == CLI_DONE &&
                    got.v->kind == VF_FILE && got.v->size > 0 &&
                    (own == NULL || !is_hash(own->hash, got.v->hash));
    MU_VEC_RELEASE(&got);
    return is_other;
}

/* Returns whether the change of the path would destroy data. `now` is its present hash.
 */
static bool report_conflict(struct folder_sync *y,
                            const struct vf_entry *e,
                            const struct vf_entry *v,
                            const char *now)
{
    bool leaves = is_hash(e->hash, VF_ABSENT);
    if (!leaves && !is_hash(now, e->hash) && is_log_of_other_database(y, e)) {
        if (y->foreign_log_count++ < NAMED_MAX) {
            cli_error(y->s,
                      "SQLite would apply %s/%s to the service's database, and replace "
                      "its rows. Remove the file from the project.",
                      y->scan->end.folder, e->path);
        }
        return true;
    }
    if (!leaves && v->kind == VF_DIRECTORY && e->kind != VF_DIRECTORY &&
        has_foreign_files(y, e->path)) {
        if (y->conflict_count++ < NAMED_MAX) {
            cli_error(y->s,
                      "The project has the file %s/%s, but the volume has a directory "
                      "there, with files that a deploy may not delete.",
                      y->scan->end.folder, e->path);
        }
        return true;
    }
    if (!is_hash(now, e->was) && !is_hash(now, VF_ABSENT) && !is_hash(now, e->hash)) {
        if (y->conflict_count++ < NAMED_MAX) {
            cli_error(y->s, "The service has changed %s/%s, and the project %s.",
                      y->scan->end.folder, e->path,
                      leaves ? "has dropped it" : "has another version");
        }
        return true;
    }
    return false;
}

static void plan_path(struct folder_sync *y, struct vf_entry *e, const struct vf_entry *v)
{
    const struct vf_entry *sent = cli_entries_find(&y->sent, e->path);
    bool leaves = is_hash(e->hash, VF_ABSENT);
    e->is_in_place = is_written_in_place(y, e);
    const char *now = is_hash(v->hash, VF_BLOCKED) && strchr(e->path, '/') != NULL &&
                              (leaves || gets_unblocked(y, e->path))
                          ? VF_ABSENT
                          : v->hash;
    const char *last = sent == NULL               ? unrecorded_version(y, v)
                       : is_hash(now, sent->hash) ? sent->hash
                                                  : sent->was;
    const struct vf_entry *known = recorded_rights(sent, e);
    vf_set_hash(e->was, last);
    /* The service had this version first, and the project has only a copy of it. */
    if (!leaves && e->kind != VF_DIRECTORY && is_hash(now, e->hash) &&
        !is_hash(last, now) && !json_is_true(json_object_get(y->folder, "readOnly"))) {
        e->is_seed = true;
        e->is_tracked = false;
    }
    /* `offset` of the record is the mode that was sent last. */
    e->offset = sent != NULL ? sent->offset : e->mode;
    bool has_new_mode = e->kind == VF_FILE && ((e->offset ^ e->mode) & S_IXUSR) != 0;
    bool gets_rights = has_new_rights(y, e, sent, v);
    if (is_hash(now, e->hash) ? leaves || !(has_new_mode || gets_rights)
                              : is_hash(last, e->hash)) {
        /* The record keeps the rights that were sent, unless the new ones are there. */
        copy_rights(e, has_new_mode || has_same_rights(e, v) ? e : known);
        return;
    }
    if (report_conflict(y, e, v, now)) {
        return;
    }
    struct vf_entry move = *e;
    vf_set_hash(move.was, now);
    move.is_extra = move.is_tracked = move.is_seed = false;
    /* For a new mode or owner, no service must lose a file that it has open. */
    move.is_in_place |= is_hash(now, e->hash);
    if (v->kind == e->kind && !gets_rights) {
        /* The service may have taken the file over. */
        move.uid = v->uid;
        move.gid = v->gid;
        e->uid = known->uid;
        e->gid = known->gid;
    }
    MU_VEC_PUSH(&y->moves, move);
}

/* The path stays in the record, so that the checkout that has it can still update it. */
static void
plan_leftover(struct folder_sync *y, struct vf_entry *e, const struct vf_entry *v)
{
    bool is_gone = is_hash(v->hash, VF_ABSENT) || is_hash(v->hash, VF_BLOCKED);
    /* The entry of an ignored file keeps an upload from returning after the service has
     * deleted it. */
    if (is_gone && !e->is_extra) {
        return;
    }
    *e = *cli_entries_find(&y->sent, e->path);
    /* An interrupted deploy leaves two versions in the entry. */
    if (is_hash(v->hash, e->was)) {
        memcpy(e->hash, e->was, VF_HASH_SIZE);
    } else {
        memcpy(e->was, e->hash, VF_HASH_SIZE);
    }
    if (!is_gone && v->kind != VF_DIRECTORY) {
        MU_VEC_PUSH(&y->leftovers, *e);
    }
}

static int make_plan(struct folder_sync *y)
{
    int status = y->remote.volume != NULL ? read_record(y) : CLI_DONE;
    list_planned_paths(y);
    status = status != CLI_DONE ? status : look_at_volume(y);
    find_deletable(y);
    const struct vf_entry *there = y->there.v;
    for (size_t i = 0; status == CLI_DONE && i < y->plan.count; i++) {
        struct vf_entry *e = &y->plan.v[i];
        if (is_settled_path(y, e)) {
            plan_path(y, e, e);
        } else if (is_hash(e->hash, VF_ABSENT) &&
                   cli_entries_find(&y->deletable, e->path) == NULL) {
            plan_leftover(y, e, there++);
        } else {
            plan_path(y, e, there++);
        }
    }
    /* The hints below would have the user copy the log by hand. */
    if (y->foreign_log_count > 0) {
        return CLI_CONFLICT;
    }
    if (y->conflict_count > 0) {
        const char *app = cli_text(y->folder, "app"),
                   *name = cli_text(y->folder, "volume");
        cli_hint(y->s,
                 "%zu file%s in conflict. To keep the service's version of a file, put "
                 "it into the project:",
                 y->conflict_count, y->conflict_count == 1 ? " is" : "s are");
        cli_hint(y->s, "  muster volume copy %s:%s/FILE ./from-service", app, name);
        cli_hint(y->s, "If the file is the service's data, add it to .gitignore%s.",
                 cli_is(y->folder, "only", "")
                     ? " instead"
                     : ", and set the mount option 'sendIgnored: false'");
        cli_hint(y->s, "To give it up, delete it with 'muster task exec', or stop the "
                       "service and overwrite it:");
        cli_hint(y->s, "  muster volume copy %s/FILE %s:%s/FILE", y->scan->end.folder,
                 app, name);
        return CLI_CONFLICT;
    }
    return status != CLI_DONE ? status : y->remote.status;
}

static void say_moves(const struct folder_sync *y)
{
    size_t count = 0;
    for (size_t i = 0; i < y->moves.count; i++) {
        const struct vf_entry *e = &y->moves.v[i];
        if (y->s->is_brief && !is_hash(e->hash, VF_ABSENT)) {
            continue;
        }
        /* A directory goes without saying if the next line is about a path in it. */
        bool is_named = e->kind != VF_DIRECTORY || i + 1 == y->moves.count ||
                        strncmp(e[1].path, e->path, strlen(e->path)) != 0;
        if (is_named && count++ == 0) {
            mu_auto_free char *volume = mu_xasprintf(
                ", for %s:%s", cli_text(y->folder, "app"), cli_text(y->folder, "volume"));
            cli_hint(y->s, "Files of %s%s:", y->scan->end.folder,
                     cli_uses_compose_terms(y->s) ? "" : volume);
        }
        if (is_named && count <= NAMED_MAX) {
            cli_hint(y->s, "  %c %s",
                     is_hash(e->hash, VF_ABSENT)  ? '-'
                     : is_hash(e->was, VF_ABSENT) ? '+'
                                                  : '~',
                     e->path);
        }
    }
    if (count > NAMED_MAX) {
        cli_hint(y->s, "  and %zu more", count - NAMED_MAX);
    }
}

static void say_leftovers(const struct folder_sync *y)
{
    if (y->leftovers.count == 0) {
        return;
    }
    cli_hint(y->s,
             "Note: %s lacks these files, but they stay in the volume. %s Delete them "
             "with 'muster compose exec' if they are obsolete.",
             y->scan->end.folder,
             is_empty_here(y) ? "A missing or empty directory deletes nothing."
             : y->scan->tracked == NULL
                 ? "Without git, a deploy deletes nothing in a writable directory."
                 : "A deploy deletes only files that were sent as tracked by git, and "
                   "are not ignored or excluded from the checkout now.");
    for (size_t i = 0; i < y->leftovers.count && i < NAMED_MAX; i++) {
        cli_hint(y->s, "  %s", y->leftovers.v[i].path);
    }
    if (y->leftovers.count > NAMED_MAX) {
        cli_hint(y->s, "  and %zu more", y->leftovers.count - NAMED_MAX);
    }
}

static void
encode_sent_record(const struct folder_sync *y, bool is_done, struct mu_buf *out)
{
    MU_AUTO_BUF(extras, VF_ANSWER_MAX);
    for (size_t i = 0; i < y->plan.count; i++) {
        const struct vf_entry *e = &y->plan.v[i];
        struct vf_entry line = {.kind = e->kind,
                                .path = e->path,
                                .is_in_place = e->is_in_place,
                                .is_extra = e->is_extra,
                                .is_tracked = e->is_tracked,
                                .is_seed = e->is_seed,
                                .offset = (is_done ? e->mode : e->offset) & S_IXUSR};
        const struct vf_entry *sent = cli_entries_find(&y->sent, e->path);
        copy_rights(&line, is_done || sent == NULL ? e : sent);
        vf_set_hash(line.hash, e->hash);
        vf_set_hash(line.was, is_done ? e->hash : e->was);
        if (!is_done || !is_hash(e->hash, VF_ABSENT)) {
            vf_encode(&line, e->is_extra ? &extras : out);
        }
    }
    (void)mu_buf_append(out, mu_buf_str(&extras), extras.len);
}

/* The write fails if another apply has written the record since this one saw it. */
static int write_record(struct folder_sync *y, bool is_done)
{
    MU_AUTO_BUF(bytes, VF_ANSWER_MAX);
    encode_sent_record(y, is_done, &bytes);
    if (y->moves.count == 0 && bytes.len == y->record.len &&
        memcmp(mu_buf_str(&bytes), mu_buf_str(&y->record), bytes.len) == 0) {
        return CLI_DONE;
    }
    struct cli_entries got = {0};
    struct vf_entry file = {
        .kind = VF_FILE, .mode = 0600, .uid = -1, .gid = -1, .path = CLI_SENT};
    memcpy(file.was, y->record_hash, VF_HASH_SIZE);
    (void)cli_end_write(&y->remote, file, &bytes);
    file.kind = VF_STAT;
    if (cli_end_ask(&y->remote, &file, &got) == CLI_DONE) {
        memcpy(y->record_hash, got.v->hash, VF_HASH_SIZE);
    }
    MU_VEC_RELEASE(&got);
    return y->remote.status;
}

/* As under Compose, the mounted folder has the owner and mode of the project's. */
static void give_top(struct folder_sync *y)
{
    struct cli_entries here = {0}, there = {0};
    if (!json_is_true(json_object_get(y->folder, "keepsTop")) &&
        cli_end_list(&y->remote, "", &there) == CLI_DONE && there.count == 0 &&
        cli_end_ask(&y->scan->end, &(struct vf_entry){.kind = VF_STAT}, &here) ==
            CLI_DONE) {
        cli_scan_settle_mode(y->scan, y->folder, here.v);
        here.v->mode |= cli_is(y->folder, "only", "") ? S_IRWXU : 0755;
        (void)cli_end_order(&y->remote, here.v);
    }
    MU_VEC_RELEASE(&here);
    MU_VEC_RELEASE(&there);
}

static int upload_directly(struct folder_sync *y)
{
    if (y->moves.count > 0) {
        give_top(y);
        (void)cli_end_tidy(&y->remote);
    }
    /* Also without moves, because the agent must know the labels of these files. */
    int status = write_record(y, false);
    if (status == CLI_DONE) {
        status = cli_replaced_keep(y->s, y->folder, y->remote.volume, y->moves.count > 0);
    }
    /* Backwards, so that a directory goes after its files. */
    for (size_t i = y->moves.count; status == CLI_DONE && i-- > 0;) {
        struct vf_entry *e = &y->moves.v[i], removal = *e;
        removal.kind = VF_REMOVE;
        if (!is_hash(e->was, VF_ABSENT) && !is_hash(e->was, e->hash) &&
            (is_hash(e->hash, VF_ABSENT) || e->kind == VF_DIRECTORY ||
             e->was[1] == '\0')) {
            status = cli_end_order(&y->remote, &removal);
            vf_set_hash(e->was, VF_ABSENT);
        }
    }
    for (size_t i = 0; status == CLI_DONE && i < y->moves.count; i++) {
        struct vf_entry e = y->moves.v[i];
        e.mode |= e.kind == VF_DIRECTORY ? S_IRWXU : 0;
        if (!is_hash(e.hash, VF_ABSENT)) {
            status = cli_end_copy(&y->scan->end, e.path, &y->remote, e);
        }
    }
    return status != CLI_DONE ? status : write_record(y, true);
}

static int carry_out_plan(struct folder_sync *y)
{
    if (y->stage.number == 0) {
        return upload_directly(y);
    }
    MU_AUTO_BUF(announced, VF_ANSWER_MAX);
    MU_AUTO_BUF(record, VF_ANSWER_MAX);
    encode_sent_record(y, false, &announced);
    encode_sent_record(y, true, &record);
    const struct cli_stage_plan plan = {.project = &y->scan->end,
                                        .moves = &y->moves,
                                        .there = &y->there,
                                        .base = y->record_hash,
                                        .announced = &announced,
                                        .record = &record};
    int status = cli_stage_send(&y->stage, &plan);
    if (status != CLI_DONE || y->stage.number != 0) {
        return status;
    }
    return upload_directly(y);
}

/* The mount gets no content from this machine. But a single file must exist, or else the
 * service would find a folder, and a new folder gets its empty folders. Neither is in the
 * record, so they are the service's from now on. */
static int make_frame(struct folder_sync *y)
{
    struct cli_entries here = {0}, there = {0};
    const struct vf_entry look = {
        .kind = VF_STAT, .path = cli_text(y->folder, "only"), .size = 1};
    if (cli_end_list(&y->remote, "", &there) == CLI_DONE && there.count == 0) {
        give_top(y);
        for (size_t i = 0; i < y->scan->entries.count; i++) {
            if (y->scan->entries.v[i].kind == VF_DIRECTORY) {
                (void)cli_end_order(&y->remote, &y->scan->entries.v[i]);
            }
        }
        if (look.path[0] != '\0' &&
            cli_end_ask(&y->scan->end, &look, &here) == CLI_DONE) {
            vf_set_hash(here.v->was, VF_ABSENT);
            (void)cli_end_write(&y->remote, *here.v, &(struct mu_buf){0});
        }
    }
    MU_VEC_RELEASE(&here);
    MU_VEC_RELEASE(&there);
    return y->scan->end.status != CLI_DONE ? y->scan->end.status
                                           : cli_end_flush(&y->remote);
}

/* A directory is nothing that a service has read. Corrected modes arrive with an upgrade,
 * which must restart nothing. */
static bool is_worth_restart(const struct vf_entry *move)
{
    return move->kind != VF_DIRECTORY && !is_hash(move->was, move->hash);
}

static void note_repaired(const struct folder_sync *y)
{
    const char *label;
    const json_t *value;
    json_object_foreach (json_object_get(y->folder, "deployed"), label, value) {
        const char *below = json_string_value(value);
        size_t len = strlen(below);
        for (size_t i = 0; y->repaired != NULL && i < y->moves.count; i++) {
            const char *path = y->moves.v[i].path;
            bool is_mounted =
                strcmp(below, ".") == 0 || (strncmp(path, below, len) == 0 &&
                                            (path[len] == '\0' || path[len] == '/'));
            if (is_mounted && is_worth_restart(&y->moves.v[i])) {
                (void)json_object_set_new(y->repaired, label, json_true());
                break;
            }
        }
    }
}

/* git removes a directory together with its last file. The user must learn that the
 * service still has that file. */
static int report_last_files(struct folder_sync *y)
{
    if (json_is_true(json_object_get(y->remote.volume, "hostAway"))) {
        return CLI_DONE; /* a note is no reason to refuse a deploy */
    }
    int status = read_record(y);
    list_planned_paths(y);
    status = status != CLI_DONE ? status : look_at_volume(y);
    const struct vf_entry *there = y->there.v;
    for (size_t i = 0; status == CLI_DONE && i < y->plan.count; i++) {
        struct vf_entry *e = &y->plan.v[i];
        const struct vf_entry *v = is_settled_path(y, e) ? e : there++;
        if (e->is_tracked && is_hash(e->hash, VF_ABSENT)) {
            plan_leftover(y, e, v);
        }
    }
    say_leftovers(y);
    return status;
}

static int check_volume_files(struct folder_sync *y, bool *out_differ)
{
    if (is_empty_here(y)) {
        return report_last_files(y);
    }
    int status = is_frame(y->folder) ? CLI_DONE : make_plan(y);
    if (status == CLI_DONE) {
        say_moves(y);
        say_leftovers(y);
        note_repaired(y);
        *out_differ |= y->moves.count > 0;
    }
    return status;
}

static int bring_volume_files(struct folder_sync *y)
{
    if (is_frame(y->folder)) {
        return make_frame(y);
    }
    y->stage.folder = y->folder;
    y->stage.remote = &y->remote;
    int status = cli_stage_open(&y->stage);
    if (status != CLI_DONE) {
        return status;
    }
    status = make_plan(y);
    if (status != CLI_DONE) {
        return status;
    }
    return carry_out_plan(y);
}

/* `volume` is NULL if it does not exist yet. Without out_differ, the files travel. */
static int sync_volume(struct folder_sync y, const json_t *volume, bool *out_differ)
{
    y.remote.volume = volume;
    y.record.max = VF_ANSWER_MAX;
    (void)stat(cli_text(y.folder, "project"), &y.checkout); /* or else it is root's */
    /* A deployer may apply a service of the administrators unchanged, but not open its
     * volume. */
    const json_t *labels = json_object_get(y.folder, "labels");
    y.remote.is_optional = json_object_size(labels) > 0 &&
                           json_equal(labels, json_object_get(y.folder, "before"));
    int status =
        out_differ != NULL ? check_volume_files(&y, out_differ) : bring_volume_files(&y);
    if (y.remote.is_forbidden && out_differ != NULL) {
        cli_hint(y.s,
                 "The files of %s are those of the last release. You may not compare "
                 "them with the volume %s.",
                 y.scan->end.folder, cli_text(y.folder, "volume"));
    }
    status = y.remote.is_forbidden ? CLI_DONE : status;
    MU_VEC_RELEASE(&y.sent);
    MU_VEC_RELEASE(&y.there);
    MU_VEC_RELEASE(&y.plan);
    MU_VEC_RELEASE(&y.moves);
    MU_VEC_RELEASE(&y.deletable);
    MU_VEC_RELEASE(&y.leftovers);
    mu_buf_release(&y.record);
    json_decref(y.stage.awaited);
    cli_end_release(&y.remote);
    return status;
}

static int sync_folder(struct folder_sync y,
                       const json_t *folder,
                       const json_t *volumes,
                       bool *out_differ)
{
    struct cli_session *s = y.s;
    struct cli_scan scan;
    cli_scan_read(y.earlier_scans, folder, &scan);
    scan.end.s = s;
    y.folder = folder;
    y.scan = &scan;
    int status = scan.error != NULL ? CLI_FAILED : CLI_DONE;
    bool has_files = !is_empty_here(&y), is_found = false;
    size_t i;
    const json_t *row;
    json_array_foreach (volumes, i, row) {
        if (status == CLI_DONE && (has_files || out_differ != NULL) &&
            cli_is_volume(row, cli_text(folder, "app"), cli_text(folder, "volume"))) {
            is_found = true;
            status = sync_volume(y, row, out_differ);
        }
    }
    if (scan.error != NULL) {
        cli_error(s, "%s", scan.error);
    } else if (has_files && !is_found && out_differ != NULL) {
        status = sync_volume(y, NULL, out_differ);
    } else if (has_files && !is_found) {
        cli_error(s, "%s has no volume '%s' yet for the files of %s.",
                  cli_text(folder, "app"), cli_text(folder, "volume"), scan.end.folder);
        status = CLI_FAILED;
    }
    cli_scan_release(&scan);
    return status;
}

/* All folders belong to one project, so their owners share the top-level group. */
static int get_project_volumes(struct cli_session *s, const json_t *folders, json_t **out)
{
    const char *owner = cli_text(json_array_get(folders, 0), "app");
    owner += owner[0] == '/';
    mu_auto_free char *group = mu_xstrndup(owner, strcspn(owner, "/"));
    mu_auto_free char *encoded = cli_encode(group);
    mu_auto_free char *path = mu_xasprintf("/muster/volumes?app=/%s", encoded);
    return cli_get(s, path, out);
}

static int sync_folders(struct cli_session *s,
                        const json_t *folders,
                        const struct cli_scans *scans,
                        struct cli_permit permit,
                        struct cli_staging *staging,
                        json_t *repaired,
                        bool *out_differ)
{
    const struct folder_sync y = {.s = s,
                                  .earlier_scans = scans,
                                  .repaired = repaired,
                                  .remote = {.s = s, .permit = permit},
                                  .stage.staging = staging};
    json_auto_t *answer = NULL;
    int status = json_array_size(folders) > 0 ? get_project_volumes(s, folders, &answer)
                                              : CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < json_array_size(folders); i++) {
        status = sync_folder(y, json_array_get(folders, i),
                             json_object_get(answer, "volumes"), out_differ);
    }
    return status;
}

int cli_folders_check(struct cli_session *s,
                      const json_t *folders,
                      const struct cli_scans *scans,
                      json_t *repaired,
                      bool *out_differ)
{
    return sync_folders(s, folders, scans, (struct cli_permit){0}, NULL, repaired,
                        out_differ);
}

int cli_folders_bring(struct cli_session *s,
                      const json_t *folders,
                      const struct cli_scans *scans,
                      struct cli_permit permit,
                      struct cli_staging *staging)
{
    json_decref(staging->sealed); /* of an attempt that has started over */
    staging->sealed = json_array();
    int status = sync_folders(s, folders, scans, permit, staging, NULL, NULL);
    if (status != CLI_DONE) {
        cli_hint(s, "No service is changed, but some files may have arrived. It is safe "
                    "to repeat the command.");
    }
    return status;
}
