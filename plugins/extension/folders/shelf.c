/* See shelf.h. */
#include "shelf.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/app_secrets.h"
#include "apps/applying/shelf_paths.h"
#include "codec.h"
#include "kit/files.h"
#include "kit/tree.h"

#define STATE_FILE "state"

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
    mu_text_set(&s->state.directory, directory);
    return rc;
}

void fld_shelf_close(struct fld_shelf *s)
{
    fld_state_release(&s->state);
    mu_buf_release(&s->stored);
    free(mu_steal(&s->path));
}

static int make_lasting_directory(const char *path)
{
    mu_auto_free char *above = mu_xasprintf("%s/..", path);
    if (mkdir(path, 0700) < 0) {
        return errno == EEXIST ? 0 : -errno;
    }
    return plug_sync_dir(above);
}

int fld_shelf_make(const struct fld_shelf *s, struct mu_error *err)
{
    int rc = make_lasting_directory(s->root);
    rc = rc < 0 ? rc : make_lasting_directory(s->path);
    return rc < 0 ? mu_fail(err, rc, "'%s': %s", s->path, mu_strerror(rc)) : 0;
}

int fld_shelf_save(struct fld_shelf *s, struct mu_error *err)
{
    mu_auto_free char *text = fld_state_encode(&s->state);
    if (strcmp(text, mu_buf_str(&s->stored)) == 0) {
        return 0;
    }
    mu_buf_clear(&s->stored);
    int rc = fld_write(s->path, STATE_FILE, VF_ANY, (struct mu_slice){text, strlen(text)},
                       err);
    (void)mu_buf_puts(&s->stored, rc == 0 ? text : ""); /* it only saves a write */
    return rc;
}

/* ---- files and versions ---- */

bool fld_shelf_has(const struct fld_shelf *s, const char *hash)
{
    return strcmp(fld_look(s->path, hash, true).hash, hash) == 0;
}

int fld_shelf_add_file(const struct fld_shelf *s,
                       const char *path,
                       const char *hash,
                       struct mu_error *err)
{
    const struct vf_entry goal = {.mode = 0600, .uid = -1, .gid = -1, .path = hash};
    int rc = fld_shelf_has(s, hash)
                 ? 0
                 : fld_copy(s->state.directory, path, s->path, goal, err);
    /* A file that the service changes meanwhile will not be replaced. A torn copy fails
     * the check of fld_shelf_has(). */
    return rc == -ESTALE ? 0 : rc;
}

static char *list_name(int64_t number)
{
    return mu_xasprintf("list-%" PRId64, number);
}

static void drop_version(struct fld_state *state, size_t index)
{
    mu_pairs_release(&state->kept.v[index].labels);
    MU_VEC_REMOVE(&state->kept, index);
}

int fld_shelf_add_version(struct fld_shelf *s,
                          const struct mu_pairs *labels,
                          const struct fld_list *list,
                          struct mu_error *err)
{
    struct fld_version version = {.number = ++s->state.last_number};
    mu_auto_free char *name = list_name(version.number);
    int rc = fld_list_write(s->path, name, VF_ANY, list, err);
    if (rc < 0) {
        return rc;
    }
    mu_pairs_copy(&version.labels, labels);
    int same = fld_find_version(&s->state, labels);
    if (same >= 0) {
        drop_version(&s->state, (size_t)same);
    }
    MU_VEC_INSERT(&s->state.kept, 0, version);
    return 0;
}

int fld_shelf_read_version(const struct fld_shelf *s,
                           size_t index,
                           struct fld_list *out,
                           struct mu_error *err)
{
    MU_PRE(index < s->state.kept.count);
    mu_auto_free char *name = list_name(s->state.kept.v[index].number);
    return fld_list_read(s->path, name, out, err);
}

/* ---- the limits ---- */

/* The names are sorted. A directory that cannot be read has none. */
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
    if (out->count > 0) {
        qsort(out->v, out->count, sizeof(*out->v), plug_compare_texts);
    }
}

struct stock {
    const struct fld_shelf *shelf;
    struct mu_strings names;
    size_t
        *needed_from; /* for each name: with how many versions it is needed; 0: never */
    int64_t bytes;
};

