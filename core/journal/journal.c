/* The part of the journal that runs in the event loop: a queue of batches (see
 * journal.h).
 *
 * The journal has a worker thread of its own. With a shared thread pool, slow jobs of
 * other modules would delay every change. A batch is one job for the worker: a group of
 * appends, a rewrite, a check that the file still exists, or the close. Batches run one
 * at a time, in the order of the calls.
 *
 * The loop thread lays out a record's frame in the batch's memory when the record is
 * appended. The worker lays out the frames of a rewrite, and adds all numbers and
 * checksums. Until on_batch_done(), only the worker touches `file` and the running batch.
 *
 * After the first error the journal has failed: all waiting batches and all later appends
 * get the same error. The exception is a rewrite that failed before its file took the
 * journal's place. In that case only the rewrite fails.
 *
 * A rewrite repairs a failed journal, because it creates a new file with all records that
 * the caller needs. Appends are accepted as soon as the rewrite is queued. If the rewrite
 * fails, these appends fail too. */
#include "journal/journal.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "base/vec.h"
#include "journal/journal_file.h"
#include "journal/journal_format.h"
#include "system/clock.h"
#include "system/turns.h"

#define JOURNAL_MAGIC 0x4a524e4cu
/* The largest group of appends. A larger record gets a group of its own. */
#define GROUP_BYTES_MAX (8u * 1024 * 1024)

#define TIMES_MAX 512u

enum batch_kind { BATCH_APPEND, BATCH_REWRITE, BATCH_LOOK, BATCH_CLOSE };

struct ack {
    mu_journal_done_cb cb;
    void *arg;
};

struct batch {
    struct mu_list link;
    enum batch_kind kind;
    uint8_t *data; /* frames without numbers and checksums */
    size_t len, cap;
    struct mu_buf *records; /* of a rewrite, until the worker has put them into `data` */
    size_t count;
    MU_VEC(struct ack) acks;
    int status;
    uint64_t took_us;
    bool is_intact; /* a rewrite failed, but the old file is unchanged */
};

struct mu_journal {
    uint32_t magic;
    uv_loop_t *loop;
    uv_thread_t thread; /* the thread of the event loop */
    uv_thread_t worker;
    uv_sem_t go;     /* posted when the worker has to run `running` */
    uv_async_t done; /* sent by the worker when `running` is done */
    /* libuv makes the worker's writes visible to the callback. But libuv uses assembler
     * code for that, which ThreadSanitizer does not see. This atomic makes the ordering
     * visible to ThreadSanitizer. */
    atomic_bool has_run;
    uv_timer_t look;   /* checks regularly that the file still exists */
    uv_prepare_t turn; /* active while batches wait and none runs */
    unsigned open_handles;
    struct journal_file file; /* owned by the worker while `running` is set */
    struct batch *running;
    struct mu_list waiting; /* batches */
    size_t queued_bytes;    /* of appends, running and waiting */
    uint64_t size, torn_bytes;
    struct mu_journal_stats stats; /* without the percentiles */
    uint32_t times_us[TIMES_MAX];  /* of the last groups, as a ring */
    int status;                    /* 0, or the error with which the journal has failed */
    bool is_healing;               /* it has failed, and a rewrite may repair it */
    bool is_closing;
    journal_missing_cb missing_cb; /* NULL: none */
    void *missing_arg;
    /* The values of `file` that tell_missing() has seen last. */
    uint64_t told_put_back;
    int told_missing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void check(const struct mu_journal *j)
{
    MU_ASSERT(j != NULL && j->magic == JOURNAL_MAGIC);
    uv_thread_t self = uv_thread_self();
    MU_ASSERT(uv_thread_equal(&self, &j->thread));
}

static void batch_destroy(struct batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        mu_buf_release(&b->records[i]);
    }
    free(b->records);
    free(b->data);
    MU_VEC_RELEASE(&b->acks);
    free(b);
}

static struct batch *batch_add(struct mu_journal *j, enum batch_kind kind)
{
    struct batch *b = MU_NEW(struct batch);
    b->kind = kind;
    mu_list_append(&j->waiting, &b->link);
    return b;
}

/* Append one record to the batch. The caller has reserved the space. */
static void batch_put(struct batch *b, const void *data, size_t len)
{
    journal_frame_begin(JOURNAL_RECORD, (uint32_t)len, b->data + b->len);
    if (len > 0) {
        memcpy(b->data + b->len + JOURNAL_FRAME_BYTES, data, len);
    }
    b->len += JOURNAL_FRAME_BYTES + len;
}

static void batch_reserve(struct batch *b, size_t more)
{
    size_t need = b->len + more;
    if (need > b->cap) {
        b->cap = need > 2 * b->cap ? need : 2 * b->cap;
        b->data = mu_xrealloc(b->data, b->cap);
    }
}

