/* See worker.h. */
#include "worker.h"

#include <inttypes.h>

#include "kit/alloc.h"

enum { GATHER_MS = 100, RETRY_MS = 2000, TEXT_MAX = 1000 };
/* Quick changes get versions that are this far ahead of a right clock, at most. */
enum { AHEAD_MS = 1000 };

struct hst_job {
    struct hst_job *next;
    struct hst_worker *w;
    hst_operation *op;
    json_t *in, *out;
    int64_t wall_ms;
    hst_done_cb cb;
    void *arg;
};

static void start_job(struct hst_worker *w);

static void set_trouble(struct hst_worker *w, const char *text)
{
    if (text[0] != '\0' && strcmp(text, w->trouble) != 0) {
        w->host->log(w->host, MU_WARN, "the history has a fault", "fault=%s", text);
    }
    (void)snprintf(w->trouble, sizeof(w->trouble), "%s", text);
}

static void end_job(void *arg)
{
    struct hst_job *j = arg;
    if (j->cb != NULL) {
        j->cb(j->arg, j->out);
    }
    json_decref(j->in);
    json_decref(j->out);
    free(j);
}

static void do_job(void *arg)
{
    struct hst_job *j = arg;
    bool was_displaced = hst_db_is_displaced(j->w->db);
    j->out = hst_db_run(j->w->db, j->op, j->in, j->wall_ms);
    if (hst_db_is_displaced(j->w->db) && !was_displaced) {
        j->w->host->log(
            j->w->host, MU_INFO,
            "the history stays in memory, because another process has its file", NULL);
    }
    json_decref(mu_steal(&j->in)); /* it may be large */
}

static void on_job_done(void *arg)
{
    struct hst_worker *w = ((struct hst_job *)arg)->w;
    w->host->timer_cancel(w->host, mu_steal(&w->hang_timer));
    set_trouble(w, hst_db_trouble(w->db));
    end_job(mu_steal(&w->running));
    start_job(w);
    plug_jobs_end(&w->jobs);
}

static void on_hang(void *arg)
{
    struct hst_worker *w = arg;
    w->hang_timer = NULL;
    set_trouble(w,
                "waits for a disk that does not respond. Check the disk of --work_dir");
    for (; w->waiting != NULL; w->waiting = w->waiting->next) {
        plug_jobs_later(&w->jobs, end_job, w->waiting);
    }
}

static void start_job(struct hst_worker *w)
{
    while (w->running == NULL && w->waiting != NULL) {
        struct hst_job *j = w->waiting;
        w->waiting = j->next;
        j->wall_ms = w->host->wall_ms(w->host);
        /* Without a thread, plug_jobs_work() would make the loop wait for the disk. */
        if (w->host->work(w->host, do_job, on_job_done, j) < 0) {
            plug_jobs_later(&w->jobs, end_job, j);
            continue;
        }
        plug_jobs_begin(&w->jobs);
        w->running = j;
        w->hang_timer = w->host->timer_start(w->host, HST_HANG_MS, on_hang, w);
    }
}

void hst_submit(
    struct hst_worker *w, hst_operation *op, json_t *in, hst_done_cb cb, void *arg)
{
    struct hst_job *j = PLUG_NEW(struct hst_job), **end = &w->waiting;
    size_t count = 0;
    *j = (struct hst_job){.w = w, .op = op, .in = in, .cb = cb, .arg = arg};
    for (; *end != NULL; end = &(*end)->next) {
        count += (*end)->op == op; /* so that readers cannot crowd out writers */
    }
    if (count >= HST_JOBS_MAX || w->is_stopping ||
        (w->running != NULL && w->hang_timer == NULL)) {
        plug_jobs_later(&w->jobs, end_job, j);
        return;
    }
    *end = j;
    start_job(w);
}

/* ---- entries ---- */

static void on_flush(void *arg)
{
    struct hst_worker *w = arg;
    w->flush_timer = NULL;
    hst_flush(w);
}

