/* See stage.h. */
#include "stage.h"

#include <errno.h>
#include <sys/statvfs.h>

#include "apps/applying/shelf_paths.h"
#include "apps/applying/stage_files.h"
#include "exchange.h"
#include "interfaces/folders.h"

struct upload {
    struct fld_shelf *shelf;
    const char *volume;
    char *path;
    struct fld_list moves, announced, record;
};

/* The caller releases `u` in any case. */
static int read_upload(struct upload *u, struct fld_shelf *s, struct mu_error *err)
{
    *u = (struct upload){.shelf = s,
                         .volume = s->state.directory,
                         .path = plug_stage_path(s->path, s->state.stage.number)};
    int rc = fld_list_read(u->path, PLUG_STAGE_MOVES, &u->moves, err);
    if (rc < 0) {
        return rc;
    }
    if (u->moves.count > PLUG_STAGE_MOVES_MAX) {
        return mu_fail(err, -EFBIG, "more than %d paths change", PLUG_STAGE_MOVES_MAX);
    }
    rc = fld_list_read(u->path, PLUG_STAGE_ANNOUNCED, &u->announced, err);
    if (rc < 0) {
        return rc;
    }
    return fld_list_read(u->path, PLUG_STAGE_RECORD, &u->record, err);
}

static void release_upload(struct upload *u)
{
    fld_list_release(&u->moves);
    fld_list_release(&u->announced);
    fld_list_release(&u->record);
    free(u->path);
}

/* The services have been running since the CLI planned the moves. So look for conflicts
 * again, before the first file changes, and set each `was` to the present hash. */
static int check_moves(struct upload *u, struct mu_error *err)
{
    int64_t bytes = 0;
    for (size_t i = 0; i < u->moves.count; i++) {
        struct vf_entry *e = &u->moves.v[i];
        if (vf_is_content(e->hash)) {
            bytes += fld_look(u->path, e->hash, false).size;
            if (bytes > PLUG_STAGE_BYTES_MAX) {
                return mu_fail(err, -EFBIG, "the new files have more than 1 GiB");
            }
            if (strcmp(fld_look(u->path, e->hash, true).hash, e->hash) != 0) {
                return mu_fail(err, -ENOENT,
                               "the upload of '%.150s' is missing or damaged", e->path);
            }
        }
        const struct vf_entry found = fld_look(u->volume, e->path, true);
        /* If the obstacle above the path stays, the move fails. */
        const char *now = strcmp(found.hash, VF_BLOCKED) == 0 ? VF_ABSENT : found.hash;
        if (strcmp(now, e->was) != 0 && strcmp(now, e->hash) != 0 &&
            strcmp(now, VF_ABSENT) != 0) {
            return mu_fail(err, -ESTALE,
                           "a service has changed '%.150s' during the deploy", e->path);
        }
        /* A service may have opened a file that an earlier attempt has placed. */
        e->is_in_place |= strcmp(now, e->hash) == 0;
        vf_set_hash(e->was, now);
    }
    return 0;
}

/* ---- the upload ---- */

int fld_stage_open(struct fld_shelf *s, int64_t *out_capacity, struct mu_error *err)
{
    struct statvfs disk;
    int rc = fld_shelf_add_stage(s, err);
    if (rc < 0) {
        return rc;
    }
    if (statvfs(s->path, &disk) < 0) {
        rc = -errno;
        return mu_fail(err, rc, "'%s': %s", s->path, mu_strerror(rc));
    }
    /* The volume is often on the same disk, and gets a second copy. */
    int64_t half = (int64_t)(disk.f_bavail * disk.f_frsize / 2);
    *out_capacity = half < PLUG_STAGE_BYTES_MAX ? half : PLUG_STAGE_BYTES_MAX;
    return 0;
}

int fld_stage_seal(struct fld_shelf *s, struct fld_stage *sealed, struct mu_error *err)
{
    struct fld_stage *stage = &s->state.stage;
    if (stage->number == 0 || stage->number != sealed->number || stage->has_begun) {
        return mu_fail(err, -ESTALE,
                       "the upload has expired, or another deploy has replaced it");
    }
    if (strcmp(fld_look(s->state.directory, PLUG_SENT, true).hash, sealed->base) != 0) {
        return mu_fail(err, -ESTALE,
                       "another deploy, a rollback or a restore has changed the volume");
    }
    struct upload u;
    int rc = read_upload(&u, s, err);
    if (rc == 0) {
        rc = check_moves(&u, err);
    }
    release_upload(&u);
    if (rc < 0) {
        return rc;
    }
    fld_stage_release(stage);
    *stage = *sealed;
    stage->has_begun = false;
    *sealed = (struct fld_stage){0};
    return fld_shelf_save(s, err);
}

