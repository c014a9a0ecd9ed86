/* The part of the registry plugin replicated_log that does no I/O: records, the state
 * that results from replaying them, and snapshots. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../../../plugins/registry/replicated_log/map/codec.h"
#include "../../../plugins/registry/replicated_log/map/store_state.h"
#include "base/alloc.h"
#include "base/prng.h"

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct mu_buf *b = arg;
    mu_buf_puts(b, key);
    mu_buf_putc(b, '=');
    mu_buf_append(b, value, len);
    mu_buf_putc(b, ';');
}

static char *dump(const struct rlog_state *s)
{
    struct mu_buf b;
    mu_buf_init(&b, 64 * 1024 * 1024);
    mu_buf_printf(&b, "%d:", (int)s->epoch);
    rlog_map_each(&s->map, on_entry, &b);
    return mu_buf_take(&b);
}

static int replay(struct rlog_state *s, const struct mu_buf *b)
{
    struct mu_error err;
    return rlog_state_replay(s, b->data, b->len, &err);
}

static const struct mu_registry_op some_ops[] = {
    {"b", "2", 1}, {"a", "", 0}, {"b", NULL, 0}, {"c/d", "x\0y", 3}};

static void some_batch(struct mu_buf *b, uint64_t epoch)
{
    mu_buf_init(b, 4096);
    rlog_encode_batch_head(b, epoch, MU_COUNT_OF(some_ops));
    for (size_t i = 0; i < MU_COUNT_OF(some_ops); i++) {
        rlog_encode_op(b, &some_ops[i]);
    }
}

static void batch_comes_back_as_it_was(void **state)
{
    (void)state;
    struct mu_buf b;
    struct rlog_record r;
    struct mu_error err;
    some_batch(&b, 0x1122334455667788u);
    assert_int_equal(rlog_decode(b.data, b.len, &r, &err), 0);
    assert_int_equal(r.kind, RLOG_BATCH);
    assert_true(r.epoch == 0x1122334455667788u);
    struct mu_registry_op op;
    for (size_t i = 0; i < MU_COUNT_OF(some_ops); i++) {
        assert_true(rlog_next_op(&r, &op));
        assert_string_equal(op.key, some_ops[i].key);
        assert_int_equal(op.value == NULL, some_ops[i].value == NULL);
        assert_int_equal(op.value_len, some_ops[i].value_len);
        if (op.value != NULL) {
            assert_memory_equal(op.value, some_ops[i].value, op.value_len);
        }
    }
    assert_false(rlog_next_op(&r, &op));
    mu_buf_release(&b);
}

static void cut_or_lengthened_batch_is_refused(void **state)
{
    (void)state;
    struct mu_buf b;
    struct rlog_record r;
    struct mu_error err;
    some_batch(&b, 1);
    for (size_t len = 0; len < b.len; len++) {
        assert_int_equal(rlog_decode(b.data, len, &r, &err), MU_E_CORRUPT);
    }
    mu_buf_putc(&b, 'P');
    assert_int_equal(rlog_decode(b.data, b.len, &r, &err), MU_E_CORRUPT);
    mu_buf_release(&b);
}

static void flipped_bytes_are_refused_or_read_within_bounds(void **state)
{
    (void)state;
    struct mu_buf b;
    struct mu_error err;
    some_batch(&b, 1);
    for (size_t bit = 0; bit < 8 * b.len; bit++) {
        /* The copy has the exact size, so that ASan sees overruns. */
        uint8_t *copy = mu_xmemdup(b.data, b.len);
        copy[bit / 8] ^= (uint8_t)(1u << (bit % 8));
        struct rlog_state s = {.epoch = 1};
        int rc = rlog_state_replay(&s, copy, b.len, &err);
        assert_true(rc == 0 || rc == MU_E_CORRUPT || rc == MU_E_UNSUPPORTED);
        rlog_state_release(&s);
        free(copy);
    }
    mu_buf_release(&b);
}

static void records_of_an_earlier_epoch_change_nothing(void **state)
{
    (void)state;
    struct rlog_state s = {.epoch = 0};
    struct mu_buf epoch;
    struct mu_buf batch;
    mu_buf_init(&epoch, 64);
    rlog_encode_epoch(&epoch, 5);
    some_batch(&batch, 4);
    assert_int_equal(replay(&s, &epoch), 0);
    assert_int_equal(replay(&s, &batch), 0);
    assert_int_equal(s.map.count, 0);
    mu_buf_release(&batch);
    some_batch(&batch, 6); /* epoch 6 has not begun */
    assert_int_equal(replay(&s, &batch), MU_E_CORRUPT);
    mu_buf_clear(&epoch);
    rlog_encode_epoch(&epoch, 4);
    assert_int_equal(replay(&s, &epoch), 0);
    assert_int_equal(s.epoch, 5);
    assert_int_equal(s.map.count, 0);
    mu_buf_release(&epoch);
    mu_buf_release(&batch);
    rlog_state_release(&s);
}

