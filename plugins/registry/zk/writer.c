/* See writer.h. */
#include "writer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "kit/alloc.h"
#include "series.h"

/* The limits for batches that ZooKeeper has not acknowledged. If BATCHES_MAX or BYTES_MAX
 * is reached, a commit fails with MU_E_LIMIT. */
#define BATCHES_MAX 20000u
#define BYTES_MAX (64u * 1024 * 1024)
/* The most batches that are sent and not answered yet. Further batches wait in the
 * queue. */
#define SENT_MAX 1000u
/* At this version the writer creates the node `last` again, because ZooKeeper's version
 * counter overflows at 2^31. */
#define VERSION_MAX (1 << 30)
/* How many times in a row the server may return old data. After that, the writer assumes
 * that ZooKeeper has lost data, and the store becomes BROKEN. */
#define BEHIND_MAX 40u
/* After this many failed tries of one batch, the log names a likely cause. */
#define TRIES_SUSPECT 3u

struct zkr_batch {
    struct zkr_batch *next;
    struct zkr_plan plan;
    uint64_t number;
    uint64_t buckets; /* that have entries after this batch */
    /* The answer to an earlier copy was lost: that copy may still be applied. */
    bool was_lost;
    mu_registry_done_cb cb;
    void *arg;
};

static void resolve(struct mu_registry_store *s);

/* ---- batches ---- */

/* Remove the first batch and answer it. */
static void batch_end(struct mu_registry_store *s, int status, const char *text)
{
    struct zkr_batch *b = s->batches;
    s->batches = b->next;
    if (s->batches == NULL) {
        s->batches_end = &s->batches;
    }
    s->unsent = s->unsent == b ? b->next : s->unsent;
    s->batch_count--;
    s->bytes -= b->plan.bytes;
    mu_registry_done_cb cb = b->cb;
    void *arg = b->arg;
    zkr_plan_release(&b->plan);
    free(b);
    /* Only the first plan of a series has a callback, because the whole batch is durable
     * as soon as that plan is applied (series.h). */
    if (cb != NULL) {
        cb(arg, status, text);
    }
}

void zkr_writer_fail_all(struct mu_registry_store *s, int status, const char *text)
{
    size_t count = s->batch_count; /* ignore batches that a callback adds */
    while (count-- > 0 && s->batches != NULL) {
        batch_end(s, status, text);
    }
}

/* The store is FENCED or BROKEN: answer all batches with what is known about them. */
static void answer_over(struct mu_registry_store *s)
{
    size_t count = s->batch_count; /* ignore batches that a callback adds */
    while (count-- > 0 && s->batches != NULL) {
        const struct zkr_batch *b = s->batches;
        if (b->number <= s->done) {
            batch_end(s, 0, NULL);
        } else if (s->phase == ZKR_BROKEN) {
            batch_end(s, MU_E_UNKNOWN_OUTCOME, s->broken);
        } else if (b->was_lost) {
            batch_end(s, MU_E_UNKNOWN_OUTCOME,
                      "a newer leader writes this registry now; it is not known whether "
                      "this change was stored before that");
        } else {
            batch_end(s, MU_E_FENCED, "a newer leader writes this registry now");
        }
    }
}

static void fence(struct mu_registry_store *s)
{
    zkr_store_enter(s, ZKR_FENCED);
    zkr_store_new_round(s);
    /* Answer the core's commits first. Then notify the core that its leadership is
     * over. */
    answer_over(s);
    s->events->fenced(s->arg);
}

/* Answer the batches that were committed after the store became FENCED or BROKEN. */
static void on_refusal(void *arg)
{
    struct mu_registry_store *s = arg;
    s->refusal = NULL;
    if (s->phase == ZKR_FENCED || s->phase == ZKR_BROKEN) {
        answer_over(s);
    }
}

static void break_down(struct mu_registry_store *s)
{
    zkr_store_enter(s, ZKR_BROKEN);
    zkr_store_new_round(s);
    s->host->log(s->host, MU_ERROR, "the registry cannot be written", "store=%s error=%s",
                 s->name, s->broken);
    /* Another client may have put an entry into a bucket that the summary calls empty.
     * So make the next recovery list all buckets. This is harmless for a later writer. */
    const struct zks_op spoil = {
        .kind = ZKS_OP_SET, .path = s->root, .data = "-", .len = 1, .version = -1};
    zks_multi(s->session, &spoil, 1, zkr_on_answer, zkr_ask(s, NULL, NULL));
    answer_over(s);
}

