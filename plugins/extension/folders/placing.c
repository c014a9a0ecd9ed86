/* See placing.h. */
#include "placing.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/mounts/manifest.h"
#include "apps/mounts/moves.h"
#include "codec.h"
#include "interfaces/folders.h"
#include "kit/files.h"
#include "snapshots.h"

#define PARTS VF_PART "merge"

enum { LEFT_NAMED_MAX = 10, LEFT_NAME_MAX = 200 };
/* A sync of the file system also waits for the writes of all other services. */
enum { SINGLE_SYNCS_MAX = 64 };

struct placement {
    struct fld_shelf *shelf;
    const char *volume;
    const struct fld_version *version;
    bool is_own, must_be_whole;
    struct fld_list manifest, snapshot;
    char manifest_hash[VF_HASH_SIZE];
    struct fld_about about;
    struct merge_paths listed;
    struct merge merge;
    struct merge_entries moves, orders;
    struct mu_strings part_names;
};

/* ---- the plan ---- */

/* A backup can come from another history, in which a deploy without git has brought the
 * service's first uploads. There, only git and `sendIgnored` tell what is no data. */
static bool may_delete(const struct placement *p, const struct vf_entry *sent)
{
    return p->about.is_read_only || sent->is_tracked ||
           (sent->is_listed && merge_path_above(&p->listed, sent->path) != NULL) ||
           (p->is_own && !sent->is_fill);
}

static void choose_target(struct placement *p)
{
    struct merge *m = &p->merge;
    for (size_t i = 0, at = 0; i < p->snapshot.entries.count; i++) {
        struct vf_entry e = p->snapshot.entries.v[i];
        const struct vf_entry *sent = merge_find_next(&m->base, &at, e.path);
        /* Version 0.6.0 has sent a laptop's untracked files. They may go back with their
         * release, but must join no restored data. */
        e.is_fill |= p->about.is_inferred && !p->is_own && !e.is_tracked;
        if (!e.is_fill || m->is_new) {
            MU_VEC_PUSH(&m->target, e);
        } else if (sent != NULL) {
            vf_set_hash(e.hash, sent->hash);
            e.kind = sent->kind;
            MU_VEC_PUSH(&m->target, e);
        }
    }
    for (size_t i = 0, at = 0; i < m->base.count; i++) {
        struct vf_entry e = m->base.v[i];
        m->base.v[i].is_seed &= !p->about.is_read_only;
        if (merge_find_next(&p->snapshot.entries, &at, e.path) != NULL) {
            continue;
        }
        e.is_fill = !may_delete(p, &e);
        e.is_extra |= e.is_fill;
        e.is_listed &= !e.is_fill;
        vf_set_hash(e.hash, e.is_fill ? m->base.v[i].was : VF_ABSENT);
        MU_VEC_PUSH(&m->target, e);
    }
    merge_sort(&m->target);
    merge_add_overwritten_logs(m);
}

static void list_paths(const struct mu_strings *paths, struct merge_paths *out)
{
    for (size_t i = 0; i < paths->count; i++) {
        MU_VEC_PUSH(out, paths->v[i]);
    }
}

static int
leave_alone(struct placement *p, const char *path, const char *why, struct mu_error *err)
{
    struct fld_state *s = &p->shelf->state;
    if (p->must_be_whole) {
        return mu_fail(err, -ESTALE, "'%.150s': %s", path, why);
    }
    if (s->left_count++ < LEFT_NAMED_MAX) {
        mu_auto_free char *name = mu_xasprintf("%.*s", (int)LEFT_NAME_MAX, path);
        mu_strings_add(&s->left, name);
    }
    return 0;
}

static int review_step(struct placement *p, size_t index, struct mu_error *err)
{
    struct vf_entry *e = &p->merge.target.v[index];
    struct merge_step *step = &p->merge.steps[index];
    const struct vf_entry *wanted = merge_find(&p->snapshot.entries, e->path);
    const char *hash = wanted != NULL ? wanted->hash : VF_ABSENT;
    if (step->outcome == MERGE_WRITE &&
        (!vf_is_content(e->hash) ||
         (wanted != NULL && strcmp(hash, e->hash) == 0 && fld_has_content(wanted)))) {
        return 0;
    }
    bool lacks_content = step->outcome == MERGE_WRITE;
    /* An edited text counts as an edit of this version, so that it stops no fix of other
     * files. Any other file stays the project's, so that the next deploy may replace it.
     */
    vf_set_hash(e->hash, merge_is_edit(step, hash) && !e->is_fill ? hash : e->was);
    step->outcome = MERGE_HELD;
    if (e->is_fill && !p->merge.is_new) {
        return 0;
    }
    return leave_alone(p, e->path,
                       lacks_content ? "the upload lacks it"
                                     : "a service has changed it during the deploy",
                       err);
}

