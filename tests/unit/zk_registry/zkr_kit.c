/* See zkr_kit.h. */
#include "unit/zk_registry/zkr_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <muster/buf.h>
#include <muster/plugin.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/flag_values.h"

#define MINUTE_MS 60000u
#define BATCHES_MAX 4096u

extern const struct mu_plugin mu_plugin;

static const struct mu_registry_ops *ops_of(void)
{
    return mu_plugin.ops;
}

/* ---- the model ---- */

/* Values are compared by length and hash, because there are many big ones. */
static char *text_of(const void *value, size_t len)
{
    /* The big ones repeat one byte. memcmp() proves that far sooner than the loop ends.
     */
    const unsigned char *bytes = value;
    if (len > 0 && memcmp(bytes, bytes + 1, len - 1) == 0) {
        return mu_xasprintf("%zu*%d", len, bytes[0]);
    }
    uint64_t h = 14695981039346656037u, word = 0;
    for (size_t i = 0; i < len; i += sizeof(word)) {
        memcpy(&word, (const char *)value + i,
               len - i < sizeof(word) ? len - i : sizeof(word));
        h = (h ^ word) * 1099511628211u;
    }
    return mu_xasprintf("%zu:%" PRIx64, len, h);
}

static void model_put(struct zkr_kit *k, const struct mu_registry_op *op)
{
    free(op->value == NULL
             ? mu_omap_remove(&k->model, op->key)
             : mu_omap_put(&k->model, op->key, text_of(op->value, op->value_len)));
}

static char *model_text(const struct zkr_kit *k)
{
    struct mu_buf b;
    mu_buf_init(&b, 1u << 24);
    mu_omap_foreach (e, &k->model) {
        mu_buf_printf(&b, "%s=%s;", e->key, (const char *)e->value);
    }
    return mu_buf_take(&b);
}

/* ---- what is written ---- */

/* Return the batch whose entry "n/<number>" the request creates, or NULL. */
static struct kit_batch *batch_of(const struct zkr_kit *k, const struct world_request *r)
{
    for (size_t i = 0; i < r->count; i++) {
        char key[MU_REGISTRY_KEY_MAX + 1];
        if (r->ops[i].kind == ZKS_OP_CREATE &&
            zkr_key_parse(strrchr(r->ops[i].path, '/') + 1, key) &&
            strncmp(key, "n/", 2) == 0) {
            size_t number = strtoul(key + 2, NULL, 10);
            assert_true(number < k->count);
            return k->batches[number];
        }
    }
    return NULL;
}

static void batch_is_done(struct zkr_kit *k, struct kit_batch *b)
{
    assert_false(b->is_done); /* each batch is carried out once */
    b->is_done = true;
    for (size_t i = 0; i < b->count; i++) {
        model_put(k, &b->ops[i]);
    }
}

/* The operation that writes this node, or NULL. */
static const struct world_op *setting_of(const struct world_request *r, const char *node)
{
    const struct world_op *found = NULL;
    for (size_t i = 0; i < r->count; i++) {
        if (strcmp(r->ops[i].path, node) == 0 && r->ops[i].kind != ZKS_OP_DELETE &&
            r->ops[i].kind != ZKS_OP_CHECK) {
            found = &r->ops[i];
        }
    }
    return found;
}

/* The batch that the node `series` names. The batch's entry "n/<number>" is the first
 * operation in the chunks. */
static struct kit_batch *batch_in_series(const struct zkr_kit *k,
                                         const struct world_op *series)
{
    struct mu_error err;
    struct zkr_ref ref;
    uint64_t epoch;
    assert_int_equal(zkr_series_parse(series->data, series->len, &epoch, &ref, &err), 0);
    assert_int_equal(epoch, k->fence.epoch);
    mu_auto_free char *path = mu_xasprintf("%s/chunks/%s-0", KIT_ROOT, ref.set);
    const char *data = world_data(&k->world, path);
    assert_non_null(data);
    assert_int_equal(strncmp(data + 9, "n/", 2), 0);
    size_t number = strtoul(data + 11, NULL, 10);
    assert_true(number < k->count);
    return k->batches[number];
}