static void break_because(struct mu_registry_store *s, const char *why)
{
    free(s->broken);
    s->broken = plug_strdup(why);
    break_down(s);
}

/* ---- sending ---- */

/* It is not known which batches were applied. Wait until all answers have arrived, and
 * then ask ZooKeeper. */
static void unsure(struct mu_registry_store *s)
{
    if (s->phase == ZKR_OPEN && s->batch_count > 0) {
        s->host->log(s->host, MU_INFO,
                     "registry: reading which changes ZooKeeper has stored",
                     "store=%s waiting=%zu", s->name, s->batch_count);
    }
    zkr_store_enter(s, ZKR_UNSURE);
    if (s->sent == 0) {
        resolve(s);
    }
}

static void pump(struct mu_registry_store *s);

/* Return true for the first and the last plan of a series. */
static bool moves_fence(const struct zkr_batch *b)
{
    return b->plan.ops[ZKR_PLAN_FENCE].kind == ZKS_OP_SET;
}

static bool may_send(const struct mu_registry_store *s)
{
    return s->phase == ZKR_OPEN && s->sent < SENT_MAX && !s->is_fence_moving;
}

/* Remember why ZooKeeper has refused a batch. Keep only the first reason, because later
 * batches fail as a consequence. A lost answer or a wrong version is not a refusal.
 *
 * ZKS_THROTTLED counts as a refusal, although an overload is only temporary. A server
 * sends this error only if its throttledOpWaitTime is set. The server has not carried out
 * the request, and asks the client not to retry at once (ZooKeeper Administrator's
 * Guide). The server may carry out later requests. But no later batch can overtake the
 * throttled batch, because later batches expect another version of `last`.
 *
 * A refusal makes the store BROKEN, but no operator has to repair it. The store answers
 * with MU_E_UNKNOWN_OUTCOME, so the master gives up its leadership and stands for
 * election again (core/election/driver/candidate.c). The next leader calls recover(). The
 * cost is one failover, during which the tasks keep running. */
static void note_refusal(struct mu_registry_store *s, int rc)
{
    if (rc != ZOK && rc != ZBADVERSION && !zkr_is_lost(rc) && s->broken == NULL) {
        const char *text = zks_error_text(rc);
        s->broken = plug_strdup(text);
    }
}

static void
on_committed(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    struct zkr_batch *b = subject;
    s->sent--;
    if (s->phase != ZKR_OPEN && s->phase != ZKR_UNSURE) {
        return; /* a callback has called recover, which answers all batches */
    }
    /* If this batch has succeeded, all earlier batches were applied, too. */
    s->done = a->rc == ZOK ? b->number : s->done;
    if (a->rc == ZOK && moves_fence(b)) {
        s->fence++;
        s->is_fence_moving = false;
    }
    /* Answers arrive in order, so b is the first batch in the queue. */
    if (a->rc == ZOK && s->phase == ZKR_OPEN) {
        batch_end(s, 0, NULL);
        if (s->phase == ZKR_OPEN) {
            pump(s);
        }
        return;
    }
    b->was_lost |= zkr_is_lost(a->rc) && a->rc != ZINVALIDSTATE;
    note_refusal(s, a->rc);
    unsure(s);
}

static void
on_chunk_written(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    /* An earlier try may have created the chunk already. The batch itself checks that the
     * chunk exists. */
    if (a->rc != ZNODEEXISTS) {
        note_refusal(s, a->rc);
    }
}