/* Worker thread. */
static void run_batch(struct mu_journal *j, struct batch *b)
{
    uint64_t began_us = rt_clock_now_us();
    switch (b->kind) {
    case BATCH_APPEND:
        b->status = journal_file_append(&j->file, b->data, b->len);
        b->took_us = rt_clock_now_us() - began_us;
        break;
    case BATCH_REWRITE:
        for (size_t i = 0; i < b->count; i++) {
            batch_put(b, b->records[i].data, b->records[i].len);
            mu_buf_release(&b->records[i]);
        }
        b->status = journal_file_rewrite(&j->file, b->data, b->len, &b->is_intact);
        free(mu_steal(&b->data)); /* freeing a large block would delay the loop */
        break;
    case BATCH_LOOK:
        (void)journal_file_keep(&j->file); /* the next append reports the error */
        break;
    case BATCH_CLOSE:
        if (b->status == 0) {
            journal_file_seal(&j->file);
        }
        (void)journal_file_keep(&j->file); /* on_batch_done() reports the result */
        break;
    }
}

static void work(void *arg)
{
    struct mu_journal *j = arg;
    bool is_last = false;
    while (!is_last) {
        uv_sem_wait(&j->go);
        is_last = j->running->kind == BATCH_CLOSE;
        run_batch(j, j->running);
        atomic_store_explicit(&j->has_run, true, memory_order_release);
        (void)uv_async_send(&j->done); /* cannot fail for an async handle */
    }
}

static void start_next(struct mu_journal *j)
{
    MU_ASSERT(j->running == NULL);
    struct mu_list *node = mu_list_pop(&j->waiting);
    if (node == NULL) {
        return;
    }
    j->running = mu_list_entry(node, struct batch, link);
    j->running->status = j->status;  /* for the close: a failed journal gets no seal */
    uv_ref((uv_handle_t *)&j->done); /* the loop must not end before the batch is done */
    uv_sem_post(&j->go);
}

static void on_turn(uv_prepare_t *turn)
{
    struct mu_journal *j = turn->data;
    (void)uv_prepare_stop(turn); /* always 0 */
    if (j->running == NULL) {
        start_next(j);
    }
}

/* Start the worker at the end of this loop iteration, not at once. Otherwise the first
 * record of the iteration would be written alone, and the others would have to wait for
 * that write. With the delay, all records of an iteration become one batch. Also, the
 * iteration's network messages are sent before the write begins. */
static void start_soon(struct mu_journal *j)
{
    if (j->running == NULL) {
        (void)uv_prepare_start(&j->turn, on_turn); /* -EINVAL only without a callback */
    }
}

/* Fail all waiting batches except for the close, and move them to the end of the list
 * `done`. */
