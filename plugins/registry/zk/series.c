/* See series.h.
 *
 * An operation is encoded as: 'P' (put) or 'D' (delete), the lengths of the key and of
 * the value (4 bytes each, big-endian), the key with a 0 byte, and the value. */
#include "series.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "kit/alloc.h"

#define HEAD_BYTES 9u

static void put_length(char *out, size_t len)
{
    for (int i = 0; i < 4; i++) {
        out[i] = (char)(unsigned char)(len >> (24 - 8 * i));
    }
}

static size_t get_length(const char *at)
{
    const unsigned char *b = (const unsigned char *)at;
    return (size_t)b[0] << 24 | (size_t)b[1] << 16 | (size_t)b[2] << 8 | b[3];
}

char *zkr_series_encode(const struct mu_registry_op *ops, size_t count, size_t *out_len)
{
    size_t len = 0;
    for (size_t i = 0; i < count; i++) {
        len += HEAD_BYTES + strlen(ops[i].key) + 1 + ops[i].value_len;
    }
    char *data = plug_alloc(len + 1), *at = data;
    for (size_t i = 0; i < count; i++) {
        size_t key_len = strlen(ops[i].key);
        size_t value_len = ops[i].value != NULL ? ops[i].value_len : 0;
        *at = ops[i].value != NULL ? 'P' : 'D';
        put_length(at + 1, key_len);
        put_length(at + 5, value_len);
        memcpy(at + HEAD_BYTES, ops[i].key, key_len + 1);
        at += HEAD_BYTES + key_len + 1;
        if (value_len > 0) {
            memcpy(at, ops[i].value, value_len);
        }
        at += value_len;
    }
    *out_len = (size_t)(at - data);
    return data;
}

/* Return the length of the operation. 0: it is invalid. */
static size_t decode_one(const char *at, size_t left, struct mu_registry_op *out)
{
    if (left < HEAD_BYTES || (at[0] != 'P' && at[0] != 'D')) {
        return 0;
    }
    size_t key_len = get_length(at + 1), value_len = get_length(at + 5);
    left -= HEAD_BYTES;
    /* Subtract instead of adding, because the lengths may be any numbers. The key must
     * end at its first NUL. */
    if (key_len == 0 || key_len > MU_REGISTRY_KEY_MAX || left < key_len + 1 ||
        value_len > left - key_len - 1 || value_len > MU_REGISTRY_VALUE_MAX ||
        strnlen(at + HEAD_BYTES, key_len + 1) != key_len) {
        return 0;
    }
    const char *value = at + HEAD_BYTES + key_len + 1;
    *out = (struct mu_registry_op){.key = at + HEAD_BYTES,
                                   .value = at[0] == 'P' ? value : NULL,
                                   .value_len = value_len};
    return HEAD_BYTES + key_len + 1 + value_len;
}

int zkr_series_decode(const char *data,
                      size_t len,
                      struct mu_registry_op **out_ops,
                      size_t *out_count,
                      struct mu_error *err)
{
    struct mu_registry_op op, *ops = NULL;
    size_t count = 0;
    /* First count the operations, then store them. */
    for (int pass = 0; pass < 2; pass++) {
        size_t at = 0, found = 0;
        while (at < len) {
            size_t one = decode_one(data + at, len - at, &op);
            if (one == 0) {
                return mu_fail(err, MU_E_CORRUPT,
                               "a change that was stored in pieces cannot be decoded");
            }
            if (pass == 1) {
                ops[found] = op;
            }
            found++;
            at += one;
        }
        if (pass == 0) {
            count = found;
            ops = plug_alloc_array(count + 1, sizeof(*ops));
        }
    }
    *out_ops = ops;
    *out_count = count;
    return 0;
}

void zkr_series_format(char *out, uint64_t epoch, const struct zkr_ref *ref)
{
    (void)snprintf(out, ZKR_SERIES_TEXT_MAX, "%" PRIu64 " %zu %s", epoch, ref->len,
                   ref->set);
}

void zkr_fence_format(char *out, uint64_t epoch, uint64_t takeover_id)
{
    (void)snprintf(out, ZKR_SERIES_TEXT_MAX, "%" PRIu64 " %" PRIu64, epoch, takeover_id);
}

/* The first two operations of each plan. writer.c adds the versions and the number of the
 * batch (plan.h). */
static void
begin_plan(struct zkr_plan *p, const char *root, uint64_t epoch, uint64_t takeover_id)
{
    *p = (struct zkr_plan){0};
    char text[ZKR_SERIES_TEXT_MAX];
    zkr_fence_format(text, epoch, takeover_id);
    /* Other plans only check the fence. The first and the last plan of a series change
     * it. */
    struct zks_op *fence = zkr_plan_push(p, ZKS_OP_SET, root, "/fence");
    zkr_plan_set_data(p, fence, '\0', text, strlen(text));
    (void)zkr_plan_push(p, ZKS_OP_SET, root, "/last");
}

void zkr_series_begin(struct zkr_plan *out_plan,
                      const char *root,
                      const struct zkr_fence *writer,
                      const char *set,
                      const char *data,
                      size_t len,
                      struct zkr_ref *out_ref)
{
    *out_ref = (struct zkr_ref){.count = zkr_chunks_of(len), .len = len};
    (void)snprintf(out_ref->set, sizeof(out_ref->set), "%s", set);
    begin_plan(out_plan, root, ZKR_EPOCH_SERIES, writer->takeover_id);
    zkr_plan_write_chunks(out_plan, root, out_ref, data);
    char text[ZKR_SERIES_TEXT_MAX];
    zkr_series_format(text, writer->epoch, out_ref);
    struct zks_op *node = zkr_plan_push(out_plan, ZKS_OP_CREATE, root, "/series");
    zkr_plan_set_data(out_plan, node, '\0', text, strlen(text));
}

void zkr_series_end(struct zkr_plan *out_plan,
                    const char *root,
                    const struct zkr_fence *writer,
                    const struct zkr_ref *ref)
{
    begin_plan(out_plan, root, writer->epoch, writer->takeover_id);
    (void)zkr_plan_push(out_plan, ZKS_OP_DELETE, root, "/series");
    zkr_plan_drop_chunks(out_plan, root, ref);
}
