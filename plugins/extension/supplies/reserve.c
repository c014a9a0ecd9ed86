/* See reserve.h. */
#include "reserve.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

/* An agent offers its resources again with 2% or 128 MiB of free space
 * (core/agent/machine/gc.c). */
enum { RESERVE_PERCENT = 3, RESERVE_BYTES_MAX = 192 << 20, FILLING_FREE_PERCENT = 20 };

/* ---- the leader ---- */

struct reserve_search {
    const char *agent_id;
    bool is_withdrawn, has_leaving_volume;
};

static void note_withdrawal(void *arg, const void *row)
{
    struct reserve_search *s = arg;
    s->is_withdrawn =
        mu_resources_empty(((const struct mu_agent_row *)row)->total_detailed);
}

static void note_leaving_volume(void *arg, const void *row)
{
    struct reserve_search *s = arg;
    const struct mu_home_row *h = row;
    s->has_leaving_volume |=
        h->is_given_up && h->task_id == NULL && strcmp(h->agent_id, s->agent_id) == 0;
}

enum sup_reserve_order sup_reserve_choose(const struct mu_core *core,
                                          const char *agent_id)
{
    /* If a view fails, the next question follows soon. */
    struct reserve_search s = {.agent_id = agent_id};
    (void)core->query(core, MU_Q_AGENTS, agent_id, note_withdrawal, &s);
    if (!s.is_withdrawn) {
        return SUP_RESERVE_KEEP;
    }
    (void)core->query(core, MU_Q_HOMES, MU_HOMES_ALL, note_leaving_volume, &s);
    return s.has_leaving_volume ? SUP_RESERVE_RELEASE : SUP_RESERVE_LEAVE;
}

/* ---- the agent ---- */

static void make_reserve(const char *work_dir, const char *path)
{
    struct statvfs fs;
    struct stat st;
    mu_auto_free char *volumes = plug_format("%s/volumes/roles", work_dir);
    if (access(volumes, F_OK) < 0 || statvfs(work_dir, &fs) < 0) {
        return;
    }
    uint64_t percent_bytes = (uint64_t)fs.f_blocks * fs.f_frsize / 100;
    uint64_t free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    uint64_t bytes = percent_bytes * RESERVE_PERCENT;
    bytes = bytes < RESERVE_BYTES_MAX ? bytes : RESERVE_BYTES_MAX;
    /* The reserve must not fill the disk itself, nor take back what it has just freed. */
    if (free_bytes > percent_bytes * FILLING_FREE_PERCENT || free_bytes < 3 * bytes ||
        (stat(path, &st) == 0 && (uint64_t)st.st_size >= bytes)) {
        return;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)posix_fallocate(fd, 0, (off_t)bytes); /* or the next order tries again */
        plug_close(fd);
    }
}

static void obey_on_worker(void *arg)
{
    struct sup_reserve *r = arg;
    mu_auto_free char *path = plug_format("%s/reserve", r->work_dir);
    if (r->order == SUP_RESERVE_KEEP) {
        make_reserve(r->work_dir, path);
    }
    r->is_released = r->order == SUP_RESERVE_RELEASE && unlink(path) == 0;
}

static void on_obeyed(void *arg)
{
    struct sup_reserve *r = arg;
    const struct mu_host *host = r->jobs->host;
    if (r->is_released) {
        host->log(host, MU_INFO,
                  "the disk is full, so the reserve is freed to remove a volume",
                  "work_dir=%s", r->work_dir);
    }
    free(mu_steal(&r->work_dir));
}

static void take_work_dir(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->work_dir);
}

void sup_reserve_obey(struct sup_reserve *r, enum sup_reserve_order order)
{
    if (order == SUP_RESERVE_LEAVE || r->work_dir != NULL) {
        return;
    }
    (void)r->core->query(r->core, MU_Q_LOCAL_AGENT, NULL, take_work_dir, &r->work_dir);
    if (r->work_dir != NULL) {
        r->order = order;
        plug_jobs_work(r->jobs, obey_on_worker, on_obeyed, r);
    }
}
