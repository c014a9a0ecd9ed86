/* See trees.h. */
#include "trees.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/images/disk.h"
#include "containers/images/packed.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "shelf.h"

/* An unused tree stays for a task that restarts, and for one that was fetched ahead. */
enum { UNUSED_TREE_MS = 15 * 60 * 1000, SWEEPS_PER_PERIOD = 5 };

static int tree_failure(struct mu_error *err, int rc, const char *path)
{
    return mu_fail(err, rc, "%s: %s", mu_strerror(rc), path);
}

static char *parent_of(const char *path)
{
    return plug_copy(path, (size_t)(strrchr(path, '/') - path));
}

static int remove_whole(const char *path, const atomic_bool *is_cancelled)
{
    mu_auto_free char *parent = parent_of(path);
    int dir = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = dir < 0 ? -errno
                     : plug_tree_remove(dir, strrchr(path, '/') + 1, is_cancelled, NULL);
    plug_close(dir);
    return rc;
}

/* ---- unpacking ---- */

int img_tree_begin(const char *tree,
                   uint64_t total_bytes,
                   struct vf_budget *out_budget,
                   struct mu_error *err)
{
    struct plug_disk disk = {0};
    mu_auto_free char *part = plug_format("%s.part", tree);
    if (total_bytes > PLUG_PACKED_TOTAL_MAX) {
        return mu_fail(err, MU_E_LIMIT, "the blob has more than 1 GiB");
    }
    (void)remove_whole(part, NULL); /* mkdir() reports a failure */
    int rc = mkdir(part, 0700) < 0 ? -errno : plug_disk_measure(part, &disk);
    if (rc < 0) {
        return tree_failure(err, rc, part);
    }
    if (total_bytes > (uint64_t)disk.free_bytes) {
        return mu_fail(err, -ENOSPC,
                       "they need %" PRIu64
                       " MiB, but the disk of --work_dir has %" PRIu64 " MiB free",
                       (total_bytes >> 20) + 1, (uint64_t)disk.free_bytes >> 20);
    }
    /* A manifest that understates its sizes gets no more than it has stated. */
    *out_budget = (struct vf_budget){.bytes = total_bytes < PLUG_PACKED_BYTES_MAX
                                                  ? (int64_t)total_bytes
                                                  : PLUG_PACKED_BYTES_MAX,
                                     .paths = PLUG_PACKED_PATHS_MAX};
    return 0;
}

int img_tree_add_layer(const char *tree,
                       struct mu_slice layer,
                       struct vf_budget *budget,
                       struct mu_error *err)
{
    mu_auto_free char *part = plug_format("%s.part", tree);
    int rc = vf_unpack(part, layer.data, layer.len, budget, err);
    if (rc < 0) {
        (void)remove_whole(part, NULL); /* a full disk must not wait for the next sweep */
    }
    return rc;
}