static void mark_needed(struct stock *k, const char *name, size_t version_count)
{
    char **found = k->names.count > 0 ? bsearch(&name, k->names.v, k->names.count,
                                                sizeof(name), plug_compare_texts)
                                      : NULL;
    if (found != NULL && k->needed_from[found - k->names.v] == 0) {
        k->needed_from[found - k->names.v] = version_count;
        k->bytes += fld_look(k->shelf->path, name, false).size;
    }
}

static int mark_version(struct stock *k, size_t index, struct mu_error *err)
{
    struct fld_list list;
    mu_auto_free char *name = list_name(k->shelf->state.kept.v[index].number);
    int rc = fld_shelf_read_version(k->shelf, index, &list, err);
    mark_needed(k, name, index + 1);
    for (size_t i = 0; i < list.count; i++) {
        mark_needed(k, list.v[i].hash, index + 1);
    }
    fld_list_release(&list);
    return rc == -ENOENT ? 0 : rc;
}

int fld_shelf_prune(struct fld_shelf *s, struct mu_error *err)
{
    struct stock k = {.shelf = s};
    read_directory(s->path, &k.names);
    k.needed_from = mu_xcalloc(k.names.count + 1, sizeof(*k.needed_from));
    int rc = 0;
    size_t count = 0;
    for (; rc == 0 && count < s->state.kept.count && count < FLD_VERSIONS_MAX; count++) {
        rc = mark_version(&k, count, err);
        if (count >= 2 && k.bytes > FLD_SHELF_BYTES) {
            break;
        }
    }
    while (rc == 0 && s->state.kept.count > count) {
        drop_version(&s->state, count);
    }
    rc = rc < 0 ? rc : fld_shelf_save(s, err);
    mu_auto_free char *stage = plug_stage_path(s->path, s->state.stage.number);
    for (size_t i = 0; rc == 0 && i < k.names.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", s->path, k.names.v[i]);
        if (strcmp(k.names.v[i], STATE_FILE) != 0 && strcmp(path, stage) != 0 &&
            (k.needed_from[i] == 0 || k.needed_from[i] > count)) {
            (void)plug_tree_remove(AT_FDCWD, path, NULL, NULL); /* or the next call */
        }
    }
    mu_strings_release(&k.names);
    free(k.needed_from);
    return rc;
}

int fld_shelf_add_stage(struct fld_shelf *s, struct mu_error *err)
{
    int rc = fld_shelf_make(s, err);
    if (rc < 0) {
        return rc;
    }
    fld_stage_release(&s->state.stage);
    s->state.stage.number = ++s->state.last_number;
    rc = fld_shelf_prune(s, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *path = plug_stage_path(s->path, s->state.stage.number);
    rc = make_lasting_directory(path);
    return rc < 0 ? mu_fail(err, rc, "'%s': %s", path, mu_strerror(rc)) : 0;
}

int fld_shelf_drop_stage(struct fld_shelf *s, struct mu_error *err)
{
    fld_stage_release(&s->state.stage);
    return fld_shelf_prune(s, err);
}

void fld_shelf_expire_stage(struct fld_shelf *s, int64_t since_ms)
{
    mu_auto_free char *path = plug_stage_path(s->path, s->state.stage.number);
    struct stat st;
    bool is_old = stat(path, &st) == 0 ? st.st_mtime < since_ms / 1000 : errno == ENOENT;
    if (s->state.stage.number != 0 && is_old) {
        /* The files go first, because they may have left no space for the state. */
        (void)plug_tree_remove(AT_FDCWD, path, NULL, NULL);
        (void)fld_shelf_drop_stage(s, NULL); /* the next call tries both again */
    }
}

void fld_shelves_sweep(const char *root, int64_t since_ms)
{
    struct mu_strings names = {0};
    read_directory(root, &names);
    for (size_t i = 0; i < names.count; i++) {
        struct fld_shelf s = {.path = mu_xasprintf("%s/%s", root, names.v[i])};
        if (load_state(&s, NULL) == 0 &&
            (s.state.directory == NULL ||
             (access(s.state.directory, F_OK) < 0 && errno == ENOENT))) {
            (void)plug_tree_remove(AT_FDCWD, s.path, NULL, NULL); /* or the next sweep */
        } else if (!s.state.stage.has_begun) {
            fld_shelf_expire_stage(&s, since_ms);
        }
        fld_shelf_close(&s);
    }
    mu_strings_release(&names);
}