static void fail_waiting(struct mu_journal *j, struct mu_list *done)
{
    mu_list_each_safe (struct batch, b, &j->waiting, link) {
        if (b->kind != BATCH_CLOSE) {
            mu_list_remove(&b->link);
            b->status = j->status;
            mu_list_append(done, &b->link);
        }
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct mu_journal *j = handle->data;
    if (--j->open_handles > 0) {
        return;
    }
    mu_cb cb = j->closed_cb;
    void *arg = j->closed_arg;
    uv_sem_destroy(&j->go);
    free(j);
    if (cb != NULL) {
        cb(arg);
    }
}

static void close_handles(struct mu_journal *j)
{
    j->magic = 0;
    uv_close((uv_handle_t *)&j->turn, on_handle_closed);
    uv_close((uv_handle_t *)&j->look, on_handle_closed);
    uv_close((uv_handle_t *)&j->done, on_handle_closed);
}

static void finish_close(struct mu_journal *j)
{
    MU_ASSERT(mu_list_empty(&j->waiting));
    (void)uv_thread_join(&j->worker); /* it has done its last batch */
    journal_file_close(&j->file);
    close_handles(j);
}

/* Tell the owner if the file was missing. The worker is idle, so reading `file` is
 * safe. */
static void tell_missing(struct mu_journal *j)
{
    const struct journal_file *f = &j->file;
    bool is_put_back = f->put_back != j->told_put_back;
    bool is_news = is_put_back || f->missing != j->told_missing;
    j->told_put_back = f->put_back;
    j->told_missing = f->missing;
    if (is_news && (is_put_back || f->missing < 0) && j->missing_cb != NULL) {
        j->missing_cb(j->missing_arg, f->path, f->missing);
    }
}

/* Update the journal's state after an append or a rewrite. If the journal has failed, all
 * waiting batches are added to done. */
static void settle(struct mu_journal *j, const struct batch *b, struct mu_list *done)
{
    /* A rewrite that leaves the old file intact does not make the journal fail. But a
     * journal that had already failed stays failed after such a rewrite. */
    bool is_failed = b->status < 0 && (!b->is_intact || j->status < 0);
    if (is_failed) {
        j->status = b->status;
        fail_waiting(j, done);
    } else if (b->kind == BATCH_REWRITE && b->status == 0) {
        j->status = 0;
    }
    if (b->kind == BATCH_REWRITE || is_failed) {
        j->is_healing = false;
    }
}

static void note_time(struct mu_journal *j, uint64_t took_us)
{
    struct mu_journal_stats *s = &j->stats;
    j->times_us[s->groups % TIMES_MAX] =
        took_us < UINT32_MAX ? (uint32_t)took_us : UINT32_MAX;
    s->groups++;
    s->last_us = took_us;
    s->max_us = took_us > s->max_us ? took_us : s->max_us;
}

static void on_batch_done(uv_async_t *done_handle)
{
    struct mu_journal *j = done_handle->data;
    check(j);
    bool has_run = atomic_exchange_explicit(&j->has_run, false, memory_order_acquire);
    MU_ASSERT(has_run);
    struct batch *b = j->running;
    j->running = NULL;
    uv_unref((uv_handle_t *)done_handle);
    tell_missing(j);
    if (b->kind == BATCH_CLOSE) {
        batch_destroy(b);
        finish_close(j);
        return;
    }
    if (b->kind == BATCH_LOOK) {
        batch_destroy(b);
        start_next(j);
        return;
    }
    j->size = j->file.end;
    if (b->kind == BATCH_APPEND) {
        note_time(j, b->took_us);
    }
    struct mu_list done;
    mu_list_init(&done);
    mu_list_append(&done, &b->link);
    settle(j, b, &done);
    mu_list_each (const struct batch, d, &done, link) {
        j->queued_bytes -= d->kind == BATCH_APPEND ? d->len : 0;
    }
    /* Start the next batch first, so that the disk is busy while the callbacks run. The
     * callbacks may append to the journal or close it. j stays valid, because it is freed
     * in a later loop iteration. */
    start_next(j);
    turn_begin_work("finished writes of a journal");
    struct mu_list *node;
    while ((node = mu_list_pop(&done)) != NULL) {
        b = mu_list_entry(node, struct batch, link);
        for (size_t i = 0; i < b->acks.count; i++) {
            if (b->acks.v[i].cb != NULL) {
                b->acks.v[i].cb(b->acks.v[i].arg, b->status);
            }
        }
        batch_destroy(b);
    }
}

static void on_look(uv_timer_t *timer)
{
    struct mu_journal *j = timer->data;
    if (j->running == NULL && mu_list_empty(&j->waiting) && !j->is_closing) {
        (void)batch_add(j, BATCH_LOOK);
        start_next(j);
    }
}

/* After an error, j is freed, either here or later by the loop. */
static int start_worker(struct mu_journal *j)
{
    int rc = uv_async_init(j->loop, &j->done, on_batch_done);
    if (rc < 0) {
        free(j);
        return rc;
    }
    (void)uv_prepare_init(j->loop, &j->turn); /* these two always give 0 */
    (void)uv_timer_init(j->loop, &j->look);
    j->done.data = j->turn.data = j->look.data = j;
    j->open_handles = 3;
    uv_unref((uv_handle_t *)&j->done);
    uv_unref((uv_handle_t *)&j->look);
    rc = uv_sem_init(&j->go, 0);
    MU_ASSERT(rc == 0); /* the value is in range */
    rc = uv_thread_create(&j->worker, work, j);
    if (rc < 0) {
        close_handles(j);
        return rc;
    }
    (void)uv_timer_start(&j->look, on_look, JOURNAL_LOOK_MS, JOURNAL_LOOK_MS);
    return 0;
}

int journal_open(struct uv_loop_s *loop,
                 const char *path,
                 mu_journal_record_cb on_record,
                 void *arg,
                 struct mu_journal **out,
                 struct mu_error *err)
{
    struct journal_file file;
    int rc = journal_file_open(&file, path, on_record, arg, err);
    if (rc < 0) {
        return rc;
    }
    struct mu_journal *j = MU_NEW(struct mu_journal);
    j->magic = JOURNAL_MAGIC;
    j->loop = loop;
    j->thread = uv_thread_self();
    j->file = file;
    j->size = file.end;
    j->torn_bytes = file.torn_bytes;
    mu_list_init(&j->waiting);
    rc = start_worker(j);
    if (rc < 0) {
        journal_file_close(&file);
        return mu_fail(err, rc, "journal '%s': start a thread: %s", path,
                       mu_strerror(rc));
    }
    *out = j;
    return 0;
}

void journal_on_missing(struct mu_journal *j, journal_missing_cb cb, void *arg)
{
    check(j);
    j->missing_cb = cb;
    j->missing_arg = arg;
}

static int refuse(const struct mu_journal *j)
{
    if (j->is_closing) {
        return -ECANCELED;
    }
    return j->is_healing ? 0 : j->status;
}

int journal_append(
    struct mu_journal *j, const void *data, size_t len, mu_journal_done_cb cb, void *arg)
{
    check(j);
    int rc = refuse(j);
    if (rc < 0) {
        return rc;
    }
    if (len > MU_JOURNAL_RECORD_MAX) {
        return -E2BIG;
    }
    size_t need = JOURNAL_FRAME_BYTES + len;
    if (need > JOURNAL_QUEUE_MAX - j->queued_bytes) {
        return -ENOBUFS;
    }
    /* Add the record to the last waiting batch, if that is a group of appends with enough
     * space. Adding it to an earlier group would break the order of the callbacks. */
    struct batch *b = NULL;
    if (!mu_list_empty(&j->waiting)) {
        b = mu_list_entry(j->waiting.prev, struct batch, link);
    }
    if (b == NULL || b->kind != BATCH_APPEND || b->len + need > GROUP_BYTES_MAX) {
        b = batch_add(j, BATCH_APPEND);
    }
    batch_reserve(b, need);
    batch_put(b, data, len);
    j->queued_bytes += need;
    struct ack ack = {cb, arg};
    MU_VEC_PUSH(&b->acks, ack);
    start_soon(j);
    return 0;
}

int journal_rewrite_bufs(struct mu_journal *j,
                         struct mu_buf *records,
                         size_t count,
                         mu_journal_done_cb cb,
                         void *arg)
{
    check(j);
    struct batch *b = batch_add(j, BATCH_REWRITE);
    b->records = records;
    b->count = count;
    int rc = j->is_closing ? -ECANCELED : 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        rc = mu_buf_ok(&records[i]) && records[i].len <= MU_JOURNAL_RECORD_MAX ? 0
                                                                               : -E2BIG;
        b->cap += JOURNAL_FRAME_BYTES + records[i].len;
    }
    b->data = rc == 0 ? malloc(b->cap + 1) : NULL;
    if (b->data == NULL) {
        mu_list_remove(&b->link);
        batch_destroy(b);
        return rc < 0 ? rc : -ENOMEM;
    }
    struct ack ack = {cb, arg};
    MU_VEC_PUSH(&b->acks, ack);
    j->is_healing = j->status < 0;
    start_soon(j);
    return 0;
}

