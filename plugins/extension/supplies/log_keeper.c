/* See log_keeper.h. */
#include "log_keeper.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "containers/docker/host_settings.h"
#include "containers/output_limit.h"
#include "containers/output_times.h"
#include "interfaces/containerizers.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "log_guard.h"

/* A task that has ended gets a few more rounds, for its last lines. */
enum { ROUND_MS = 1000, AFTER_END_MS = 10 * ROUND_MS };

struct sup_kept_log {
    char *sandbox, *task_id;
    uint64_t max_bytes;
};

/* ---- on the worker ---- */

/* The last moment stands for the output that comes before the next round, so that a
 * reader finds a time for it. The next round corrects that time. Returns the earlier
 * size. */
static off_t
record_times(int times, const struct stat *log, int64_t wall_ms, uint64_t max)
{
    struct plug_moment last = {0};
    (void)plug_times_read(times, INT64_MAX - 1, &last, 1); /* none: all output is new */
    /* The task can set the time of its file. */
    int64_t written_ms = log->st_mtim.tv_sec >= 0 && log->st_mtim.tv_sec <= wall_ms / 1000
                             ? log->st_mtim.tv_sec * 1000 + log->st_mtim.tv_nsec / 1000000
                             : wall_ms;
    written_ms = written_ms > wall_ms ? wall_ms : written_ms;
    written_ms = written_ms < last.wall_ms ? last.wall_ms : written_ms;
    off_t from = last.offset <= log->st_size ? last.offset : 0;
    const struct plug_moment moments[] = {{from, written_ms}, {log->st_size, wall_ms}};
    size_t skipped = from == log->st_size ? 1 : 0;
    plug_times_append(times, moments + skipped, PLUG_COUNT_OF(moments) - skipped, max);
    return from;
}

static void
keep_stream(const struct sup_kept_log *log, const char *stream, int64_t wall_ms)
{
    struct stat st;
    int fd = sup_log_open(log->sandbox, log->task_id, stream);
    /* A second link may belong to a volume. */
    if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1) {
        int folder = plug_times_open_folder(log->sandbox);
        int times = plug_times_open(folder, log->sandbox, stream, O_RDWR | O_CREAT);
        off_t old_size = record_times(times, &st, wall_ms, log->max_bytes);
        if (old_size < st.st_size) {
            (void)plug_output_limit(fd, old_size, log->max_bytes);
            plug_times_forget(times, plug_output_oldest(fd));
        }
        plug_close(times);
        plug_close(folder);
    }
    plug_close(fd);
}

static void keep_all(void *arg)
{
    const struct sup_log_keeper *k = arg;
    for (size_t i = 0; i < k->count; i++) {
        keep_stream(&k->logs[i], "stdout", k->wall_ms);
        keep_stream(&k->logs[i], "stderr", k->wall_ms);
    }
}

/* ---- on the loop ---- */

static bool needs_keeper(const struct plug_containerizer *c)
{
    return c->ops != NULL && (c->abilities & MU_CONTAINERIZER_KEEPS_LOGS) == 0;
}

static void add_log(void *arg, const void *row)
{
    struct sup_log_keeper *k = arg;
    const struct mu_local_task_row *t = row;
    const struct plug_containerizer by =
        plug_containerizer_named(k->jobs->host, t->containerizer);
    int64_t changed_ms =
        t->status_count > 0 ? t->statuses[t->status_count - 1].wall_ms : 0;
    if (!needs_keeper(&by) || t->sandbox == NULL || t->sandbox[0] != '/' ||
        (t->completed && k->wall_ms - changed_ms > AFTER_END_MS)) {
        return;
    }
    DKR_AUTO_CONDUCT(conduct, t->info);
    k->logs = plug_grow(k->logs, k->count, &k->cap, sizeof(*k->logs));
    k->logs[k->count++] =
        (struct sup_kept_log){plug_strdup(t->sandbox), plug_strdup(t->info->id.s),
                              dkr_output_max(conduct, k->max_bytes)};
}

static void on_round_due(void *arg);

static void end_keeping(void *arg)
{
    struct sup_log_keeper *k = arg;
    const struct mu_host *host = k->jobs->host;
    for (size_t i = 0; i < k->count; i++) {
        free(k->logs[i].sandbox);
        free(k->logs[i].task_id);
    }
    free(mu_steal(&k->logs));
    k->count = k->cap = 0;
    if (!k->is_stopping) {
        k->timer = host->timer_start(host, ROUND_MS, on_round_due, k);
    }
}

static void on_round_due(void *arg)
{
    struct sup_log_keeper *k = arg;
    k->timer = NULL;
    k->wall_ms = k->jobs->host->wall_ms(k->jobs->host);
    (void)k->core->query(k->core, MU_Q_LOCAL_TASKS, NULL, add_log, k); /* or none */
    plug_jobs_work(k->jobs, keep_all, end_keeping, k);
}

void sup_log_keeper_start(struct sup_log_keeper *k)
{
    struct plug_containerizer c;
    for (size_t i = 0; plug_containerizer_at(k->jobs->host, i, &c); i++) {
        if (needs_keeper(&c)) {
            end_keeping(k);
            return;
        }
    }
}

void sup_log_keeper_stop(struct sup_log_keeper *k)
{
    k->is_stopping = true;
    k->jobs->host->timer_cancel(k->jobs->host, mu_steal(&k->timer));
}
