/* See snapshots.h. */
#include "snapshots.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "codec.h"
#include "interfaces/folders.h"
#include "kit/files.h"
#include "kit/tree.h"

bool fld_has_content(const struct vf_entry *e)
{
    return e->kind == VF_LINK ? e->target[0] != '\0' : e->time_s != 0;
}

int fld_content_copy(struct fld_reader *r,
                     const struct vf_entry *e,
                     int to,
                     struct mu_error *err)
{
    enum { BLOCK = 1 << 16 };
    if (e->size > 0 && (r->fd < 0 || r->pack != e->time_s)) {
        mu_auto_free char *path = fld_shelf_pack_path(r->shelf, e->time_s);
        plug_close(r->fd);
        r->fd = open(path, O_RDONLY | O_CLOEXEC);
        r->pack = e->time_s;
    }
    mu_auto_free char *block = mu_xalloc(BLOCK);
    uint64_t hash = VF_FILE;
    for (int64_t done = 0; done < e->size; done += BLOCK) {
        size_t len = (size_t)(e->size - done < BLOCK ? e->size - done : BLOCK);
        if (pread(r->fd, block, len, e->offset + done) != (ssize_t)len) {
            return mu_fail(err, -EIO, "the copy of '%.150s' cannot be read", e->path);
        }
        hash = vf_hash_more(hash, block, len);
        int rc = to >= 0 ? plug_write_all(to, block, len) : 0;
        if (rc < 0) {
            return mu_fail(err, rc, "'%.150s': %s", e->path, mu_strerror(rc));
        }
    }
    char text[VF_HASH_SIZE];
    vf_format_hash(text, hash);
    if (strcmp(text, e->hash) != 0) {
        return mu_fail(err, -EIO,
                       "'%.150s' has changed during the deploy, or its copy is damaged. "
                       "Deploy again",
                       e->path);
    }
    return 0;
}

/* ---- completing a snapshot ---- */

struct packer {
    struct fld_shelf *shelf;
    const char *loose;
    int64_t pack, size;
    int64_t budget; /* a task can name any number of huge files in a manifest */
    int fd;
    int error;     /* of the pack */
    uint64_t hash; /* of the file that is being added */
    bool is_text;
    struct mu_strings links; /* the targets that entries borrow */
};

static int add_piece(void *arg, struct mu_slice bytes)
{
    struct packer *p = arg;
    p->budget -= (int64_t)bytes.len;
    if (p->budget < 0) {
        p->error = -ENOSPC;
    } else if (lseek(p->fd, p->size, SEEK_SET) < 0) {
        p->error = -errno;
    } else {
        p->error = plug_write_all(p->fd, bytes.data, bytes.len);
    }
    p->is_text &= p->hash != VF_FILE || vf_is_text(bytes.data, bytes.len);
    p->hash = vf_hash_more(p->hash, bytes.data, bytes.len);
    p->size += (int64_t)bytes.len;
    return p->error;
}

/* Take the content from this path, if it has the entry's hash. */
static void
add_content(struct packer *p, struct vf_entry *e, const char *top, const char *path)
{
    if (e->kind == VF_LINK) {
        mu_auto_free char *target = fld_read_link(top, path, e->hash);
        if (target != NULL) {
            mu_strings_add(&p->links, target);
            e->target = p->links.v[p->links.count - 1];
        }
        return;
    }
    int64_t start = p->size;
    char text[VF_HASH_SIZE];
    p->hash = VF_FILE;
    p->is_text = true;
    int rc = fld_read_pieces(top, path, add_piece, p, NULL);
    vf_format_hash(text, p->hash);
    if (rc < 0 || strcmp(text, e->hash) != 0) {
        p->size = start;
        return;
    }
    e->is_text = p->is_text;
    e->time_s = p->pack;
    e->offset = start;
    e->size = p->size - start;
}

static void
complete_entry(struct packer *p, struct vf_entry *e, const struct vf_entry *known)
{
    const char *volume = p->shelf->state.directory;
    /* Version 0.3.0 has recorded no rights. */
    if (e->mode == 0) {
        const struct vf_entry found = fld_look(volume, e->path, false);
        e->mode = found.kind == e->kind ? found.mode : 0755;
        e->uid = found.uid;
        e->gid = found.gid;
    }
    if (!vf_is_content(e->hash) || e->is_fill || fld_has_content(e)) {
        return;
    }
    if (known != NULL && !known->is_fill && strcmp(known->hash, e->hash) == 0) {
        e->time_s = known->time_s;
        e->offset = known->offset;
        e->size = known->size;
        e->target = known->target;
        e->is_text = known->is_text;
    }
    if (!fld_has_content(e) && p->loose != NULL) {
        add_content(p, e, p->loose, e->hash);
    }
    if (!fld_has_content(e)) {
        add_content(p, e, volume, e->path);
    }
}

