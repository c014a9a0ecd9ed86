/* See hashing.h.
 *
 * The cache must never hide a change. So it gets a hash only if each later write is sure
 * to change the file's stamp:
 *
 * - The file is not "racily clean", in git's words. A write within the same tick of the
 *   file system's clock keeps the ctime. So another path of that file system must have
 * had a later ctime before the file was read. This needs no knowledge of the tick's
 * length, and works with a file server whose clock differs from ours.
 * - No process had the file open for writing. Writes through mmap() set the ctime only
 *   now and then.
 * - The path still had its stamp after it was read. */
#include "cli/volumes/scanning/hashing.h"

#include <fcntl.h>
#include <string.h>

#include "cli/exit_status.h"
#include "cli/volumes/scanning/threads.h"
#include "system/clock.h"

enum { JOB_FILES_MAX = 128, JOB_BYTES_MAX = 4 << 20 };
/* Reading less than this takes a few milliseconds, which is not worth a cache file. */
enum { CACHED_FILES_MIN = 100, CACHED_BYTES_MIN = 4 << 20 };

struct hash_job {
    size_t first, count; /* in `unread` */
    int64_t bytes;
    struct cli_end end;
};

struct hashing {
    struct cli_scan *scan;
    const struct cli_stamp *stamps;
    int top;
    MU_VEC(struct cli_stamp) newest; /* of each device */
    MU_VEC(size_t) unread;           /* indexes of entries */
    MU_VEC(struct hash_job) jobs;
    bool *may_cache; /* by the index of the entry */
};

static struct cli_stamp *newest_of_device(const struct hashing *h, uint64_t device)
{
    for (size_t i = 0; i < h->newest.count; i++) {
        if (h->newest.v[i].device == device) {
            return &h->newest.v[i];
        }
    }
    return NULL;
}

static void find_newest_stamps(struct hashing *h)
{
    /* A ctime in the future was set before the clock stepped back, and proves nothing. */
    int64_t now_ms = rt_clock_wall_ms();
    for (size_t i = 0; i < h->scan->entries.count; i++) {
        const struct cli_stamp *stamp = &h->stamps[i];
        struct cli_stamp *newest = newest_of_device(h, stamp->device);
        if (stamp->changed_ns / 1000000 > now_ms) {
            continue;
        }
        if (newest == NULL) {
            MU_VEC_PUSH(&h->newest, *stamp);
        } else if (stamp->changed_ns > newest->changed_ns) {
            *newest = *stamp;
        }
    }
}

/* The entry has just been read. */
static bool is_safe_to_cache(const struct hashing *h, size_t index)
{
    struct stat st;
    const struct vf_entry *e = &h->scan->entries.v[index];
    const struct cli_stamp *stamp = &h->stamps[index];
    const struct cli_stamp *newest = newest_of_device(h, stamp->device);
    return e->kind == VF_FILE && !e->is_open && newest != NULL &&
           stamp->changed_ns < newest->changed_ns &&
           fstatat(h->top, e->path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           cli_stamp_of(e->path, &st).key == stamp->key;
}

static void on_hash_job(void *arg, size_t index)
{
    const struct hashing *h = arg;
    struct hash_job *job = &h->jobs.v[index];
    struct vf_entry *entries = h->scan->entries.v;
    const size_t *unread = h->unread.v + job->first;
    struct cli_entries got = {0};
    for (size_t i = 0; i < job->count; i++) {
        cli_end_queue(&job->end, &(struct vf_entry){.kind = VF_STAT,
                                                    .path = entries[unread[i]].path});
    }
    (void)cli_end_collect(&job->end, &got); /* end.status keeps a failure */
    for (size_t i = 0; i < got.count; i++) {
        got.v[i].path = entries[unread[i]].path;
        got.v[i].is_tracked = entries[unread[i]].is_tracked;
        got.v[i].data = NULL;
        entries[unread[i]] = got.v[i];
        h->may_cache[unread[i]] = is_safe_to_cache(h, unread[i]);
    }
    MU_VEC_RELEASE(&got);
    mu_buf_release(&job->end.answer);
}

static void add_unread(struct hashing *h, size_t index)
{
    if (h->jobs.count == 0 || h->jobs.v[h->jobs.count - 1].count == JOB_FILES_MAX ||
        h->jobs.v[h->jobs.count - 1].bytes >= JOB_BYTES_MAX) {
        MU_VEC_PUSH(&h->jobs, ((struct hash_job){.first = h->unread.count,
                                                 .end.folder = h->scan->end.folder}));
    }
    h->jobs.v[h->jobs.count - 1].count++;
    h->jobs.v[h->jobs.count - 1].bytes += h->scan->entries.v[index].size;
    MU_VEC_PUSH(&h->unread, index);
}

/* Returns whether the cache would gain a hash. */
static bool finish_hash_jobs(struct hashing *h)
{
    struct cli_scan *scan = h->scan;
    bool has_news = false;
    for (size_t i = 0; i < h->unread.count; i++) {
        /* The job's end owns the target. */
        struct vf_entry *e = &scan->entries.v[h->unread.v[i]];
        e->target =
            e->target[0] != '\0' ? mu_arena_strdup(&scan->end.arena, e->target) : "";
        has_news |= h->may_cache[h->unread.v[i]];
    }
    for (size_t i = 0; i < h->jobs.count; i++) {
        struct cli_end *end = &h->jobs.v[i].end;
        if (end->status != CLI_DONE && scan->error == NULL) {
            scan->error = mu_arena_printf(&scan->end.arena, "In '%s', %s.", end->folder,
                                          end->err.text);
        }
        cli_end_release(end);
    }
    return has_news;
}

static void save_hashes(const struct hashing *h, const char *cache_path)
{
    struct cli_hash_cache cache;
    cli_hash_cache_init(&cache, h->scan->entries.count);
    for (size_t i = 0; i < h->scan->entries.count; i++) {
        if (h->may_cache[i]) {
            cli_hash_cache_put(&cache, h->stamps[i].key, &h->scan->entries.v[i]);
        }
    }
    cli_hash_cache_save(&cache, cache_path);
    cli_hash_cache_release(&cache);
}

void cli_hashing_run(struct cli_scan *scan,
                     const struct cli_stamp *stamps,
                     int top,
                     const char *cache_path)
{
    mu_auto_free bool *may_cache = mu_xcalloc(scan->entries.count + 1, sizeof(bool));
    struct hashing h = {
        .scan = scan, .stamps = stamps, .top = top, .may_cache = may_cache};
    if (scan->skips_hashes ||
        (scan->file_count < CACHED_FILES_MIN && scan->bytes < CACHED_BYTES_MIN)) {
        cache_path = NULL;
    }
    struct cli_hash_cache cache;
    cli_hash_cache_load(&cache, cache_path);
    for (size_t i = 0; i < scan->entries.count; i++) {
        struct vf_entry *e = &scan->entries.v[i];
        bool needs_hash = e->kind == VF_FILE && !scan->skips_hashes;
        may_cache[i] = needs_hash && cli_hash_cache_get(&cache, stamps[i].key, e);
        if (e->kind == VF_LINK || (needs_hash && !may_cache[i])) {
            add_unread(&h, i);
        }
    }
    cli_hash_cache_release(&cache);
    find_newest_stamps(&h);
    cli_threads_run(h.jobs.count, on_hash_job, &h);
    if (finish_hash_jobs(&h) && cache_path != NULL) {
        save_hashes(&h, cache_path);
    }
    MU_VEC_RELEASE(&h.newest);
    MU_VEC_RELEASE(&h.unread);
    MU_VEC_RELEASE(&h.jobs);
}
