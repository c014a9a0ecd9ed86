/* See task_loader.h. */
#include "task_loader.h"

#include <string.h>

#include "base/alloc.h"
#include "machine/scheduler.h"

#define HURRIED_MAX 256u /* further apps wait for all tasks */
#define RETRY_MS 20u
/* A backup makes a few reads fail, which is not worth a warning. */
#define QUIET_FAILURES (1000u / RETRY_MS)

void task_loader_reset(struct task_loader *l, bool leads)
{
    l->core->host->timer_cancel(l->core->host, l->timer);
    mu_strings_release(&l->hurried);
    free(l->prefix);
    *l = (struct task_loader){
        .core = l->core, .loaded = l->loaded, .arg = l->arg, .is_loading = leads};
}

void task_loader_hurry(struct task_loader *l, const char *app_id)
{
    for (size_t i = 0; i < l->hurried.count; i++) {
        if (strcmp(l->hurried.v[i], app_id) == 0) {
            return;
        }
    }
    if (l->is_loading && l->hurried.count < HURRIED_MAX) {
        mu_strings_add(&l->hurried, app_id);
    }
}

static int read_hurried(struct task_loader *l)
{
    if (l->prefix == NULL) {
        l->prefix = scheduler_task_prefix(l->hurried.v[l->done]);
        l->app_place[0] = '\0';
    }
    int rc = l->core->load_late(l->core, l->prefix, l->app_place);
    if (rc == 0) {
        free(mu_steal(&l->prefix));
        mu_auto_free char *app_id = mu_xstrdup(l->hurried.v[l->done++]);
        l->loaded(l->arg, app_id);
    }
    return rc;
}

static int read_any(struct task_loader *l)
{
    int rc = l->core->load_late(l->core, SCHED_TASK_KEYS, l->place);
    if (rc == 0) {
        task_loader_reset(l, false);
        l->loaded(l->arg, NULL);
    }
    return rc;
}

void task_loader_explain(const struct task_loader *l, struct mu_buf *out)
{
    if (out->len == 0 && l->status < 0) {
        (void)mu_buf_printf(out, "the records of tasks cannot be read (%s)",
                            mu_strerror(l->status));
    }
}

static void note_result(struct task_loader *l, int rc)
{
    const struct mu_host *host = l->core->host;
    l->status = rc < 0 ? rc : 0;
    l->failures = rc < 0 ? l->failures + 1 : 0;
    if (l->failures == QUIET_FAILURES) {
        MU_AUTO_BUF(why, 8192);
        l->core->explain_store(l->core, &why);
        task_loader_explain(l, &why);
        host->log(host, MU_WARN, "app scheduler: waiting for the registry to load tasks",
                  "error=%s reason=%s", mu_strerror(rc), mu_buf_str(&why));
    }
}

static void on_slice(void *arg)
{
    struct task_loader *l = arg;
    const struct mu_host *host = l->core->host;
    int rc;
    l->timer = NULL;
    host->begin_work(host, "records of tasks");
    do {
        rc = l->done < l->hurried.count ? read_hurried(l) : read_any(l);
        note_result(l, rc);
    } while (rc >= 0 && l->is_loading && host->has_time(host));
    /* After an error, a backup reads the store, or the store is being repaired, or the
     * leadership is about to end. */
    if (l->is_loading) {
        l->timer = host->timer_start(host, rc < 0 ? RETRY_MS : 0, on_slice, l);
    }
}

void task_loader_begin(struct task_loader *l)
{
    if (l->is_loading) {
        on_slice(l);
    }
}