static int make_plan(struct placement *p, struct mu_error *err)
{
    struct merge *m = &p->merge;
    m->base = p->manifest.entries;
    m->is_new = p->version->fills;
    list_paths(&p->about.listed, &p->listed);
    /* A rollback deletes only what a later snapshot has, and must remove a bad
     * dependency. */
    if (p->version->is_fresh || !p->is_own) {
        m->listed = p->listed;
    }
    list_paths(&p->version->overwritten, &m->overwritten);
    choose_target(p);
    moves_ask(m);
    int rc = fld_merge(p->volume, m, err);
    for (size_t i = 0; rc == 0 && i < m->target.count; i++) {
        rc = m->steps[i].outcome != MERGE_NOTHING ? review_step(p, i, err) : 0;
    }
    if (rc == 0) {
        moves_plan(m, &(struct moves_rules){.is_read_only = p->about.is_read_only},
                   &p->moves);
        moves_list_orders(&p->moves, &p->orders);
    }
    return rc;
}

/* ---- carrying it out ---- */

static int retain_overwritten(const struct placement *p, struct mu_error *err)
{
    mu_auto_free char *replaced = mu_xasprintf("%s/" PLUG_SHELF_REPLACED, p->shelf->path);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < p->moves.count; i++) {
        const struct vf_entry *e = &p->moves.v[i],
                              *sent = merge_find(&p->merge.base, e->path);
        const char *named = merge_path_above(&p->merge.overwritten, e->path);
        /* An unchanged database is the base of its log. */
        bool is_only_sent = named != NULL && strcmp(named, e->path) != 0 &&
                            sent != NULL && strcmp(e->was, sent->hash) == 0;
        if (named == NULL || is_only_sent || !vf_is_content(e->was) ||
            strcmp(e->was, e->hash) == 0) {
            continue;
        }
        (void)mkdir(replaced, 0700); /* the copy fails without it */
        rc = fld_copy(
            p->volume, e->path, replaced,
            (struct vf_entry){.mode = 0600, .uid = -1, .gid = -1, .path = e->path}, err);
    }
    return rc;
}

/* The write fails if somebody else has written the manifest meanwhile. */
static int
write_manifest(struct placement *p, const struct mu_buf *bytes, struct mu_error *err)
{
    char hash[VF_HASH_SIZE];
    vf_format_hash(hash, vf_hash_more(VF_FILE, mu_buf_str(bytes), bytes->len));
    int rc = strcmp(hash, p->manifest_hash) != 0
                 ? fld_write(p->volume, PLUG_SENT, p->manifest_hash, bytes, err)
                 : 0;
    vf_set_hash(p->manifest_hash, hash);
    return rc;
}