/* Send the chunks of the batch, and then its multi-operation. */
static void send_batch(struct mu_registry_store *s, struct zkr_batch *b)
{
    char number[24], summary[48];
    (void)snprintf(number, sizeof(number), "%" PRIu64, b->number);
    /* ZooKeeper handles the requests of a session in their order. So the chunks exist
     * when the multi-operation checks them. */
    for (size_t i = 0; i < b->plan.chunk_count; i++) {
        const struct zks_op *op = &b->plan.chunks[i];
        zks_create(s->session, op->path, op->data, op->len, 0, zkr_on_answer,
                   zkr_ask(s, on_chunk_written, NULL));
    }
    struct zks_op *ops = plug_alloc_array(b->plan.count + 2, sizeof(*ops));
    size_t count = 0;
    ops[count] = b->plan.ops[ZKR_PLAN_FENCE];
    ops[count++].version = s->fence;
    s->is_fence_moving = moves_fence(b);
    struct zks_op last = b->plan.ops[ZKR_PLAN_LAST];
    last.data = number;
    last.len = strlen(number);
    last.version = s->version++;
    /* Create the node again before its version counter overflows. The new node starts at
     * version 0. */
    if (last.version >= VERSION_MAX) {
        ops[count++] = (struct zks_op){
            .kind = ZKS_OP_DELETE, .path = last.path, .version = last.version};
        last.kind = ZKS_OP_CREATE;
        s->version = 0;
    }
    ops[count++] = last;
    if (b->buckets != ZKR_ALL_BUCKETS) {
        (void)snprintf(summary, sizeof(summary), "%s %" PRIu64, number, b->buckets);
        ops[count++] = (struct zks_op){.kind = ZKS_OP_SET,
                                       .path = s->root,
                                       .data = summary,
                                       .len = strlen(summary),
                                       .version = -1};
    }
    size_t own = b->plan.count - ZKR_PLAN_OWN;
    memcpy(ops + count, b->plan.ops + ZKR_PLAN_OWN, own * sizeof(*ops));
    s->unsent = b->next;
    s->sent++;
    zks_multi(s->session, ops, count + own, zkr_on_answer, zkr_ask(s, on_committed, b));
    free(ops);
}

/* Send the batches that wait, as far as the limits allow. */
static void pump(struct mu_registry_store *s)
{
    while (s->unsent != NULL && may_send(s)) {
        send_batch(s, s->unsent);
    }
}

/* ---- after a lost answer ---- */

/* If the connection is lost each time that the first batch is sent, log a warning. The
 * batch itself may be the reason, and the writer repeats it without a limit. */
static void look_at_first(struct mu_registry_store *s)
{
    const struct zkr_batch *b = s->batches;
    if (b == NULL || b->number != s->stuck) {
        s->stuck = b == NULL ? 0 : b->number;
        s->tries = 0;
    } else if (++s->tries % 100 == TRIES_SUSPECT) {
        s->host->log(
            s->host, MU_WARN,
            "registry: the connection is lost each time that a change is sent (is "
            "jute.maxbuffer of the ZooKeeper servers below 1 MiB?), trying again",
            "store=%s tries=%u bytes=%zu", s->name, s->tries, b->plan.bytes);
    }
}

/* `last` and `fence` were read, and this writer still has the store. Answer the batches
 * that were applied, and send the others again. */
static void resolved(struct mu_registry_store *s)
{
    s->behind = 0;
    s->done = s->read_number;
    while (s->batches != NULL && s->batches->number <= s->done &&
           s->phase == ZKR_UNSURE) {
        batch_end(s, 0, NULL);
    }
    if (s->phase != ZKR_UNSURE) {
        return; /* a callback has called recover */
    }
    if (s->broken != NULL) {
        break_down(s);
        return;
    }
    s->host->log(
        s->host, MU_INFO, "registry: sending the changes that ZooKeeper has not stored",
        "store=%s last=%" PRIu64 " to_send=%zu", s->name, s->done, s->batch_count);
    look_at_first(s);
    s->unsent = s->batches;
    s->version = s->read_version;
    s->fence = s->read_fence;
    s->is_fence_moving = false;
    zkr_store_enter(s, ZKR_OPEN);
    pump(s);
}

static bool is_ours(const struct mu_registry_store *s, const struct zkr_fence *f)
{
    return (f->epoch == s->epoch || f->epoch == ZKR_EPOCH_SERIES) &&
           f->takeover_id == s->takeover_id;
}

/* Return true if the server has returned data that is older than what this writer has
 * already seen. */
static bool is_behind(const struct mu_registry_store *s, const struct zkr_fence *f)
{
    return f->epoch < s->epoch || (is_ours(s, f) && s->read_number < s->done);
}

static void ask_again(struct mu_registry_store *s)
{
    s->behind++;
    if (s->behind > BEHIND_MAX) {
        break_because(s, "ZooKeeper has forgotten changes that it had acknowledged");
        return;
    }
    if (s->behind == 1) {
        s->host->log(s->host, MU_INFO,
                     "registry: the ZooKeeper server returns old data, asking it again",
                     "store=%s", s->name);
    }
    zkr_retry_later(s, ZKR_RETRY_MS, zkr_writer_resume);
}

/* Handle the errors of the two reads in resolve(). Return true if the read has
 * succeeded. */
