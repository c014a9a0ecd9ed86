/* See shelf.h. */
#include "shelf.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "apps/applying/shelf_paths.h"
#include "apps/mounts/manifest.h"
#include "base/parse.h"
#include "codec.h"
#include "interfaces/folders.h"
#include "kit/files.h"
#include "kit/tree.h"

#define STATE_FILE "state"
#define SNAPSHOT "snapshot-"
#define PACK "pack-"

enum {
    /* A restore removes the volume before the next one exists. */
    MISSED_MS_MAX = 60 * 60 * 1000,
    UPLOAD_IDLE_MS_MAX = 60 * 60 * 1000,
    REPLACED_MS_MAX = 3 * 24 * 60 * 60 * 1000,
    /* Freeing reads all snapshots, so a deploy waits for it only after large uploads. */
    ADDED_BYTES_MAX = 64 << 20
};

static int load_state(struct fld_shelf *s, struct mu_error *err)
{
    s->stored.max = FLD_LIST_BYTES_MAX;
    int rc = fld_read(s->path, STATE_FILE, &s->stored, err);
    fld_state_decode(mu_buf_str(&s->stored), &s->state);
    return rc == -ENOENT ? 0 : rc;
}

int fld_shelf_open(struct fld_shelf *s,
                   const char *root,
                   const char *directory,
                   struct mu_error *err)
{
    *s = (struct fld_shelf){.root = root, .path = plug_shelf_path(root, directory)};
    int rc = load_state(s, err);
    if (s->state.directory == NULL || strcmp(s->state.directory, directory) != 0) {
        s->state.manifest[0] = '\0';
        s->state.is_merging = false;
        mu_text_set(&s->state.directory, directory);
    }
    s->state.missed_ms = 0;
    return rc;
}

void fld_shelf_close(struct fld_shelf *s)
{
    fld_state_release(&s->state);
    mu_buf_release(&s->stored);
    free(mu_steal(&s->path));
}

static int make_lasting_directory(const char *path, struct mu_error *err)
{
    mu_auto_free char *above = mu_xasprintf("%s/..", path);
    int rc = mkdir(path, 0700) < 0 ? -errno : plug_sync_dir(above);
    return rc < 0 && rc != -EEXIST ? mu_fail(err, rc, "'%s': %s", path, mu_strerror(rc))
                                   : 0;
}

int fld_shelf_make(const struct fld_shelf *s, struct mu_error *err)
{
    int rc = make_lasting_directory(s->root, err);
    return rc < 0 ? rc : make_lasting_directory(s->path, err);
}

int fld_shelf_save(struct fld_shelf *s, struct mu_error *err)
{
    mu_auto_free char *text = fld_state_encode(&s->state);
    if (s->state.last_number == 0 || strcmp(text, mu_buf_str(&s->stored)) == 0) {
        return 0;
    }
    mu_buf_clear(&s->stored);
    (void)mu_buf_puts(&s->stored, text); /* fld_write() checks the buffer */
    int rc = fld_write(s->path, STATE_FILE, VF_ANY, &s->stored, err);
    if (rc < 0) {
        mu_buf_clear(&s->stored);
    }
    return rc;
}

bool fld_shelf_owns_manifest(const struct fld_shelf *s)
{
    const struct vf_entry file = fld_look(s->state.directory, PLUG_SENT, false);
    /* A task can put a file of any size there. */
    return s->state.is_merging ||
           (file.size <= FLD_LIST_BYTES_MAX &&
            strcmp(fld_look(s->state.directory, PLUG_SENT, true).hash,
                   s->state.manifest) == 0);
}

int64_t fld_shelf_capacity(const struct fld_shelf *s)
{
    struct statvfs disk;
    /* The volume is often on the same disk, and gets a second copy. */
    return statvfs(s->path, &disk) == 0 ? (int64_t)(disk.f_bavail * disk.f_frsize / 2)
                                        : 0;
}

char *fld_shelf_pack_path(const struct fld_shelf *s, int64_t number)
{
    return mu_xasprintf("%s/" PACK "%" PRId64, s->path, number);
}

char *fld_shelf_upload_path(const struct fld_shelf *s)
{
    return mu_xasprintf("%s/" PLUG_SHELF_UPLOAD "%" PRId64, s->path, s->state.upload);
}

/* ---- versions ---- */

static char *snapshot_name(const struct fld_version *version)
{
    return mu_xasprintf(SNAPSHOT "%" PRId64, version->number);
}

static void drop_version(struct fld_state *state, struct fld_version *version)
{
    size_t index = (size_t)(version - state->kept.v);
    fld_version_release(version);
    MU_VEC_REMOVE(&state->kept, index);
}

int fld_shelf_add_version(struct fld_shelf *s,
                          struct fld_version version,
                          const struct fld_list *snapshot,
                          struct mu_error *err)
{
    MU_AUTO_BUF(bytes, FLD_LIST_BYTES_MAX);
    mu_auto_free char *name = snapshot_name(&version);
    manifest_encode_snapshot(&snapshot->entries, snapshot->about, &bytes);
    int rc = fld_write(s->path, name, VF_ANY, &bytes, err);
    if (rc < 0) {
        fld_version_release(&version);
        return rc;
    }
    struct fld_version *same = fld_find_version(&s->state, &version.labels);
    if (same != NULL) {
        drop_version(&s->state, same);
    }
    MU_VEC_INSERT(&s->state.kept, 0, version);
    s->state.added_bytes += (int64_t)bytes.len;
    return 0;
}