static void flush_later(struct hst_worker *w, uint64_t delay_ms)
{
    if (w->flush_timer == NULL && w->batch == NULL && w->entries != NULL) {
        w->flush_timer = w->host->timer_start(w->host, delay_ms, on_flush, w);
    }
}

static void on_added(void *arg, json_t *out)
{
    struct hst_worker *w = arg;
    json_auto_t *batch = mu_steal(&w->batch);
    if (out == NULL && !w->is_stopping) {
        json_array_extend(batch, w->entries);
        json_decref(w->entries);
        w->entries = mu_steal(&batch);
    } else if (w->dropped > 0) {
        uint64_t count = w->dropped;
        w->dropped = 0;
        hst_record(w, &(struct hst_entry){.kind = "history", .is_bad = true},
                   "The history lacks %" PRIu64
                   " entries, which it could not write in time.",
                   count);
    }
    flush_later(w, out != NULL ? GATHER_MS : RETRY_MS);
}

void hst_flush(struct hst_worker *w)
{
    if (w->batch == NULL && w->entries != NULL) {
        w->batch = mu_steal(&w->entries);
        hst_submit(w, hst_db_add, json_pack("{s:O}", "entries", w->batch), on_added, w);
    }
}

static json_t *text_or_none(const char *text)
{
    return text != NULL ? plug_stringn(text, strnlen(text, MU_APP_ID_MAX + TEXT_MAX))
                        : NULL;
}

void hst_record(struct hst_worker *w, const struct hst_entry *e, const char *fmt, ...)
{
    char text[TEXT_MAX], key[20];
    /* Ended tasks come in floods, so they get only half of the queue. */
    size_t room = strcmp(e->kind, "task") == 0 ? HST_ENTRIES_MAX / 2 : HST_ENTRIES_MAX;
    if (w->is_stopping ||
        (json_array_size(w->entries) + json_array_size(w->batch) >= room &&
         strcmp(e->kind, "history") != 0)) {
        w->dropped++;
        w->host->counter_add(w->host, "history/dropped_entries", 1);
        return;
    }
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    (void)snprintf(key, sizeof(key), "%" PRIx64, w->host->random(w->host));
    /* Versions only grow, so they stay in the future after a clock that was ahead. */
    int64_t now_ms = w->host->wall_ms(w->host);
    int64_t at_ms = e->at_ms != 0 && e->at_ms <= now_ms + AHEAD_MS ? e->at_ms : now_ms;
    w->entries = w->entries != NULL ? w->entries : json_array();
    json_array_append_new(
        w->entries,
        json_pack("{s:I,s:i,s:o,s:o,s:o,s:o*,s:o*,s:o*,s:o*,s:o*,s:o*,s:o*,s:o*}", "at",
                  (json_int_t)at_ms, "bad", e->is_bad, "key",
                  plug_string(e->key != NULL ? e->key : key), "kind",
                  plug_string(e->kind), "text", plug_string(text), "app",
                  text_or_none(e->app), "user", text_or_none(e->user), "host",
                  text_or_none(e->host), "task", text_or_none(e->task), "state",
                  text_or_none(e->state), "model", text_or_none(e->model), "version",
                  e->version_ms != 0 ? json_integer(e->version_ms) : NULL, "number",
                  e->number != 0 ? json_integer(e->number) : NULL));
    flush_later(w, GATHER_MS);
}

void hst_worker_stop(struct hst_worker *w, mu_cb stopped_cb, void *arg)
{
    w->host->timer_cancel(w->host, mu_steal(&w->flush_timer));
    if (w->entries != NULL) {
        hst_submit(w, hst_db_add, json_pack("{s:o}", "entries", mu_steal(&w->entries)),
                   NULL, NULL);
    }
    hst_submit(w, hst_db_close, NULL, NULL, NULL);
    w->is_stopping = true;
    plug_jobs_wait(&w->jobs, stopped_cb, arg);
}