/* A file never gets the bits setuid and setgid, because the user chooses its owner. */
static int write_part(struct fld_reader *reader,
                      int parts,
                      const struct vf_entry *order,
                      bool syncs,
                      struct mu_error *err)
{
    int fd = openat(parts, order->target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : fld_content_copy(reader, order, fd, err);
    if (fd >= 0 && rc < 0) {
        plug_close(fd);
        return rc;
    }
    if (fd >= 0 && fchown(fd, (uid_t)order->uid, (gid_t)order->gid) < 0) {
        /* Only root can set owners. */
    }
    if (fd >= 0 &&
        (fchmod(fd, (mode_t)order->mode & 0777) < 0 || (syncs && fsync(fd) < 0))) {
        rc = -errno;
    }
    plug_close(fd);
    return rc < 0 ? mu_fail(err, rc, "'%.150s': %s", order->path, mu_strerror(rc)) : 0;
}

static int sync_file_system(int fd, struct mu_error *err)
{
    int rc = syncfs(fd) < 0 ? -errno : 0;
    return rc < 0 ? mu_fail(err, rc, "sync the volume: %s", mu_strerror(rc)) : 0;
}

/* All new files are on the disk before the first rename. So a power cut leaves no empty
 * file, a full disk changes nothing, and services see a mix of versions only briefly. */
static int write_parts(struct placement *p, int parts, bool syncs, struct mu_error *err)
{
    struct fld_reader reader = {.shelf = p->shelf, .fd = -1};
    int rc = 0;
    size_t count = 0;
    for (size_t i = 0; rc == 0 && i < p->orders.count; i++) {
        struct vf_entry order = p->orders.v[i];
        /* The merge has allowed that. */
        const struct vf_entry *found = merge_find(&p->merge.found, order.path);
        order.is_open = found != NULL && found->is_open;
        /* A new mode alone is not worth a failure. */
        if (order.kind == VF_FILE && !fld_has_content(&order)) {
            continue;
        }
        if (order.kind == VF_FILE) {
            mu_auto_free char *name = mu_xasprintf(VF_PART "%zu", i);
            mu_strings_add(&p->part_names, name);
            order.target = p->part_names.v[p->part_names.count - 1];
            rc = write_part(&reader, parts, &order, syncs, err);
        }
        p->orders.v[count++] = order;
    }
    p->orders.count = count;
    plug_close(reader.fd);
    return rc < 0 || syncs ? rc : sync_file_system(parts, err);
}

static int run_orders(struct placement *p, int parts, bool syncs, struct mu_error *err)
{
    mu_auto_free int *results = mu_xcalloc(p->orders.count + 1, sizeof(*results));
    int rc =
        vf_run_prepared(p->volume, parts, p->orders.v, p->orders.count, syncs, results);
    if (rc < 0) {
        return mu_fail(err, rc, "%s", mu_strerror(rc));
    }
    for (size_t i = 0; rc == 0 && i < p->orders.count; i++) {
        if (results[i] == 0) {
            continue;
        }
        struct vf_entry *e = merge_find(&p->merge.target, p->orders.v[i].path);
        /* These errors mean that the service has put something of its own in the way. */
        if (results[i] == -ESTALE || results[i] == -ENOTDIR || results[i] == -EMLINK ||
            results[i] == -EXDEV) {
            vf_set_hash(e->hash, e->was);
            rc = leave_alone(p, e->path, vf_reason(results[i]), err);
        } else {
            rc = mu_fail(err, results[i], "'%.150s': %s", e->path, vf_reason(results[i]));
        }
    }
    return rc < 0 || syncs ? rc : sync_file_system(parts, err);
}

static int announce_moves(struct placement *p, struct mu_error *err)
{
    MU_AUTO_BUF(bytes, FLD_LIST_BYTES_MAX);
    manifest_encode_announced(&p->merge.target, &p->merge.base, &bytes);
    p->shelf->state.is_merging = p->is_own;
    int rc = fld_shelf_save(p->shelf, err);
    return rc < 0 ? rc : write_manifest(p, &bytes, err);
}

static int make_moves(struct placement *p, struct mu_error *err)
{
    const struct vf_entry removal = {.kind = VF_REMOVE, .path = PARTS};
    const struct vf_entry directory = {.kind = VF_DIRECTORY, .mode = 0700, .path = PARTS};
    bool syncs = p->orders.count <= SINGLE_SYNCS_MAX;
    int rc = fld_change(p->volume, &removal, err);
    if (rc < 0 || (rc = fld_change(p->volume, &directory, err)) < 0) {
        return rc;
    }
    mu_auto_free char *path = mu_xasprintf("%s/" PARTS, p->volume);
    int parts = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    rc = parts < 0 ? mu_fail(err, -errno, "'" PARTS "' cannot be opened")
                   : write_parts(p, parts, syncs, err);
    if (rc == 0) {
        rc = retain_overwritten(p, err);
    }
    if (rc == 0) {
        rc = announce_moves(p, err);
    }
    if (rc == 0) {
        rc = run_orders(p, parts, syncs, err);
    }
    plug_close(parts);
    (void)fld_change(p->volume, &removal, NULL); /* or the next merge */
    return rc;
}

static int merge_snapshot(struct placement *p, struct mu_error *err)
{
    int rc = fld_shelf_read_version(p->shelf, p->version, &p->snapshot, err);
    if (rc < 0) {
        return rc;
    }
    fld_about_decode(p->snapshot.about, &p->about);
    vf_set_hash(p->manifest_hash, VF_ABSENT);
    rc = fld_list_read(p->volume, PLUG_SENT, &p->manifest, err);
    if (rc == 0) {
        const struct mu_buf *bytes = &p->manifest.bytes;
        vf_format_hash(p->manifest_hash,
                       vf_hash_more(VF_FILE, mu_buf_str(bytes), bytes->len));
    } else if (rc != -ENOENT) {
        return rc;
    }
    rc = make_plan(p, err);
    if (rc < 0 || (p->orders.count > 0 && (rc = make_moves(p, err)) < 0)) {
        return rc;
    }
    MU_AUTO_BUF(bytes, FLD_LIST_BYTES_MAX);
    manifest_encode(&p->merge.target, p->snapshot.about, &bytes);
    return write_manifest(p, &bytes, err);
}

int fld_place(struct fld_shelf *s,
              struct fld_version *version,
              bool is_own,
              struct mu_error *err)
{
    struct fld_state *state = &s->state;
    struct placement p = {.shelf = s,
                          .volume = state->directory,
                          .version = version,
                          .is_own = is_own,
                          .must_be_whole =
                              version->is_fresh &&
                              !fld_same_labels(&version->labels, &state->current)};
    mu_strings_release(&state->left);
    state->left_count = 0;
    int rc = merge_snapshot(&p, err);
    if (rc == 0) {
        state->has_news |= !version->is_fresh && p.moves.count > 0;
        fld_shelf_set_current(s, version);
        rc = fld_shelf_save(s, err);
    }
    merge_release(&p.merge);
    MU_VEC_RELEASE(&p.merge.target);
    MU_VEC_RELEASE(&p.listed);
    MU_VEC_RELEASE(&p.merge.overwritten);
    MU_VEC_RELEASE(&p.moves);
    MU_VEC_RELEASE(&p.orders);
    fld_about_release(&p.about);
    fld_list_release(&p.manifest);
    fld_list_release(&p.snapshot);
    mu_strings_release(&p.part_names);
    return rc;
}