/* A writer has taken the store. While a series is unfinished, the fence does not contain
 * the epoch. The node `series` contains the epoch instead. */
static void
is_taken(struct zkr_kit *k, struct zkr_fence *f, const struct world_op *series)
{
    struct mu_error err;
    struct zkr_ref ref;
    assert_int_equal(f->epoch == ZKR_EPOCH_SERIES, k->has_series);
    if (k->has_series) {
        assert_non_null(series);
        assert_int_equal(
            zkr_series_parse(series->data, series->len, &f->epoch, &ref, &err), 0);
    }
    assert_true(f->epoch >= k->fence.epoch);
    assert_int_not_equal(f->takeover_id, k->fence.takeover_id);
    char takeover_id[24];
    snprintf(takeover_id, sizeof(takeover_id), "%" PRIu64, f->takeover_id);
    assert_null(mu_omap_put(&k->taken, takeover_id, model_text(k)));
    k->fence = *f;
}

/* A batch, or a part of a series, has been written. Only the writer that has the store
 * may do that. b is NULL for a later part of a series. */
static void is_written(struct zkr_kit *k, struct kit_batch *b, uint64_t number)
{
    assert_int_equal(number, k->last + 1);
    k->last = number;
    if (!k->has_series) {
        assert_non_null(b);
        assert_true(b->takeover_id == k->fence.takeover_id);
        batch_is_done(k, b);
    }
}

static bool deletes(const struct world_request *r, const char *node)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->ops[i].kind == ZKS_OP_DELETE && strcmp(r->ops[i].path, node) == 0) {
            return true;
        }
    }
    return false;
}

static void on_written(void *arg, const struct world_request *r)
{
    struct zkr_kit *k = arg;
    const struct world_op *fence = setting_of(r, KIT_ROOT "/fence");
    const struct world_op *last = setting_of(r, KIT_ROOT "/last");
    const struct world_op *series = setting_of(r, KIT_ROOT "/series");
    struct kit_batch *b = batch_of(k, r);
    struct mu_error err;
    struct zkr_fence f;
    uint64_t number;
    if (fence != NULL && fence->len > 0) { /* a newly created node is empty */
        assert_int_equal(zkr_fence_parse(fence->data, fence->len, &f, &err), 0);
        if (f.takeover_id != k->fence.takeover_id) {
            is_taken(k, &f, series);
        }
    }
    if (last != NULL && last->len > 0) {
        k->series += series != NULL;
        assert_int_equal(zkr_last_parse(last->data, last->len, &number, &err), 0);
        is_written(k, series != NULL ? batch_in_series(k, series) : b, number);
        k->has_series =
            (k->has_series || series != NULL) && !deletes(r, KIT_ROOT "/series");
    } else {
        assert_null(b);
    }
}

/* ---- answers ---- */

static void on_committed(void *arg, int status, const char *text)
{
    struct kit_batch *b = arg;
    struct kit_writer *w = &b->kit->writers[b->writer];
    assert_int_equal(b->status, KIT_PENDING); /* each batch is answered once */
    assert_true(status == 0 || text != NULL);
    while (b->kit->batches[w->next]->writer != b->writer) {
        w->next++;
    }
    assert_int_equal(w->next, b->number); /* in the order of the commits */
    w->next++;
    b->status = status;
    b->text = mu_xstrdup(text);
    if (status == 0) {
        assert_true(b->is_done);
    } else if (status == MU_E_FENCED) {
        assert_false(b->is_done);
    }
}

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct kit_writer *w = arg;
    assert_int_equal(w->recovered, KIT_PENDING);
    mu_auto_free char *text = text_of(value, len);
    mu_buf_printf(&w->entries, "%s=%s;", key, text);
}