static void map_counts_the_bytes_of_its_entries(void **state)
{
    (void)state;
    struct rlog_map m = {0};
    rlog_map_put(&m, "key", "value", 5);
    assert_int_equal(m.live_bytes, RLOG_OP_BYTES(3, 5));
    rlog_map_put(&m, "key", "v", 1);
    rlog_map_put(&m, "other", "", 0);
    assert_int_equal(m.live_bytes, RLOG_OP_BYTES(3, 1) + RLOG_OP_BYTES(5, 0));
    assert_int_equal(m.count, 2);
    struct mu_registry_op next;
    assert_true(rlog_map_next(&m, "ke", &next));
    assert_string_equal(next.key, "key");
    assert_true(rlog_map_next(&m, next.key, &next));
    assert_string_equal(next.key, "other");
    assert_false(rlog_map_next(&m, next.key, &next));
    rlog_map_delete(&m, "key");
    rlog_map_delete(&m, "key");
    rlog_map_delete(&m, "other");
    assert_int_equal(m.live_bytes, 0);
    assert_int_equal(m.count, 0);
    rlog_map_release(&m);
}

static void random_state(struct rlog_state *s, struct mu_prng *p, size_t ops, size_t max)
{
    char *value = mu_xcalloc(1, max);
    s->epoch = mu_prng_below(p, 1000);
    for (size_t i = 0; i < ops; i++) {
        char key[32];
        snprintf(key, sizeof(key), "k%d", (int)mu_prng_below(p, 500));
        size_t len = mu_prng_below(p, max + 1);
        memset(value, (int)('a' + i % 26), len);
        const struct mu_registry_op op = {key, mu_prng_below(p, 4) == 0 ? NULL : value,
                                          len};
        rlog_state_apply(s, &op, 1);
    }
    free(value);
}

struct target {
    struct rlog_state state;
    size_t records;
};

static void on_record(void *arg, const void *data, size_t len)
{
    struct target *t = arg;
    struct mu_error err;
    assert_true(len < 3 * 1024 * 1024);
    assert_int_equal(rlog_state_replay(&t->state, data, len, &err), 0);
    t->records++;
}

/* Put or delete a key, begin an epoch, or replay a batch of a fenced writer. */
static void change(struct rlog_state *s, struct mu_prng *p, struct rlog_copy *c)
{
    struct mu_buf b;
    char key[32];
    uint64_t kind = mu_prng_below(p, 8);
    snprintf(key, sizeof(key), "k%d", (int)mu_prng_below(p, 500));
    mu_buf_init(&b, 4096);
    if (kind == 0) {
        rlog_encode_epoch(&b, s->epoch + 1);
    } else {
        rlog_encode_batch_head(&b, kind == 1 ? s->epoch / 2 : s->epoch, 1);
        rlog_encode_op(&b, &(struct mu_registry_op){key, kind < 4 ? NULL : "new", 3});
    }
    assert_int_equal(replay(s, &b), 0);
    rlog_copy_follow(c, b.data, b.len);
    mu_buf_release(&b);
}

static void copy_replays_to_the_state_at_its_last_step(void **state)
{
    (void)state;
    struct mu_prng p;
    mu_prng_seed(&p, 1);
    static const size_t sizes[] = {0, 1, 50, 5000, 100000};
    for (size_t i = 0; i < MU_COUNT_OF(sizes); i++) {
        struct rlog_state from = {.epoch = 0};
        struct target to = {.records = 0};
        size_t steps = 1;
        random_state(&from, &p, i == 0 ? 0 : 300, sizes[i]);
        struct rlog_copy *c = rlog_copy_create(&from, on_record, &to);
        for (; !rlog_copy_step(c, &from); steps++) {
            for (int k = 0; k < 10; k++) {
                change(&from, &p, c);
            }
        }
        mu_auto_free char *a = dump(&from);
        mu_auto_free char *b = dump(&to.state);
        assert_string_equal(a, b);
        assert_int_equal(from.map.live_bytes, to.state.map.live_bytes);
        assert_true(sizes[i] < 100000 || (to.records > 5 && steps > 20));
        rlog_copy_destroy(c);
        while (from.map.count > 0) {
            size_t before = from.map.count;
            rlog_map_shrink(&from.map, 7);
            assert_int_equal(from.map.count, before < 7 ? 0 : before - 7);
        }
        assert_true(from.map.root == NULL && from.map.live_bytes == 0);
        rlog_state_release(&to.state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batch_comes_back_as_it_was),
        cmocka_unit_test(cut_or_lengthened_batch_is_refused),
        cmocka_unit_test(flipped_bytes_are_refused_or_read_within_bounds),
        cmocka_unit_test(records_of_an_earlier_epoch_change_nothing),
        cmocka_unit_test(map_counts_the_bytes_of_its_entries),
        cmocka_unit_test(copy_replays_to_the_state_at_its_last_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