int journal_rewrite(struct mu_journal *j,
                    const struct mu_slice *records,
                    size_t count,
                    mu_journal_done_cb cb,
                    void *arg)
{
    struct mu_buf *copies = mu_xcalloc(count + 1, sizeof(*copies));
    for (size_t i = 0; i < count; i++) {
        mu_buf_init(&copies[i], MU_JOURNAL_RECORD_MAX);
        (void)mu_buf_append(&copies[i], records[i].data, records[i].len); /* sticky */
    }
    return journal_rewrite_bufs(j, copies, count, cb, arg);
}

uint64_t journal_size(const struct mu_journal *j)
{
    check(j);
    return j->size;
}

uint64_t journal_torn_bytes(const struct mu_journal *j)
{
    check(j);
    return j->torn_bytes;
}

static int compare_times(const void *a, const void *b)
{
    const uint32_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

void journal_stats(const struct mu_journal *j, struct mu_journal_stats *out)
{
    check(j);
    MU_PRE(out->struct_size >= sizeof(*out));
    uint32_t sorted[TIMES_MAX];
    size_t count = j->stats.groups < TIMES_MAX ? (size_t)j->stats.groups : TIMES_MAX;
    *out = j->stats;
    out->struct_size = sizeof(*out);
    if (count == 0) {
        return;
    }
    memcpy(sorted, j->times_us, count * sizeof(*sorted));
    qsort(sorted, count, sizeof(*sorted), compare_times);
    out->p50_us = sorted[(count - 1) * 50 / 100];
    out->p90_us = sorted[(count - 1) * 90 / 100];
    out->p99_us = sorted[(count - 1) * 99 / 100];
}

void journal_close(struct mu_journal *j, mu_cb closed_cb, void *arg)
{
    check(j);
    MU_PRE(!j->is_closing);
    j->is_closing = true;
    j->closed_cb = closed_cb;
    j->closed_arg = arg;
    (void)batch_add(j, BATCH_CLOSE);
    start_soon(j);
}