static bool check_read(struct mu_registry_store *s, const struct zks_answer *a)
{
    if (zkr_is_lost(a->rc)) {
        s->resolving = false;
        zkr_retry_later(s, ZKR_RETRY_MS, zkr_writer_resume);
    } else if (a->rc != ZOK) {
        break_because(s, zks_error_text(a->rc));
    }
    return a->rc == ZOK;
}

static void
on_last(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct mu_error err;
    if (s->phase != ZKR_UNSURE || !s->resolving || !check_read(s, a)) {
        return;
    }
    s->read_version = a->stat.version;
    if (zkr_last_parse(a->data, a->len, &s->read_number, &err) < 0) {
        break_because(s, err.text);
    }
}

/* The fence was read after `last`. So if the fence is still ours, no other writer had
 * changed `last` when we read it. */
static void
on_fence(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_fence f;
    struct mu_error err;
    if (s->phase != ZKR_UNSURE || !s->resolving || !check_read(s, a)) {
        return; /* recover was called meanwhile, or one of the reads has failed */
    }
    s->resolving = false;
    s->read_fence = a->stat.version;
    if (zkr_fence_parse(a->data, a->len, &f, &err) < 0) {
        break_because(s, err.text);
    } else if (is_behind(s, &f)) {
        ask_again(s);
    } else if (!is_ours(s, &f)) {
        fence(s);
    } else {
        resolved(s);
    }
}

static void resolve(struct mu_registry_store *s)
{
    if (s->resolving || !zks_is_ready(s->session)) {
        return; /* zkr_writer_resume() calls this again when the session is ready */
    }
    char path[ZKR_PATH_MAX];
    s->resolving = true;
    zkr_store_path(s, "/last", path);
    /* After the sync, this server has all batches that were applied earlier. ZooKeeper
     * answers the two reads after the sync. */
    zks_sync(s->session, path, zkr_on_answer, zkr_ask(s, NULL, NULL));
    zkr_get(s, "/last", on_last);
    zkr_get(s, "/fence", on_fence);
}

/* The fence has changed. If another writer may have taken the store, resolve() finds out
 * for certain. */
static void
on_seen(struct mu_registry_store *s, void *subject, const struct zks_answer *a)
{
    (void)subject;
    struct zkr_fence f;
    if (a->rc == ZOK && s->phase == ZKR_OPEN &&
        (zkr_fence_parse(a->data, a->len, &f, NULL) < 0 || !is_ours(s, &f))) {
        unsure(s);
    }
}

void zkr_writer_watch(struct mu_registry_store *s)
{
    if (s->phase == ZKR_OPEN || s->phase == ZKR_UNSURE) {
        char path[ZKR_PATH_MAX];
        zkr_store_path(s, "/fence", path);
        /* A server that is behind may not have the node yet. Such a server would not set
         * the watch, so sync first. */
        zks_sync(s->session, path, zkr_on_answer, zkr_ask(s, NULL, NULL));
        zks_get(s->session, path, true, zkr_on_answer, zkr_ask(s, on_seen, NULL));
    }
}

void zkr_writer_resume(struct mu_registry_store *s)
{
    zkr_writer_watch(s);
    if (s->phase == ZKR_UNSURE && s->sent == 0) {
        resolve(s);
    }
}

/* ---- committing ---- */

void zkr_writer_open(struct mu_registry_store *s)
{
    zkr_store_enter(s, ZKR_OPEN);
    s->done = s->number;
    s->behind = s->tries = 0;
    s->stuck = 0;
    free(s->broken);
    s->broken = NULL;
    zkr_writer_watch(s);
}

/* Return an error if a commit must be refused at once. */
static int may_commit(const struct mu_registry_store *s, struct mu_error *err)
{
    if (s->is_closing) {
        return mu_fail(err, -ECANCELED, "registry zk: '%s' is being closed", s->name);
    }
    if (s->phase == ZKR_IDLE || s->phase == ZKR_RECOVERING) {
        return mu_fail(err, MU_E_INVALID, "registry zk: '%s' is not recovered", s->name);
    }
    /* Without a limit, the memory would grow while ZooKeeper is unreachable. */
    if (s->batch_count >= BATCHES_MAX || s->bytes > BYTES_MAX) {
        return mu_fail(err, MU_E_LIMIT,
                       "registry zk: %zu changes with %zu bytes wait for ZooKeeper "
                       "already; the limit is %u changes or %u bytes",
                       s->batch_count, s->bytes, BATCHES_MAX, BYTES_MAX);
    }
    return 0;
}

