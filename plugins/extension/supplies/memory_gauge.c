/* See memory_gauge.h. */
#include "memory_gauge.h"

#include <fcntl.h>
#include <unistd.h>

#include <muster/app.h>

#include "base/map.h"
#include "containers/oom.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define CGROUPS "/sys/fs/cgroup"

/* A kill frees the memory at once, so no measurement may ever see the host full. */
enum { OOM_REPORTED_MS = 10 * 60 * 1000 };

void sup_memory_init(struct sup_memory_gauge *g, const struct mu_core *core)
{
    const char *slice = mu_core_flag(core, "task_slice").text;
    if (slice == NULL || slice[0] == '\0') {
        return;
    }
    g->slice = plug_format("/%s", slice);
    g->log_fd = plug_oom_log_open();
    if (g->log_fd >= 0) {
        (void)lseek(g->log_fd, 0, SEEK_END); /* /dev/kmsg always supports it */
    }
}

void sup_memory_release(struct sup_memory_gauge *g)
{
    if (g->slice != NULL) {
        plug_close(g->log_fd);
    }
    free(g->slice);
}

/* ---- consumers ---- */

static void add_task_memory(void *sums, const void *data)
{
    const struct mu_usage_row *row = data;
    if (row->task_id == NULL || row->latest == NULL) {
        return;
    }
    char app_id[MU_APP_ID_MAX];
    const char *id = mu_app_of_task(row->task_id, app_id) ? app_id : row->task_id;
    uint64_t *sum = mu_map_get(sums, id);
    if (sum == NULL) {
        sum = PLUG_NEW(uint64_t);
        (void)mu_map_add(sums, id, sum); /* the key is new */
    }
    *sum += row->latest->mem_rss_bytes;
}

void sup_memory_find_consumers(const struct mu_core *core, struct sup_memory *out)
{
    struct mu_map sums = {0};
    /* The view fails on a master, and with --no-usage. */
    (void)core->query(core, MU_Q_LOCAL_USAGE, NULL, add_task_memory, &sums);
    mu_map_foreach (e, &sums) {
        mu_auto_free uint64_t *bytes = e->value;
        out->task_bytes += *bytes;
        sup_consumers_rank(out->largest, e->key, *bytes);
    }
    mu_map_release(&sums);
}

/* ---- the kernel's figures ---- */

/* The number after `key`. It is 0 for "max", and if the file or the key is missing. */
static uint64_t read_figure(const char *dir, const char *file, const char *key)
{
    char text[4096];
    mu_auto_free char *path = plug_format("%s/%s", dir, file);
    const char *at =
        plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0 ? strstr(text, key) : NULL;
    if (at == NULL) {
        return 0;
    }
    at += strlen(key);
    at += strspn(at, " ");
    return plug_scan_u64(&at);
}

static uint64_t less_or_zero(uint64_t amount, uint64_t part)
{
    return amount > part ? amount - part : 0;
}

/* Caches count as free, as in MemAvailable. Shared memory is on neither list of files. */
static void measure_slice_v2(const char *slice, struct sup_report *out)
{
    mu_auto_free char *dir = plug_format(CGROUPS "%s", slice);
    uint64_t caches = read_figure(dir, "memory.stat", "\nactive_file ") +
                      read_figure(dir, "memory.stat", "\ninactive_file ") +
                      read_figure(dir, "memory.stat", "\nslab_reclaimable ");
    out->memory.slice.used = less_or_zero(read_figure(dir, "memory.current", ""), caches);
    out->memory.slice.all = read_figure(dir, "memory.max", "");
    out->pids.used = read_figure(dir, "pids.current", "");
    out->pids.all = read_figure(dir, "pids.max", "");
}

/* v1 does not tell how much of the kernel's memory is cache, so that is left out. */
static void measure_slice_v1(const char *slice, struct sup_report *out)
{
    mu_auto_free char *dir = plug_format(CGROUPS "/memory%s", slice);
    mu_auto_free char *pids = plug_format(CGROUPS "/pids%s", slice);
    out->memory.slice.used = read_figure(dir, "memory.stat", "\ntotal_rss ") +
                             read_figure(dir, "memory.stat", "\ntotal_shmem ");
    out->memory.slice.all = read_figure(dir, "memory.limit_in_bytes", "");
    out->pids.used = read_figure(pids, "pids.current", "");
    out->pids.all = read_figure(pids, "pids.max", "");
}

void sup_memory_measure(struct sup_memory_gauge *g,
                        uint64_t now_ms,
                        struct sup_report *out)
{
    uint64_t all = 1024 * read_figure("/proc", "meminfo", "MemTotal:");
    uint64_t available = 1024 * read_figure("/proc", "meminfo", "MemAvailable:");
    out->memory.host = (struct sup_amount){less_or_zero(all, available), all};
    if (g->slice == NULL) {
        return;
    }
    if (access(CGROUPS "/cgroup.controllers", F_OK) == 0) {
        measure_slice_v2(g->slice, out);
    } else {
        measure_slice_v1(g->slice, out);
    }
    for (struct plug_oom_kill found; plug_oom_log_next(g->log_fd, &found);) {
        if (found.full_cgroup[0] == '\0' || strcmp(found.full_cgroup, g->slice) == 0) {
            g->oom_until_ms = now_ms + OOM_REPORTED_MS;
        }
    }
    out->memory.had_oom = now_ms < g->oom_until_ms;
}
