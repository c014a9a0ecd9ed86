/* See store_state.h. */
#include "store_state.h"

#include <inttypes.h>
#include <stdlib.h>

#include "codec.h"
#include "common/alloc.h"

/* The snapshot starts a new record when the current one is longer than this. The
 * simulator sets a smaller value. */
#ifndef SNAPSHOT_RECORD_BYTES
#define SNAPSHOT_RECORD_BYTES (1024u * 1024)
#endif

void rlog_state_release(struct rlog_state *s)
{
    rlog_map_release(&s->map);
    s->epoch = 0;
}

void rlog_state_apply(struct rlog_state *s,
                      const struct mu_registry_op *ops,
                      size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (ops[i].value == NULL) {
            rlog_map_delete(&s->map, ops[i].key);
        } else {
            rlog_map_put(&s->map, ops[i].key, ops[i].value, ops[i].value_len);
        }
    }
}

int rlog_state_replay(struct rlog_state *s,
                      const void *data,
                      size_t len,
                      struct mu_error *err)
{
    struct rlog_record r;
    int rc = rlog_decode(data, len, &r, err);
    if (rc < 0) {
        return rc;
    }
    /* The writer of an epoch always writes the epoch record before its first batch. */
    if (r.kind == RLOG_BATCH && r.epoch > s->epoch) {
        return mu_fail(err, MU_E_CORRUPT,
                       "a batch of epoch %" PRIu64 " follows epoch %" PRIu64, r.epoch,
                       s->epoch);
    }
    if (r.epoch < s->epoch) {
        /* A later epoch has begun. The record may be ignored, because its commit was
         * never reported as successful. */
        return 0;
    }
    s->epoch = r.epoch;
    struct mu_registry_op op;
    while (rlog_next_op(&r, &op)) {
        rlog_state_apply(s, &op, 1);
    }
    return 0;
}

struct builder {
    struct mu_buf *bytes;
    uint64_t epoch;
    size_t gap, *ends, count;
    size_t head_at; /* where the current batch begins */
    /* The operations of the current batch. 0: there is none. */
    uint32_t ops;
};

static void begin_record(struct builder *b)
{
    for (size_t i = 0; i < b->gap; i++) {
        (void)mu_buf_putc(b->bytes, '\0'); /* overflow is sticky */
    }
}

static void end_batch(struct builder *b)
{
    if (b->ops > 0) {
        rlog_set_batch_count(b->bytes->data + b->head_at, b->ops);
        b->ends[b->count++] = b->bytes->len;
        b->ops = 0;
    }
}

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct builder *b = arg;
    if (b->ops > 0 && b->bytes->len - b->head_at > SNAPSHOT_RECORD_BYTES) {
        end_batch(b);
    }
    if (b->ops == 0) {
        begin_record(b);
        b->head_at = b->bytes->len;
        /* The number of operations is not known yet. end_batch() fills it in. */
        rlog_encode_batch_head(b->bytes, b->epoch, 0);
    }
    const struct mu_registry_op op = {key, value, len};
    rlog_encode_op(b->bytes, &op);
    b->ops++;
}

size_t rlog_state_records_max(const struct rlog_state *s)
{
    /* One record for the epoch, one for the last batch, and one for each full batch. A
     * full batch is longer than SNAPSHOT_RECORD_BYTES / 2. */
    return 2 + (size_t)(s->map.live_bytes / (SNAPSHOT_RECORD_BYTES / 2));
}

size_t rlog_state_encode(const struct rlog_state *s,
                         size_t gap,
                         struct mu_buf *out,
                         size_t *out_ends)
{
    struct builder b = {.bytes = out, .epoch = s->epoch, .gap = gap, .ends = out_ends};
    /* A buffer that grows step by step may copy the map several times. */
    (void)mu_buf_reserve(out,
                         (size_t)s->map.live_bytes +
                             rlog_state_records_max(s) * (gap + RLOG_BATCH_HEAD_BYTES));
    begin_record(&b);
    rlog_encode_epoch(out, s->epoch);
    out_ends[b.count++] = out->len;
    rlog_map_each(&s->map, on_entry, &b);
    end_batch(&b);
    return b.count;
}

void rlog_snapshot_divide(struct rlog_snapshot *s, const size_t *ends)
{
    s->records = plug_alloc(s->count * sizeof(*s->records));
    for (size_t i = 0; i < s->count; i++) {
        size_t from = i == 0 ? 0 : ends[i - 1];
        s->records[i] = (struct mu_slice){s->bytes.data + from, ends[i] - from};
    }
}

void rlog_snapshot_init(struct rlog_snapshot *out, const struct rlog_state *s)
{
    size_t *ends = plug_alloc(rlog_state_records_max(s) * sizeof(*ends));
    *out = (struct rlog_snapshot){0};
    mu_buf_init(&out->bytes, SIZE_MAX / 2);
    out->count = rlog_state_encode(s, 0, &out->bytes, ends);
    rlog_snapshot_divide(out, ends);
    free(ends);
}

void rlog_snapshot_release(struct rlog_snapshot *s)
{
    mu_buf_release(&s->bytes);
    free(s->records);
    *s = (struct rlog_snapshot){0};
}