static void on_recovered(void *arg, int status, const char *text)
{
    struct kit_writer *w = arg;
    assert_int_equal(w->recovered, KIT_PENDING);
    w->recovered = status;
    free(w->text);
    w->text = mu_xstrdup(text);
    if (status == 0) {
        char takeover_id[24];
        snprintf(takeover_id, sizeof(takeover_id), "%" PRIu64, w->store->takeover_id);
        assert_string_equal(mu_buf_str(&w->entries),
                            mu_omap_get(&w->kit->taken, takeover_id));
    }
}

static void on_fenced(void *arg)
{
    struct kit_writer *w = arg;
    w->fenced++;
}

static const struct mu_registry_events events = {on_fenced};

/* ---- for the tests ---- */

static void open_writer(struct zkr_kit *k, size_t number)
{
    struct kit_writer *w = &k->writers[number];
    struct mu_error err;
    w->kit = k;
    mu_buf_init(&w->entries, 1u << 24);
    assert_int_equal(mu_plugin.create(&k->world.host, k->flags, &w->instance, &err), 0);
    assert_int_equal(mu_plugin.start(w->instance, &err), 0);
    assert_int_equal(ops_of()->open(w->instance, "master", &events, w, &w->store, &err),
                     0);
    w->session = w->store->session;
}

void kit_open(struct zkr_kit *k, uint64_t seed, size_t writers)
{
    struct mu_error err;
    *k = (struct zkr_kit){.writer_count = writers};
    world_open(&k->world, seed);
    k->world.on_written = on_written;
    k->world.arg = k;
    mu_omap_init(&k->model);
    mu_omap_init(&k->taken);
    assert_int_equal(mu_flags_create(mu_plugin.flags, &k->flags, &err), 0);
    assert_int_equal(mu_flags_assign(k->flags, "zk", "zk://h:2181/mesos", &err), 0);
    for (size_t i = 0; i < writers; i++) {
        open_writer(k, i);
    }
}

void kit_recover(struct zkr_kit *k, size_t writer, uint64_t epoch)
{
    struct kit_writer *w = &k->writers[writer];
    struct mu_error err;
    w->epoch = epoch != 0 ? epoch : k->epoch + 1;
    k->epoch = w->epoch > k->epoch ? w->epoch : k->epoch;
    w->recovered = KIT_PENDING;
    w->fenced = 0;
    mu_buf_clear(&w->entries);
    assert_int_equal(
        ops_of()->recover(w->store, w->epoch, on_entry, on_recovered, w, &err), 0);
    assert_int_equal(w->recovered, KIT_PENDING); /* never inside the call */
}

static void copy_op(struct mu_registry_op *to, const struct mu_registry_op *op)
{
    *to = (struct mu_registry_op){
        .key = mu_xstrdup(op->key),
        .value = op->value == NULL ? NULL : mu_xmemdup(op->value, op->value_len),
        .value_len = op->value_len,
    };
}

static void batch_destroy(struct kit_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        free((void *)(uintptr_t)b->ops[i].key);
        free((void *)(uintptr_t)b->ops[i].value);
    }
    free(b->ops);
    free(b->text);
    free(b);
}

struct kit_batch *kit_commit(struct zkr_kit *k,
                             size_t writer,
                             const struct mu_registry_op *ops,
                             size_t count,
                             struct mu_error *err)
{
    struct kit_batch *b = MU_NEW(struct kit_batch);
    *b = (struct kit_batch){.kit = k,
                            .number = k->count,
                            .writer = writer,
                            .takeover_id = k->writers[writer].store->takeover_id,
                            .count = count + 1,
                            .status = KIT_PENDING};
    b->ops = mu_xcalloc(b->count, sizeof(*b->ops));
    mu_auto_free char *own = mu_xasprintf("n/%zu", b->number);
    copy_op(&b->ops[0], &(struct mu_registry_op){own, "", 0});
    for (size_t i = 0; i < count; i++) {
        copy_op(&b->ops[i + 1], &ops[i]);
    }
    if (ops_of()->commit(k->writers[writer].store, b->ops, b->count, on_committed, b,
                         err) < 0) {
        batch_destroy(b);
        return NULL;
    }
    assert_int_equal(b->status, KIT_PENDING); /* never inside the call */
    MU_ASSERT(k->count < BATCHES_MAX);
    k->batches = mu_xrealloc_array(k->batches, k->count + 1, sizeof(*k->batches));
    k->batches[k->count++] = b;
    return b;
}