int fld_shelf_read_version(const struct fld_shelf *s,
                           const struct fld_version *version,
                           struct fld_list *out,
                           struct mu_error *err)
{
    mu_auto_free char *name = snapshot_name(version);
    return fld_list_read(s->path, name, out, err);
}

void fld_shelf_set_current(struct fld_shelf *s, struct fld_version *version)
{
    struct fld_state *state = &s->state;
    struct fld_version used = {.number = version->number, .labels = version->labels};
    version->labels = (struct mu_pairs){0};
    drop_version(state, version);
    /* The checks of the CLI were about the files that the volume had before. */
    for (size_t i = 0; i < state->kept.count; i++) {
        state->kept.v[i].fills = false;
        mu_strings_release(&state->kept.v[i].overwritten);
    }
    MU_VEC_INSERT(&state->kept, 0, used);
    state->number = used.number;
    mu_pairs_release(&state->current);
    mu_pairs_copy(&state->current, &used.labels);
    vf_set_hash(state->manifest, fld_look(state->directory, PLUG_SENT, true).hash);
    state->is_merging = false;
}

/* ---- freeing space ---- */

struct extent {
    int64_t pack, offset, size;
};

struct extents {
    struct extent *v; /* sorted, and without duplicates */
    size_t count, cap;
};

static int compare_extents(const void *a, const void *b)
{
    const struct extent *x = a, *y = b;
    if (x->pack != y->pack) {
        return x->pack < y->pack ? -1 : 1;
    }
    return (x->offset > y->offset) - (x->offset < y->offset);
}

/* Add the contents that only this version has, unless they exceed *io_budget. Returns
 * whether it has added them, or an error. */
static int add_extents(const struct fld_shelf *s,
                       const struct fld_version *version,
                       int64_t *io_budget,
                       struct extents *all)
{
    struct fld_list list;
    size_t known = all->count;
    int rc = fld_shelf_read_version(s, version, &list, NULL);
    for (size_t i = 0; i < list.entries.count; i++) {
        const struct vf_entry *e = &list.entries.v[i];
        const struct extent one = {e->time_s, e->offset, e->size};
        if (one.pack != 0 && one.size > 0 && (!e->is_fill || version->is_fresh) &&
            (known == 0 ||
             bsearch(&one, all->v, known, sizeof(one), compare_extents) == NULL)) {
            MU_VEC_PUSH(all, one);
            *io_budget -= one.size;
        }
    }
    fld_list_release(&list);
    if (rc < 0 || *io_budget < 0) {
        all->count = known;
        return rc == -ENOENT ? 0 : rc;
    }
    if (all->count > known) {
        qsort(all->v, all->count, sizeof(*all->v), compare_extents);
    }
    return 1;
}

static int drop_old_versions(struct fld_shelf *s, struct extents *out)
{
    struct fld_state *state = &s->state;
    const struct fld_version *chosen = fld_choose(state, &state->current);
    int64_t wanted = chosen != NULL ? chosen->number : 0, budget = FLD_OLDER_BYTES;
    for (size_t i = 0; i < state->kept.count;) {
        struct fld_version *version = &state->kept.v[i];
        int64_t unlimited = INT64_MAX;
        int stays = 0;
        if (i < FLD_VERSIONS_MIN || version->number == wanted ||
            version->number == state->number) {
            stays = add_extents(s, version, &unlimited, out);
        } else if (i < FLD_VERSIONS_MAX) {
            stays = add_extents(s, version, &budget, out);
        }
        if (stays < 0) {
            return stays;
        }
        if (stays > 0) {
            i++;
        } else {
            drop_version(state, version);
        }
    }
    return 0;
}

/* Punch holes between the extents that are in use. Returns false if there is none. */
static bool thin_pack(const char *path, int64_t pack, const struct extents *used)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    int64_t end = 0;
    struct stat st;
    for (size_t i = 0; i < used->count; i++) {
        const struct extent *e = &used->v[i];
        if (e->pack != pack) {
            continue;
        }
        if (e->offset > end) {
            /* Without holes, the space stays until the whole pack is unused. */
            (void)fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, end,
                            e->offset - end);
        }
        end = e->offset + e->size > end ? e->offset + e->size : end;
    }
    if (fstat(fd, &st) == 0 && st.st_size > end && ftruncate(fd, end) < 0) {
        /* The next call tries again. */
    }
    plug_close(fd);
    return end > 0;
}

/* The number behind the prefix, or 0. */
static int64_t number_in(const char *name, const char *prefix)
{
    int64_t number = 0;
    bool has = strncmp(name, prefix, strlen(prefix)) == 0 &&
               mu_parse_i64(name + strlen(prefix), &number, NULL) == 0;
    return has ? number : 0;
}