int img_tree_complete(const char *tree, struct mu_error *err)
{
    struct stat st;
    mu_auto_free char *part = plug_format("%s.part", tree);
    mu_auto_free char *root = plug_format("%s/" PLUG_PACKED_ROOT, part);
    /* A mount would follow a link on the host. */
    if (lstat(root, &st) < 0 || !(S_ISDIR(st.st_mode) || S_ISREG(st.st_mode))) {
        return mu_fail(err, MU_E_INVALID, "the blob has neither a directory nor a file");
    }
    /* If a power cut loses the new name, the next launch unpacks the blob again. */
    int fd = open(part, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd < 0 || syncfs(fd) < 0 || rename(part, tree) < 0 ? -errno : 0;
    plug_close(fd);
    return rc < 0 ? tree_failure(err, rc, part) : 0;
}

/* ---- removal ---- */

static uint64_t unused_limit_ms(const struct img_trees *t)
{
    return t->env->keep_ms < UNUSED_TREE_MS ? t->env->keep_ms : UNUSED_TREE_MS;
}

static void sweep_trees(void *arg);

static void plan_sweep(struct img_trees *t)
{
    const struct mu_host *host = t->env->host;
    if (t->timer == NULL && t->doomed.count == 0 && !t->env->is_stopping) {
        t->timer = host->timer_start(host, unused_limit_ms(t) / SWEEPS_PER_PERIOD,
                                     sweep_trees, t);
    }
}

static void remove_doomed(void *arg)
{
    struct img_trees *t = arg;
    /* After a power cut, a half-removed tree must not have its complete name again. */
    int synced = plug_sync_dir(t->dir);
    for (size_t i = 0; i < t->doomed.count; i++) {
        int rc = synced < 0 ? synced : remove_whole(t->doomed.v[i], &t->env->is_stopping);
        if (rc < 0 && rc != -ECANCELED) {
            t->env->host->log(t->env->host, MU_WARN, "unused files cannot be removed",
                              "path=%s reason=%s", t->doomed.v[i], mu_strerror(rc));
        }
    }
}

static void on_doomed_removed(void *arg)
{
    struct img_trees *t = arg;
    mu_strings_release(&t->doomed);
    t->env->busy--;
    plan_sweep(t);
}

/* Add the link's tree to `used`, or remove the link if its container has gone. */
static void review_claim(struct img_trees *t, const char *name, struct mu_map *used)
{
    mu_auto_free char *link = plug_format("%s/%s", t->dir, name);
    mu_auto_free char *tree = plug_format("%s/%.64s", t->dir, name);
    if (access(link, F_OK) == 0 || errno != ENOENT) {
        (void)mu_map_put(used, tree, t);
        return;
    }
    (void)utimensat(AT_FDCWD, tree, NULL, 0); /* a failed download has no tree */
    (void)unlink(link);                       /* or the next sweep does */
}

/* The rename happens on the loop, so no launch can claim a tree that is half removed. */
static void review_tree(struct img_trees *t, const char *name, const struct mu_map *used)
{
    struct stat st;
    mu_auto_free char *path = plug_format("%s/%s", t->dir, name);
    mu_auto_free char *tree = plug_format("%s/%.64s", t->dir, name);
    mu_auto_free char *old = plug_format("%s.old", tree);
    if (strcmp(path, old) == 0) {
        mu_strings_add(&t->doomed, old);
        return;
    }
    if (mu_map_get(used, tree) != NULL || mu_map_get(t->unpacking, tree) != NULL ||
        lstat(path, &st) < 0) {
        return;
    }
    int64_t unused_ms = t->env->host->wall_ms(t->env->host) - (int64_t)st.st_mtime * 1000;
    if (unused_ms > (int64_t)unused_limit_ms(t) && rename(path, old) == 0) {
        mu_strings_add(&t->doomed, old);
    }
}

static int begins_with_key(const struct dirent *e)
{
    return strspn(e->d_name, "0123456789abcdef") == IMG_HEX;
}

static void sweep_trees(void *arg)
{
    struct img_trees *t = arg;
    struct dirent **all = NULL;
    struct mu_map used = {0};
    t->timer = NULL;
    int count = scandir(t->dir, &all, begins_with_key, NULL);
    bool is_empty = count == 0 || (count < 0 && errno == ENOENT);
    for (int i = 0; i < count; i++) {
        if (all[i]->d_name[IMG_HEX] == '@') {
            review_claim(t, all[i]->d_name, &used);
        }
    }
    for (int i = 0; i < count; i++) {
        if (all[i]->d_name[IMG_HEX] != '@') {
            review_tree(t, all[i]->d_name, &used);
        }
        free(all[i]);
    }
    free((void *)all);
    mu_map_release(&used);
    if (t->doomed.count > 0) {
        t->env->busy++;
        if (t->env->host->work(t->env->host, remove_doomed, on_doomed_removed, t) < 0) {
            on_doomed_removed(t); /* the next sweep finds them again */
        }
    } else if (!is_empty) {
        plan_sweep(t);
    }
}

/* ---- users ---- */

int img_trees_claim(struct img_trees *t,
                    const char *name,
                    const char *anchor,
                    char **out_tree,
                    struct mu_error *err)
{
    if (t->dir == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, "the agent has no --work_dir");
    }
    int rc = img_shelf_load_hash(err);
    if (rc < 0) {
        return rc;
    }
    /* The mode keeps the users of the host out. */
    mu_auto_free char *anchors = parent_of(anchor);
    const char *const dirs[] = {t->dir, anchors, anchor};
    for (size_t i = 0; i < PLUG_COUNT_OF(dirs); i++) {
        if (mkdir(dirs[i], 0700) < 0 && errno != EEXIST) {
            return tree_failure(err, -errno, dirs[i]);
        }
    }
    char key[IMG_HEX + 1];
    img_shelf_hash(name, strlen(name), key);
    mu_auto_free char *link =
        plug_format("%s/%s@%s", t->dir, key, strrchr(anchor, '/') + 1);
    mu_auto_free char *target = realpath(anchor, NULL);
    if (target == NULL || (symlink(target, link) < 0 && errno != EEXIST)) {
        return tree_failure(err, -errno, link);
    }
    plan_sweep(t);
    *out_tree = plug_format("%s/%s", t->dir, key);
    return 0;
}

void img_trees_start(struct img_trees *t)
{
    const char *given = t->env->host->work_dir(t->env->host);
    mu_auto_free char *work_dir = given != NULL ? realpath(given, NULL) : NULL;
    if (work_dir != NULL) {
        t->dir = plug_format("%s/unpacked_files", work_dir);
        plan_sweep(t);
    }
}

void img_trees_stop(struct img_trees *t)
{
    t->env->host->timer_cancel(t->env->host, mu_steal(&t->timer));
}