/* ---- the placement ---- */

enum stage_progress { STAGE_DUE, STAGE_PLACED, STAGE_OUTDATED, STAGE_UNREADABLE };

/* Compare the volume's record with the one that the plan is based on, and with its own.
 */
static enum stage_progress progress_of_stage(const struct fld_shelf *s,
                                             const char *record)
{
    const struct fld_stage *stage = &s->state.stage;
    if (strcmp(record, VF_BLOCKED) == 0) {
        return STAGE_UNREADABLE;
    }
    if (strcmp(record, stage->base) == 0) {
        return STAGE_DUE;
    }
    if (!stage->has_begun) {
        return STAGE_OUTDATED;
    }
    mu_auto_free char *path = plug_stage_path(s->path, stage->number);
    const struct vf_entry announced = fld_look(path, PLUG_STAGE_ANNOUNCED, true);
    const struct vf_entry final = fld_look(path, PLUG_STAGE_RECORD, true);
    if (strcmp(announced.hash, VF_BLOCKED) == 0 || strcmp(final.hash, VF_BLOCKED) == 0) {
        return STAGE_UNREADABLE;
    }
    if (strcmp(record, announced.hash) == 0) {
        return STAGE_DUE;
    }
    return strcmp(record, final.hash) == 0 ? STAGE_PLACED : STAGE_OUTDATED;
}

/* One write of the state records the way back, and that the volume is about to change. */
static int begin_placement(struct upload *u, struct mu_error *err)
{
    struct fld_state *state = &u->shelf->state;
    if (state->stage.has_begun) {
        return 0;
    }
    int rc = fld_keep_for_stage(u->shelf, &u->announced, err);
    if (rc < 0) {
        return rc;
    }
    fld_overtake_wishes(state);
    state->stage.has_begun = true;
    return fld_shelf_save(u->shelf, err);
}

static int replace_record(const struct upload *u,
                          const struct fld_list *list,
                          const char *was,
                          struct mu_error *err)
{
    const struct mu_slice bytes = {mu_buf_str(&list->bytes), list->bytes.len};
    return fld_write(u->volume, PLUG_SENT, was, bytes, err);
}

/* These are the steps of a direct upload. Each one may be repeated after a crash. */
static int place_upload(struct upload *u, const char *record, struct mu_error *err)
{
    int rc = check_moves(u, err);
    if (rc < 0) {
        return rc;
    }
    rc = begin_placement(u, err);
    if (rc < 0) {
        return rc;
    }
    rc = replace_record(u, &u->announced, record, err);
    if (rc < 0) {
        return rc;
    }
    rc = fld_move_staged(u->shelf, u->path, &u->moves, err);
    if (rc < 0) {
        return rc;
    }
    const struct vf_entry announced = fld_look(u->path, PLUG_STAGE_ANNOUNCED, true);
    rc = replace_record(u, &u->record, announced.hash, err);
    if (rc < 0) {
        return rc;
    }
    u->shelf->state.digest_before = 0;
    return 0;
}

int fld_stage_settle(struct fld_shelf *s,
                     const struct fld_wishes *committed,
                     struct mu_error *err)
{
    bool is_wanted = fld_commits_stage(&s->state, committed);
    if (!is_wanted && !s->state.stage.has_begun) {
        return 0;
    }
    const struct vf_entry record = fld_look(s->state.directory, PLUG_SENT, true);
    switch (progress_of_stage(s, record.hash)) {
    case STAGE_UNREADABLE:
        return is_wanted ? mu_fail(err, -EIO, "the list of sent files cannot be read")
                         : 0;
    case STAGE_PLACED:
        s->state.digest_before = 0;
        return fld_shelf_drop_stage(s, err);
    case STAGE_OUTDATED:
        return fld_shelf_drop_stage(s, err);
    case STAGE_DUE:
        break;
    }
    struct upload u;
    int rc = read_upload(&u, s, err);
    if (rc == 0) {
        rc = place_upload(&u, record.hash, err);
    }
    release_upload(&u);
    if (rc < 0) {
        /* A placement that cannot finish must not block the rollback that undoes it. */
        return is_wanted ? rc : 0;
    }
    return fld_shelf_drop_stage(s, err);
}
