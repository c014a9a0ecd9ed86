/* See log_guard.h. */
#include "log_guard.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/output_limit.h"
#include "containers/output_times.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { WATCH_MS = 1000, STREAMS = 2, BLOCK_BYTES = 512 };

static const char *const streams[STREAMS] = {"stdout", "stderr"};

uint64_t sup_logs_ceiling(const uint64_t *sizes, size_t count, uint64_t shortage_bytes)
{
    uint64_t low = PLUG_OUTPUT_MAX_MIN, high = INT64_MAX;
    while (low < high) {
        uint64_t middle = high - (high - low) / 2, freed = 0;
        for (size_t i = 0; i < count; i++) {
            freed += sizes[i] > middle ? sizes[i] - middle : 0;
        }
        if (freed >= shortage_bytes) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    return low;
}

/* ---- on the worker ---- */

static uint64_t bytes_of(const char *sandbox, const char *stream, dev_t device)
{
    struct stat st;
    mu_auto_free char *path = plug_format("%s/%s", sandbox, stream);
    return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_dev == device
               ? (uint64_t)st.st_blocks * BLOCK_BYTES
               : 0;
}

uint64_t sup_logs_measure(const char *sandbox, dev_t device)
{
    return bytes_of(sandbox, streams[0], device) + bytes_of(sandbox, streams[1], device);
}

/* A task controls its sandbox, and a pod's task can replace a sandbox of the pod. Neither
 * may lead root to a file outside. */
int sup_log_open(const char *sandbox, const char *task_id, const char *stream)
{
    mu_auto_free char *tail = plug_format("/tasks/%s", task_id);
    const char *in_pod = strstr(sandbox, tail);
    size_t root_len = in_pod != NULL ? (size_t)(in_pod - sandbox) : strlen(sandbox);
    mu_auto_free char *root = plug_copy(sandbox, root_len);
    mu_auto_free char *path = plug_format(".%s/%s", sandbox + root_len, stream);
    return plug_open_below(root, path, O_WRONLY | O_NONBLOCK);
}

/* Returns the bytes that have become free. */
static uint64_t cut_log(const struct mu_pair *sandbox, const char *stream, uint64_t keep)
{
    struct stat st;
    int fd = sup_log_open(sandbox->key, sandbox->value, stream);
    /* A second link may belong to a volume. */
    bool is_log =
        fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1;
    off_t surplus = is_log ? st.st_size - plug_output_oldest(fd) - (off_t)keep : 0;
    bool is_cut = surplus >= (off_t)2 * PLUG_OUTPUT_BLOCK;
    if (is_cut) {
        off_t from = plug_output_cut(fd, st.st_size, keep);
        int folder = plug_times_open_folder(sandbox->key);
        int times = plug_times_open(folder, sandbox->key, stream, O_RDWR);
        plug_times_forget(times, from);
        plug_close(times);
        plug_close(folder);
    }
    plug_close(fd);
    return is_cut ? (uint64_t)surplus : 0;
}

static void cut_largest(void *arg)
{
    struct sup_log_guard *g = arg;
    struct stat disk;
    if (stat(g->dir, &disk) < 0) {
        return;
    }
    size_t count = g->sandboxes.count * STREAMS;
    mu_auto_free uint64_t *sizes = plug_alloc(count * sizeof(*sizes));
    for (size_t i = 0; i < count; i++) {
        sizes[i] =
            bytes_of(g->sandboxes.v[i / STREAMS].key, streams[i % STREAMS], disk.st_dev);
    }
    uint64_t ceiling = sup_logs_ceiling(sizes, count, g->shortage_bytes);
    for (size_t i = 0; i < count; i++) {
        if (sizes[i] > ceiling) {
            g->freed_bytes +=
                cut_log(&g->sandboxes.v[i / STREAMS], streams[i % STREAMS], ceiling);
        }
    }
}

static void measure_disk(void *arg)
{
    struct sup_log_guard *g = arg;
    int fd = open(g->dir, O_PATH | O_CLOEXEC);
    g->shortage_bytes = plug_output_shortage(fd, PLUG_OUTPUT_CUT_LARGEST);
    plug_close(fd);
}

/* ---- on the loop ---- */

static void add_sandbox(void *sandboxes, const void *row)
{
    const struct mu_local_task_row *t = row;
    if (t->sandbox != NULL && t->sandbox[0] == '/') {
        mu_pairs_add(sandboxes, t->sandbox, t->info->id.s);
    }
}

void sup_logs_list(const struct mu_core *core, struct mu_pairs *out_sandboxes)
{
    /* In a process without an agent, the view fails and adds nothing. */
    (void)core->query(core, MU_Q_LOCAL_TASKS, NULL, add_sandbox, out_sandboxes);
}

static void on_watch_due(void *arg);

static void end_round(void *arg)
{
    struct sup_log_guard *g = arg;
    const struct mu_host *host = g->jobs->host;
    if (g->freed_bytes > 0 && !g->has_warned) {
        host->log(host, MU_WARN, "the disk is low, so the largest logs are cut",
                  "dir=%s freed_kb=%" PRIu64, g->dir, g->freed_bytes >> 10);
    }
    g->has_warned = g->shortage_bytes > 0 && (g->has_warned || g->freed_bytes > 0);
    g->freed_bytes = 0;
    mu_pairs_release(&g->sandboxes);
    if (!g->is_stopping) {
        g->timer = host->timer_start(host, WATCH_MS, on_watch_due, g);
    }
}

static void on_disk_measured(void *arg)
{
    struct sup_log_guard *g = arg;
    if (g->shortage_bytes > 0 && !g->is_stopping) {
        sup_logs_list(g->core, &g->sandboxes);
    }
    if (g->sandboxes.count > 0) {
        plug_jobs_work(g->jobs, cut_largest, end_round, g);
    } else {
        end_round(g);
    }
}

static void on_watch_due(void *arg)
{
    struct sup_log_guard *g = arg;
    g->timer = NULL;
    plug_jobs_work(g->jobs, measure_disk, on_disk_measured, g);
}

static void take_sandbox_dir(void *arg, const void *row)
{
    struct sup_log_guard *g = arg;
    g->dir = plug_format("%s/slaves", ((const struct mu_agent_row *)row)->work_dir);
}

void sup_log_guard_start(struct sup_log_guard *g)
{
    (void)g->core->query(g->core, MU_Q_LOCAL_AGENT, NULL, take_sandbox_dir, g);
    if (g->dir != NULL) {
        end_round(g);
    }
}

void sup_log_guard_stop(struct sup_log_guard *g)
{
    g->is_stopping = true;
    g->jobs->host->timer_cancel(g->jobs->host, mu_steal(&g->timer));
}

void sup_log_guard_release(struct sup_log_guard *g)
{
    free(g->dir);
}
