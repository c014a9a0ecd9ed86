/* See volume_gauge.h. */
#include "volume_gauge.h"

#include <errno.h>
#include <fts.h>
#include <sys/stat.h>

#include "codec.h"
#include "kit/alloc.h"

enum {
    VOLUME_LEVEL = 2,      /* ROOT/volumes/roles/ROLE/ID */
    PAUSE_PER_FILE_MS = 2, /* so that large volumes are scanned rarely */
    BLOCK_BYTES = 512,
};

/* ---- on the worker ---- */

/* Returns false if the entry could not be read. A deleted file is no failure. */
static bool count_entry(const FTSENT *e, uint64_t *bytes)
{
    if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS) {
        return e->fts_errno == ENOENT;
    }
    if (e->fts_info != FTS_DP) {
        const struct stat *st = e->fts_statp;
        /* Each hard link counts for its share of the file. */
        uint64_t links = e->fts_info == FTS_F && st->st_nlink > 1 ? st->st_nlink : 1;
        *bytes += (uint64_t)st->st_blocks * BLOCK_BYTES / links;
    }
    return true;
}

static void scan_root(struct sup_volume_gauge *g, const char *root)
{
    mu_auto_free char *path = plug_format("%s/volumes/roles", root);
    char *const paths[] = {path, NULL};
    FTS *tree = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (tree == NULL) {
        return;
    }
    uint64_t bytes = 0;
    bool is_complete = false;
    dev_t device = 0;
    /* Read first: glibc's fts_close() can leak a tree that was never read. */
    for (FTSENT *e; (e = fts_read(tree)) != NULL && !g->is_stopping;) {
        bool is_volume = e->fts_level == VOLUME_LEVEL;
        if (is_volume && e->fts_info == FTS_D) {
            bytes = 0;
            is_complete = true;
            device = e->fts_statp->st_dev;
        } else if (e->fts_level > VOLUME_LEVEL && e->fts_info == FTS_D &&
                   e->fts_statp->st_dev != device) {
            (void)fts_set(tree, e, FTS_SKIP); /* fails only for an unknown instruction */
        }
        g->file_count++;
        is_complete &= count_entry(e, &bytes);
        if (is_volume && e->fts_info == FTS_DP && is_complete) {
            sup_volumes_add(&g->next, e->fts_name, bytes, device);
        }
    }
    (void)fts_close(tree); /* nothing was written */
}

static void scan_volumes(void *arg)
{
    struct sup_volume_gauge *g = arg;
    for (size_t i = 0; i < g->roots.count; i++) {
        scan_root(g, g->roots.v[i]);
    }
}

/* ---- on the loop ---- */

static void on_volumes_scanned(void *arg)
{
    struct sup_volume_gauge *g = arg;
    g->due_ms = g->host->now_ms(g->host) + g->file_count * PAUSE_PER_FILE_MS;
    g->is_busy = false;
    mu_strings_release(&g->roots);
    sup_volumes_release(&g->latest);
    g->latest = g->next;
    g->next = (struct sup_volumes){0};
}

static void add_volume_roots(void *roots, const void *row)
{
    const struct mu_agent_row *a = row;
    mu_strings_add(roots, a->work_dir);
    for (size_t i = 0; a->configured != NULL && i < a->configured->count; i++) {
        mu_auto_free char *root = sup_decode_disk_root(&a->configured->v[i]);
        if (root != NULL) {
            mu_strings_add(roots, root);
        }
    }
}

void sup_volume_gauge_poll(struct sup_volume_gauge *g,
                           const struct mu_core *core,
                           struct plug_jobs *jobs,
                           struct sup_volumes *out)
{
    for (size_t i = 0; i < g->latest.list.count; i++) {
        const struct sup_volume *v = &g->latest.list.v[i];
        sup_volumes_add(out, v->id, v->bytes, v->device);
    }
    g->host = jobs->host;
    uint64_t now_ms = g->host->now_ms(g->host);
    if (g->is_busy || g->is_stopping || now_ms < g->due_ms) {
        return;
    }
    /* In a process without an agent, the view fails and adds nothing. */
    (void)core->query(core, MU_Q_LOCAL_AGENT, NULL, add_volume_roots, &g->roots);
    if (g->roots.count > 0) {
        g->is_busy = true;
        g->file_count = 0;
        plug_jobs_work(jobs, scan_volumes, on_volumes_scanned, g);
    }
}
