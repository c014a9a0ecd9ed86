/* See follow.h. */
#include "follow.h"

#include <errno.h>

#include "codec.h"
#include "interfaces/folders.h"
#include "placing.h"
#include "snapshots.h"

/* What the shelf does not know about its volume. */
struct arrival {
    bool is_foreign; /* the other fields are set only then */
    bool has_manifest;
    struct fld_list manifest;
    struct fld_about about;
};

static int look_at_volume(struct fld_shelf *s, struct arrival *out, struct mu_error *err)
{
    out->is_foreign = !fld_shelf_owns_manifest(s);
    if (!out->is_foreign) {
        return 0;
    }
    int rc = fld_list_read(s->state.directory, PLUG_SENT, &out->manifest, err);
    out->has_manifest = rc == 0;
    fld_about_decode(out->manifest.about, &out->about);
    return rc == -ENOENT ? 0 : rc;
}

static bool is_asked_for(const struct fld_wishes *wishes, const struct mu_pairs *labels)
{
    bool is_named = false;
    for (size_t i = 0; i < wishes->count; i++) {
        is_named |= mu_pairs_get(labels, wishes->v[i].label) != NULL;
    }
    return is_named && fld_is_wanted(wishes, labels);
}

static int take_arrival(struct fld_shelf *s,
                        struct arrival *a,
                        const struct mu_pairs *labels,
                        struct mu_error *err)
{
    int rc = fld_snapshot_take(s, &a->manifest, labels, err);
    a->is_foreign = rc < 0;
    return rc;
}

/* A volume that does not name its version has the files that its services run with, and a
 * failed release must get them back. A directory of data has no files and no manifest. */
static int name_unnamed(struct fld_shelf *s,
                        struct arrival *a,
                        const struct mu_pairs *next,
                        struct mu_error *err)
{
    struct mu_pairs labels = {0};
    for (size_t i = 0; i < s->state.wishes.count; i++) {
        const struct fld_wish *w = &s->state.wishes.v[i];
        if (mu_pairs_get(next, w->label) != NULL &&
            mu_pairs_get(&labels, w->label) == NULL) {
            mu_pairs_add(&labels, w->label, w->hash);
        }
    }
    bool is_due = a->is_foreign && a->about.labels.count == 0 && labels.count > 0 &&
                  !fld_same_labels(&labels, next) &&
                  fld_choose(&s->state, &labels) == NULL;
    int rc = is_due ? take_arrival(s, a, &labels, err) : 0;
    mu_pairs_release(&labels);
    return rc;
}

static int receive_upload(struct fld_shelf *s,
                          struct arrival *a,
                          struct fld_version *upload,
                          struct mu_error *err)
{
    if (upload->number == 0 || upload->number != s->state.upload) {
        return mu_fail(err, -ENOENT,
                       "the upload has expired, or another deploy has replaced it");
    }
    struct fld_list snapshot;
    struct fld_about about = {0};
    mu_auto_free char *directory = fld_shelf_upload_path(s);
    int rc = fld_list_read(directory, PLUG_UPLOAD_MANIFEST, &snapshot, err);
    fld_about_decode(snapshot.about, &about);
    mu_pairs_release(&upload->labels);
    mu_pairs_copy(&upload->labels, &about.labels);
    if (rc == 0) {
        rc = name_unnamed(s, a, &about.labels, err);
    }
    if (rc == 0) {
        rc = fld_snapshot_receive(s, upload, &snapshot, err);
    }
    fld_about_release(&about);
    fld_list_release(&snapshot);
    return rc;
}

static bool is_empty_volume(const char *directory)
{
    MU_AUTO_BUF(order, VF_ANSWER_MAX);
    MU_AUTO_BUF(answer, VF_ANSWER_MAX);
    vf_encode(&(struct vf_entry){.kind = VF_LIST}, &order);
    return vf_run(directory, mu_buf_str(&order), order.len, NULL, &answer, NULL) == 0 &&
           answer.len == 0;
}

static int merge_wanted(struct fld_shelf *s,
                        const struct arrival *a,
                        const struct mu_pairs *preferred,
                        struct mu_error *err)
{
    struct fld_version *wanted = fld_choose(&s->state, preferred);
    /* A direct upload precedes its release, and has no way back. */
    if (a->is_foreign && a->about.is_direct && (wanted == NULL || !wanted->is_fresh)) {
        return fld_is_wanted(&s->state.wishes, &a->about.labels) ? FLD_UNKNOWN
                                                                 : FLD_LACKS;
    }
    if (wanted == NULL && !a->is_foreign) {
        return FLD_LACKS;
    }
    if (wanted == NULL) {
        return fld_is_wanted(&s->state.wishes, &a->about.labels) ? FLD_UNKNOWN
                                                                 : FLD_OUTDATED;
    }
    if (!a->is_foreign && !s->state.is_merging && wanted->number == s->state.number) {
        return FLD_MATCHES;
    }
    /* Somebody has replaced the whole content on purpose. The next deploy checks it. */
    if (a->is_foreign && !a->has_manifest && !wanted->is_fresh &&
        !is_empty_volume(s->state.directory)) {
        return FLD_UNKNOWN;
    }
    int rc = fld_place(s, wanted, !a->is_foreign, err);
    return rc < 0 ? rc : FLD_MATCHES;
}

int fld_follow(struct fld_shelf *s, struct fld_version *upload, struct mu_error *err)
{
    struct arrival a = {0};
    int rc = look_at_volume(s, &a, err);
    /* After a move, the volume has the only copy of its version on this host. Without the
     * snapshot it is still right, and the next deploy reports the cause. */
    if (rc == 0 && is_asked_for(&s->state.wishes, &a.about.labels) &&
        fld_find_version(&s->state, &a.about.labels) == NULL &&
        take_arrival(s, &a, &a.about.labels, err) < 0) {
        rc = upload != NULL ? err->code : FLD_UNKNOWN;
    }
    if (rc == 0 && upload != NULL) {
        rc = receive_upload(s, &a, upload, err);
    }
    /* An upload that changes nothing for any service need not wait for its release. */
    if (rc == 0) {
        rc = merge_wanted(s, &a, upload != NULL ? &upload->labels : &s->state.current,
                          err);
    }
    fld_about_release(&a.about);
    fld_list_release(&a.manifest);
    return rc;
}
