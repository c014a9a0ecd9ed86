/* See store_state.h. */
#include "store_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "codec.h"
#include "kit/alloc.h"

/* A copy starts a new record when the current one is longer than this. The
 * simulator sets a smaller value. */
#ifndef SNAPSHOT_RECORD_BYTES
#define SNAPSHOT_RECORD_BYTES (1024u * 1024)
#endif
#define STEP_BYTES (SNAPSHOT_RECORD_BYTES / 8)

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

struct rlog_copy {
    rlog_record_cb on_record;
    void *arg;
    uint64_t epoch;
    struct mu_buf record;
    uint32_t ops;                         /* in `record`, which is empty without any */
    char passed[MU_REGISTRY_KEY_MAX + 1]; /* the last key of the walk */
};

static void end_record(struct rlog_copy *c)
{
    if (c->ops > 0) {
        rlog_set_batch_count(c->record.data, c->ops);
    }
    if (c->record.len > 0) {
        c->on_record(c->arg, c->record.data, c->record.len);
    }
    mu_buf_clear(&c->record);
    c->ops = 0;
}

static void put_epoch(struct rlog_copy *c, uint64_t epoch)
{
    end_record(c);
    c->epoch = epoch;
    rlog_encode_epoch(&c->record, epoch);
    end_record(c);
}

static void put_op(struct rlog_copy *c, const struct mu_registry_op *op)
{
    if (c->ops++ == 0) {
        /* The number of operations is not known yet. end_record() fills it in. */
        rlog_encode_batch_head(&c->record, c->epoch, 0);
    }
    rlog_encode_op(&c->record, op);
    if (c->record.len > SNAPSHOT_RECORD_BYTES) {
        end_record(c);
    }
}

struct rlog_copy *
rlog_copy_create(const struct rlog_state *s, rlog_record_cb on_record, void *arg)
{
    struct rlog_copy *c = PLUG_NEW(struct rlog_copy);
    c->on_record = on_record;
    c->arg = arg;
    mu_buf_init(&c->record, RLOG_BATCH_MAX);
    put_epoch(c, s->epoch);
    return c;
}

void rlog_copy_destroy(struct rlog_copy *c)
{
    if (c != NULL) {
        mu_buf_release(&c->record);
        free(c);
    }
}

bool rlog_copy_step(struct rlog_copy *c, const struct rlog_state *s)
{
    size_t bytes = 0;
    struct mu_registry_op op;
    while (rlog_map_next(&s->map, c->passed, &op)) {
        if (bytes >= STEP_BYTES) {
            return false;
        }
        size_t key_len = strlen(op.key); /* rlog_decode() has limited it */
        memcpy(c->passed, op.key, key_len + 1);
        put_op(c, &op);
        bytes += RLOG_OP_BYTES(key_len, op.value_len);
    }
    end_record(c);
    return true;
}

void rlog_copy_follow(struct rlog_copy *c, const void *data, size_t len)
{
    struct rlog_record r;
    struct mu_error err;
    /* The state has ignored a record of an earlier epoch. */
    if (rlog_decode(data, len, &r, &err) < 0 || r.epoch < c->epoch) {
        return;
    }
    if (r.epoch > c->epoch) {
        put_epoch(c, r.epoch);
    }
    struct mu_registry_op op;
    while (rlog_next_op(&r, &op)) {
        if (strcmp(op.key, c->passed) <= 0) {
            put_op(c, &op);
        }
    }
}