int fld_snapshot_add(struct fld_shelf *s,
                     struct fld_version version,
                     struct fld_list *snapshot,
                     const char *loose,
                     struct mu_error *err)
{
    int rc = fld_shelf_make(s, err);
    if (rc < 0) {
        fld_version_release(&version);
        return rc;
    }
    struct fld_list known = {0};
    const struct fld_version *current = fld_find_version(&s->state, &s->state.current);
    if (current != NULL) {
        (void)fld_shelf_read_version(s, current, &known,
                                     NULL); /* the volume has copies */
    }
    version.number = ++s->state.last_number;
    mu_auto_free char *path = fld_shelf_pack_path(s, version.number);
    struct packer p = {.shelf = s,
                       .loose = loose,
                       .pack = version.number,
                       .budget = fld_shelf_capacity(s),
                       .fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
    p.error = p.fd < 0 ? -errno : 0;
    for (size_t i = 0, at = 0; p.error == 0 && i < snapshot->entries.count; i++) {
        struct vf_entry *e = &snapshot->entries.v[i];
        complete_entry(&p, e, merge_find_next(&known.entries, &at, e->path));
    }
    if (p.error == 0 && p.size > 0 && (ftruncate(p.fd, p.size) < 0 || fsync(p.fd) < 0)) {
        p.error = -errno;
    }
    plug_close(p.fd);
    if (p.error < 0 || p.size == 0) {
        (void)unlink(path); /* or the next sweep */
    }
    s->state.added_bytes += p.size;
    if (p.error < 0) {
        fld_version_release(&version);
        rc = mu_fail(err, p.error, "'%s': %s", s->path, mu_strerror(p.error));
    } else {
        rc = fld_shelf_add_version(s, version, snapshot, err);
    }
    mu_strings_release(&p.links);
    fld_list_release(&known);
    return rc;
}

int fld_snapshot_take(struct fld_shelf *s,
                      struct fld_list *manifest,
                      const struct mu_pairs *labels,
                      struct mu_error *err)
{
    struct fld_version version = {0};
    mu_auto_free char *about = fld_about_encode(labels);
    struct fld_list snapshot = {.about =
                                    manifest->about[0] != '\0' ? manifest->about : about};
    mu_pairs_copy(&version.labels, labels);
    for (size_t i = 0; i < manifest->entries.count; i++) {
        struct vf_entry e = manifest->entries.v[i];
        /* An interrupted upload has not been released. */
        vf_set_hash(e.hash, e.was);
        e.time_s = 0;
        if (i == 0 || strcmp(e.path, manifest->entries.v[i - 1].path) != 0) {
            MU_VEC_PUSH(&snapshot.entries, e);
        }
    }
    int rc = fld_snapshot_add(s, version, &snapshot, NULL, err);
    MU_VEC_RELEASE(&snapshot.entries);
    if (rc == 0) {
        fld_shelf_set_current(s, s->state.kept.v);
    }
    return rc;
}

/* ---- uploads ---- */

static int
check_upload(struct fld_shelf *s, const struct merge_entries *all, struct mu_error *err)
{
    struct fld_reader reader = {.shelf = s, .fd = -1};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < all->count; i++) {
        const struct vf_entry *e = &all->v[i];
        bool is_packed = e->time_s != 0;
        if (e->path[0] == '\0' || strcmp(e->path, PLUG_SENT) == 0 ||
            (i > 0 && strcmp(e->path, e[-1].path) == 0) ||
            (e->kind != VF_FILE && e->kind != VF_LINK && e->kind != VF_DIRECTORY) ||
            (is_packed && (e->time_s != s->state.upload || e->offset < 0 || e->size < 0 ||
                           e->offset > INT64_MAX / 4 || e->size > INT64_MAX / 4))) {
            rc = mu_fail(err, -EINVAL, "the entry '%.150s' is malformed", e->path);
        } else if (is_packed) {
            rc = fld_content_copy(&reader, e, -1, err);
            s->state.added_bytes += e->size;
        }
    }
    plug_close(reader.fd);
    return rc;
}

int fld_snapshot_receive(struct fld_shelf *s,
                         struct fld_version *upload,
                         struct fld_list *snapshot,
                         struct mu_error *err)
{
    mu_auto_free char *directory = fld_shelf_upload_path(s);
    mu_auto_free char *from = mu_xasprintf("%s/" PLUG_UPLOAD_PACK, directory);
    mu_auto_free char *to = fld_shelf_pack_path(s, s->state.upload);
    int rc = rename(from, to) < 0 ? mu_fail(err, -errno, "the upload is incomplete")
                                  : check_upload(s, &snapshot->entries, err);
    (void)plug_tree_remove(AT_FDCWD, directory, NULL, NULL); /* or the next sweep */
    s->state.upload = 0;
    if (rc == 0) {
        struct fld_version version = {
            .is_fresh = true, .fills = upload->fills, .overwritten = upload->overwritten};
        upload->overwritten = (struct mu_strings){0};
        mu_pairs_copy(&version.labels, &upload->labels);
        rc = fld_snapshot_add(s, version, snapshot, NULL, err);
    }
    if (rc < 0) {
        (void)unlink(to); /* or the next sweep */
        return rc;
    }
    return fld_shelf_save(s, err);
}