struct kit_batch *kit_put(struct zkr_kit *k, size_t writer, const char *key, size_t len)
{
    struct mu_error err = {.text = ""};
    mu_auto_free char *value = mu_xalloc(len + 1);
    memset(value, 'a' + (int)(k->count % 26), len + 1);
    const struct mu_registry_op op = {key, value, len};
    struct kit_batch *b = kit_commit(k, writer, &op, 1, &err);
    if (b == NULL) {
        fail_msg("%s", err.text);
    }
    return b;
}

void kit_settle(struct zkr_kit *k)
{
    world_settle(&k->world, k->world.now_ms + MINUTE_MS);
}

size_t kit_unanswered(const struct zkr_kit *k)
{
    size_t count = 0;
    for (size_t i = 0; i < k->count; i++) {
        count += k->batches[i]->status == KIT_PENDING;
    }
    return count;
}

void kit_count_chunks(const struct zkr_kit *k, size_t *out_named, size_t *out_all)
{
    *out_named = 0;
    *out_all = world_count_below(&k->world, KIT_ROOT "/chunks");
    mu_omap_foreach (e, &k->world.tree.nodes) {
        const char *data = world_data(&k->world, e->key);
        if (strncmp(e->key, KIT_ROOT "/b", strlen(KIT_ROOT "/b")) == 0 && data != NULL &&
            data[0] == 'C') {
            const char *value;
            struct zkr_ref ref;
            struct mu_error err;
            assert_int_equal(zkr_entry_parse(data, strlen(data), &value, &ref, &err), 0);
            *out_named += ref.count;
        }
    }
}

void kit_finish(struct zkr_kit *k)
{
    kit_settle(k);
    assert_int_equal(kit_unanswered(k), 0);
    kit_recover(k, 0, 0);
    kit_settle(k);
    assert_int_equal(k->writers[0].recovered, 0);
    mu_auto_free char *model = model_text(k);
    assert_string_equal(mu_buf_str(&k->writers[0].entries), model);
    for (size_t i = 0; i < k->count; i++) {
        const struct kit_batch *b = k->batches[i];
        assert_true(b->is_done || b->status != 0);
        assert_false(b->is_done && b->status == MU_E_FENCED);
    }
    size_t named, all;
    kit_count_chunks(k, &named, &all);
    assert_int_equal(all, named);
}

static void count_down(void *arg)
{
    --*(size_t *)arg;
}

void kit_close(struct zkr_kit *k)
{
    size_t open = k->writer_count;
    for (size_t i = 0; i < k->writer_count; i++) {
        mu_plugin.stop(k->writers[i].instance, count_down, &open);
    }
    assert_int_equal(open, k->writer_count); /* never inside the call */
    while (open > 0) {
        assert_true(world_timer(&k->world));
    }
    for (size_t i = 0; i < k->writer_count; i++) {
        mu_plugin.destroy(k->writers[i].instance);
        mu_buf_release(&k->writers[i].entries);
        free(k->writers[i].text);
    }
    for (size_t i = 0; i < k->count; i++) {
        assert_int_not_equal(k->batches[i]->status, KIT_PENDING);
        batch_destroy(k->batches[i]);
    }
    free(k->batches);
    mu_omap_foreach (e, &k->model) {
        free(e->value);
    }
    mu_omap_foreach (e, &k->taken) {
        free(e->value);
    }
    mu_omap_release(&k->model);
    mu_omap_release(&k->taken);
    mu_flags_destroy(k->flags);
    world_close(&k->world);
}
