/* See migration.h. */
#include "migration.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>

#include "base/hash.h"
#include "codec.h"
#include "interfaces/folders.h"
#include "kit/tree.h"
#include "snapshots.h"

static int migrate_version(struct fld_shelf *s,
                           const char *old_shelf,
                           const struct fld_version *old,
                           const struct fld_list *manifest,
                           struct mu_error *err)
{
    struct fld_list list;
    mu_auto_free char *name = mu_xasprintf("list-%" PRId64, old->number);
    mu_auto_free char *about = fld_about_encode(&old->labels);
    int rc = fld_list_read(old_shelf, name, &list, err);
    list.about = about;
    for (size_t i = 0; i < list.entries.count; i++) {
        struct vf_entry *e = &list.entries.v[i];
        const struct vf_entry *sent = merge_find(&manifest->entries, e->path);
        /* The two hashes differ if the service had made the next version's change. */
        e->is_fill = strcmp(e->hash, e->was) != 0;
        e->is_in_place = sent != NULL && sent->is_in_place;
        e->time_s = 0;
        /* The kind is that of whatever the path was when the version was replaced. */
        if (!vf_is_content(e->hash)) {
            e->kind = VF_DIRECTORY;
        } else if (e->kind != VF_LINK) {
            e->kind = VF_FILE;
        }
    }
    if (rc == 0) {
        struct fld_version version = {0};
        mu_pairs_copy(&version.labels, &old->labels);
        rc = fld_snapshot_add(s, version, &list, old_shelf, err);
    }
    fld_list_release(&list);
    return rc == -ENOENT ? 0 : rc;
}

static int migrate_versions(struct fld_shelf *s,
                            const char *old_shelf,
                            struct fld_state *old,
                            struct mu_error *err)
{
    struct fld_list manifest;
    int rc = fld_list_read(s->state.directory, PLUG_SENT, &manifest, err);
    /* A manifest that names its version is newer than that shelf. */
    if (rc == 0 && manifest.about[0] == '\0' && old->current.count > 0) {
        rc = fld_snapshot_take(s, &manifest, &old->current, err);
    }
    for (size_t i = old->kept.count; rc == 0 && i-- > 0;) {
        if (fld_find_version(&s->state, &old->kept.v[i].labels) == NULL) {
            rc = migrate_version(s, old_shelf, &old->kept.v[i], &manifest, err);
        }
    }
    fld_list_release(&manifest);
    fld_wishes_release(&s->state.wishes);
    s->state.wishes = old->wishes;
    old->wishes = (struct fld_wishes){0};
    return rc < 0 && rc != -ENOENT ? rc : fld_shelf_save(s, err);
}

int fld_migrate(struct fld_shelf *s, struct mu_error *err)
{
    const char *volume = s->state.directory;
    mu_auto_free char *old_shelf =
        mu_xasprintf("%s/%016" PRIx64, s->root, mu_siphash(0, 0, volume, strlen(volume)));
    MU_AUTO_BUF(text, FLD_LIST_BYTES_MAX);
    if (fld_read(old_shelf, "state", &text, NULL) < 0) {
        return 0;
    }
    struct fld_state old = {0};
    fld_state_decode(mu_buf_str(&text), &old);
    int rc = migrate_versions(s, old_shelf, &old, err);
    fld_state_release(&old);
    if (rc == 0) {
        (void)plug_tree_remove(AT_FDCWD, old_shelf, NULL, NULL); /* or the next call */
    }
    return rc;
}