static bool is_needed(const struct fld_state *state, const char *name)
{
    bool is = strcmp(name, STATE_FILE) == 0 || strcmp(name, PLUG_SHELF_REPLACED) == 0 ||
              (state->upload != 0 && number_in(name, PLUG_SHELF_UPLOAD) == state->upload);
    for (size_t i = 0; i < state->kept.count; i++) {
        is |= number_in(name, SNAPSHOT) == state->kept.v[i].number;
    }
    return is;
}

/* A directory that cannot be read has no names. */
static void read_directory(const char *path, struct mu_strings *out)
{
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, NULL, NULL);
    for (int i = 0; i < count; i++) {
        if (strcmp(entries[i]->d_name, ".") != 0 &&
            strcmp(entries[i]->d_name, "..") != 0) {
            mu_strings_add(out, entries[i]->d_name);
        }
        free(entries[i]);
    }
    free((void *)entries);
}

/* What fails here is repeated by a later call. */
static void free_unused(struct fld_shelf *s)
{
    struct extents used = {0};
    struct mu_strings names = {0};
    if (drop_old_versions(s, &used) == 0 && fld_shelf_save(s, NULL) == 0) {
        read_directory(s->path, &names);
        s->state.added_bytes = 0;
    }
    for (size_t i = 0; i < names.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", s->path, names.v[i]);
        int64_t pack = number_in(names.v[i], PACK);
        if (pack != 0 ? !thin_pack(path, pack, &used)
                      : !is_needed(&s->state, names.v[i])) {
            (void)plug_tree_remove(AT_FDCWD, path, NULL, NULL);
        }
    }
    mu_strings_release(&names);
    MU_VEC_RELEASE(&used);
}

int fld_shelf_begin_upload(struct fld_shelf *s,
                           int64_t *out_capacity,
                           struct mu_error *err)
{
    mu_auto_free char *earlier = fld_shelf_upload_path(s);
    (void)plug_tree_remove(AT_FDCWD, earlier, NULL, NULL); /* or the next sweep */
    int rc = fld_shelf_make(s, err);
    if (rc < 0) {
        return rc;
    }
    if (s->state.added_bytes > ADDED_BYTES_MAX) {
        free_unused(s);
    }
    s->state.upload = ++s->state.last_number;
    rc = fld_shelf_save(s, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *path = fld_shelf_upload_path(s);
    *out_capacity = fld_shelf_capacity(s);
    return make_lasting_directory(path, err);
}

/* A growing file does not change the time of its directory. */
static void remove_if_older(const char *directory, int64_t since_ms)
{
    struct mu_strings names = {0};
    bool is_old = true;
    read_directory(directory, &names);
    mu_strings_add(&names, "");
    for (size_t i = 0; i < names.count; i++) {
        is_old &= fld_look(directory, names.v[i], false).time_s < since_ms / 1000;
    }
    if (is_old) {
        (void)plug_tree_remove(AT_FDCWD, directory, NULL, NULL); /* or the next sweep */
    }
    mu_strings_release(&names);
}

static void sweep_shelf(struct fld_shelf *s, int64_t wall_ms)
{
    struct fld_state *state = &s->state;
    bool is_missed =
        state->directory != NULL && access(state->directory, F_OK) < 0 && errno == ENOENT;
    if (state->directory == NULL || (is_missed && state->missed_ms != 0 &&
                                     state->missed_ms < wall_ms - MISSED_MS_MAX)) {
        /* The state goes first, so that no crash leaves a snapshot without its contents.
         */
        (void)fld_change(s->path,
                         &(struct vf_entry){.kind = VF_REMOVE, .path = STATE_FILE}, NULL);
        (void)plug_tree_remove(AT_FDCWD, s->path, NULL, NULL); /* or the next sweep */
        return;
    }
    /* A shelf of version 0.6.0 waits for its migration. */
    mu_auto_free char *own_path = plug_shelf_path(s->root, state->directory);
    if (strcmp(own_path, s->path) != 0 && !is_missed) {
        return;
    }
    mu_auto_free char *upload = fld_shelf_upload_path(s);
    mu_auto_free char *replaced = mu_xasprintf("%s/" PLUG_SHELF_REPLACED, s->path);
    remove_if_older(upload, wall_ms - UPLOAD_IDLE_MS_MAX);
    remove_if_older(replaced, wall_ms - REPLACED_MS_MAX);
    if (!is_missed) {
        state->missed_ms = 0;
    } else if (state->missed_ms == 0) {
        state->missed_ms = wall_ms;
    }
    if (state->added_bytes > 0) {
        free_unused(s);
    }
    (void)fld_shelf_save(s, NULL); /* or the next sweep */
}

void fld_shelves_sweep(const char *root, int64_t wall_ms)
{
    struct mu_strings names = {0};
    read_directory(root, &names);
    for (size_t i = 0; i < names.count; i++) {
        struct fld_shelf s = {.root = root,
                              .path = mu_xasprintf("%s/%s", root, names.v[i])};
        if (load_state(&s, NULL) == 0) {
            sweep_shelf(&s, wall_ms);
        }
        fld_shelf_close(&s);
    }
    mu_strings_release(&names);
}