/* A unique name for the chunks of the next batch. */
static void next_set(const struct mu_registry_store *s, char *out)
{
    (void)snprintf(out, ZKR_SET_MAX, "%" PRIx64 "-%" PRIx64, s->takeover_id,
                   s->number + 1);
}

static void enqueue(struct mu_registry_store *s,
                    const struct zkr_plan *plan,
                    mu_registry_done_cb cb,
                    void *arg)
{
    struct zkr_batch *b = plug_alloc(sizeof(*b));
    b->plan = *plan;
    b->number = ++s->number;
    b->buckets = zkr_entries_buckets(&s->entries);
    b->cb = cb;
    b->arg = arg;
    *s->batches_end = b;
    s->batches_end = &b->next;
    s->unsent = s->unsent != NULL ? s->unsent : b;
    s->batch_count++;
    s->bytes += b->plan.bytes;
    if (may_send(s)) {
        /* This may run inside the callback of an earlier batch, so other batches may
         * still wait to be sent. pump() keeps the order. */
        pump(s);
    }
}

/* Add the plans that change the entries, and the plan that ends the series. */
static void enqueue_series(struct mu_registry_store *s,
                           const struct mu_registry_op *ops,
                           size_t count,
                           const struct zkr_ref *ref)
{
    struct zkr_plan plan;
    char set[ZKR_SET_MAX];
    while (count > 0) {
        struct mu_error err;
        size_t fits = zkr_plan_fits(s->root, &s->entries, ops, count);
        next_set(s, set);
        if (zkr_plan_make(&plan, s->root, &s->entries, ops, fits, set, &err) < 0) {
            abort(); /* a bug: zkr_plan_fits() has said that these operations fit */
        }
        enqueue(s, &plan, NULL, NULL);
        ops += fits;
        count -= fits;
    }
    const struct zkr_fence writer = {s->epoch, s->takeover_id};
    zkr_series_end(&plan, s->root, &writer, ref);
    enqueue(s, &plan, NULL, NULL);
}

void zkr_writer_finish_series(struct mu_registry_store *s,
                              const struct mu_registry_op *ops,
                              size_t count,
                              const struct zkr_ref *ref)
{
    s->host->log(s->host, MU_INFO, "registry: completing a big change of the last leader",
                 "store=%s entries=%zu", s->name, count);
    enqueue_series(s, ops, count, ref);
}

static int commit_series(struct mu_registry_store *s,
                         const struct mu_registry_op *ops,
                         size_t count,
                         mu_registry_done_cb cb,
                         void *arg,
                         struct mu_error *err)
{
    size_t len;
    char *data = zkr_series_encode(ops, count, &len);
    if (len > ZKR_SERIES_MAX) {
        free(data);
        return mu_fail(err, -E2BIG,
                       "registry zk: a change of %zu entries with %zu bytes is above the "
                       "limit of %u bytes",
                       count, len, ZKR_SERIES_MAX);
    }
    const struct zkr_fence writer = {s->epoch, s->takeover_id};
    struct zkr_plan plan;
    struct zkr_ref ref;
    char set[ZKR_SET_MAX];
    next_set(s, set);
    zkr_series_begin(&plan, s->root, &writer, set, data, len, &ref);
    free(data);
    enqueue(s, &plan, cb, arg);
    enqueue_series(s, ops, count, &ref);
    return 0;
}

int zkr_writer_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    int rc = mu_registry_check_ops(ops, count, err);
    if (rc == 0) {
        rc = may_commit(s, err);
    }
    if (rc < 0) {
        return rc;
    }
    struct zkr_plan plan = {0};
    if (s->phase == ZKR_FENCED || s->phase == ZKR_BROKEN) {
        enqueue(s, &plan, cb, arg);
        /* The callback must not run inside this call, so a timer answers the batch. */
        if (s->refusal == NULL) {
            s->refusal = s->host->timer_start(s->host, 0, on_refusal, s);
        }
        return 0;
    }
    char set[ZKR_SET_MAX];
    next_set(s, set);
    rc = zkr_plan_make(&plan, s->root, &s->entries, ops, count, set, err);
    if (rc == -E2BIG) {
        return commit_series(s, ops, count, cb, arg, err);
    }
    if (rc == 0) {
        enqueue(s, &plan, cb, arg);
    }
    return rc;
}
